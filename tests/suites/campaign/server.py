"""A real etcd, for recording a history and for confirming the model."""

import json
import subprocess

from etcdlab import LabError, process, versions
from etcdlab.client import EtcdClient, EtcdError, b64, unb64
from etcdlab.state import Key, State

PASSWORD = "secret"


class Server:
    def __init__(self, series, directory, number=0, members=1):
        self.version, self.directory, self.has_auth = versions.newest(series), str(directory), False
        self.url = f"http://127.0.0.1:{2379 + 10 * number}"
        peers = [f"http://127.0.0.1:{2380 + 10 * n}" for n in range(members)]
        self.peer, self.etcd, self.clients = peers[number], None, {}
        self.identity = [f"--name=m{number}", f"--initial-advertise-peer-urls={self.peer}",
                         "--initial-cluster=" + ",".join(f"m{n}={url}" for n, url in enumerate(peers))]

    def start(self, *flags):
        self.clients = {}
        self.etcd = process.Etcd(versions.program(self.version, "etcd"), [
            "--data-dir=" + self.directory, *self.identity, "--bcrypt-cost=4", "--listen-client-urls=" + self.url,
            "--advertise-client-urls=" + self.url, "--listen-peer-urls=" + self.peer, *flags], self.directory + ".log")
        self.etcd.start()
        return self

    def wait_until_it_serves(self):
        """Raises LabError if etcd exits, or if root cannot log in."""
        def reads(client):
            try:
                self.has_auth = not client.reads()
            except EtcdError as error:
                if "user name is empty" not in error.message:
                    raise
                self.has_auth = True
            return True

        self.etcd.wait_ready(60, reads)
        try:
            self.call("kv/range", key=b"x")
        except EtcdError as error:
            raise LabError(f"root cannot read: {error}") from error

    def kill(self):
        if self.etcd:
            self.etcd.kill()

    def call(self, path, login="root", **body):
        """Bytes in the body are sent as base64."""
        if login not in self.clients:
            self.clients[login] = EtcdClient(self.url)
            self.clients[login].user = (login, PASSWORD)
        return self.clients[login].call("/v3/" + path, json.loads(json.dumps(body, default=b64)))

    def tool(self, *words, offline=False):
        program = versions.snapshot_tool(self.version) if offline else versions.program(self.version, "etcdctl")
        target = [] if offline else ["--endpoints", self.url] + ["--user=root:" + PASSWORD] * self.has_auth
        subprocess.run([program, *target, *map(str, words)], env=process.environment(), check=True, capture_output=True)

    def state(self, with_users=False):
        """Returns what clients see. Reading the users adds entries to the WAL."""
        state, answer = State(), self.call("kv/range", key=b"\0", range_end=b"\0")
        for it in answer.get("kvs", ()):
            numbers = (int(it.get(name, 0)) for name in ("create_revision", "mod_revision", "version", "lease"))
            state.keys[unb64(it.get("key"))] = Key(unb64(it.get("value")), *numbers)
        state.revision, state.has_auth = int(answer["header"]["revision"]), self.has_auth
        state.leases = {int(it["ID"]) for it in self.call("lease/leases").get("leases", ())}
        if self.call("kv/range", key=b"x")["header"]["revision"] != answer["header"]["revision"]:
            return self.state(with_users)  # A lease has expired meanwhile.
        if with_users:
            for name in self.call("auth/user/list").get("users", ()):
                roles = self.call("auth/user/get", name=name).get("roles", ())
                state.users[name.encode()] = frozenset(it.encode() for it in roles)
            for name in self.call("auth/role/list").get("roles", ()):
                ranges = self.call("auth/role/get", role=name).get("perm", ()) if name != "root" else ()
                state.roles[name.encode()] = frozenset((unb64(it["key"]), unb64(it["range_end"])) for it in ranges)
        return state
