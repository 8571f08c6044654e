#!/usr/bin/env python3
"""Runs coturn with the shipped configuration. Peer addresses appear only in permission requests, so no packet goes to them."""

import contextlib
import pathlib
import re
import shutil
import socket
import tempfile
import time

from pyharness import REPOSITORY, turn
from pyharness.addresses import free_host
from pyharness.processes import attach_logs, run, running
from pyharness.scenarios import main, scenario
from pyharness.turn import TurnClient, credential
from pyharness.waiting import wait_for

SHIPPED = (REPOSITORY / "packaging/coturn/turnserver.conf").read_text()
LOOPBACK_RELAY = REPOSITORY / "ci/loopback_relay"
SECRET = "0123456789abcdef0123456789abcdef"

REFUSED_IPV4 = """0.0.0.1 10.0.0.1 10.255.255.254 100.64.0.1 100.127.255.254 127.0.0.1 127.9.9.9 169.254.1.1 172.16.0.1 172.31.255.254
    192.0.0.1 192.88.99.1 192.168.0.1 198.19.0.1 224.0.0.1 240.0.0.1 255.255.255.255""".split()
REFUSED_IPV6 = """:: ::1 ::10.0.0.0 ::ffff:127.0.0.1 ::ffff:10.0.0.1 ::ffff:169.254.1.1 ::ffff:203.0.113.7 ::ffff:0:a00:1 64:ff9b::a00:1
    64:ff9b:1::a00:1 100::1 2001::1 2002:a00:1::1 fc00::1 fd12:3456::1 fe80::1 febf::1 fec0::1 ff02::1""".split()


def has_ipv6():
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


@contextlib.contextmanager
def shipped_relay(folder, configuration=SHIPPED, secret=SECRET):
    """Adds only the settings that an operator adds, and yields the relay's address."""
    host = free_host()
    added = [f"listening-ip={host}", f"relay-ip={host}"]
    added += ["relay-ip=::1"] if has_ipv6() else []
    added += [f"static-auth-secret={secret}"] if secret else []
    (folder / "turnserver.conf").write_text(configuration + "\n".join(added) + "\n")
    # Without stdbuf, the output that coturn has buffered would be lost when it is killed.
    with running(["stdbuf", "-o0", "turnserver", "-c", folder / "turnserver.conf", "--pidfile="], folder / "relay.log") as process:
        wait_for("the relay", lambda: turn.is_listening((host, 3478)), 30)
        yield (host, 3478), process


def allocated(server, login=None, is_ipv6=False, **options):
    client = TurnClient(server, login or credential(SECRET), **options)
    assert client.allocate(is_ipv6=is_ipv6) == turn.OK
    return client


def assert_peers(client, allowed, refused):
    expected = dict.fromkeys(allowed, turn.OK) | dict.fromkeys(refused, turn.FORBIDDEN)
    wrong = {peer: code for peer in expected if (code := client.create_permission(peer)) != expected[peer]}
    assert not wrong, wrong


@scenario
def relay_refuses_private_peers(folder):
    assert "allow-loopback-peers" not in SHIPPED
    with shipped_relay(folder) as (server, _):
        for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
            client = allocated(server, kind=kind)
            assert client.relayed_address()[1] >= 62_000
            assert_peers(client, ["203.0.113.7"], REFUSED_IPV4)
            assert client.create_permission("::ffff:10.0.0.1") != turn.OK
        # An IPv4 allocation refuses every IPv6 peer, so only an IPv6 allocation exercises the IPv6 ranges.
        if has_ipv6():
            assert_peers(allocated(server, is_ipv6=True), ["2001:db8::7"], REFUSED_IPV6)
        else:
            print("The IPv6 ranges were not checked, because this machine has no address ::1.")
        assert TurnClient(server, credential(SECRET), socket.SOCK_STREAM).allocate(socket.IPPROTO_TCP) == turn.UNSUPPORTED_TRANSPORT

    ports = "-".join(re.findall(r"^m(?:in|ax)-port=(\d+)$", SHIPPED, re.M))
    assert f"chasqui_relay_ports = {ports}\n" in (REPOSITORY / "packaging/coturn/firewall.nft").read_text()
    assert f"reserved_ports = {ports}\n" in (REPOSITORY / "packaging/coturn/reserved_ports.conf").read_text()


@scenario
def relay_checks_credentials_and_quotas(folder):
    with shipped_relay(folder, secret="") as (server, _):
        assert TurnClient(server, credential("")).allocate() == turn.UNAUTHORIZED

    with shipped_relay(folder) as (server, _):
        for login in (credential("another secret"), credential(SECRET, lifetime_s=-5)):
            assert TurnClient(server, login).allocate() == turn.UNAUTHORIZED

        # The quota follows the user, although each credential has another expiry.
        clients = [allocated(server, credential(SECRET, "beto", 3600 + number)) for number in range(64)]
        assert TurnClient(server, credential(SECRET, "beto", 7200)).allocate() == turn.QUOTA_REACHED
        assert clients[0].refresh() == turn.OK

        # A call can last longer than its credential.
        login = credential(SECRET, lifetime_s=3)
        client = allocated(server, login)
        time.sleep(max(0, int(login.username.split(":")[0]) + 1.1 - time.time()))
        wait_for("the credential to expire", lambda: TurnClient(server, login).allocate() == turn.UNAUTHORIZED, 10)
        assert client.refresh() == client.create_permission("203.0.113.7") == turn.OK


@scenario
def relay_logs_no_addresses(folder):
    source, peer = free_host(), "192.168.77.1"

    def log_of(configuration):
        (folder / "relay.log").unlink(missing_ok=True)
        with shipped_relay(folder, configuration) as (server, process):
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                with TurnClient(server, credential("another secret"), kind, source) as client:
                    assert client.allocate() == turn.UNAUTHORIZED
                with allocated(server, kind=kind, source=source) as client:
                    assert_peers(client, ["203.0.113.7"], [peer])
            files = {str(path.resolve()) for path in pathlib.Path(f"/proc/{process.pid}/fd").iterdir() if path.is_file()}
            assert files == {str(folder / "relay.log")}, files
        return (folder / "relay.log").read_text()

    assert not re.search("^syslog", SHIPPED, re.M)
    log = log_of(SHIPPED)
    assert source not in log and peer not in log and "203.0.113.7" not in log, log

    log = log_of(SHIPPED.replace("\nlog-file=/dev/null", "\nlog-file=stdout"))
    assert peer in log, "this test cannot see the log"
    assert "Bad configuration format" not in log and "CONFIG ERROR" not in log, log


@scenario
def relay_for_development_reaches_only_loopback(folder):
    relay = folder / "a relay"
    urls = run(LOOPBACK_RELAY, "start", relay).stdout
    try:
        server, secret = ("127.0.0.1", int((relay / "port").read_text())), (relay / "secret").read_text().strip()
        assert urls == "turn:{0}:{1},turn:{0}:{1}?transport=tcp\n".format(*server)
        assert run(LOOPBACK_RELAY, "start", relay).stdout == urls
        assert "is in use" in run(LOOPBACK_RELAY, server[1], relay / "secret", code=1).stderr
        for kind in (socket.SOCK_DGRAM, socket.SOCK_STREAM):
            client = allocated(server, credential(secret), kind=kind)
            assert client.relayed_address()[0] == "127.0.0.1"
            assert_peers(client, ["127.0.0.1"], ["127.0.0.2", "10.0.0.1", "203.0.113.7"])
        run(LOOPBACK_RELAY, "status", relay)
    finally:
        run(LOOPBACK_RELAY, "stop", relay)
    run(LOOPBACK_RELAY, "status", relay, code=1)
    assert not turn.is_listening(server)


@contextlib.contextmanager
def temporary_folder(_):
    assert shutil.which("turnserver"), "coturn is not installed: run ci/install-deps calls"
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name).resolve()
        try:
            yield folder
        except Exception as error:
            attach_logs(error, folder)
            raise


if __name__ == "__main__":
    main(temporary_folder)
