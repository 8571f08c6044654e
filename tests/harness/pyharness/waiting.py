"""Waits for a condition by polling."""

import time
from collections.abc import Callable
from typing import TypeVar

Result = TypeVar("Result")

PAUSE_S_MIN = 0.02


def wait_for(description: str, condition: Callable[[], Result], seconds: float = 90, pause_s_max: float = 0.3) -> Result:
    """Returns the first true result of `condition`, or raises AssertionError after `seconds`.

    The pause grows with the duration of a check and with the time waited so far. A cheap condition is therefore noticed
    promptly, while a condition that runs a program takes little CPU time away from the servers.
    """
    began = checked = time.monotonic()
    while not (result := condition()):
        now = time.monotonic()
        if now - began > seconds:
            raise AssertionError(f"timed out after {seconds} s while waiting for: {description}")
        time.sleep(min(max(PAUSE_S_MIN, 20 * (now - checked), (now - began) / 10), pause_s_max))
        checked = time.monotonic()
    return result
