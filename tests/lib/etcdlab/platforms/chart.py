"""A Kubernetes worker with one pod of Bitnami's chart, version 10, and its start script."""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import uuid

from ..machines import SUBNET, shell
from ..supervisors import innermost_process
from ..waiting import wait_until
from . import cluster_dns, logs
from .base import Platform, Waiting, as_variables
from .containers import LAB, Container, identifier, make_network, pod_group
from .membership import MemberApi, hex_id
from .stand_ins import Failure, NotSimulated, split_options
from .stateful_set import DOMAIN, StatefulSet

VOLUME = "/bitnami/etcd"
NETWORK = "/run/netns/cni-6f1d2c3b"
SANDBOXES = "/var/lib/containerd/io.containerd.grpc.v1.cri/sandboxes"


@dataclasses.dataclass
class Pod:
    variables: dict  # those of the template when the pod was created
    uid: str = dataclasses.field(default_factory=lambda: str(uuid.uuid4()))
    is_deleted: bool = False

    def directory(self):
        return "/var/lib/kubelet/pods/" + self.uid

    def resolv_conf(self):
        return f"{SANDBOXES}/{identifier(self.uid)}/resolv.conf"


class Chart(Platform):
    data = VOLUME + "/data"
    user = 1001
    can_stop = False
    cluster_state = "new"  # until the first `helm upgrade`

    def __init__(self, machine):
        super().__init__(machine, "/var/log/pods/none.log")
        self.ordinal = machine.number - 1
        self.member_name = f"etcd-{self.ordinal}"
        self.host = f"{self.member_name}.{DOMAIN}"
        self.pod_address = f"10.244.{machine.number}.2"
        self.pod, self.has_claim, self._is_claim_deleted = None, True, False
        self.volume_name = f"pvc-{uuid.uuid4()}"
        self.is_volume_retained = False  # when its claim is deleted
        self._must_store_id = False
        self._runs_kubelet = True
        self._set = None

    def disk(self):
        """The worker sees the volume only while the pod exists."""
        return self.rack.directory / (self.machine.name + ".volume")

    def data_directory(self):
        return self.disk() / "data"

    def network(self):
        return str(self.machine.path(NETWORK))

    def addresses(self):
        return [self.machine.address, self.pod_address]

    def own_flags(self):
        return {"listen-client-urls": "http://0.0.0.0:2379",
                "listen-peer-urls": "http://0.0.0.0:2380",
                "initial-cluster-token": "etcd-cluster-k8s"}

    def _commands(self):
        self._set = self.rack.shared(StatefulSet)
        return {"kubectl": self._set.kubectl, "systemctl": self._systemctl, "crictl": self._crictl}

    def _install_files(self):
        machine = self.machine
        self._install_systemd()
        machine.write("/var/lib/kubelet/config.yaml", f"clusterDNS:\n- {cluster_dns.ADDRESS}\n")
        machine.write("/etc/kubernetes/kubelet.conf", "")
        machine.write("/etc/systemd/system/kubelet.service", "[Service]\nExecStart=/usr/bin/kubelet\n")
        machine.path("/etc/kubernetes/manifests").mkdir()
        os.chown(self.disk(), 0, self.user)  # fsGroup
        self.disk().chmod(0o2775)

    def connect(self):
        machine = self.machine
        make_network(machine, NETWORK, self.pod_address.removesuffix(".2"))
        routes = [f"{each.supervisor.pod_address} via {each.address}" for each in self.others()]
        routes.append(f"{cluster_dns.ADDRESS} via {SUBNET}.254")
        shell('ip route add "$2" via "$3"; echo "$4" | nsenter --net="$1" ip -batch -',
              machine.network(), self.pod_address, machine.address,
              "\n".join("route add " + route for route in routes))
        self._create_pod()

    def take_over(self):
        wait_until("the member's ID", self._store_id)
        super().take_over()

    # The pod

    def is_wanted(self):
        return self._has_pod() and self._is_wanted

    def _has_pod(self):
        pod = self.pod
        return bool(pod) and not pod.is_deleted

    def boot(self):
        self._is_wanted = self._runs_kubelet = True
        super().boot()

    def is_busy(self):
        return super().is_busy() or (self.machine.is_on and self._has_pod() and not self._has_sandbox())

    def _has_sandbox(self):
        pod = self.pod
        sandbox = pod and self._sidecars.get(pod.uid)
        with contextlib.suppress(OSError):  # A process of its start has just ended.
            if sandbox:
                return pathlib.Path(f"/proc/{innermost_process(sandbox)}/comm").read_bytes() == b"pause\n"
        return False

    def start_command(self):
        if not self._runs_kubelet:
            return "systemctl restart kubelet"
        return "kubectl delete pod " + self.member_name

    def _start(self, now):
        if self._runs_kubelet:
            super()._start(now)

    def is_ready(self):
        return MemberApi(self.machine).has_quorum()

    def is_in_step(self):
        """Returns whether the pod is as the StatefulSet wants it, or the worker cannot act."""
        pod = self.pod
        if pod and pod.is_deleted or self._is_claim_deleted and not pod:
            return False
        return not self.machine.is_on or bool(pod) == self._set.wants(self.ordinal)

    def delete_pod(self):
        self.pod.is_deleted = True

    def delete_claim(self):
        self._is_claim_deleted = True

    def tick(self):
        is_wanted = self._set.wants(self.ordinal)
        if self.pod and (not is_wanted or self._set.is_due_for_update(self)):
            self.delete_pod()
        if self.pod and self.pod.is_deleted and not self.etcd and not self._sidecars:
            self._remove_pod()
        if not self.pod and self._is_claim_deleted:
            if self.is_volume_retained:
                shell('exec cp -aT "$1" "$2"', self.disk(), self.rack.elsewhere / self.volume_name)
            self._wipe_disk()
            self.has_claim = self._is_claim_deleted = self.is_volume_retained = False
            self.volume_name = f"pvc-{uuid.uuid4()}"
        if not self.pod and is_wanted and self.machine.is_on:
            self._create_pod()
        super().tick()

    def _mount_points(self, pod):
        staging = f"/var/lib/kubelet/plugins/kubernetes.io/csi/lab/{identifier(self.volume_name)}"
        return [staging + "/globalmount",
                f"{pod.directory()}/volumes/kubernetes.io~csi/{self.volume_name}/mount"]

    def identity_for_rejoin(self):
        """Returns the arguments that the runbook asks for if nothing on the node names the member."""
        return (f"'{self._mount_points(self.pod)[-1]}/data' --name={self.member_name} "
                f"--peer-url=http://{self.host}:2380")

    def _create_pod(self):
        machine, pod = self.machine, Pod(self._set.variables)
        for inside in self._mount_points(pod):
            shell('mkdir -p "$2"; exec mount --bind "$1" "$2"', self.disk(), machine.path(inside))
        machine.write(pod.directory() + "/etc-hosts",
                      "# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\n"
                      f"{self.pod_address}\t{self.host}\t{self.member_name}\n")
        machine.path(pod.directory() + "/containers/etcd").mkdir(parents=True)
        machine.write(pod.resolv_conf(), cluster_dns.RESOLV_CONF)
        self.hurry()
        self.pod, self.has_claim, self._is_new_attempt = pod, True, True

    def _remove_pod(self):
        pod, path = self.pod, self.machine.path
        shell('exec umount "$@"', *map(path, self._mount_points(pod)))
        for directory in (pod.directory(), os.path.dirname(pod.resolv_conf()), self._logs()):
            shutil.rmtree(path(directory), ignore_errors=True)
        self.pod = None

    def _logs(self):
        return f"/var/log/pods/default_{self.member_name}_{self.pod.uid}"

    def _wanted_sidecars(self):
        pod = self.pod

        def sandbox():
            pause = self.machine.path(LAB + "/pause")
            if not pause.exists():
                shutil.copy(shutil.which("sleep"), pause)
            container = Container("sandbox", pod_group(pod.uid, identifier(pod.uid)),
                                  {"/pause": LAB + "/pause", "/etc/resolv.conf": pod.resolv_conf()},
                                  network=NETWORK, user=65535)
            return container.command(self.machine, ["/pause", "infinity"])
        return {pod.uid: sandbox} if self._has_pod() else {}

    def _container(self, settings):
        pod = self.pod
        mounts = {VOLUME: self._mount_points(pod)[1], "/etc/hosts": pod.directory() + "/etc-hosts",
                  "/etc/resolv.conf": pod.resolv_conf()}
        variables = {"BITNAMI_APP_NAME": "etcd", "MY_POD_NAME": self.member_name,
                     "MY_STS_NAME": "etcd", "MY_POD_IP": self.pod_address, "ETCD_ON_K8S": "yes",
                     "ETCD_CLUSTER_DOMAIN": DOMAIN, "HOSTNAME": self.member_name,
                     **pod.variables, **as_variables(settings)}
        return Container("etcd", pod_group(pod.uid, identifier(pod.uid, "etcd")), mounts,
                         variables, NETWORK, self.user)

    def run_in_pod(self, command):
        if not self.machine.runs_etcd():
            raise Failure('unable to upgrade connection: container not found ("etcd")')
        return self._run_in(self._container({}), command)

    def _open_log(self):
        self._open_pod_log(self._logs() + "/etcd")

    def _launch(self, settings):
        return self._container(settings).command(self.machine, ["etcd"])

    def _format(self, line):
        return logs.cri(line)

    def _say(self, level, message):
        self._append(logs.cri(("Error: " if level == "fatal" else "etcd INFO  ==> ") + message))

    # Stand-ins

    def _systemctl(self, words):
        match words:
            case ["stop", "kubelet"]:
                self._runs_kubelet = False
            case ["start" | "restart", "kubelet"]:
                self._runs_kubelet = True
                self.start()
            case _:
                return super()._systemctl(words)
        return None

    def _crictl(self, words):
        if words[:1] == ["exec"]:
            if words[1:2] != ["etcd"] or not self.etcd:
                raise Failure("container not found")
            return self.run_in_pod(words[2:])
        plain, options = split_options(words, ["--label", "--name"])
        match plain:
            case ["ps"] if options.keys() - {"--name"} == {"-q", "--label"}:
                is_meant = (self.pod and re.search(options.get("--name", ""), "etcd")
                            and options["--label"] == "io.kubernetes.pod.uid=" + self.pod.uid)
                return "etcd" if is_meant and self.etcd else ""
            case ["stop"]:
                raise Failure("ID cannot be empty")
            case ["stop", "etcd"]:
                self.stop()
                self.set_wanted(self._runs_kubelet)
                return "etcd"
        raise NotSimulated

    # The start script

    def _healthy_cluster(self):
        """The script counts the pods, and asks as many of them by number, from 0 on."""
        size = self._set.published()
        asked = [each for each in self.rack.machines[:size] if each is not self.machine]
        active = list(filter(None, (MemberApi.find(self.machine, [each]) for each in asked)))
        return active[0] if len(active) >= (size + 1) // 2 else None

    def _prepare(self, settings):
        settings["initial-cluster-state"] = self.pod.variables.get("ETCD_INITIAL_CLUSTER_STATE",
                                                                   self.cluster_state)
        if len(self.rack.machines) == 1:
            return settings | {"initial-cluster-state": "new"}
        data = self.machine.data
        if data.exists() and any(data.iterdir()):
            return self._restart(settings)
        self._must_store_id = True
        if settings["initial-cluster-state"] == "new":
            if self._set.published() < len(self.rack.machines):
                raise Waiting("Waiting for the headless svc domain to have an IP per initial "
                              "member")
            self._say("info", "Bootstrapping a new cluster")
            return settings
        cluster = self._healthy_cluster()
        if not cluster:
            raise Waiting("Cluster not healthy, not adding self to cluster for now, keeping "
                          "trying...")
        self._say("info", "Adding new member to existing cluster")
        if not cluster.member_at(self.machine.peer_url):
            self._add_self(cluster, is_learner=False)
        return settings | cluster.joining_flags(self.machine)

    def _restart(self, settings):
        self._say("info", "Detected data from previous deployments")
        cluster, stored = self._healthy_cluster(), self.machine.data / "member_id"
        if not cluster:
            self._say("info", "Disaster recovery is disabled, the cluster will try to recover on "
                              "it's own")
            return settings
        if stored.exists() and (member_id := stored.read_text().strip()):
            self._say("info", "Updating member in existing cluster")
            if member_id.lstrip("0") not in map(hex_id, cluster.members()):
                raise Failure("etcdserver: member not found")
        return settings | {"initial-cluster-state": "existing"}

    def _store_id(self):
        member_id = MemberApi(self.machine).client.member_id()
        if member_id:
            stored = self.machine.data / "member_id"
            stored.write_text(f"{int(member_id):x}\n")
            os.chown(stored, self.user, self.user)
        return member_id

    def _manage(self):
        super()._manage()
        if self._must_store_id and self.etcd and self._store_id():
            self._must_store_id = False


class UpgradedChart(Chart):
    cluster_state = "existing"
