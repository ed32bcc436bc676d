"""Starts an id again, in the test kit and at the peer of MESH_URL."""

from __future__ import annotations

import os
import unittest
import uuid
from typing import Any

import mesh
from mesh.testing import WorkflowKit
from timing import PATIENCE


class InKit(unittest.TestCase):
    def setUp(self) -> None:
        self.id = "again-" + uuid.uuid4().hex[:8]
        self.kind = mesh.Kind(self.id, str, str, exact=True, retries=0)
        self.keys: list[str] = []
        keys = self.keys

        def sync(task: mesh.Task, order: str) -> str:
            def work() -> None:
                keys.append(task.idempotency_key)
                task.emit(order)

            task.step("work", work)
            if order == "fail":
                raise RuntimeError("declined")
            if order == "wait":
                task.signal("go")
            return order

        self.serve(sync)

    def serve(self, handler: Any) -> None:
        kit = WorkflowKit()
        self.client = kit.client
        kit.worker.handle(self.kind)(handler)

    def start(self, order: str, again: object = True, **fields: Any) -> mesh.Handle[str]:
        return self.client.start(self.kind, order, id=self.id, again=again, **fields)

    def test_each_call_starts_a_task_and_the_earlier_ones_stay(self) -> None:
        self.assertRaises(mesh.NotCompleted, self.start("fail").result, PATIENCE)
        self.assertEqual(["a", "a"], [self.start("a").result(PATIENCE) for _ in range(2)])
        self.assertEqual("b", self.client.run(self.kind, "b", id=self.id, again=True))
        self.assertEqual("b", self.start("b", again=False).result())
        self.assertEqual(4, len(set(self.keys)))
        earlier = list(self.client.tasks(id_prefix=self.id + ":earlier."))
        self.assertEqual(["cancelled", "completed", "completed"], [it["status"] for it in earlier])
        for task_id, text in ((self.id, "b"), (earlier[1]["id"], "a")):
            self.assertEqual([text], [it.text for it in self.client.stream(task_id) if it.type == "chunk"])

    def test_a_request_counts_once_also_if_it_has_found_an_open_task(self) -> None:
        self.start("wait", "first")
        self.assertRaises(mesh.MeshError, self.start, "other")
        self.start("wait", "second").signal("go")
        self.client.result(self.id, PATIENCE)
        self.assertEqual("b", self.start("b").result(PATIENCE))
        for request in ("first", "second"):
            self.assertEqual("b", self.start("wait", request).result(PATIENCE))
        self.assertRaisesRegex(mesh.MeshError, "another request id", self.start, "c", "first")

    def test_a_cancelled_task_is_replaced(self) -> None:
        handle = self.start("wait")
        next(iter(handle.stream()))
        handle.cancel()
        self.assertRaises(mesh.NotCompleted, handle.result, PATIENCE)
        self.assertEqual("b", self.start("b").result(PATIENCE))

    def test_a_blocked_key_and_another_kind_keep_the_id(self) -> None:
        handle = self.start("fail", key=self.id)
        self.assertRaises(mesh.NotCompleted, handle.result, PATIENCE)
        self.assertRaisesRegex(mesh.MeshError, "blocks its key", self.start, "a", key=self.id)
        self.client.skip(handle.id)
        self.assertRaisesRegex(mesh.MeshError, "of the kind", self.client.start, "other", id=handle.id, again=True)
        self.assertEqual("a", self.start("a", key=self.id).result(PATIENCE))

    def test_the_option_is_never_ignored(self) -> None:
        for wrong in ("", 0, 7):
            self.assertRaisesRegex(ValueError, "request id", self.start, "a", wrong)
        self.assertRaisesRegex(mesh.MeshError, "request id", self.start, "a", "no spaces")
        for again in (True, "request"):
            self.assertRaisesRegex(ValueError, "but no id", self.client.start, self.kind, "a", again=again)
        self.assertEqual([], list(self.client.tasks(kind=self.kind.name)))
        self.assertRaisesRegex(mesh.MeshError, "'again'", self.start, "a", key="k", debounce=True)
        with self.assertRaisesRegex(ValueError, "'again'"):
            self.client.signal_or_start(self.id, "go", kind=self.kind, payload="a", again=True)


@unittest.skipUnless("MESH_URL" in os.environ, "needs a peer in MESH_URL")
class AtPeer(InKit):
    def serve(self, handler: Any) -> None:
        self.client = mesh.Client()
        self.addCleanup(self.client.close)
        worker = mesh.Worker(self.client, lease_process=False)
        worker.handle(self.kind)(handler)
        self.addCleanup(worker.start().stop)


if __name__ == "__main__":
    unittest.main()
