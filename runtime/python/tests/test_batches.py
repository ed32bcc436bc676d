"""Tests key batches: with given claims, and at the peer of MESH_URL."""

from __future__ import annotations

import asyncio
import contextvars
import json
import os
import threading
import unittest
import uuid
from typing import Any, Callable
from unittest import mock

import internals
import mesh
from test_async import Mesh, Run
from timing import PATIENCE

ADD = mesh.Kind("k", int, Any, only_state=True, timeout=60)


def add(task: Any, amount: int) -> int:
    """Adds to a counter. The amount 0 only reads it, and a negative one removes it."""
    count = task.key_state(0) + amount
    if amount:
        task.set_key_state(count if amount > 0 else None)
    return count


def in_both_modes(call: Callable[[Any, int], Any]) -> list[Any]:
    async def awaiting(task: mesh.AsyncTask, amount: int) -> Any:
        result = call(task, amount)
        return await result if hasattr(result, "__await__") else result

    return [call, awaiting]


class Batches(unittest.TestCase):
    def setUp(self) -> None:
        self.set_times(PATIENCE, PATIENCE)

    def set_times(self, begin: float, end: float) -> None:
        times = mock.patch.multiple(internals._Batch, LATEST_BEGIN=begin, LATEST_END=end)
        times.start()
        self.addCleanup(times.stop)

    def report(self, handler: Any, amounts: list[int], kind: Any = ADD, level: int = 3, **history: str) -> list[str]:
        """Returns the requests of the head's report. The key's state is 10."""
        peer = Mesh(amounts[0], **{"key:": "10", **history})
        peer.kind = kind if level == 3 else None
        run = Run(peer)
        run.claimed["batch"] = [{"id": f"t{at}", "ticket": str(at), "kind": "k", "token": 0, "attempt": 1,
                                 "payload": str(it)} for at, it in enumerate(amounts[1:], 1)]
        home = internals._Home(internals._HistoryCache(0), internals._KeptRuns(), bool, bool, bool)
        end = internals.finish(run, internals._Handler(handler, None, kind), home)
        return [f"{it['name']}={it.get('value', ''):.9}" for it in end["steps"] if it["name"] != "note:policy"]

    def test_each_task_sees_the_state_that_the_one_before_has_left(self) -> None:
        for handler in in_both_modes(add):
            self.assertEqual(
                ["note:key=11", "note:batch=", "note:batch:key:1=13", "note:batch:result:1=13",
                 "note:batch:result:2=13", "note:batch:key:3=", "note:batch:result:3=12", "note:batch:key:4=5",
                 "note:batch:result:4=5"], self.report(handler, [1, 2, 0, -1, 5]))

    def test_the_mark_of_a_workflow_ends_no_batch(self) -> None:
        kind = mesh.Kind.workflow("k", int, bytes, only_state=True)
        with mock.patch.object(Run, "has", return_value=True):
            self.assertIn("note:batch:result:1=", self.report(lambda task, it: b"\xff", [1, 2], kind))

    def test_a_task_that_does_anything_else_ends_the_batch_in_silence(self) -> None:
        works: list[int] = []
        others: list[Callable[[Any], Any]] = [
            lambda task: 1 / 0, lambda task: task.step("work", works.append, 1), lambda task: task.now(),
            lambda task: task.sleep(1), lambda task: task.signal("go"), lambda task: task.child("child", "k") is None,
            lambda task: task.emit("text"), lambda task: task.tag("name", "value"), lambda task: task.publish(1),
            lambda task: task.continue_as_new(1), lambda task: task.progress("half"), lambda task: task.version("v"),
            lambda task: "x" * 300_000, lambda task: "x" * 128 * 1024, lambda task: task.start("w", works.append, 1)]
        for number, other in enumerate(others):
            for handler in in_both_modes(lambda task, it, other=other: other(task) if it == 7 else add(task, it)):
                with self.subTest(number), mock.patch.object(internals._log, "warning") as log:
                    self.assertEqual(["note:batch=", "note:batch:result:1=10"], self.report(handler, [0, 0, 7, 0]))
                    log.assert_not_called()
        self.assertEqual([], works)

    def test_a_slow_task_does_not_hold_the_report_back(self) -> None:
        release, stopped = threading.Event(), threading.Semaphore(0)

        def blocking(task: mesh.Task, amount: int) -> int:
            if amount == 7 and release.wait(PATIENCE) and task.is_lost:
                stopped.release()
            return 0

        async def awaiting(task: mesh.AsyncTask, amount: int) -> int:
            try:
                return await asyncio.sleep(PATIENCE * (amount == 7), 0)
            except asyncio.CancelledError:
                stopped.release()
                raise

        self.set_times(PATIENCE, 0.5)
        for handler in (blocking, awaiting):
            self.assertEqual(["note:batch=", "note:batch:result:1=0"], self.report(handler, [0, 0, 7, 0]))
            release.set()
            self.assertTrue(stopped.acquire(timeout=PATIENCE))

    def test_no_task_begins_after_a_slow_head(self) -> None:
        self.set_times(0, PATIENCE)
        self.assertEqual(["note:key=11", "note:batch="], self.report(add, [1, 2]))

    def test_each_task_has_a_context_of_its_own(self) -> None:
        seen = contextvars.ContextVar("seen", default=0)
        for handler in in_both_modes(lambda task, amount: seen.set(seen.get() + amount) and seen.get()):
            self.assertEqual(["note:batch=", "note:batch:result:1=2", "note:batch:result:2=3"],
                             self.report(handler, [1, 2, 3]))

    def test_needs_the_option_the_level_and_a_result_outside_a_clean_up(self) -> None:
        self.assertEqual(["note:key=11"], self.report(add, [1, 2], mesh.Kind("k", int, int)))
        self.assertEqual(["note:key=11"], self.report(add, [1, 2], level=2))
        self.assertEqual(["note:key=11"], self.report(add, [1, 2], **{"cancel:": "t"}))
        self.assertEqual([], self.report(lambda task, amount: task.signal("go"), [1, 2]))


@unittest.skipUnless(os.environ.get("MESH_URL"), "MESH_URL names no peer")
class AtPeer(unittest.TestCase):
    def test_a_counter_counts_in_order_and_in_batches_although_some_tasks_have_steps(self) -> None:
        def count(task: Any, amount: int) -> Any:
            tokens[task.id] = task.token
            return task.step("work", int, add(task, amount)) if amount % 10 == 0 else add(task, amount)

        for handler in in_both_modes(count):
            tokens: dict[str, int] = {}
            kind = mesh.Kind(f"add-{uuid.uuid4().hex}", int, int, only_state=True)
            self.addCleanup((client := mesh.Client()).close)
            tasks = [client.start(kind, it, key=kind.name) for it in range(1, 41)]
            (worker := mesh.Worker(client)).handle(kind)(handler)
            with worker:
                self.assertEqual([it * (it + 1) // 2 for it in range(1, 41)], [it.result(PATIENCE) for it in tasks])
            self.assertEqual(820, json.loads(client.request("GET", f"/v1/serial-keys/{kind.name}")["state"]))
            self.assertLess(len(set(tokens.values())), 40)


if __name__ == "__main__":
    unittest.main()
