"""SDK steps: sdk$ PROGRAM.ts ACTION [NODE_FLAG...]

Compiles the program against the type declarations of an SDK package, then runs `PROGRAM ACTION STORE SERVER_URL`.
The variable SQLITE_PROCESS names a script with which the program can run SQL, because Node.js 20 has no SQLite.
"""

import json
import os
import pathlib
import shutil
import subprocess

WEB = pathlib.Path(__file__).resolve().parents[2] / "web"
CURRENT = WEB / "sdk"
RUN_S_MAX = 90


def run(package: pathlib.Path, folder: pathlib.Path, address: str, arguments: list[str]) -> list[str]:
    source, action, *node_flags = arguments
    project, store, url = folder / f"project_{pathlib.Path(source).stem}", folder / "bot", f"http://{address}"
    if not project.exists():
        _compile(package, pathlib.Path(source), project)
    login = store / "login.json"
    if login.exists():  # the server has another port in each run
        login.write_text(json.dumps(json.loads(login.read_text()) | {"servers": [url]}, separators=(",", ":")) + "\n")
    command = ["node", *node_flags, str(project / "program.mjs"), action, str(store), url]
    environment = os.environ | {"SQLITE_PROCESS": str(CURRENT / "tests/sqlite_process.py")}
    result = subprocess.run(command, env=environment, stdout=subprocess.PIPE, encoding="utf-8", timeout=RUN_S_MAX, check=False)
    return result.stdout.splitlines() + ([f"exit {result.returncode}"] if result.returncode else [])


def _compile(package: pathlib.Path, source: pathlib.Path, project: pathlib.Path) -> None:
    if not (package / "dist/src/index.js").exists():
        raise SystemExit(f"the SDK in {package} is not built: run ./dev build web")
    modules = project / "node_modules"
    (modules / "@chasqui").mkdir(parents=True)
    (modules / "@chasqui/client").symlink_to(package.resolve())
    for name in ("@types", "ws"):
        (modules / name).symlink_to(WEB / "node_modules" / name)
    shutil.copy(source, project / "program.mts")
    flags = ["--strict", "--skipLibCheck", "--target", "ES2022", "--module", "NodeNext", "--types", "node"]
    command = [str(WEB / "node_modules/.bin/tsc"), *flags, "program.mts"]
    subprocess.run(command, cwd=project, timeout=RUN_S_MAX, check=True)
