"""The StatefulSet `etcd` with its headless Service, and kubectl. Pod N runs on machine N + 1."""

import json

from ..waiting import wait_until
from .cluster_dns import ClusterDns
from .stand_ins import Failure, NotSimulated, split_options

DOMAIN = "etcd-headless.default.svc.cluster.local"
OPTIONS_WITH_VALUE = ("-n", "--namespace", "-p", "-c", "-o", "--replicas", "--type")
KINDS = {"sts": "statefulset", "statefulsets": "statefulset", "pods": "pod", "po": "pod"}
READY_SECONDS = 30
RETAIN = {"spec": {"persistentVolumeReclaimPolicy": "Retain"}}


class StatefulSet:
    def __init__(self, rack):
        self._rack = rack
        self._first, self._replicas = 0, len(rack.machines)
        self.variables = {}  # of the pod template, from `kubectl set env`
        ClusterDns(rack, self._look_up)

    def workers(self):
        return [machine.supervisor for machine in self._rack.machines]

    def wants(self, ordinal):
        return self._first <= ordinal < self._first + self._replicas

    def _look_up(self, name):
        """The Service also publishes the addresses of pods that are not ready."""
        return [worker.pod_address for worker in self.workers()
                if worker.pod and name in (DOMAIN, worker.host)]

    def published(self):
        return len(self._look_up(DOMAIN))

    def is_due_for_update(self, worker):
        """A rolling update begins with the last pod, and waits for each one to become ready."""
        if not worker.pod or worker.pod.variables == self.variables:
            return False
        later = [each for each in self.workers()[worker.ordinal + 1:] if self.wants(each.ordinal)]
        return all(each.pod and each.pod.variables == self.variables and each.is_ready()
                   for each in later)

    def kubectl(self, words):
        plain, options = split_options(words, OPTIONS_WITH_VALUE)
        if options.get("-n", options.get("--namespace", "default")) != "default":
            raise Failure("from server (NotFound): this namespace has no such object")
        if plain[:1] == ["exec"]:
            return self._worker("pods", plain[1]).run_in_pod(plain[2:])
        plain = [KINDS.get(part, part) for word in plain
                 for part in ([word] if "=" in word else word.split("/"))]
        if "statefulset" in plain and plain[plain.index("statefulset") + 1:][:1] != ["etcd"]:
            raise Failure("from server (NotFound): no such statefulset")
        match plain:
            case ["scale", "statefulset", _]:
                return self._scale(self._first, int(options["--replicas"]))
            case ["get", "statefulset", _] if options.get("-o") == "jsonpath={.spec.replicas}":
                return str(self._replicas)
            case ["patch", "statefulset", _]:
                return self._patch(json.loads(options["-p"])["spec"])
            case ["set", "env", "statefulset", _, *assignments]:
                self.variables = self.variables | dict(each.split("=", 1) for each in assignments)
                return self._wait_for_workers()
            case ["rollout", "status", "statefulset", _]:
                return self._wait_until_ready([each for each in self.workers() if each.pod])
            case ["wait", "pod", name] if options["--for"].lower() == "condition=ready":
                return self._wait_until_ready([self._worker("pods", name)])
            case ["delete", "pod", *names]:
                for worker in [self._worker("pods", name) for name in names]:
                    worker.delete_pod()
                return self._wait_for_workers()
            case ["get", "pvc", *names] if options.get("-o") == "jsonpath={..volumeName}":
                return " ".join(self._worker("persistentvolumeclaims", name).volume_name
                                for name in names)
            case ["patch", "pv", *names] if json.loads(options["-p"]) == RETAIN:
                return self._retain(names)
            case ["delete", "pvc", *names]:
                return self._delete_claims(names, options.get("--wait") != "false")
        raise NotSimulated

    def _worker(self, kind, name):
        for worker in self.workers():
            if kind == "pods" and worker.pod and name == worker.member_name:
                return worker
            if kind != "pods" and worker.has_claim and name == "data-" + worker.member_name:
                return worker
        raise Failure(f'from server (NotFound): {kind} "{name}" not found')

    def _patch(self, spec):
        keeps_claims = spec.pop("persistentVolumeClaimRetentionPolicy", None) == {"whenScaled": "Retain"}
        if not spec.keys() <= {"replicas", "ordinals"}:
            raise NotSimulated
        if spec.get("replicas", self._replicas) < self._replicas and not keeps_claims:
            raise Failure("with whenScaled: Delete, this would delete volumes")
        first = (spec["ordinals"] or {}).get("start", 0) if "ordinals" in spec else self._first
        return self._scale(first, spec.get("replicas", self._replicas))

    def _scale(self, first, replicas):
        self._first, self._replicas = first, replicas
        return self._wait_for_workers()

    def _wait_for_workers(self):
        """kubectl would return at once, but a person takes longer to type the next command."""
        self._rack.supervise()
        wait_until("the pods to follow the StatefulSet", lambda: all(each.is_in_step() for each in self.workers()))

    def _wait_until_ready(self, workers):
        if not self._rack.observe(READY_SECONDS, lambda: all(each.is_ready() for each in workers)):
            raise Failure("timed out waiting for the condition")

    def _retain(self, names):
        workers = {worker.volume_name: worker for worker in self.workers()}
        for name in names:
            if name not in workers:
                raise Failure(f'from server (NotFound): persistentvolumes "{name}" not found')
            workers[name].is_volume_retained = True

    def _delete_claims(self, names, do_wait):
        workers = [self._worker("persistentvolumeclaims", name) for name in names]
        for worker in workers:
            worker.delete_claim()
        if do_wait and any(worker.pod for worker in workers):
            raise Failure("the claim is in use by a pod, so kubectl would wait forever")
        return self._wait_for_workers()
