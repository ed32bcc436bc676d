"""Tests typed kinds and async workers against a running peer, which MESH_URL names."""

from __future__ import annotations

import asyncio
import dataclasses
import os
import signal
import threading
import unittest
from decimal import Decimal
from typing import Any

import mesh
from test_mesh import Case, Declined, client
from timing import PATIENCE, scaled, until


@dataclasses.dataclass
class Account:
    balance: Decimal = Decimal(0)


class Kinds(Case):
    def setUp(self) -> None:
        super().setUp()
        self.worker = mesh.Worker(client, lease=scaled(1))

    def result(self, payload: Any = None, **fields: Any) -> Any:
        with self.worker:
            return client.result(client.submit(self.kind, payload, **fields), PATIENCE)

    def test_run_returns_the_typed_result_or_says_why_not(self) -> None:
        kind = mesh.Kind(self.kind, int, Account, retries=0)

        @self.worker.handle(kind)
        def handler(task: mesh.Task, depth: int) -> Account:
            return client.run(kind, depth - 1) if depth > 1 else Account(Decimal(1 // depth))

        async def run() -> Account:
            async with mesh.AsyncClient() as other:
                return await other.run(kind, 1, wait=PATIENCE)

        self.assertRaisesRegex(TimeoutError, "still queued", client.run, kind, 1, wait=0.01)
        with self.worker:
            same = [client.run(kind, 10, id=self.kind, wait=PATIENCE) for _ in range(2)]
            self.assertEqual([Account(Decimal(1))] * 3, [*same, asyncio.run(run())])
            self.assertRaisesRegex(mesh.NotCompleted, "ZeroDivisionError", client.run, kind, 0)

    def test_a_checkpoint_outlasts_its_run_and_a_repair_runs_the_step_again(self) -> None:
        async def load(task: mesh.AsyncTask) -> int:
            await task.save_checkpoint(tries := task.checkpoint(0) + 1)
            return tries if tries > 2 else tries // 0

        @self.worker.handle(kind := mesh.Kind(self.kind, backoff=(0.001, 0.001)))
        async def handler(task: mesh.AsyncTask) -> None:
            self.count(f"got {await task.step('load', load, task)}")
            raise mesh.PermanentFailure("no")

        with self.worker:
            self.assertRaises(mesh.NotCompleted, (task := client.start(kind)).result, PATIENCE)
        self.assertEqual({"got 3": 1}, self.calls)
        plan = task.repair("rerun", entry="load", preview=True)
        self.assertIn("load", [it["name"] for it in task.history()])
        self.assertTrue(task.repair("rerun", entry="load", check=plan["check"])["done"])
        self.assertNotIn("load", [it["name"] for it in task.history()])

    def test_a_kind_retries_steps_and_tasks_and_numbers_its_names(self) -> None:
        @self.worker.handle(mesh.Kind(self.kind, retries=1, backoff=(0.001, 0.001), retention=77))
        async def handler(task: mesh.AsyncTask) -> Any:
            return [await task.step("same", self.fail_once, it) for it in "ab"] + [self.fail_once("c")]

        self.assertEqual(["a", "b", "c"], self.result())
        self.assertIn(self.kind, str(client.request("GET", "/v1/retentions")))

    def test_zero_retries_override_those_of_the_kind(self) -> None:
        failing, parent = mesh.Kind(self.kind, retries=1), mesh.Kind(self.kind + "-parent", retries=0)
        self.worker.handle(failing)(lambda task, name: self.fail_once(name))
        self.worker.handle(parent)(lambda task, name: task.child("child", failing, name, retries=0).get())
        with self.worker:
            for task in (client.start(failing, "typed", id=self.kind, retries=0),
                         client.start(self.kind, "named", retries=0), client.start(parent, "child")):
                self.assertRaises(mesh.NotCompleted, task.result, PATIENCE)
        self.assertEqual({"typed": 1, "named": 1, "child": 1}, self.calls)

    def test_a_parent_gets_the_typed_results_and_the_exception_of_keyed_children(self) -> None:
        deposit = mesh.Kind(self.kind + "-deposit", Decimal, Account, retries=0)

        @self.worker.handle(deposit)
        def add(task: mesh.Task, amount: Decimal) -> Account:
            if amount < 0:
                raise Declined(7, amount=amount)
            task.set_key_state(Account(task.key_state(Account()).balance + amount))
            return task.key_state(type=Account)

        @self.worker.handle(mesh.Kind(self.kind, retries=0))
        async def parent(task: mesh.AsyncTask, amounts: list[Decimal]) -> Any:
            balances = []
            try:
                for amount in amounts:
                    balances.append((await task.child("add", deposit, amount, key=self.kind)).balance)
            except Declined as error:
                return [*balances, error.code]

        self.assertEqual(["0.1", "0.3", 7], self.result([0.1, 0.2, -1]))

    def test_the_worker_logs_a_payload_that_does_not_fit(self) -> None:
        self.worker.handle(mesh.Kind(self.kind, Account))(lambda task, account: None)
        with self.assertLogs("mesh", "WARNING") as logs, self.worker:
            task_id = client.submit(self.kind, {"balance": "much"})
            self.addCleanup(client.cancel, task_id)
            until(lambda: f"task '{task_id}' has failed: the handler cannot use its payload" in "".join(logs.output))

    def test_a_worker_refuses_an_address_in_place_of_a_client(self) -> None:
        self.assertRaisesRegex(TypeError, "needs a client", mesh.Worker, "http://127.0.0.1:7070")

    def test_the_time_out_of_a_kind_cancels_async_work(self) -> None:
        async def hang() -> None:
            try:
                self.count("begun")
                await asyncio.sleep(2 * PATIENCE)
            finally:
                self.count("cancelled")

        @self.worker.handle(mesh.Kind(self.kind, retries=0, timeout=scaled(0.2)))
        async def handler(task: mesh.AsyncTask) -> None:
            await task.step("hang", hang)

        with self.worker:
            # The peer has this timer, so it may end a task before the work begins.
            until(lambda: self.assert_fails("time", client.submit(self.kind)) or self.calls["begun"])
            until(lambda: self.calls["cancelled"])

    def test_an_async_handler_has_many_children_large_values_and_a_long_stream(self) -> None:
        async def speak(task: mesh.AsyncTask) -> None:
            await task.progress("speaking")
            for _ in range(8):
                await task.emit("x" * 65_536)

        @self.worker.handle(self.kind)
        async def handler(task: mesh.AsyncTask, text: str) -> int:
            if ":" in task.id:
                return len(text)
            await task.step("speak", speak, task)
            texts = [text, *["b" * 30_000] * 20]
            return sum(await asyncio.gather(*(task.child(f"c{at}", self.kind, it) for at, it in enumerate(texts))))

        self.assertEqual(900_000, self.result("a" * 300_000, id=self.kind))
        self.assertEqual(8 * 65_536, sum(len(it.text) for it in client.stream(self.kind)))

    def test_an_async_handler_cannot_block_on_a_task_that_needs_its_slot(self) -> None:
        @self.worker.handle(self.kind)
        async def handler(task: mesh.AsyncTask) -> None:
            async with mesh.AsyncClient() as own:
                await own.result(task.id, PATIENCE)

        self.assertRaisesRegex(mesh.NotCompleted, "may need its slot", self.result)

    def test_the_task_of_a_lost_answer_runs_although_another_keeps_their_session_alive(self) -> None:
        sessions: set[str] = set()
        lost: list[str] = []
        release = threading.Event()

        class Lossy(mesh.Client):
            def _send(self, call: Any) -> Any:
                if call.path != "/v1/work":
                    return super()._send(call)
                answer = super()._send(call._replace(body={**call.body, "max": 1}))
                if answer.value and (session := call.body.get("session")) and not lost:
                    if session in sessions:
                        lost.append(answer.value[0]["id"])
                        raise mesh.MeshError("the answer is lost")
                    sessions.add(session)
                return answer

        def hasten_search(seconds: float) -> bool:
            is_search = threading.current_thread().name == "mesh-strays"
            return threading.Event.wait(worker._stopping, 0.05 if is_search else seconds)

        self.addCleanup((lossy := Lossy()).close)
        worker = self.start(lambda task: self.count(task.id, task.id in lost) or release.wait(), lossy, concurrency=24)
        worker._stopping.wait = hasten_search
        self.addCleanup(release.set)
        for _ in range(10):
            self.submit()
        until(lambda: lost)
        self.assertTrue(client.result(lost[0], PATIENCE))
        self.assertEqual({1}, set(self.calls.values()))

    def test_serve_shares_the_loop_and_finishes_its_task_before_it_stops(self) -> None:
        async def main(stop: Any) -> None:
            worker, loop = mesh.Worker(mesh.AsyncClient()), asyncio.get_running_loop()
            self.addCleanup(worker.client.close)

            async def work() -> bool:
                stop(worker, serving)
                await asyncio.to_thread(worker._stopping.wait, PATIENCE)
                return asyncio.get_running_loop() is loop

            @worker.handle(self.kind)
            async def handler(task: mesh.AsyncTask) -> Any:
                return [await task.step("work", work), asyncio.get_running_loop() is loop]

            serving = asyncio.create_task(worker.serve())
            await asyncio.wait([serving], timeout=PATIENCE)

        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, signal.SIG_DFL))
        for stop in [lambda worker, serving: serving.cancel(), lambda worker, serving: worker.stop(),
                     lambda worker, serving: os.kill(os.getpid(), signal.SIGTERM)]:
            task_id = self.submit()
            asyncio.run(main(stop))
            self.assertEqual([True, True], client.result(task_id, 0))


if __name__ == "__main__":
    unittest.main()
