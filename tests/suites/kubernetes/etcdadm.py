"""Hosts of etcdadm's: etcd as a service, with certificates of its own, and nothing else."""

import os
import ssl
import tarfile
from http.client import HTTPSConnection

import hosts
import load
from etcdlab import client, versions

SERIES = "3.5"   # Debian has it
ETCDCTL = "/opt/bin/etcdctl.sh "   # made by etcdadm
PKI = "/etc/etcd/pki/"
# How its README adds a member.
JOIN = ["there: mkdir -p /etc/etcd/pki; scp root@%(here)s:/etc/etcd/pki/ca.* /etc/etcd/pki/",
        "there: etcdadm join https://%(here)s:2379 --version %(version)s"]


class Host(hosts.Host):
    distribution, stand_ins, first_process = "etcdadm", ("systemctl", "scp"), "sleep infinity"

    def __init__(self, bench, number):
        super().__init__(bench, number)
        name = "etcd-v%s-linux-amd64" % versions.newest(SERIES)
        archive = bench.path(name + ".tar.gz")
        if not os.path.exists(archive):
            pack(archive, name)
        # Where etcdadm looks before it downloads anything.
        cache = os.path.join(self.root, "var/cache/etcdadm/etcd/v" + versions.newest(SERIES))
        os.makedirs(cache)
        os.link(archive, os.path.join(cache, os.path.basename(archive)))

    def programs(self):
        return []

    def client(self):
        return Client(self)


def pack(path, name):
    """etcd, as it is released."""
    with tarfile.open(path, "w:gz", compresslevel=1) as archive:
        for program in ("etcd", "etcdctl"):
            archive.add(versions.program(versions.newest(SERIES), program), "%s/%s" % (name, program))


def first_host(bench):
    host = Host(bench, 0)
    host.type("etcdadm init --version " + versions.newest(SERIES))
    return host


def join(bench, number, here, commands=None):
    there = Host(bench, number)
    words = {"here": here.address, "version": versions.newest(SERIES)}
    hosts.follow(commands or [line % words for line in JOIN], here, there)
    return there


class Client(client.EtcdClient):
    """Of one host's etcd."""

    def __init__(self, host):
        super().__init__("https://%s:2379" % host.address, timeout=10)
        pki = host.root + PKI
        self.context = ssl.create_default_context(cafile=pki + "ca.crt")
        self.context.load_cert_chain(pki + "etcdctl-etcd-client.crt", pki + "etcdctl-etcd-client.key")

    def _exchange(self, method, path, body):
        if self.connection is None:
            self.connection = HTTPSConnection(self.host, self.port, timeout=self.timeout, context=self.context)
        return super()._exchange(method, path, body)


class Writer(load.Client):
    """`acknowledged`: the keys that etcd has said are written."""

    def __init__(self, host, name):
        self.called, self.number, self.acknowledged = name, 0, set()
        super().__init__(host)

    def connect(self):
        return self.host.client()

    def work(self, connection):
        while not self.done.is_set():
            self.number += 1
            key = b"/%s/%d" % (self.called.encode(), self.number)
            connection.put(key, key * 20)
            self.acknowledged.add(key)


def stored(host):
    return host.client().range_all()[1].keys()
