"""Remembers which files have passed a linter. A key covers the file, what it includes or imports, and the linter."""

import functools
import hashlib
import os
import pathlib
import re
import subprocess

SETTINGS = {"clang-tidy-19": {".clang-tidy", "ci/lint"}, "/usr/bin/mypy": {"ci/mypy.ini"}}  # besides the command
INCLUDE = re.compile(r'^(?:#include|import) "(.+)"', re.MULTILINE)  # in C++ and in Protobuf
PYTHON_IMPORT = re.compile(r"^(?:from|import) ([\w.]+)", re.MULTILINE)


@functools.cache
def version_of(program: str) -> str:
    return subprocess.check_output([program, "--version"], text=True)


class Cache:
    """Like ccache, it is shared by all clones. It holds one empty file for each key, and may be deleted at any time."""

    def __init__(self, root: pathlib.Path) -> None:
        self.root = root
        self.folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "chasqui/lint"
        self.files: dict[str, tuple[str, list[str]]] = {}

    def read(self, path: str) -> tuple[str, list[str]]:
        """Returns the file's hash, and the files of this repository that it refers to."""
        if path not in self.files:
            text = (self.root / path).read_text()
            names = [re.sub(r"\.pb\.h$", ".proto", name) for name in INCLUDE.findall(text)]
            modules = [module.lstrip(".").replace(".", "/") or "__init__" for module in PYTHON_IMPORT.findall(text)]
            names += [os.path.join(os.path.dirname(path), f"{module}.py") for module in modules]
            self.files[path] = hashlib.sha256(text.encode()).hexdigest(), [name for name in names if (self.root / name).is_file()]
        return self.files[path]

    def key(self, command: list[str], path: str) -> str:
        reached, pending = set(SETTINGS.get(command[0], ())), [path]
        while pending:
            if (name := pending.pop()) not in reached:
                reached.add(name)
                pending += self.read(name)[1]
        parts = [version_of(command[0]), *command, path, *(f"{name} {self.read(name)[0]}" for name in sorted(reached))]
        return hashlib.sha256("\n".join(parts).replace(str(self.root), "").encode()).hexdigest()

    def has(self, key: str) -> bool:
        return (self.folder / key).exists()

    def add(self, keys: list[str]) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        for key in keys:
            (self.folder / key).touch()
