"""The DNS server of a Kubernetes cluster. Only the pods are configured to ask it."""

import socket

from .. import dns
from ..machines import shell

ADDRESS = "10.96.0.10"
RESOLV_CONF = ("search default.svc.cluster.local svc.cluster.local cluster.local\n"
               f"nameserver {ADDRESS}\noptions ndots:5\n")


class ClusterDns:
    def __init__(self, rack, look_up):
        """`look_up(name)` returns a list of IPv4 addresses."""
        shell('exec ip address add "$1/32" dev switch', ADDRESS)
        self._look_up = look_up
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind((ADDRESS, 53))
        rack.cleanup.callback(self._socket.sendto, b"", (ADDRESS, 53))
        rack.in_background(self._serve)

    def _serve(self):
        with self._socket:
            while True:
                query, sender = self._socket.recvfrom(1500)
                if not query:
                    return
                self._socket.sendto(dns.respond(query, self._look_up), sender)
