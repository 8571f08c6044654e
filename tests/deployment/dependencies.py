#!/usr/bin/env python3
"""Nothing beside the store stops chat or fails silently."""

import contextlib
import http.server
import json
import os
import re
import shutil
import signal
import threading
from collections.abc import Callable, Iterator

from pyharness.deployment import Deployment
from pyharness.http_client import fetch
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


class Site(Deployment):
    def config(self, node: int) -> str:
        return f'{super().config(node)}\n[metrics]\nlisten = "{self.host}:{7600 + node}"\n'

    def failing(self, node: int) -> list[tuple[str, list[int]]]:
        return [(one["subject"], one["nodes"]) for one in self.admin(node, "cluster")["warnings"] if one["code"] == "dependency_failing"]

    def expect_report(self, node: int, subject: str, reason: str) -> None:
        """Waits until the status names the dependency, and checks that the other channels do so too."""
        wait_for(f"{subject} is failing on node {node}", lambda: any(one == subject and node in nodes for one, nodes in self.failing(node)))
        assert reason in self.cluster(node, "status").stderr
        assert reason in self.cli("nobody", "doctor", self.url(node), "--data-dir", self.data(node), code=None).stdout
        metrics = fetch(f"{self.host}:{7600 + node}", "GET", "/metrics")[1]
        assert re.findall(r'^chasqui_dependency_failing{.*dependency="(\w+)"} 1$', metrics, re.M) == [subject]
        assert subject == "log" or any(reason in line and "dependency_failing" in line for line in self.log(node).splitlines())

    def expect_recovery(self, node: int) -> None:
        wait_for("the warning has ended", lambda: self.failing(node) == [], seconds=120)


Deploy = Callable[..., Site]


@scenario
def dependency_log_stalls_no_chat(deploy: Deploy) -> None:
    with deploy() as site:
        os.mkfifo("pipe")
        pipe = os.open("pipe", os.O_RDWR | os.O_NONBLOCK)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(pipe, b"\n" * 4_096)
        site.wrapper = ["sh", "-c", 'exec "$@" 2>pipe', "sh"]
        site.start_and_register()
        site.user(1, "send", "ana", "hello")
        site.expect_report(1, "log", "writes to stderr block")

        received = bytearray()

        def has_caught_up() -> bool:
            with contextlib.suppress(BlockingIOError):
                received.extend(os.read(pipe, 1 << 20))
            return b"a dependency has stopped failing" in received

        wait_for("the log continues", has_caught_up)
        assert any(json.loads(line)["message"].startswith("ready on") for line in received.split(b"\n")[:-1] if line)
        assert site.failing(1) == []

        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(pipe, b"\n")
        assert site.server(1).stop() == 0


@scenario
def dependency_attachments_are_probed_without_an_upload(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.start_and_register()
        uploads = site.data(2) / "uploads"
        shutil.move(uploads, site.root / "uploads")
        uploads.write_text("Permissions would not stop root.")
        site.expect_report(2, "attachments", f"Node 2 cannot store attachments: cannot write to {uploads}")
        wait_for("the other nodes know", lambda: site.failing(1) == [("attachments", [2])])
        site.user(2, "send", "ana", "text still works")

        uploads.unlink()
        shutil.move(site.root / "uploads", uploads)
        site.expect_recovery(1)
        assert not list(site.data(2).glob("*/probe*"))


@scenario
def deleted_wal_is_replaced_before_a_crash(deploy: Deploy) -> None:
    with deploy() as site:
        site.start_and_register()
        site.user(1, "send", "ana", "before")
        for wal in site.data(1).rglob("*.log"):
            wal.unlink()
        site.user(1, "send", "ana", "unnoticed")
        wait_for("the status warns", lambda: site.admin(1, "cluster")["store_damaged"], seconds=30)
        assert "The file was repaired from memory" in site.log(1)
        site.user(1, "send", "ana", "after")
        site.stop(1, how=signal.SIGKILL)
        site.start_all()
        assert site.cli("new", "login", "ana", "--password-file", "password").returncode == 0
        assert [one["text"] for one in site.objects("new", "history", "ana")] == ["before", "unnoticed", "after"]


@scenario
def dependency_majority_is_missed(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.start_and_register()
        site.stop(2, 3, how=signal.SIGKILL)
        site.expect_report(1, "majority", "Node 1 cannot serve every conversation")
        assert re.findall(r"^chasqui_serving{.*} (\d)$", fetch(f"{site.host}:7601", "GET", "/metrics")[1], re.M) == ["0"]
        site.start(2)
        site.expect_recovery(1)
        assert re.findall(r"^chasqui_serving{.*} (\d)$", fetch(f"{site.host}:7601", "GET", "/metrics")[1], re.M) == ["1"]


@scenario
def dependency_link_keeps_breaking(deploy: Deploy) -> None:
    with deploy(3) as site, contextlib.ExitStack() as stack:
        proxies = {node: stack.enter_context(Proxy(site.peer_address(node))) for node in (1, 2)}

        def peer_entry(node: int, peer: int) -> str:
            address = proxies[peer].address if {node, peer} == {1, 2} else site.peer_address(peer)
            return f'{{node = {peer}, address = "{address}"}}'

        site._peer_entry = peer_entry
        site.start_and_register()

        def break_link() -> bool:
            connections = site.log(1).count("node 2 is connected")
            for proxy in proxies.values():
                proxy.reset()
            wait_for("the link is back", lambda: site.log(1).count("node 2 is connected") > connections)
            return ("link", [1]) in site.failing(3)

        wait_for("the third node knows", break_link)
        site.expect_report(1, "link", "the link to node 2 keeps breaking")
        site.expect_recovery(3)


@scenario
def dependency_link_drops_large_packets(deploy: Deploy) -> None:
    with deploy(3) as site, contextlib.ExitStack() as stack:
        proxies = {node: stack.enter_context(Proxy(site.peer_address(node))) for node in site.nodes}

        def peer_entry(node: int, peer: int) -> str:
            address = proxies[peer].address if node != peer and 1 in (node, peer) else site.peer_address(peer)
            return f'{{node = {peer}, address = "{address}"}}'

        def balancer_check() -> int:
            return fetch(f"{site.host}:7401", "GET", "/readyz/node")[0]

        site._peer_entry = peer_entry
        site.start_and_register()
        for proxy in proxies.values():
            proxy.set_faults(stallsAboveBytes=1_400)
            proxy.reset()
        wait_for("node 1 turns clients away", lambda: balancer_check() == 503)
        connections = site.log(1).count("is connected")
        site.user(2, "send", "ana", "x" * 3_000)
        site.expect_report(1, "majority", "Node 1 cannot serve every conversation")
        assert (balancer_check(), site.log(1).count("is connected")) == (503, connections)

        for proxy in proxies.values():
            proxy.set_faults()
        wait_for("node 1 serves again", lambda: balancer_check() == 200)


@scenario
def dependency_wal_of_another_node_is_missed(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.start_and_register()
        site.stop(2)  # Otherwise node 3 would be rebuilt at once.
        for wal in site.data(3).rglob("*.log"):
            wal.unlink()
        wait_for("node 1 warns", lambda: "The store of node 3 is damaged" in site.cluster(1, "status", code=None).stderr, seconds=60)


@contextlib.contextmanager
def provider(host: str) -> Iterator[None]:
    """Serves only the discovery document."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            names = ("issuer", "authorization_endpoint", "token_endpoint", "jwks_uri")
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(dict.fromkeys(names, f"http://{host}:7700")).encode())

    with http.server.HTTPServer((host, 7700), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


@scenario
def dependency_sign_on_is_probed_without_a_login(deploy: Deploy) -> None:
    with deploy() as site:
        site.extra_config = f'[http]\npublic = ["{site.url()}"]\n[oidc]\nissuer = "http://{site.host}:7700"\nclient_id = "chat"'
        site.start_all()
        site.expect_report(1, "sign_on", "discovery endpoint is unreachable")
        with provider(site.host):
            site.expect_recovery(1)


if __name__ == "__main__":
    main(Site.factory)
