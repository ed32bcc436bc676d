"""Replays what released workers have written, as docs/histories.md says, without a peer."""

from __future__ import annotations

import json
import re
import unittest
from pathlib import Path
from typing import Any, Callable

import internals
import mesh
from recorded_workflows import Workflows
from test_histories import Json, Values

RECORDINGS = Path(__file__).parents[2] / "recordings"


def end_of(report: Json) -> Json:
    """Leaves out the words of an error."""
    return {name: name == "error" or it for name, it in report.items() if name != "steps" and it is not False}


def effects_of(requests: list[Json]) -> list[tuple[Any, ...]]:
    return [(re.sub(r"chunk:\d+", "chunk", it["name"]), it.get("value"),
             *map(it.get("task", {}).get, ("kind", "payload")))
            for it in requests
            if "task" in it or "timerMillis" in it or re.fullmatch(r"reply:.*|note:key|note:chunk:\d+:.+", it["name"])]


class Replay(internals._Run):
    """One run on a mesh in memory, in which nothing else happens."""

    def __init__(self, claim: Json, values: dict[str, str]) -> None:
        client = Values(values, [])
        super().__init__(client, claim, internals._LeaseKeeper(client, 1, False), 0)
        self.works: list[str] = []
        self.sent: list[Json] = []

    async def ask(self, method: str, query: str = "", body: Json | None = None) -> Json:
        self.sent += body.get("steps", []) if body else []
        return {}

    def spawn(self, work: Callable[[], None]) -> None:
        work()

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Lets nothing leave by itself."""

    def carry_out(self) -> Json:
        """Returns the last report."""
        worker = mesh.Worker(self.client, lease_process=False)
        for kind, handler in Workflows(self.works.append, True).handlers():
            worker.handle(kind)(handler)
        end: Json = internals.finish(self, worker._handlers[self.claimed["kind"]])
        internals._finish(self.ask("POST", body=end))
        return end


class Recordings(unittest.TestCase):
    maxDiff = None

    def test_each_history_goes_on_as_in_its_release(self) -> None:
        paths = sorted(RECORDINGS.glob("*/python.json"))
        self.assertTrue(paths, f"{RECORDINGS} has no files")
        for path in paths:
            file = json.loads(path.read_bytes())
            self.assertTrue(file["runs"], path)
            for number, run in enumerate(file["runs"]):
                with self.subTest(release=path.parent.name, run=number, task=run["claim"]["id"]):
                    replay = Replay(run["claim"], file["values"])
                    end = replay.carry_out()
                    self.assertEqual(end_of(run["end"]), end_of(end), end.get("error"))
                    self.assertEqual(run["works"], replay.works)
                    self.assertEqual(effects_of(run["requests"]), effects_of(replay.sent))


if __name__ == "__main__":
    unittest.main()
