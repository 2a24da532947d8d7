"""Writes by gRPC, as etcd's own clients do. Through its JSON gateway, 2,000 writes a second keep two cores busy all by themselves."""

import socket
import struct

DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 4, 6, 8  # RFC 9113
ENDS, ACKNOWLEDGES, HEADERS_END = 1, 1, 4


def frame(kind, flags, stream, content=b""):
    return len(content).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + content


def field(number, content):
    """Of protobuf, with a length."""
    size, length = len(content), b""
    while size > 127:
        size, length = size >> 7, length + bytes([size & 127 | 128])
    return bytes([number << 3 | 2]) + length + bytes([size]) + content


class QuickClient:
    """One request at a time, of less than 16 KiB."""

    def __init__(self, port):
        self.socket, self.stream = socket.create_connection(("127.0.0.1", port), timeout=60), -1
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.answers = self.socket.makefile("rb")
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0) + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30)))

    def put(self, key, value):
        self.call(b"Put", field(1, key) + field(2, value))

    def delete(self, key):
        self.call(b"DeleteRange", field(1, key))

    def call(self, method, message):
        self.stream += 2
        names = {b":method": b"POST", b":scheme": b"http", b":path": b"/etcdserverpb.KV/" + method, b":authority": b"etcd", b"content-type": b"application/grpc"}
        headers = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in names.items())
        self.socket.sendall(frame(HEADERS, HEADERS_END, self.stream, headers) + frame(DATA, ENDS, self.stream, struct.pack(">BI", 0, len(message)) + message))
        is_answered = False
        while True:
            high, low, kind, flags, stream = struct.unpack(">BHBBI", self.answers.read(9))
            content = self.answers.read(high << 16 | low)
            if kind in (SETTINGS, PING) and not flags & ACKNOWLEDGES:
                self.socket.sendall(frame(kind, ACKNOWLEDGES, 0, content if kind == PING else b""))
            is_answered = is_answered or kind == DATA
            if kind == HEADERS and flags & ENDS and stream == self.stream:
                break
        if not is_answered:
            raise OSError("etcd refuses " + method.decode())
