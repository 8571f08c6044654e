#!/usr/bin/env python3
"""Two racks lose their path to each other, and a fifth node reaches both."""

import os
import pathlib
import tempfile
from collections.abc import Callable

from pyharness.deployment import Deployment
from pyharness.http_client import fetch
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

RACKS = {1: "left", 2: "left", 3: "right", 4: "right"}


class Site(Deployment):
    is_cut = False

    def _peer_entry(self, node: int, peer: int) -> str:
        if self.is_cut and {RACKS.get(node), RACKS.get(peer)} == {"left", "right"}:
            return f'{{node = {peer}, address = "{self.host}:{7700 + peer}"}}'  # Nothing listens there.
        return super()._peer_entry(node, peer)

    def restart_racks(self, is_cut: bool) -> None:
        self.is_cut = is_cut
        self.stop(*RACKS)
        self.start(*RACKS)
        self.wait_until_ready(*self.nodes)

    def tunnels(self) -> list[int]:
        return [self.admin(node, "stats")["peer_tunnels"] for node in self.nodes]


@scenario
def two_racks_chat_through_tunnels(deploy: Callable[..., Site]) -> None:
    with deploy(5, shards=10) as site:
        site.start_and_register()
        people = [f"user{number}" for number in range(10)]
        for person in people:
            site.cli(person, "register", person, "--password-file", "password")
        site.restart_racks(is_cut=True)
        wait_for("each rack has its tunnels", lambda: site.tunnels() == [2, 2, 2, 2, 0])
        assert "tunnel_opened" in site.log(1)

        for number, person in enumerate(people):
            content = os.urandom(1_000_000)
            (site.root / "attachment").write_bytes(content)
            sender, reader = (1, 3) if number % 2 else (4, 2)
            site.cli(person, "send", "ana", "--file", "attachment", node=sender)
            with tempfile.TemporaryDirectory(dir=site.root) as folder:
                site.user(reader, "save", person, 1, "-o", folder)
                assert pathlib.Path(folder, "attachment").read_bytes() == content
        for node in site.nodes:
            assert fetch(f"{site.host}:{7400 + node}", "GET", "/readyz")[0] == 200
        wait_for("the status still names the links", lambda: site.cluster(5, "status").stderr.count("cannot reach each other") == 4)
        wait_for("a rack knows that the other runs", lambda: site.cluster(1, "status", code=None).stdout.count("reached directly") == 2)
        assert "majority" not in site.cluster(1, "status", code=None).stdout.replace("loses its majority if", "")

        site.restart_racks(is_cut=False)
        wait_for("links have replaced the tunnels", lambda: site.tunnels() == [0] * 5)


if __name__ == "__main__":
    main(Site.factory)
