"""The two builds that are compared, and the processes that both comparisons start."""

import argparse
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

RELEASE = "2161f865"  # 0.6
LANGUAGES = ("java", "python", "typescript")
HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TARGET = ROOT / "target/compare"
JARS = "runtime/cli/target/lib"
JAVAC = ("javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-proc:none", "-parameters", "-g", "-nowarn")
PATIENCE_SECONDS = 180

Command = Sequence[str | Path]


def option_parser(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--release", type=built_checkout, metavar="FOLDER",
                        help=f"a built checkout of the release; default: builds {RELEASE} once")
    parser.add_argument("--build", type=built_checkout, metavar="FOLDER", default=str(ROOT),
                        help="the built checkout to judge; default: this one")
    parser.add_argument("--language", choices=LANGUAGES, action="append", help="may be repeated; default: all")
    return parser


def built_checkout(folder: str) -> Path:
    if len(list(Path(folder, JARS).glob("mesh-client-*.jar"))) != 1:
        raise argparse.ArgumentTypeError(
            f"'{folder}' has no build, or those of two versions; run 'mvn -B -DskipTests clean package' there")
    return Path(folder).resolve()


def build_release() -> Path:
    checkout = TARGET / RELEASE
    if not (checkout / "built").exists():
        print(f"Building the release in {checkout}", flush=True)
        shutil.rmtree(checkout, ignore_errors=True)
        checkout.mkdir(parents=True)
        run(["git", "archive", f"--output={checkout}/sources.tar", RELEASE], ROOT,
            "Fetch the whole history, or name a checkout with --release.")
        run(["tar", "-xf", "sources.tar"], checkout)
        run("mvn -B -q -DskipTests -Dmesh.quick package -pl :mesh-testkit -am".split(), checkout)
        (checkout / "built").touch()
    return checkout


@contextlib.contextmanager
def work_folder() -> Iterator[Path]:
    """Yields a new folder, which stays only after a failure."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that peers and workers are stopped
    TARGET.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix="run-", dir=TARGET))
    print(f"The logs are in {folder}", flush=True)
    yield folder
    shutil.rmtree(folder)


def environment(**more: str) -> dict[str, str]:
    """Returns the variables of a child. The caller's mesh, token, seeds and MESH_COMPAT do not reach it."""
    inherited = {name: it for name, it in os.environ.items() if not re.match("MESH_(?!TEST_)|SEED", name)}
    return {**inherited, "MESH_SKIP_BUILD": "1", "MESH_SKIP_ARCHIVE": "1", "PYTHONDONTWRITEBYTECODE": "1", **more}


def run(command: Command, folder: Path, remedy: str = "") -> None:
    done = subprocess.run(command, cwd=folder, env=environment(), stdin=subprocess.DEVNULL, capture_output=True,
                          text=True)
    if done.returncode:
        sys.exit(f"{done.stdout}{done.stderr}{command[0]} has failed in {folder}. {remedy}")


@contextlib.contextmanager
def running(command: Command, folder: Path, log: Path, **variables: str) -> Iterator[subprocess.Popen[bytes]]:
    """Yields a process, and then kills it with its children."""
    with log.open("ab") as out, subprocess.Popen(command, cwd=folder, env=environment(**variables), bufsize=0,
                                                 stdin=subprocess.PIPE, stdout=out, stderr=out,
                                                 start_new_session=True) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


def compile_typescript(checkout: Path, package: Path) -> None:
    """Compiles a checkout's library in another folder, because its own 'dist' may be missing or out of date."""
    tools = ROOT / "runtime/typescript/node_modules"
    if not tools.exists():
        sys.exit(f"{tools} is missing; run 'npm install' beside it")
    shutil.rmtree(package / "src", ignore_errors=True)
    shutil.copytree(checkout / "runtime/typescript/src", package / "src")
    for name in ("package.json", "tsconfig.json"):
        shutil.copy(checkout / "runtime/typescript" / name, package)
    (package / "node_modules").symlink_to(tools)
    # Without verbatimModuleSyntax, tsc drops the imports that only the tests of internals have used.
    run([tools / ".bin/tsc", "--noCheck", "--declaration", "false", "--verbatimModuleSyntax", "false"], package)


class Peer:
    """A mesh of one peer on free ports, which runs until the stack is closed."""

    def __init__(self, stack: contextlib.ExitStack, checkout: Path, folder: Path, **variables: str) -> None:
        with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
            self.port, remoting = first.getsockname()[1], second.getsockname()[1]
        self.url, self.log = f"http://127.0.0.1:{self.port}", folder / "peer.log"
        command: Command = [checkout / "runtime/bin/mesh", "up", "--name=peer", f"--data={folder / 'data'}",
                            f"--port={remoting}", f"--http={self.port}"]
        self.process = stack.enter_context(running(command, folder, self.log, **variables))
        end = time.monotonic() + PATIENCE_SECONDS
        while not self.is_ready():
            if self.process.poll() is not None or time.monotonic() > end:
                sys.exit(f"The peer has not become ready; see {self.log}")
            time.sleep(0.2)

    def connect(self) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS))

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError), self.connect() as connection:
            return bool(call(connection, "GET", "/v1/ready") and call(connection, "GET", "/v1/upgrade")["level"] > 1)
        return False


def call(connection: http.client.HTTPConnection, method: str, path: str, body: object = None) -> Any:
    connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
    answer = connection.getresponse()
    if answer.status >= 300:
        raise OSError(f"{method} {path} is answered with {answer.status}: {answer.read()!r}")
    return json.load(answer)
