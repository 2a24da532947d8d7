"""Somebody deletes a namespace and a custom resource's definition. What `etcd-rescue deleted` prints is pasted until it says that nothing is
missing, and every object is what it was."""

import base64
import json
import os
import re
import shutil
import subprocess
import threading

import hosts
import take_over
from api_server import TOKEN, ApiServer
from etcdlab import check, process, versions
from etcdlab.waiting import wait_until

HERE = os.path.dirname(os.path.realpath(__file__))
KEYS = {"secrets": "aescbc", "configmaps": "aesgcm", "serviceaccounts": "secretbox"}
JUNK = 70   # megabytes: a segment of etcd's log has 64
# What API server and controllers give an object, or make again.
GIVEN = {"uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"}
GIVEN_LABELS = {"controller-uid", "batch.kubernetes.io/controller-uid"}
GIVEN_ANNOTATIONS = {"kubernetes.io/service-account.uid", "pv.kubernetes.io/bound-by-controller"}
AGAIN = {"Event", "Lease", "EndpointSlice", "ControllerRevision", "IPAddress", "PodMetrics"}
DEFAULTS = {("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt"), ("Endpoints", "web")}


class Kubernetes:
    """An etcd, an API server that encrypts, and the controllers."""

    def __init__(self, bench):
        hosts.make_network()
        self.bench = bench
        self.etcd = take_over.start_cluster(bench, versions.newest("3.6"), 1)[0]
        self.client = self.etcd_client()
        secret = base64.b64encode(bench.random.randbytes(32)).decode()
        configuration = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": [
            {"resources": [resource], "providers": [{provider: {"keys": [{"name": "k-" + provider, "secret": secret}]}}, {"identity": {}}]}
            for resource, provider in KEYS.items()]}
        with open(bench.path("encryption.json"), "w") as text:
            json.dump(configuration, text)
        self.api = ApiServer(bench, "api", [self.etcd.endpoint], "--encryption-provider-config=" + bench.path("encryption.json"))
        wait_until("the API server", self.api.is_ready, 300)
        self.write_kubeconfig()
        with open(bench.path("controllers.log"), "w") as log:
            self.controllers = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", os.path.join(hosts.built("kubernetes"), "kube-controller-manager"),
                 "--kubeconfig=" + bench.path("kubeconfig"), "--service-account-private-key-file=" + bench.path("api", "key"),
                 "--root-ca-file=" + bench.path("api", "certificates", "apiserver.crt"), "--bind-address=127.0.0.1",
                 "--secure-port=%d" % process.reserve_ports(), "--cert-dir=" + bench.path("controllers")],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def etcd_client(self):
        return process.EtcdClient(self.etcd.endpoint)

    def write_kubeconfig(self):
        with open(self.bench.path("kubeconfig"), "w") as text:
            json.dump({"apiVersion": "v1", "kind": "Config", "current-context": "here",
                       "clusters": [{"name": "here", "cluster": {"server": "https://" + self.api.place, "insecure-skip-tls-verify": True}}],
                       "users": [{"name": "admin", "user": {"token": TOKEN}}],
                       "contexts": [{"name": "here", "context": {"cluster": "here", "user": "admin"}}]}, text)

    def type(self, command, status=0):
        """What it says, by both ways."""
        path = ":".join([os.path.dirname(self.bench.program), hosts.built("kubernetes"), os.environ["PATH"]])
        done = subprocess.run(["bash", "-c", command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                              env={**os.environ, "PATH": path, "KUBECONFIG": self.bench.path("kubeconfig"), "HOME": self.bench.work})
        print("$ %s\n%s" % (command, done.stdout), flush=True)
        check(status is None or done.returncode == status, "%s: %s" % (command, done.stdout[-2000:]))
        return done.stdout

    def objects(self):
        """{(kind, name): object} of what has to come back."""
        found = {}
        for path in self.api.resources():
            group, _, resource = path.rpartition("/")
            status, answer = self.api.ask(path)
            if status != 200:
                continue
            for item in answer["items"]:
                kind = answer["kind"].removesuffix("List")
                key = kind, item["metadata"]["name"]
                in_shop = item["metadata"].get("namespace") == "shop" or key in {("Namespace", "shop"),
                                                                                 ("CustomResourceDefinition", "widgets.example.com")}
                owned = kind in {"Pod", "ReplicaSet", "Job"} and "ownerReferences" in item["metadata"]
                if in_shop and kind not in AGAIN and key not in DEFAULTS and not owned:
                    found[key] = {**item, "kind": kind, "apiVersion": group.removeprefix("/apis/").removeprefix("/api/")}
        return found


def without(mapping, names):
    return {name: value for name, value in (mapping or {}).items() if name not in names}


def plain(item):
    """The object, without what nobody but the API server gives it."""
    item = json.loads(json.dumps(item))
    meta = item["metadata"] = without(item["metadata"], GIVEN)
    item.pop("status", None)
    for owner in meta.get("ownerReferences", []):
        owner.pop("uid")
    meta["annotations"] = without(meta.get("annotations"), GIVEN_ANNOTATIONS)
    meta["labels"] = without(meta.get("labels"), GIVEN_LABELS)
    if item["kind"] == "Job":
        item["spec"].pop("selector")
        item["spec"]["template"]["metadata"]["labels"] = without(item["spec"]["template"]["metadata"]["labels"], GIVEN_LABELS)
    if item.get("type") == "kubernetes.io/service-account-token":
        item["data"] = sorted(item.get("data", {}))
    return item


def fill(cluster):
    """Everything of deleted.yaml, with objects of its definition, one of which owns a Secret."""
    cluster.type("kubectl create -f " + os.path.join(HERE, "deleted.yaml"))
    wait_until("the definition", lambda: cluster.api.ask("/apis/example.com/v1/widgets")[0] == 200)
    place = "/apis/example.com/v1/namespaces/shop/widgets"
    for name in ("gear", "cog"):
        widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": name}, "spec": {"size": 3, "ratio": 1.5, "list": [{}, None]}}
        status, made = cluster.api.ask(place, "POST", widget)
        check(status == 201, made)
    owner = {"apiVersion": "example.com/v1", "kind": "Widget", "name": "cog", "uid": made["metadata"]["uid"]}
    secret = {"metadata": {"name": "cog-password", "ownerReferences": [owner]}, "stringData": {"password": "x"}}
    check(cluster.api.ask("/api/v1/namespaces/shop/secrets", "POST", secret)[0] == 201, "no Secret")

    def is_settled():
        objects = cluster.objects()
        return (objects["PersistentVolumeClaim", "files"]["status"]["phase"] == "Bound" and "data" in objects["Secret", "worker-token"]
                and objects["Deployment", "web"].get("status", {}).get("replicas") == 2)

    wait_until("the controllers", is_settled)
    return cluster.objects()


def delete(cluster):
    cluster.type("kubectl delete namespace shop --timeout=100s && kubectl delete crd widgets.example.com --timeout=60s")
    revision = int(cluster.client.status()["header"]["revision"])
    cluster.client.compact(revision, physical=True)


def bring_back(cluster, command, before):
    """Pastes what is printed until nothing is missing; says how often."""
    for times in range(1, 8):
        said = cluster.type(command() + " -v 2>&1")
        printed = re.search("^bring back +(.*)$", said, re.MULTILINE)
        if not printed:
            break
        for line in [printed[1], *re.findall("(?:^then|^) +(kubectl patch .*)$", said, re.MULTILINE)]:
            cluster.type(line, status=None)
    check("Nothing to restore among the deletions" in said, "it does not end: " + said)
    wait_until("all objects", lambda: before.keys() <= cluster.objects().keys(), 30)
    after = cluster.objects()
    wait_until("the claim", lambda: cluster.objects()["PersistentVolumeClaim", "files"]["status"]["phase"] == "Bound", 60)
    wait_until("the token", lambda: "data" in cluster.objects()["Secret", "worker-token"])
    after = cluster.objects()
    for key, item in before.items():
        check(plain(item) == plain(after[key]), "%s %s differs:\n%s\n%s" % (*key, json.dumps(plain(item), sort_keys=True),
                                                                           json.dumps(plain(after[key]), sort_keys=True)))
    return times - 1


def from_log(bench):
    """The log has all of it, long after the deletion was compacted."""
    cluster = Kubernetes(bench)
    before = fill(cluster)
    delete(cluster)
    times = bring_back(cluster, lambda: "etcd-rescue deleted --data-dir " + bench.path("m0"), before)
    return "%d objects are what they were, after %d pastes" % (len(before), times)


def from_snapshot(bench):
    """The log begins after the objects were written: last night's snapshot has them, and the log proves it."""
    cluster = Kubernetes(bench)
    before = fill(cluster)
    with open(bench.path("night.db"), "wb") as file:
        file.write(cluster.client.snapshot())
    for number in range(JUNK):
        cluster.client.put(b"/junk", bench.random.randbytes(1 << 20))
    delete(cluster)
    cluster.client.call("/v3/maintenance/defragment", {})   # else free pages have them

    def command():
        """On a copy, without the segments that etcd will have removed by then."""
        copy = bench.path("later")
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(bench.path("m0"), copy)
        log = os.path.join(copy, "member", "wal")
        segments = sorted(name for name in os.listdir(log) if name.endswith(".wal"))
        check(len(segments) > 1, "the log has one segment")
        os.remove(os.path.join(log, segments[0]))
        return "etcd-rescue deleted --data-dir %s --from %s" % (copy, bench.path("night.db"))

    said = cluster.type(command().partition(" --from")[0])
    check(re.search(r"not\s+found(;\s+|\s+\()add\s+--from", said), "the log should not have all: " + said)
    times = bring_back(cluster, command, before)
    return "%d objects are what they were, after %d pastes" % (len(before), times)


def run_operator(cluster, stop):
    """Gives each Widget a Secret with a new password as soon as it has none."""
    while not stop.wait(0.1):
        status, widgets = cluster.api.ask("/apis/example.com/v1/namespaces/shop/widgets")
        for widget in widgets["items"] if status == 200 else []:
            owner = {"apiVersion": "example.com/v1", "kind": "Widget", **{name: widget["metadata"][name] for name in ("name", "uid")}}
            secret = {"metadata": {"name": owner["name"] + "-password", "ownerReferences": [owner]}, "stringData": {"password": os.urandom(8).hex()}}
            if cluster.api.ask("/api/v1/namespaces/shop/secrets/" + secret["metadata"]["name"])[0] == 404:
                cluster.api.ask("/api/v1/namespaces/shop/secrets", "POST", secret)


def with_controllers(bench):
    """One paste restores a namespace with its old data, while an operator and the StatefulSet controller are ready to create new data."""
    cluster = Kubernetes(bench)
    fill(cluster)
    cluster.type("kubectl create -f " + os.path.join(HERE, "deleted_stateful.yaml"))
    stop = threading.Event()
    operator = threading.Thread(target=run_operator, args=(cluster, stop), daemon=True)
    operator.start()

    def state():
        objects = cluster.objects()
        claims = {name: (item["spec"].get("volumeName"), item["status"]["phase"], len(item["metadata"].get("ownerReferences", [])))
                  for (kind, name), item in objects.items() if kind == "PersistentVolumeClaim"}
        secrets = {name: (item["data"], item["metadata"].get("labels"), len(item["metadata"].get("ownerReferences", [])))
                   for (kind, name), item in objects.items() if kind == "Secret" and name != "worker-token"}
        return claims, secrets

    def is_settled():
        claims, secrets = state()
        return [claims.get("data-store-%d" % number, ())[1:] for number in (0, 1)] == [("Bound", 1)] * 2 and "gear-password" in secrets

    wait_until("the claims and the operator's Secret", is_settled)
    before = state()
    cluster.type("kubectl -n shop label secret sh.helm.release.v1.store.v1 status=uninstalling --overwrite")
    cluster.type("kubectl delete namespace shop --timeout=100s")
    said = cluster.type("etcd-rescue deleted -v --data-dir " + bench.path("m0"))
    for line in re.findall("^(?:bring back|then|) +((?:etcd-rescue deleted|kubectl patch) .*)$", said, re.MULTILINE):
        cluster.type(line)
    wait_until("the old data", lambda: state() == before, 90)
    stop.set()
    operator.join()
    return "%d claims and %d Secrets have their old data" % tuple(map(len, before))


CASES = {"deleted": from_log, "deleted-last-night": from_snapshot, "deleted-with-controllers": with_controllers}
