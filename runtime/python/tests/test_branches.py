"""Tests async handlers whose own asyncio tasks make calls."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import random
import sys
import threading
import unittest
from asyncio import as_completed
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import internals
import mesh
from test_async import Mesh
from test_handlers import Case
from timing import PATIENCE

needs_3_11 = unittest.skipIf(sys.version_info < (3, 11), "asyncio has no timeout() and no TaskGroup")


async def approval(task: mesh.AsyncTask) -> Any:
    await task.step("ask", int)
    return await task.signal("approved")


async def block(work: Any, seconds: float) -> Any:
    async with asyncio.timeout(seconds):
        return await work


def own_task_factory() -> Any:
    """Acts as if the running loop had had a task factory before its first handler."""
    return mock.patch.object(asyncio.get_running_loop().get_task_factory(), "_earlier",
                             lambda loop, coroutine, **options: asyncio.Task(coroutine, loop=loop, **options))


class TimeOuts(Case):
    def check(self, limited: Any) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            try:
                answer = await limited(task)
            except asyncio.TimeoutError:
                answer = "late"
            return [answer, await task.signal("approved")]

        for seconds, expected in ((3590, ["Ada", "Bob"]), (3610, ["late", "Ada"])):
            task = self.start(handler, 0)
            self.kit.run_for(seconds)
            for name in filter(str.istitle, expected):
                task.signal("approved", name, id=name)
                self.kit.run_for(20)
            self.assertEqual(expected, task.result())

    def test_wait_for_outlasts_the_run(self) -> None:
        self.check(lambda task: asyncio.wait_for(approval(task), 3600))
        self.check(lambda task: asyncio.wait_for(task.signal("approved"), 3600))

    @needs_3_11
    def test_a_timeout_block_outlasts_the_run(self) -> None:
        async def limited(task: mesh.AsyncTask) -> Any:
            async with asyncio.timeout(3600):
                return await approval(task)

        async def in_branch(task: mesh.AsyncTask) -> Any:
            return (await asyncio.gather(limited(task), task.step("other", int)))[0]

        self.check(limited)
        self.check(in_branch)

    async def beside_listener(self, task: mesh.AsyncTask, limited: Any = asyncio.wait_for) -> Any:
        async def listen() -> None:
            answers.put_nowait(await approval(task))

        answers: asyncio.Queue[str] = asyncio.Queue()
        listener = asyncio.ensure_future(listen())
        try:
            return await limited(answers.get(), 3600)
        finally:
            listener.cancel()
            await asyncio.wait([listener])

    @mock.patch.object(internals._LoopHost, "GRACE", 0)
    def test_a_time_out_around_a_wait_for_a_listener_outlasts_the_run(self) -> None:
        for limited in (asyncio.wait_for, block)[:1 + (sys.version_info >= (3, 11))]:
            self.check(functools.partial(self.beside_listener, limited=limited))

    @needs_3_11
    @mock.patch.object(internals._LoopHost, "GRACE", 0)
    def test_a_task_that_has_passed_such_a_time_out_at_level_3_goes_on_without_its_timer(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            await self.beside_listener(task, block)
            return await block(task.step("pay", self.pay), 60)

        peer = Mesh()
        peer.kind, claim = mesh.Kind("k"), peer.claim
        peer.run(handler)
        with mock.patch.object(peer, "claim", lambda: {**claim(), "level": 4}):
            self.assertEqual('"pay"', peer.finish(handler).get("result"))

    @needs_3_11
    def test_a_time_out_around_a_queue_gets_no_timer_while_only_steps_are_awaited(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            reader = asyncio.ensure_future(block(asyncio.Queue().get(), 60))
            await asyncio.wait([asyncio.ensure_future(task.step("talk", int))])
            reader.cancel()

        task = self.start(handler, 0)
        task.result()
        self.assertNotIn("mesh.timeout", str(self.kit._ledger.tasks[task.id].history))

    def test_a_time_out_inside_an_async_generator_outlasts_the_run(self) -> None:
        async def answers(task: mesh.AsyncTask) -> Any:
            yield await asyncio.wait_for(approval(task), 3600)

        async def passed_on(task: mesh.AsyncTask) -> Any:
            async for it in answers(task):
                yield it

        class Awaitable:
            def __init__(self, task: mesh.AsyncTask) -> None:
                self.task = task

            def __await__(self) -> Any:
                return (yield from asyncio.wait_for(approval(self.task), 3600).__await__())

        async def first(generator: Any) -> Any:
            return [it async for it in generator][0]

        self.check(lambda task: first(answers(task)))
        self.check(lambda task: first(passed_on(task)))
        self.check(Awaitable)

    @needs_3_11
    def test_a_time_out_that_another_manager_has_opened_outlasts_the_run(self) -> None:
        @contextlib.asynccontextmanager
        async def generated() -> Any:
            async with asyncio.timeout(3600):
                yield

        @contextlib.asynccontextmanager
        async def stacked() -> Any:
            async with contextlib.AsyncExitStack() as stack:
                await stack.enter_async_context(generated())
                yield

        class Written:
            async def __aenter__(self) -> None:
                self.limit = await asyncio.timeout(3600).__aenter__()

            async def __aexit__(self, *failure: Any) -> Any:
                return await self.limit.__aexit__(*failure)

        async def inside(manager: Any, task: mesh.AsyncTask) -> Any:
            async with manager():
                return await approval(task)

        for manager in (generated, stacked, Written):
            with self.subTest(manager.__name__):
                self.check(functools.partial(inside, manager))

    @needs_3_11
    def test_a_time_out_also_covers_a_lookup_between_calls(self) -> None:
        async def handler(task: mesh.AsyncTask, seconds: list[float]) -> None:
            async with asyncio.timeout(seconds[0]):
                await task.step("a", int)
                await asyncio.sleep(seconds[1])
            await task.sleep(1000)

        self.assertIsNone(self.start(handler, 0, payload=[600, 0.01]).result())
        self.assertRaisesRegex(mesh.NotCompleted, "TimeoutError", self.start(handler, 0, payload=[0.3, 600]).result)

    def test_a_time_out_that_has_expired_in_a_lookup_expires_in_a_faster_replay(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            async def work() -> Any:
                if has_call_before:
                    await task.step("before", int)
                if task.id not in self.effects:
                    self.effects.append(task.id)
                    await asyncio.sleep(600)
                return await task.step("inside", self.pay)

            try:
                answer = await limited(work(), 0.1)
            except asyncio.TimeoutError:
                answer = "late"
            told = await limited(task.step("tell", str, answer), 600)
            await task.sleep(1)
            return [answer, told]

        for limited in (asyncio.wait_for, block)[:1 + (sys.version_info >= (3, 11))]:  # noqa: B007
            for has_call_before in (False, True):  # noqa: B007
                task = self.start(handler, 0)
                self.assertEqual((["late", "late"], []), (task.result(), task.get().get("warnings", [])))
        self.assertNotIn("pay", self.effects)

    def test_a_time_out_around_a_mere_lookup_leaves_the_next_one_alone(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(asyncio.sleep(600), 0.01)
            paid = await asyncio.wait_for(task.step("pay", self.pay), 600)
            await task.sleep(1)
            return paid

        self.assertEqual("pay", self.start(handler, 0).result())

    def test_the_cancelled_loser_of_a_race_leaves_its_signal(self) -> None:
        async def race(task: mesh.AsyncTask) -> Any:
            both = [asyncio.ensure_future(it) for it in (approval(task), task.sleep(3600))]
            _, [loser] = await asyncio.wait(both, return_when=asyncio.FIRST_COMPLETED)
            loser.cancel()
            return both[0].result() if loser is both[1] else "late"

        self.check(race)


class Branches(Case):
    @needs_3_11
    def test_a_task_group_passes_a_final_failure_on_and_cancels_async_work(self) -> None:
        is_cancelled = threading.Event()

        async def hang() -> None:
            try:
                await asyncio.Event().wait()
            finally:
                is_cancelled.set()

        async def handler(task: mesh.AsyncTask) -> None:
            async with asyncio.TaskGroup() as group:
                group.create_task(task.step("hang", hang))
                group.create_task(task.step("pay", divmod, 1, 0, final_failure=True))

        self.assertTrue(Mesh().finish(handler)["permanent"])
        self.assertTrue(is_cancelled.is_set())

    def test_each_branch_gets_the_cancel_and_cleans_up(self) -> None:
        async def book(task: mesh.AsyncTask, name: str) -> None:
            try:
                await task.step("book", self.pay, name)
                await task.signal(name)
            except mesh.Cancelled:
                with task.uncancellable():
                    await task.sleep(1)
                    await task.step("release", self.pay, name.upper())
                raise

        async def handler(task: mesh.AsyncTask) -> None:
            await asyncio.gather(book(task, "a"), book(task, "b"))

        task = self.start(handler, 0)
        self.kit.run_until_idle()
        task.cancel()
        self.kit.client.result(task.id + ":cleanup")
        self.assertEqual([*"abAB"], self.effects)

    def test_a_turn_that_positions_do_not_repeat_is_stored(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            async def branch(name: str) -> None:
                with contextlib.suppress(ZeroDivisionError):
                    await task.step(name, divmod, 1, int(name == "b"))
                order.append(name)

            order: list[str] = []
            await asyncio.gather(branch("a"), branch("b"))
            await task.sleep(1)
            return order

        task = self.start(handler, 0)
        self.assertEqual(["a", "b"], task.result())
        self.assertEqual(b"a", self.kit._ledger.tasks[task.id].history["first:~turn:1"])

    def test_calls_that_nothing_tells_apart_stop_a_replay_only_after_lookups(self) -> None:
        for pauses, is_certain in (([], True), ([0.01, 0.02], False), ([0, 0, 0.02, 0.01], False)):
            async def handler(task: mesh.AsyncTask, *, pauses: list[float] = pauses) -> None:
                async def branch() -> None:
                    await asyncio.sleep(pauses.pop(0) if pauses else 0)
                    await task.uuid()

                await asyncio.sleep(0.001)
                await asyncio.gather(branch(), branch())
                await task.sleep(1)

            task = self.start(handler, 0)
            self.kit.run_until_idle()
            self.assertEqual(is_certain, "could get the outcome of another" not in task.get().get("error", ""))
            self.assertEqual(is_certain, task.get()["status"] == "completed")

    def test_the_set_of_ended_branches_has_the_same_order_in_each_run(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            async def quote(number: int) -> int:
                return await task.step("quote", int, number)

            await asyncio.gather(*[asyncio.sleep(0) for _ in self.effects])  # a lookup with other tasks in each run
            done, _ = await asyncio.wait([asyncio.ensure_future(quote(it)) for it in range(12)])
            self.effects.append(tuple(it.result() for it in done))
            for _ in range(4):
                await task.sleep(1)

        task = self.start(handler, 0)
        task.result()
        self.assertEqual((5, 1), (len(self.effects), len(set(self.effects))))
        self.assertNotIn("warnings", task.get())

    def test_coroutines_that_asyncio_keeps_in_a_set_start_in_their_listed_order(self) -> None:
        async def handler(task: mesh.AsyncTask, uses_wait: bool) -> Any:
            async def branch(row: list[int]) -> bool:
                return row == await task.step("copy", lambda: row)

            made = {it: branch([it]) for it in draw.sample(range(12), 12)}  # at other addresses in each run
            listed = [made[it] for it in range(12)]
            ends = (await asyncio.wait(listed))[0] if uses_wait else as_completed(listed)
            are_own = [await it for it in ends]
            await task.sleep(1)
            return are_own

        draw = random.Random(0)
        for uses_wait in {False, sys.version_info < (3, 11)}:
            with mock.patch.object(internals._LoopHost, "GRACE", 0):
                task = self.start(handler, 0, payload=uses_wait)
                self.assertEqual(([True] * 12, None), (task.result(), task.get().get("warnings")))

    def test_a_branch_of_another_task_factory_gives_a_warning(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            with own_task_factory():
                await asyncio.wait([asyncio.ensure_future(task.step("a", int))])

        task = self.start(handler, 0)
        task.result()
        self.assertIn("another order in each run", task.get()["warnings"][0])

    def test_a_branch_that_never_returns_gives_a_warning(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            forever = asyncio.ensure_future(asyncio.sleep(600))
            [paid], _ = await asyncio.wait([asyncio.ensure_future(task.step("pay", self.pay))])
            forever.cancel()
            return paid.result()

        with mock.patch.object(internals._LoopHost, "PATIENCE", 0.05):
            task = self.start(handler, 0)
            self.assertEqual("pay", task.result())
        self.assertIn("the others go on without it", task.get()["warnings"][0])

    def test_a_branch_whose_wait_outlasts_the_handler_gives_a_warning(self) -> None:
        branches: list[Any] = []
        for wait, effects in ((lambda task: task.sleep(1), []),
                              (lambda task: asyncio.gather(task.step("a", int), task.step("b", int)), []),
                              (lambda task: task.step("a", int), ["pay"])):
            async def handler(task: mesh.AsyncTask, *, wait: Any = wait) -> None:
                async def branch() -> None:
                    await wait(task)
                    await task.step("pay", self.pay)

                branches.append(asyncio.ensure_future(branch()))

            task = self.start(handler, 0)
            self.assertEqual((None, effects), (task.result(), self.effects))
            self.assertEqual(not effects, "a branch still waits for" in str(task.get().get("warnings")))

    def test_a_cancelled_branch_and_a_single_call_that_has_lost_give_no_warning(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            racers = [asyncio.ensure_future(it) for it in (approval(task), task.sleep(1), task.sleep(60))]
            await asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
            racers[0].cancel()

        task = self.start(handler, 0)
        task.result()
        self.assertNotIn("warnings", task.get())

    def test_a_call_after_the_end_of_the_handler_is_logged(self) -> None:
        may_call, has_called = threading.Event(), threading.Event()

        async def branch(task: mesh.AsyncTask) -> None:
            try:
                await asyncio.to_thread(may_call.wait, PATIENCE)
                await task.step("pay", self.pay)
            finally:
                has_called.set()

        async def handler(task: mesh.AsyncTask) -> None:
            task.step("last", lambda: may_call.set() or has_called.wait(PATIENCE))
            branches.append(asyncio.ensure_future(branch(task)))

        branches: list[Any] = []
        with self.assertLogs("mesh") as logs:
            self.assertEqual((None, []), (self.start(handler, 0).result(), self.effects))
        self.assertIn("comes after the handler has returned", logs.output[0])

    def test_a_call_of_a_thread_after_the_end_of_a_plain_handler_is_logged(self) -> None:
        tasks: list[mesh.Task] = []
        self.start(lambda task: tasks.append(task), 0).result()
        with self.assertLogs("mesh") as logs, ThreadPoolExecutor() as pool:
            pool.submit(tasks[0].step, "pay", self.pay).exception()
        self.assertIn("comes after the handler has returned", logs.output[0])

    def test_a_call_in_an_asyncio_task_waits_only_with_the_handler_as_in_release_0_4(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            early = asyncio.ensure_future(task.next_signal("go"))
            return [await task.step("a", int), await task.step("b", int), await early]

        peer = Mesh(**{"signal:go": "7", "a": "1", "b": "2", "taken:signal:go": ""})
        self.assertEqual("[1,2,7]", peer.run(handler)["result"])


@needs_3_11
class Compensations(Case):
    async def transfer(self, task: mesh.AsyncTask) -> None:
        with task.uncancellable():
            await task.step("debit", self.pay, "debit")
            await asyncio.gather(task.sleep(5), task.step("other", int))
            await task.step("credit", self.pay, "credit")
        await task.step("more", self.pay, "more")

    async def in_failing_group(self, task: mesh.AsyncTask) -> None:
        async def fail() -> None:
            await task.sleep(1)
            raise ValueError()

        with contextlib.suppress(Exception):
            async with asyncio.TaskGroup() as group:
                group.create_task(self.transfer(task))
                group.create_task(fail())

    def test_a_cancel_of_asyncio_comes_after_an_uncancellable_block(self) -> None:
        async def limited(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(2):
                    await self.transfer(task)

        for handler in (self.in_failing_group, limited):
            self.effects.clear()
            self.start(handler, 0).result()
            self.assertEqual(["debit", "credit"], self.effects)

    def test_a_time_out_inside_the_block_still_cuts_its_call(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            with task.uncancellable():
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(approval(task), 60)
                async with asyncio.timeout(60):
                    await approval(task)

        self.assertRaisesRegex(mesh.NotCompleted, "TimeoutError", self.start(handler, 0).result)

    def test_a_cut_that_another_task_factory_allows_fails_the_attempt(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            async def transfer() -> None:
                with task.uncancellable():
                    await task.sleep(5)

            with own_task_factory(), contextlib.suppress(Exception):
                async with asyncio.TaskGroup() as group:
                    group.create_task(transfer())
                    group.create_task(task.step("fail", divmod, 1, 0))

        self.assertRaisesRegex(mesh.NotCompleted, "inside uncancellable", self.start(handler, 0).result)

    def clean_up(self, wait: Any, release: Any, is_sticky: bool = True) -> Any:
        async def book(task: mesh.AsyncTask, name: str) -> None:
            await task.step(f"book-{name}", int)
            try:
                await wait(task.signal(name))
            except mesh.Cancelled:
                with task.uncancellable():
                    await task.sleep(ord(name))
                    await task.step(f"release-{name}", release, name)
                raise

        async def handler(task: mesh.AsyncTask) -> None:
            async with asyncio.TaskGroup() as group:
                group.create_task(task.signal("first"))
                for name in "ab":
                    group.create_task(book(task, name))

        kind = mesh.Kind(f"kind{len(self.kit.worker._handlers)}", retries=0)
        self.kit.worker.handle(kind, sticky_cancel=is_sticky)(handler)
        task = self.kit.client.start(kind)
        self.kit.run_for(1)
        task.cancel()
        return self.kit.client.result(task.id + ":cleanup")

    def test_each_branch_of_a_group_gets_cancelled_and_compensates(self) -> None:
        for wait, is_sticky in ((lambda it: it, True), (lambda it: it, False),
                                (lambda it: asyncio.wait_for(it, 600), True)):
            self.effects.clear()
            self.clean_up(wait, self.pay, is_sticky)
            self.assertEqual([*"ab"], self.effects)

    def test_the_cancel_of_a_group_does_not_outlast_it(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(Exception):
                async with asyncio.TaskGroup() as group:
                    for name in "ab":
                        group.create_task(task.signal(name))
            await asyncio.sleep(0.01)
            with task.uncancellable():
                await task.step("release", self.pay)

        task = self.start(handler, 0)
        self.kit.run_until_idle()
        task.cancel()
        self.kit.client.result(task.id + ":cleanup")
        self.assertEqual(["pay"], self.effects)

    def test_a_failed_compensation_in_a_group_fails_the_clean_up(self) -> None:
        self.assertRaises(mesh.NotCompleted, self.clean_up, lambda it: it, int)


class DeadBranches(Case):
    def run_beside(self, work: Any, rest: Any) -> mesh.Handle[Any]:
        async def handler(task: mesh.AsyncTask) -> Any:
            async def branch() -> None:
                await work(task)
                raise KeyError("iban")

            return await rest(task, asyncio.ensure_future(branch()))

        return self.start(handler, 0)

    def test_an_exception_that_nobody_retrieves_fails_the_attempt(self) -> None:
        async def renew(task: mesh.AsyncTask, _: Any) -> None:
            await task.sleep(1)
            if not task.payload:
                await task.continue_as_new(1)

        for rest in (lambda *_: asyncio.sleep(0), lambda task, _: task.sleep(1)):
            for work, error in ((lambda task: task.step("a", divmod, 1, 0), "ZeroDivisionError"),
                                (lambda task: task.step("a", int), "iban")):
                self.assertRaisesRegex(mesh.NotCompleted, error, self.run_beside(work, rest).result)
        task = self.run_beside(lambda task: task.step("a", lambda: self.pay()), renew)
        self.assertRaisesRegex(mesh.NotCompleted, "iban", task.result)
        self.assertEqual(["pay"], self.effects)

    def test_an_exception_of_a_branch_without_calls_only_gives_a_warning(self) -> None:
        async def rest(task: mesh.AsyncTask, _: Any) -> None:
            await asyncio.sleep(0.01)
            await task.step("a", int)

        task = self.run_beside(lambda _: asyncio.sleep(0), rest)
        self.assertIsNone(task.result())
        self.assertIn("nobody has retrieved", task.get()["warnings"][0])

    def test_a_handler_that_stalls_fails_with_that_exception(self) -> None:
        with mock.patch.object(internals._LoopHost, "PATIENCE", 0.05):
            for work in (lambda task: task.step("a", int), lambda _: asyncio.sleep(0)):
                task = self.run_beside(work, lambda *_: asyncio.wait_for(asyncio.Event().wait(), 5))
                self.assertRaisesRegex(mesh.NotCompleted, "iban", task.result)

    def test_a_handler_may_retrieve_the_exception_later(self) -> None:
        async def rest(task: mesh.AsyncTask, branch: Any) -> str:
            await asyncio.sleep(0.2)
            await task.sleep(1)
            return repr(branch.exception())

        with mock.patch.object(internals._LoopHost, "PATIENCE", 0.05):
            self.assertEqual("KeyError('iban')", self.run_beside(lambda _: asyncio.sleep(0), rest).result())


if __name__ == "__main__":
    unittest.main()
