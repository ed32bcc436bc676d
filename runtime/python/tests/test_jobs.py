"""Tests kinds whose whole handler is one step, with plain and with async handlers."""

from __future__ import annotations

import asyncio
import dataclasses
import inspect
import itertools
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import date
from typing import Any

import mesh
from mesh.testing import WorkflowKit, both_ways
from test_fixes import FixCase
from test_handlers import fail


@dataclasses.dataclass
class Mail:
    day: date


class Bounced(Exception):
    def __init__(self) -> None:
        self.code = 550


class Plain(FixCase):
    def job(self, work: Any, kind: Any = None, payload: Any = None, **fields: Any) -> None:
        def plain(job: mesh.Job, payload: Any) -> Any:
            return work(job, payload)

        async def on_loop(job: mesh.Job, payload: Any) -> Any:
            return await result if inspect.isawaitable(result := work(job, payload)) else result

        self.kit.worker.handle(kind or mesh.Kind.job("mail"))(on_loop if self.is_async else plain)
        self.task = self.kit.client.start(kind or "mail", payload, **fields)

    def bounce(self, job: mesh.Job, payload: Any) -> None:
        self.effects.append((job.try_number(), job.idempotency_key(), self.kit.now()))
        raise Bounced()

    def test_the_result_has_the_type_of_the_kind(self) -> None:
        for hint, value in ((Mail, Mail(date(2027, 1, 1))), (None, None), (bytes, b"\xff"), (str, "1"), (Any, [1]),
                            (str, "x" * 500_000)):
            self.setUp()
            self.job(lambda job, payload: payload, mesh.Kind.job("mail", hint, hint), value)
            self.assertEqual(value, self.task.result())

    def test_it_runs_once_and_once_for_each_retry(self) -> None:
        for named, (options, fields, tries) in self.each(
                default=({}, {}, 11), kind=({"retries": 2}, {}, 3), task=({"retries": 2}, {"retries": 0}, 1),
                waiting=({"retries": 2, "wait_for_fix": True}, {}, 3), listed=({"do_not_retry": Bounced}, {}, 1)):
            with named:
                self.job(self.bounce, mesh.Kind.job("mail", **options), **fields)
                with self.assertRaises(mesh.NotCompleted) as caught:
                    self.task.result()
                failure = caught.exception
                self.assertEqual(("Bounced", {"code": 550}), (failure.error_type, failure.error_fields))
                self.kit.client.retry(self.task.id)
                self.await_end()
                key = self.effects[0][1]
                self.assertEqual([(it + 1, key) for it in range(2 * tries)], [it[:2] for it in self.effects])

    def test_it_has_the_pauses_of_its_task(self) -> None:
        self.job(self.bounce, retries=2, backoff=(60, 90))
        self.await_end()
        self.assertEqual([0, 60, 150], [round((it[2] - self.effects[0][2]).total_seconds()) for it in self.effects])

    def test_a_time_out_uses_a_retry(self) -> None:
        def work(job: mesh.Job, payload: Any) -> None:
            self.effects.append("try")
            self.kit.run_for(6 if len(self.effects) == 1 else 0)
            raise Bounced()

        self.job(work, mesh.Kind.job("mail", retries=2, timeout=5))
        self.check("failed", "try try try", warning="^")

    def test_it_may_wait_for_a_fix(self) -> None:
        self.job(self.partner, mesh.Kind.job("mail", wait_for_fix=True))
        self.assertIsInstance(self.waits("down"), OSError)
        self.check_fix(effects="")

    def test_a_result_that_its_task_refuses_is_not_stored(self) -> None:
        self.job(lambda job, payload: 7 if self.is_fixed else True, mesh.Kind.job("mail", Any, int, wait_for_fix=True))
        self.waits("the result")
        self.is_fixed = True
        self.assertEqual(7, self.task.result())

    def test_any_failure_uses_all_named_retries(self) -> None:
        errors = TimeoutError(), mesh.NotCompleted("x"), mesh.OutcomeUnknown("x"), mesh.MeshError("x"), SystemExit()
        for error, waits in itertools.product((*errors, mesh.Cancelled("x"), asyncio.CancelledError()), (False, True)):
            with self.subTest(error=error, waits=waits):
                self.setUp()
                self.job(lambda job, payload, error=error: self.effects.append("try") or fail(error),
                         mesh.Kind.job("mail", retries=2, wait_for_fix=waits))
                self.check("failed", "try try try")

    def test_other_threads_may_use_it(self) -> None:
        def on_thread(job: mesh.Job) -> int:
            self.effects.append((job.try_number(), done := job.checkpoint(0), job.is_lost, job.idempotency_key()))
            job.emit(str(done))
            job.progress("sending")
            job.save_checkpoint(done + 1)
            return done or fail(OSError())

        def work(job: mesh.Job, payload: Any) -> Any:
            keys.append(job.idempotency_key())
            future = pool.submit(on_thread, job)
            return asyncio.wrap_future(future) if self.is_async else future.result()

        keys: list[str] = []
        with ThreadPoolExecutor(1) as pool:
            self.job(work)
            self.assertEqual(1, self.task.result())
        self.assertEqual([(1, 0, False, keys[0]), (2, 1, False, keys[0])], self.effects)
        self.assertEqual("01", "".join(it.text for it in self.kit.client.stream(self.task.id)))

    def test_it_goes_on_from_its_checkpoint(self) -> None:
        async def work(job: mesh.Job, payload: Any) -> int:
            await job.emit(str(done := job.checkpoint(0)))
            await job.progress("sending")
            await job.save_checkpoint(done + 1)
            return done or fail(mesh.RetryAfter("busy", 5))

        self.job(work)
        self.assertEqual(1, self.task.result())
        self.assertEqual("01", "".join(it.text for it in self.kit.client.stream(self.task.id)))


class Async(Plain):
    is_async = True

    def test_a_sleep_repeats_no_effect(self) -> None:
        async def work(job: mesh.Job, payload: Any) -> None:
            for mail in "abcd":
                self.effects.append(mail)
                await asyncio.sleep(0.001)

        def test(kit: WorkflowKit) -> None:
            self.kit, self.effects = kit, []
            self.job(work)
            self.check("completed", "a b c d")

        both_ways(test)

    def test_a_handler_must_fit_its_kind(self) -> None:
        def with_task(task: mesh.Task) -> None: ...

        def with_job(job: mesh.Job) -> None: ...

        self.assertRaisesRegex(TypeError, "is a job", self.kit.worker.handle(mesh.Kind.job("a")), with_task)
        self.assertRaisesRegex(TypeError, "Kind.job", self.kit.worker.handle(mesh.Kind.workflow("a")), with_job)


if __name__ == "__main__":
    unittest.main()
