#!/usr/bin/env python3
"""Runs the commands of backup.md and recovery.md in docs/operating, with paths in a temporary directory."""

import os
import re
import shutil
import signal
import subprocess

from pyharness.backup_site import backup_site, timestamp
from pyharness.manual import Page
from pyharness.object_store import minio
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for


def follow(site, heading, time="", s3=""):
    pages = [Page(f"docs/operating/{name}") for name in ("backup.md", "recovery.md")]
    values = {"/var/lib/chasqui": site.data(1), "/var/backups/chasqui": site.root / "backups", "/var/tmp/node": "data", "/var/tmp/": "",
              "/etc/chasqui/chasquid.toml": site.write_config(1), "/etc/chasqui/": "", "https://s3.example.org": s3,
              "-o chasqui": "", "1,3,4,6": 1, "2027-03-01T14:30:00Z": time}

    def blocks(language):
        texts = [text for page in pages for text in page.texts_under(heading, language)]
        return [re.sub("|".join(values), lambda found: str(values[found[0]]), text) for text in texts]

    [commands] = blocks("sh")
    for config in blocks("toml"):
        site.extra_config = config + "archive_interval_s = 1\n"
        site.restart(*site.nodes)
    for line in commands.splitlines():
        if line == "systemctl stop chasquid":
            site.stop(1)
        elif line == "systemctl start chasquid":
            site.start(1)
            site.wait_until_ready(1)
        else:
            subprocess.run(line, shell=True, check=True, timeout=120, env={"PATH": f"{site.programs}:{os.environ['PATH']}"})


@scenario
def standalone_runbook(site):
    site.shards = 64
    site.start_with_users()
    site.send("ana", "team", "first")
    follow(site, "Take a single backup")
    follow(site, "Back up continuously")
    site.send("ana", "team", "second")
    point = timestamp()
    site.cli("ana", "delete", "team", 2)
    site.send("ana", "team", "third")
    site.wait_for_archive()
    follow(site, "Check the recovery point")
    follow(site, "Restore an earlier time", point)
    follow(site, "Rehearse a restore")
    assert os.path.exists("rehearsal/REHEARSAL")
    follow(site, "Restore a standalone server")
    assert site.read("carla") == ["second", "third"]
    site.destroy()
    os.rename("chasqui-earlier", site.data(1))
    site.start_all()
    assert site.read("beto") == ["first", "second"]
    site.extra_config = ""
    follow(site, "Copy the data directory")
    site.send("ana", "team", "discarded")
    follow(site, "Return to the copies")
    assert site.read("beto") == ["first", "second"]


@scenario
def destination_runbooks(site):
    site.archive_continuously()
    site.start_with_users()
    site.send("ana", "team", "first")
    site.wait_for_archive()
    shutil.rmtree("backups")
    os.mkdir("backups")
    follow(site, "Replace the destination")
    assert site.backup("verify")["recovery_point"]
    with minio(site) as s3:
        follow(site, "Use S3 and encryption", s3=s3)
        site.extra_config, site.source = "", ("--from", f"{s3}/backups/chat", "--s3-keys", "s3.keys", "--key-file", "backup.key")
        site.restore()
    assert site.read("beto") == ["first"]


@scenario
def cluster_runbook(site):
    """The first cluster has grown from a standalone server, and the second has a list of peers and certificates."""
    site.start_with_users()
    site.grow(2, 3)
    wait_for("every shard has three replicas", lambda: site.has_three_replicas(1))
    site.wait_until_ready(1, 2, 3)
    site.send("ana", "team", "first")
    site.cluster(1, "verify")
    follow(site, "Take a single backup")
    site.stop(2, 3, how=signal.SIGKILL)
    follow(site, "Recover a cluster")
    site.send("ana", "team", "recovered")
    assert site.read("beto") == ["first", "recovered"]
    site.start(2, 3)
    assert [site.servers[node].process.wait(30) for node in (2, 3)] == [74, 74]
    site.grow(4, 5)
    wait_for("the cluster has grown again", lambda: site.has_three_replicas(1))

    site.destroy()
    site.founders, site.cluster_id = 3, "home2"
    site.extra_config = 'certificate = "certs/node-{node}.pem"\nkey = "certs/node-{node}.key"\nca = "certs/ca.pem"\n'
    plan = site.backup("restore", "--config", site.write_config(1), "--data-dir", *map(site.data, site.nodes), "--dry-run")
    assert "init-certs --cluster home2 --node 1,2,3" in plan["warnings"][0]
    follow(site, "Restore a cluster on one machine")
    site.start_all()
    site.send("ana", "team", "restored")
    assert site.read("beto") == ["first", "restored"]


if __name__ == "__main__":
    main(backup_site)
