"""Fills three nodes with years of history once, and gives each run of bench/aged.py a copy of them.

A standalone server is filled, because that takes a third of the work. A backup then distributes its data.
"""

import contextlib
import dataclasses
import json
import os
import pathlib
import random
import shutil
import time
from collections.abc import Iterator

from pyharness import processes
from pyharness.live_chat import provision
from pyharness.metered_site import MeteredSite
from pyharness.object_store import minio
from pyharness.proxy import Proxy
from pyharness.waiting import wait_for

SECONDS_MAX = 3_600
ATTACHMENT_BYTES = 20_000
DECADE_MS = 10 * 365 * 86_400_000


@dataclasses.dataclass(frozen=True)
class Age:
    messages: int
    is_small: bool  # few shards, and tables of 1 MiB

    @property
    def conversations(self) -> int:
        return self.messages // 50

    @property
    def attachments(self) -> int:
        return self.messages // 1_000


@contextlib.contextmanager
def aged_site(programs: pathlib.Path, root: pathlib.Path, age: Age) -> Iterator[tuple[MeteredSite, Proxy]]:
    """Yields stopped nodes, and the proxy that counts the requests to their bucket. Maintenance runs only on demand."""
    limits = {"purge_interval_ms": DECADE_MS, "scrub_interval_ms": DECADE_MS, "scrub_bytes_per_s": 100_000_000}
    with contextlib.chdir(root), MeteredSite(programs, root, 3, 6 if age.is_small else 64, 1, **limits) as site:
        with minio(site) as s3, Proxy(s3.removeprefix("http://"), http=True) as bucket:
            site.disk_bytes_max = site.disk_bytes_max if age.is_small else 0
            site.command_seconds = SECONDS_MAX
            site.extra_config = f'[media]\nobject_store = "http://{bucket.address}/media"\nobject_store_keys = "s3.keys"\n'
            if (root / "cluster-id").exists():
                site.cluster_id = (root / "cluster-id").read_text()
            yield site, bucket


def write_messages(site: MeteredSite, filler: pathlib.Path, prefix: str, messages: int, conversations: int) -> list[str]:
    """Writes them as new users, and returns those."""
    users = provision(site.server(1), max(100, conversations // 50), prefix)
    (site.root / f"{prefix}.users").write_text("".join(users))
    command = [filler, "--server", site.url(1), "--users", f"{prefix}.users", "--messages", messages, "--conversations", conversations]
    with processes.running(command, site.root / "fill.log") as process:
        assert process.wait() == 0, "bench_fill has failed"
    return users


def _send_attachments(site: MeteredSite, count: int) -> None:
    senders = [f"photographer{number}" for number in range(min(16, count // 10 + 1))]
    for sender in senders:
        site.cli(sender, "register", sender, "--password-file", site.root / "password")
    for first in range(0, count, 10):
        files = [pathlib.Path(f"{number}.bin") for number in range(first, min(first + 10, count))]
        for file in files:
            file.write_bytes(random.Random(file.name).randbytes(ATTACHMENT_BYTES))
        sender = senders[first // 10 % len(senders)]
        site.cli(sender, "send", sender, "--unchanged", *(f"--file={file}" for file in files))
        for file in files:
            file.unlink()


def _fill(site: MeteredSite, filler: pathlib.Path, age: Age) -> None:
    media, site.extra_config, site.founders = site.extra_config, "", 1
    site.start_all()
    write_messages(site, filler, "user", age.messages, age.conversations)
    _send_attachments(site, age.attachments)
    os.mkdir("backups")
    site.backup("create")
    site.extra_config = media + "keep_local_h = 0\n"
    site.restore(nodes=3)
    (site.root / "cluster-id").write_text(site.cluster_id)
    shutil.rmtree("backups")
    wait_for("the attachments are in the bucket", lambda: not any(map(site.attachments, site.nodes)), SECONDS_MAX, 2)
    site.stop(*site.nodes)


def fill_once(store: pathlib.Path, programs: pathlib.Path, filler: pathlib.Path, age: Age) -> None:
    """Does nothing if `store` has been filled with the same options."""
    options, wanted = store / "options", json.dumps(dataclasses.asdict(age))
    if options.exists() and options.read_text() == wanted:
        return
    if store.exists() and any(store.iterdir()):
        raise SystemExit(f"{store} is neither empty nor completely filled with {wanted}: delete it, or use another --store")
    store.mkdir(parents=True, exist_ok=True)
    print(f"Filling {store} with {age.messages:,} messages", flush=True)
    began = time.monotonic()
    with aged_site(programs, store, age) as (site, _):
        _fill(site, filler, age)
    options.write_text(wanted)
    print(f"Filled in {time.monotonic() - began:.0f} s", flush=True)
