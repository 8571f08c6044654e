#!/usr/bin/env python3
"""Tests of backups in S3. MinIO is behind a proxy that counts requests and injects errors."""

import collections
import contextlib
import os
import pathlib
import random
import shutil
import threading
import time

from pyharness.backup_site import backup_site, objects, reasons, timestamp
from pyharness.object_store import minio
from pyharness.processes import running
from pyharness.proxy import Proxy
from pyharness.scenarios import main, manual_scenario, scenario
from pyharness.waiting import wait_for

ROUNDS_PER_DAY = 86_400 // 15


@contextlib.contextmanager
def bucket(site):
    with minio(site) as s3, Proxy(s3.removeprefix("http://"), http=True) as proxy:
        url = f"http://{proxy.address}/backups/chat"
        site.source = ("--from", url, "--s3-keys", "s3.keys")
        site.extra_config = f'[backup]\ndestination = "{url}"\ns3_keys = "s3.keys"\narchive_interval_s = 1\n'
        yield proxy


@scenario
def bucket_trouble(site, outage_s: int = 8):
    with bucket(site) as proxy:
        site.start_with_users()
        site.wait_for_archive()
        for number in range(3):
            site.send("ana", "team", str(number))
            site.send_file(f"{number}.bin")
            site.wait_for_archive()
        site.destroy()
        site.extra_config = ""

        proxy.inject = lambda method, path: (200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>")
        assert "continuation tokens" in site.backup("list", code=1)["error"]

        # A gateway loses its store in the middle of a verification.
        is_away = threading.Event()
        proxy.inject = lambda method, path: (is_away.is_set() or "/files/" in path) and (is_away.set() or (404, ""))
        assert "HTTP 404" in site.backup("verify", code=1)["error"]

        # The restore is killed when it has come to the attachments.
        restore = ("restore", "--data-dir", site.data(1))
        reached_files = threading.Event()
        proxy.inject = lambda method, path: "/files/" in path and (reached_files.set() or (503, ""))
        with running([site.programs / "chasqui", "backup", *restore, *site.source]):
            assert reached_files.wait(60)
        site.server(1).log.unlink()
        site.start(1)
        assert site.servers[1].process.wait(60) != 0 and "resume" in site.log(1)

        outage = []

        def fail_for_a_while(method, path):
            if "/files/" in path and not outage:
                outage.append(time.monotonic() + outage_s)
            return outage and time.monotonic() < outage[0] and (503, "<Error><Code>SlowDown</Code></Error>")

        proxy.inject, proxy.forwarded = fail_for_a_while, []
        assert site.backup(*restore)["resumed"] and outage
        assert not [request for request in proxy.forwarded if request[0] == "HEAD" or "/archive/" in request[1]]
        assert not pathlib.Path(site.data(1), "downloads").exists()
        site.start_all()
        assert (site.read("beto"), site.intact_files()) == (["0", "1", "2"], ["0.bin", "1.bin", "2.bin"])


@scenario
def attachment_outage(site):
    """The attachments' bucket fails before a file is archived. All text is in the shard of that file."""
    site.shards = 1
    site.archive_continuously()
    with minio(site) as s3, Proxy(s3.removeprefix("http://"), http=True) as proxy:
        site.extra_config += f'[media]\nobject_store = "http://{proxy.address}/media"\n'
        site.extra_config += 'object_store_keys = "s3.keys"\ndirect_transfers = true\n'
        site.start_with_users()
        site.send("ana", "team", "before")
        site.wait_until_healthy()
        os.rename("backups", "unmounted")  # so that no round copies the file in time
        site.send_file("waiting.bin", 100_000)
        proxy.inject = lambda method, path: (503, "")
        os.rename("unmounted", "backups")
        began = timestamp()
        site.send("ana", "team", "during")
        expected = {"unreadable_attachment", "not_archived"}
        wait_for("the cause is named", lambda: reasons(site.listed()) == reasons(site.reported(1)) == expected)
        assert proxy.address in site.cluster(1, "status").stderr
        site.restart(1)
        point = site.listed()["recovery_point"]
        assert point[:19] <= began[:19] and not objects("*/files/*/*") and site.backup("verify")["verified"]
        shutil.copytree("backups", "meanwhile")
        proxy.inject = lambda method, path: None
        site.wait_until_healthy()
        assert site.states() == ["verified"]
        site.destroy()

    site.extra_config = ""
    assert [warning.split()[0] for warning in site.restore()["warnings"]] == ["media.object_store", "media.direct_transfers"]
    assert site.intact_files() == ["waiting.bin"]
    site.source = ("--from", "meanwhile")
    earlier = site.backup("restore", "--data-dir", "earlier", "--at", point)
    assert earlier["complete_until"] == point and "lacks the attachment" not in str(earlier), earlier
    result = site.restore()
    assert result["complete_until"] == point and "lacks the attachment" in str(result["warnings"]), result
    assert site.read("beto") == ["before", "during"]


@scenario
def version_limit(site):
    """The store is slow, fails every tenth request, and keeps at most five versions of an object."""
    versions, dice = collections.Counter(), random.Random(1)

    def respond(method, path):
        if dice.random() < 0.1:
            return 503, "<Error><Code>SlowDown</Code></Error>"
        versions[path] += method == "PUT"
        return method == "PUT" and versions[path] > 5 and (400, "<Error><Code>MaxVersionsExceeded</Code></Error>")

    with bucket(site) as proxy:
        proxy.inject = respond
        proxy.set_faults(delayMs=10, jitterMs=20)
        site.start_with_users()
        for number in range(3):
            wait_for("another name is refused", lambda: sum(count > 5 for count in list(versions.values())) > number)
            site.send("ana", "team", str(number))
        site.wait_for_archive()
        site.destroy()
        assert site.states() == ["verified"] and "warnings" not in site.backup("verify")
        site.extra_config = ""
        site.restore()
        assert site.read("beto") == ["0", "1", "2"]


@manual_scenario
def objects_per_day(site, rounds: int = 140):
    """Every shard has new entries in every round. A round of one second stands for the default interval."""
    site.founders, site.shards = 3, 64
    with bucket(site) as proxy:
        site.start_with_users()
        # So many groups leave a shard without one in 5 % of the runs.
        groups = [site.post(1, "/v1/groups", {"title": str(number)})["conversation"] for number in range(450)]
        site.wait_for_archive()
        snapshot = sum(method == "PUT" and ("/rows/" in path or "/shards/" in path) for method, path in proxy.forwarded)
        wait_for("the leaders are settled", lambda: all(p["leads"] > 20 for p in site.admin(1, "cluster")["processes"]))
        time.sleep(3)
        proxy.forwarded, began = [], time.monotonic()
        while time.monotonic() < began + rounds:
            for group in groups:
                site.post(1, "/v1/messages", {"to": group, "text": "hello"})
        served = list(proxy.forwarded)
        heads = sum(method == "PUT" and "/catalog/" in path for method, path in served)  # a busy machine skips rounds
        scale = ROUNDS_PER_DAY * len(site.nodes) / heads
        writes = sum(method == "PUT" for method, path in served) * scale + snapshot + 3
        listings = sum("list-type" in path for method, path in served) * scale
        print(f"a day: {writes:.0f} writes, {listings:.0f} listings, {len(served) * scale - writes - listings:.0f} reads")
        assert writes <= 40_000


if __name__ == "__main__":
    main(backup_site)
