"""Small servers that answer as the services' documents say, where the usual test servers do not.

All of them are on loopback, and nothing else can be reached; a case has its own /etc/hosts before it starts any (`alone`), so that the names
of real services lead to stubs, or nowhere.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import hashlib
import http.server
import json
import lzma
import os
import select
import socket
import subprocess
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from etcdlab import namespaces
from servers import serving

HERE = os.path.dirname(os.path.realpath(__file__))
FULL = "v2/Full-00000000-00000067-1797570000"
DELTA = "v2/Incr-00000068-00000068-1797573600"


class Asked(NamedTuple):
    method: str
    host: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]   # names in lower case
    body: bytes


class Answer(NamedTuple):
    status: int = 200
    body: bytes | str = b""
    headers: dict[str, str] = {}


Service = Callable[[Asked], Answer]


@functools.cache
def backups() -> dict[str, bytes]:
    """A full snapshot and a delta, by their keys: the smallest set that is whole."""
    with lzma.open(os.path.join(HERE, "../../fixtures/bolt/etcd-3.5.db.xz")) as packed:
        backend = packed.read()
    pair = {"key": base64.b64encode(b"last").decode(), "value": "", "create_revision": 68, "mod_revision": 68, "version": 1}
    events = json.dumps([{"etcdEvent": {"kv": pair}, "time": "2026-12-18T06:00:00Z"}]).encode()
    return {name: content + hashlib.sha256(content).digest() for name, content in ((FULL, backend), (DELTA, events))}


def alone(bench: Any, *lines: str) -> None:
    """Besides the network, names are this process's and its children's own; `lines` are those of /etc/hosts."""
    namespaces.unshare(namespaces.MOUNT)
    with open(bench.path("hosts"), "w", encoding="ascii") as hosts:
        hosts.write("\n".join(("127.0.0.1 localhost",) + lines) + "\n")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "--bind", bench.path("hosts"), "/etc/hosts"], check=True)


def certificate(bench: Any, *names: str) -> tuple[str, str]:
    """For 127.0.0.1 and these names: a file for the server, with the key, and one for those who are to trust it."""
    own, public = bench.path("server.pem"), bench.path("ca.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=store",
                    "-addext", "subjectAltName=" + ",".join(["IP:127.0.0.1", *("DNS:" + name for name in names)]), "-keyout", own, "-out", public],
                   stderr=subprocess.DEVNULL, check=True)
    with open(own, "a", encoding="ascii") as both, open(public, encoding="ascii") as text:
        both.write(text.read())
    return own, public


class Stub(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    service: Service

    def do_GET(self) -> None:  # pylint: disable=invalid-name
        url = urllib.parse.urlsplit(self.path)
        headers = {name.lower(): value for name, value in self.headers.items()}
        answer = self.service(Asked(self.command, headers.get("host", ""), urllib.parse.unquote(url.path),
                                    dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True)), headers,
                                    self.rfile.read(int(headers.get("content-length", "0")))))
        body = answer.body.encode() if isinstance(answer.body, str) else answer.body
        self.send_response_only(answer.status)
        for name, value in {"Date": self.date_time_string(), "Content-Length": str(len(body)), **answer.headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_HEAD = do_POST = do_GET

    def log_message(self, *_: object) -> None:
        pass


def serve(service: Service, key: str | None = None, place: tuple[str, int] = ("127.0.0.1", 0)) -> contextlib.AbstractContextManager[int]:
    """With TLS when there is a key. Gives the port."""
    return serving(type("Handler", (Stub,), {"service": staticmethod(service)}), key, place)


@contextlib.contextmanager
def tunnel(to_port: int, status: int = 200) -> Iterator[tuple[int, list[Asked]]]:
    """A proxy for https: whoever asks for a way to anywhere gets one to TO_PORT. Gives its port, and what it was asked."""
    asked: list[Asked] = []

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_CONNECT(self) -> None:  # pylint: disable=invalid-name
            asked.append(Asked("CONNECT", self.path, "", {}, {name.lower(): value for name, value in self.headers.items()}, b""))
            self.send_response_only(status)
            self.end_headers()
            if status != 200:
                return
            with socket.create_connection(("127.0.0.1", to_port)) as inner:
                other = {self.connection: inner, inner: self.connection}
                while all(other[side].send(piece) if (piece := side.recv(1 << 16)) else False
                          for side in select.select(list(other), [], [])[0]):
                    pass

        def log_message(self, *_: object) -> None:
            pass

        def handle(self) -> None:
            with contextlib.suppress(OSError):
                super().handle()

    with serving(Proxy) as port:
        yield port, asked


class S3:
    """A bucket, asked with its name in the path or in the host. A case overrides what it is about."""

    def __init__(self, objects: dict[str, bytes] | None = None) -> None:
        self.objects = backups() if objects is None else objects
        self.asked: list[Asked] = []

    def __call__(self, asked: Asked) -> Answer:
        self.asked.append(asked)
        key = asked.path.removeprefix("/bucket").removeprefix("/")
        if key:
            return self.read(asked, key)
        if asked.method == "HEAD":
            return Answer()
        return self.versioning() if "versioning" in asked.query else self.listing(asked)

    def versioning(self) -> Answer:
        return Answer(body="<VersioningConfiguration/>")

    def listing(self, asked: Asked) -> Answer:
        return Answer(body="<ListBucketResult>%s<IsTruncated>false</IsTruncated></ListBucketResult>" % "".join(
            f"<Contents><Key>{key}</Key><Size>{len(content)}</Size></Contents>"
            for key, content in self.objects.items() if key.startswith(asked.query["prefix"])))

    def read(self, asked: Asked, key: str) -> Answer:
        return part_of(self.objects[key], asked)


def part_of(content: bytes, asked: Asked) -> Answer:
    """As the header `range` wants it."""
    if asked.method == "HEAD":
        return Answer(headers={"Content-Length": str(len(content))})
    first, last = (int(number) for number in asked.headers["range"].removeprefix("bytes=").split("-"))
    piece = content[first:last + 1]
    return Answer(206, piece, {"Content-Range": f"bytes {first}-{first + len(piece) - 1}/{len(content)}"})


def refusal(status: int, code: str, **headers: str) -> Answer:
    return Answer(status, f"<Error><Code>{code}</Code></Error>", {name.replace("_", "-"): value for name, value in headers.items()})


class VersionedS3(S3):
    """It keeps versions, and somebody has deleted the delta. `tags`: what it says when it is asked for them."""

    def __init__(self, tags: Answer = Answer(body="<Tagging><TagSet/></Tagging>")) -> None:
        super().__init__()
        self.tags = tags

    def versioning(self) -> Answer:
        return Answer(body="<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")

    def listing(self, asked: Asked) -> Answer:
        if "versions" not in asked.query:
            return super().listing(asked)
        return Answer(body="<ListVersionsResult><DeleteMarker><Key>%s</Key><IsLatest>true</IsLatest></DeleteMarker>%s</ListVersionsResult>" % (
            DELTA, "".join(f"<Version><Key>{key}</Key><VersionId>1</VersionId><Size>{len(content)}</Size></Version>"
                           for key, content in self.objects.items())))

    def read(self, asked: Asked, key: str) -> Answer:
        return self.tags if "tagging" in asked.query else super().read(asked, key)


class Swift:
    """A store below /v1, and Keystone at /identity/v3, which keeps who logged in."""

    TOKEN = "hush-token-of-keystone"

    def __init__(self, objects: dict[str, bytes] | None = None) -> None:
        self.objects = backups() if objects is None else objects
        self.logins: list[Any] = []

    def __call__(self, asked: Asked) -> Answer:
        if not asked.path.startswith("/v1/"):
            return self.keystone(asked)
        if asked.headers.get("x-auth-token") != self.TOKEN:
            return Answer(401)
        key = asked.path.removeprefix("/v1/AUTH/bucket").removeprefix("/")
        return self.read(asked, key) if key else self.listing(asked)

    def keystone(self, asked: Asked) -> Answer:
        if asked.path != "/identity/v3/auth/tokens":
            return Answer(404)
        self.logins.append(json.loads(asked.body)["auth"] if asked.body else asked.headers["x-auth-token"])
        return Answer(201, json.dumps({"token": {"catalog": [{"type": "object-store", "endpoints": [
            {"interface": "internal", "region": "here", "url": "http://127.0.0.1:1/"},
            {"interface": "public", "region": "here", "url": f"http://{asked.host}/v1/AUTH"}]}]}}), {"X-Subject-Token": self.TOKEN})

    def listing(self, asked: Asked) -> Answer:
        return Answer(body=json.dumps([{"name": key, **self.about(key)} for key in sorted(self.objects)
                                       if key.startswith(asked.query["prefix"]) and key > asked.query.get("marker", "")]))

    def about(self, key: str) -> dict[str, Any]:
        return {"bytes": len(self.objects[key]), "hash": "0"}

    def read(self, asked: Asked, key: str) -> Answer:
        return part_of(self.objects[key], asked)


class Azure:
    """A container. `knows`: what it takes for a right to it."""

    def __init__(self, knows: Callable[[Asked], bool]) -> None:
        self.knows = knows

    def __call__(self, asked: Asked) -> Answer:
        if not self.knows(asked):
            return refusal(403, "AuthenticationFailed")
        key = asked.path.removeprefix("/bucket").removeprefix("/")
        return part_of(backups()[key], asked) if key else self.listing(asked)

    def listing(self, asked: Asked) -> Answer:
        return Answer(body="\ufeff<EnumerationResults><Blobs>%s</Blobs><NextMarker/></EnumerationResults>" % "".join(
            f"<Blob><Name>{key}</Name><Properties><Content-Length>{len(content)}</Content-Length></Properties></Blob>"
            for key, content in backups().items() if key.startswith(asked.query["prefix"])))


def google(asked: Asked, token: str) -> Answer:
    """A bucket for who has this token; any for an empty one."""
    if token and asked.headers.get("authorization") != "Bearer " + token:
        return Answer(401, '{"error": {"status": "UNAUTHENTICATED"}}')
    key = asked.path.removeprefix("/storage/v1/b/bucket/o").removeprefix("/")
    if key:
        return part_of(backups()[key], asked)
    return Answer(body=json.dumps({"items": [{"name": name, "size": str(len(content)), "generation": "7"}
                                             for name, content in backups().items() if name.startswith(asked.query["prefix"])]}))
