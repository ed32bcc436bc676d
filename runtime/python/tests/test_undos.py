"""Tests the context, the grace, the dropping and the advice of undos, with plain and with async handlers."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import inspect
import itertools
import json
import os
import tempfile
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from test_endings import DECLINED
from test_handlers import fail
from timing import PATIENCE, until

TENANT = contextvars.ContextVar("tenant", default="nobody")


def spy(owner: type, method: str) -> Any:
    return mock.patch.object(owner, method, autospec=True, side_effect=getattr(owner, method))


async def got(call: Any) -> Any:
    """Returns the outcome of a call in either style."""
    return await call if inspect.isawaitable(call) else call.get() if isinstance(call, mesh.Pending) else call


class Case(unittest.TestCase):
    """Runs async functions as plain handlers, unless a subclass says otherwise."""

    is_async = False

    def setUp(self) -> None:
        self.kit = WorkflowKit()
        self.effects: list[Any] = []

    def styled(self, code: Any) -> Any:
        return code if self.is_async else lambda it: internals._finish(code(it))

    def deploy(self, handler: Any, name: str = "order", **options: Any) -> mesh.Kind[Any, Any]:
        worker, kind = mesh.Worker(self.kit.client), mesh.Kind(name, **{"exact": True, "retries": 0, **options})
        worker.handle(kind)(self.styled(handler))
        self.kit.use(worker)
        return kind

    def start(self, handler: Any, **options: Any) -> None:
        self.effects.clear()
        self.task = self.kit.client.start(self.deploy(handler, **options))
        self.kit.run_for(0)

    def undo(self, task: Any, name: str) -> Any:
        return lambda was: task.step(f"undo-{name}", self.effects.append, f"-{name}")

    def book(self, task: Any, name: str, has_undo: bool = True) -> Any:
        return task.start(name, self.effects.append, f"+{name}", undo=self.undo(task, name) if has_undo else None)

    def await_end(self) -> None:
        self.kit.run_until_idle()

    def check(self, status: str, effects: str, warning: str = "^$") -> None:
        self.await_end()
        view = self.task.get()
        self.assertEqual((status, effects), ("stuck" if view.get("stuck") else view["status"], " ".join(self.effects)),
                         view.get("error"))
        self.assertRegex("\n".join(view.get("warnings", ())), warning)

    def at_level(self, level: int) -> Any:
        execute = self.kit._scheduler._execute
        return mock.patch.object(self.kit._scheduler, "_execute", lambda it: execute({**it, "level": level}))


@unittest.skipUnless(os.environ.get("MESH_URL"), "MESH_URL names no peer")
class PeerCase(Case):
    def setUp(self) -> None:
        self.client, self.effects = mesh.Client(), []

    def deploy(self, handler: Any, name: str = "order", **options: Any) -> mesh.Kind[Any, Any]:
        kind = mesh.Kind(f"{name}-{uuid.uuid4().hex[:12]}", exact=True, retries=0, **options)
        self.worker = mesh.Worker(self.client, name=kind.name, lease_process=False)
        self.worker.handle(kind)(self.styled(handler))
        self.addCleanup(self.worker.start().stop)
        return kind

    def start(self, handler: Any, **options: Any) -> None:
        self.effects.clear()
        self.task = self.client.start(self.deploy(handler, **options))

    def await_end(self) -> None:
        with contextlib.suppress(mesh.NotCompleted):
            self.task.result(PATIENCE)

    def cancel(self, task: Any) -> None:
        self.client.cancel(task.id)
        task._flow.run.confirm()


class InKit(Case):
    def test_the_end_of_a_process_or_a_loop_is_no_failure_of_a_step(self) -> None:
        async def send() -> None:
            self.effects.append("send")
            if self.effects.count("send") == 1:
                raise error

        async def order(task: Any) -> None:
            await got(self.book(task, "a"))
            await got(task.step("send", send, retries=0, final_failure=True))

        for error in (asyncio.CancelledError(), SystemExit(2)):
            with self.subTest(error=error):
                self.setUp()
                self.start(order, retries=1)
                self.assertRegex(self.task.get()["error"], f"{type(error).__name__}.*step 'send'.*raise an Exception")
                self.check("completed", "+a send send")

    def test_an_undo_has_the_variables_of_its_call(self) -> None:
        async def order(task: Any) -> None:
            async def undo(was: Any) -> None:
                await got(task.sleep(1))
                await got(task.step("refund", lambda: self.effects.append(TENANT.get())))
                TENANT.set("undo")

            await got(task.step("pay", str, id=1, undo=self.styled(undo)))
            TENANT.set("north")
            await got(task.child("ship", ship, id=2, undo=self.styled(undo)))
            TENANT.set("south")
            if unwinds:
                await got(task.unwind())
            raise mesh.PermanentFailure(TENANT.get())

        ship = self.deploy(lambda task: got(None), "ship")
        for level, unwinds in itertools.product((3, 5), (False, True)):  # noqa: B007
            with self.at_level(level):
                self.start(order)
                self.check("failed", "north nobody")
            self.assertEqual("south", self.task.get()["error"])

    def test_dropped_undos_do_not_run(self) -> None:
        async def order(task: Any) -> None:
            await got(self.book(task, "a"))
            task.drop_undos()
            await got(self.book(task, "b"))
            await got(last := self.book(task, "c"))
            task.drop_undos(last)
            task.drop_undos(last)
            await got(task.sleep(1))
            raise DECLINED

        for level in (3, 5):
            with self.at_level(level):
                self.start(order)
                self.check("failed", "+a +b +c -b")
        self.start(order)
        self.assertEqual(["b"], self.task.terminate())

    def test_a_wrong_drop_is_refused(self) -> None:
        async def order(task: Any) -> None:
            await got(misuse(task))
            await got(task.unwind())

        for why, level, exact, misuse in (  # noqa: B007
                ("None, which is no step", 5, True, lambda task: task.drop_undos(None)),
                ("'timer:t', which is no step", 5, True, lambda task: task.drop_undos(task.timer("t", 1))),
                ("an undo is final", 5, True, lambda task: task.step("a", str, undo=lambda was: task.drop_undos())),
                ("finish the upgrade", 4, True, lambda task: task.drop_undos()),
                ("exact=True", 5, False, lambda task: task.drop_undos())):
            with self.at_level(level):
                self.start(order, exact=exact)
            self.assertIn(why, self.task.get()["error"])

    def test_a_deploy_may_add_or_remove_a_drop(self) -> None:
        async def order(task: Any) -> None:
            await got(self.book(task, "a"))
            if drops:
                task.drop_undos()
            if unwinds:
                await got(task.unwind())
            await got(task.signal("never"))

        for drops, unwinds, effects in ((True, False, "+a"), (False, False, "+a"), (False, True, "+a -a")):  # noqa: B007
            self.start(order)
            drops = not drops
            self.task.cancel()
            self.check("cancelled", effects)

    def test_a_deploy_may_add_undos_to_unwound_calls(self) -> None:
        async def order(task: Any) -> None:
            for name in "abcd":
                await got(self.book(task, name, is_new or name == "c"))
            await got(task.unwind())
            await got(self.book(task, "mail", False))
            await got(task.signal("go"))

        is_new = False
        self.start(order)
        is_new, record = True, self.kit._ledger.find(self.task.id)
        claim = {**record.summary(), "token": 1, "level": 5, "steps": record.page()}
        with tempfile.NamedTemporaryFile("w") as export:
            for line in ({"meshExport": 1}, {"claim": claim, "begun": True, "signals": ["go"]}, {"tasks": 1}):
                print(json.dumps(line), file=export, flush=True)
            self.assertEqual(1, self.kit.replay(export.name).passed)
        self.task.signal("go")
        self.check("completed", "+a +b +c +d -c +mail")

    def test_the_winner_of_a_later_race_stays_unless_it_is_cancelled(self) -> None:
        async def order(task: Any) -> None:
            child = task.child("ship", ship, undo=self.undo(task, "ship"))
            await got(task.first("early", [child, task.timer("late", 1)]))
            await got(task.sleep(5))
            if cancels:
                await got(child.cancel())
            if inspect.isawaitable(race := task.first("again", [child])):
                await race

        async def shipping(task: Any) -> None:
            await got(task.sleep(2))

        ship = self.deploy(shipping, "ship")
        for cancels in (False, True):
            self.start(order)
            self.check("completed", "-ship" * cancels)

    def test_a_child_without_steps_settles(self) -> None:
        async def fly(task: Any) -> None:
            self.task.cancel()
            await got(ending(task))

        async def trip(task: Any) -> None:
            await got(task.child("seat", flight, undo=self.undo(task, "seat")))
            await got(task.signal("never"))

        flight = self.deploy(fly, "fly", retries=3)
        for ending, effects in ((str, "-seat"), (lambda task: self.book(task, "late"), "-late"),  # noqa: B007
                                (lambda task: self.effects.append("try") or fail(OSError()), "try")):
            self.start(trip)
            self.check("cancelled", effects)

    def test_the_error_of_an_undo_names_the_way_out(self) -> None:
        async def refund(task: Any, **options: Any) -> None:
            await got(task.step("refund", lambda: self.effects[0], **options))

        async def rethrow(task: Any, **options: Any) -> None:
            try:
                await refund(task, **options)
            except IndexError:
                await got(task.step("log", str))
                raise

        async def order(task: Any) -> None:
            await got(task.step("pay", str, undo=self.styled(lambda was: undo(task))))
            raise DECLINED

        kind, client = self.deploy(refund, "refund"), self.kit.client
        for undo, advice, follow in (  # noqa: B007
                (refund, r"and retry this task\)", lambda it: it.retry()),
                (lambda task: refund(task, at_most_once=True), "'refund' does not .* supply its result",
                 lambda it: client.repair(it.id, "supply", entry="refund", result=None)),
                (lambda task: got(task.child("back", kind, detached=True)), r"retry its child \S+:back and then",
                 lambda it: (client.retry(f"{it.id}:back"), it.retry())),
                (rethrow, "pay; fix the cause, and run this task again from 'refund'", None),
                (lambda task: rethrow(task, at_most_once=True), "if 'refund' has had no effect", None),
                (lambda task: got(self.effects[0]), "retry this task; if the cause", lambda it: it.retry())):
            self.start(order)
            self.check("stuck", "")
            self.assertRegex(self.task.get()["error"], advice)
            if follow:
                self.effects.append("fixed")
                follow(self.task)
                self.check("failed", "fixed")
                self.assertRaises(mesh.NoReply, self.task.ask, "status")

    def test_a_termination_names_the_child_of_an_undo(self) -> None:
        async def order(task: Any) -> None:
            await got(task.step("pay", str, undo=lambda was: task.child("back", "unhandled")))
            raise DECLINED

        self.start(order)
        plan = self.kit.client.repair(self.task.id, "terminate")
        self.assertEqual({"skips": ["pay"], "warnings": self.task.get()["warnings"]}, plan)
        self.check("cancelled", "", f"does not stop the child '{self.task.id}:back'")

    def test_no_reply_comes_from_a_task_that_has_passed_its_key_on(self) -> None:
        task = self.kit.client.start(self.deploy(lambda task: fail(DECLINED)), key="k")
        self.assertRaises(mesh.NoReply, task.ask, "status")

    def test_a_stuck_child_gets_the_signal_of_its_parent(self) -> None:
        async def ship(task: Any) -> None:
            await got(task.step("label", self.kit.run_for, 2, at_most_once=True, timeout=1))
            await got(self.book(task, await got(task.signal("address"))))

        async def order(task: Any) -> None:
            child = task.child("ship", kind)
            await got(task.sleep(5))
            await got(child.signal("address", "Rome"))

        kind = self.deploy(ship, "ship")
        self.start(order)
        self.check("queued", "")
        self.kit.client.repair(f"{self.task.id}:ship", "supply", entry="label", result=None)
        self.check("completed", "+Rome")

    def test_many_undos_need_no_replay_each(self) -> None:
        async def order(task: Any) -> None:
            runs.append(task.id)
            await got(task.all([task.child("do", item, id=it, undo=lambda was: task.child("undo", item))
                                for it in range(400)]))
            raise DECLINED

        async def work(task: Any) -> None:
            self.effects.append(task.id.partition(":")[2])

        runs, item = [], self.deploy(work, "item")
        self.start(order)
        self.check("failed", " ".join([f"do~{it}" for it in range(400)] + [f"undo~{399 - it}" for it in range(400)]))
        self.assertLess(len(runs), 10)


class AsyncInKit(InKit):
    is_async = True


class Graces(Case):
    def test_the_option_is_checked(self) -> None:
        self.assertRaisesRegex(ValueError, "exact=True", mesh.Kind, "k", undo_grace=1)
        for span in (-1, "61m"):
            self.assertRaisesRegex(ValueError, "0 to 1 hour", mesh.Kind, "k", exact=True, undo_grace=span)

    def test_a_grace_runs_on_the_clock_of_the_kit(self) -> None:
        def pay(task: Any) -> None:
            self.task.cancel()
            self.kit.run_for(seconds)
            self.effects.append(str(task.is_lost))
            raise OSError("no retry follows")

        async def order(task: Any) -> None:
            await got(task.step("pay", pay, task, retries=3, undo=self.undo(task, "pay")))

        for seconds, warning in ((599, "^$"), (600, "'pay' was interrupted after its grace of 600000 ms")):
            self.start(order, undo_grace="10m")
            self.check("cancelled", f"{seconds == 600} -pay", warning)


class AtPeer(PeerCase):
    def pay_with(self, work: Any, **options: Any) -> None:
        async def order(task: Any) -> None:
            await got(task.step("pay", work, task, undo=self.undo(task, "pay")))
            await got(task.signal("never"))

        self.start(order, **options)

    async def hang(self, task: Any) -> None:
        self.cancel(task)
        await asyncio.Event().wait()

    def test_a_child_without_entries_completes_or_gets_the_cancel_in_its_first_step(self) -> None:
        async def wait() -> None:
            await asyncio.Event().wait()

        async def fly(task: Any) -> None:
            self.client.cancel(task.id.partition(":")[0])
            until(lambda: self.client.get(task.id).get("stopping"))
            task._flow.run.confirm()
            if has_step:
                await got(task.step("wait", wait))

        async def trip(task: Any) -> None:
            await got(task.child("seat", flight, undo=self.undo(task, "seat")))
            await got(task.signal("never"))

        flight = self.deploy(fly, "fly")
        for has_step in (False, True):
            self.start(trip)
            self.check("cancelled", "" if has_step else "-seat")

    def test_a_try_ends_within_its_grace(self) -> None:
        async def pay(task: Any) -> None:
            self.cancel(task)
            await asyncio.to_thread(until, lambda: internals._current_try.get().step.has_grace)
            self.effects.append(str(task.is_lost))

        self.pay_with(pay, undo_grace="1h")
        self.check("cancelled", "False -pay")
        until(lambda: all(it.name != "mesh-alarm" for it in threading.enumerate()))

    def test_a_try_is_interrupted_after_its_grace(self) -> None:
        self.pay_with(self.hang, undo_grace=0.05)
        self.check("cancelled", "-pay", "after its grace of 50 ms")

    def test_an_own_cancel_and_a_dropped_undo_give_no_grace(self) -> None:
        async def pay(task: Any) -> None:
            self.client.signal(task.id, "begun")
            await asyncio.Event().wait()

        async def order(task: Any) -> None:
            step = task.start("pay", pay, task, undo=self.undo(task, "pay"))
            await got(task.signal("begun"))
            await got(step.cancel() if cancels else task.drop_undos())
            raise DECLINED

        for cancels in (True, False):
            self.start(order, undo_grace="1h")
            self.check("failed", "-pay" * cancels)

    def test_an_undo_waits_for_the_thread_of_async_work(self) -> None:
        def pay(task: Any) -> None:
            self.cancel(task)
            until(lambda: looks.call_count > 3)
            self.effects.append("+pay")

        async def in_pool(task: Any) -> None:
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.get_running_loop().run_in_executor(pool, pay, task)

        for work in (lambda task: asyncio.to_thread(pay, task), in_pool):
            with ThreadPoolExecutor() as pool, spy(internals._Settling, "_advance") as looks:
                self.pay_with(work)
                self.check("cancelled", "+pay -pay")

    @mock.patch.object(internals._LostTries, "PATIENCE", 0.1)
    def test_the_wait_for_that_thread_has_a_bound(self) -> None:
        self.addCleanup((is_over := threading.Event()).set)
        self.pay_with(lambda task: asyncio.to_thread(lambda: (self.cancel(task), is_over.wait())))
        self.check("cancelled", "-pay", "outcome is still unknown")


class AsyncAtPeer(AtPeer):
    is_async = True

    def test_a_cancelled_branch_leaves_its_step_the_grace(self) -> None:
        async def pay(task: Any) -> None:
            self.client.signal(task.id, "begun")
            await asyncio.to_thread(until, lambda: internals._current_try.get().step.is_given_up)
            self.effects.append("+pay")

        async def order(task: Any) -> None:
            branch = asyncio.ensure_future(task.step("pay", pay, task, undo=self.undo(task, "pay")))
            await task.signal("begun")
            branch.cancel()
            raise DECLINED

        self.start(order, undo_grace="1h")
        self.check("failed", "+pay -pay")


if __name__ == "__main__":
    unittest.main()
