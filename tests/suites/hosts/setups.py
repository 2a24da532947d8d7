"""The ways in which etcd is installed. Each function returns a cluster that serves."""

import io
import json
import re
import subprocess
import tarfile

from cluster import QUOTA, Cluster, Member
from etcdlab import versions
from etcdlab.waiting import wait_until
from machine import Machine

IMAGE = "etcd:test"
DEBIAN_PACKAGE = ("/usr/bin/etcd*", "/usr/lib/systemd/system/etcd*", "/etc/systemd/system/etcd*",
                  "/etc/default/etcd", "/etc/init.d/etcd", "/etc/rc?.d/*etcd", "/var/lib/etcd")
# The machines share the processors, which must not look like a lost leader.
PATIENT = {"heartbeat-interval": 200, "election-timeout": 2000, "quota-backend-bytes": QUOTA}
UNIT_COMMANDS = {"start": "systemctl start --no-block etcd", "stop": "systemctl stop etcd"}


def _settings(name, hosts, scheme="http"):
    """`hosts` has the host of each member, by its name."""
    return {"name": name, "listen-peer-urls": f"{scheme}://0.0.0.0:2380",
            "listen-client-urls": f"{scheme}://0.0.0.0:2379",
            "initial-advertise-peer-urls": f"{scheme}://{hosts[name]}:2380",
            "advertise-client-urls": f"{scheme}://{hosts[name]}:2379",
            "initial-cluster": ",".join(f"{each}={scheme}://{hosts[each]}:2380" for each in hosts),
            **PATIENT}


def _as_flags(settings):
    return " ".join(f"--{name}={value}" for name, value in settings.items())


def _as_variables(settings):
    return [f"ETCD_{name.upper().replace('-', '_')}={value}" for name, value in settings.items()]


def _machines(site, count):
    return [Machine(site, number) for number in range(1, count + 1)]


def _addresses(machines):
    return {machine.name: machine.address for machine in machines}


def _write_unit(machine, *service):
    machine.write("/etc/systemd/system/etcd.service", "\n".join(
        ["[Service]", *service, "[Install]", "WantedBy=multi-user.target", ""]))
    machine.enable("etcd")


def _install_release(machine, series):
    machine.remove(*DEBIAN_PACKAGE)
    for program in ("etcd", "etcdctl"):
        machine.install(versions.program(versions.newest(series), program), "/usr/local/bin/" + program)


def _image(*more):
    """Returns etcd and `more` programs with their libraries as a tar file. etcd's own image has no shell."""
    archive, libraries = io.BytesIO(), set()
    with tarfile.open(fileobj=archive, mode="w", dereference=True) as files:
        programs = {"usr/local/bin/" + name: versions.program(versions.newest("3.5"), name)
                    for name in ("etcd", "etcdctl")}
        for path, program in (programs | dict(zip(more, more))).items():
            files.add(program, path)
            needed = subprocess.run(["ldd", program], capture_output=True, text=True, check=False).stdout
            libraries.update(re.findall(r"(?<!\S)/\S+", needed))
        for library in sorted(libraries):
            files.add(library)
    return archive.getvalue()


def _container_hosts(site, count, runtime):
    machines = _machines(site, count)
    for machine in machines:
        machine.remove(*DEBIAN_PACKAGE)
        # The host may have no pids controller to give.
        machine.write("/etc/containers/containers.conf", "[containers]\npids_limit = 0\n")
        if runtime == "docker":
            machine.enable("docker")
        machine.boot()
    for machine in machines:
        wait_until(f"the start of {runtime}", lambda each=machine: each.run(runtime + " info")[0] == 0)
        machine.must(f"{runtime} import -c 'ENV PATH=/usr/local/bin' - {IMAGE}", _image())
    return machines


def _in_container(name, machine, data, container, runtime="docker", **more):
    commands = {"start": f"{runtime} start {container}", "stop": f"{runtime} stop {container}"}
    return Member(name, machine, data, f"{runtime} exec {container} etcdctl",
                  **{"data_for_etcdctl": "/data", **commands, **more})


def debian(site, count=3):
    """Debian's package, which runs as the user etcd. A single member has the package's defaults."""
    machines = _machines(site, count)
    for machine in machines:
        if count > 1:
            machine.write("/etc/default/etcd", "\n".join(
                _as_variables(_settings(machine.name, _addresses(machines)))) + "\n")
        machine.enable("etcd")
        machine.boot()
    return Cluster([Member(machine.name, machine, "/var/lib/etcd/default", "etcdctl", **UNIT_COMMANDS)
                    for machine in machines])


def _issue_certificates(directory, machines):
    def issue(name, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-noenc", "-days", "365", "-subj", "/CN=" + name, "-keyout", name + "-key.pem",
                        "-out", name + ".pem", *options], cwd=directory, check=True, capture_output=True)
    issue("ca")
    for machine in machines:
        issue(machine.name, "-CA", "ca.pem", "-CAkey", "ca-key.pem", "-addext", "basicConstraints=CA:FALSE",
              "-addext", f"subjectAltName=IP:127.0.0.1,IP:{machine.address}")


def kubespray(site):
    """A unit with TLS, and the files that Kubespray writes."""
    machines, ssl = _machines(site, 3), "/etc/ssl/etcd/ssl"
    _issue_certificates(site.directory, machines)
    for machine in machines:
        _install_release(machine, "3.6")
        ca, certificate, key = (f"{ssl}/{name}.pem" for name in ("ca", machine.name, machine.name + "-key"))
        for file in (ca, certificate, key):
            machine.install(site.directory / file.rpartition("/")[2], file)
        settings = {"data-dir": "/var/lib/etcd", **_settings(machine.name, _addresses(machines), "https")}
        for side in ("", "peer-"):
            settings |= {side + "trusted-ca-file": ca, side + "cert-file": certificate,
                         side + "key-file": key, side + "client-cert-auth": "true"}
        machine.write("/etc/etcd.env", "\n".join(_as_variables(settings)) + "\n")
        machine.write("/usr/local/bin/etcdctl.sh",
                      f'#!/bin/sh\nexec etcdctl --cacert {ca} --cert {certificate} --key {key} "$@"\n', 0o755)
        _write_unit(machine, "Type=notify", "EnvironmentFile=/etc/etcd.env", "ExecStart=/usr/local/bin/etcd",
                    "Restart=always", "RestartSec=10s")
        machine.boot()
    return Cluster([Member(machine.name, machine, "/var/lib/etcd", "etcdctl.sh", **UNIT_COMMANDS)
                    for machine in machines])


def own_unit(site):
    """One member with a unit that has all flags, as in "Kubernetes The Hard Way"."""
    machine, = _machines(site, 1)
    _install_release(machine, "3.5")
    flags = _as_flags({"data-dir": "/var/lib/etcd", **_settings(machine.name, _addresses([machine]))})
    _write_unit(machine, "Type=notify", "ExecStart=/usr/local/bin/etcd " + flags, "Restart=on-failure",
                "RestartSec=5")
    machine.boot()
    return Cluster([Member(machine.name, machine, "/var/lib/etcd", "etcdctl", **UNIT_COMMANDS)])


def _compose_up(machine, services, volumes=()):
    machine.write("/root/app/compose.yaml",
                  json.dumps({"services": services, "volumes": {name: {} for name in volumes}}, indent=1))
    machine.must("cd app && docker compose up -d")


def compose(site):
    """Three services with named volumes on one machine."""
    machine, = _container_hosts(site, 1, "docker")
    hosts = {name: name for name in ("etcd1", "etcd2", "etcd3")}
    _compose_up(machine, {name: {"image": IMAGE, "restart": "always", "volumes": [name + ":/data"],
                                 "command": "etcd --data-dir=/data " + _as_flags(_settings(name, hosts))}
                          for name in hosts}, hosts)
    return Cluster([_in_container(name, machine, f"/var/lib/docker/volumes/app_{name}/_data", f"app-{name}-1",
                                  destroy=f"docker rm -f app-{name}-1 && docker volume rm app_{name}")
                    for name in hosts])


def entry_script(site, on_volume):
    """Three services without a restart policy, whose image starts etcd from a script, as Patroni's does.

    No command has --data-dir. The data is in the container's own layer, unless the script adds that flag.
    """
    machine, = _container_hosts(site, 1, "docker")
    machine.must("docker import - with-shell", _image("/bin/sh"))
    machine.write("/root/image/entrypoint.sh", 'exec "$@"' + (" --data-dir=/data/db\n" if on_volume else "\n"))
    machine.write("/root/image/Dockerfile", "\n".join([
        "FROM with-shell", "ENV PATH=/usr/local/bin", "WORKDIR /home/app", "COPY entrypoint.sh /",
        'ENTRYPOINT ["/bin/sh", "/entrypoint.sh"]', ""]))
    machine.must("docker build -t scripted image")
    hosts, services = {name: name for name in ("etcd1", "etcd2", "etcd3")}, {}
    for name in hosts:
        settings = _settings(name, hosts)
        flags = " ".join(f"--{flag} {settings.pop(flag)}" for flag in ("name", "initial-advertise-peer-urls"))
        services[name] = {"image": "scripted", "container_name": "demo-" + name, "hostname": name,
                          "command": "etcd " + flags, "environment": _as_variables(settings),
                          "volumes": [name + ":/data"] if on_volume else []}
    _compose_up(machine, services, hosts if on_volume else ())

    def member(name):
        layer = machine.must("docker inspect -f '{{.GraphDriver.Data.UpperDir}}' demo-" + name).strip()
        data = f"/var/lib/docker/volumes/app_{name}/_data/db" if on_volume else f"{layer}/home/app/{name}.etcd"
        return _in_container(name, machine, data, "demo-" + name,
                             destroy=f"docker rm -f demo-{name} && docker volume rm -f app_{name}")
    return Cluster([member(name) for name in hosts])


def milvus(site):
    """One service without a name for its member, on a directory of the project, as Milvus has it."""
    machine, = _container_hosts(site, 1, "docker")
    _compose_up(machine, {"etcd": {
        "container_name": "milvus-etcd", "image": IMAGE, "restart": "always",
        "environment": [f"ETCD_QUOTA_BACKEND_BYTES={QUOTA}", "ETCD_SNAPSHOT_COUNT=50000"],
        "volumes": ["./volumes/etcd:/data"],
        "command": "etcd -advertise-client-urls=http://etcd:2379 -listen-client-urls http://0.0.0.0:2379 "
                   "--data-dir /data"}})
    return Cluster([_in_container("default", machine, "/root/app/volumes/etcd", "milvus-etcd")])


def without_volume(site, options=""):
    """One container that has its data in its own layer."""
    machine, = _container_hosts(site, 1, "docker")
    machine.write("/root/create", f"docker run -d {options} --name etcd {IMAGE} etcd --data-dir=/data "
                  + _as_flags(_settings(machine.name, _addresses([machine]))) + "\n")
    machine.must("sh create")
    return Cluster([_in_container(machine.name, machine, "", "etcd")])


def _run_options(machine, machines):
    machine.must("mkdir /srv/etcd")
    return (f"--name etcd -p 2379:2379 -p 2380:2380 -v /srv/etcd:/data {IMAGE} etcd --data-dir=/data "
            + _as_flags(_settings(machine.name, _addresses(machines))))


def containers(site, runtime, count, options=""):
    """One container with published ports on each machine, as in etcd's guide to containers."""
    machines = _container_hosts(site, count, runtime)
    for machine in machines:
        machine.must(f"{runtime} run -d {options} {_run_options(machine, machines)}")
    return Cluster([_in_container(machine.name, machine, "/srv/etcd", "etcd", runtime) for machine in machines])


def unit_with_docker(site):
    """A unit that runs `docker run`."""
    machine, = _container_hosts(site, 1, "docker")
    _write_unit(machine, "ExecStartPre=-/usr/bin/docker rm -f etcd", "ExecStop=/usr/bin/docker stop etcd",
                "ExecStart=/usr/bin/docker run --rm " + _run_options(machine, [machine]), "Restart=always",
                "RestartSec=5")
    machine.must("systemctl daemon-reload && systemctl start etcd")
    return Cluster([_in_container(machine.name, machine, "/srv/etcd", "etcd", **UNIT_COMMANDS)])


def quadlet(site):
    """Podman's Quadlet on three machines. Its unit soon reaches systemd's limit on restarts."""
    machines = _container_hosts(site, 3, "podman")
    for machine in machines:
        machine.write("/etc/containers/systemd/etcd.container", "\n".join([
            "[Container]", "Image=" + IMAGE, "Network=host", "Volume=etcd-data:/data",
            "Exec=etcd --data-dir=/data " + _as_flags(_settings(machine.name, _addresses(machines))),
            "[Service]", "Restart=always", "[Install]", "WantedBy=multi-user.target", ""]))
        machine.must("systemctl daemon-reload && systemctl start etcd")
    data = "/var/lib/containers/storage/volumes/etcd-data/_data"
    return Cluster([_in_container(machine.name, machine, data, "systemd-etcd", "podman", **UNIT_COMMANDS)
                    for machine in machines])
