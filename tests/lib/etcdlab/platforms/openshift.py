"""A control plane node of OpenShift: a static pod under CRI-O, and the etcd operator."""

import shlex
import time

from ..supervisors import tls_files
from . import logs, static_pods
from .base import Platform, as_variables, as_words, without
from .containers import LAB, Container, identifier, pod_group
from .membership import MemberApi
from .stand_ins import Failure, NotSimulated, split_options

MANIFEST = "/etc/kubernetes/manifests/etcd-pod.yaml"
MOVED_MANIFEST = "/root/etcd-pod.yaml"
CERTIFICATES = "/etc/kubernetes/static-pod-resources/etcd-certs"
CERTIFICATES_IN_POD = "/etc/kubernetes/static-pod-certs"
ARCHIVE = LAB + "/archive"  # on its way through ssh
IN_VARIABLES = ("name", "data-dir", "quota-backend-bytes", "initial-cluster-state")
DISCOVER = ("etcdctl member list || true\n"
            "ETCD_INITIAL_CLUSTER=$(discover-etcd-initial-cluster "
            "--endpoints=${ALL_ETCD_ENDPOINTS})\nexport ETCD_INITIAL_CLUSTER\n")


def _tls_files(directory, node):
    pairs = directory + "/secrets/etcd-all-certs"
    return tls_files(directory + "/configmaps/etcd-all-bundles/server-ca-bundle.crt",
                     f"{pairs}/etcd-serving-{node}", f"{pairs}/etcd-peer-{node}")


class OpenShift(Platform):
    tls_files = _tls_files(CERTIFICATES, "NODE")
    http_port = 2381
    grows = True
    _own_files = (MOVED_MANIFEST,)

    def __init__(self, machine):
        self._uid = identifier(machine.name)[:32]
        self._logs = f"/var/log/pods/openshift-etcd_etcd-{machine.name}_{self._uid}/etcd"
        super().__init__(machine, self._logs + "/0.log")
        self.tls_files = _tls_files(CERTIFICATES, machine.name)
        self._in_pod = _tls_files(CERTIFICATES_IN_POD, machine.name)
        self._manifest, self._moved = machine.path(MANIFEST), machine.path(MOVED_MANIFEST)

    def own_flags(self):
        return {"listen-client-urls": "https://0.0.0.0:2379",
                "listen-peer-urls": "https://0.0.0.0:2380",
                "listen-client-http-urls": f"https://0.0.0.0:{self.http_port}",
                "listen-metrics-urls": "https://0.0.0.0:9978", **self._in_pod}

    def _commands(self):
        return {"oc": self._oc, "ssh": self._ssh, "crictl": self._crictl,
                "systemctl": self._systemctl}

    def _install_files(self):
        self._install_systemd()

    def is_wanted(self):
        return self._manifest.exists()

    def set_wanted(self, is_wanted):
        if is_wanted and self._moved.exists():
            self._moved.rename(self._manifest)
        elif not is_wanted and self.is_wanted():
            self._manifest.rename(self._moved)

    def start_command(self):
        if self.is_wanted():
            return "systemctl restart kubelet"
        return f"mv {MOVED_MANIFEST} {MANIFEST}"

    def stop_command(self):
        return (f"mv {MANIFEST} /root/; "
                'while [ -n "$(crictl ps -q --name etcd)" ]; do sleep 0.2; done')

    # The pod

    def _variables(self):
        settings, files = self.settings(), self._in_pod
        endpoints = ",".join(machine.url for machine in self.rack.machines)
        return {**as_variables({name: settings[name] for name in IN_VARIABLES if name in settings}),
                "ETCD_INITIAL_CLUSTER_STATE": "existing",
                "ALL_ETCD_ENDPOINTS": endpoints, "ETCDCTL_ENDPOINTS": endpoints,
                "ETCDCTL_CACERT": files["trusted-ca-file"], "ETCDCTL_CERT": files["peer-cert-file"],
                "ETCDCTL_KEY": files["peer-key-file"],
                **{f"NODE_{machine.name}_IP": machine.address for machine in self.rack.machines}}

    def _container(self, name, **variables):
        return Container(name, pod_group(self._uid, identifier(self._uid, name), "crio"),
                         {self.data: self.data, CERTIFICATES_IN_POD: CERTIFICATES,
                          "/etc/hosts": "/etc/hosts"},
                         self._variables() | variables, shim="conmon")

    def _etcd_words(self, settings):
        return ["etcd", *as_words(without(settings, (*IN_VARIABLES, "initial-cluster")))]

    def _proxy_words(self):
        files = self._in_pod
        return ["etcd", "grpc-proxy", "start", f"--endpoints=https://{self.host}:9978",
                "--metrics-addr=http://127.0.0.1:9979", "--listen-addr=127.0.0.1:9977",
                "--advertise-client-url=", "--key=" + files["peer-key-file"],
                "--cert=" + files["peer-cert-file"], "--cacert=" + files["trusted-ca-file"]]

    def _write_configuration(self):
        scripts = {"etcdctl": "sleep infinity",
                   "etcd": DISCOVER + "exec " + shlex.join(self._etcd_words(self.settings())),
                   "etcd-metrics": "exec " + shlex.join(self._proxy_words())}
        pod = static_pods.manifest(
            "openshift-etcd", "release@sha256:" + identifier("image"),
            {name: ["/bin/sh", "-c", script] for name, script in scripts.items()},
            without(self._container("etcd").mounts, ["/etc/hosts"]), self._variables())
        self.machine.write(MOVED_MANIFEST if self._moved.exists() else MANIFEST, pod)

    def _wanted_sidecars(self):
        def proxy():
            return self._container("etcd-metrics").command(self.machine, self._proxy_words())
        return {"etcd-metrics": proxy} if self.is_wanted() else {}

    def _open_log(self):
        self._open_pod_log(self._logs)

    def _prepare(self, settings):
        """Does what discover-etcd-initial-cluster and the operator do."""
        machine = self.machine
        has_data = (machine.data / "member/snap").exists()
        settings |= {"initial-cluster": "", "initial-cluster-state": "existing"}
        cluster = MemberApi.find(machine, self.others())
        if not cluster:
            if not has_data:
                raise Failure("failed to create etcd client: context deadline exceeded")
            return settings
        member = cluster.member_at(machine.peer_url)
        if not member:
            try:
                self._add_self(cluster)
            except Failure as failure:
                raise Failure(f'member "{machine.peer_url}" not found in member list, check '
                              "operator logs for possible scaling problems") from failure
        elif member.get("name"):
            if not has_data:
                raise Failure(f'member "{machine.peer_url}" dataDir has been destroyed and must be '
                              "removed from the cluster")
            return settings
        if has_data:
            date = time.strftime("%Y-%m-%d-%H%M%S")
            (machine.data / "member").rename(machine.data / f"member-removed-archive-{date}")
        return settings | cluster.joining_flags(machine)

    def _launch(self, settings):
        initial = as_variables({name: settings[name]
                                for name in ("initial-cluster", "initial-cluster-state")})
        return self._container("etcd", **initial).command(self.machine, self._etcd_words(settings))

    def _format(self, line):
        return logs.cri(line)

    # Stand-ins

    def _crictl(self, words):
        running = ["etcdctl", "etcd-metrics"] * bool(self._sidecars) + ["etcd"] * bool(self.etcd)
        return static_pods.crictl(
            words, running, lambda name, command: self._run_in(self._container(name), command))

    def _oc(self, words):
        plain, _ = split_options(words, ["-n", "--namespace", "-o"])
        if plain == ["get", "machines"]:
            return "\n".join(["NAME NODE", *(f"{it.name} {it.name}" for it in self.rack.machines)])
        if plain[:2] != ["delete", "machine"] or len(plain) != 3:
            raise NotSimulated
        # oc talks to the load balancer, which passes it to any API server that works.
        clusters = (MemberApi(each) for each in self.rack.switched_on())
        cluster = max(filter(MemberApi.has_quorum, clusters), default=None,
                      key=lambda each: len(each.members()))
        if not cluster:
            raise Failure("The connection to the server was refused")
        machine = self.rack.find(plain[2])
        if not machine:
            raise Failure(f'from server (NotFound): machines "{plain[2]}" not found')
        machine.supervisor.replace()
        return f'machine.machine.openshift.io "{machine.name}" deleted'

    def replace(self):
        """The operator removes the member, and a new machine gets the old name and address."""
        self.stop()
        cluster = self.rack.observe(10, lambda: max(
            filter(MemberApi.has_quorum, map(MemberApi, self.others())), default=None,
            key=lambda each: len(each.members())))
        if cluster and (member := cluster.member_at(self.machine.peer_url)):
            cluster.remove_patiently(member)
        self.reinstall()
        self.start()

    def _ssh(self, words):
        host = words[0].removeprefix("core@")
        machine = next((each for each in self.rack.switched_on()
                        if host in (each.name, each.address)), None)
        if not machine:
            return 255, f"ssh: connect to host {host} port 22: No route to host\n"
        match words[1:]:
            case ["sudo", "systemctl", "poweroff"]:
                return machine.power_off()
            case ["sudo", "tar", "-cz", pattern]:
                status, output = machine.run(f"tar -czf {ARCHIVE} {pattern}")
                if status > 1:  # 1 only warns that a file has changed meanwhile.
                    return status, output
                return 0, machine.path(ARCHIVE).read_bytes().decode("utf-8", "surrogateescape")
        raise NotSimulated
