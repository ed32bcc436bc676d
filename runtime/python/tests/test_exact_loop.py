"""Tests the event loop of exact async runs, without a peer."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import gc
import importlib.util
import sys
import unittest
from typing import Any, AsyncIterator
from unittest import mock

import internals
import mesh
from test_exact import Case
from test_frameworks import FRAMEWORK

needs_3_11 = unittest.skipIf(sys.version_info < (3, 11), "asyncio has no timeout() and no TaskGroup")
needs_anyio = unittest.skipUnless(importlib.util.find_spec("anyio"), "anyio is not installed")


def handler_of(body: Any) -> Any:
    async def handler(task: mesh.AsyncTask) -> Any:
        return await body(task)
    return handler


async def block(work: Any, seconds: float) -> Any:
    async with asyncio.timeout(seconds):
        return await work


async def first_completed(work: Any, seconds: float) -> Any:
    branch = asyncio.ensure_future(work)
    try:
        return await next(iter(asyncio.as_completed([branch], timeout=seconds)))
    finally:
        branch.cancel()


async def in_scope(work: Any, seconds: float) -> Any:
    with importlib.import_module("anyio").move_on_after(seconds):
        return await work
    raise asyncio.TimeoutError


async def in_group(*branches: Any) -> None:
    async with asyncio.TaskGroup() as group:
        for branch in branches:
            group.create_task(branch)


async def in_group_of_anyio(*branches: Any) -> None:
    async with importlib.import_module("anyio").create_task_group() as group:
        for branch in branches:
            group.start_soon(lambda it: it, branch)


class Timers(Case):
    def check(self, limited: Any) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            try:
                answer = await limited(task.signal("approved"), 3600)
            except asyncio.TimeoutError:
                answer = "no answer"
            await asyncio.sleep(86_400)
            return answer

        for seconds, expected in ((3599, "Ada"), (3601, "no answer")):
            task = self.start(handler)
            self.kit.run_for(seconds)
            task.signal("approved", "Ada")
            self.assertEqual(expected, task.result())

    def test_the_time_outs_of_asyncio_outlast_the_run(self) -> None:
        self.check(asyncio.wait_for)
        self.check(first_completed)

    @needs_3_11
    def test_a_block_outlasts_the_run(self) -> None:
        self.check(block)

    @needs_anyio
    def test_a_scope_of_anyio_outlasts_the_run(self) -> None:
        self.check(in_scope)

    def test_the_clock_moves_with_each_timer_that_the_handler_sees(self) -> None:
        async def handler(task: mesh.AsyncTask) -> float:
            await asyncio.gather(asyncio.sleep(100), task.sleep(50))
            await asyncio.wait_for(task.timer("pause", 20), 999)
            with contextlib.suppress(TimeoutError):
                await task.signal("never", timeout=3)
            return asyncio.get_running_loop().time()

        began = self.kit.now()
        self.assertEqual((123, 123), (self.result(handler), (self.kit.now() - began).total_seconds()))

    def paced(self, ending: str) -> Any:
        """Returns a handler whose undo waits until a time by the loop's clock."""
        async def handler(task: mesh.AsyncTask) -> None:
            async def undo(was: Any) -> None:
                await asyncio.sleep(free_at - loop.time())
                await task.step("refund", self.effects.append, "refund")
                await task.signal("done")

            loop = asyncio.get_running_loop()
            await task.sleep(3600)
            await task.step("charge", int, undo=undo)
            free_at = loop.time() + (1 if ending == "failure" else -1)
            if ending == "cancel":
                await task.signal("never")
            raise mesh.PermanentFailure("sold out")
        return handler

    def test_the_clock_goes_on_in_the_last_undos(self) -> None:
        for ending, status in (("failure", "failed"), ("cancel", "cancelled")):
            self.setUp()
            task = self.start(self.paced(ending))
            self.kit.run_for(3600)
            if ending == "cancel":
                task.cancel()
            self.kit.run_for(2)
            self.assertEqual(["refund"], self.effects)
            task.signal("done")
            self.kit.run_for(0)
            self.assertEqual(status, task.get()["status"])

    def test_undos_that_have_begun_at_the_time_0_keep_that_clock(self) -> None:
        task, execute = self.start(self.paced("cancel")), self.kit._scheduler._execute
        with mock.patch.object(self.kit._scheduler, "_execute", lambda it: execute({**it, "level": 4})):
            self.kit.run_for(3600)
            task.cancel()
            self.kit.run_for(2)
        self.assertEqual([], self.effects)
        task.signal("done")
        self.kit.run_for(3600)
        self.assertEqual((["refund"], "cancelled"), (self.effects, task.get()["status"]))

    def test_a_wait_that_is_rounded_to_nothing_ends(self) -> None:
        async def handler(task: mesh.AsyncTask) -> bool:
            loop = asyncio.get_running_loop()
            await asyncio.sleep(3)
            while (lacking := 1e-16 - (loop.time() - 3)) > 0:  # as in a rate limiter
                await asyncio.sleep(lacking)
            await task.sleep(1)
            return loop.time() < 4.001

        self.assertTrue(self.result(handler))

    def test_a_time_out_that_ends_within_its_turn_stores_nothing(self) -> None:
        self.result(handler_of(lambda _: asyncio.wait_for(asyncio.sleep(0), 5)))
        self.assertEqual([], self.entries())

    def test_a_sleep_does_not_pass_for_a_removed_one(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            await asyncio.sleep(pause)
            await task.signal("closed")
            await asyncio.sleep(86_400)

        pause, task = 60, self.start(handler)
        self.kit.run_until_idle()
        pause = 0
        task.signal("closed")
        self.assertRaisesRegex(mesh.NotCompleted, "at a later point", task.result)


class Branches(Case):
    def test_the_last_undos_share_the_locks_of_their_handler(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            async def call(name: str, item: int, **options: Any) -> None:
                async with lock:
                    await task.step(name, self.effects.append, name, id=item, **options)

            def undo(was: Any) -> Any:
                return asyncio.gather(call("refund", 1), call("restock", 1))

            lock = asyncio.Semaphore(1)
            await asyncio.gather(call("charge", 1, undo=undo), call("mail", 1))
            raise mesh.PermanentFailure("sold out")

        self.assertRaisesRegex(mesh.NotCompleted, "sold out", self.result, handler)
        self.assertEqual(["charge", "mail", "refund", "restock"], self.effects)

    def test_the_semaphore_of_an_installed_package_works_under_a_time_out(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            calls = [functools.partial(task.step, "pay", int, it, id=it) for it in range(6)]
            paid = await asyncio.wait_for(package["limit"](calls, lambda it: it), 8)
            await task.sleep(1)
            return paid

        package: dict[str, Any] = {"__name__": "billing"}
        exec(compile(FRAMEWORK, "site-packages/billing.py", "exec"), package)
        self.assertEqual(list(range(6)), self.result(handler))

    def test_a_set_of_branches_has_the_same_order_in_each_run(self) -> None:
        async def handler(task: mesh.AsyncTask) -> list[int]:
            branches = [asyncio.ensure_future(asyncio.sleep(0, it)) for it in range(30)]
            self.effects.append(branches)  # so the next run has other addresses
            return [it.result() for it in (await asyncio.wait(branches))[0]]

        self.assertEqual(self.result(handler), self.result(handler))

    def test_a_request_that_a_replay_skips_changes_no_order(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            async def note(name: str, call: Any) -> None:
                await call
                order.append(name)

            order: list[str] = []
            task.child("ship", "k", detached=True)
            await asyncio.gather(note("id", task.child_id("ship")), note("progress", task.progress("half")),
                                 note("other", asyncio.sleep(0)))
            self.effects.append(" ".join(order))
            await task.sleep(1)

        self.result(handler)
        self.assertEqual({"id progress other"}, set(self.effects))

    def test_the_handler_emits_more_than_a_report_holds(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            for _ in range(9):
                await task.emit("x" * 60_000)

        self.assertEqual(540_000, sum(len(it.data) for it in self.kit.client.stream(self.start(handler).id)))

    def test_a_generator_that_the_handler_drops_ends_on_its_loop(self) -> None:
        async def pages(lock: asyncio.Lock) -> AsyncIterator[int]:
            async with lock:
                yield 1

        async def handler(task: mesh.AsyncTask) -> bool:
            async for _ in pages(lock := asyncio.Lock()):
                break
            return await lock.acquire()

        self.assertTrue(self.result(handler))

    def test_the_garbage_of_other_code_does_not_see_the_loop(self) -> None:
        class Client(list[Any]):
            def __del__(self) -> None:
                loops.append(asyncio.get_running_loop())

        async def handler(task: mesh.AsyncTask) -> bool:
            (client := Client()).append(client)
            del client
            gc.collect()
            return loops[-1] is asyncio.get_running_loop()

        loops: list[Any] = []
        self.assertFalse(self.result(handler))

    def test_the_failure_of_a_forgotten_branch_fails_the_attempt(self) -> None:
        async def handler(task: mesh.AsyncTask, then: str) -> None:
            branch = asyncio.ensure_future(task.step("pay", int, "no iban"))
            await (asyncio.Event().wait() if then == "hang" else task.sleep(1))
            if then == "catch":
                with contextlib.suppress(ValueError):
                    await branch

        self.result(handler, "catch")
        for then in ("hang", "return"):
            self.assertRaisesRegex(mesh.NotCompleted, "no iban", self.result, handler, then)


class Cancels(Case):
    def check(self, join: Any) -> None:
        async def branch(task: mesh.AsyncTask, name: str) -> None:
            try:
                await (task.signal(name) if name < "c" else asyncio.wait_for(asyncio.sleep(86_400), 99_999))
            except mesh.Cancelled:
                with task.uncancellable():
                    await asyncio.sleep(1)
                    await task.step("undo", lambda: self.effects.append(name), id=name)
                raise

        for names in ("c", "cabd"):
            self.effects.clear()
            task = self.start(handler_of(lambda task, names=names: join(*(branch(task, it) for it in names))))
            self.kit.run_for(10)
            task.cancel()
            self.kit.run_for(10)
            self.assertCountEqual(names, self.effects)
            self.assertEqual("completed", self.kit.client.get(task.id + ":cleanup")["status"])

    def test_a_sleeping_branch_cleans_up_when_the_handler_returns(self) -> None:
        async def remind(task: mesh.AsyncTask) -> None:
            try:
                await asyncio.sleep(60)
            except asyncio.CancelledError:
                await task.step("stop", lambda: self.effects.append("stop"))

        async def handler(task: mesh.AsyncTask) -> None:
            await asyncio.wait([asyncio.ensure_future(remind(task))], timeout=1)

        self.result(handler)
        self.assertEqual(["stop"], self.effects)

    def test_each_branch_gets_the_cancel_also_in_a_sleep_of_asyncio(self) -> None:
        self.check(asyncio.gather)

    @needs_3_11
    def test_a_group_cuts_no_compensation(self) -> None:
        self.check(in_group)

    @needs_3_11
    @needs_anyio
    def test_a_group_of_anyio_cuts_no_compensation(self) -> None:
        self.check(in_group_of_anyio)


class Refusals(Case):
    def test_io_and_threads_are_refused_whatever_the_handler_catches(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(BaseException):
                await asyncio.to_thread(self.effects.append, 1)

        self.refused(r"run_in_executor\(\) .rule 1.*task.step", handler)
        self.refused(r"create_server\(\) .rule 1", handler_of(lambda _: asyncio.start_server(print, "127.0.0.1", 0)))
        self.assertEqual([], self.effects)
        self.assertEqual(0, self.result(handler_of(lambda task: task.step("work", asyncio.to_thread, int))))

    def test_a_wait_for_something_else_is_refused(self) -> None:
        self.refused("no call of its task can end .rule 5", handler_of(lambda _: asyncio.Event().wait()))
        with contextlib.closing(asyncio.new_event_loop()) as other:
            self.refused("from outside its run .rule 5", handler_of(lambda _: other.create_future()))

    def test_a_step_cannot_wake_the_handler(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            event = asyncio.Event()
            await asyncio.gather(event.wait(), task.step("set", event.set))

        self.refused("wakes the handler .rule 5", handler)

    def test_a_branch_that_polls_is_refused(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            step = asyncio.ensure_future(task.step("work", int))
            while not step.done():
                await asyncio.sleep(0)

        with mock.patch.object(internals._ExactHost, "MAX_SLICES", 2):
            self.refused("spins", handler)

    def test_a_forgotten_await_is_refused(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            task.sleep(60)

        self.refused("without waiting for a sleep", handler)


if __name__ == "__main__":
    unittest.main()
