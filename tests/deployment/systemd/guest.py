"""A minimal Debian system that boots with its own systemd in a container. Its only network interface is its own loopback."""

import contextlib
import os
import pathlib
import platform
import shutil
import subprocess
from collections.abc import Iterator

from pyharness import REPOSITORY
from pyharness.processes import log_tail, run, spawn
from pyharness.waiting import wait_for

BOOT_ID = "/proc/sys/kernel/random/boot_id"
_ENVIRONMENT = ("HOME=/root", "PATH=/usr/sbin:/usr/bin", "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive")


def create_root(root: pathlib.Path, packages: dict[str, list[pathlib.Path]]) -> None:
    """Copies each list of packages into the folder of that name in /root, and downloads their dependencies without installing them."""
    tool = REPOSITORY / "ci/debian_root"
    if existing := os.environ.get("CHASQUI_PACKAGE_ROOT"):
        run("cp", "-a", existing, root)
    else:
        subprocess.run([tool, "create", platform.freedesktop_os_release()["VERSION_CODENAME"], root], check=True)
    (root / "etc/apt/apt.conf.d/assume-yes").write_text('APT::Get::Assume-Yes "true";\n')
    (root / "etc/hostname").write_text("localhost\n")  # sudo resolves this name.
    commands = ["apt-get update", "apt-get install --no-install-recommends systemd dbus sudo curl"]
    for name, files in packages.items():
        (root / "root" / name).mkdir()
        for file in files:
            shutil.copy(file, root / "root" / name)
        commands.append(f"apt-get install --download-only /root/{name}/*.deb")
    for command in commands:
        run(tool, "run", root, "sh", "-c", command)


class Guest:
    def __init__(self, root: pathlib.Path, console: pathlib.Path) -> None:
        self.root = root
        self._console = console
        self._nspawn: subprocess.Popen[bytes] | None = None

    def boot(self) -> None:
        options = ["--boot", "--private-network", "--register=no", "--link-journal=no", "--console=read-only"]
        if not os.path.isdir("/run/systemd/system"):
            options.append("--keep-unit")
        self._nspawn = spawn(["systemd-nspawn", "--directory", self.root, "--machine", f"chasqui-{os.getpid()}", *options], self._console)
        wait_for("systemd starts", self._init_pid)
        wait_for("the boot finishes", lambda: self.run("systemctl is-system-running", code=None) in ("running", "degraded"))

    def shut_down(self) -> None:
        if self._nspawn:
            self._nspawn.terminate()  # systemd-nspawn turns this signal into an orderly shutdown.
            self._nspawn.wait(180)

    def run(self, command: str, code: int | None = 0) -> str:
        """Runs a shell command as root in /root, checks its exit code unless `code` is None, and returns its stdout."""
        ran = run("nsenter", "--all", "--target", self._init_pid(), "/usr/bin/env", "-i", "-C", "/root", *_ENVIRONMENT,
                  "bash", "-e", "-o", "pipefail", "-c", command, code=None)
        assert code in (None, ran.returncode), f"`{command}` exited with {ran.returncode}, not {code}: {ran.stdout}{ran.stderr}"
        return ran.stdout.strip()

    def _init_pid(self) -> str:
        """Returns the host's process ID of the guest's systemd, or an empty string until it has started."""
        assert self._nspawn and self._nspawn.poll() is None, f"the container is not running:\n{log_tail(self._console)}"
        return run("pgrep", "--parent", self._nspawn.pid, "--exact", "systemd", code=None).stdout.strip()


@contextlib.contextmanager
def booted_copy(template: pathlib.Path, name: str, logs: pathlib.Path) -> Iterator[Guest]:
    """Boots a copy of the root `template`, and leaves its console output and its journal in the folder `logs`."""
    guest = Guest(template.with_name(name), logs / f"{name}-console.log")
    run("cp", "-a", template, guest.root)
    try:
        guest.boot()
        yield guest
    finally:
        guest.shut_down()
        journal = run("journalctl", "--directory", guest.root / "var/log/journal", "--all", "--output=short-iso-precise", code=None)
        (logs / f"{name}-journal.log").write_text(journal.stdout)
