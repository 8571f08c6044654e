"""A team's deployment with a backup destination, which is the folder `backups` unless a scenario chooses another."""

import contextlib
import datetime
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from .processes import running
from .team import Team
from .waiting import wait_for


def timestamp() -> str:
    """Returns a time that is later than all earlier steps and earlier than all later ones."""
    time.sleep(0.1)
    now = datetime.datetime.now(datetime.timezone.utc).isoformat()
    time.sleep(0.1)
    return now


def objects(pattern: str) -> list[pathlib.Path]:
    return sorted(path for path in pathlib.Path("backups").glob(pattern) if path.is_file() and not path.name.startswith("."))


def reasons(point: Any) -> set[str]:
    return {holdback["reason"] for holdback in point["holdbacks"]}


class BackupSite(Team):
    source: tuple[str, ...] = ("--from", "backups")  # the flags with which `chasqui backup` finds the destination
    exchange = "exchange"  # of a parallel restore

    def archive_continuously(self) -> None:
        os.mkdir("backups")
        self.extra_config = f'[backup]\ndestination = "{self.root}/backups"\narchive_interval_s = 1\n'

    def backup(self, command: str, *arguments: object, code: int = 0) -> Any:
        location = ("--data-dir", self.data(1), "--to", *self.source[1:]) if command == "create" else self.source
        return json.loads(self.run("chasqui", "backup", command, "--json", *location, *arguments, code=code).stdout)

    def states(self) -> list[str]:
        return [backup["state"] for history in self.backup("list")["histories"][-1:] for backup in history["backups"]]

    def listed(self) -> Any:
        return self.backup("list")["histories"][-1]

    def reported(self, node: int) -> Any:
        """Returns what the node reports about the backup in `cluster status`."""
        return self.admin(node, "cluster").get("backup", {})

    def wait_for_archive(self) -> None:
        now = timestamp()[:19]
        wait_for("a snapshot is verified", lambda: "verified" in self.states())
        wait_for("all is archived", lambda: str(self.listed().get("archived_until", ""))[:19] > now)

    def wait_until_healthy(self, node: int = 1) -> None:
        """A node's report follows the destination by one round."""
        self.wait_for_archive()
        wait_for(f"node {node} reports no problem", lambda: bool(self.reported(node).get("problems") == [] == self.listed()["problems"]))

    def destroy(self) -> None:
        self.stop(*self.servers, how=signal.SIGKILL)
        for directory in filter(pathlib.Path.is_dir, self.root.glob("data-*")):
            shutil.rmtree(directory)

    def replace_cluster(self, nodes: int) -> None:
        self.destroy()
        self.founders, self.cluster_id = nodes, self.cluster_id + "x"

    def restore_command(self, node: int, *arguments: object) -> list[Any]:
        """Returns one node's command for a parallel restore."""
        own = ["--config", self.write_config(node), "--data-dir", self.data(node)]
        return ["chasqui", "backup", "restore", "--json", *self.source, *own, "--parallel", self.exchange, *arguments]

    def restore_in_parallel(self, *arguments: object, nodes: int, starts: bool = True) -> dict[int, Any]:
        """Returns each node's result, with the bytes that its process has passed to write() as `written_bytes`."""
        self.replace_cluster(nodes)
        os.makedirs("exchange", exist_ok=True)
        results = {}
        with contextlib.ExitStack() as stack:
            started = {}
            for node in self.nodes:
                program, *words = self.restore_command(node, *arguments)
                log = self.root / f"restore-{node}.log"
                started[node] = stack.enter_context(running([self.programs / program, *words], log, stdout=subprocess.PIPE))
            for node, process in started.items():
                assert process.stdout
                results[node] = json.load(process.stdout)
                counters = pathlib.Path(f"/proc/{process.pid}/io").read_text().split()
                results[node]["written_bytes"] = int(counters[counters.index("wchar:") + 1])
                assert process.wait() == 0, results[node]
        if starts:
            self.start_all()
            self.cluster(1, "verify")
        return results

    def restore(self, *arguments: object, nodes: int = 1) -> Any:
        self.replace_cluster(nodes)
        result = self.backup("restore", "--config", self.write_config(1), "--data-dir", *map(self.data, self.nodes), *arguments)
        self.start_all()
        self.cluster(1, "verify")
        return result


@contextlib.contextmanager
def backup_site(programs: pathlib.Path) -> Iterator[BackupSite]:
    """Yields a site that has not started yet, with an encryption key in the file backup.key."""
    with BackupSite.factory(programs) as deploy, deploy(shards=4) as site:
        os.umask(0o077)
        pathlib.Path("backup.key").write_text(os.urandom(32).hex() + "\n")
        yield site
