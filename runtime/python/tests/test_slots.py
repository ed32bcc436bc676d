"""Tests the slots of a worker against a running peer, which MESH_URL names."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import unittest
from typing import Any

import mesh
from test_mesh import Case, client
from timing import PATIENCE, scaled, until


class OwnSlots(Case):
    def test_a_kind_with_a_concurrency_has_that_many_slots_besides_the_shared_ones(self) -> None:
        worker, release = mesh.Worker(client, concurrency=1), threading.Event()
        running: list[str] = []
        most = dict.fromkeys(("plain", "async", "shared"), 0)

        def work(name: str) -> None:
            running.append(name)
            most[name] = max(most[name], running.count(name))
            release.wait(PATIENCE)
            running.remove(name)

        async def handler(task: mesh.AsyncTask, name: str) -> None:
            await task.step("work", work, name)

        worker.handle(mesh.Kind(self.kind + "plain", concurrency=2))(lambda task, name: work(name))
        worker.handle(mesh.Kind(self.kind + "async", concurrency=3))(handler)
        worker.handle(mesh.Kind(self.kind + "shared"))(handler)
        tasks = [client.start(self.kind + name, name) for name in most for _ in range(5)]
        with worker:
            until(lambda: len(running) >= 6)
            release.set()
            for task in tasks:
                task.result(PATIENCE)
        self.assertEqual({"plain": 2, "async": 3, "shared": 1}, most)
        self.assertRaisesRegex(ValueError, "1 to 10,000", mesh.Kind, "k", concurrency=0)

    def test_an_async_run_lends_its_own_slot(self) -> None:
        worker, kind = mesh.Worker(client), mesh.Kind(self.kind, int, int, concurrency=1)

        @worker.handle(kind)
        async def handler(task: mesh.AsyncTask, depth: int) -> int:
            return depth and 1 + await task.step("below", client.run, kind, depth - 1, returns=int)

        with worker:
            self.assertEqual(3, client.run(kind, 3, wait=PATIENCE))


class Bids(Case):
    def test_all_claims_tell_the_slots_under_one_session(self) -> None:
        bids: set[tuple[str | None, str]] = set()

        class Watched(mesh.Client):
            def _send(self, call: Any) -> Any:
                if call.path == "/v1/work":
                    bids.add((call.body.get("session"), call.headers["Mesh-Load"].partition(",")[0]))
                return super()._send(call)

        self.addCleanup((watched := Watched()).close)
        self.start(lambda task: None, watched, concurrency=3)
        for _ in range(5):
            client.run(self.kind, None, wait=PATIENCE)
        self.assertEqual([(True, "slots=3")], [(bool(session), slots) for session, slots in bids])


class AsyncRuns(Case):
    def test_open_runs_need_no_threads(self) -> None:
        async def main(count: int) -> int:
            worker, all_open = mesh.Worker(client, concurrency=count), asyncio.Event()
            threads: list[int] = []

            async def work() -> None:
                threads.append(threading.active_count())
                if len(threads) == count:
                    all_open.set()
                await all_open.wait()

            @worker.handle(self.kind)
            async def handler(task: mesh.AsyncTask, form: int) -> None:
                await task.step("work", (lambda: work()) if form == 0 else work, timeout=600 if form == 1 else None)

            async with mesh.AsyncClient() as other:
                tasks = [await other.start(self.kind, it % 3) for it in range(count)]
                async with worker:
                    for task in tasks:
                        await task.result(PATIENCE)
            return threads[-1]

        before = threading.active_count()
        self.assertLess(asyncio.run(main(300)), before + 75)  # a lambda needs a thread until it has its coroutine

    def test_the_plain_steps_of_a_single_slot_keep_their_thread_until_the_stop(self) -> None:
        threads: set[threading.Thread] = set()

        async def handler(task: mesh.AsyncTask) -> None:
            await asyncio.gather(*[task.step(it, barrier.wait, PATIENCE) for it in "ab"])
            for name in "cde":
                await task.step(name, lambda: threads.add(threading.current_thread()))

        barrier, worker = threading.Barrier(2), self.start(handler, concurrency=1)
        for _ in range(3):
            client.result(self.submit(), PATIENCE)
        worker.stop()
        [thread] = threads
        until(lambda: not thread.is_alive())

    def test_a_result_leaves_while_the_handler_blocks_its_loop(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            await task.step("quick", asyncio.sleep, 0)
            until(lambda: "quick" in [it["name"] for it in client.history(task.id)])

        self.assertIsNone(self.outcome(handler, retries=0))

    def test_a_handler_that_ignores_its_cancel_loses_its_slot(self) -> None:
        release = threading.Event()

        async def handler(task: mesh.AsyncTask, hangs: bool) -> None:
            while self.count("rounds", hangs) and not release.is_set():
                with contextlib.suppress(asyncio.CancelledError):
                    await asyncio.sleep(0.02)

        self.start(handler, concurrency=1, lease=scaled(1))
        self.addCleanup(release.set)
        hanging = self.submit(True)
        until(lambda: self.calls["rounds"])
        client.cancel(hanging)
        self.assertIsNone(client.result(self.submit(False), PATIENCE))

    def test_a_step_may_stop_its_worker(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            await task.step("stop", worker.stop)

        worker = self.start(handler, grace=10 * PATIENCE)
        self.assertIsNone(client.result(self.submit(), PATIENCE))

    def test_a_closed_loop_gives_its_tasks_back_and_fails_the_next_attempt(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            self.count("runs")
            await asyncio.Event().wait()

        async def main() -> None:
            await worker.__aenter__()
            await asyncio.to_thread(until, lambda: self.calls["runs"])

        worker, task_id = mesh.Worker(client, concurrency=1, lease=scaled(1)), self.submit(retries=0)
        worker.handle(self.kind)(handler)
        self.addCleanup(worker.stop)
        with contextlib.closing(asyncio.new_event_loop()) as loop:
            loop.run_until_complete(main())
        self.assertRaisesRegex(mesh.NotCompleted, "event loop is closed", client.result, task_id, PATIENCE)


if __name__ == "__main__":
    unittest.main()
