"""Waits for a continuous backup, using only what `chasqui backup list --json` reports."""

import datetime
import json
import pathlib
import subprocess
import time

from pyharness.waiting import wait_for

WAIT_S_MAX = 60


def wait(programs: pathlib.Path, folder: pathlib.Path, source: list[str]) -> list[str]:
    """Returns nothing once the newest snapshot is verified and the archive has all earlier steps, or else the last listing.

    `source` is the destination, followed by any flags that it needs. Its paths are relative to `folder`.
    """
    command = [str(programs / "chasqui"), "backup", "list", "--from", *source, "--json"]
    wanted_s = time.time()
    listings = []

    def is_archived() -> bool:
        listing = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
        listings.append(listing.stdout + listing.stderr)
        for history in json.loads(listing.stdout or "{}").get("histories", []):
            archived = datetime.datetime.fromisoformat(history.get("archived_until", "1970-01-01T00:00:00Z"))
            if archived.timestamp() > wanted_s and history["backups"][-1]["state"] == "verified":
                return True
        return False

    try:
        wait_for("everything is archived", is_archived, WAIT_S_MAX)
    except AssertionError as error:
        return [f"{error}: {listings[-1]}"]
    return []
