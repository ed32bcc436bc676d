"""Draws correct programs of exact kinds, and crashes, cancels and deploys them. The oracle knows only effects.

MESH_SEEDS=FIRST,COUNT draws other programs.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import random
import sys
import unittest
import uuid
from collections import defaultdict
from typing import Any
from unittest import mock

import internals
import mesh
from test_async import Mesh
from test_drawn_values import COUNT, FIRST

ITEMS = ["ada@x.org", "ada_40x.org", "", 7, uuid.UUID(int=7), "größe 1:2", "x" * 70 + "a", "x" * 70 + "b"]
CALLS = ["step", "step", "flaky", "once", "decline", "shuffled", "child", "timer", "sleep", "uuid", "race", "signal",
         "state", "request"]
LOOP_CALLS = ["nap", "limited", "locked", "completed"]


class ExactMesh(Mesh):
    """A mesh at level 4. Timers and children also end during a run, and a cancel may come between two runs."""

    cancels = 0.0

    def claim(self) -> dict[str, Any]:
        return {**super().claim(), "level": 4, "seed": "seed"}

    def store(self, token: int, requests: list[Any]) -> bool:
        with self.lock:
            started = [it[6:] for it in self.history if it.startswith("start:") and it[6:] not in self.history]
            if started and self.random.random() < 0.2:
                event = self.random.choice(started)
                self.history[event] = json.dumps(event) if event.startswith("child") else ""
            if token == self.token and "note:" in self.history and any("value" not in it for it in requests):
                self.history["note:"] = " ".join(it for it in self.history["note:"].split() if it.startswith("start:"))
        return super().store(token, requests)

    def run(self, handler: Any) -> Any:
        with self.lock:
            if "mesh.exact" in self.history and "cancel:" not in self.history and self.random.random() < self.cancels:
                self.history["cancel:"] = "t"
                self.token += 1
                if self.worker:
                    self.worker.cached = None
        return super().run(handler)


class Program:
    """Each item has a branch with some calls. All branches use the same names."""

    def __init__(self, seed: int) -> None:
        self.random = draw = random.Random(seed)
        self.style = draw.choice(["plain", "gather", "wait", "group" if sys.version_info >= (3, 11) else "gather"])
        calls = CALLS if self.style == "plain" else CALLS + LOOP_CALLS * 2
        self.branches = {it: draw.choices(calls, k=draw.randint(1, 4)) for it in draw.sample(ITEMS, draw.randint(1, 4))}
        for branch in self.branches.values() if seed % 2 else ():
            branch.insert(draw.randint(0, len(branch)), "reads")
        self.reads_clock = self.style != "plain"
        self.permits = draw.choice([1, 2])
        self.peer = ExactMesh(crashes=draw.choice([0, 0.15, 0.3]), seed=seed, **({"key:": ""} if seed % 4 else {}))
        self.peer.cancels, self.peer.sticky = draw.choice([0, 0.2]), seed % 5 > 0
        self.peer.draw_keeping(seed)
        self.peer.kind = mesh.Kind("k", retries=0, exact=True, keep_alive=seed % 3 // 2)
        self.tries: dict[Any, list[tuple[str, int]]] = defaultdict(list)  # by call: the key and the number of each
        self.acted_on: list[list[str]] = []  # all that the handler had seen at each effect
        self.faults: list[str] = []
        self.reads: set[str] = set()  # the results of all tries of repeatable steps

    def work(self, task: Any, what: str, whom: Any, seen: list[str]) -> str:
        self.tries[what, whom].append((task.idempotency_key(), task.try_number()))
        self.acted_on.append(seen)
        result = f"{what} for {whom}"
        with self.peer.lock:
            stored = [json.loads(it) for it in self.peer.history.values() if it.startswith('"')]
            if task.token == self.peer.token and result in stored:
                self.faults.append(f"{result} is repeated")
            if task.token == self.peer.token and self.reads.intersection(seen).difference(stored):
                self.faults.append(f"{result} follows a read that is not stored")
        if what == "decline" or (what == "flaky" and task.try_number() < 3):
            raise ValueError(result)
        return result

    def read(self, task: Any, place: str, earlier: list[str]) -> str:
        """Has another result at each try."""
        with self.peer.lock:
            stored = [json.loads(it) for it in self.peer.history.values() if it.startswith('"')]
            is_repeated = any(it.startswith(f"{place} is ") for it in stored)
            if task.token == self.peer.token and (is_repeated or len(set(earlier).difference(stored)) >= 32):
                self.faults.append(f"{place} is repeated, or is too far ahead")
            self.reads.add(result := f"{place} is {len(self.reads)}")
        return result

    async def async_work(self, task: Any, what: str, whom: Any, seen: list[str]) -> str:
        await asyncio.sleep(self.random.choice([0, 0, 0.002]))
        return self.work(task, what, whom, seen)

    async def get(self, outcome: Any) -> Any:
        """Lets a plain handler use the same code, which then never suspends."""
        if isinstance(outcome, mesh.AsyncPending):
            return await outcome
        return outcome.get() if isinstance(outcome, mesh.Pending) else outcome

    def start(self, task: Any, what: str, whom: Any, seen: list[str]) -> Any:
        work = self.work if self.style == "plain" else self.random.choice([self.work, self.async_work])
        return task.start(what, work, task, what, whom, list(seen), id=whom, at_most_once=what == "once",
                          retries=2 if what == "flaky" else None)

    async def step(self, task: Any, what: str, whom: Any, seen: list[str]) -> None:
        try:
            result = await self.get(self.start(task, what, whom, seen))
        except ValueError as error:
            result = str(error) if what == "decline" else "a failure"
        if result != f"{what} for {whom}":
            self.faults.append(f"{what} for {whom} has got {result}")

    async def call(self, task: Any, what: str, whom: str, seen: list[str], gate: Any) -> Any:
        signal = f"s{uuid.uuid5(uuid.NAMESPACE_OID, whom).hex}"
        if what == "shuffled":  # each run has another order
            steps = {it: self.start(task, what, whom + it, seen) for it in self.random.sample("abc", 3)}
            assert await self.get(task.all(map(steps.get, "abc"))) == [f"{what} for {whom}{it}" for it in "abc"]
        elif what == "reads":  # each result names the next step
            got: list[str] = []
            for at in range(40 if whom.endswith("/0") and len(self.branches) == 1 else 3):
                got.append(await self.get(task.start("read", self.read, task, f"{whom}/{at}", list(got),
                                                     id=got[-1] if got else whom, repeatable=True)))
            seen += got
        elif what == "race":
            both = [task.timer(what, 60, id=whom), task.child(what, "k", id=whom)]
            return both.index(task.first(what, both) if self.style == "plain" else await task.first(what, both))
        elif what == "state":
            if "key:" in self.peer.history:
                task.set_key_state(task.key_state(0) + 1)
        elif what == "request":
            await self.get((await self.get(task.request(signal))).reply(whom))
        elif what == "nap":
            await asyncio.sleep(len(whom))
        elif what == "limited":
            await asyncio.wait_for(self.step(task, "flaky", whom, seen), 600)
        elif what == "locked":
            async with gate:
                await self.step(task, what, whom, seen)
        elif what == "completed":
            steps = [self.start(task, what, whom + it, seen) for it in "abc"]
            return [await it for it in asyncio.as_completed(steps, timeout=600)]
        elif wait := {"child": lambda: task.child(what, "k", id=whom), "timer": lambda: task.timer(what, 5, id=whom),
                      "sleep": lambda: task.sleep(1), "uuid": task.uuid,
                      "signal": lambda: task.signal(signal, timeout=60)}.get(what):
            return await self.get(wait())
        else:
            await self.step(task, what, whom, seen)
        return None

    async def branch(self, task: Any, item: Any, seen: list[str], gate: Any = None) -> None:
        try:
            for at, what in enumerate(self.branches[item]):
                try:
                    outcome = await self.call(task, what, f"{item}/{at}", seen, gate)
                except (TimeoutError, asyncio.TimeoutError, mesh.OutcomeUnknown) as error:
                    outcome = type(error).__name__
                seen.append(f"{what} {item} {outcome} {self.reads_clock and asyncio.get_running_loop().time()}")
            await self.step(task, "close", item, seen)
        except (mesh.Cancelled, asyncio.CancelledError):  # a TaskGroup cancels a branch that waits at the gate
            with task.uncancellable():
                await self.step(task, "undo", item, seen)
            raise

    def plain(self, task: mesh.Task) -> list[str]:
        seen: list[str] = []
        for item in self.branches:
            with contextlib.suppress(StopIteration, mesh.Cancelled):
                self.branch(task, item, seen).send(None)
        return seen

    async def concurrent(self, task: mesh.AsyncTask) -> list[str]:
        seen: list[str] = []
        gate = asyncio.Semaphore(self.permits)
        branches = [self.branch(task, it, seen, gate) for it in self.branches]
        if self.style == "gather":
            await asyncio.gather(*branches)
        elif self.style == "wait":
            tasks = list(map(asyncio.ensure_future, branches))
            seen += [str(tasks.index(it)) for it in (await asyncio.wait(tasks))[0]]
            await self.step(task, "last", "all", seen)
        else:
            async with asyncio.TaskGroup() as group:
                for branch in branches:
                    group.create_task(branch)
        return seen

    def handler(self) -> Any:
        return self.plain if self.style == "plain" else self.concurrent


class Case(unittest.TestCase):
    def setUp(self) -> None:
        dead = mock.patch.object(internals._LateResults, "_send")  # a worker that has crashed sends nothing
        dead.start()
        self.addCleanup(dead.stop)

    def check(self, program: Program, end: Any) -> None:
        history = program.peer.history
        if program.peer.worker:
            program.peer.worker.home.kept.close()
        lost = tuple(f"a try of step '{it.split(':')[1]}' was lost" for it in history if it.startswith("lost:"))
        self.assertTrue(not lost or "cancel:" in history)
        warnings = [it for it in history.get("note:warnings", "").splitlines() if not it.startswith(lost)]
        self.assertEqual((None, [], []), (end.get("error"), program.faults, warnings))
        last = json.loads(end["result"]) if end["result"] else max(program.acted_on, key=len)
        for seen in program.acted_on:
            self.assertEqual(last[:len(seen)], seen)
        self.assertEqual(len(program.tries), len({key for tries in program.tries.values() for key, _ in tries}))
        for (what, _), tries in program.tries.items():
            keys, numbers = {key for key, _ in tries}, {number for _, number in tries}
            self.assertEqual((1, set(range(1, len(numbers) + 1))), (len(keys), numbers))
            if what == "once" or not program.peer.crashes:
                self.assertEqual(len(numbers), len(tries))
        for item in program.branches:
            self.assertTrue(("close", item) in program.tries or ("undo", item) in program.tries, item)
        if "cancel:" not in history:
            self.assertNotIn("undo", [what for what, _ in program.tries])
            changes = sum(it.count("state") for it in program.branches.values() if "key:" in history)
            self.assertEqual(changes, int(history.get("note:key", 0)) if "mesh.exact" in history else sum(
                int(it["value"]) for it in end["steps"] if it["name"] == "note:key"))


class NewTasks(Case):
    def test_each_call_has_its_own_outcome_and_each_run_sees_the_same(self) -> None:
        for seed in range(FIRST, FIRST + COUNT // 2):
            with self.subTest(seed=seed):
                program = Program(seed)
                self.check(program, program.peer.finish(program.handler()))
                entries = [it for it in program.peer.history if it != "key:"]
                self.assertEqual("mesh.exact", entries[0])
                self.assertEqual(set(), {"begun:", "mesh.additions", "note:calls"}.intersection(entries))


class OpenTasks(Case):
    def test_a_task_ends_by_its_first_rules_when_its_kind_turns_exact(self) -> None:
        for seed in range(FIRST, FIRST + COUNT // 10):
            with self.subTest(seed=seed):
                program = Program(seed)
                peer, exact = program.peer, program.peer.kind
                for calls in program.branches.values():
                    calls[:] = [it for it in calls if it in CALLS and it != "shuffled"] + ["sleep"]
                program.reads_clock = False
                program.async_work = program.work  # the older rules tell calls apart by their functions, too
                peer.worker, peer.kind, peer.cancels = None, mesh.Kind("k", retries=0, strict=seed % 2 == 0), 0
                while not any("sleep" in it for it in peer.history):
                    peer.run(program.handler())
                peer.kind = exact
                self.check(program, peer.finish(program.handler()))
                self.assertEqual([], [it for it in peer.history if it == "mesh.exact" or "~" in it.split("~turn")[0]])


if __name__ == "__main__":
    unittest.main()
