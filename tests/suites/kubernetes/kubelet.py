#!/usr/bin/env python3
"""Stands in for kubelet on a test host without containers: starts what the manifests of its static pods say, as processes of this
host, starts them again when they end or no longer answer, and tells the API of them. Runs as the host's first process.

What it keeps of kubelet's: a manifest that appears, changes or goes; the pause after a second end (10 s, twice as long each time, 5 minutes
at most); a log file for each start; liveness probes; mirror pods, from which `kubeadm join` learns where etcd is; the node and its heartbeat.
"""

import base64
import glob
import http.client
import json
import os
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

import yaml

MANIFESTS, ADMIN = "/etc/kubernetes/manifests", "/etc/kubernetes/admin.conf"
CONFIGURATION = "/var/lib/kubelet/config.yaml"   # written by kubeadm's kubelet-start: without it kubelet ends at once
FIRST_PAUSE, LONGEST_PAUSE = 10, 300
NAME = os.uname().nodename


def say(text):
    print("%s %s" % (time.strftime("%T"), text), flush=True)


class Pod:
    """One manifest and its process."""

    def __init__(self, path):
        self.path = path
        with open(path) as text:
            self.text = text.read()
        self.manifest = yaml.safe_load(self.text)
        self.container = self.manifest["spec"]["containers"][0]
        self.name = self.container["name"]
        self.process, self.ready, self.gone = None, False, threading.Event()
        self.restarted = threading.Event()   # kubelet was, and has forgotten the pause
        self.runner = threading.Thread(target=self.run, daemon=True)
        self.runner.start()

    def run(self):
        pause, logs = 0, "/var/log/pods/kube-system_%s-%s_0/%s" % (self.name, NAME, self.name)
        os.makedirs(logs, exist_ok=True)
        while self.pauses(pause):
            started = time.monotonic()
            with open("%s/%d.log" % (logs, len(os.listdir(logs))), "ab") as log:
                self.process = subprocess.Popen(self.container["command"], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            self.watch()
            self.ready = False
            if self.gone.is_set():
                return
            lived = time.monotonic() - started
            pause = 0 if not pause and lived > FIRST_PAUSE else min(max(2 * pause, FIRST_PAUSE), LONGEST_PAUSE)
            say("%s ended with %d after %d s; starts again in %d s" % (self.name, self.process.returncode, lived, pause))

    def pauses(self, seconds):
        """Returns False if the manifest has gone meanwhile."""
        end = time.monotonic() + seconds
        while time.monotonic() < end and not self.gone.is_set() and not self.restarted.wait(0.2):
            pass
        self.restarted.clear()
        return not self.gone.is_set()

    def watch(self):
        """Until it has ended, by itself or because its probe failed too often."""
        probe = self.container["livenessProbe"]
        failed, next_look = 0, time.monotonic() + probe.get("initialDelaySeconds", 0)
        while self.process.poll() is None:
            if self.gone.wait(0.2):
                self.process.terminate()
                try:
                    self.process.wait(30)
                except subprocess.TimeoutExpired:
                    self.process.kill()
                return
            if time.monotonic() < next_look:
                continue
            next_look = time.monotonic() + (probe.get("periodSeconds", 10) if self.ready else 1)
            answers = self.answers(probe["httpGet"])
            # A startup probe holds the others back until it has succeeded once.
            failed = 0 if answers or not self.ready else failed + 1
            self.ready = self.ready or answers
            if failed >= probe["failureThreshold"]:
                say("%s is not alive: killed" % self.name)
                self.process.terminate()
                failed = 0

    def answers(self, probe):
        port = next((each["containerPort"] for each in self.container.get("ports", []) if each["name"] == probe["port"]), probe["port"])
        connection = (http.client.HTTPSConnection(probe["host"], port, timeout=5, context=ssl._create_unverified_context())
                      if probe["scheme"] == "HTTPS" else http.client.HTTPConnection(probe["host"], port, timeout=5))
        try:
            connection.request("GET", probe["path"])
            return connection.getresponse().status < 400
        except OSError:
            return False
        finally:
            connection.close()


class Api:
    """As a kubeconfig says; at another place, if one is named."""

    def __init__(self, path=ADMIN, place=None):
        with open(path) as text:
            config = yaml.safe_load(text)
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        context = ssl.create_default_context(cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
        with tempfile.NamedTemporaryFile() as file:
            for part in ("client-certificate-data", "client-key-data"):
                file.write(base64.b64decode(user[part]))
            file.flush()
            context.load_cert_chain(file.name)
        self.place, self.context = place or urllib.parse.urlsplit(cluster["server"]).netloc, context

    def ask(self, method, path, body=None, kind="application/json", timeout=10):
        """(status, answer)"""
        connection = http.client.HTTPSConnection(self.place, timeout=timeout, context=self.context)
        try:
            connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": kind})
            answer = connection.getresponse()
            return answer.status, json.loads(answer.read() or b"{}")
        finally:
            connection.close()

    def put_there(self, folder, item, status=None):
        """Creates what is not there yet, then sets its status."""
        path = "%s/%s" % (folder, item["metadata"]["name"])
        if self.ask("GET", path)[0] == 404:
            code, answer = self.ask("POST", folder, item)
            if code >= 300:
                say("%s: %s" % (path, answer.get("message")))
        if status:
            self.ask("PATCH", path + "/status", {"status": status}, "application/merge-patch+json")


def ready(value):
    return [{"type": "Ready", "status": str(value), "reason": "Seen", "lastTransitionTime": "2026-01-01T00:00:00Z"}]


def tell(pods):
    api = Api()
    api.put_there("/api/v1/nodes", {"metadata": {"name": NAME, "labels": {"kubernetes.io/hostname": NAME}}}, {"conditions": ready(True)})
    lease = {"metadata": {"name": NAME}, "spec": {"holderIdentity": NAME, "leaseDurationSeconds": 40,
                                                  "renewTime": time.strftime("%FT%T.000000Z", time.gmtime())}}
    leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
    api.put_there(leases, lease)
    api.ask("PATCH", "%s/%s" % (leases, NAME), {"spec": lease["spec"]}, "application/merge-patch+json")
    for pod in pods:
        mirror = json.loads(json.dumps(pod.manifest))
        mirror["metadata"]["name"] = "%s-%s" % (pod.name, NAME)
        mirror["metadata"].setdefault("annotations", {}).update(
            {"kubernetes.io/config.mirror": "1", "kubernetes.io/config.hash": "1", "kubernetes.io/config.source": "file"})
        mirror["spec"].update(nodeName=NAME, tolerations=[{"operator": "Exists", "effect": "NoExecute"}])
        api.put_there("/api/v1/namespaces/kube-system/pods", mirror, {"phase": "Running", "conditions": ready(pod.ready)})


def tell_for_ever(pods):
    while True:
        try:
            if os.path.exists(ADMIN) and os.path.exists(CONFIGURATION):
                tell(list(pods.values()))
        except (OSError, ValueError, http.client.HTTPException):
            pass   # the API is away, or admin.conf is half written
        time.sleep(3)


def main():
    pods = {}
    signal.signal(signal.SIGHUP, lambda *_: [pod.restarted.set() for pod in list(pods.values())])
    threading.Thread(target=tell_for_ever, args=(pods,), daemon=True).start()
    while True:
        for path in set(pods) | set(glob.glob(MANIFESTS + "/*.yaml")):
            pod = pods.get(path)
            try:
                with open(path) as text:
                    now = text.read()
            except FileNotFoundError:
                now = None
            if pod and now != pod.text:
                say("%s: stops" % pod.name)
                pod.gone.set()
                pod.runner.join()
                del pods[path]
            if now and path not in pods:
                try:
                    found = yaml.safe_load(now)["spec"]["containers"][0]["command"][0]
                except (yaml.YAMLError, KeyError, TypeError):
                    continue   # half written
                if shutil.which(found):
                    say("%s: starts" % found)
                    pods[path] = Pod(path)
        time.sleep(0.3)


if __name__ == "__main__":
    sys.exit(main())
