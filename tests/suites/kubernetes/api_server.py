"""API servers on loopback, beside an etcd that is rescued from a disk which lacks the last changes that they have seen."""

import http.client
import json
import os
import shutil
import signal
import ssl
import subprocess
import threading
import time

import hosts
import take_over
from etcdlab import check, process, versions
from etcdlab.waiting import wait_until

TOKEN = "t0"
LACKS = 15
MAPS = "/api/v1/namespaces/default/configmaps"


class ApiServer:
    def __init__(self, bench, name, endpoints, *flags):
        port, here = process.reserve_ports(), bench.path(name)
        os.mkdir(here)
        with open(os.path.join(here, "tokens"), "w") as text:
            text.write(TOKEN + ',admin,1,"system:masters"')
        subprocess.run(["openssl", "genrsa", "-out", os.path.join(here, "key"), "2048"], check=True, stderr=subprocess.DEVNULL)
        self.place = "127.0.0.1:%d" % port
        with open(os.path.join(here, "log"), "w") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", os.path.join(hosts.built("kubernetes"), "kube-apiserver"), "--etcd-servers=" + ",".join(endpoints),
                 "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--secure-port=%d" % port,
                 "--cert-dir=certificates", "--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file=key",
                 "--service-account-signing-key-file=key", "--service-cluster-ip-range=10.97.0.0/16", "--authorization-mode=AlwaysAllow",
                 "--token-auth-file=tokens", *flags], cwd=here, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def connect(self):
        return http.client.HTTPSConnection(self.place, timeout=30, context=ssl._create_unverified_context())

    def ask(self, path, method="GET", item=None):
        connection = self.connect()
        try:
            connection.request(method, path, item and json.dumps(item), {"Authorization": "Bearer " + TOKEN, "Content-Type": "application/json"})
            answer = connection.getresponse()
            text = answer.read()
            return answer.status, json.loads(text) if text.startswith(b"{") else text
        finally:
            connection.close()

    def is_ready(self):
        check(self.process.poll() is None, "the API server ended")
        try:
            return self.ask("/readyz")[0] == 200
        except OSError:
            return False

    def write(self, names, method="POST"):
        for name in names:
            path = MAPS if method == "POST" else "%s/%s" % (MAPS, name)
            status, answer = self.ask(path, method, {"metadata": {"name": name}} if method == "POST" else None)
            check(status < 300, "%s %s: %s" % (method, path, answer))

    def resources(self):
        """Where each kind of object is listed."""
        groups = ["/api/v1"] + ["/apis/" + group["preferredVersion"]["groupVersion"] for group in self.ask("/apis")[1]["groups"]]
        return ["%s/%s" % (group, each["name"]) for group in groups for each in self.ask(group)[1]["resources"]
                if {"list", "watch"} <= set(each["verbs"])]

    def listed(self, path):
        """As its memory has it."""
        status, answer = self.ask(path + "?resourceVersion=0")
        check(status == 200, "%s: %s" % (path, answer))
        return dict(map(identity, answer["items"]))


def identity(item):
    metadata = item["metadata"]
    return (metadata.get("namespace"), metadata["name"]), (metadata["uid"], metadata["resourceVersion"])


class Watcher(threading.Thread):
    """A list, then every change after it, as controllers do it; a new list only where the API server asks for one."""

    def __init__(self, server, path):
        super().__init__(daemon=True)
        self.server, self.path, self.known, self.version = server, path, {}, None
        self.start()

    def run(self):
        while True:
            connection = self.server.connect()
            try:
                self.work(connection)
            except (OSError, http.client.HTTPException, ValueError, KeyError):
                time.sleep(0.2)   # it has no etcd at the moment
            finally:
                connection.close()

    def work(self, connection):
        if self.version is None:
            answer = self.server.ask(self.path)[1]
            self.known = dict(map(identity, answer["items"]))
            self.version = answer["metadata"]["resourceVersion"]
        connection.request("GET", "%s?watch=1&allowWatchBookmarks=true&resourceVersion=%s" % (self.path, self.version),
                           headers={"Authorization": "Bearer " + TOKEN})
        answer = connection.getresponse()
        if answer.status != 200:
            self.version = None
            return
        while line := answer.readline():
            event = json.loads(line)
            if event["type"] == "ERROR":
                self.version = None
                return
            self.version = event["object"]["metadata"]["resourceVersion"]
            if event["type"] == "DELETED":
                self.known.pop(identity(event["object"])[0], None)
            elif event["type"] != "BOOKMARK":
                self.known.update([identity(event["object"])])


def never_restarted(bench):
    """One of three members is left, and its disk lacks what the API server has seen last. `apply` takes its waiting etcd over. Then the API
    server, and who watches there all the time, know what etcd has: as one does that is started now."""
    hosts.make_network()
    servers = take_over.start_cluster(bench, versions.newest("3.7"), 3)
    survivor, other, lost = servers
    lost.kill()
    api = ApiServer(bench, "api", [survivor.endpoint, other.endpoint])
    wait_until("the API server", api.is_ready, 300)
    api.write(["base", "gone"])
    watchers = [Watcher(api, path) for path in api.resources()]
    wait_until("the watchers", lambda: all(watcher.version for watcher in watchers))

    for server in (survivor, other):
        server.process.send_signal(signal.SIGSTOP)
    data = bench.path("m0")
    shutil.copytree(data, data + ".now")
    for server in (survivor, other):
        server.process.send_signal(signal.SIGCONT)
    api.write("seen%d" % number for number in range(LACKS))
    api.write(["gone"], "DELETE")
    for server in (survivor, other):
        server.kill()
    shutil.rmtree(data)
    os.rename(data + ".now", data)

    status, said = take_over.run_beside(bench, take_over.Supervisor(survivor, bench.random), "apply", data)
    check(status == 0 and "is now a single-member cluster" in said and "restart the API" not in said, said)
    wait_until("the API server", api.is_ready)
    api.write("new%d" % number for number in range(3))

    fresh = ApiServer(bench, "fresh", [survivor.endpoint])
    wait_until("another API server", fresh.is_ready, 300)
    for watcher in watchers:
        wait_until("the same %s everywhere" % watcher.path,
                   lambda watcher=watcher: api.listed(watcher.path) == fresh.listed(watcher.path) == watcher.known)
    return "%d kinds of objects are what etcd has, for an API server that was never restarted and for who watches there" % len(watchers)
