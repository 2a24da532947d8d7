"""Machines that differ from the one on which the program was built: other CA locations, and fewer rights."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Callable
from typing import Any

import stubs
from etcdlab import check
from program import Run
from service_cases import S3_SECRET, at, finds_all, known_as, look, write

VARIABLES = {"AWS_ACCESS_KEY_ID": S3_SECRET["accessKeyID"], "AWS_SECRET_ACCESS_KEY": S3_SECRET["secretAccessKey"]}
OVER_TLS = ("--store-endpoint", "https://store.test")


def cas_from_variables(bench: Any) -> str:
    server, ca = known_as(bench, stubs.S3(), "store.test")
    os.chmod(ca, 0o600)  # the reader runs as nobody
    os.makedirs(bench.path("cas"))
    shutil.copy(ca, bench.path("cas", "private.crt"))
    with server:
        finds_all(look(bench, "s3://bucket", S3_SECRET, *OVER_TLS, SSL_CERT_FILE=ca))
        finds_all(look(bench, "s3://bucket", S3_SECRET, *OVER_TLS, SSL_CERT_DIR=bench.path("missing") + ":" + bench.path("cas")))
        run = look(bench, "s3://bucket", S3_SECRET, *OVER_TLS, SSL_CERT_FILE=bench.path("typo"))
        check(run.code() == "store-certificate" and "rejected" in run.printed and "SSL_CERT_FILE: " in run.printed, run.printed)
        run = look(bench, "s3://bucket", S3_SECRET, *OVER_TLS, SSL_CERT_FILE=bench.path("typo"), SSL_CERT_DIR=bench.path("missing"))
        check(run.code() == "store-certificate" and "no CA certificates were found" in run.printed, run.printed)
        # A CA that is specified for the store replaces the system's.
        _, other = stubs.certificate(bench, "store.test")
        run = look(bench, "s3://bucket", S3_SECRET, *OVER_TLS, "--store-ca", other, SSL_CERT_DIR=bench.path("cas"))
        check(run.code() == "store-certificate" and "rejected" in run.printed, run.printed)
    return "SSL_CERT_FILE and SSL_CERT_DIR"


def root_without_capabilities(bench: Any) -> str:
    """As in a container that drops all capabilities, and in one without root outside: root cannot become nobody."""
    stubs.alone(bench)
    with stubs.serve(stubs.S3()) as port:
        for before in (["setpriv", "--bounding-set=-all", "--inh-caps=-all"], ["unshare", "--map-root-user"]):
            finds_all(Run(bench, ["backups", "--from", "s3://bucket"], *at(port), before=before, **VARIABLES))
    return "without CAP_SETUID, and in a user namespace"


def other_distributions(bench: Any) -> str:
    """The static binary in a tree without /proc or libraries, and with an OpenSSL configuration for another build."""
    server, ca = known_as(bench, stubs.S3(), "store.test")
    write(bench, "root/etc/hosts", "127.0.0.1 store.test\n")
    write(bench, "root/etc/nsswitch.conf", "hosts: resolve [!UNAVAIL=return] myhostname\n")
    write(bench, "root/usr/lib/ssl/openssl.cnf", "openssl_conf = init\n[init]\nproviders = providers\nalg_section = algorithms\n"
          "[providers]\nfips = fips\n[fips]\nactivate = 1\n[algorithms]\ndefault_properties = fips=yes\n")
    shutil.copy(bench.program, bench.path("root/etcd-rescue"))

    def list_backups() -> subprocess.CompletedProcess[str]:
        return subprocess.run(["/usr/sbin/chroot", bench.path("root"), "/etcd-rescue", "backups", "--from", "s3://bucket", *OVER_TLS, "--json"],
                              env=VARIABLES, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    bundles = ("etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt", "etc/ssl/ca-bundle.pem", "etc/ssl/cert.pem")
    with server, open(ca, encoding="ascii") as file:
        certificate = file.read()
        done = list_backups()
        check(done.returncode != 0 and "no CA certificates were found" in done.stdout, "without CAs: " + done.stdout + done.stderr)
        for bundle in bundles:
            path = write(bench, "root/" + bundle, "# Our CA\n" + certificate)
            done = list_backups()
            check(done.returncode == 0, f"{bundle}: {done.stdout}{done.stderr}")
            os.remove(path)
    return f"{len(bundles)} locations"


CASES: dict[str, Callable[[Any], str]] = {
    "cas-from-variables": cas_from_variables,
    "root-without-capabilities": root_without_capabilities,
}
