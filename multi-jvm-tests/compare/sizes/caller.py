"""Plays one file of sizes at the peer in MESH_URL, and writes all that a user sees to the file in RESULTS.

The arguments are the file's name, and the command of a worker that interprets the programs.
"""

import json
import os
import subprocess
import sys
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bounds import BOUNDS, Bound, Statement, draw_programs

import mesh

FILE = sys.argv[1]
LANGUAGE, _, MODE, GROUP = FILE.split("/")
KIND = FILE.replace("/", "-")
EFFECTS = Path(os.environ["RESULTS"]).with_suffix(".effects")
ENDS = ("completed", "failed", "cancelled")
PATIENCE_SECONDS = 600


def summary(texts: list[str]) -> str:
    return f"{len(texts)} with the checksum {zlib.crc32(' '.join(texts).encode())}"


class Caller:
    """The client of one program. It acts only while the handler waits for it, so no outcome depends on speed."""

    def __init__(self, client: mesh.Client, worker: subprocess.Popen[bytes], name: str) -> None:
        self.client, self.worker = client, worker
        self.number = zlib.crc32(name.encode())
        self.id = f"{KIND}-{self.number}"
        self.sent = 0
        self.seen: list[str] = []

    def play(self, program: list[Statement]) -> str:
        """Returns the status with which the task has ended."""
        kind = f"{KIND}-async" if LANGUAGE == "python" and self.number % 2 else KIND
        self.seen.append(f"{kind}: " + ", ".join("{verb} {count} x {bytes}".format_map(it) for it in program))
        self.client.submit(kind, {"statements": program, "seen": [], "carried": ""}, id=self.id)
        for it in program:
            if it["verb"] in ("queue", "resend", "names", "cancel") and self.wait(it["name"])["status"] not in ENDS:
                self.act(it)
        view = self.wait()
        if view["status"] == "cancelled":
            self.await_children()
        self.observe(view)
        return str(view["status"])

    def wait(self, statement: str = "", task_id: str = "") -> mesh.Json:
        """Returns the task once it has ended, or stands at a statement."""
        end, pause = time.monotonic() + PATIENCE_SECONDS, 0.01
        while self.worker.poll() is None and time.monotonic() < end:
            view = self.client.get(task_id or self.id)
            if view["status"] in ENDS or view.get("tags", {}).get("at") == statement:
                return view
            time.sleep(pause := min(1.5 * pause, 1))
        raise TimeoutError(f"{task_id or self.id} has not reached {statement or 'its end'}")

    def act(self, statement: Statement) -> None:
        verb, count = statement["verb"], statement["count"]
        if verb == "cancel":
            return self.client.cancel(self.id)
        self.sent += 0 if verb == "resend" else count
        try:
            for number in range(self.sent - count, self.sent):
                self.client.signal(self.id, f"other{number}" if verb == "names" else "item",
                                   str(number).ljust(statement["bytes"] - 2, "."), id=str(number))
            self.client.signal(self.id, "go", "", id=statement["name"])
        except mesh.MeshError as error:
            self.seen.append(f"refused after {number} signals: {error}")
            self.client.cancel(self.id)

    def await_children(self) -> None:
        children = self.client.tasks(kind=f"{KIND}-unserved", idPrefix=f"{self.id}:")
        self.seen.append(f"attached children: {summary([self.wait(task_id=it['id'])['status'] for it in children])}")

    def observe(self, view: mesh.Json) -> None:
        self.seen += [f"{it}: {view.get(it)}" for it in ("status", "error", "warnings", "unreadCount")]
        if view["status"] == "completed":
            self.seen += self.client.result(self.id)
        if view["status"] != "failed":  # a failure cuts parallel steps off at any point
            effects = [it for it in EFFECTS.read_text().splitlines() if it.startswith(f"{self.id} ")]
            events = self.client.stream(self.id, timeout=PATIENCE_SECONDS)
            self.seen += [f"effects: {summary(sorted(effects))}",
                          f"undos: {summary([it for it in effects if it.endswith('-back')])}",
                          f"chunks: {summary([it.text for it in events if it.type == 'chunk'])}",
                          f"state: {len(self.client.state(self.id) or '')} characters"]


def main() -> None:
    def play(bound: Bound, name: str, program: list[Statement]) -> dict[str, str]:
        caller = Caller(client, worker, name)
        is_broken = caller.play(program) == "failed" and not bound.may_fail  # two such failures would look alike
        return {"name": f"{FILE} > {name}", "status": "broken" if is_broken else "passed",
                "detail": "\n".join(caller.seen)}

    with EFFECTS.open("a") as effects, open(os.environ["RESULTS"], "a") as out, ThreadPoolExecutor(8) as pool:
        client, worker = mesh.Client(), subprocess.Popen([*sys.argv[2:], KIND, MODE], stdout=effects)
        for played in [pool.submit(play, bound, *it) for bound in BOUNDS[GROUP] for it in draw_programs(bound, MODE)]:
            print(json.dumps(played.result()), file=out, flush=True)


if __name__ == "__main__":
    main()  # the worker ends with this group of processes
