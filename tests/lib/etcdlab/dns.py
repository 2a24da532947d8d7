"""A name server for a case's own network.

`look_up(name)` returns a list of IPv4 addresses, or None to leave the query unanswered.
"""

import socket
import struct
import threading

HEADER_SIZE, TYPE_A, CLASS_IN = 12, 1, 1
RESPONSE, NO_SUCH_NAME = 0x8580, 3
NAME_OF_THE_QUESTION = 0xC000 | HEADER_SIZE
TTL = 5


def respond(query, look_up):
    labels, end = [], HEADER_SIZE
    while length := query[end]:
        labels.append(query[end + 1:end + 1 + length].decode())
        end += 1 + length
    kind, = struct.unpack_from(">H", query, end + 1)
    addresses = look_up(".".join(labels).lower())
    if addresses is None:
        return None
    records = [struct.pack(">HHHIH", NAME_OF_THE_QUESTION, TYPE_A, CLASS_IN, TTL, 4)
               + socket.inet_aton(address) for address in addresses if kind == TYPE_A]
    flags = RESPONSE | (0 if addresses else NO_SUCH_NAME)
    header = query[:2] + struct.pack(">5H", flags, 1, len(records), 0, 0)
    return header + query[HEADER_SIZE:end + 5] + b"".join(records)


def serve(address, look_up, delay=0):
    """Answers after `delay` seconds, until the case ends. Returns the line for resolv.conf."""
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((address, 53))

    def answer():
        while True:
            query, client = server.recvfrom(1500)
            if response := respond(query, look_up):
                timer = threading.Timer(delay, server.sendto, (response, client))
                timer.daemon = True
                timer.start()

    threading.Thread(target=answer, daemon=True).start()
    return f"nameserver {address}\n"
