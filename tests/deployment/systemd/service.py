"""Operates and inspects the packaged server in a guest. The `check_` methods raise AssertionError."""

import datetime
import json
import re
import shlex
import time

from guest import BOOT_ID, Guest
from pyharness.manual import Page
from pyharness.waiting import wait_for

# A healthy server archives every 15 s. A server that waits for a lease needs two such intervals.
_BACKUP_DELAY_S_MAX = 20
_PRIORITY_WARNING = 4
_CAP_NET_BIND_SERVICE = f"{1 << 10:016x}"
_PASSWORD = "--password-file - <<<'a long password'"


def commands_under(page: str, heading: str) -> list[str]:
    commands = [command for block in Page(f"docs/operating/{page}").blocks if block.heading == heading for command in block.commands()]
    assert commands, f"{page} has no commands under the heading '{heading}'"
    return commands


class Service:
    def __init__(self, guest: Guest) -> None:
        self.guest = guest
        self.sent: list[str] = []  # the acknowledged messages that the server must have

    def follow(self, page: str, heading: str, skip: tuple[str, ...] = ()) -> str:
        """Runs a section's commands, except for those in `skip`, and returns the output of the last one."""
        outputs = [self.guest.run(command) for command in commands_under(page, heading) if command not in skip]
        return outputs[-1]

    def add_settings(self, page: str, heading: str) -> None:
        [settings] = Page(f"docs/operating/{page}").texts_under(heading, "toml")
        self.guest.run(f"echo {shlex.quote(settings)} >>/etc/chasqui/chasquid.toml")

    def show(self, name: str) -> str:
        """Returns a property of the unit."""
        return self.guest.run(f"systemctl show --value --property {name} chasquid")

    def wait_until_ready(self) -> None:
        wait_for("the server is ready", lambda: self.guest.run("curl -fs http://127.0.0.1:8080/readyz", code=None))

    def reboot(self) -> None:
        sees_boot_id = bool(self._in_sandbox(f"cat {BOOT_ID} || true"))
        if sees_boot_id:
            self._pass_on_boot_id()
        before = self.guest.run(f"cat {BOOT_ID}")
        self.guest.shut_down()
        self.guest.boot()
        after = self.guest.run(f"cat {BOOT_ID}")
        assert after != before, "the guest has kept its boot ID"
        self.wait_until_ready()
        assert not sees_boot_id or self._in_sandbox(f"cat {BOOT_ID}") == after, "the service does not see the new boot ID"

    def create_users(self) -> None:
        link = self.follow("install.md", "Create the first administrator")
        self._cli("ana", f"reset-password {shlex.quote(link)} {_PASSWORD}")
        self._cli("ana", f"login ana {_PASSWORD}")
        invitation = self._cli("ana", "admin invitation create")
        self._cli("beto", f"register beto --invitation {shlex.quote(invitation)} {_PASSWORD}")

    def check_chat(self) -> None:
        """Sends a message, and reads all messages on a new device, which has no cache."""
        text = f"message {len(self.sent) + 1}"
        self._cli("ana", f"send beto '{text}'")
        self.sent.append(text)
        home = f"reader-{len(self.sent)}"
        self._cli(home, f"login beto {_PASSWORD}")
        events = map(json.loads, self._cli(home, "--json history ana").splitlines())
        self._cli(home, "logout")
        texts = [event["text"] for event in events if event.get("text")]
        assert texts == self.sent, f"the server has {texts} instead of {self.sent}"

    def wait_for_backup(self) -> float:
        """Waits until the backup covers the time of this call, and returns the seconds that this took."""
        began = time.time()

        def is_covered() -> bool:
            histories = json.loads(self.guest.run("chasqui backup list --json --from /var/backups/chasqui"))["histories"]
            points = [history["archived_until"] for history in histories if history.get("archived_until")]
            return any(datetime.datetime.fromisoformat(point).timestamp() > began for point in points)

        wait_for("the backup continues", is_covered, 180)
        return time.time() - began

    def check_backup_is_prompt(self) -> None:
        delay_s = self.wait_for_backup()
        print(f"The backup continued after {delay_s:.0f} s.", flush=True)
        assert delay_s <= _BACKUP_DELAY_S_MAX, f"the backup continued after {delay_s:.0f} s, but the limit is {_BACKUP_DELAY_S_MAX} s"

    def check_journal(self, since: float) -> None:
        """Neither the server nor systemd has warned about the unit since that Unix time."""
        output = self.guest.run(f"journalctl --sync; journalctl --unit chasquid --all --output json --since @{since:.6f}")
        entries = [json.loads(line) for line in output.splitlines()]
        assert any(entry.get("_TRANSPORT") == "stdout" for entry in entries), "the journal has no line from the server"
        warnings = [entry["MESSAGE"] for entry in entries if _is_warning(entry)]
        assert not warnings, "\n  ".join(["the journal has warnings or errors:", *warnings])

    def check_sandbox(self) -> None:
        """Asks the kernel, because systemd silently skips the options that a container does not permit."""
        process = f"/proc/{self.show('MainPID')}"
        status = dict(re.findall(r"^(\w+):\t(\S+)", self.guest.run(f"cat {process}/status"), re.M))
        init_filters = int(self.guest.run("grep Seccomp_filters /proc/1/status").split()[1])
        mounts = {fields[1]: fields[3].split(",") for fields in map(str.split, self.guest.run(f"cat {process}/mounts").splitlines())}

        def is_private(path: str) -> bool:
            return self._in_sandbox(f"stat -c %d:%i {path}") != self.guest.run(f"stat -c %d:%i {path}")

        in_force = {
            "User": status["Uid"] == self.guest.run("id -u chasqui"),
            "UMask": status["Umask"] == "0077",
            "NoNewPrivileges": status["NoNewPrivs"] == "1",
            "CapabilityBoundingSet": status["CapBnd"] == _CAP_NET_BIND_SERVICE,
            "AmbientCapabilities": status["CapAmb"] == _CAP_NET_BIND_SERVICE,
            "seccomp filters": int(status["Seccomp_filters"]) > init_filters,
            "ProtectSystem": "ro" in mounts["/"],
            "ProtectControlGroups": all("ro" in options for path, options in mounts.items() if path.startswith("/sys/fs/cgroup")),
            "ProtectProc": "hidepid=invisible" in mounts["/proc"],
            "ProcSubset": ("subset=pid" in mounts["/proc"]) == (self.show("ProcSubset") == "pid"),
            "ProtectHostname": self.guest.run(f"readlink {process}/ns/uts") != self.guest.run("readlink /proc/1/ns/uts"),
            "ProtectHome": is_private("/root"),
            "PrivateTmp": is_private("/tmp"),
            "PrivateDevices": is_private("/dev"),
        }
        missing = [option for option, holds in in_force.items() if not holds]
        assert not missing, f"these options of the unit are not in force: {', '.join(missing)}"

    def _pass_on_boot_id(self) -> None:
        """Shows the container's boot ID to the service from the next boot on.

        With systemd 252, the new /proc that ProtectProc mounts has the host's ID, which would make a reboot look like a restart.
        The container's own file cannot be mounted a second time, so the service gets a copy.
        """
        (self.guest.root / "etc/tmpfiles.d/boot-id.conf").write_text(f"C /run/boot-id 0444 - - - {BOOT_ID}\n")
        drop_ins = self.guest.root / "etc/systemd/system/chasquid.service.d"
        drop_ins.mkdir(exist_ok=True)
        (drop_ins / "boot-id.conf").write_text(f"[Service]\nBindReadOnlyPaths=/run/boot-id:{BOOT_ID}\n")

    def _cli(self, home: str, arguments: str) -> str:
        return self.guest.run(f"chasqui --home homes/{home} --timeout 120 {arguments}")

    def _in_sandbox(self, command: str) -> str:
        return self.guest.run(f"nsenter --mount --target {self.show('MainPID')} sh -c {shlex.quote(command)}")


def _is_warning(entry: dict[str, str]) -> bool:
    """The journal gives all of the server's lines the same priority, so their own level counts."""
    if entry.get("_TRANSPORT") == "stdout":
        return '"level":"info"' not in entry["MESSAGE"]
    return int(entry["PRIORITY"]) <= _PRIORITY_WARNING
