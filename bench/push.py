#!/usr/bin/env python3
"""Measures the time from a message's acceptance until its push arrives at a push service on loopback.

Messages go to offline devices in turn, on a fixed schedule (open loop), and each must cause exactly one push. Dead endpoints
read a request and never respond. Their devices and messages are in addition to the measured ones. Exits with 1 if a target is missed.
"""

import argparse
import asyncio
import collections
import concurrent.futures
import contextlib
import json
import math
import random
import re
import resource
import sys
import threading
import time
from collections.abc import AsyncIterator
from typing import NamedTuple

import media
from api import TEXT, provision, running_server
from api_clients import Http, User
from measured_server import Server
from media import say

SCENARIOS = {"healthy": "No dead endpoints", "other-origin": "Dead endpoints on another origin",
             "same-origin": "Dead endpoints on the same origin"}
# The service does not decrypt, so all devices share one public key: the base point of P-256.
KEYS = {"p256dh": "BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKWT-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU", "auth": "A" * 22}
CONNECTIONS = 64
TARGET_MS = 2_000
DRAIN_S = 30
DEVICE_INTERVAL_S_MIN = 4  # The server combines a device's messages if they are closer together.


class Device(NamedTuple):
    user: User
    sender: User
    is_dead: bool


class Sent(NamedTuple):
    device: Device
    scheduled_s: float
    accepted_s: float


class PushService:
    """Records when requests for /live/HANDLE and /dead/HANDLE arrive, and responds only to the former."""

    def __init__(self) -> None:
        self.arrivals_s: dict[str, list[float]] = collections.defaultdict(list)
        self.dead_requests = 0

    @contextlib.asynccontextmanager
    async def origin(self) -> AsyncIterator[str]:
        async with await asyncio.start_server(self._serve, "127.0.0.1", 0, backlog=4096) as listener:
            yield f"http://127.0.0.1:{listener.sockets[0].getsockname()[1]}"

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, asyncio.CancelledError, ConnectionError):
            while request := re.match(rb"(?is)POST /(\w+)/(\S+) .*content-length: (\d+)", await reader.readuntil(b"\r\n\r\n")):
                await reader.readexactly(int(request[3]))
                if request[1] == b"dead":
                    self.dead_requests += 1
                else:
                    self.arrivals_s[request[2].decode()].append(time.time())
                    writer.write(b"HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n")


class Client(threading.local):
    """Has one connection for each thread that uses it."""

    def __init__(self, port: int, user: User) -> None:
        self._port = port
        self._http = Http(port, user)
        self._used_s = time.monotonic()

    def _act_as(self, user: User) -> None:
        if time.monotonic() - self._used_s > 5:  # The server closes an idle connection after http_header_ms.
            self._http = Http(self._port, user)
        self._used_s = time.monotonic()
        self._http.act_as(user)

    def subscribe(self, device: Device, origin: str) -> None:
        self._act_as(device.user)
        self._http.request("POST", "/v1/messages", {"to": device.sender.handle, "text": TEXT})  # This accepts the sender.
        self._http.request("GET", "/v1/me/push")
        endpoint = f"{origin}/{'dead' if device.is_dead else 'live'}/{device.user.handle}"
        self._http.request("PUT", "/v1/me/push", {"endpoint": endpoint, "keys": KEYS})

    def send(self, device: Device, scheduled_s: float) -> Sent:
        self._act_as(device.sender)
        accepted = self._http.request("POST", "/v1/messages", {"to": device.user.handle, "text": TEXT})
        return Sent(device, scheduled_s, json.loads(accepted)["time_ms"] / 1000)


def create_devices(server: Server, live: int, dead: int, origin: str, dead_origin: str) -> list[Device]:
    pairs = zip(provision(server, live + dead, "user"), provision(server, live + dead, "sender"), strict=True)
    devices = [Device(user, sender, i >= live) for i, (user, sender) in enumerate(pairs)]
    client = Client(server.port(), devices[0].user)
    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS // 4) as pool:
        list(pool.map(client.subscribe, devices, [dead_origin if device.is_dead else origin for device in devices]))
    random.Random(1).shuffle(devices)
    return devices


def send_messages(server: Server, devices: list[Device], rate: float, seconds: int) -> list[Sent]:
    """Returns the messages to live endpoints. A slow response does not postpone the schedule."""
    client = Client(server.port(), devices[0].user)
    start_s = time.time()
    sends = []
    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        for i in range(round(rate * seconds)):
            scheduled_s = start_s + i / rate
            time.sleep(max(0, scheduled_s - time.time()))
            sends.append(pool.submit(client.send, devices[i % len(devices)], scheduled_s))
    return [sent for send in sends if not (sent := send.result()).device.is_dead]


def percentile_ms(durations_s: list[float], share: float) -> float:
    return sorted(durations_s)[math.ceil(len(durations_s) * share) - 1] * 1000 if durations_s else math.inf


def report(messages: list[Sent], service: PushService) -> None:
    """Pairs each message with its device's next unused push. A message without one has an infinite latency."""
    arrivals_s = []
    for message in messages:
        unused = service.arrivals_s[message.device.user.handle]
        arrival_s = next((one for one in unused if one >= message.scheduled_s), math.inf)
        if arrival_s in unused:
            unused.remove(arrival_s)
        arrivals_s.append(arrival_s)
    missing, surplus = arrivals_s.count(math.inf), sum(map(len, service.arrivals_s.values()))
    say("  messages with a push", f"{len(messages) - missing:,}", f"all {len(messages):,}", missing == 0)
    say("  pushes without a message", f"{surplus:,}", "none", surplus == 0)
    accepted = [arrival - message.accepted_s for arrival, message in zip(arrivals_s, messages, strict=True)]
    scheduled = [arrival - message.scheduled_s for arrival, message in zip(arrivals_s, messages, strict=True)]
    say("  acceptance to arrival, p50", f"{percentile_ms(accepted, 0.5):,.0f} ms")
    # The second figure also grows if the server or the load generator falls behind the schedule.
    for start, durations_s in ("acceptance", accepted), ("scheduled send", scheduled):
        p99_ms = percentile_ms(durations_s, 0.99)
        say(f"  {start} to arrival, p99", f"{p99_ms:,.0f} ms", f"at most {TARGET_MS:,}", p99_ms <= TARGET_MS)


async def measure(scenario: str, live: int, dead: int, rate: int, seconds: int) -> None:
    print(f"{SCENARIOS[scenario]}: {live:,} live and {dead:,} dead devices, {rate:,} messages/s to live ones for {seconds} s", flush=True)
    service = PushService()
    async with service.origin() as origin, service.origin() as other:
        config = f'[push]\ncontact = "mailto:bench@example.org"\n[outbound]\nallow = {json.dumps([origin, other])}'
        with running_server(config) as server:
            devices = await asyncio.to_thread(create_devices, server, live, dead, origin, origin if scenario == "same-origin" else other)
            cpu_s, start_s = server.cpu_s(), time.monotonic()
            messages = await asyncio.to_thread(send_messages, server, devices, rate * len(devices) / live, seconds)
            cores = (server.cpu_s() - cpu_s) / (time.monotonic() - start_s)
            deadline_s = time.monotonic() + DRAIN_S
            while sum(map(len, service.arrivals_s.values())) < len(messages) and time.monotonic() < deadline_s:
                await asyncio.sleep(0.1)
    report(messages, service)
    say("  requests to dead endpoints", f"{service.dead_requests:,}")
    say("  server CPU", f"{cores:.2f} cores")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=list(SCENARIOS), help="run only one of the scenarios")
    parser.add_argument("--devices", type=int, default=5_000, help="subscribed devices with live endpoints (5000)")
    parser.add_argument("--dead-percent", type=int, default=10, help="devices with dead endpoints, as a percentage of --devices (10)")
    parser.add_argument("--rate", type=int, default=200, help="messages per second to live endpoints (200)")
    parser.add_argument("--seconds", type=int, default=50, help="duration of each scenario (50)")
    arguments = parser.parse_args()
    if (smallest := min(arguments.devices, arguments.dead_percent, arguments.rate, arguments.seconds)) < 1:
        parser.error(f"invalid count {smallest}: pass 1 or more")
    if arguments.devices < (needed := arguments.rate * DEVICE_INTERVAL_S_MIN):
        parser.error(f"with {arguments.devices} devices, messages would share pushes: pass --devices {needed} or more, or a lower --rate")
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    for scenario in [arguments.only] if arguments.only else SCENARIOS:
        dead = 0 if scenario == "healthy" else math.ceil(arguments.devices * arguments.dead_percent / 100)
        asyncio.run(measure(scenario, arguments.devices, dead, arguments.rate, arguments.seconds))
    sys.exit(1 if media.failed else 0)


if __name__ == "__main__":
    main()
