"""A TURN client (RFC 8656) that makes allocations and asks for permissions. It cannot send data to a peer."""

import base64
import hashlib
import hmac
import ipaddress
import os
import socket
import struct
import time
from typing import NamedTuple

COOKIE = bytes.fromhex("2112a442")
BINDING, ALLOCATE, REFRESH, CREATE_PERMISSION = 0x1, 0x3, 0x4, 0x8
USERNAME, MESSAGE_INTEGRITY, ERROR_CODE, XOR_PEER_ADDRESS, REALM, NONCE = 0x6, 0x8, 0x9, 0x12, 0x14, 0x15
XOR_RELAYED_ADDRESS, REQUESTED_ADDRESS_FAMILY, REQUESTED_TRANSPORT = 0x16, 0x17, 0x19
OK, UNAUTHORIZED, FORBIDDEN, STALE_NONCE, UNSUPPORTED_TRANSPORT, QUOTA_REACHED = 0, 401, 403, 438, 442, 486


class Credential(NamedTuple):
    username: str
    password: str


def credential(secret: str, user: str = "ana", lifetime_s: int = 3600) -> Credential:
    username = f"{int(time.time()) + lifetime_s}:{user}"
    return Credential(username, base64.b64encode(hmac.digest(secret.encode(), username.encode(), "sha1")).decode())


def is_listening(server: tuple[str, int]) -> bool:
    try:
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            with TurnClient(server, Credential("", ""), kind, timeout_s=0.5) as client:
                client.request(BINDING, {})
    except OSError:
        return False
    return True


def _xor(left: bytes, right: bytes) -> bytes:
    return bytes(a ^ b for a, b in zip(left, right))


def _attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("!HH", kind, len(value)) + value + bytes(-len(value) % 4)


_used_sources: set[tuple[str, int]] = set()


def _new_socket(kind: int, source: str) -> socket.socket:
    """The relay identifies a UDP session by its source, so a reused port would inherit the user of a closed client."""
    while True:
        candidate = socket.socket(type=kind)
        candidate.bind((source, 0))
        if candidate.getsockname() not in _used_sources:
            _used_sources.add(candidate.getsockname())
            return candidate
        candidate.close()


class TurnClient:
    """One connection to a relay. Each request returns OK or the relay's error code."""

    def __init__(self, server: tuple[str, int], login: Credential, kind: int = socket.SOCK_DGRAM, source: str = "127.0.0.1",
                 timeout_s: float = 20) -> None:
        self.login = login
        self.challenge: dict[int, bytes] = {}
        self.response: dict[int, bytes] = {}
        self.transaction = b""
        self.socket = _new_socket(kind, source)
        self.socket.settimeout(timeout_s)
        self.socket.connect(server)

    def __enter__(self) -> "TurnClient":
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def allocate(self, transport: int = socket.IPPROTO_UDP, is_ipv6: bool = False) -> int:
        family = {REQUESTED_ADDRESS_FAMILY: bytes([2, 0, 0, 0])} if is_ipv6 else {}
        return self.request(ALLOCATE, {REQUESTED_TRANSPORT: bytes([transport, 0, 0, 0]), **family})

    def relayed_address(self) -> tuple[str, int]:
        """Call this directly after a successful `allocate`."""
        value = self.response[XOR_RELAYED_ADDRESS]
        return str(ipaddress.ip_address(_xor(value[4:], COOKIE + self.transaction))), int.from_bytes(_xor(value[2:4], COOKIE))

    def refresh(self) -> int:
        return self.request(REFRESH, {})

    def create_permission(self, peer: str) -> int:
        return self.request(CREATE_PERMISSION, {}, peer)

    def request(self, method: int, attributes: dict[int, bytes], peer: str = "") -> int:
        code = self._exchange(method, attributes, peer)
        if code == STALE_NONCE or (code == UNAUTHORIZED and not self.challenge):
            self.challenge = {kind: self.response[kind] for kind in (REALM, NONCE)}
            code = self._exchange(method, attributes, peer)
        return code

    def _exchange(self, method: int, attributes: dict[int, bytes], peer: str) -> int:
        self.transaction = os.urandom(12)
        tail = COOKIE + self.transaction
        body = b"".join(_attribute(*item) for item in attributes.items())
        if peer:
            address = ipaddress.ip_address(peer)
            family = 1 if address.version == 4 else 2
            body += _attribute(XOR_PEER_ADDRESS, bytes([0, family]) + _xor((9).to_bytes(2), COOKIE) + _xor(address.packed, tail))
        if self.challenge:
            username, password = (part.encode() for part in self.login)
            body += b"".join(_attribute(*item) for item in {USERNAME: username, **self.challenge}.items())
            key = hashlib.md5(b":".join([username, self.challenge[REALM], password])).digest()
            body += _attribute(MESSAGE_INTEGRITY, hmac.digest(key, struct.pack("!HH", method, len(body) + 24) + tail + body, "sha1"))
        self.socket.sendall(struct.pack("!HH", method, len(body)) + tail + body)

        message = b""
        while len(message) < 20 + int.from_bytes(message[2:4]):
            if not (received := self.socket.recv(65_536)):
                raise ConnectionError("the relay closed the connection")
            message += received
        assert message[4:20] == tail, "the response belongs to another request"
        self.response, offset = {}, 20
        while offset < len(message):
            kind, size = struct.unpack_from("!HH", message, offset)
            self.response[kind] = message[offset + 4:offset + 4 + size]
            offset += 4 + size + -size % 4
        error = self.response.get(ERROR_CODE)
        return error[2] * 100 + error[3] if error else OK
