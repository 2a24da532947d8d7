"""Clients of a Kubernetes API that keep account: some write, one watches."""

import contextlib
import http.client
import json
import threading

import kubelet
from etcdlab.client import EtcdError
from etcdlab.waiting import wait_until

NAMESPACE = "/api/v1/namespaces/load"
MAPS, EVENTS = NAMESPACE + "/configmaps", NAMESPACE + "/events"   # the API gives every event a lease


class Client(threading.Thread):
    """One that goes on, whatever becomes of the API, until it is told to stop."""

    def __init__(self, host):
        super().__init__(daemon=True)
        self.host, self.done = host, threading.Event()
        self.start()

    def connect(self):
        api = kubelet.Api(self.host.root + kubelet.ADMIN, self.host.address + ":6443")
        return http.client.HTTPSConnection(api.place, timeout=20, context=api.context)

    def run(self):
        while not self.done.is_set():
            try:
                with contextlib.closing(self.connect()) as connection:
                    self.work(connection)
            except (OSError, http.client.HTTPException, EtcdError, ValueError):
                self.done.wait(0.2)

    def stop(self):
        self.done.set()
        self.join()


class Writer(Client):
    """`acknowledged`: {(folder, name): uid} of what the API has said is written."""

    def __init__(self, host, name):
        self.called, self.number, self.acknowledged = name, 0, {}
        super().__init__(host)

    def work(self, connection):
        while not self.done.is_set():
            self.number += 1
            name = "%s-%d" % (self.called, self.number)
            folder, item = MAPS, {"data": {"text": name * 20}}
            if self.number % 4 == 0:
                folder, item = EVENTS, {"involvedObject": {"namespace": "load", "name": name}, "reason": "Load"}
            item["metadata"] = {"name": name}
            connection.request("POST", folder, json.dumps(item), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            written = json.loads(answer.read())
            if answer.status == 201:
                self.acknowledged[folder, name] = written["metadata"]["uid"]
            else:
                self.done.wait(0.2)


class Watcher(Client):
    """As controllers do it: a list, then every change after it; a new list where the API has forgotten that moment."""

    def __init__(self, host):
        self.known, self.version, self.lists = {}, None, 0
        super().__init__(host)

    def work(self, connection):
        if self.version is None:
            connection.request("GET", MAPS)
            answer = connection.getresponse()
            found = json.loads(answer.read())
            if answer.status != 200:
                raise ValueError(found)
            self.lists += 1
            self.known = {item["metadata"]["name"]: item["metadata"]["uid"] for item in found["items"]}
            self.version = found["metadata"]["resourceVersion"]
        connection.request("GET", "%s?watch=1&allowWatchBookmarks=true&timeoutSeconds=15&resourceVersion=%s" % (MAPS, self.version))
        answer = connection.getresponse()
        if answer.status == 410:
            self.version = None
        while not self.done.is_set() and (line := answer.readline()):
            event = json.loads(line)
            if event.get("type") == "ERROR" or "type" not in event:
                self.version = None if event.get("object", event).get("code") == 410 else self.version
                return
            metadata = event["object"]["metadata"]
            self.version = metadata["resourceVersion"]
            if event["type"] != "BOOKMARK":
                self.known[metadata["name"]] = metadata["uid"]


def stored(host):
    """{(folder, name): uid} as this host's API has it."""
    api = kubelet.Api(host.root + kubelet.ADMIN, host.address + ":6443")
    found = {}
    for folder in (MAPS, EVENTS):
        answers = []
        # One that has just started is ready before it knows who may read, and before it has read what it remembers.
        wait_until("leave to read", lambda: answers.append(api.ask("GET", folder, timeout=60)) or answers[-1][0] not in (403, 429))
        status, answer = answers[-1]
        if status != 200:
            raise ValueError("%s: %s" % (folder, answer))
        found.update({(folder, item["metadata"]["name"]): item["metadata"]["uid"] for item in answer["items"]})
    return found
