"""Object stores on loopback: Debian's Swift, azurite, moto; and stubs for Google's store and for Keystone, which check who asks.

Each is a context that gives (where the backups are, the options that say how to get in)."""

import base64
import contextlib
import email.utils
import hashlib
import hmac
import http.client
import http.server
import json
import os
import re
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from etcdlab import check, process

BUCKET, PREFIX = "backups", "shoot--a/etcd-main"
HOST_FOR_GUESTS = "10.0.2.2"   # as QEMU's user networking calls this machine
CACHE = os.environ.get("ETCD_RESCUE_CACHE", os.path.expanduser("~/.cache/etcd-rescue"))


def objects_in(folder):
    """[(key, content)...]"""
    found = []
    for place, _, names in os.walk(folder):
        for name in names:
            path = os.path.join(place, name)
            with open(path, "rb") as file:
                found.append(("%s/%s" % (PREFIX, os.path.relpath(path, folder)), file.read()))
    return sorted(found)


def ask(port, method, path, body=None, headers=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    with contextlib.closing(connection):
        connection.request(method, path, body, headers or {})
        answer = connection.getresponse()
        data = answer.read()
        check(answer.status < 300, "%s %s: %d %s" % (method, path, answer.status, data[:300]))
        return answer


def secret(bench, name, fields):
    """The folder that a pod would have mounted."""
    folder = bench.path(name)
    os.makedirs(folder, exist_ok=True)
    for field, value in fields.items():
        with open(os.path.join(folder, field), "w") as file:
            file.write(value)
    return folder


@contextlib.contextmanager
def running(bench, name, command, ports, **more):
    """A server, from the moment when all its ports answer."""
    with open(bench.path(name + ".log"), "wb") as log:
        server = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True, **more)
    try:
        end = time.monotonic() + 60
        for port in ports:
            while True:
                try:
                    http.client.HTTPConnection("127.0.0.1", port, timeout=5).connect()
                    break
                except OSError:
                    check(server.poll() is None and time.monotonic() < end, "%s does not serve: see its log" % name)
                    time.sleep(0.05)
        yield server
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(server.pid, 9)
        server.wait()


@contextlib.contextmanager
def serving(handler, certificate=None, place=("127.0.0.1", 0)):
    """A stub; gives its port."""
    server = http.server.ThreadingHTTPServer(place, handler)
    server.daemon_threads = True
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        yield server.server_address[1]
    finally:
        server.shutdown()
        server.server_close()


# -- S3 with versions: moto

@contextlib.contextmanager
def moto(bench, folder):
    port = process.reserve_ports()
    with running(bench, "moto", ["moto_server", "-H", "127.0.0.1", "-p", str(port)], [port]):
        ask(port, "PUT", "/" + BUCKET)
        ask(port, "PUT", "/%s?versioning" % BUCKET, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        for key, content in objects_in(folder):
            ask(port, "PUT", "/%s/%s" % (BUCKET, key), content)
        yield port, "s3://%s/%s" % (BUCKET, PREFIX), ["--store-endpoint", "http://127.0.0.1:%d" % port, "--store-secret", secret(
            bench, "s3-secret", {"accessKeyID": "AKIDMOTO", "secretAccessKey": "moto-knows-no-secrets", "region": "eu-central-1"})]


# -- Azure: azurite, with the key that everybody knows

AZURE_ACCOUNT = "devstoreaccount1"
AZURE_KEY = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="


def azure_put(port, path, body=b"", query="", **headers):
    headers = {"x-ms-date": email.utils.formatdate(usegmt=True), "x-ms-version": "2021-12-02", **headers}
    own = "".join("%s:%s\n" % item for item in sorted(headers.items()))
    resource = "/%s/%s%s%s" % (AZURE_ACCOUNT, AZURE_ACCOUNT, path, "".join("\n" + part.replace("=", ":") for part in query.split("&") if part))
    text = "PUT\n\n\n%s\n\napplication/octet-stream\n\n\n\n\n\n\n%s%s" % (len(body) or "", own, resource)
    mac = hmac.new(base64.b64decode(AZURE_KEY), text.encode(), hashlib.sha256).digest()
    headers.update({"content-type": "application/octet-stream", "content-length": str(len(body)),
                    "authorization": "SharedKey %s:%s" % (AZURE_ACCOUNT, base64.b64encode(mac).decode())})
    ask(port, "PUT", "/%s%s%s" % (AZURE_ACCOUNT, path, query and "?" + query), body, headers)


@contextlib.contextmanager
def azurite(bench, folder):
    port = process.reserve_ports()
    program = os.path.join(CACHE, "azurite/node_modules/.bin/azurite-blob")
    check(os.path.exists(program), "azurite is missing: tests/run stores installs it")
    with running(bench, "azurite", [program, "--blobHost", "127.0.0.1", "--blobPort", str(port), "--location", bench.path("azurite"),
                                    "--silent", "--disableTelemetry"], [port]):
        azure_put(port, "/" + BUCKET, query="restype=container")
        for key, content in objects_in(folder):
            azure_put(port, "/%s/%s" % (BUCKET, key), content, **{"x-ms-blob-type": "BlockBlob"})
        # A snapshot that was excluded is not there for a restore.
        azure_put(port, "/%s/%s/v2/Full-00000000-99999999-1999999999" % (BUCKET, PREFIX), b"damaged",
                  **{"x-ms-blob-type": "BlockBlob", "x-ms-tags": "x-etcd-snapshot-exclude=true"})
        yield port, "abs://%s/%s" % (BUCKET, PREFIX), ["--store-endpoint", "http://127.0.0.1:%d/%s" % (port, AZURE_ACCOUNT), "--store-secret", secret(
            bench, "azure-secret", {"storageAccount": AZURE_ACCOUNT, "storageKey": AZURE_KEY})]


# -- OpenStack: Swift, and what of Keystone a client sees

SWIFT = """
import sys, time
real_time = time.time
time.time = lambda: real_time() - int(sys.argv[4])
from swift.common import utils
utils.set_swift_dir(sys.argv[1])
from swift.common.wsgi import run_wsgi
sys.exit(run_wsgi(sys.argv[2], sys.argv[3]))
"""
SWIFT_SERVER = """[DEFAULT]
bind_ip = 127.0.0.1
bind_port = %(port)d
workers = 0
user = root
swift_dir = %(folder)s
devices = %(folder)s/disks
mount_check = false
fallocate_reserve = 0
%(tls)s
[pipeline:main]
pipeline = %(pipeline)s
[app:%(kind)s-server]
use = egg:swift#%(kind)s
"""
SWIFT_PROXY = """account_autocreate = true
[filter:catch_errors]
use = egg:swift#catch_errors
[filter:gatekeeper]
use = egg:swift#gatekeeper
[filter:cache]
use = egg:swift#memcache
memcache_servers = 127.0.0.1:%(memcache)d
[filter:listing_formats]
use = egg:swift#listing_formats
[filter:s3api]
use = egg:swift#s3api
location = us-east-1
[filter:tempauth]
use = egg:swift#tempauth
user_test_tester = testing .admin
[filter:slo]
use = egg:swift#slo
[filter:dlo]
use = egg:swift#dlo
"""


@contextlib.contextmanager
def swift(bench, folder, segments, seconds_behind=0, tls=None):
    """Yields its port and a token. The full snapshot is uploaded in `segments` parts.

    `tls` is the port of a second proxy server that uses TLS, and the file with its key and certificate."""
    place, base = bench.path("swift"), process.reserve_ports()
    os.makedirs(os.path.join(place, "disks", "d1"))
    with open(os.path.join(place, "swift.conf"), "w") as conf:
        conf.write("[swift-hash]\nswift_hash_path_suffix = a\n[storage-policy:0]\nname = one\ndefault = yes\n")
    with contextlib.ExitStack() as stack:
        stack.enter_context(running(bench, "memcached", ["memcached", "-u", "root", "-l", "127.0.0.1", "-p", str(base)], [base]))
        for number, kind in enumerate(("account", "container", "object"), 1):
            ring = os.path.join(place, kind + ".builder")
            for arguments in (["create", "2", "1", "1"], ["add", "r1z1-127.0.0.1:%d/d1" % (base + number), "1"], ["rebalance"]):
                bench.tool("swift-ring-builder", ring, *arguments, accept=(0, 1))

        def start(kind, port, settings=""):
            pipeline = kind + "-server"
            if kind == "proxy":
                pipeline = "catch_errors gatekeeper cache listing_formats s3api tempauth slo dlo proxy-server"
            name = "swift-%s-%d" % (kind, port)
            with open(os.path.join(place, name + ".conf"), "w") as conf:
                conf.write(SWIFT_SERVER % {"port": port, "folder": place, "pipeline": pipeline, "kind": kind, "tls": settings})
                if kind == "proxy":
                    conf.write(SWIFT_PROXY % {"memcache": base})
            command = ["/usr/bin/python3", "-c", SWIFT, place, conf.name, kind + "-server", str(seconds_behind)]
            stack.enter_context(running(bench, name, command, [port]))

        for number, kind in enumerate(("account", "container", "object", "proxy"), 1):
            start(kind, base + number)
        port = base + 4
        if tls:
            start("proxy", tls[0], "cert_file = {0}\nkey_file = {0}".format(tls[1]))
        token = ask(port, "GET", "/auth/v1.0", headers={"X-Auth-User": "test:tester", "X-Auth-Key": "testing"}).getheader("X-Auth-Token")
        head = {"X-Auth-Token": token}
        ask(port, "PUT", "/v1/AUTH_test/" + BUCKET, headers=head)
        for key, content in objects_in(folder):
            path = "/v1/AUTH_test/%s/%s" % (BUCKET, key)
            if segments == 1 or "/Full-" not in key:
                ask(port, "PUT", path, content, head)
                continue
            for number in range(segments):
                part = content[number * len(content) // segments:(number + 1) * len(content) // segments]
                ask(port, "PUT", "%s/%010d" % (path, number + 1), part, head)
            ask(port, "PUT", path, b"", {**head, "X-Object-Manifest": "%s/%s/" % (BUCKET, key)})
        yield port, token


@contextlib.contextmanager
def swift_with_keystone(bench, folder):
    with swift(bench, folder, segments=3) as (port, token):
        class Keystone(http.server.BaseHTTPRequestHandler):
            def do_POST(self):  # pylint: disable=invalid-name
                asked = json.loads(self.rfile.read(int(self.headers["content-length"])))["auth"]
                user = asked["identity"]["password"]["user"]
                known = self.path == "/v3/auth/tokens" and (user["name"], user["password"], user["domain"], asked["scope"]["project"]["name"]) == (
                    "backup", "swift-password", {"name": "Default"}, "shoots")
                body = json.dumps({"token": {"catalog": [{"type": "object-store", "endpoints": [
                    {"interface": "internal", "region": "here", "url": "http://127.0.0.1:1/"},
                    {"interface": "public", "region": "here", "url": "http://127.0.0.1:%d/v1/AUTH_test" % port}]}]}}).encode()
                self.send_response(201 if known else 401)
                if known:
                    self.send_header("X-Subject-Token", token)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        with serving(Keystone) as keystone:
            yield port, "swift://%s/%s" % (BUCKET, PREFIX), ["--store-secret", secret(bench, "swift-secret", {
                "authURL": "http://127.0.0.1:%d/v3" % keystone, "domainName": "Default", "tenantName": "shoots", "username": "backup",
                "password": "swift-password", "regionName": "here"})]


def s3_way_to_swift(bench, port):
    # The wrong region: the store says which is the right one.
    fields = {"accessKeyID": "test:tester", "secretAccessKey": "testing", "region": "eu-central-1"}
    path = os.path.join(secret(bench, "s3-secret", {}), "credentials.json")
    with open(path, "w") as file:
        json.dump(fields, file)
    return port, "s3://%s/%s" % (BUCKET, PREFIX), ["--store-endpoint", "http://127.0.0.1:%d" % port, "--store-secret", path]


@contextlib.contextmanager
def swift_as_s3(bench, folder, seconds_behind=0):
    """It checks signatures and clocks."""
    with swift(bench, folder, segments=1, seconds_behind=seconds_behind) as (port, token):
        date = ask(port, "HEAD", "/v1/AUTH_test", headers={"X-Auth-Token": token}).getheader("Date")
        check(time.time() - email.utils.parsedate_to_datetime(date).timestamp() >= seconds_behind, "Swift's clock is not behind: " + date)
        yield s3_way_to_swift(bench, port)


# -- Google

@contextlib.contextmanager
def google(bench, folder):
    """A stub, over TLS with a certificate of its own: it lists two objects a page, reads ranges, and takes only tokens that the
    account's key has signed."""
    key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
    objects = dict(objects_in(folder))
    # What an upload in parts leaves behind.
    objects.update({key_name + "/0000000001": content[:100] for key_name, content in list(objects.items()) if "/Full-" in key_name})
    names = sorted(objects)

    def unpadded(text):
        return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))

    class Store(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def answer(self, status, body, **headers):
            self.send_response(status)
            for name, value in {"Content-Length": len(body), **headers}.items():
                self.send_header(name.replace("_", "-"), str(value))
            self.end_headers()
            self.wfile.write(body)

        def is_known(self):
            text, _, signature = self.headers["authorization"].removeprefix("Bearer ").rpartition(".")
            key.public_key().verify(unpadded(signature), text.encode(), padding.PKCS1v15(), hashes.SHA256())
            claims = json.loads(unpadded(text.split(".")[1]))
            return claims["aud"] == "https://storage.googleapis.com/" and claims["iss"] == claims["sub"] == "backup@example.org" and (
                claims["iat"] - 60 < time.time() < claims["exp"] <= claims["iat"] + 3600) and "scope" not in claims

        def do_GET(self):  # pylint: disable=invalid-name
            if not self.is_known():
                return self.answer(401, b"{}")
            url = urllib.parse.urlsplit(self.path)
            query = dict(urllib.parse.parse_qsl(url.query))
            if url.path == "/storage/v1/b/%s/o" % BUCKET:
                found = [name for name in names if name.startswith(query["prefix"]) and name > query.get("pageToken", "")]
                page = {"items": [{"name": name, "size": str(len(objects[name])), "generation": "7"} for name in found[:2]]}
                if len(found) > 2:
                    page["nextPageToken"] = found[1]
                return self.answer(200, json.dumps(page).encode())
            content = objects[urllib.parse.unquote(url.path.rpartition("/o/")[2])]
            first, last = (int(number) for number in re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers["range"]).groups())
            part = content[first:last + 1]
            check(query["alt"] == "media" and query["generation"] == "7", "not a download")
            return self.answer(206, part, Content_Range="bytes %d-%d/%d" % (first, first + len(part) - 1, len(content)))

        def log_message(self, *_):
            pass

    certificate = bench.path("google.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=store", "-addext",
                    "subjectAltName=IP:127.0.0.1,IP:" + HOST_FOR_GUESTS, "-keyout", certificate, "-out", certificate + ".crt"],
                   stderr=subprocess.DEVNULL, check=True)
    with open(certificate + ".crt") as public, open(certificate, "a") as both:
        both.write(public.read())
    account = {"type": "service_account", "client_email": "backup@example.org", "private_key_id": "k1", "private_key": key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()}
    with serving(Store, certificate) as port:
        yield port, "gs://%s/%s" % (BUCKET, PREFIX), [
            "--store-endpoint", "https://127.0.0.1:%d/storage/v1/" % port, "--store-ca", certificate + ".crt",
            "--store-secret", secret(bench, "google-secret", {"serviceaccount.json": json.dumps(account)})]


if __name__ == "__main__":
    sys.exit("run-tier starts these")
