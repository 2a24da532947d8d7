"""Sends many gRPC requests to etcd at once, which takes far less CPU time than the JSON gateway.

It implements only as much of HTTP/2 (RFC 9113) as requests that fit into one frame need.
"""

import socket
import struct

from .client import ConnectionLost

_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
_DATA, _HEADERS, _RESET, _SETTINGS, _PING, _GO_AWAY, _WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
_END_STREAM, _ACK, _END_HEADERS = 1, 1, 4
_FIRST_WINDOW = 65535
_MOST_STREAMS = 200  # With TLS, old releases of etcd allow 250.
_SECONDS = 30


def _varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + _varint(number >> 7)


def field(number, value):
    """Returns a protobuf field with an integer or with bytes."""
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    return _varint(number << 3 | 2) + _varint(len(value)) + value


class Pipeline:
    def __init__(self, host, port, tls=None):
        """`tls` is an SSL context for this connection alone, because it is switched to HTTP/2."""
        self._socket = socket.create_connection((host, port), _SECONDS)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            tls.set_alpn_protocols(["h2"])
            self._socket = tls.wrap_socket(self._socket, server_hostname=host)
        self._scheme = "https" if tls else "http"
        self._input, self._output = self._socket.makefile("rb"), bytearray(_PREFACE)
        self._window, self._next_stream = _FIRST_WINDOW, 1
        self._open_streams, self._responses = set(), {}
        self._queue(_SETTINGS, 0, 0, b"")
        self._queue(_WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._input.close()
        self._socket.close()

    def call(self, method, requests):
        """Returns the responses to the requests that succeeded. `method` is like "KV/Put"."""
        headers = {":method": "POST", ":scheme": self._scheme, ":path": "/etcdserverpb." + method,
                   ":authority": "etcd", "content-type": "application/grpc", "te": "trailers"}
        block = b"".join(b"\0%c%s%c%s" % (len(name), name.encode(), len(value), value.encode())
                         for name, value in headers.items())
        self._responses = {}
        for request in requests:
            message = struct.pack(">BI", 0, len(request)) + request
            if len(self._open_streams) == _MOST_STREAMS:
                self._finish_streams()
            while self._window < len(message):
                self._receive()
            self._queue(_HEADERS, _END_HEADERS, self._next_stream, block)
            self._queue(_DATA, _END_STREAM, self._next_stream, message)
            self._open_streams.add(self._next_stream)
            self._next_stream += 2
            self._window -= len(message)
        self._finish_streams()
        return [message[5:] for message in self._responses.values()]

    def _finish_streams(self):
        while self._open_streams:
            self._receive()

    def _queue(self, kind, flags, stream, payload):
        self._output += struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload

    def _read(self, size):
        data = self._input.read(size)
        if len(data) < size:
            raise ConnectionLost("etcd has closed the connection")
        return data

    def _receive(self):
        """Sends the queued frames, and handles one frame. A failed request gets no DATA frame."""
        if self._output:
            self._socket.sendall(self._output)
            self._output.clear()
        size_and_kind, flags, stream = struct.unpack(">IBI", self._read(9))
        kind, payload = size_and_kind & 0xFF, self._read(size_and_kind >> 8)
        if kind == _DATA:
            self._responses[stream] = self._responses.get(stream, b"") + payload
        elif kind == _RESET or (kind == _HEADERS and flags & _END_STREAM):
            self._open_streams.discard(stream)
        elif kind == _WINDOW_UPDATE and stream == 0:
            self._window += int.from_bytes(payload)
        elif kind in (_SETTINGS, _PING) and not flags & _ACK:
            self._queue(kind, _ACK, 0, payload if kind == _PING else b"")
        elif kind == _GO_AWAY:
            raise ConnectionLost("etcd is closing the connection: %r" % payload[8:])
