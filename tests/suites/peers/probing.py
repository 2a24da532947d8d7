"""The probe of running members, with the TLS set-ups and peer URLs that clusters really have."""

import functools
import os
import re
import signal
import subprocess
import time

import take_over
from bench import check, process, versions

VALID, EXPIRED = ("20200101000000Z", "20900101000000Z"), ("20200101000000Z", "20210101000000Z")


def issue(bench, name, period, *extensions):
    """Makes NAME.crt and NAME.key. The certificate "ca" signs itself and the others."""
    signer = [] if name == "ca" else ["-CA", bench.path("ca.crt"), "-CAkey", bench.path("ca.key")]
    bench.tool("openssl", "req", "-config", "/dev/null", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
               "-subj", "/CN=" + name, "-not_before", period[0], "-not_after", period[1], *signer,
               *(word for extension in extensions for word in ("-addext", extension)),
               "-keyout", bench.path(name + ".key"), "-out", bench.path(name + ".crt"))


def files(bench, prefix, name):
    return ["--%scert-file=%s" % (prefix, bench.path(name + ".crt")), "--%skey-file=%s" % (prefix, bench.path(name + ".key"))]


def start_members(bench, version, peers, listen, *flags):
    """Starts a member for each peer URL. Clients use plain HTTP."""
    ports = process.reserve_ports()
    cluster = ",".join("m%d=%s" % pair for pair in enumerate(peers))
    servers = []
    for number, peer in enumerate(peers):
        client = "http://127.0.0.1:%d" % (ports + number)
        servers.append(process.Etcd(versions.program(version, "etcd"), [
            "--name=m%d" % number, "--data-dir=" + bench.path("m%d" % number), "--listen-peer-urls=" + listen(peer),
            "--initial-advertise-peer-urls=" + peer, "--initial-cluster=" + cluster, "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client, *flags], bench.path("m%d.log" % number)))
        servers[-1].start()
    for server in servers:
        server.wait_ready(60)
    return servers


def tls(bench, version):
    """The members listen on all addresses, and their certificates are valid for [::1] only. Where etcd supports it, they connect
    with a certificate of its own. The server certificate has expired."""
    issue(bench, "ca", VALID, "basicConstraints=critical,CA:true")
    separate = not version.startswith("3.4.")
    issue(bench, "peer", VALID, "subjectAltName=IP:::1", "extendedKeyUsage=serverAuth" + ("" if separate else ",clientAuth"))
    issue(bench, "peer-client", VALID, "subjectAltName=IP:::1", "extendedKeyUsage=clientAuth")
    issue(bench, "server", EXPIRED, "subjectAltName=IP:127.0.0.1")
    ports = process.reserve_ports()
    servers = start_members(
        bench, version, ["https://[::1]:%d" % (ports + number) for number in range(3)], lambda url: url.replace("[::1]", "0.0.0.0"),
        *files(bench, "peer-", "peer"), *(files(bench, "peer-client-", "peer-client") if separate else []), *files(bench, "", "server"),
        "--peer-trusted-ca-file=" + bench.path("ca.crt"), "--peer-client-cert-auth")
    data = bench.path("m0")
    done = bench.rescue.run("check", data, "--json")
    diagnosis = done.json()["diagnosis"]
    check([cause["code"] for cause in diagnosis["causes"]] == ["certificate-expired"], done.describe())
    check(diagnosis["causes"][0]["severity"] != "outage" and "leader" in diagnosis["cluster"], done.describe())
    # Without its process, nothing names this member's certificates, so the others reject the probe.
    servers[0].kill()
    done = bench.rescue.run("plan", data)
    check(done.status == 7 and "are running" in done.stderr and "no response" not in done.stderr, done.describe())
    return "the leader is seen, and members that reject the probe count as alive"


def slow_member(bench, version):
    """A member that misses the first request is asked again; one that stays frozen is reported as such."""
    servers = take_over.start_cluster(bench, version, 3)
    frozen = servers[2].process
    frozen.send_signal(signal.SIGSTOP)
    servers[0].wait_ready(60)
    done = bench.rescue.run("check", bench.path("m0"))
    check(done.status == 1 and "no response within 2 s" in " ".join(done.stdout.split()), done.describe())
    trace = bench.path("trace")
    bench.tool("strace", "-f", "-e", "trace=connect", "-o", trace, bench.program, "check", bench.path("m0"), "--no-probe")
    with open(trace, encoding="utf-8") as calls:
        check("_port" not in calls.read(), "--no-probe connects")
    frozen.kill()
    done = bench.rescue.run("check", bench.path("m0"), "--json")
    check(done.status == 1 and done.json()["check"]["concerns"][0]["cause"] == "member-down", done.describe())
    return "a frozen and a lost member are concerns, but not with --no-probe"


def unix_sockets(bench, version):
    """The members talk through Unix sockets."""
    os.chdir(bench.path())
    servers = start_members(bench, version, ["unix://m%d:2380" % number for number in range(3)], lambda url: url)
    done = bench.rescue.run("apply", bench.path("m0"), "--yes")
    check(done.status == 7 and servers[0].process.poll() is None and not re.search("is not (this member's )?etcd", done.stderr), done.describe())
    for server in servers[1:]:
        server.kill()
    with subprocess.Popen([bench.program, "apply", bench.path("m0"), "--yes"], stdin=subprocess.DEVNULL) as apply:
        while servers[0].process.poll() is None:
            check(apply.poll() is None, "apply ended with %s, and left etcd running" % apply.returncode)
            time.sleep(0.05)
        servers[0].start()
    check(apply.returncode == 0, "apply ended with %d" % apply.returncode)
    servers[0].wait_ready(60)
    return "left alone while connected, and rescued without the others"


def groups():
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in (("probe-tls", tls), ("probe-slow-member", slow_member), ("probe-unix-sockets", unix_sockets))]
