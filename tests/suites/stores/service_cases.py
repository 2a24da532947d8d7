"""One case for each way in which services differ from what one would expect. None takes more than a moment."""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import os
import re
import socket
import subprocess
import time
from collections.abc import Callable
from typing import Any

import stubs
from etcdlab import check, dns
from program import Run
from servers import serving
from stubs import Answer, Asked

S3_SECRET = {"accessKeyID": "AKIDSTUB", "secretAccessKey": "hush-the-key-of-s3", "region": "eu-central-1"}
OPENSTACK = {"username": "backup", "password": "hush-password", "domainName": "Default", "tenantName": "shoots", "region": "here"}


def write(bench: Any, name: str, content: str | bytes) -> str:
    path = bench.path(name)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content.encode() if isinstance(content, str) else content)
    return path


def look(bench: Any, place: str, secret: dict[str, Any] | str | None, *options: str, **environment: str) -> Run:
    """What `backups` finds there. No secret may be in what it prints: all of ours have "hush" in them."""
    if secret is not None:
        options += ("--store-secret", secret if isinstance(secret, str) else write(bench, "secret.json", json.dumps(secret)))
    run = Run(bench, ["backups", "--from", place], "-v", *options, **environment)
    run.tells_no(["hush"])
    return run


def finds_all(run: Run, revision: int = 68) -> None:
    """The full and the delta, both whole."""
    check(run.status == 0 and run.answer["backups"]["reachable_revision"] == revision, "not all was found: " + run.printed)


def at(port: int) -> tuple[str, str]:
    return "--store-endpoint", f"http://127.0.0.1:{port}"


def known_as(bench: Any, service: stubs.Service, *names: str) -> tuple[contextlib.AbstractContextManager[int], str]:
    """A service under its real names, with TLS at the usual port; and the CA to believe."""
    stubs.alone(bench, *("127.0.0.1 " + name for name in names))
    key, ca = stubs.certificate(bench, *names)
    return stubs.serve(service, key, ("127.0.0.1", 443)), ca


# -- proxies and connections

def the_proxys_password_stays_with_the_proxy(bench: Any) -> str:
    stubs.alone(bench)
    store = stubs.S3()
    key, ca = stubs.certificate(bench)
    with stubs.serve(store, key) as port, stubs.tunnel(port) as (proxy, asked):
        # As URLs have it, with what would end the user's part encoded.
        finds_all(look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", f"https://127.0.0.1:{port}", "--store-ca", ca,
                       HTTPS_PROXY=f"http://oper%40tor:hush%2Fproxy@127.0.0.1:{proxy}"))
    login = "Basic " + base64.b64encode(b"oper@tor:hush/proxy").decode()
    check(all(each.headers.get("proxy-authorization") == login for each in asked) and asked, f"the proxy was not told who asks: {asked}")
    for each in store.asked:
        check("proxy-authorization" not in each.headers, "the store was told the proxy's password")
    return "%d requests through the tunnel, none with the password" % len(store.asked)


def a_proxys_refusal_is_not_the_stores(bench: Any) -> str:
    stubs.alone(bench)
    with stubs.tunnel(1, status=403) as (proxy, _):
        run = look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", "https://store.test", HTTPS_PROXY=f"http://127.0.0.1:{proxy}")
    check(run.code() == "proxy" and "the proxy 127.0.0.1" in run.printed and "the object store returned" not in run.printed, run.printed)
    return run.answer["error"]["message"]


def a_range_in_no_proxy_counts(bench: Any) -> str:
    stubs.alone(bench)
    with stubs.serve(stubs.S3()) as port:
        finds_all(look(bench, "s3://bucket", S3_SECRET, *at(port), HTTP_PROXY="http://127.0.0.1:1", NO_PROXY="10.0.0.0/8, 127.0.0.0/8"))
    return "127.0.0.0/8 goes around the proxy"


def a_dead_address_costs_a_moment(bench: Any) -> str:
    """The first address of the name answers nobody: its queue is full, and so the kernel drops whoever comes."""
    stubs.alone(bench, "127.0.0.1 store.test", "127.0.0.2 store.test")
    with stubs.serve(stubs.S3(), place=("127.0.0.2", 0)) as port, socket.create_server(("127.0.0.1", port), backlog=0), \
            contextlib.ExitStack() as waiting:
        for _ in range(3):
            one = waiting.enter_context(socket.socket())
            one.setblocking(False)
            one.connect_ex(("127.0.0.1", port))
        first = socket.getaddrinfo("store.test", port, type=socket.SOCK_STREAM)[0][4]
        check(first == ("127.0.0.1", port), f"the dead address is not the first one: {first}")
        started = time.monotonic()
        finds_all(look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", f"http://store.test:{port}"))
    return f"found behind it, in {time.monotonic() - started:.1f} s"


def a_retry_asks_the_name_server_again(bench: Any) -> str:
    """The name server ignores six queries, so the first lookups time out."""
    stubs.alone(bench)
    queries = itertools.count()
    server = dns.serve("127.0.1.1", lambda name: ["127.0.0.1"] if next(queries) >= 6 else None)
    # The search domain is invalid, so that a lookup asks for only one name on any machine.
    resolver = write(bench, "resolv.conf", server + "search in..valid\noptions timeout:1 attempts:1\n")
    subprocess.run(["mount", "--bind", resolver, "/etc/resolv.conf"], check=True)
    with stubs.serve(stubs.S3()) as port:
        finds_all(look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", f"http://store.test:{port}"))
    return f"found after {next(queries)} queries"


def connections_end_without_a_word(bench: Any) -> str:
    """Servers close what nobody used for a while; the next request on it is no failure of the store."""
    stubs.alone(bench)

    class Silent(stubs.Stub):
        service = staticmethod(stubs.S3())

        def do_GET(self) -> None:  # pylint: disable=invalid-name
            super().do_GET()
            self.close_connection = True

    with serving(Silent) as port:
        finds_all(look(bench, "s3://bucket", S3_SECRET, *at(port)))
    return "asked again on a new one"


def names_match_in_any_case(bench: Any) -> str:
    server, ca = known_as(bench, stubs.S3(), "store.test")
    with server:
        finds_all(look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", "https://Store.TEST", "--store-ca", ca))
        run = look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", "https://localhost", "--store-ca", ca)
        check(run.code() == "store-certificate" and "hostname mismatch" in run.printed, run.printed)
    return "Store.TEST is store.test, localhost is not"


def who_speaks_no_tls_is_told_from_who_is_not_there(bench: Any) -> str:
    stubs.alone(bench)
    with stubs.serve(stubs.S3()) as port:
        run = look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", f"127.0.0.1:{port}")
        check("does not use TLS" in run.printed and " ".join(at(port)) in run.printed, run.printed)
        finds_all(look(bench, "s3://bucket", S3_SECRET, *at(port)))
    return "what it says to type works"


# -- S3

def another_region_has_another_host(bench: Any) -> str:
    """Each region's host knows its own buckets only, and says where the others are."""
    store = stubs.VersionedS3()

    def amazon(asked: Asked) -> Answer:
        if ".eu-central-1." in asked.host:
            return store(asked)
        return stubs.refusal(301, "PermanentRedirect", x_amz_bucket_region="eu-central-1")

    server, ca = known_as(bench, amazon, *(f"bucket.s3.{region}.amazonaws.com" for region in ("us-east-1", "eu-central-1")))
    with server:
        for endpoint in ("", "https://s3.us-east-1.amazonaws.com"):
            run = look(bench, "s3://bucket", {**S3_SECRET, "region": "us-east-1", "endpoint": endpoint}, "--store-ca", ca)
            finds_all(run)
            check("1 object was deleted" in run.printed, "the versions were not asked for at the right host: " + run.printed)
    return "what was deleted is found there, too"


def newer_regions_tell_only_head(bench: Any) -> str:
    store = stubs.S3()

    def amazon(asked: Asked) -> Answer:
        if ".me-south-1." in asked.host:
            return store(asked)
        if asked.method == "HEAD":
            return Answer(400, headers={"x-amz-bucket-region": "me-south-1"})
        return stubs.refusal(400, "IllegalLocationConstraintException")

    server, ca = known_as(bench, amazon, *(f"bucket.s3.{region}.amazonaws.com" for region in ("eu-central-1", "me-south-1")))
    with server:
        finds_all(look(bench, "s3://bucket", S3_SECRET, "--store-ca", ca))
    return "asked with HEAD, and found"


def tags_that_cannot_be_read_hide_nothing(bench: Any) -> str:
    stubs.alone(bench)
    with stubs.serve(stubs.VersionedS3(tags=stubs.refusal(403, "AccessDenied"))) as port:
        run = look(bench, "s3://bucket", S3_SECRET, *at(port))
    finds_all(run)
    check("1 object was deleted" in run.printed and "not allowed to read the tags" in run.printed, "nobody says so: " + run.printed)
    return "the deleted delta is found"


def a_list_that_does_not_go_on_is_refused(bench: Any) -> str:
    """It says that there is more, but not where."""
    stubs.alone(bench)

    def cut_short(service: stubs.Service) -> stubs.Service:
        def answer(asked: Asked) -> Answer:
            whole = service(asked)
            return whole._replace(body=re.sub("(<IsTruncated>false</IsTruncated>)?(?=</List)", "<IsTruncated>true</IsTruncated>", whole.body, count=1))
        return answer

    for store in (stubs.S3(), stubs.VersionedS3()):
        with stubs.serve(cut_short(store)) as port:
            run = look(bench, "s3://bucket", S3_SECRET, *at(port))
        check(run.code() == "store-refused" and "keeps returning the same page" in run.printed, "it is not refused: " + run.printed)
    return "with versions and without"


def older_snapshots_may_lie_in_an_archive(bench: Any) -> str:
    """The newest one is all that is needed."""
    stubs.alone(bench)
    snapshot = stubs.backups()[stubs.FULL]
    names = [f"k3s/etcd-snapshot-server-1-179757000{number}" for number in range(3)]

    class Archive(stubs.S3):
        def read(self, asked: Asked, key: str) -> Answer:
            return super().read(asked, key) if key == names[-1] else stubs.refusal(403, "InvalidObjectState")

    with stubs.serve(Archive(dict.fromkeys(names, snapshot))) as port:
        run = Run(bench, ["plan", bench.path("new"), "--name", "m0", "--peer-url", "http://10.0.0.1:2380", "--from", "s3://bucket/k3s"],
                  "--store-secret", write(bench, "secret.json", json.dumps(S3_SECRET)), *at(port))
    check(run.status == 0, "what nobody needs is in the way: " + run.printed)
    return "what is in Glacier is left there"


def a_bucket_may_have_to_be_in_the_host(bench: Any) -> str:
    stubs.alone(bench, "127.0.0.1 store.test", "127.0.0.1 bucket.store.test")
    store = stubs.S3()

    def service(asked: Asked) -> Answer:
        return store(asked) if asked.host.startswith("bucket.") else stubs.refusal(403, "SecondLevelDomainForbidden")

    with stubs.serve(service) as port:
        finds_all(look(bench, "s3://bucket", S3_SECRET, "--store-endpoint", f"http://store.test:{port}"))
    return "asked by path, told better"


def busy_stores_are_waited_for(bench: Any) -> str:
    """498 is Swift's rate limit, 509 that of others, and some say 400 when a request came too slowly."""
    stubs.alone(bench)

    def busy(service: stubs.Service, *refusals: Answer) -> stubs.Service:
        left: dict[str, list[Answer]] = {}

        def answer(asked: Asked) -> Answer:
            first = left.setdefault(asked.path, list(refusals))
            return first.pop(0) if first else service(asked)
        return answer

    with stubs.serve(busy(stubs.S3(), Answer(509), stubs.refusal(400, "RequestTimeout"))) as port:
        finds_all(look(bench, "s3://bucket", S3_SECRET, *at(port)))
    store = stubs.Swift()
    limited = busy(store, Answer(498))
    with stubs.serve(lambda asked: (limited if asked.path.startswith("/v1/") else store)(asked)) as port:
        finds_all(look(bench, "swift://bucket", {**OPENSTACK, "authURL": f"http://127.0.0.1:{port}/identity/v3"}))
    return "509, 400 RequestTimeout and 498"


# -- the others

def parts_of_a_snapshot_are_not_it(bench: Any) -> str:
    """--from names one snapshot, and what it was uploaded in lies below its name."""
    stubs.alone(bench)
    full = stubs.backups()[stubs.FULL]
    with stubs.serve(stubs.Swift({stubs.FULL: full, stubs.FULL + "/0000000001": full[:1000], stubs.FULL + "/0000000002": full[1000:]})) as port:
        finds_all(look(bench, "swift://bucket/" + stubs.FULL, {**OPENSTACK, "authURL": f"http://127.0.0.1:{port}/identity/v3"}), 67)
    return "the snapshot, not its parts"


def keystones_url_needs_no_version(bench: Any) -> str:
    stubs.alone(bench)

    class Versions(stubs.Swift):
        def keystone(self, asked: Asked) -> Answer:
            if asked.path not in ("/", "/identity/"):
                return super().keystone(asked)
            return Answer(300, json.dumps({"versions": {"values": [
                {"id": "v2.0", "links": [{"rel": "self", "href": f"http://{asked.host}/identity/v2.0/"}]},
                {"id": "v3.14", "links": [{"rel": "self", "href": f"http://{asked.host}/identity/v3/"}]}]}}))

    with stubs.serve(Versions()) as port:
        for path in ("", "/identity", "/identity/v2.0", "/identity/v3/"):
            finds_all(look(bench, "swift://bucket", {**OPENSTACK, "authURL": f"http://127.0.0.1:{port}{path}"}))
    return "four ways to write it"


def large_objects_have_other_tags(bench: Any) -> str:
    """Of a static large object, the list has the manifest's hash; newer versions name the tag that If-Match is compared with, too."""
    stubs.alone(bench)

    class Large(stubs.Swift):
        tells = {"slo_etag": "right"}

        def about(self, key: str) -> dict[str, Any]:
            return {**super().about(key), "hash": "of-the-manifest", **self.tells}

        def read(self, asked: Asked, key: str) -> Answer:
            return super().read(asked, key) if asked.headers.get("if-match", '"right"') == '"right"' else Answer(412)

    store = Large()
    with stubs.serve(store) as port:
        for store.tells in ({"slo_etag": "right"}, {}):
            finds_all(look(bench, "swift://bucket", {**OPENSTACK, "authURL": f"http://127.0.0.1:{port}/identity/v3"}))
    return "read, whichever tag is listed"


def azure_accounts_without_tags(bench: Any) -> str:
    stubs.alone(bench)

    class NoTags(stubs.Azure):
        def listing(self, asked: Asked) -> Answer:
            return stubs.refusal(400, "InvalidQueryParameterValue") if "include" in asked.query else super().listing(asked)

    with stubs.serve(NoTags(lambda asked: asked.query.get("sig") == "hush+sas")) as port:
        finds_all(look(bench, "abs://bucket", {"sasToken": "?sv=2021&sig=hush%2Bsas"}, *at(port)))
    return "listed without them"


def alibabas_hosts(bench: Any) -> str:
    """Inside the region, with IPv6, and a customer's own domain, which stands for the bucket."""
    store = stubs.S3()

    def oss(asked: Asked) -> Answer:
        signed = asked.headers["authorization"]
        is_right = signed.startswith("OSS4-HMAC-SHA256 Credential=AKIDSTUB/") and "/cn-hangzhou/oss/aliyun_v4_request," in signed
        return store(asked) if is_right else stubs.refusal(403, "SignatureDoesNotMatch")

    hosts = ("oss-cn-hangzhou-internal.aliyuncs.com", "cn-hangzhou.oss.aliyuncs.com")
    server, ca = known_as(bench, oss, *("bucket." + host for host in hosts), "backups.test")
    keys = {"accessKeyID": "AKIDSTUB", "accessKeySecret": "hush-key"}
    with server:
        for host in hosts:
            finds_all(look(bench, "oss://bucket", {**keys, "storageEndpoint": host}, "--store-ca", ca))
        finds_all(look(bench, "oss://bucket", {**keys, "storageEndpoint": "https://backups.test", "region": "cn-hangzhou"}, "--store-ca", ca))
        run = look(bench, "oss://bucket", {**keys, "storageEndpoint": "https://backups.test"}, "--store-ca", ca)
        check(run.code() == "no-store-secret" and "contain no region" in run.printed, run.printed)
    return "three kinds"


def google_has_other_universes(bench: Any) -> str:
    server, ca = known_as(bench, lambda asked: stubs.google(asked, "hush-token"), "storage.example-cloud.test")
    with server:
        finds_all(look(bench, "gs://bucket", {"accessToken": "hush-token", "universe_domain": "example-cloud.test"}, "--store-ca", ca))
    return "storage.example-cloud.test"


CASES: dict[str, Callable[[Any], str]] = {
    "proxys-password-stays-with-the-proxy": the_proxys_password_stays_with_the_proxy,
    "proxys-refusal-is-not-the-stores": a_proxys_refusal_is_not_the_stores,
    "range-in-no-proxy": a_range_in_no_proxy_counts,
    "dead-address": a_dead_address_costs_a_moment,
    "short-dns-outage": a_retry_asks_the_name_server_again,
    "connections-end-without-a-word": connections_end_without_a_word,
    "names-in-any-case": names_match_in_any_case,
    "no-tls": who_speaks_no_tls_is_told_from_who_is_not_there,
    "another-region-has-another-host": another_region_has_another_host,
    "newer-regions-tell-only-head": newer_regions_tell_only_head,
    "tags-that-cannot-be-read": tags_that_cannot_be_read_hide_nothing,
    "list-that-does-not-go-on": a_list_that_does_not_go_on_is_refused,
    "older-snapshots-in-an-archive": older_snapshots_may_lie_in_an_archive,
    "bucket-in-the-host": a_bucket_may_have_to_be_in_the_host,
    "busy-stores": busy_stores_are_waited_for,
    "parts-of-a-snapshot": parts_of_a_snapshot_are_not_it,
    "keystone-without-version": keystones_url_needs_no_version,
    "large-objects-tags": large_objects_have_other_tags,
    "azure-without-tags": azure_accounts_without_tags,
    "alibabas-hosts": alibabas_hosts,
    "googles-universes": google_has_other_universes,
}
