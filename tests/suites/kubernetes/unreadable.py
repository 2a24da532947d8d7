"""Storage faults and a lost key leave objects that a real API server cannot read."""

import json
import os
import pathlib

import deleted
from api_server import ApiServer
from etcdlab import check, page_faults
from etcdlab.waiting import wait_until

LISTS = ("/apis/apps/v1/deployments", "/api/v1/secrets", "/api/v1/configmaps", "/apis/example.com/v1/widgets")
DAMAGED = (b"/registry/deployments/shop/web", b"/registry/secrets/shop/db", b"/registry/configmaps/shop/settings",
           b"/registry/example.com/widgets/shop/gear")


def concerns(cluster):
    cluster.client.call("/v3/maintenance/hash", {})
    command = "etcd-rescue check %s --from %s --json" % (cluster.bench.path("m0"), cluster.bench.path("night.db"))
    return json.loads(cluster.type(command, status=None))["check"]["concerns"]


def start_api_server(cluster, name):
    cluster.api = ApiServer(cluster.bench, name, [cluster.etcd.endpoint],
                            "--encryption-provider-config=" + cluster.bench.path("encryption.json"))
    wait_until("the API server", lambda: cluster.api.ask("/livez/ping")[0] == 200, 300)


def end(process):
    process.kill()
    process.wait()


def unreadable_objects(bench):
    cluster = deleted.Kubernetes(bench)
    deleted.fill(cluster)
    end(cluster.controllers)
    os.environ["PATH"] += ":" + os.path.dirname(cluster.etcd.binary)
    pathlib.Path(bench.path("night.db")).write_bytes(cluster.client.snapshot())
    check(not concerns(cluster), "a false alarm")
    before = [cluster.client.get(key)["value"] for key in DAMAGED]

    end(cluster.api.process)
    cluster.etcd.stop()
    backend = bench.path("m0", "member", "snap", "db")
    for key, value in zip(DAMAGED, before):
        page_faults.replace_in_record(backend, key, value[-64:], bytes(64))
    cluster.etcd.start()
    cluster.etcd.wait_ready(60)
    cluster.client = cluster.etcd_client()
    start_api_server(cluster, "second")
    check(all(cluster.api.ask(path)[0] != 200 for path in LISTS), "a resource can still be listed")
    steps = [it["mend"] for it in concerns(cluster) if "The backup is right" in it["text"]]
    check(len(steps) == len(DAMAGED), steps)
    for step in steps:
        cluster.type(step)
    check([cluster.client.get(key)["value"] for key in DAMAGED] == before, "the values are not back")
    wait_until("the lists", lambda: cluster.api.is_ready() and all(cluster.api.ask(path)[0] == 200 for path in LISTS), 300)

    end(cluster.api.process)
    configuration = pathlib.Path(bench.path("encryption.json"))
    configuration.write_text(configuration.read_text().replace("k-aescbc", "newer"))
    start_api_server(cluster, "third")
    check(cluster.api.ask("/api/v1/namespaces/shop/secrets/db")[0] == 500, "the Secret can still be read")
    found = [it["topic"] for it in concerns(cluster) if "the key k-aescbc (aescbc) is not in" in it["text"]]
    check(found == ["secret", "backup"], found)
    return "%d corrupt objects are put back without a restart, and the missing key is named" % len(steps)
