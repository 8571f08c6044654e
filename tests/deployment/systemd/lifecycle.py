#!/usr/bin/env python3
"""Installs, restarts, reboots, upgrades and restores the packaged server under systemd, with the commands of the manual.

Requires root and the programs from `ci/install-deps nightly`. The journals are kept in build/systemd.
CHASQUI_PACKAGE_ROOT names a root from `ci/debian_root create` to copy instead of creating one.
"""

import argparse
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from guest import booted_copy, create_root
from pyharness import REPOSITORY
from pyharness.waiting import wait_for
from service import Service, commands_under


class Report:
    """Collects failures, so that one fault does not hide the results of later steps."""

    def __init__(self) -> None:
        self.passed = 0
        self.failures: list[str] = []

    @contextlib.contextmanager
    def check(self, name: str) -> Iterator[None]:
        try:
            yield
        except (AssertionError, subprocess.TimeoutExpired) as error:
            self.failures.append(f"{name}: {error}")
            print(f"FAILED: {name}", flush=True)
        else:
            self.passed += 1
            print(f"ok: {name}", flush=True)


def routine_step(service: Service, report: Report, name: str, action: Callable[[], object]) -> None:
    """`action` restarts the server, which must then continue as if nothing had happened."""
    with report.check(name):
        began, invocation = time.time(), service.show("InvocationID")
        action()
        service.wait_until_ready()
        assert service.show("InvocationID") != invocation, "the service has not restarted"
        with report.check(f"{name}: the backup continues promptly"):
            service.check_backup_is_prompt()
        with report.check(f"{name}: the messages survive"):
            service.check_chat()
        with report.check(f"{name}: the sandbox is in force"):
            service.check_sandbox()
        with report.check(f"{name}: the journal is quiet"):
            service.check_journal(began)


def install(service: Service, packages: str) -> None:
    """Runs the manual's `apt install` on that folder of the guest, and sets up two users and a continuous backup."""
    service.guest.run(f"mkdir build; cp -r {packages} build/packages")
    service.follow("install.md", "Install a server", skip=("./dev package",))
    service.wait_until_ready()
    service.create_users()
    service.check_chat()
    service.follow("backup.md", "Take a single backup")
    service.add_settings("backup.md", "Back up continuously")
    service.follow("install.md", "Configure the server")
    service.follow("backup.md", "Back up continuously")
    service.wait_for_backup()
    service.follow("backup.md", "Check the recovery point")


def kill(service: Service) -> None:
    restarts = int(service.show("NRestarts"))
    service.guest.run("systemctl kill --kill-whom main --signal SIGKILL chasquid")
    wait_for("systemd restarts the server", lambda: int(service.show("NRestarts")) > restarts)
    service.wait_until_ready()
    service.check_chat()
    service.wait_for_backup()


def damage_store(service: Service) -> None:
    service.guest.run("systemctl stop chasquid; echo damaged >/var/lib/chasqui/store/FORMAT")
    service.guest.run("systemctl start chasquid", code=1)
    # A unit that is going to restart is `activating` instead, or has counted restarts before it hit the rate limit.
    state = [service.show(name) for name in ("ExecMainStatus", "ActiveState", "NRestarts")]
    assert state == ["74", "failed", "0"], f"the exit code, the state and the number of restarts are {state}"


def restore(service: Service) -> None:
    service.follow("recovery.md", "Restore a standalone server")
    service.check_chat()
    service.wait_for_backup()


def upgrade(service: Service) -> None:
    service.add_settings("upgrades.md", "Upgrade")
    install_packages, *finalize = commands_under("upgrades.md", "Upgrade")
    for command in (install_packages, "chasqui cluster status --wait", *finalize):  # The page has the second command in its prose.
        service.guest.run(command)
    service.guest.run(f"cmp /proc/{service.show('MainPID')}/exe /usr/bin/chasquid")


def new_server(service: Service, report: Report) -> None:
    began = time.time()
    install(service, "new")
    with report.check("installation: the journal is quiet"):
        service.check_journal(began)
    routine_step(service, report, "restart", lambda: service.follow("install.md", "Configure the server"))
    routine_step(service, report, "reboot", service.reboot)
    with report.check("the service comes back after SIGKILL"):
        kill(service)
    with report.check("the service is not restarted after exit code 74"):
        damage_store(service)
    with report.check("a restore brings back all messages"):
        restore(service)


def upgraded_server(service: Service, report: Report) -> None:
    install(service, "old")
    service.follow("backup.md", "Copy the data directory")
    service.check_chat()
    service.wait_for_backup()
    routine_step(service, report, "upgrade", lambda: upgrade(service))
    with report.check("a restore brings back the messages of both versions"):
        service.wait_for_backup()
        restore(service)


def packages_in(folder: str) -> list[pathlib.Path]:
    found = [list(pathlib.Path(folder).glob(f"{name}_*.deb")) for name in ("chasqui-server", "chasqui")]
    if any(len(files) != 1 for files in found):
        raise argparse.ArgumentTypeError(f"{folder} must hold exactly one chasqui-server_*.deb and one chasqui_*.deb")
    return [files[0] for files in found]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("new", type=packages_in, metavar="PACKAGES", help="the folder with the packages to test")
    parser.add_argument("old", type=packages_in, metavar="RELEASED_PACKAGES", help="the folder with the packages to upgrade from")
    arguments = parser.parse_args()
    if os.geteuid() != 0:
        parser.error("creating a container requires root: run this script with sudo")
    if not shutil.which("systemd-nspawn"):
        parser.error("systemd-nspawn is missing: run ci/install-deps nightly")

    folder = REPOSITORY / "build/systemd"
    folder.mkdir(parents=True, exist_ok=True)
    for log in folder.glob("*.log"):
        log.unlink()
    report = Report()
    with tempfile.TemporaryDirectory(dir=folder) as roots:
        template = pathlib.Path(roots, "template")
        create_root(template, {"new": arguments.new, "old": arguments.old})
        for scenario in (new_server, upgraded_server):
            with report.check(f"{scenario.__name__} runs to its end"), booted_copy(template, scenario.__name__, folder) as guest:
                scenario(Service(guest), report)
    for failure in report.failures:
        print(f"\nFAILED: {failure}")
    print(f"systemd: {report.passed} passed, {len(report.failures)} failed")
    return 1 if report.failures else 0


if __name__ == "__main__":
    sys.exit(main())
