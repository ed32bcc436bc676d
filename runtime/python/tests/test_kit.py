"""Tests what the test kit has beyond a peer: its clock, its checks and its refusals."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import itertools
import logging
import unittest
from datetime import timedelta
from typing import Any, Callable
from unittest import mock

import mesh
from mesh.testing import WorkflowKit


@dataclasses.dataclass
class Order:
    cents: int


class Kit(unittest.TestCase):
    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        self.kit = WorkflowKit(replay_every_step=True)
        self.client, self.began = self.kit.client, self.kit.now()

    def start(self, kind: str, handler: Callable[..., Any], **fields: Any) -> str:
        self.kit.worker.handle(kind)(handler)
        return self.client.submit(kind, id=kind, **fields)

    def seconds(self) -> float:
        return (self.kit.now() - self.began).total_seconds()

    def test_a_timer_ends_at_its_millisecond(self) -> None:
        self.start("t", lambda task: task.sleep(timedelta(days=30)), notBefore="1d")
        self.kit.run_for(timedelta(days=31, milliseconds=-1))
        self.assertEqual("queued", self.client.get("t")["status"])
        self.kit.run_for(0.001)
        self.assertEqual("completed", self.client.get("t")["status"])

    def test_a_run_times_out_and_backs_off(self) -> None:
        self.start("t", lambda task: task.step("slow", self.kit.run_for, 10), timeout="10s", retries=2)
        self.assertRaisesRegex(mesh.NotCompleted, "timed out", self.client.result, "t")
        self.assertEqual(30.6, self.seconds())

    def test_a_deadline_and_a_cancel_in_a_step_lead_to_clean_ups(self) -> None:
        def book(task: mesh.Task) -> Any:
            with contextlib.suppress(mesh.Cancelled):
                task.step("reserve", lambda: task.id == "cancelled" and self.client.cancel(task.id))
                task.signal("never")
            return task.step("release", self.seconds)

        for status, seconds in (("cancelled", 0), ("expired", 60)):
            self.start(status, book, deadline="1m")
            self.kit.run_until_idle()
            self.assertEqual(status, self.client.get(status)["status"])
            self.assertEqual(seconds, self.client.result(status + ":cleanup"))

    def test_a_time_out_cancels_async_work(self) -> None:
        woken = []

        async def hang() -> None:
            self.kit.run_for(1)
            woken.append(await asyncio.sleep(10))

        async def handler(task: mesh.AsyncTask) -> None:
            await task.step("hang", hang)

        self.start("t", handler, timeout="1s")
        self.assertRaisesRegex(mesh.NotCompleted, "timed out", self.client.result, "t")
        self.assertEqual([], woken)

    def test_gives_up_on_an_endless_workflow(self) -> None:
        self.start("t", lambda task: task.continue_as_new(task.sleep(1)))
        with mock.patch("mesh.testing._scheduler._MAX_WORK", 1000):
            self.kit.run_for(100)
            self.assertRaisesRegex(AssertionError, "again and again", self.kit.run_until_idle)

    def test_a_task_does_not_end_past_a_late_signal(self) -> None:
        self.start("sender", lambda task: [task.sleep(1), task.step("send", self.client.signal, "t", "told", 7)])
        self.assertEqual(7, self.client.result(self.start("t", lambda task: task.signal("told", timeout=1))))

    def test_a_vote_expires(self) -> None:
        self.start("t", lambda task: task.vote("v", "?", ["ada", "bob"], needed=2, within=60).status)
        self.kit.vote("t:v", "ada", True)
        self.assertRaisesRegex(mesh.MeshError, "'eve'", self.kit.vote, "t:v", "eve", True)
        self.assertEqual(("expired", 60), (self.client.result("t"), self.seconds()))

    def test_signal_or_start_begins_again_after_the_end(self) -> None:
        self.kit.worker.handle("echo")(lambda task: task.signal("say"))
        for word, result in ("aa", "bb", "ab"):
            task = self.client.signal_or_start("t", "say", word, kind="echo", id=word)
            self.assertEqual(result, self.client.result(task))

    def test_untaken_signals_go_to_the_next_task(self) -> None:
        self.kit.worker.handle("echo")(lambda task: task.signal("say"))
        for name, word in (("say", "a"), ("say", "b"), ("never", "c"), ("say", "d")):
            self.client.signal_or_start("t", name, word, kind="echo", id=word)
        self.assertEqual("a", self.client.result("t"))
        self.kit.run_for(1)
        self.client.signal_or_start("t", "say", "e", kind="echo", id="e")
        self.kit.run_for(1)
        self.assertEqual(list("abde"), [self.client.result(it["id"]) for it in self.client.tasks(kind="echo")])

    def test_a_task_that_takes_no_signal_uses_up_one(self) -> None:
        self.kit.worker.handle("deaf")(lambda task: None)
        self.client.signal_or_start("t", "say", "a", kind="deaf", id="a")
        self.client.signal("t", "say", "plain", id="plain")
        for word in "bc":
            self.client.signal_or_start("t", "say", word, kind="deaf", id=word)
        self.kit.run_for(1)
        self.assertEqual(3, len(list(self.client.tasks(kind="deaf"))))
        for word in ("a", "plain", "c"):
            self.client.signal_or_start("t", "say", word, kind="deaf", id=word)
        self.kit.run_for(1)
        self.assertEqual(4, len(list(self.client.tasks(kind="deaf"))))

    def test_a_failed_task_replies_after_its_retry(self) -> None:
        banks = [0, 1]

        def wallet(task: mesh.Task) -> None:
            asked = task.request("pay")
            asked.reply(task.step("transfer", lambda: 7 // banks.pop(0)))

        self.start("t", wallet)
        with self.assertRaisesRegex(mesh.MeshError, "same id 'r1'") as caught:
            self.client.ask("t", "pay", id="r1")
        self.assertEqual("no-reply-yet", caught.exception.code)
        self.client.retry("t")
        self.assertEqual(7, self.client.ask("t", "pay", id="r1"))

    def test_says_what_a_stuck_task_waits_for(self) -> None:
        self.start("t", lambda task: task.first("any", [task.next_signal("paid"), task.child("c", "ship")]))
        with self.assertRaisesRegex(AssertionError, "'signal:paid' or 'child:c'\n.*'t:c'.*handler.*'ship'"):
            self.client.result("t")
        head, second = self.start("head", lambda task: 1 / 0, key="k"), self.start("next", lambda task: 7, key="k")
        self.assertRaisesRegex(AssertionError, "'k~head' blocks", self.client.result, second)
        self.client.skip(head)
        self.assertEqual(7, self.client.result(second))

    def test_finds_code_that_would_not_survive_a_crash(self) -> None:
        def order(task: mesh.Task) -> None:
            paid: list[bool] = []
            task.step("pay", paid.append, True)
            task.step("ship" if paid else "remind", str)

        with self.assertRaisesRegex(AssertionError, "after step 'pay'.*step 'ship', but.*step 'remind'"):
            self.client.result(self.start("order", order))
        clock = itertools.count()
        with self.assertRaisesRegex(AssertionError, "returned 0, but.*returned 1"):
            self.client.result(self.start("clock", lambda task: task.step("a", int) + next(clock)))

    def test_a_deploy_meets_open_tasks(self) -> None:
        self.start("t", lambda task: [task.step("old", str), task.sleep(5)])
        self.kit.run_for(1)
        deployed = mesh.Worker(self.client)
        deployed.handle("t")(lambda task: task.step("new", str))
        self.kit.use(deployed)
        self.assertRaisesRegex(mesh.NotCompleted, "left out 'old'", self.client.result, "t")

    def test_refuses_what_it_does_not_model(self) -> None:
        self.assertRaisesRegex(NotImplementedError, "'priority'", self.client.submit, "t", priority=1)
        self.assertRaisesRegex(NotImplementedError, "schedules", self.client.schedule, "s", "every 5m", "t")
        self.assertRaisesRegex(NotImplementedError, "'since'", list, self.client.tasks(since="1h"))
        self.assertRaisesRegex(NotImplementedError, "worker", self.kit.worker.run)
        self.assertRaisesRegex(mesh.MeshError, "'soon'", self.client.submit, "t", timeout="soon")
        self.assertRaises(ValueError, self.kit.run_for, -1)
        self.start("parent", lambda task: task.child("c", "t", key="k", key_ttl=60).get())
        self.assertRaisesRegex(NotImplementedError, "'serialTtl'", self.kit.run_until_idle)
        self.start("blocker", lambda task: task.step("wait", self.client.result, task.id, retries=3))
        self.assertRaisesRegex(NotImplementedError, "while a handler runs", self.kit.run_until_idle)

    def test_runs_typed_and_async_handlers(self) -> None:
        kind, tries = mesh.Kind("order", Order, Order, retries=3), []

        async def charge(cents: int) -> int:
            tries.append(cents)
            return 12 // cents

        @self.kit.worker.handle(kind)
        async def order(task: mesh.AsyncTask, it: Order) -> Order:
            parts = await asyncio.gather(*(task.step("charge", charge, n) for n in range(it.cents, 2 * it.cents + 1)))
            try:
                return await task.child("free", kind, Order(0))
            except ZeroDivisionError:
                return Order(sum(parts))

        async def main() -> Order:
            return await (await self.kit.async_client.start(kind, Order(1))).result()

        self.assertEqual(Order(18), asyncio.run(main()))
        self.assertEqual([1, 2] + [0] * 7, tries)


if __name__ == "__main__":
    unittest.main()
