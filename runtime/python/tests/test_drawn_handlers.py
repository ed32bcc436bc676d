"""Draws concurrent handlers, varies their lookups between runs, and crashes them. The oracle knows only effects.

MESH_SEEDS=FIRST,COUNT draws other programs, half as many as COUNT.
"""

from __future__ import annotations

import asyncio
import contextvars
import itertools
import json
import logging
import random
import sys
import types
import unittest
from collections import Counter
from typing import Any
from unittest import mock

import internals
import mesh
from test_async import Mesh
from test_drawn_values import COUNT, FIRST

user: contextvars.ContextVar[str] = contextvars.ContextVar("user", default="nobody")
subject: contextvars.ContextVar[str] = contextvars.ContextVar("subject")


class Program:
    """Each user has a branch with some calls. All branches use the same names."""

    def __init__(self, seed: int) -> None:
        self.random = draw = random.Random(seed)
        self.style = draw.choice(["plain", "gather", "wait", "group" if sys.version_info >= (3, 11) else "gather"])
        calls = ["token", "token", "thread", "pay", "decline", "lookup", "lookup", "sleep", "limited", "both"]
        calls += ["unnamed"] * (seed % 5 == 0) + ["hosted", "hosted", "signed"] * (seed % 3 == 0) + ["record"]
        self.host = ""  # differs between runs
        self.branches = {name: draw.choices(calls, k=draw.randint(1, 4)) for name in "abcd"[:draw.randint(2, 4)]}
        if seed % 6 == 0:  # a series of equal calls that takes several runs
            self.branches["a"] += ["hosted", "sleep"] * 3
        self.permits = draw.choice([1, 2, 9])
        self.peer = Mesh(crashes=draw.choice([0, 0.15, 0.3]), seed=seed)
        self.peer.kind = mesh.Kind("k", retries=0)
        self.peer.draw_keeping(seed // 3)
        self.effects: list[tuple[str, str, str]] = []  # what, for whom, and in whose context
        self.orders: list[list[str]] = []  # the ends of calls that the handler had seen at each effect

    def work(self, what: str, whom: str, order: list[str]) -> str:
        self.effects.append((what, whom, user.get()))
        self.orders.append(order)
        if what == "decline":
            raise ValueError(whom)
        return whom

    async def async_work(self, *args: Any) -> str:
        await asyncio.sleep(self.random.choice([0, 0.001, 0.003]))
        return self.work(*args)

    def step(self, task: Any, what: str, whom: str, order: list[str]) -> Any:
        if what == "hosted":  # all such calls of a run have equal arguments
            subject.set(whom)
            return task.start(what, lambda _: self.work(what, subject.get(), []), self.host)
        if what == "signed":
            return task.start(what, lambda it, _: self.work(what, it, []), whom, self.host)
        if what == "record":
            return task.start(what, lambda it: self.work(what, it["whom"], []), {"whom": whom})
        work = self.work if what == "thread" or self.style == "plain" else self.async_work
        return task.start(what, work, what, whom, list(order), at_most_once=what == "pay",
                          final_failure=what == "decline")

    async def call(self, task: mesh.AsyncTask, what: str, whom: str, order: list[str]) -> str:
        if what == "limited":
            return await asyncio.wait_for(self.step(task, what, whom, order), 600)
        if what == "both":
            return (await task.all([self.step(task, it, whom, order) for it in ("left", "right")]))[0]
        if what == "sleep":
            return await task.sleep(1) or whom
        if what == "unnamed":
            hidden = types.SimpleNamespace(whom=whom)
            return await task.step(what, lambda: self.work(what, hidden.whom, []))
        return await self.step(task, what, whom, order)

    async def handler(self, task: mesh.AsyncTask) -> Any:
        async def branch(name: str) -> None:
            user.set(name)
            async with limiter:
                for at, what in enumerate(self.branches[name]):
                    if what == "lookup":
                        await asyncio.sleep(self.random.choice([0.0001, 0.001, 0.003]))
                        continue
                    try:
                        seen[f"{name}{at}"] = await self.call(task, what, f"{name}{at}", order)
                    except (ValueError, mesh.OutcomeUnknown) as error:
                        seen[f"{name}{at}"] = str(error) if isinstance(error, ValueError) else "unknown"
                    order.append(f"{name}{at}")

        self.host = self.random.choice("xyz")
        seen: dict[str, str] = {}
        order: list[str] = []
        limiter = asyncio.Semaphore(self.permits)
        if self.style == "group":
            async with asyncio.TaskGroup() as group:
                for name in self.branches:
                    group.create_task(branch(name))
        elif self.style == "wait":
            await asyncio.wait([asyncio.ensure_future(branch(it)) for it in self.branches])
        else:
            await asyncio.gather(*map(branch, self.branches))
        await task.signal("end")
        return [seen, order]

    def plain(self, task: mesh.Task) -> Any:
        """Starts its steps in the order in which its lookups have ended, which is another one in each run."""
        started, seen = {}, {}
        self.host, names = self.random.choice("xyz"), list(self.branches)
        if not any(it in ("hosted", "signed") for calls in self.branches.values() for it in calls):
            self.random.shuffle(names)  # only their order tells such calls apart
        for name in names:
            user.set(name)
            for at, what in enumerate(self.branches[name]):
                if what != "lookup":
                    started[f"{name}{at}"] = self.step(task, what, f"{name}{at}", [])
        for whom in sorted(started):
            try:
                seen[whom] = started[whom].get()
            except (ValueError, mesh.OutcomeUnknown) as error:
                seen[whom] = str(error) if isinstance(error, ValueError) else "unknown"
        task.signal("end")
        return [seen, []]


class Loop:
    """A loop without waits that gives its step the next host of a ring, which goes on turning between runs."""

    def __init__(self, seed: int) -> None:
        draw = random.Random(seed)
        self.hosts, self.length = itertools.cycle("uvwxyz"[:draw.randint(2, 6)]), draw.randint(2, 5)
        self.form, self.sleeps = draw.choice([str, list]), draw.randint(1, 3)
        self.peer = Mesh(crashes=draw.choice([0, 0, 0.2]), seed=seed)
        self.peer.kind = mesh.Kind("k", retries=0)
        self.peer.draw_keeping(seed)
        self.numbers = itertools.count()

    def send(self, host: Any) -> int:
        return next(self.numbers)

    def handler(self, task: mesh.Task) -> list[int]:
        sent = [task.step("send", self.send, self.form(next(self.hosts))) for _ in range(self.length)]
        for _ in range(self.sleeps):
            task.sleep(1)
        return sent


class DrawnLoops(unittest.TestCase):
    def test_a_finished_series_without_a_loose_use_never_stops_as_a_swap(self) -> None:
        for seed in range(FIRST, FIRST + COUNT // 2):
            with self.subTest(seed=seed):
                loop = Loop(seed)
                end = loop.peer.finish(loop.handler)
                if "error" in end:
                    self.assertRegex(end["error"], "come in another order|has left out")
                    if "*" not in loop.peer.history["note:calls"]:  # a loose use may hide a swap
                        self.assertNotIn(f"send.{loop.length}", loop.peer.history)
                else:
                    self.assertEqual(loop.length, len(set(json.loads(end["result"]))))


class Shipments(Mesh):
    """A child's result is its payload. The loop awaits its children one by one, in another order in most runs."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed=seed, crashes=0.2 * (seed % 3 == 0))
        self.kind = mesh.Kind("k", retries=0)
        self.payloads: dict[str, str] = {}
        self.items = list("abcde"[:self.random.randint(2, 5)])
        self.order, self.has_steps = self.random.sample(self.items, len(self.items)), seed % 2 == 0

    def store(self, token: int, requests: list[Any]) -> bool:
        before, is_stored = set(self.history), super().store(token, requests)
        for it in requests:
            if "task" in it and "start:" + it["name"] in self.history.keys() - before:
                self.payloads[it["name"]] = it["task"]["payload"]
        return is_stored

    def run(self, handler: Any) -> Any:
        end = super().run(handler)
        for name in [it for it in self.history if it.startswith("child:")]:
            self.history[name] = self.payloads[name]
        return end

    def handler(self, task: mesh.Task) -> list[str]:
        got = {}
        for item in self.random.choice([self.order, *[self.random.sample(self.items, len(self.items))] * 2]):
            got[item] = task.child("ship", "k", item).get()
            if self.has_steps and task.step("log", str, item) != item:
                got[item] = "another log"
        return [got[it] for it in self.items]


class DrawnShuffles(unittest.TestCase):
    def test_a_loop_that_awaits_its_children_one_by_one_never_gives_a_call_the_result_of_another(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        completed = 0
        for seed in range(FIRST, FIRST + COUNT):
            loop = Shipments(seed)
            ends = (loop.run(loop.handler) for _ in range(30))
            if end := next((it for it in ends if it and not it.get("wrongVersion")), None):
                self.assertEqual(loop.items, json.loads(end.get("result", "null")), f"seed {seed}: {end}")
                completed += 1
        self.assertGreater(completed, COUNT // 4)


class DrawnHandlers(unittest.TestCase):
    def test_each_ends_with_the_effects_of_a_run_without_a_crash_or_with_a_reason(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        grace = mock.patch.object(internals._LoopHost, "GRACE", 0)  # no limiter is shared with other tasks
        grace.start()
        self.addCleanup(grace.stop)
        completed, count = 0, COUNT // 2
        for seed in range(FIRST, FIRST + count):
            program = Program(seed)
            with self.subTest(seed=seed, style=program.style, branches=program.branches):
                completed += self.check(program)
        self.assertGreater(completed, 0.85 * count)

    def check(self, program: Program) -> bool:
        end = program.peer.finish(program.plain if program.style == "plain" else program.handler)
        calls = {f"{name}{at}": what for name, whats in program.branches.items() for at, what in enumerate(whats)
                 if what != "lookup"}
        counts = Counter(whom for _, whom, _ in program.effects)
        self.assertEqual([], [it for it in program.effects if it[1][0] != it[2]])
        self.assertEqual([], [whom for whom, what in calls.items() if what == "pay" and counts[whom] > 1])
        has_rounds = program.style != "plain" and "sleep" in calls.values() and "lookup" in str(program.branches)
        if "error" in end:
            # Branches with swapped outcomes go on in another order, which a replay may notice.
            self.assertRegex(end["error"], "(could get|has got) the outcome of another" + "|has left out" * has_rounds)
            self.assertTrue(has_rounds or {"unnamed", "hosted", "signed"}.intersection(calls.values()), end["error"])
            self.assertTrue(program.style != "plain" and "lookup" in str(program.branches), end["error"])
            return False
        seen, order = json.loads(end["result"])
        self.assertEqual(calls.keys(), seen.keys())
        warnings = program.peer.history.get("note:warnings", "")
        swapped = {whom for whom, what in calls.items() if has_rounds and what != "pay" and any(
            f"'{it}' has other arguments" in warnings for it in (("left", "right") if what == "both" else (what,)))}
        for whom, what in calls.items():
            if whom in swapped:  # after a sleep, the order alone decides
                self.assertEqual(what, calls[seen[whom]])
            elif not (what == "pay" and seen[whom] == "unknown" and program.peer.crashes):
                self.assertEqual(whom, seen[whom])
                expected = {"sleep": 0, "both": 2}.get(what, 1) if program.style != "plain" else 1
                (self.assertGreaterEqual if program.peer.crashes else self.assertEqual)(counts[whom], expected, whom)
        self.assertEqual([], [it for it in program.orders if it != order[:len(it)]])
        return True


if __name__ == "__main__":
    unittest.main()
