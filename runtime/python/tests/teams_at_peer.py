"""Scoped tokens and passes at a secure peer. TeamProgramsIT starts that peer, and puts the tokens into TOKEN_name."""

from __future__ import annotations

import asyncio
import os
import unittest
import uuid
from datetime import datetime, timedelta, timezone

import mesh
from timing import PATIENCE

LARGE = "x" * 300_000
ORDER = mesh.Kind("billing.order", str, str, retries=0, retention=3600, keep_alive=4)
COUNT = mesh.Kind("billing.count", int, int, only_state=True)
APPROVED = mesh.Signal("approved", str)


def order(task: mesh.Task) -> str:
    part = task.child("part", "billing.part", task.payload).get()
    try:
        refusal = task.child("secret", "shop.secret", task.payload).get()
    except mesh.NotCompleted as error:
        refusal = error
    return f"{task.id} {len(part)} {task.signal(APPROVED)}: {refusal}"


def count(task: mesh.Task) -> int:
    total: int = task.key_state(0) + task.payload
    task.set_key_state(total)
    return total


class Teams(unittest.TestCase):
    def client(self, token: str) -> mesh.Client:
        client = mesh.Client(token=os.environ["TOKEN_" + token])
        self.addCleanup(client.close)
        return client

    def worker(self, token: str) -> mesh.Worker:
        worker = mesh.Worker(self.client(token))
        worker.handle(ORDER)(order)
        worker.handle(COUNT)(count)
        worker.handle("billing.part")(lambda task: task.payload)
        return worker

    def test_scoped_workers_run_the_workflows_of_any_owner(self) -> None:
        for token in ("billing", "limited", "teamless"):
            with self.worker(token):
                for owner in (token, "shop", "unscoped"):
                    placed = self.client(owner).start(ORDER, LARGE)
                    placed.signal(APPROVED, "Ada")
                    self.assertRegex(placed.result(PATIENCE),
                                 f"^{placed.id} 300000 Ada: .*not start the kind 'shop.secret'")
                    self.assertEqual(token, placed.get()["peer"])
                client, key = self.client("billing"), f"billing.{uuid.uuid4()}"
                self.assertEqual(3, [client.start(COUNT, 1, key=key) for _ in range(3)][-1].result(PATIENCE))

    def test_a_random_id_gets_the_team_and_still_finds_its_task(self) -> None:
        client, first, other = self.client("billing"), str(uuid.uuid4()), str(uuid.uuid4())
        self.assertEqual("billing." + first, client.submit("echo", LARGE, id=first))
        self.assertEqual(LARGE, client.result(first, PATIENCE))
        self.assertEqual("b", client.run("echo", "b", after=[first], wait=PATIENCE))
        self.assertEqual("billing." + other, client.signal_or_start(other, "go", LARGE, kind="billing.unhandled"))
        self.assertTrue(asyncio.run(submit_async()).startswith("billing."))
        client.memory().put("language", "python")
        self.assertIsNotNone(client.memory("billing.default").get("language"))

    def test_a_worker_stops_if_it_may_not_claim(self) -> None:
        with self.assertLogs("mesh"), self.assertRaisesRegex(mesh.MeshError, "is outside your token's team"):
            self.worker("shop").run()

    def test_a_refusal_in_a_handler_fails_only_its_task(self) -> None:
        client = self.client("limited")
        worker = mesh.Worker(client)
        worker.handle("billing.part")(lambda task: client.submit(task.payload))
        with worker:
            with self.assertRaisesRegex(mesh.NotCompleted, "may not start"):
                client.run("billing.part", "shop.secret", wait=PATIENCE)
            client.cancel(client.run("billing.part", "billing.order", wait=PATIENCE))

    def test_passes_send_a_signal_and_read_the_stream(self) -> None:
        client = self.client("billing")
        with self.worker("limited"):
            linked, open_ = client.start(ORDER, "a"), client.start(ORDER, "a")
            link = linked.signal_pass(APPROVED, "Ada", ttl=timedelta(days=3), signal_id="ada", label="Approve")
            self.assertGreater(link.expires, datetime.now(timezone.utc) + timedelta(days=2))
            self.assertNotIn(link.path, repr(link))
            client.request("POST", link.path)
            client.request("POST", open_.signal_pass(APPROVED).path, b'"Bob"')
            self.assertIn(" 1 Ada: ", linked.result(PATIENCE))
            self.assertIn(" 1 Bob: ", open_.result(PATIENCE))
        self.assertIn("end", client.request("GET", linked.stream_pass().path + "?wait=1s"))
        with self.assertRaisesRegex(mesh.MeshError, "no origin"):
            linked.stream_pass(origin="nowhere")


async def submit_async() -> str:
    async with mesh.AsyncClient() as client:
        return await client.submit("echo")


if __name__ == "__main__":
    unittest.main()
