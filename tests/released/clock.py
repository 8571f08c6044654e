"""Everything that a transcript derives from the current time."""

import base64
import datetime
import hmac
import os
import pathlib
import re
import subprocess
import time

from pyharness import REPOSITORY

SHIFT_SOURCE = REPOSITORY / "tests/harness/preload/shifted_clock.cc"
TOTP_STEP_S = 30


def environment_at(time_ms: int, programs: pathlib.Path, folder: pathlib.Path) -> dict[str, str]:
    """Returns the variables that start a program's clock at `time_ms`. Builds the library if `programs` lacks it."""
    library = programs / "libshifted_clock.so"
    if not library.exists():
        library = folder / library.name
        subprocess.run(["c++", "-shared", "-fPIC", "-o", str(library), str(SHIFT_SOURCE)], check=True)
    own_shift_s = int(os.environ.get("CHASQUI_CLOCK_SHIFT_S", "0"))
    shift_s = int(time_ms / 1000 - time.time()) + own_shift_s
    return {"LD_PRELOAD": str(library), "CHASQUI_CLOCK_SHIFT_S": str(shift_s)}


def mark() -> str:
    """Returns a time that is later than all earlier steps and earlier than all later ones."""
    time.sleep(0.2)
    now = datetime.datetime.now(datetime.timezone.utc)
    time.sleep(0.2)
    return now.isoformat(timespec="milliseconds")


def put_in_codes(text: str) -> str:
    """Replaces totp(SECRET) with the current code, and next_totp(SECRET) with the following one, which is valid too."""

    def code(match: re.Match[str]) -> str:
        step = int(time.time()) // TOTP_STEP_S + bool(match[1])
        digest = hmac.digest(base64.b32decode(match[2]), step.to_bytes(8, "big"), "sha1")
        number = int.from_bytes(digest[digest[-1] & 15:][:4], "big") & 0x7FFFFFFF
        return f"{number % 1_000_000:06}"

    return re.sub(r"\b(next_)?totp\((\w+)\)", code, text)
