#!/usr/bin/env python3
"""Loads the relay's firewall rules in a new network namespace, where the test's own sockets are the only destinations."""

import contextlib
import ctypes
import pathlib
import shutil
import socket
import sys
from collections.abc import Iterator

from pyharness import REPOSITORY
from pyharness.processes import run
from pyharness.scenarios import main, scenario

CLONE_NEWNET = 0x40000000
MACHINE = "10.0.0.1"


@contextlib.contextmanager
def own_network(_: pathlib.Path) -> Iterator[pathlib.Path]:
    if not shutil.which("nft") or not shutil.which("ip") or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        print("This test needs root, nft and ip.")
        sys.exit(77)
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", MACHINE, "dev", "lo")
    yield REPOSITORY / "packaging/coturn"


def arrives(target: tuple[str, int], source: tuple[str, int] | None = None) -> bool:
    with socket.socket(type=socket.SOCK_DGRAM) as service, socket.socket(type=socket.SOCK_DGRAM) as client:
        service.bind(target)
        service.settimeout(30)
        if source:
            client.bind(source)
        try:
            client.sendto(b"query", target)
        except PermissionError:
            return False
        return service.recv(9) == b"query"


@scenario
def relay_firewall_spares_other_programs(shipped: pathlib.Path) -> None:
    run("nft", "-f", shipped / "firewall.nft")
    pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").write_text("1024 65535")
    assert all(arrives(("127.0.0.53", 53)) for _ in range(1_000))

    assert not all(arrives((MACHINE, 53)) for _ in range(1_000)), "the ports need no reservation"
    key, ports = (shipped / "reserved_ports.conf").read_text().splitlines()[-1].split(" = ")
    pathlib.Path("/proc/sys", *key.split(".")).write_text(ports)
    assert all(arrives((MACHINE, 53)) for _ in range(1_000))

    relay = (MACHINE, 62_000)
    assert arrives((MACHINE, 65_535), relay)
    assert not arrives((MACHINE, 53), relay) and not arrives(("127.0.0.1", 53), relay)


if __name__ == "__main__":
    main(own_network)
