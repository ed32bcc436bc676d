#!/usr/bin/env python3
"""Compares the processor time and the allocated bytes of tasks, workflows and sagas with those of the last release."""

import contextlib
import ctypes
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from statistics import median

import builds
from builds import JARS, JAVAC, PATIENCE_SECONDS, Command, Peer, call, run

PROGRAMS = builds.HERE / "workers"
WORKERS = {"java": ["java"], "python": ["python", "python-async"], "typescript": ["typescript"]}
EXPECTED_CENTS = {"task": 1, "workflow": 6, "exact-task": 1, "exact-workflow": 6, "saga": 5}
FIGURES = ("worker ms", "worker KiB", "peer ms", "peer KiB")
CALLERS = 8
# The optimizing compiler would work for minutes, and its time would count as that of the tasks.
JVM_OPTIONS = "-javaagent:../meter.jar -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms1g -Xmx1g"


@dataclass(frozen=True)
class Meter:
    """A process that answers each line of its input with 'allocated=BYTES;' in its log."""

    process: subprocess.Popen[bytes]
    log: Path

    def read(self) -> tuple[float, float]:
        """Returns the milliseconds of processor time and the allocated KiB since the start."""
        assert self.process.stdin
        offset, end = self.log.stat().st_size, time.monotonic() + PATIENCE_SECONDS
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(b"\n")
        while not (answer := re.search(rb"allocated=(\d+);", self.log.read_bytes()[offset:])):
            if self.process.poll() is not None or time.monotonic() > end:
                sys.exit(f"A process does not report its allocations; see {self.log}")
            time.sleep(0.002)
        clock = ctypes.c_int()
        if error := ctypes.CDLL(None).clock_getcpuclockid(self.process.pid, ctypes.byref(clock)):
            raise OSError(error, os.strerror(error))
        return time.clock_gettime(clock.value) * 1000, int(answer[1]) / 1024


class Side:
    """One of the two builds, with its own peer."""

    def __init__(self, stack: contextlib.ExitStack, checkout: Path, folder: Path) -> None:
        folder.mkdir()
        self.checkout, self.folder = checkout, folder
        self.peer = Peer(stack, checkout, folder, MESH_JAVA_OPTS=JVM_OPTIONS)
        self.meters: list[Meter] = []

    def compile_worker(self, name: str) -> Command:
        if name == "java":
            jars = f"{self.checkout / JARS}/*"
            run([*JAVAC, "-cp", jars, "-d", ".", PROGRAMS / "Worker.java"], self.folder)
            return ["java", *JVM_OPTIONS.split(), "-cp", f"{jars}{os.pathsep}.", "Worker"]
        if name == "typescript":
            builds.compile_typescript(self.checkout, self.folder)
            return ["node", shutil.copy(PROGRAMS / "worker.mjs", self.folder)]
        run(["cc", "-O2", "-shared", "-fPIC", "-o", "meter.so", PROGRAMS / "meter.c"], self.folder)
        return [sys.executable, PROGRAMS / "worker.py", name, self.folder / "meter.so"]

    def start_worker(self, stack: contextlib.ExitStack, name: str) -> None:
        log = self.folder / f"{name}.log"
        worker = builds.running(self.compile_worker(name), self.folder, log, MESH_URL=self.peer.url,
                                PYTHONPATH=str(self.checkout / "runtime/python"))
        self.meters = [Meter(stack.enter_context(worker), log), Meter(self.peer.process, self.peer.log)]

    def take_turn(self, worker: str, load: str, tickets: Iterator[object]) -> tuple[int, list[float]]:
        """Runs a task or workflow for each ticket. Returns their number, and the FIGURES for one of them."""
        before = [it for meter in self.meters for it in meter.read()]
        with ThreadPoolExecutor(CALLERS) as pool:
            count = sum(pool.map(lambda _: self.submit(worker, load, tickets), range(CALLERS)))
        after = [it for meter in self.meters for it in meter.read()]
        return count, [(last - first) / count for first, last in zip(before, after, strict=True)]

    def submit(self, worker: str, load: str, tickets: Iterator[object]) -> int:
        count, task = 0, {"kind": f"{worker}-{load}", "payload": json.dumps({"customer": "Ada", "cents": 0})}
        status, field = ("cancelled", "state") if load == "saga" else ("completed", "result")
        with self.peer.connect() as connection:
            for _ in tickets:
                task_id = call(connection, "POST", "/v1/tasks", task)["id"]
                if load == "saga":
                    call(connection, "POST", f"/v1/tasks/{task_id}/signals/quote?id=1&wait=60s", 0)
                    call(connection, "DELETE", f"/v1/tasks/{task_id}")
                view = call(connection, "GET", f"/v1/tasks/{task_id}?wait=60s")
                if view["status"] != status or cents_in(view[field]) != EXPECTED_CENTS[load]:
                    sys.exit(f"A task lacks the expected result: {view}; see the logs in {self.folder}")
                count += 1
        return count


def cents_in(order: str | dict[str, int]) -> int:
    return int((json.loads(order) if isinstance(order, str) else order)["cents"])


def play_round(sides: list[Side], worker: str, load: str, seconds: float) -> dict[Side, list[float]]:
    """Lets the first side work for a time. The second does as many tasks, so that both stay equally warm."""
    end = time.monotonic() + seconds
    tickets = itertools.takewhile(lambda it: it < CALLERS or time.monotonic() < end, itertools.count())
    count, figures = sides[0].take_turn(worker, load, tickets)
    return {sides[0]: figures, sides[1]: sides[1].take_turn(worker, load, iter(range(count)))[1]}


def measure(sides: list[Side], worker: str, load: str, rounds: int, seconds: float) -> None:
    played = [play_round(sides[::-1] if it % 2 else sides, worker, load, seconds) for it in range(rounds)]
    for at, figure in enumerate(FIGURES):
        old, new = ([it[side][at] for it in played] for side in sides)
        ratios = [build / release for release, build in zip(old, new, strict=True)]
        print(f"{worker:14}{load:16}{figure:12}{median(old):10.2f}{median(new):10.2f}{median(ratios):8.2f}"
              f"  {min(ratios):.2f} to {max(ratios):.2f}", flush=True)


def main() -> None:
    parser = builds.option_parser(__doc__)
    parser.add_argument("--rounds", type=int, default=6, help="the measured turns of each build; default: 6")
    parser.add_argument("--seconds", type=float, default=1.0, help="the length of a turn; default: 1")
    options = parser.parse_args()
    languages = dict.fromkeys(options.language or builds.LANGUAGES)
    if not (options.rounds > 0 and options.seconds > 0):
        parser.error(f"--rounds is {options.rounds} and --seconds is {options.seconds}; both must be above 0")
    if "python" in languages and not shutil.which("cc"):
        parser.error("Python's meter needs 'cc'; install a C compiler, or choose another --language")
    release = options.release or builds.build_release()
    with builds.work_folder() as work, contextlib.ExitStack() as peers:
        print(f"{os.cpu_count()} processors, with a load of {os.getloadavg()[0]:.1f} before the start")
        (work / "manifest").write_text("Premain-Class: Meter\n")
        run([*JAVAC, "-d", ".", PROGRAMS / "Meter.java"], work)
        run(["jar", "-cfm", "meter.jar", "manifest", "Meter.class"], work)
        sides = [Side(peers, release, work / "release"), Side(peers, options.build, work / "build")]
        print(f"{'release':>52}{'build':>10}{'ratio':>8}  spread")
        for number, worker in enumerate(it for language in languages for it in WORKERS[language]):
            warm_up_seconds = options.seconds * (3 if number else 10)  # at first, the peers are cold, too
            with contextlib.ExitStack() as workers:
                for side in sides:
                    side.start_worker(workers, worker)
                for load in EXPECTED_CENTS:
                    play_round(sides, worker, load, warm_up_seconds)
                    measure(sides, worker, load, options.rounds, options.seconds)


if __name__ == "__main__":
    main()
