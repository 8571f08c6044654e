"""Loopback addresses that no concurrent test uses. Each stays reserved until this process exits."""

import errno
import random
import socket

from .waiting import wait_for

# Linux assigns only higher ports to outgoing connections and to listeners that ask for port 0.
PORTS = range(20_000, 32_768)

_reservations: list[socket.socket] = []


def _try_bind(candidate: socket.socket, address: str | tuple[str, int]) -> bool:
    try:
        candidate.bind(address)
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    return True


def free_port() -> int:
    """Returns a free TCP port of 127.0.0.1. As in the C++ harness, holding the UDP port with that number reserves it."""
    for port in random.SystemRandom().sample(PORTS, 100):
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        with socket.socket() as probe:
            if _try_bind(reservation, ("127.0.0.1", port)) and _try_bind(probe, ("127.0.0.1", port)):
                _reservations.append(reservation)
                return port
        reservation.close()
    raise RuntimeError(f"100 random ports from {PORTS[0]} to {PORTS[-1]} are all in use: stop the programs that hold them")


def free_host() -> str:
    """Returns a loopback IP address on which the caller can use fixed ports."""
    port = free_port()
    return f"127.78.{port >> 8}.{port & 255}"


def bind_when_free(listener: socket.socket, address: str | tuple[str, int], seconds: float) -> None:
    """Binds an address that the caller cannot choose, and waits while another test holds it."""
    wait_for(f"another test releases {address!r}", lambda: _try_bind(listener, address), seconds)
