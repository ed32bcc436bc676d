"""Draws sagas, and cancels, fails, stops and crashes them at every point. The books balance, or a task is stuck.

MESH_SEEDS=FIRST,COUNT draws other sagas.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import itertools
import logging
import random
import sys
import threading
import time
import unittest
from typing import Any
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from test_drawn_values import COUNT, FIRST

SAGA = mesh.Kind("saga", retries=2, exact=True)
CALLS = ["pay", "pay", "once", "caught", "started", "all", "race", "shielded", "timer", "sleep", "now"]
CHILD_CALLS = ["child", "late child", "cancelled child", "signalled child"]
FAILURES = (mesh.PermanentFailure, mesh.NotCompleted, mesh.OutcomeUnknown, OSError)
logging.getLogger("mesh").setLevel(logging.ERROR)


class Bank:
    """Drops a repeated charge, and refuses one whose key is undone."""

    def __init__(self) -> None:
        self.charged: set[str] = set()
        self.undone: set[str] = set()
        self.lock = threading.Lock()

    def charge(self, key: str) -> list[str]:
        with self.lock:
            if key in self.undone:
                raise mesh.PermanentFailure("undone")
            self.charged.add(key)
        return [key]

    def refund(self, keys: list[str]) -> None:
        with self.lock:
            self.charged.difference_update(keys)
            self.undone.update(keys)


class Saga:
    """One run of a handler. It returns the keys of the charges that it means to keep."""

    def __init__(self, world: World, task: Any) -> None:
        self.world, self.task = world, task
        self.kept: list[str] = []
        self.started: list[Any] = []

    async def get(self, it: Any) -> Any:
        return await it if isinstance(it, mesh.AsyncPending) else it.get() if isinstance(it, mesh.Pending) else it

    async def keep(self, it: Any) -> None:
        self.kept.extend(await self.get(it))

    def pay(self, at: str, is_once: bool = False) -> Any:
        task, world = self.task, self.world
        return task.start("pay", world.async_charge if world.has_async_work else world.charge, task, at, is_once, id=at,
                          at_most_once=is_once, undo=lambda was: task.step("refund", world.refund, [was.key]))

    def child(self, at: str, waits: bool = False) -> Any:
        return self.task.child("part", SAGA, waits, id=at,
                               undo=lambda was: self.task.step("refund", self.world.refund, was.result))

    async def call(self, what: str, at: str) -> None:
        task = self.task
        if what in ("pay", "once"):
            await self.keep(self.pay(at, what == "once"))
        elif what == "caught":
            with contextlib.suppress(*FAILURES):
                await self.keep(self.pay(at))
        elif what in ("started", "shielded"):
            with task.uncancellable() if what == "shielded" else contextlib.nullcontext():
                self.started.append(self.pay(at))
        elif what == "all":
            self.kept.extend(it for [it] in await self.get(task.all([self.pay(at + "a"), self.pay(at + "b", True)])))
        elif what in ("race", "late child"):
            winner = task.first("race", [self.pay(at + "a"), self.pay(at) if what == "race" else self.child(at)])
            await self.keep(await winner if isinstance(task, mesh.AsyncTask) else winner)
        elif what == "limited":
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.keep(self.child(at)), 1)
        elif what.endswith("child"):
            child = self.child(at, what == "signalled child")
            if what != "child":
                await self.get(task.sleep(1))
                await self.get(child.cancel() if what == "cancelled child" else child.signal("go"))
            with contextlib.suppress(mesh.NotCompleted):
                await self.keep(child)
        else:
            await self.get(task.now() if what == "now" else task.sleep(2) if what == "sleep"
                           else task.timer(what, 2, id=at))

    async def branch(self, name: str, calls: list[str]) -> None:
        for at, what in enumerate(calls):
            await self.call(what, f"{name}{at}")

    async def unwind_beside_branches(self) -> None:
        """Forgets the charges of the other branches, so the books balance only if none outlives the unwind."""
        async def late(at: str, sleep: Any, block: Any) -> None:
            with block():
                await sleep(1)
                await self.pay(at)

        task = self.task
        ways = itertools.product((task.sleep, asyncio.sleep), (contextlib.nullcontext, task.uncancellable))
        others = asyncio.gather(*(late(f"u{at}", *it) for at, it in enumerate(ways)), return_exceptions=True)
        await self.call("caught", "u")
        await asyncio.gather(task.unwind(), task.unwind())
        self.kept = []
        await others

    async def run(self) -> list[str]:
        task, style = self.task, self.world.style
        draw = random.Random(f"{self.world.seed} {task.id}")
        calls = CALLS if ":" in task.id else CALLS + CHILD_CALLS + ["limited"] * (style != "plain")
        first, *branches = (functools.partial(self.branch, it, draw.choices(calls, k=draw.randint(1, 3)))
                            for it in "xyz"[:draw.randint(2, 3)])
        if task.payload:
            await self.get(task.signal("go"))
        if ":" in task.id and draw.random() < 0.3:  # this child outruns any cancel
            with task.uncancellable():
                await self.branch("x", ["sleep", "pay"])
            return self.kept
        may_branch = style != "plain" and ":" not in task.id
        if may_branch and draw.random() < 0.3:
            await self.unwind_beside_branches()
        try:
            await first()
        except FAILURES:
            await self.get(task.unwind())
            self.kept, self.started = [], []
        if style == "gather":
            await asyncio.gather(*(it() for it in branches))
        elif style == "group":
            async with asyncio.TaskGroup() as group:
                for branch in branches:
                    group.create_task(branch())
        else:
            for branch in branches:
                await branch()
        for it in self.started:
            await self.keep(it)
        if may_branch and draw.random() < 0.3:  # the return drops this branch, unless its child is quick
            asyncio.gather(self.keep(self.child("dropped")), return_exceptions=True)
            await task.sleep(1)
        return self.kept


class World:
    """The kit's mesh with faults at each report, a bank with faults at each request, and an operator."""

    def __init__(self, seed: int) -> None:
        self.seed, self.random = seed, random.Random(seed)
        draw = self.random.choice
        self.style = draw(["plain", "gather", "group" if sys.version_info >= (3, 11) else "gather"])
        self.crashes, self.cancels, self.failures = draw([0, 0, 0.05, 0.15]), draw([0, 0.05]), draw([0, 0.05, 0.2])
        self.has_threads = seed % 2 == 1
        self.has_async_work = self.has_threads and draw([False, True])
        way = {} if self.crashes or self.has_threads else {draw(["keep_runs", "replay_every_step"]): True}
        self.kit, self.bank = WorkflowKit(checks=not self.has_threads, **way), Bank()
        self.delayed: list[str] = []
        self.once: list[tuple[str, str, str]] = []

        async def concurrent(task: mesh.AsyncTask) -> list[str]:
            return await Saga(self, task).run()

        self.kit.worker.handle(SAGA)(
            (lambda task: internals._finish(Saga(self, task).run())) if self.style == "plain" else concurrent)
        self.takes, self.kit._scheduler._takes = self.kit._scheduler._takes, self.report

    def happens(self, chance: float) -> bool:
        return self.random.random() < chance

    def report(self, task: Any, *report: Any) -> bool:
        if self.happens(self.cancels):
            self.kit._ledger.stop(self.random.choice([task, self.kit._ledger.find("t")]), "cancelled")
        if self.happens(self.crashes):
            self.kit._scheduler.run.is_worker_stopping = lambda: True
        if not self.happens(self.crashes):
            return self.takes(task, *report)
        if report[-1] is None and self.happens(0.5):
            self.takes(task, *report)
        task.token = 0
        return False

    def charge(self, task: Any, at: str, is_once: bool) -> list[str]:
        key = task.idempotency_key()
        self.once += [(task.id, f"pay~{at}", key)] * is_once
        self.delayed.append(key)
        if self.has_threads:
            time.sleep(self.random.choice([0, 0.002]))
        if self.happens(self.failures):
            raise mesh.PermanentFailure("declined")
        receipt = self.bank.charge(key)
        if self.happens(2 * self.failures):
            raise OSError("the answer is lost")
        return receipt

    async def async_charge(self, task: Any, at: str, is_once: bool) -> list[str]:
        receipt = self.charge(task, at, is_once)
        await asyncio.sleep(self.random.choice([0, 0.003]))
        return receipt

    def refund(self, keys: list[str]) -> None:
        if self.happens(self.failures):
            raise self.random.choice([OSError, mesh.PermanentFailure])("the bank is closed")
        self.bank.refund(keys)

    def free(self, task: dict[str, Any]) -> None:
        """Does what the error of a stuck task asks for."""
        ledger, record = self.kit._ledger, self.kit._ledger.find(task["id"])
        if "the bank is closed" in task["error"]:
            return self.kit.client.retry(task["id"])
        assert self.crashes and ("unknown" in task["error"] or "TaskGroup" in task["error"]), task["error"]
        call = next(name.split(":")[1] for name in record.history if name.startswith("unseen:") and b"OutcomeUnknown"
                    in record.history[name] and not record.history.keys() & {
                        name[:-1] + "2", name.split(":")[1], "supplied:" + name.split(":")[1]})
        key = record.history["announced:" + call].decode().split()[0]
        ledger.supply(record, call, f'["{key}"]'.encode(), "" if key in self.bank.charged else "it has not arrived")

    def play(self) -> dict[str, Any]:
        threads = mock.patch.multiple(internals._KitRun, HAS_PARALLEL_STEPS=True, spawn=internals._Run.spawn)
        with threads if self.has_threads else contextlib.nullcontext():
            self.kit.client.submit(SAGA, False, id="t", **({"deadline": 3} if self.happens(0.15) else {}))
            for _ in range(100):
                self.kit.run_until_idle()
                if not (stuck := [it for it in self.kit.client.tasks() if it.get("stuck")]):
                    break
                self.free(stuck[0])
        for key in self.delayed:  # each request arrives once more
            with contextlib.suppress(mesh.PermanentFailure):
                self.bank.charge(key)
        return self.kit.client.get("t")


class Sagas(unittest.TestCase):
    def test_the_books_balance_once_no_task_is_stuck(self) -> None:
        for seed in range(FIRST, FIRST + COUNT // 2):
            with self.subTest(seed=seed):
                world = World(seed)
                status, client = world.play()["status"], world.kit.client
                self.assertEqual([], [it for it in client.tasks() if it["status"] == "queued" or it.get("stuck")])
                self.assertCountEqual(client.result("t") if status == "completed" else [], world.bank.charged)
                self.assertCountEqual(set(world.once), world.once)
                if not (world.crashes or world.failures or world.cancels):
                    self.assertIn(status, ("completed", "expired"))


if __name__ == "__main__":
    unittest.main()
