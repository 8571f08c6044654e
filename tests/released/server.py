"""The server of a transcript: a standalone server or a node of a cluster, from this build or from a release."""

import pathlib

import pyharness.server

# A ballast file would fill the disk of the machine that runs the tests.
CONFIG = '[storage]\nballast_bytes_max = 0\n[log]\nformat = "text"\n'


class Server(pyharness.server.Server):
    """Its data directory is FOLDER/NAME."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path, name: str = "data", config: str = "") -> None:
        super().__init__(programs, folder / name, CONFIG + config)

    def stop_cleanly(self) -> None:
        code = self.stop()
        assert code == 0, f"the server of {self.data} exited with {code}, not 0"
