#!/usr/bin/env python3
"""Storage and maintenance that must stay bounded as a cluster ages. Each scenario prints the counts that it bounds."""

import base64
import collections
import concurrent.futures
import contextlib
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import time

from pyharness.metered_site import MeteredSite, copy_store
from pyharness.object_store import has_bucket, minio
from pyharness.proxy import Proxy
from pyharness.scenarios import main, scenario
from pyharness.waiting import wait_for

MB = 1_000_000
ATTACHMENT = re.compile(r"/[0-9a-f]{64}/")


def s3(url, *options):
    command = ["curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "chasqui:s3-secret", *options, url]
    return subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout


def sizes_in(bucket):
    sizes, after = {}, ""
    while page := re.findall(r"<Key>(.*?)</Key>.*?<Size>(\d+)</Size>", s3(f"{bucket}?marker={after.replace('/', '%2F')}").decode()):
        sizes.update((name, int(size)) for name, size in page)
        after = page[-1][0]
    return sizes


@contextlib.contextmanager
def media_bucket(site):
    """Three nodes move their attachments at once, and remove the markers after ten seconds."""
    with minio(site) as url, Proxy(url.removeprefix("http://"), http=True) as proxy:
        site.founders, site.shards = 3, 4
        site.limits["file_sweep_ms"] = 1_000
        site.extra_config = f'[media]\nobject_store = "http://{proxy.address}/media"\nobject_store_keys = "s3.keys"\nkeep_local_h = 0\n'
        yield url, proxy


def send_files(site, count, first=0):
    """Returns the contents by their names."""
    files = {f"{number}.bin": random.Random(number).randbytes(2_000) for number in range(first, first + count)}
    names = list(files)
    for name, content in files.items():
        pathlib.Path(name).write_bytes(content)
    for start in range(0, count, 10):
        site.cli("ana", "send", ("team", "beto", "carla")[start // 10 % 3], *(f"--file={name}" for name in names[start:start + 10]))
    return files


def assert_readable(site, files, node=1):
    def download(attachment):
        command = ["curl", "-sf", "-H", f"Authorization: Bearer {site.token}", site.url(node) + attachment["url"]]
        return attachment["name"], subprocess.run(command, stdout=subprocess.PIPE).stdout

    attachments = []
    for conversation in (site.group, "beto", "carla"):
        cursor = ""
        while cursor is not None:
            page = site.request(node, "GET", f"/v1/conversations/{conversation}/messages?limit=100{cursor and '&cursor=' + cursor}")
            attachments += [attachment for item in page["items"] for attachment in item.get("attachments", [])]
            cursor = page.get("next_cursor") or None
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        found = dict(pool.map(download, attachments))
    assert not [name for name, content in files.items() if found.get(name) != content], "some attachments are lost"


def local_files(site):
    return [path for node in site.servers for path in site.data(node).glob("files/*/*")]


@scenario
def moved_attachments_are_only_rows(deploy, count: int = 60):
    with deploy() as site, media_bucket(site) as (_, proxy):
        site.start_with_users()
        files = send_files(site, count)
        wait_for("no node keeps a file", lambda: not local_files(site), 60 + count / 5, 1)
        # A replica that replays a log treats its attachments as new. A purge trims the log, as it does every two days.
        for node in site.nodes:
            site.purge(node)

        site.stop(3)
        shutil.rmtree(site.data(3))
        proxy.forwarded = []
        site.start(3)
        wait_for("the new disk is admitted", lambda: site.cluster(1, "replace", 3, code=None).returncode == 0)
        site.wait_until_replicated()
        requests = [request for request in proxy.forwarded if ATTACHMENT.search(request[1])]
        print(f"{count} attachments: {len(local_files(site))} local files, and {len(requests)} requests for them until the new disk votes")
        assert not requests and not local_files(site)
        assert_readable(site, files, node=3)

        # A forwarded file gets an object of its own, and outlives its source.
        first = next(event["seq"] for event in site.objects("ana", "history", "team", "--limit", 5_000) if event.get("files"))
        site.cli("ana", "forward", "team", first, "ana", node=2)
        wait_for("the forwarded files have moved too", lambda: not local_files(site))
        os.mkdir("saved")
        site.cli("ana", "save", "ana", 1, "-o", "saved")
        assert pathlib.Path("saved/0.bin").read_bytes() == files["0.bin"]
        assert "cannot be fetched" not in site.log(3)

        os.mkdir("backups")
        site.backup("create")
        site.extra_config = ""
        site.restore(nodes=3)
        assert_readable(site, files)


@scenario
def attachments_move_to_another_bucket(deploy):
    """It follows docs/operating/object_storage.md."""
    with deploy() as site, media_bucket(site) as (url, proxy):
        site.start_with_users()
        files = send_files(site, 20)
        wait_for("no node keeps a file", lambda: not local_files(site))
        site.stop(*site.nodes)
        assert has_bucket(f"{url}/second")
        for name in sizes_in(f"{url}/media"):
            s3(f"{url}/second/{name}", "-X", "PUT", "-H", f"x-amz-copy-source: /media/{name}")
            s3(f"{url}/media/{name}", "-X", "DELETE")
        site.extra_config = site.extra_config.replace("/media", "/second")
        site.start_all()
        assert_readable(site, files)
        files |= send_files(site, 10, first=20)
        wait_for("new files move to the new bucket", lambda: not local_files(site))
        site.cluster(1, "verify")
        assert_readable(site, files, node=2)
        assert not sizes_in(f"{url}/media")


@scenario
def retention_bounds_the_store(deploy, messages: int = 2_000):
    """Each period's traffic comes at once, while the period is off, so that the sizes do not depend on timing."""

    def set_retention(period):
        site.run("chasqui", "admin", "retention", "set", period, "--yes", "--data-dir", site.data(1))

    def count(conversation):
        return len(site.request(1, "GET", f"/v1/conversations/{conversation}/messages")["items"])

    with deploy() as site:
        site.start_with_users()
        generator, sizes = random.Random(1), {}
        for period in range(1, 11):
            for conversation in ("team", "beto"):
                site.send("ana", conversation, *(base64.b64encode(generator.randbytes(75)).decode() for _ in range(messages // 2)))
            head = site.objects("beto", "history", "team", "--limit", 1)[-1]["seq"]
            for seq in range(head - 10, head):
                site.cli("beto", "react", "team", seq, "+1")
            if period in (2, 10):
                site.purge(1)
                site.stop(1)
                sizes[period] = sum(table.stat().st_size for table in site.state_tables(1))
                site.start_all()
            set_retention("1s")
            wait_for("the period's rows are deleted", lambda: count("beto") == 1 and count(site.group) <= 12)
            set_retention("off")
        print(f"{sizes[2]:,} bytes after two periods, and {sizes[10]:,} after ten: {sizes[10] / sizes[2]:.2f} times")
        assert sizes[10] <= 1.2 * sizes[2]
        site.cluster(1, "verify")


@scenario
def interrupted_purge_continues(deploy):
    def purge(kill_after_s):
        """Returns the bytes written and the seconds taken."""
        shutil.rmtree(site.data(1))
        copy_store(pathlib.Path("filled"), site.data(1))
        site.server(1).log.unlink()
        began = time.monotonic()
        with site.meter() as costs:
            site.start_all()
            for _ in range(5 if kill_after_s else 0):
                time.sleep(kill_after_s)
                assert "was purged" not in site.log(1), "the purge has ended before its interruptions"
                site.stop(1, how=signal.SIGKILL)
                site.start_all()
            wait_for("the purge ends", lambda: "was purged" in site.log(1), 120)
        site.stop(1)
        return costs[1]["written_bytes"], time.monotonic() - began

    with deploy(scrub_bytes_per_s=100 * MB) as site:
        site.start_and_register()
        texts = site.fill(30_000)
        site.purge(1)
        site.stop(1)
        copy_store(site.data(1), pathlib.Path("filled"))
        site.limits.update(scrub_bytes_per_s=8 * MB, purge_interval_ms=2_000)
        undisturbed, seconds = purge(0)
        interrupted, _ = purge(2 + seconds / 12)  # A purge begins two seconds after the start.
        print(f"undisturbed: {undisturbed / MB:.0f} MB; with five kills: {interrupted / MB:.0f} MB, {interrupted / undisturbed:.2f} times")
        assert interrupted <= 1.5 * undisturbed
        site.start_all()
        site.cluster(1, "verify")
        assert site.texts(1)[-1] == texts[-1]


class ProxiedSite(MeteredSite):
    """Each node reaches the backup through its own proxy, if it has one."""

    proxies: dict[int, Proxy] = {}

    def config(self, node):
        if node not in self.proxies:
            return super().config(node)
        url = f"http://{self.proxies[node].address}/backups/chat"
        return super().config(node) + f'[backup]\ndestination = "{url}"\ns3_keys = "s3.keys"\narchive_interval_s = 1\n'


@scenario
def each_node_verifies_its_share(deploy):
    with deploy(3, shards=24) as site, minio(site) as url, contextlib.ExitStack() as stack:
        site.proxies = {node: stack.enter_context(Proxy(url.removeprefix("http://"), http=True)) for node in range(1, 7)}
        site.source = ("--from", f"{url}/backups/chat", "--s3-keys", "s3.keys")
        for proxy in site.proxies.values():
            proxy.inject = lambda method, path: (503, "")
        site.start_and_register()
        site.grow(4, 5, 6)
        site.wait_until_ready(4, 5, 6)
        site.token = site.user(1, "token").stdout.strip()
        for number in range(600):
            group = site.post(1, "/v1/groups", {"title": f"group {number}"})["conversation"]
            site.post(1, "/v1/messages", {"to": group, "text": base64.b64encode(os.urandom(3_000)).decode()})

        def is_balanced():
            return site.has_three_replicas(1) and all(3 <= site.admin(node, "stats")["shards_led"] <= 5 for node in site.proxies)

        wait_for("each node leads its share", is_balanced, 180, 1)
        for proxy in site.proxies.values():
            proxy.inject = lambda method, path: None
        wait_for("the backup is verified", lambda: any(name.endswith(".verified") for name in sizes_in(f"{url}/backups")), 120, 1)
        sizes = {name: size for name, size in sizes_in(f"{url}/backups").items() if "/rows/" in name}
        read = collections.Counter()
        for node, proxy in site.proxies.items():
            read[node] = sum(sizes.get(path.removeprefix("/backups/"), 0) for method, path in proxy.forwarded if method == "GET")
        share = sum(read.values()) / 6
        print(f"{sum(sizes.values()):,} bytes of snapshots; the nodes read {sorted(read.values())}: "
              f"at most {max(read.values()) / share:.2f} shares")
        assert sum(sizes.values()) <= sum(read.values()) <= 2.5 * sum(sizes.values()) and max(read.values()) <= 1.5 * share
        site.backup("verify")


if __name__ == "__main__":
    main(ProxiedSite.factory)
