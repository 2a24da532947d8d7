"""A client for members that may be down: a request that fails returns None and raises nothing."""

import http.client

from .client import ConnectionLost, EtcdClient, EtcdError, b64, unb64

STATUS_SECONDS = 1


def encode(text):
    return b64(text.encode())


def put_request(key, value):
    return {"key": encode(key), "value": encode(value)}


class Gateway(EtcdClient):
    """`tls` is an SSL context or None. No request is sent unless `is_running()` is true."""

    def __init__(self, endpoint, tls, is_running):
        super().__init__(endpoint)
        self._tls, self._is_running = tls, is_running

    def _exchange(self, method, path, body):
        if self.connection is None and self._tls:
            self.connection = http.client.HTTPSConnection(
                self.host, self.port, timeout=self.timeout, context=self._tls)
        elif self.connection is not None and self.connection.sock:
            self.connection.sock.settimeout(self.timeout)
        return super()._exchange(method, path, body)

    def ask(self, method, body=None, seconds=3):
        """Returns etcd's response, or None after any error."""
        self.timeout = seconds
        # A connection that was kept open may be that of an earlier etcd process.
        for _ in range(2 if self.connection else 1):
            if not self._is_running():
                break
            try:
                return self.call("/v3/" + method, body or {})
            except EtcdError:
                break
            except ConnectionLost as error:
                if isinstance(error.__cause__, TimeoutError):
                    break
        return None

    def accepts(self, key, value=""):
        return self.ask("kv/put", put_request(key, value)) is not None

    def serves(self):
        """Returns whether the cluster has a quorum and no alarm. This adds no Raft entry."""
        status = self.ask("kv/range", {"key": encode("probe")}) and self.ask("maintenance/status")
        return bool(status) and not status.get("errors")

    def has_committed(self):
        """Makes etcd commit its database, which it does before it computes a hash."""
        return self.ask("maintenance/hash") is not None

    def position(self):
        """Returns (the member's ID, its leader's ID or None), or None without a response."""
        status = self.ask("maintenance/status", seconds=STATUS_SECONDS)
        return (status["header"]["member_id"], status.get("leader")) if status else None

    def member_id(self):
        position = self.position()
        return position and position[0]

    def leads(self):
        position = self.position()
        return bool(position) and position[0] == position[1]

    def member_list(self):
        """Returns an empty list without a response."""
        return (self.ask("cluster/member/list") or {}).get("members", [])

    def read_prefix(self, prefix):
        """Returns {key: value} as text, or None without a response."""
        end = prefix[:-1] + chr(ord(prefix[-1]) + 1)
        found = self.ask("kv/range", {"key": encode(prefix), "range_end": encode(end)}, seconds=5)
        if found is None:
            return None
        return {unb64(record["key"]).decode(): unb64(record.get("value")).decode(errors="replace")
                for record in found.get("kvs", [])}
