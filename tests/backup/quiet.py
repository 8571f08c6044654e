#!/usr/bin/env python3
"""Routine operations log no warning, with the default shards and limits, TLS between nodes, a backup and a bucket."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import socket
import ssl
from collections.abc import Iterator

from pyharness.backup_site import BackupSite
from pyharness.object_store import minio
from pyharness.processes import run
from pyharness.proxy import Proxy
from pyharness.scenarios import main, manual_scenario, scenario
from pyharness.waiting import wait_for


class Site(BackupSite):
    s3 = ""  # the URL of MinIO

    def config(self, node: int) -> str:
        text = "[storage]\nballast_bytes_max = 0\ndisk_bytes_max = 900000000\n"
        if self.founders > 1 and node in self.nodes:
            peers = ", ".join(self._peer_entry(node, peer) for peer in self.nodes)
            text += f'[node]\nid = {node}\n[cluster]\nid = "test"\nnodes_per_process = 2\npeers = [{peers}]\n'
            text += f'certificate = "certs/node-{node}.pem"\nkey = "certs/node-{node}.key"\nca = "certs/ca.pem"\n'
        return text + self.extra_config

    def warnings(self) -> list[str]:
        """Omits the warnings that are true of the machine that runs the test."""
        lines = [(path.stem, line) for path in sorted(self.root.glob("data-*.log")) for line in path.read_text().split("\n")[:-1]]
        loud = [f"{name}: {line}" for name, line in lines if json.loads(line)["level"] != "info"]
        return [line for line in loud if not any(text in line for text in ("running as root", "disk_slow", "node_slow"))]

    def roll(self) -> None:
        for node in sorted(self.servers):
            self.restart(node)
            self.send("ana", "team", f"node {node} has restarted")

    def assert_quiet(self) -> None:
        self.send_file("photo.bin")
        self.wait_until_healthy()
        self.stop(*self.servers)
        assert not self.warnings(), "\n".join(self.warnings())


@contextlib.contextmanager
def quiet_site(programs: pathlib.Path) -> Iterator[Site]:
    os.umask(0o077)
    with Site.factory(programs) as deploy, deploy() as site, minio(site) as s3:
        site.s3 = s3
        os.mkdir("backups")
        site.extra_config = '[backup]\ndestination = "backups"\n'
        site.extra_config += f'[media]\nobject_store = "{s3}/media"\nobject_store_keys = "s3.keys"\ndirect_transfers = true\n'
        site.run("chasqui", "cluster", "init-certs", "--cluster", "test", "--node", "1,2,3", "--out", "certs")
        yield site


@scenario
def quiet_standalone(site: Site) -> None:
    site.start_with_users()
    site.roll()
    site.assert_quiet()


@scenario
def quiet_static_cluster(site: Site) -> None:
    site.founders = 3
    site.start_with_users()
    site.roll()
    site.wait_until_healthy()
    site.roll()
    site.restart(*site.nodes)
    site.assert_quiet()


@scenario
def quiet_joined_nodes(site: Site) -> None:
    site.start_with_users()
    site.wait_until_healthy()
    site.grow(2, 3)
    wait_for("the shards are replicated", lambda: all(map(site.has_three_replicas, site.servers)), 200)
    site.roll()
    site.assert_quiet()


@manual_scenario
def quiet_upgrade(site: Site, old: pathlib.Path) -> None:
    """`old` has the programs of a release. Only the lines of the new version count."""
    new, site.programs, site.founders = site.programs, old, 3
    site.start_with_users()
    site.send_file("old.bin")
    site.wait_until_healthy()
    site.programs = new
    for node in site.nodes:
        site.stop(node)
        site.server(node).log.unlink()
        site.start(node)
        site.wait_until_ready(node)
        site.send("ana", "team", f"node {node} is upgraded")
        site.wait_for_archive()
    site.assert_quiet()


@scenario
def quiet_first_founder(site: Site) -> None:
    """The operator takes a while to start the other founders. Meanwhile, a connection is reset during its handshake."""
    site.founders = 3
    with Proxy(site.s3.removeprefix("http://"), http=True) as proxy:
        site.extra_config = site.extra_config.replace(site.s3, f"http://{proxy.address}")
        site.start(1)
        wait_for("node 1 runs", lambda: bool(site.admin(1, "stats")))
        with socket.create_connection((site.host, 7501), 60) as connection:
            hello = ssl.MemoryBIO()
            with contextlib.suppress(ssl.SSLWantReadError):
                ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="node").do_handshake()
            connection.sendall(hello.read())
            connection.recv(1)  # Closing a socket with unread data resets the connection.
        wait_for("the bucket's fourth test", lambda: sum("staging" in url for _, url in proxy.forwarded) >= 4, 200)
        site.start(2, 3)
        site.wait_until_ready(*site.nodes)
        site.wait_until_healthy()
        assert not site.warnings(), "\n".join(site.warnings())

        proxy.inject = lambda method, path: (503, "")
        wait_for("a real outage is a warning", lambda: "object_store_failing" in str(site.warnings()), 200)


@scenario
def quiet_until_a_refusal_lasts(site: Site) -> None:
    """Node 2 has joined before node 3, and only node 1 can tell it of node 3."""
    site.start_all()
    for node in (2, 3):
        token = json.loads(site.cluster(1, "invite", "--address", site.peer_address(1), "--json").stdout)["token"]
        site.cluster(node, "join", site.peer_address(1), token, "--address", site.peer_address(node))
    site.stop(1)
    site.start(2, 3)

    def levels(node: int) -> list[str]:
        site.admin(3, "cluster")  # This makes node 3 contact all nodes.
        return [json.loads(line)["level"] for line in site.log(node).split("\n")[:-1] if "was refused:" in line or "refused this" in line]

    for node in (2, 3):
        wait_for(f"node {node} warns", lambda: "warning" in levels(node))
        assert levels(node)[0] == "info"


@scenario
def quiet_versioned_bucket(site: Site) -> None:
    def configure(subject: str, xml: str) -> None:
        sha256, md5 = hashlib.sha256(xml.encode()).hexdigest(), base64.b64encode(hashlib.md5(xml.encode()).digest()).decode()
        run("curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "chasqui:s3-secret", "-X", "PUT", "--data", xml,
            "-H", "Content-Type: text/xml", "-H", f"Content-MD5: {md5}", "-H", f"x-amz-content-sha256: {sha256}",
            f"{site.s3}/media?{subject}=")

    def warns() -> bool:
        return "is versioned" in site.run("chasquid", "--check-config", "--config", site.write_config(1)).stderr

    configure("versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
    assert warns()
    for status, prefix, applies in (("Disabled", "", False), ("Enabled", "other/", False), ("Enabled", "", True)):
        configure("lifecycle", f"<LifecycleConfiguration><Rule><ID>expire</ID><Status>{status}</Status>"
                  f"<Filter><Prefix>{prefix}</Prefix></Filter><NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays>"
                  "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>")
        assert warns() != applies


if __name__ == "__main__":
    main(quiet_site)
