#!/usr/bin/env python3
"""A rolling upgrade of a cluster that uses a bucket, from the latest release. ./dev nightly released runs it."""

import contextlib
import pathlib

import bucket
from pyharness.backup_site import BackupSite, backup_site, timestamp
from pyharness.scenarios import main, manual_scenario
from pyharness.waiting import wait_for

MEDIA = f'[media]\nobject_store = "{bucket.URL}/media"\nobject_store_keys = "s3.keys"\ndirect_transfers = true\n'


@manual_scenario
def backup_and_bucket(site: BackupSite, old: pathlib.Path) -> None:
    """Through an upgrade, a rollback and a finalized upgrade, the backup keeps one history and all direct attachments stay readable."""
    new, files = site.programs, []

    def send_and_check() -> None:
        files.append(f"{len(files)}.bin")
        site.send_file(files[-1])
        assert store.holds(pathlib.Path(files[-1])), f"{files[-1]} was not uploaded to the bucket"
        assert site.intact_files() == files
        site.wait_for_archive()

    def roll_to(programs: pathlib.Path) -> None:
        site.programs = programs  # also of the clients and the backup commands
        for node in site.nodes:
            site.restart(node)
            send_and_check()

    with contextlib.closing(bucket.ObjectStore(site.root)) as store:
        store.start()
        site.programs, site.founders = old, 3
        site.archive_continuously()
        site.extra_config += MEDIA
        site.start_with_users()
        site.cluster(1, "cell", "add", "--shards", 2)
        send_and_check()
        history, before = site.listed()["name"], timestamp()

        site.environment = {"CHASQUID_NODE_CONFIRM_UPGRADES": "true"}
        roll_to(new)
        roll_to(old)
        site.backup("verify")
        site.backup("restore", "--data-dir", "by the old version", "--dry-run")
        roll_to(new)
        wait_for("the upgrade is finalized", lambda: site.cluster(1, "upgrade", code=None).returncode == 0)
        send_and_check()
        roll_to(new)  # A node reads some of its state only when it starts.
        site.wait_until_healthy()
        assert [one["name"] for one in site.backup("list")["histories"]] == [history]

    # The backup must suffice without the bucket.
    site.extra_config, site.environment = "", {}
    site.restore()
    assert site.intact_files() == files
    site.restore("--at", before)
    assert site.intact_files() == files[:1]


if __name__ == "__main__":
    main(backup_site)
