#!/usr/bin/env python3
"""A backup in a bucket whose lock refuses to replace or delete objects, as on Cloudflare R2."""

import time

from pyharness.backup_site import backup_site
from pyharness.object_store import minio
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

REFUSAL = (403, "<Error><Code>ObjectLockedByBucketPolicy</Code></Error>")


@scenario
def locked_bucket_is_named(site):
    written = set()

    def lock(method, path):
        if method == "DELETE" or (method == "PUT" and path in written):
            return REFUSAL
        if method == "PUT":
            written.add(path)
        return None

    def chat(seconds):
        for _ in range(seconds):
            site.send("ana", "team", "text")
            time.sleep(1)

    with minio(site) as s3, Proxy(s3.removeprefix("http://"), http=True) as proxy:
        url = f"http://{proxy.address}/backups/chat"
        site.source = ("--from", url, "--s3-keys", "s3.keys")
        site.extra_config = f'[backup]\ndestination = "{url}"\ns3_keys = "s3.keys"\narchive_interval_s = 1\n'
        proxy.inject = lock
        site.start_with_users()
        wait_for("the status names the lock", lambda: "lock or retention policy" in site.cluster(1, "status", code=None).stderr)
        chat(2)
        before = set(written)
        chat(5)
        added = [path for path in written - before if "/archive/" in path or "/catalog/head" in path]
        assert not added, f"retries add objects that nobody can delete: {added}"

        proxy.inject = lambda method, path: None
        site.wait_until_healthy()
        site.wait_for_archive()
        site.destroy()
        site.extra_config = ""
        site.restore()
        assert site.read("beto") == ["text"] * 7


if __name__ == "__main__":
    main(backup_site)
