#!/usr/bin/env python3
"""media [film|cpu|chat|repair|crowd ...]: files as people send them, between real servers and programs on this machine.

  film    2 GiB up and down over a line that breaks 20 times, the server killed with -9 amid the upload
  cpu     what a download costs the server beside nginx, which serves the same file (skipped where there is no nginx)
  chat    how long a message takes while 50 MB a second are fetched from the same server, and without
  repair  three servers: of one all files are deleted, of another each is damaged somewhere
  crowd   the 1,000 members of a group fetch its picture of 5 MiB at once, beside a chat

Prints what it found beside what must hold, and ends with 1 if something does not.
"""

import asyncio
import filecmp
import json
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from measured_server import BIN, Peak, Server, cpu_s
from pyharness.addresses import free_port
from pyharness.processes import spawn
from pyharness.proxy import Proxy
from pyharness.waiting import wait_for

PASSWORD = "a long password"
MIB = 1 << 20

failed = False


def say(what: str, figure: str, must: str = "", holds: bool = True) -> None:
    global failed
    failed = failed or not holds
    print(f"{what:<58} {figure:>14}  {must}{'' if holds else '  <-- does not hold'}", flush=True)


def run(*words: str | pathlib.Path, **more: str) -> str:
    done = subprocess.run([str(word) for word in words], env=os.environ | more, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"media: {' '.join(str(word) for word in words)}: {done.returncode}\n{done.stderr}")
    return done.stdout


def write_random(path: pathlib.Path, size: int) -> pathlib.Path:
    with path.open("wb") as file:
        for _ in range(size // MIB):
            file.write(os.urandom(MIB))
    return path


def token_of(user: str, device: str, secret: str) -> str:
    return f"Authorization: Bearer {user}.{device}.{secret}"


class People:
    """Ana and Beto, who know each other."""

    def __init__(self, folder: pathlib.Path, url: str, ca_file: pathlib.Path | None = None) -> None:
        self.folder = folder
        self.url = url
        self.trust = [] if ca_file is None else ["--ca-file", ca_file]
        password = folder / "password"
        password.write_text(PASSWORD)
        for name in ("ana", "beto"):
            self.do(name, "register", name, "--password-file", password)

    def do(self, who: str, *words: str | pathlib.Path) -> str:
        return run(BIN / "chasqui", "--home", self.folder / who, *self.trust, *words, CHASQUI_SERVER=self.url)

    def send(self, file: pathlib.Path) -> int:
        """From Ana to Beto; the message's number."""
        self.do("ana", "send", "beto", "--file", file, "--timeout", "600")
        return int(json.loads(self.do("ana", "history", "beto", "--json").splitlines()[-1])["seq"])

    def target(self, seq: int) -> str:
        for line in self.do("beto", "history", "ana", "--json").splitlines():
            message = json.loads(line)
            if message["seq"] == seq:
                return f"/v1/files/{message['conversation']}/{seq}/{message['files'][0]['hash']}"
        sys.exit(f"media: message {seq} is not there")

    def token(self) -> str:
        me = json.loads((self.folder / "beto" / "credentials.json").read_text())
        return token_of(me["user"], me["device"], me["secret"])


def film(folder: pathlib.Path) -> None:
    size = 2048 * MIB
    path = write_random(folder / "film.mkv", size)
    server = Server(folder / "server")
    people = People(folder, f"http://127.0.0.1:{server.port()}")
    people.send(write_random(folder / "small.bin", 4 * MIB))
    idle_mib = server.memory_mib()

    def kill_amid(line: Proxy) -> None:
        wait_for("half of the film", lambda: line.counts()["bytes"] > size // 2, 600)
        server.kill()
        server.listen = server.address
        server.launch()

    with Proxy(server.address, reset_every_bytes=size // 21) as line, Peak(server) as peak:
        people.url = f"http://{line.address}"
        killer = threading.Thread(target=kill_amid, args=(line,))
        killer.start()
        began = time.monotonic()
        people.do("ana", "--server", people.url, "send", "beto", "--file", path, "--timeout", "600")
        up_s = time.monotonic() - began
        killer.join()
        breaks_up = line.counts()["resets"]
        began = time.monotonic()
        (folder / "saved").mkdir()
        people.do("beto", "--server", people.url, "save", "ana", "2", "-o", folder / "saved", "--timeout", "600")
        down_s = time.monotonic() - began
        breaks_down = line.counts()["resets"] - breaks_up
    is_right = filecmp.cmp(path, folder / "saved" / "film.mkv", shallow=False)
    say("2 GiB up, one kill -9", f"{up_s:.0f} s", f"{breaks_up} breaks; at least 20", breaks_up >= 20)
    say("2 GiB down", f"{down_s:.0f} s", f"{breaks_down} breaks; at least 20", breaks_down >= 20)
    say("the same bytes", "yes" if is_right else "no", "yes", is_right)
    more = peak.mib - idle_mib
    say("the server's memory above idle", f"{more:.0f} MiB", "at most 64", more <= 64)
    server.stop()


def cpu_s_per_gb(pid: int, url: str, *options: str) -> float:
    before = cpu_s(pid)
    fetched = 0
    while fetched < 4 * 1024 * MIB:
        fetched += int(run("curl", "-s", "-k", "-o", "/dev/null", "-w", "%{size_download}", *options, url))
    return (cpu_s(pid) - before) / (fetched / 1e9)


def cpu(folder: pathlib.Path) -> None:
    if shutil.which("nginx") is None:
        return say("CPU of downloads", "not measured", "it needs nginx: apt install nginx-light")
    path = write_random(folder / "film.bin", 1024 * MIB)
    key, certificate = folder / "key.pem", folder / "certificate.pem"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key, "-out",
        certificate, "-days", "2", "-subj", "/CN=localhost", "-addext", "subjectAltName=IP:127.0.0.1")
    ports = {"plain": free_port(), "TLS": free_port()}
    config = folder / "nginx.conf"
    config.write_text(f"""
daemon off; worker_processes 1; pid {folder}/nginx.pid; error_log stderr; user root;
events {{}}
http {{ access_log off; sendfile on; server {{
  listen 127.0.0.1:{ports["plain"]}; listen 127.0.0.1:{ports["TLS"]} ssl;
  ssl_certificate {certificate}; ssl_certificate_key {key}; root {folder}; }} }}
""")
    nginx = spawn(["nginx", "-c", str(config)], folder / "nginx.log")
    for kind, scheme in (("plain", "http"), ("TLS", "https")):
        tls = "" if kind == "plain" else f'[tls]\ncertificate = "{certificate}"\nkey = "{key}"\n'
        server = Server(folder / kind, tls)
        people = People(folder / kind, f"{scheme}://127.0.0.1:{server.port()}", certificate if tls else None)
        target = people.target(people.send(path))
        ours = cpu_s_per_gb(server.process.pid, people.url + target, "-H", people.token())
        theirs = cpu_s_per_gb(nginx.pid, f"{scheme}://127.0.0.1:{ports[kind]}/film.bin")
        say(f"CPU of a download, {kind}: nginx", f"{theirs:.2f} s/GB")
        say(f"CPU of a download, {kind}: chasquid", f"{ours:.2f} s/GB", "at most twice that", ours <= 2 * theirs)
        server.stop()
    nginx.terminate()
    nginx.wait()


def latency_p99_us(folder: pathlib.Path, beside: Callable[[str], None] | None) -> float:
    folder.mkdir()
    words = [BIN / "bench_latency", "--json", "--messages", "30000", "--rounds", "3", "--folder", folder]
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.PIPE, text=True) as bench:
        if beside is not None:
            wait_for("the server", lambda: any(listen.read_text().strip() for listen in folder.rglob("listen")))
            beside(next(folder.rglob("listen")).read_text().strip())
        out, _ = bench.communicate()
    return float(json.loads(out)["received"]["p99_us"])


def chat(folder: pathlib.Path) -> None:
    alone_us = latency_p99_us(folder / "alone", None)
    path = write_random(folder / "film.bin", 256 * MIB)
    fetches: list[subprocess.Popen[str]] = []

    def fetch(address: str) -> None:
        people = People(folder, f"http://{address.rpartition('/')[2]}")
        target = people.target(people.send(path))
        curl = f"curl -sf --limit-rate 50M -w '%{{speed_download}}\\n' -o /dev/null -H '{people.token()}'"
        words = f"while {curl} '{people.url}{target}'; do :; done"
        fetches.append(subprocess.Popen(["sh", "-c", words], stdout=subprocess.PIPE, text=True))

    beside_us = latency_p99_us(folder / "beside", fetch)
    speeds = [float(line) / 1e6 for each in fetches for line in each.communicate()[0].splitlines()[:-1]]
    speed = statistics.median(speeds) if speeds else 0
    say("99 of 100 messages have arrived after", f"{alone_us:.0f} us")
    say("the same while files are fetched", f"{beside_us:.0f} us", "at most twice that", beside_us <= 2 * alone_us)
    say("which went at", f"{speed:.0f} MB/s", "50, about", speed >= 45)


def fetched(token: str, url: str, size: int) -> bytes:
    """As players do: what breaks off goes on where it stood."""
    got = b""
    for _ in range(200):
        if len(got) >= size:
            break
        words = ["curl", "-sf", "-H", token, "-r", f"{len(got)}-", url]
        more = subprocess.run(words, capture_output=True, check=False).stdout
        got += more
        if not more:
            time.sleep(0.1)
    return got


def repair(folder: pathlib.Path) -> None:
    peers = ", ".join(f'{{node = {node}, address = "127.0.0.1:{free_port()}"}}' for node in (1, 2, 3))

    def start(place: int) -> Server:
        config = f'[node]\nid = {place + 1}\n[cluster]\nid = "media"\nnodes_per_process = 1\npeers = [{peers}]\n'
        return Server(folder / f"server{place + 1}", config)

    servers = [start(place) for place in range(3)]
    urls = [f"http://127.0.0.1:{server.port()}" for server in servers]
    people = People(folder, urls[0])
    # A new cluster takes files once each of its processes has heard that all others know them.
    first = [str(word) for word in [BIN / "chasqui", "--home", folder / "ana", "send", "beto", "--file", folder / "password"]]
    wait_for("files to be taken", lambda: subprocess.run(first, capture_output=True, check=False).returncode == 0)
    sent = {people.send(write_random(folder / f"{i}.bin", 16 * MIB)): folder / f"{i}.bin" for i in range(20)}

    def files_of(place: int) -> list[pathlib.Path]:
        files = (folder / f"server{place + 1}" / "data" / "files").rglob("*")
        return [path for path in files if path.is_file() and path.suffix != ".new"]

    wait_for("all replicas", lambda: all(len(files_of(place)) >= len(sent) for place in range(3)))
    whole = sum(path.stat().st_size for path in files_of(1))
    servers[1].kill()
    for path in files_of(1):
        path.unlink()
    servers[1] = start(1)
    began = time.monotonic()
    wait_for("the files that were deleted", lambda: sum(path.stat().st_size for path in files_of(1)) >= whole, 300, pause_s_max=0.05)
    say("320 MiB were deleted: all there again after", f"{time.monotonic() - began:.1f} s")
    for path in files_of(2):
        with path.open("r+b") as file:
            file.seek(random.randrange(path.stat().st_size))
            file.write(os.urandom(6))
    began = time.monotonic()
    wrong = 0
    targets = {people.target(seq): path for seq, path in sent.items()}
    for target, path in targets.items():
        wrong += fetched(people.token(), urls[2] + target, path.stat().st_size) != path.read_bytes()
    say("20 files were damaged: all fetched there after", f"{time.monotonic() - began:.1f} s")
    say("files that came with a wrong byte", str(wrong), "0", wrong == 0)
    hashes = {target.rpartition("/")[2] for target in targets}

    def is_whole() -> bool:
        pairs = ((path, pathlib.Path(str(path).replace("/server2/", "/server3/"))) for path in files_of(1) if path.stem in hashes)
        return all(other.exists() and filecmp.cmp(path, other, shallow=False) for path, other in pairs)

    wait_for("the files that were damaged", is_whole, pause_s_max=0.05)
    say("and whole on that disk, too, after", f"{time.monotonic() - began:.1f} s")
    for server in servers:
        server.stop()


async def fetch_all(port: int, target: str, tokens: list[str]) -> int:
    """How many were answered whole."""

    async def fetch(token: str) -> bool:
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(f"GET {target} HTTP/1.1\r\nHost: localhost\r\n{token}\r\nConnection: close\r\n\r\n".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        left = next(int(line.split(b":")[1]) for line in head.split(b"\r\n") if line.lower().startswith(b"content-length"))
        while left > 0 and (piece := await reader.read(256 * 1024)):
            left -= len(piece)
        writer.close()
        return head.startswith(b"HTTP/1.1 200") and left == 0

    return sum([got is True for got in await asyncio.gather(*map(fetch, tokens), return_exceptions=True)])


def crowd(folder: pathlib.Path, count: int = 1000) -> None:
    server = Server(folder / "server")
    port = server.port()
    people = People(folder, f"http://127.0.0.1:{port}")
    guests = server.provision(count, "guest")
    group = people.do("ana", "group", "create", "Llamas", "beto", *(guest[0] for guest in guests)).strip()
    people.do("ana", "send", group, "--file", write_random(folder / "picture.jpg", 5 * MIB))
    message = json.loads(people.do("ana", "history", group, "--json").splitlines()[-1])
    target = f"/v1/files/{message['conversation']}/{message['seq']}/{message['files'][0]['hash']}"
    log = folder / "chat"
    words = [str(word) for word in [BIN / "chasqui", "--home", folder / "ana", "chat", "beto"]]
    with log.open("wb") as out, subprocess.Popen(words, stdin=subprocess.PIPE, stdout=out, stderr=out) as talk:
        wait_for("the chat", lambda: b"online" in log.read_bytes())
        idle_mib = server.memory_mib()
        began = time.monotonic()
        with Peak(server) as peak:
            whole = asyncio.run(fetch_all(port, target, [token_of(*guest[1:]) for guest in guests]))
        took_s = time.monotonic() - began
        talk.terminate()
    dropped = log.read_bytes().count(b"-- offline")
    say(f"5 MiB for each of {count:,} at once", f"{took_s:.1f} s", f"{whole} whole; all", whole == count)
    more = peak.mib - idle_mib
    say("the server's memory above idle", f"{more:.0f} MiB", "at most 64", more <= 64)
    say("chats that were interrupted", str(dropped), "0", dropped == 0)
    server.stop()


PARTS = {"film": film, "cpu": cpu, "chat": chat, "repair": repair, "crowd": crowd}


def chosen(words: list[str]) -> Iterator[str]:
    for word in words or PARTS:
        if word not in PARTS:
            sys.exit(__doc__)
        yield word


if __name__ == "__main__":
    for part in list(chosen(sys.argv[1:])):
        with tempfile.TemporaryDirectory(prefix="chasqui-media-") as name:
            PARTS[part](pathlib.Path(name))
    sys.exit(1 if failed else 0)
