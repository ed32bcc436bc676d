"""Replays what released workers have written, as docs/internals/histories.md says, without a peer."""

from __future__ import annotations

import importlib.util
import json
import re
import sys
import unittest
from pathlib import Path
from typing import Any, Callable
from unittest import mock

import internals
import mesh
from recorded_worker import handlers_of, interceptors_of
from test_histories import Json, Values

RECORDINGS = Path(__file__).parents[2] / "conformance/recordings"
EFFECT = re.compile(r"(reply|rejected|heard|aside|announced|undone|unwind|stop|send|note:untag):.*"
                    r"|note:(key|counts|settled)|note:chunk:\d+:.+")
WORDED = re.compile(r"(aside|unwind):.*")  # the effects whose values have the words of an error


def end_of(report: Json) -> Json:
    """Leaves out the words of an error."""
    return {name: name == "error" or it for name, it in report.items() if name != "steps" and it is not False}


def value_of(request: Json) -> Any:
    """Unpacks the additions of a state, because their bytes depend on the build of zlib."""
    value = None if WORDED.fullmatch(request["name"]) else request.get("value")
    return internals._split_additions(value.encode()) if value and request["name"] == "note:key" else value


def effects_of(requests: list[Json]) -> list[tuple[Any, ...]]:
    return [(re.sub(r"chunk:\d+", "chunk", it["name"]), value_of(it), it.get("taskId"),
             *map(it.get("task", {}).get, ("kind", "payload")))
            for it in requests if "task" in it or "timerMillis" in it or EFFECT.fullmatch(it["name"])]


def group_of(kind: str) -> str:
    return next((it for it in ("agent", "model", "exact") if kind.startswith(it)), "")


def with_own_entries(run: Json, written: dict[str, Json]) -> Json:
    """Returns the claim of a run with the entries that today's library has written in place of the release's."""
    steps = [written.get(it["name"]) if it["name"] in run["own"] else it for it in run["claim"].get("steps", [])]
    return {**run["claim"], "steps": [it for it in steps if it]}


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
        name = self.claimed["kind"]
        worker = mesh.Worker(mesh.Client(interceptors=interceptors_of(name)), lease_process=False)  # never starts
        for kind, handler in handlers_of(group_of(name), self.works.append, True):
            if getattr(kind, "name", kind) == name:
                worker.handle(kind)(handler)
        host = internals._LoopHost
        with mock.patch.multiple(host, PATIENCE=host.PATIENCE / (100 if name == "stray" else 1),
                                 GRACE=host.GRACE * (100 if name == "blocked" else 1)):
            end: Json = internals.finish(self, worker._handlers[name])
        internals._finish(self.ask("POST", body=end))
        return end


class Recordings(unittest.TestCase):
    maxDiff = None

    def test_each_history_goes_on_as_in_its_release(self) -> None:
        self.replay_group("")

    @unittest.skipIf(sys.version_info < (3, 10), "exact kinds need Python 3.10")
    def test_histories_of_exact_kinds_go_on(self) -> None:
        self.replay_group("exact")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs Pydantic")
    def test_histories_with_models_go_on(self) -> None:
        self.replay_group("model")

    @unittest.skipUnless(importlib.util.find_spec("agents"), "needs openai-agents")
    def test_histories_of_agents_go_on(self) -> None:
        self.replay_group("agent")

    def replay_group(self, group: str) -> None:
        paths = sorted(RECORDINGS.glob("*/python.json"))
        self.assertTrue(paths, f"{RECORDINGS} has no files")
        for path in paths:
            file = json.loads(path.read_bytes())
            self.assertTrue(file["runs"], path)
            written: dict[str, dict[str, Json]] = {}  # by task and entry
            for number, run in enumerate(file["runs"]):
                if group_of(run["claim"]["kind"]) != group:
                    continue
                with self.subTest(release=path.parent.name, run=number, task=run["claim"]["id"]):
                    sent = self.check(run, run["claim"], file["values"])
                    if "own" in run:
                        own = written.setdefault(run["claim"]["id"], {})
                        if run["own"]:
                            sent = self.check(run, with_own_entries(run, own), file["values"])
                        own.update((it["name"], it) for it in sent)

    def check(self, run: Json, claim: Json, values: dict[str, str]) -> list[Json]:
        """Returns the requests of the replay."""
        replay = Replay(claim, values)
        end = replay.carry_out()
        self.assertEqual(end_of(run["end"]), end_of(end), end.get("error"))
        self.assertEqual(run["works"], replay.works)
        self.assertEqual(effects_of(run["requests"]), effects_of(replay.sent))
        return replay.sent


if __name__ == "__main__":
    unittest.main()
