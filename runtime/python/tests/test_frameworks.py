"""Tests what frameworks need of a handler: their own branches and queues, and the pauses that a service asks for."""

from __future__ import annotations

import asyncio
import copy
import unittest
from typing import Any
from unittest import mock

import internals
import mesh
from test_handlers import Case

FRAMEWORK = '''
import asyncio

async def produce(queue, calls):
    for call in calls:
        queue.put_nowait(await call())

async def stream(calls):
    queue = asyncio.Queue()
    producer = asyncio.ensure_future(produce(queue, calls))
    results = [await read(queue) for _ in calls]
    await producer
    return results

async def read(queue):
    return await queue.get()

async def limit(calls, wrap):
    permits = asyncio.Semaphore(1)
    async def limited(call):
        async with permits:
            return await wrap(call())
    return await asyncio.gather(*[limited(it) for it in calls])

async def race(calls):
    return [await it for it in asyncio.as_completed([asyncio.ensure_future(produce(asyncio.Queue(), calls))])]
'''


class Queues(Case):
    def setUp(self) -> None:
        super().setUp()
        self.framework: dict[str, Any] = {"__name__": "framework.streams"}
        exec(compile(FRAMEWORK, "site-packages/framework/streams.py", "exec"), self.framework)
        patience = mock.patch.object(internals._LoopHost, "PATIENCE", 0.05)
        patience.start()
        self.addCleanup(patience.stop)

    def test_a_wait_for_the_branches_of_a_package_is_no_lookup(self) -> None:
        for function, expected in (("stream", ["pay", None]), ("race", [None])):
            async def handler(task: mesh.AsyncTask, *, function: str = function) -> Any:
                return await self.framework[function]([lambda: task.step("pay", self.pay), lambda: task.sleep(60)])

            task = self.start(handler)
            self.assertEqual((expected, []), (task.result(), task.get().get("warnings", [])))

    def test_a_wait_for_the_limiter_of_a_package_that_makes_calls_is_no_lookup(self) -> None:
        for wrap in (lambda it: it, asyncio.ensure_future, lambda it: asyncio.wait_for(it, 60)):
            async def handler(task: mesh.AsyncTask, *, wrap: Any = wrap) -> Any:
                paid = await self.framework["limit"]([lambda: task.step("pay", self.pay)] * 3, wrap)
                return await task.sleep(1) or paid

            task = self.start(handler)
            self.assertEqual((["pay"] * 3, []), (task.result(), task.get().get("warnings", [])))

    def test_a_queue_that_no_branch_of_its_package_fills_is_a_lookup(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            async def fill() -> None:
                pool.put_nowait(await task.step("pay", self.pay))

            pool: asyncio.Queue[str] = asyncio.Queue()
            return (await asyncio.gather(self.framework["read"](pool), fill()))[0]

        task = self.start(handler)
        self.assertEqual("pay", task.result())
        self.assertIn("awaited something outside steps", task.get()["warnings"][0])


class Pauses(Case):
    def test_a_step_is_retried_when_its_failure_asks(self) -> None:
        def handler(task: mesh.Task) -> Any:
            try:
                return task.step("pay", self.pay, "try", mesh.RetryAfter("busy", 3600), retries=1)
            except mesh.RetryAfter as error:
                return [str(error), error.seconds]

        task = self.start(handler)
        self.kit.run_for(3590)
        self.assertEqual(["try"], self.effects)
        self.kit.run_for(20)
        self.assertEqual((["try", "try"], ["busy", 3600]), (self.effects, task.result()))

    def test_a_pause_is_checked_and_can_be_copied(self) -> None:
        for seconds in (-1, float("nan"), float("inf")):
            self.assertRaises(ValueError, mesh.RetryAfter, "busy", seconds)
        self.assertEqual(5, copy.copy(mesh.RetryAfter("busy", 5)).seconds)


if __name__ == "__main__":
    unittest.main()
