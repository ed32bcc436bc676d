"""Tests how tasks of exact kinds end: in the kit, and with threads and a clock at the peer that MESH_URL names."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
import time
import unittest
import uuid
from typing import Any
from unittest import mock

import internals
import mesh
from test_exact import Case
from test_handlers import fail
from timing import PATIENCE, held_timeouts, scaled, until

DECLINED = mesh.PermanentFailure("declined")


def charge(task: Any, effects: list[Any], work: Any = None, **options: Any) -> Any:
    return task.step("charge", work or (lambda: effects.append("charge")), **options,
                     undo=lambda was: task.step("refund", effects.append, "refund"))


class InKit(Case):
    def kind(self, name: str, handler: Any, exact: bool = True) -> mesh.Kind[Any, Any]:
        worker, kind = mesh.Worker(self.kit.client), mesh.Kind(name, exact=exact, retries=0)
        worker.handle(kind)(handler)
        self.kit.use(worker)
        return kind

    def status(self, task: Any, cancels: bool = False) -> str:
        self.kit.run_for(0)
        if cancels:
            task.cancel()
        self.kit.run_until_idle()
        return "stuck" if task.get().get("stuck") else task.get()["status"]

    def test_a_child_of_any_kind_ends_before_its_parent_refunds(self) -> None:
        def ship(task: mesh.Task) -> None:
            try:
                task.signal("courier")
            except mesh.Cancelled:
                with task.uncancellable():
                    task.sleep(3600)
                    task.step("unpack", self.effects.append, "unpack")

        def order(task: mesh.Task, kind: str) -> None:
            charge(task, self.effects)
            task.child("ship", kind)
            task.sleep(1)
            task.step("screen", fail, DECLINED)

        for kind in (self.kind("new", ship), self.kind("old", ship, exact=False)):
            self.assertEqual("failed", self.status(self.start(order, kind.name)))
            self.assertRaisesRegex(mesh.MeshError, "has undone its work", self.task.retry)
        self.assertEqual(["charge", "unpack", "refund"] * 2, self.effects)

    def test_the_state_of_a_key_stays_with_its_payment(self) -> None:
        def withdraw(task: mesh.Task, how: str) -> None:
            if task.key_state(100):
                task.step("pay", self.effects.append, task.key, at_most_once=True)
                task.set_key_state(0)
                task.signal("seen") if how == "cancelled" else fail(DECLINED)

        kind = self.kind("withdraw", withdraw)
        for how in ("failed", "cancelled"):
            first, second = (self.kit.client.start(kind, how, key=how) for _ in range(2))
            self.assertEqual([how, "completed"], [self.status(first, how == "cancelled"), self.status(second)])
        self.assertEqual(["failed", "cancelled"], self.effects)

    def test_a_debounce_winner_runs_although_its_parent_is_cancelled(self) -> None:
        index = self.kind("index", lambda task: task.step("index", self.effects.append, "index"))
        later = {"key": "page", "debounce": True, "not_before": 12}
        edit = self.kind("edit", lambda task: task.child("index", index, **later).get())
        _, second = (self.kit.client.start(edit) for _ in range(2))
        self.assertEqual(("cancelled", ["index"]), (self.status(second, cancels=True), self.effects))

    def test_a_failed_undo_holds_its_key_and_its_parent_until_a_retry(self) -> None:
        def pay(task: mesh.Task) -> None:
            task.step("pay", self.effects.append, "pay", at_most_once=True,
                      undo=lambda was: task.step("refund", lambda: self.effects[1]))
            raise DECLINED

        kind, client = self.kind("pay", pay), self.kit.client
        parent = self.start(lambda task: task.child("pay", kind, key="k").get())
        self.assertEqual("queued", self.status(parent))
        self.assertRegex(client.get(parent.id + ":pay")["error"], "the undo of 'pay' has failed with IndexError")
        self.assertRaisesRegex(mesh.MeshError, "is stuck", client.skip, parent.id + ":pay")
        self.effects.append("mended")
        client.retry(parent.id + ":pay")
        self.assertEqual(("failed", ["pay", "mended"]), (self.status(parent), self.effects))

    def test_a_terminated_child_leaves_its_parent_stuck_until_its_outcome_is_supplied(self) -> None:
        kind = self.kind("hold", lambda task: (task.step("hold", str, undo=self.fail), task.signal("go")))
        parent = self.start(lambda task: (charge(task, self.effects), task.child("hold", kind).get()))
        self.kit.run_until_idle()
        self.assertEqual(["hold"], self.kit.client.task(parent.id + ":hold").terminate())
        self.assertEqual(("stuck", ["charge"]), (self.status(parent), self.effects))
        self.kit.client.repair(parent.id, "supply", entry="child:hold", failure="released by hand")
        self.assertEqual(("failed", ["charge", "refund"]), (self.status(parent), self.effects))

    def test_an_unknown_outcome_behind_another_failure_is_not_passed_over(self) -> None:
        task = self.start(lambda task: task.all([
            task.start("a", fail, DECLINED), task.start("b", self.kit.run_for, 2, timeout=1, at_most_once=True)]))
        self.assertEqual("stuck", self.status(task))

    def test_a_branch_does_not_go_on_from_work_that_another_one_has_unwound(self) -> None:
        async def book(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(mesh.Cancelled):
                await task.all([charge(task, self.effects), task.timer("later", 5)])
                await task.step("ship", self.effects.append, "ship")

        async def handler(task: mesh.AsyncTask) -> None:
            branch = asyncio.ensure_future(book(task))
            await task.sleep(1)
            await task.unwind()
            await branch

        self.result(handler)
        self.assertEqual(["charge", "refund"], self.effects)

    def test_continue_as_new_ends_the_other_branches_as_a_return_does(self) -> None:
        async def ship(task: mesh.AsyncTask) -> None:
            try:
                await task.child("ship", "waits")
            finally:
                with task.uncancellable():
                    await task.sleep(1)
                    await task.step("unlock", self.effects.append, "unlock")

        async def roll(task: mesh.AsyncTask, way: str) -> None:
            await task.sleep(1)
            if way == "fails":
                task.child("pay", "declines")
            await task.continue_as_new("done")

        async def handler(task: mesh.AsyncTask, way: str) -> None:
            if way != "done":
                branch = asyncio.ensure_future(ship(task))
                await (roll(task, way) if way == "itself" else asyncio.gather(branch, roll(task, way)))

        self.kind("waits", lambda task: task.signal("never"))
        self.kind("declines", lambda task: fail(DECLINED))
        kind = self.kind("rolls", handler)
        for way, status in (("itself", "completed"), ("branch", "completed"), ("fails", "failed")):
            with self.subTest(way):
                self.effects.clear()
                task = self.kit.client.start(kind, way)
                self.assertEqual((status, ["unlock"]), (self.status(task), self.effects))
                self.assertEqual(way == "fails", "declined" in (task.get().get("error") or ""))

    def test_an_older_task_runs_its_undos(self) -> None:
        def plain(task: mesh.Task) -> None:
            task.step("charge", self.effects.append, "charge", **(is_new and {"undo": lambda was: (
                task.sleep(1), task.step("refund", self.effects.append, "refund"))}))
            task.signal("go")
            task.step("ship", fail, DECLINED)

        async def concurrent(task: mesh.AsyncTask) -> None:
            async def undo(was: mesh.Undone[None]) -> None:
                await task.sleep(1)
                await task.step("refund", self.effects.append, "refund")

            await task.step("charge", self.effects.append, "charge", **(is_new and {"undo": undo}))
            await task.signal("go")
            await task.step("ship", fail, DECLINED)

        for handler in (plain, concurrent):
            for end in ("failed", "cancelled"):
                is_new: Any = {}
                self.status(task := self.kit.client.start(self.kind("order", handler, exact=False)))
                is_new = self.kind("order", handler)
                task.signal("go") if end == "failed" else task.cancel()
                self.assertEqual((end, ["charge", "refund"]), (self.status(task), self.effects))
                self.effects.clear()

    def test_other_kinds_refuse_undos_unless_the_work_takes_that_keyword(self) -> None:
        self.assertEqual(7, self.result(lambda task: task.step("a", lambda undo: undo, undo=7), exact=False))
        for handler in (lambda task: charge(task, []), mesh.Task.unwind, lambda task: task.child("a", "b").cancel()):
            self.assertRaisesRegex(mesh.NotCompleted, "exact=True", self.start(handler, exact=False).result)
        self.refused("give it a function", lambda task: task.step("a", str, undo="refund"))


@unittest.skipUnless(os.environ.get("MESH_URL"), "MESH_URL names no peer")
class AtPeer(unittest.TestCase):
    def setUp(self) -> None:
        self.client, self.effects = mesh.Client(), []

    def work(self, handler: Any) -> mesh.Worker:
        worker = mesh.Worker(self.client, name=uuid.uuid4().hex, lease_process=False)
        worker.handle(self.kind)(handler)
        self.addCleanup(worker.start().stop)
        return worker

    def start(self, handler: Any) -> mesh.Handle[Any]:
        self.kind = mesh.Kind(f"ending-{uuid.uuid4().hex[:12]}", exact=True, retries=0)
        self.worker = self.work(handler)
        return self.client.start(self.kind)

    def cancel(self, task: Any) -> None:
        self.client.cancel(task.id)
        task.progress("learns of the cancel")

    def check(self, handler: Any, error: str, effects: list[str]) -> None:
        self.effects.clear()
        self.assertRaisesRegex(mesh.NotCompleted, error, self.start(handler).result, PATIENCE)
        self.assertEqual(effects, self.effects)

    def test_a_cancel_interrupts_a_step_and_waits_for_it(self) -> None:
        def blocking(task: Any) -> None:
            self.cancel(task)
            until(lambda: task.is_lost)
            self.effects.append("stopped")
            raise OSError("interrupted")

        async def waiting(task: Any) -> None:
            try:
                await asyncio.to_thread(self.cancel, task)
                await asyncio.Event().wait()
            finally:
                await asyncio.sleep(0.05)
                self.effects.append("stopped")

        def plain(task: mesh.Task) -> Any:
            return charge(task, self.effects, lambda: work(task))

        async def concurrent(task: mesh.AsyncTask) -> None:
            await plain(task)

        for work in (blocking, waiting):  # noqa: B007
            for handler in (plain, concurrent):
                self.check(handler, "cancelled", ["stopped", "refund"])

    def test_a_step_that_starts_at_most_once_outruns_the_cancel(self) -> None:
        task = self.start(lambda task: charge(task, self.effects, lambda: self.cancel(task) or task.is_lost,
                                              at_most_once=True))
        self.assertEqual((False, []), (task.result(PATIENCE), self.effects))

    def test_a_call_that_cannot_wait_gets_the_cancel_after_the_settling(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            with task.uncancellable():
                await task.step("cancel", self.cancel, task)
                charge(task, self.effects)
            await task.timer("never", 3600)

        self.check(handler, "cancelled", ["charge", "refund"])

    def test_an_undo_waits_for_a_try_that_has_timed_out(self) -> None:
        def slow() -> None:
            fire()
            until(lambda: internals._current_try.get().has_timed_out)
            time.sleep(0.5)  # an undo that did not wait would come first
            self.effects.append("charge")

        with held_timeouts() as fire:
            self.check(lambda task: charge(task, self.effects, slow, timeout=0.1), "TimeoutError", ["charge", "refund"])

    @mock.patch.multiple(internals._LostTries, GRACE=100 * internals._LostTries.GRACE,
                         POLLS=100 * internals._LostTries.POLLS)
    def test_a_try_that_obeys_its_time_out_is_not_lost(self) -> None:
        async def slow() -> None:
            try:
                fire()
                await asyncio.sleep(PATIENCE)
            finally:
                await asyncio.sleep(0.03)

        async def handler(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(TimeoutError):
                await charge(task, self.effects, slow, timeout=0.1)
            await task.sleep(0.01)

        with held_timeouts() as fire:
            task = self.start(handler)
            task.result(PATIENCE)
        self.assertEqual((["refund"], None), (self.effects, task.get().get("warnings")))

    def test_a_task_with_its_own_time_out_has_the_retries_of_its_kind(self) -> None:
        self.kind = mesh.Kind(f"ending-{uuid.uuid4().hex[:12]}", exact=True)
        self.work(lambda task: task.step("slow", until, lambda: self.client.task(task.id).get()["attempt"] > 1))
        self.client.start(self.kind, timeout=scaled(1)).result(PATIENCE)

    def test_a_stopping_worker_hands_its_task_over_between_two_steps(self) -> None:
        def pay(person: int) -> None:
            self.effects.append(person)
            has_begun.set()
            self.worker._stopping.wait(PATIENCE)

        def payroll(task: mesh.Task) -> None:
            for person in range(3):
                task.step("pay", pay, person, id=person, at_most_once=True)

        has_begun = threading.Event()
        task = self.start(payroll)
        self.assertTrue(has_begun.wait(PATIENCE))
        self.worker.stop()
        self.assertEqual([0], self.effects)
        self.work(payroll)
        task.result(PATIENCE)
        self.assertEqual([0, 1, 2], self.effects)


if __name__ == "__main__":
    unittest.main()
