"""Blocking HTTP and WebSocket clients for api.py and push.py. Both write each request in one system call, and exit on any error."""

import base64
import http.client
import json
import os
import socket
import struct
import sys
from collections.abc import Iterator
from typing import NamedTuple

# The field numbers of ClientFrame.body in proto/client.proto. A successful response has its request's number.
HELLO = 10
SEND = 11


class User(NamedTuple):
    handle: str
    id: str
    device: str
    secret: str


class Http:
    """One keep-alive connection."""

    def __init__(self, port: int, user: User) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.reader = self.socket.makefile("rb")
        self._headers = {"Host": f"127.0.0.1:{port}"}
        self._last_request = ""
        self.act_as(user)

    def act_as(self, user: User) -> None:
        self._headers["Authorization"] = f"Bearer {user.id}.{user.device}.{user.secret}"

    def request(self, method: str, target: str, body: object = None, idempotency_key: str = "") -> bytes:
        text = "" if body is None else json.dumps(body)
        headers = {"Content-Type": "application/json", "Content-Length": str(len(text))}
        if idempotency_key:
            headers["Idempotency-Key"] = idempotency_key
        return self.exchange(method, target, headers, text)

    def exchange(self, method: str, target: str, headers: dict[str, str], body: str = "") -> bytes:
        self.write(method, target, headers, body)
        return self.read()

    def write(self, method: str, target: str, headers: dict[str, str], body: str = "") -> None:
        self._last_request = f"{method} {target}"
        lines = "".join(f"{name}: {value}\r\n" for name, value in (self._headers | headers).items())
        self.socket.sendall(f"{method} {target} HTTP/1.1\r\n{lines}\r\n{body}".encode())

    def read(self) -> bytes:
        status = self.reader.readline()
        response = self.reader.read(int(http.client.parse_headers(self.reader).get("Content-Length", "0")))
        if not status.startswith((b"HTTP/1.1 101", b"HTTP/1.1 2")):
            sys.exit(f"api: {self._last_request} failed: {status + response!r}")
        return response


def varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def encode(fields: dict[int, int | bytes]) -> bytes:
    """Serializes a Protobuf message from its fields by number."""
    return b"".join(varint(number << 3) + varint(value) if isinstance(value, int) else varint(number << 3 | 2) + varint(len(value)) + value
                    for number, value in fields.items())


def decode(message: bytes) -> Iterator[tuple[int, int | bytes]]:
    """Yields the fields of a Protobuf message that has no fixed-width fields."""
    while message:
        tag, message = split_varint(message)
        value, message = split_varint(message)
        if tag & 7 == 0:
            yield tag >> 3, value
        else:
            yield tag >> 3, message[:value]
            message = message[value:]


def split_varint(data: bytes) -> tuple[int, bytes]:
    if data[0] < 0x80:
        return data[0], data[1:]
    high, rest = split_varint(data[1:])
    return high << 7 | data[0] & 0x7F, rest


class WebSocket:
    """A session that sends to one conversation and acknowledges nothing, which is the cheapest case for the server."""

    def __init__(self, port: int, user: User, conversation: bytes) -> None:
        self._conversation = conversation
        self._outbox_seq = 0
        self._http = Http(port, user)
        self.socket = self._http.socket
        self._http.exchange("GET", "/v1/connect", {
            "Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Protocol": "chasqui.v1", "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)).decode()})
        self._call(HELLO, encode({1: int(user.id), 2: int(user.device), 3: bytes.fromhex(user.secret), 4: 1}))

    def send(self, text: str) -> None:
        self._outbox_seq += 1
        payload = encode({1: os.urandom(16), 2: text.encode()})
        self._call(SEND, encode({1: self._conversation, 2: self._outbox_seq, 3: payload}))

    def read_until(self, text: str) -> None:
        """Reads frames until one contains the text."""
        while text.encode() not in self._read():
            pass

    def _call(self, kind: int, body: bytes) -> None:
        request_id = self._outbox_seq + 1
        self._write(encode({1: encode({1: request_id, kind: body})}))
        while True:
            for _, frame in decode(self._read()):
                assert isinstance(frame, bytes)
                fields = dict(decode(frame))
                if fields.get(1) != request_id:
                    continue
                if kind not in fields:
                    sys.exit(f"api: a WebSocket request failed: {frame!r}")
                return

    def _write(self, message: bytes) -> None:
        """Writes one binary frame. Its masking key is zero, which leaves the message unchanged."""
        length = bytes([0x80 | len(message)]) if len(message) < 126 else struct.pack("!BH", 0x80 | 126, len(message))
        self._http.socket.sendall(b"\x82" + length + bytes(4) + message)

    def _read(self) -> bytes:
        read = self._http.reader.read
        header = read(2)
        if not header.startswith(b"\x82"):
            sys.exit(f"api: expected a binary WebSocket frame, but received {header!r}")
        length = header[1]
        if length >= 126:
            length = int.from_bytes(read(2 if length == 126 else 8), "big")
        return read(length)
