#!/usr/bin/env python3
"""The metrics and fault warnings, one by one. tests/cluster/drill.py combines them with a real Prometheus."""

import base64
import concurrent.futures
import http.client
import os
import pathlib
import socket
import time
from collections.abc import Callable

from pyharness.deployment import Deployment
from pyharness.faulty_disk import FaultyDisk
from pyharness.http_client import fetch
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


class Site(Deployment):
    detours: dict[tuple[int, int], str] = {}  # the address at which a node reaches a peer

    def _peer_entry(self, node: int, peer: int) -> str:
        return f'{{node = {peer}, address = "{self.detours.get((node, peer), self.peer_address(peer))}"}}'

    def config(self, node: int) -> str:
        return super().config(node) + f'\n[metrics]\nlisten = "{self.host}:{7600 + node}"\n'

    def call(self, method: str, path: str, body: object = None, token: str = "") -> int:
        return fetch(f"{self.host}:7401", method, path, body, token)[0]

    def metrics(self, prefix: str, node: int = 1) -> dict[str, float]:
        lines = fetch(f"{self.host}:{7600 + node}", "GET", "/metrics")[1].splitlines()
        return {line.split()[0].removeprefix(prefix): float(line.split()[1]) for line in lines if line.startswith(prefix)}

    def operate(self, *words: str) -> str:
        return self.run("chasqui", "admin", *words, "--yes", "--data-dir", self.data(1)).stdout.strip()

    def warnings(self, code: str) -> list[dict[str, str]]:
        return [warning for warning in self.admin(1, "cluster")["warnings"] if warning["code"] == code]


Deploy = Callable[..., Site]


@scenario
def requests_are_counted_by_route(deploy: Deploy) -> None:
    with deploy(shards=4) as site:
        site.start_all()
        for number in range(20):
            for method, path in (("GET", "/v1/admin/users/u"), ("GET", "/v1/x"), ("GET", "/healthz?"), (f"M{number}", "/healthz?")):
                site.call(method, f"{path}{number}")
        with socket.create_connection((site.host, 7401)) as connection:
            connection.sendall(b"not HTTP\r\n\r\n")
            assert b" 400 " in connection.recv(100)
        series = '{{node="1",route="{}",method="{}",status="{}"}}'.format
        counts = wait_for("a scrape", lambda: site.metrics("chasqui_http_requests_total"))
        assert counts == {series("/v1/admin/users/{user}", "GET", 401): 20, series("other", "GET", 404): 20,
                          series("/healthz", "GET", 200): 20, series("/healthz", "other", 405): 20,
                          series("other", "other", 400): 1}, counts

        site.operate("bot", "create", "poller")
        token = site.operate("bot", "token", "poller", "--scope", "messages:read")
        abandoned = http.client.HTTPConnection(site.host, 7401)
        abandoned.request("GET", "/v1/events?wait_s=50", headers={"Authorization": f"Bearer {token}"})
        abandoned.close()
        wait_for("the poll is counted", lambda: series("/v1/events", "GET", 499) in site.metrics("chasqui_http_requests_total"))
        began = time.monotonic()
        assert site.call("GET", "/v1/events?wait_s=1", token=token) == 200
        times = wait_for("a scrape", lambda: site.metrics("chasqui_http_request_seconds_total"))
        assert 0.9 < times[series("/v1/events", "GET", 200)] < time.monotonic() - began, times

        site.user(1, "register", "ana", "--password-file", "password")
        site.user(1, "send", "ana", "--file", __file__)
        counts = wait_for("a scrape", lambda: site.metrics("chasqui_http_requests_total"))
        assert series("/v1/connect", "GET", 101) in counts and series("/v1/uploads", "POST", 201) in counts, counts


@scenario
def process_metrics_agree_with_the_kernel(deploy: Deploy) -> None:
    with deploy() as site:
        began = time.time()
        site.wrapper = ["prlimit", "--nofile=4000"]
        site.start_all()
        proc = pathlib.Path(f"/proc/{site.servers[1].process.pid}")

        def agrees() -> bool:
            got = site.metrics("process_")
            assert got["max_fds"] == 4_000 and began - 1 < got["start_time_seconds"] < time.time(), got
            size, resident = (int(pages) * os.sysconf("SC_PAGESIZE") for pages in (proc / "statm").read_text().split()[:2])
            cpu_s = sum(map(int, (proc / "stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")
            return (got["threads"] == len(os.listdir(proc / "task")) and abs(got["open_fds"] - len(os.listdir(proc / "fd"))) <= 1
                    and got["virtual_memory_bytes"] == size and 0.8 < got["resident_memory_bytes"] / resident < 1.2
                    and abs(got["cpu_seconds_total"] - cpu_s) < 0.03)

        wait_for("the metrics agree with /proc", agrees)


@scenario
def idle_server_notices_a_full_disk(deploy: Deploy) -> None:
    with deploy() as site:
        disk = FaultyDisk(site, 1)
        site.start_all()
        for free_bytes, effect in ((85_000_000, "rejects uploads."), (30_000_000, "new messages.")):
            disk.set_faults(free_bytes_max=free_bytes)
            wait_for(effect, lambda: effect in site.cluster(1, "status").stderr)
        disk.set_faults()
        wait_for("the warning has ended", lambda: not site.warnings("disk_filling"))


@scenario
def disabled_webhook_is_reported_until_it_is_removed(deploy: Deploy) -> None:
    with deploy() as site, Proxy(f"{site.host}:7401", http=True) as endpoint:
        endpoint.inject = lambda method, url: (410, "")
        site.extra_config = f'[outbound]\nallow = ["http://{endpoint.address}"]'
        site.start_and_register()
        bots = ("poller1", "hooked", "poller2")
        for bot in bots:
            site.operate("bot", "create", bot)
        site.operate("bot", "set-webhook", "hooked", f"http://{endpoint.address}/")
        for bot in bots:
            site.user(1, "send", bot, "hola")
        wait_for("the webhook is disabled", lambda: "Disabled:" in site.operate("bot", "show", "hooked"))
        site.restart(1)
        [warning] = wait_for("a warning", lambda: site.warnings("webhook_stuck"))
        assert "hooked" in site.operate("bot", "show", warning["subject"])
        assert "410" in site.operate("bot", "backlog", warning["subject"])
        site.operate("bot", "delete-webhook", "hooked")
        wait_for("the warning has ended", lambda: not site.warnings("webhook_stuck"))


@scenario
def flood_over_http_is_attributed(deploy: Deploy) -> None:
    with deploy(send_device_burst=5, send_device_refill_ms=5_000) as site:
        site.start_and_register()
        site.operate("bot", "create", "noisy")
        token = site.operate("bot", "token", "noisy", "--scope", "messages:write")
        message = {"to": "ana", "text": "spam"}
        [warning] = wait_for("a warning", lambda: site.call("POST", "/v1/messages", message, token) and site.warnings("user_flooding"))
        assert "send_device_burst" in warning["message"] and "noisy" in site.operate("user", "show", warning["subject"])
        site.operate("user", "suspend", warning["subject"])
        assert site.call("POST", "/v1/messages", message, token) == 401


@scenario
def slow_flushes_are_measured(deploy: Deploy) -> None:
    with deploy() as site, concurrent.futures.ThreadPoolExecutor(256) as pool:
        disk = FaultyDisk(site, 1)
        site.start_and_register()
        token = site.user(1, "token").stdout.strip()
        assert not any(site.metrics("chasqui_store_behind_seconds_total").values())
        disk.set_faults(sync_delay_ms=500)

        def send(_: int) -> int:
            return site.call("POST", "/v1/messages", {"to": "ana", "text": base64.b64encode(os.urandom(12_000)).decode()}, token)

        def has_stalled() -> bool:
            list(pool.map(send, range(1_024)))
            return all(any(site.metrics(f"chasqui_store_{state}_seconds_total").values()) for state in ("behind", "stalled"))

        wait_for("RocksDB stalls", has_stalled, 240)


@scenario
def large_cluster_expects_only_the_links_that_it_keeps(deploy: Deploy) -> None:
    def missing() -> list[float]:
        scrapes = [site.metrics("chasqui_peer", node) for node in site.servers]
        return [got.get(f's{{node="{node}"}}', -1) - got.get(f'_links{{node="{node}"}}', 0) for node, got in zip(site.servers, scrapes)]

    with deploy(12, shards=4) as site:
        site.start_all()
        wait_for("a node lacks a link", lambda: any(site.admin(node, "stats")["peers"]["links"] < 11 for node in site.nodes), 200)
        wait_for("no link is missing", lambda: not any(missing()))
        site.stop(12)
        wait_for("a link is missing", lambda: max(missing()) == 1)


@scenario
def slow_disk_is_reported_without_peers(deploy: Deploy) -> None:
    with deploy() as site:
        disk = FaultyDisk(site, 1)
        site.start_and_register()
        disk.set_faults(sync_delay_ms=200)

        def send_and_list() -> list[str]:
            site.user(1, "send", "ana", "hola")
            return [warning["subject"] for warning in site.warnings("node_slow")]

        wait_for("the status names the disk", lambda: "disk" in send_and_list(), 90)
        disk.set_faults()
        wait_for("the warning ends", lambda: not send_and_list(), 90)


@scenario
def cut_link_is_named_on_every_node(deploy: Deploy) -> None:
    with deploy(3) as site, Proxy(site.peer_address(1)) as first, Proxy(site.peer_address(2)) as second:
        site.detours = {(2, 1): first.address, (1, 2): second.address}
        site.start_all()
        for proxy in (first, second):
            proxy.set_faults(isHeld=True)
        for node in site.nodes:
            wait_for(f"node {node} names the link", lambda: "Nodes 1 and 2 are running" in site.cluster(node, "status").stderr, 90)
            status = site.cluster(node, "status")
            assert "Start node" not in status.stdout + status.stderr
        for proxy in (first, second):
            proxy.set_faults()
        wait_for("the warning ends", lambda: not site.warnings("link_down"), 90)


if __name__ == "__main__":
    main(Site.factory)
