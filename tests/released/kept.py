"""What the programs of a released version left behind: the server's store and the homes of people, as NAME.tar.xz."""

import json
import lzma
import pathlib
import tarfile
import time

import world

# Of a process, not of what it stored; a socket cannot be packed anyway.
LEFT_OUT = {"listen", "admin", "lock", "LOCK", "LOG", "socket", "ballast", "BALLAST", "metrics"}
OF_A_RUN = {"homes", "address", "released"}  # names of places that are others each time

# NAME_story.txt creates NAME.tar.xz, which NAME.txt and NAME.VARIANT.txt open. These transcripts are the exceptions.
ARCHIVES = {"story": "kept", "commands": "kept", "frames": "kept", "restored": "backup", "continued": "backup", "usage": None}


def is_story(path: pathlib.Path) -> bool:
    return path.stem == "story" or path.stem.endswith("_story")


def archive_of(path: pathlib.Path) -> pathlib.Path | None:
    """The archive that this transcript creates or opens."""
    name = ARCHIVES.get(path.stem, path.stem.partition(".")[0].removesuffix("_story"))
    return path.with_name(f"{name}.tar.xz") if name else None


def pack(archive: pathlib.Path, people: world.World, folders: list[str]) -> None:
    kept_ms = int(time.time() * 1000)
    names = {name: value for name, value in people.names.items() if name not in OF_A_RUN}
    with lzma.open(archive, "wb", preset=9) as file, tarfile.open(fileobj=file, mode="w") as tar:
        for folder in folders:
            tar.add(people.folder / folder, folder, filter=_plain)
    packed = lzma.decompress(archive.read_bytes())
    for path in (people.folder, archive.parent):
        if bytes(path) in packed:
            raise SystemExit(f"{archive.name} contains the path {path}: send files as /proc/self/cwd/NAME (README.md)")
    text = json.dumps({"kept_ms": kept_ms, "names": names}, indent=1)
    archive.with_name(archive.name.replace(".tar.xz", ".json")).write_text(text + "\n")


def unpack(archive: pathlib.Path, people: world.World, folder: pathlib.Path | None = None) -> int:
    """Returns when it was packed, in ms: what has a later time happened to this copy of it."""
    with tarfile.open(archive) as tar:
        tar.extractall(folder or people.folder)
    said = json.loads(archive.with_name(archive.name.replace(".tar.xz", ".json")).read_text())
    people.names.update(said["names"])
    people.kept_ms = int(said["kept_ms"])
    return people.kept_ms


def _plain(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    name = pathlib.PurePath(entry.name).name
    if name in LEFT_OUT or name.startswith("LOG.old") or not (entry.isdir() or entry.isreg()):
        return None
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry
