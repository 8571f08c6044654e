"""The server of a transcript: a standalone server or a node of a cluster, from this build or from a release."""

import pathlib
import re

import pyharness.server

# A ballast file would fill the disk of the machine that runs the tests.
CONFIG = '[storage]\nballast_bytes_max = 0\n[log]\nformat = "text"\n'


class Server(pyharness.server.Server):
    """Its data directory is FOLDER/NAME."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path, name: str = "data", config: str = "") -> None:
        super().__init__(programs, folder / name, _merge_tables(CONFIG + config))

    def stop_cleanly(self) -> None:
        code = self.stop()
        assert code == 0, f"the server of {self.data} exited with {code}, not 0"


def _merge_tables(config: str) -> str:
    """Joins the sections that have the same [header]. TOML forbids repeating one, but the parts of a configuration may."""
    top, *parts = re.split(r"^(\[[\w.]+\]\n)", config, flags=re.MULTILINE)
    tables: dict[str, str] = {}
    for header, keys in zip(parts[::2], parts[1::2]):
        tables[header] = tables.get(header, header) + keys
    return top + "".join(tables.values())
