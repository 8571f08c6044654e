"""Runs container commands as local processes: in the image's file system, read-only, each host with its own address.

It must run in the namespaces and the temporary directory that `check` creates. A shared /etc/hosts takes the place of DNS.
"""

import functools
import http.client
import itertools
import pathlib
import re
import shlex
import shutil
import subprocess
import urllib.request

from pyharness import REPOSITORY, waiting
from pyharness.processes import spawn

NETWORK = "172.29.74"
CLIENT_ADDRESS = f"{NETWORK}.1"

wait_for = functools.partial(waiting.wait_for, seconds=180)


def run(*command, fails=False, stdin=""):
    """Returns stdout, or stderr of a command that must fail."""
    result = subprocess.run(list(map(str, command)), input=stdin, capture_output=True, text=True, timeout=400)
    assert (result.returncode != 0) == fails, f"{command} exited with {result.returncode}:\n{result.stdout}{result.stderr}"
    return result.stderr if fails else result.stdout


def succeeds(*command):
    return subprocess.run(command, capture_output=True, timeout=120).returncode == 0


def start(name, *command):
    return spawn(command, pathlib.Path(f"{name}.log"))


def responds(url):
    try:
        urllib.request.urlopen(url, timeout=5).close()
        return True
    except (OSError, http.client.HTTPException):
        return False


def image_setting(instruction):
    return re.search(f"^{instruction} (.*)", (REPOSITORY / "Dockerfile").read_text(), re.M)[1]


class Sandbox:
    def __init__(self, bin_dir):
        self.root = pathlib.Path("rootfs")
        self.hosts = {"localhost": "127.0.0.1"}
        self.addresses = (f"{NETWORK}.{n}" for n in itertools.count(129))
        run(REPOSITORY / "packaging/container/assemble_root", bin_dir, self.root)
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("ip", "-batch", "-", stdin=f"link add lan up type bridge\naddress add {CLIENT_ADDRESS}/24 dev lan\n")
        self.publish_names()
        run("mount", "--bind", self.root / "etc/hosts", "/etc/hosts")

    def publish_names(self):
        (self.root / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in self.hosts.items()))

    def add_host(self, name, address=None):
        """Returns an unused address. As with a deleted pod, the host's previous address silently stops responding."""
        if name in self.hosts:
            run("ip", "link", "delete", self.hosts[name])
        address = self.hosts[name] = address or next(self.addresses)
        run("ip", "netns", "add", address)
        run("ip", "link", "add", address, "up", "master", "lan", "type", "veth", "peer", "name", "eth0", "netns", address)
        run("ip", "-n", address, "-batch", "-", stdin=f"link set lo up\nlink set eth0 up\naddress add {address}/24 dev eth0\n")
        self.publish_names()
        return address

    def container(self, address, user, environment, mounts):
        """Returns the prefix that runs a command in the container. A mount is (source, target, is_read_only)."""
        steps = [["mount", "--bind", "-o", "ro", self.root, self.root]]
        for source, target, is_read_only in mounts + [(path, path, False) for path in ("/proc", "/dev/null", "/dev/urandom")]:
            point = self.root / target.lstrip("/")
            point.parent.mkdir(parents=True, exist_ok=True)
            if pathlib.Path(source).is_dir():
                point.mkdir(exist_ok=True)
            else:
                point.touch()
            steps.append(["mount", "--bind", "-o", "ro" if is_read_only else "rw", source, point])
        script = "".join(shlex.join(map(str, step)) + "\n" for step in steps) + 'exec "$@"'
        variables = image_setting("ENV").split() + [f"{name}={value}" for name, value in environment.items()]
        return ["nsenter", f"--net=/run/netns/{address}", "unshare", "--mount", "sh", "-ec", script, "sh",
                "env", "-i", *variables, shutil.which("chroot"), f"--userspec={user}", "--groups=", self.root]
