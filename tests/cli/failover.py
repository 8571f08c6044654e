#!/usr/bin/env python3
"""Tests that the command line leaves a node that cannot serve, and never repeats a change whose outcome is unknown."""

import contextlib
import os
import pathlib
import shutil
import signal
from collections.abc import Callable, Iterator

from pyharness import processes
from pyharness.deployment import PASSWORD, Deployment, Output
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

Deploy = Callable[..., Deployment]
EXIT_UNAVAILABLE = 3
UNAVAILABLE = (503, '{"code": "UNAVAILABLE", "detail": "this shard has no leader right now: try again"}')
CHANGE_PASSWORD = ("password", *PASSWORD, "--new-password-file", "password")


class Client:
    def __init__(self, site: Deployment, home: str, *urls: str) -> None:
        self.home = home
        self.command = [site.programs / "chasqui", "--home", home, "--server", ",".join(urls)]

    def run(self, *arguments: object, code: int = 0) -> Output:
        return processes.run(*self.command, *arguments, code=code)

    @contextlib.contextmanager
    def running(self, *arguments: object) -> Iterator[Callable[[str], str]]:
        """Yields a function that waits until the command has printed a text, and returns all of its output."""
        log = pathlib.Path(f"{self.home}-{arguments[0]}.log")
        with processes.running([*self.command, *arguments], log):
            yield lambda text: wait_for(f"the output {text}", lambda: log.read_text() if text in log.read_text() else "")

    def transfer_file(self) -> None:
        """Sends a file as the first message of ana's own chat, and downloads it."""
        content = os.urandom(200_000)
        pathlib.Path("plan.bin").write_bytes(content)
        self.run("send", "ana", "--file", "plan.bin")
        assert pathlib.Path(self.run("save", "ana", 1, "-o", self.home).stdout.strip()).read_bytes() == content


@contextlib.contextmanager
def two_proxies(deploy: Deploy) -> Iterator[tuple[Client, Proxy, Proxy]]:
    with deploy() as site:
        site.start_and_register()
        target = site.url().removeprefix("http://")
        with Proxy(target, http=True) as first, Proxy(target, http=True) as second:
            yield Client(site, "home", f"http://{first.address}", f"http://{second.address}"), first, second


@scenario
def remembered_urls_can_be_replaced(deploy: Deploy) -> None:
    with deploy() as site:
        site.start_and_register()
        target = site.url().removeprefix("http://")

        def beto(*arguments: object, code: int = 0) -> Output:
            return site.run("chasqui", "--home", "beto", "--timeout", 5, *arguments, code=code)

        with Proxy(target, http=True) as proxy:
            old_url = f"http://{proxy.address}"
            site.run("chasqui", "--home", "beto", "--server", old_url, "register", "beto", *PASSWORD)
            beto("send", "ana", "first")
        beto("send", "ana", "unreachable", code=EXIT_UNAVAILABLE)
        beto("server", "ftp://127.0.0.1", code=2)
        assert "unchanged" in beto("server", old_url, code=EXIT_UNAVAILABLE).stderr
        (site.root / "other").mkdir()
        with Deployment(site.programs, site.root / "other") as other:
            other.start_all()
            assert "unchanged" in beto("server", f"{site.url()},{other.url()}", code=1).stderr
        assert beto("server").stdout.strip() == old_url

        assert f"could not check {old_url}" in beto("server", f"{old_url},{site.url()}").stderr
        beto("send", "ana", "sent")
        assert site.texts(1, "beto") == ["first", "sent"]


@scenario
def first_node_has_no_majority(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.start_and_register()
        site.run("chasqui", "admin", "user", "promote", "ana", "--data-dir", site.data(2))
        site.stop(1)
        shutil.rmtree(site.data(1))
        site.start(1)
        wait_for("node 1 is refused", lambda: "refused this node" in site.log(1))
        site.wait_until_ready(2, 3)
        ana, beto, phone = (Client(site, home, *map(site.url, site.nodes)) for home in ("home", "beto", "phone"))

        beto.run("register", "beto", *PASSWORD)
        phone.run("login", "ana", *PASSWORD)
        ana.run("admin", "user", "create", "carla")
        pathlib.Path("people.csv").write_text("username,name\ndora,Dora\n")
        ana.run("admin", "user", "import", "people.csv")
        assert "dora" in ana.run("admin", "user", "list").stdout
        ana.transfer_file()
        ana.run("forward", "ana", 1, "beto")
        with ana.running("devices", "--link") as printed:
            assert site.url(1) not in printed("#device=")
        ana.run(*CHANGE_PASSWORD)
        beto.run("unregister", *PASSWORD)


@scenario
def frozen_first_node(deploy: Deploy) -> None:
    with deploy(3) as site:
        site.start_and_register()
        site.server(1).process.send_signal(signal.SIGSTOP)
        ana = Client(site, "home", *map(site.url, site.nodes))
        ana.transfer_file()
        ana.run(*CHANGE_PASSWORD)


@scenario
def ready_node_fails_every_request(deploy: Deploy) -> None:
    with two_proxies(deploy) as (ana, first, _):
        first.inject = lambda method, url: None if url == "/readyz/node" else UNAVAILABLE
        ana.transfer_file()
        ana.run("totp", "status")


@scenario
def change_is_sent_once(deploy: Deploy) -> None:
    with two_proxies(deploy) as (ana, first, second):
        first.inject = lambda method, url: None if method == "GET" else UNAVAILABLE
        ana.run(*CHANGE_PASSWORD, code=EXIT_UNAVAILABLE)
        assert not second.forwarded
        ana.run("unregister", *PASSWORD, code=EXIT_UNAVAILABLE)
        assert second.forwarded == [("POST", "/v1/deletion")], "only the dry run is repeated"


@scenario
def no_node_reports_readiness(deploy: Deploy) -> None:
    with two_proxies(deploy) as (ana, first, second):
        first.inject = lambda method, url: (502, "Bad Gateway")
        for status in (404, 503):
            second.inject = lambda method, url: (status, "") if url == "/readyz/node" else None
            ana.run(*CHANGE_PASSWORD)
        ana.transfer_file()


@scenario
def offline(deploy: Deploy) -> None:
    with deploy() as site:
        site.start_and_register()
        site.stop(1)
        for command in (CHANGE_PASSWORD, ("totp", "status"), ("devices", "--link")):
            assert "cannot reach" in Client(site, "home", site.url(1), site.url(2)).run(*command, code=EXIT_UNAVAILABLE).stderr


@scenario
def listener_leaves_a_removed_node(deploy: Deploy) -> None:
    with deploy() as site:
        site.start_and_register()
        beto = Client(site, "beto", site.url(1), site.url(2))
        beto.run("register", "beto", *PASSWORD)
        beto.run("send", "ana", "hello")
        with beto.running("inbox", "--follow") as printed:
            site.user(1, "send", "beto", "before the removal")
            printed("before the removal")
            site.grow(2, 3, 4)
            site.wait_until_ready(2, 3, 4)
            site.cluster(2, "drain", 1)
            wait_for("node 1 is drained", lambda: "can be removed" in site.cluster(2, "status").stdout)
            site.cluster(2, "remove", 1)
            wait_for("node 1 is not ready", lambda: not site.is_ready(1))
            site.user(2, "send", "beto", "after the removal")
            Client(site, "home", site.url(1), site.url(2)).transfer_file()
            printed("after the removal")


@scenario
def listener_returns_after_a_long_outage(deploy: Deploy) -> None:
    with deploy(3, shards=4) as site:
        site.start_and_register()
        beto = Client(site, "beto", site.url(1))
        beto.run("register", "beto", *PASSWORD)
        beto.run("send", "ana", "hello")
        with beto.running("inbox", "--follow") as printed:
            site.user(1, "send", "beto", "before the outage")
            printed("before the outage")
            for node in (2, 3):
                site.server(node).process.send_signal(signal.SIGSTOP)
            wait_for("node 1 closes its sessions", lambda: "closing all sessions" in site.log(1))
            for node in (2, 3):
                site.server(node).process.send_signal(signal.SIGCONT)
            site.user(2, "send", "beto", "after the outage")
            printed("after the outage")


if __name__ == "__main__":
    main(Deployment.factory)
