"""The DNS server of a Kubernetes cluster. Only the pods are configured to ask it."""

import socket
import struct

from ..machines import shell

ADDRESS = "10.96.0.10"
RESOLV_CONF = ("search default.svc.cluster.local svc.cluster.local cluster.local\n"
               f"nameserver {ADDRESS}\noptions ndots:5\n")
HEADER_SIZE, TYPE_A, CLASS_IN = 12, 1, 1
RESPONSE, NO_SUCH_NAME = 0x8580, 3
NAME_OF_THE_QUESTION = 0xC000 | HEADER_SIZE
TTL = 5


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
                self._socket.sendto(self._respond(query), sender)

    def _respond(self, query):
        labels, end = [], HEADER_SIZE
        while length := query[end]:
            labels.append(query[end + 1:end + 1 + length].decode())
            end += 1 + length
        kind, = struct.unpack_from(">H", query, end + 1)
        addresses = self._look_up(".".join(labels).lower())
        records = [struct.pack(">HHHIH", NAME_OF_THE_QUESTION, TYPE_A, CLASS_IN, TTL, 4)
                   + socket.inet_aton(address) for address in addresses if kind == TYPE_A]
        flags = RESPONSE | (0 if addresses else NO_SUCH_NAME)
        header = query[:2] + struct.pack(">5H", flags, 1, len(records), 0, 0)
        return header + query[HEADER_SIZE:end + 5] + b"".join(records)
