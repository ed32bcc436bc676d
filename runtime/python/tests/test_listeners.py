"""Tests listeners and the timers of a run's loop in the kit. The suite of histories has the rules of their entries."""

from __future__ import annotations

import asyncio
import contextlib
import unittest
from typing import Any

import mesh
from mesh.testing import WorkflowKit, both_ways
from test_exact import Case
from test_exact_loop import block, handler_of, needs_3_11

ADD = mesh.Signal("add", int, reply=int)


def plain_cart(task: mesh.Task) -> list[int]:
    def add(request: mesh.Request) -> None:
        if request.value < 0:
            return request.reject(f"{request.headers['user']} takes away")
        task.sleep(1)
        items.append(task.step("price", int, request.value, id=len(items)))
        request.reply(sum(items))

    items: list[int] = []
    with task.listen_for_requests(ADD, add):
        task.until(lambda: len(items) == 2, 3600)
    return items


async def async_cart(task: mesh.AsyncTask) -> list[int]:
    async def add(request: mesh.AsyncRequest[int]) -> None:
        if request.value < 0:
            return await request.reject(f"{request.headers['user']} takes away")
        await asyncio.sleep(1)
        items.append(await task.step("price", int, request.value, id=len(items)))
        await request.reply(sum(items))

    items: list[int] = []
    with task.listen_for_requests(ADD, add):
        await asyncio.wait_for(task.until(lambda: len(items) == 2), 3600)
    return items


class Listeners(Case):
    def test_a_cart_outlives_bad_requests(self) -> None:
        def test(kit: WorkflowKit) -> None:
            self.kit = kit
            for handler in (plain_cart, async_cart):
                cart = self.start(handler)
                self.assertEqual(1, cart.ask(ADD, 1))
                self.assertRaisesRegex(mesh.Rejected, "aside", cart.ask, "add", "x" * 300_000)
                self.assertRaisesRegex(mesh.Rejected, "eve takes away", cart.ask, ADD, -1, headers={"user": "eve"})
                self.assertEqual((4, [1, 3]), (cart.ask(ADD, 3), cart.result()))

        both_ways(test)

    def test_a_woken_handler_waits_for_its_listener(self) -> None:
        async def handler(task: mesh.AsyncTask, then: str) -> None:
            async def listener(value: int) -> None:
                woken.set()
                await asyncio.sleep(60)
                await task.step("listener", self.effects.append, "listener")

            woken = asyncio.Event()
            task.listen(ADD, listener)
            await woken.wait() if then == "endless" else await asyncio.wait_for(woken.wait(), 3600)
            if then != "return":
                await (task.unwind() if then == "unwind" else asyncio.sleep(1))
                await task.step("handler", self.effects.append, "handler")

        for then in ("return", "unwind", "sleep"):
            self.effects.clear()
            self.start(handler, then).signal(ADD, 1)
            self.task.result()
            self.assertEqual(["listener"] if then == "return" else ["listener", "handler"], self.effects)
        self.assertRaisesRegex(mesh.NotCompleted, r"task.until\(", self.start(handler, "endless").result)

    def test_a_cancel_ends_a_listener_in_its_sleep(self) -> None:
        for handler in (plain_cart, async_cart):
            self.start(handler).signal(ADD, 1)
            self.kit.run_for(0.5)
            self.task.cancel()
            self.kit.run_for(0)
            self.assertEqual("cancelled", self.task.get()["status"])

    def test_the_dry_replay_hears_no_more_than_its_run(self) -> None:
        def handler(task: mesh.Task) -> list[int]:
            heard: list[int] = []
            task.listen(ADD, heard.append)
            with contextlib.suppress(mesh.NotCompleted):
                task.child("pay", "none").get()
            return heard

        self.start(handler)
        self.kit.run_for(0)
        self.kit.client.cancel(self.task.id + ":pay")
        self.task.signal(ADD, 1)
        self.assertEqual([], self.task.result())

    def test_misuses_are_explained(self) -> None:
        async def locks(task: mesh.AsyncTask) -> None:
            async with (lock := asyncio.Lock()):
                task.listen(ADD, lambda _: lock.acquire())
                await task.sleep(1)

        self.start(locks).signal(ADD, 1)
        self.assertRaisesRegex(mesh.NotCompleted, "it needs no lock", self.task.result)
        self.refused("async only in an async handler", lambda task: task.listen(ADD, asyncio.sleep))
        self.refused("like lambda", lambda task: task.until(False))
        self.refused("only read variables", lambda task: task.until(task.random))


class TimersOfTheLoop(Case):
    def check(self, limited: Any) -> None:
        async def pause() -> None:  # a sleep that asyncio has not made
            asyncio.get_running_loop().call_later(60, (over := asyncio.Event()).set)
            await over.wait()

        async def handler(task: mesh.AsyncTask) -> list[str]:
            async def saga() -> list[Any]:
                return await asyncio.gather(asyncio.sleep(60), pause(), task.unwind(), return_exceptions=True)

            return [type(it).__name__ for it in await limited(saga(), 3600)]

        self.assertEqual(["Cancelled", "Cancelled", "NoneType"], self.result(handler))

    def test_an_unwind_stops_each_timer_but_those_around_it(self) -> None:
        self.check(asyncio.wait_for)

    @needs_3_11
    def test_an_unwind_spares_the_block_around_it(self) -> None:
        self.check(block)
        self.result(handler_of(lambda task: block(task.unwind(), 5)))

    def test_a_stopped_sleep_does_not_settle_for_a_later_cancel(self) -> None:
        async def other(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(mesh.Cancelled):
                await task.sleep(1)
            with task.uncancellable():
                await asyncio.sleep(60)

        self.start(handler_of(lambda task: asyncio.gather(task.unwind(), other(task))))
        self.kit.run_for(0)
        self.task.cancel()
        self.task.result()


class Races(Case):
    def test_the_kit_finds_a_loser_that_could_swallow_a_signal(self) -> None:
        async def digest(task: mesh.AsyncTask, way: str) -> None:
            item, quiet = asyncio.ensure_future(task.signal("item")), asyncio.ensure_future(task.sleep(1))
            await asyncio.wait([item, quiet], return_when=asyncio.FIRST_COMPLETED)
            if way == "cancels":
                item.cancel()
            if way != "returns":
                await task.step("mail", int)
            if way == "cancels late" or (way == "asks" and not item.done()):
                item.cancel()
            if way == "waits again":
                with contextlib.suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(item, 1)

        for way in ("cancels", "returns", "asks", "waits again"):
            self.result(digest, way)
        for way in ("forgets", "cancels late"):
            self.assertRaisesRegex(AssertionError, "rule 5.*'item' has lost a race", self.result, digest, way)


if __name__ == "__main__":
    unittest.main()
