"""All that the sender of a signal sees, in the test kit and at the peer of MESH_URL."""

from __future__ import annotations

import logging
import os
import time
import unittest
import uuid
from typing import Any, Iterator

import mesh
from mesh.testing import WorkflowKit
from timing import PATIENCE

ADD = mesh.Signal("add", int, reply=Any)


class Declined(mesh.PermanentFailure):
    code = 0


class Region(mesh.Interceptor):
    def signal(self, signal: mesh.OutgoingSignal) -> Iterator[None]:
        if signal.name == "add":
            signal.headers["region"] = "Köln\n"
        yield


def cart(task: mesh.Task) -> None:
    while (asked := task.request(ADD)).value < 0:
        asked.reject("too little")
    asked.reply([asked.value, dict(asked.headers)])
    if asked.value:
        task.continue_as_new(None)


class InKit(unittest.TestCase):
    def setUp(self) -> None:
        self.id = "senders-" + uuid.uuid4().hex[:8]
        self.kind = mesh.Kind(self.id, exact=True)
        self.connect()

    def connect(self) -> None:
        self.kit = WorkflowKit(interceptors=[Region()])
        self.client = self.kit.client

    def serve(self, handler: Any) -> None:
        self.kit.worker.handle(self.kind)(handler)

    def test_a_request_starts_its_task_and_carries_its_own_headers(self) -> None:
        self.serve(cart)
        for user in ("ada", "bob"):
            reply = self.client.ask_or_start(self.id, ADD, 1, kind=self.kind, task_headers={"user": user},
                                             wait=PATIENCE)
            self.assertEqual([1, {"user": user, "region": "Köln\n"}], reply)
        self.assertEqual("eve", self.client.ask(self.id, ADD, 0, headers={"user": "eve"})[1]["user"])

    def test_a_rejection_is_repeated_and_a_misfit_stays_unread(self) -> None:
        self.serve(cart)
        handle = self.client.start(self.kind)
        for _ in range(2):
            with self.assertRaises(mesh.Rejected) as caught:
                handle.ask(ADD, -1, id="little")
            self.assertEqual(("too little", False), (caught.exception.reason, caught.exception.is_set_aside))
        handle.signal("add", {}, id="bad")
        handle.ask(ADD, 1)
        handle.ask(ADD, 2)
        with self.assertRaises(mesh.Rejected) as caught:
            handle.ask("add", {}, id="bad")
        self.assertTrue(caught.exception.is_set_aside)
        [unread] = handle.get()["unread"]
        self.assertEqual(("bad", caught.exception.reason), (unread["id"], unread["reason"]))
        deadline = time.monotonic() + PATIENCE
        while True:  # the task has continued as new, so a repair is a conflict while a worker claims or runs it
            try:
                handle.repair("redeliver", entry=unread["entry"])
                break
            except mesh.MeshError as error:
                if error.status != 409 or time.monotonic() > deadline:
                    raise
            time.sleep(0.02)
        handle.ask(ADD, 0)
        handle.result(PATIENCE)
        self.assertEqual((1, 1), (handle.get()["unreadCount"], len(handle.get()["warnings"])))

    def test_two_signals_without_ids_are_two_for_an_exact_kind(self) -> None:
        def loan(task: mesh.Task) -> int:
            task.request(ADD).reply(None)
            return task.signal("paid") + task.signal("paid")

        self.serve(loan)
        handle = self.client.start(self.kind.name)
        handle.ask(ADD, 0)
        self.assertEqual([True, True, 100], [handle.send("paid", 50), handle.send("paid", 50), handle.result(PATIENCE)])

    def test_a_sender_learns_of_a_repeat(self) -> None:
        handle = self.client.start(self.id)
        self.addCleanup(handle.cancel)
        self.assertEqual([True, False], [handle.send("add", 1, id="a") for _ in range(2)])
        with self.assertLogs("mesh", logging.WARNING) as log:
            self.assertEqual([True, False], [handle.send("paid", 1) for _ in range(2)])
        self.assertIn("repeat", log.output[0])

    def test_the_next_task_has_the_headers_of_its_oldest_signal(self) -> None:
        for user in ("ada", "bob", "eve"):
            self.client.signal_or_start(self.id, ADD, 1, kind=self.kind, id=user, task_headers={"user": user})
        self.serve(lambda task: task.request(ADD).reply(task.headers["user"]))
        self.assertEqual("bob", self.client.ask(self.id, ADD, 1, id="bob", timeout=PATIENCE))

    def test_a_caller_finds_a_child_by_its_own_id_and_no_removed_tag(self) -> None:
        def family(task: mesh.Task, is_child: Any) -> str:
            task.untag("new")
            for name in () if is_child else ("one", "two"):
                task.child(name, self.kind, True, task_id=self.id).get()
            return task.id

        self.serve(family)
        parent = self.client.start(self.kind, False, tags={"new": "yes"})
        self.assertRaisesRegex(mesh.NotCompleted, "another task already has the id", parent.result, PATIENCE)
        self.assertEqual((self.id, None), (self.client.result(self.id), parent.get().get("tags")))

    def test_a_caller_gets_the_class_and_the_fields_of_an_error(self) -> None:
        def pay(task: mesh.Task) -> None:
            error = Declined("no money")
            error.code = 51
            raise error

        self.serve(pay)
        with self.assertRaises(mesh.NotCompleted) as caught:
            self.client.run(self.kind, wait=PATIENCE)
        self.assertEqual(("Declined", {"code": 51}), (caught.exception.error_type, caught.exception.error_fields))


@unittest.skipUnless("MESH_URL" in os.environ, "needs a peer in MESH_URL")
class AtPeer(InKit):
    def connect(self) -> None:
        self.client = mesh.Client(interceptors=[Region()])
        self.addCleanup(self.client.close)

    def serve(self, handler: Any) -> None:
        worker = mesh.Worker(self.client, lease_process=False)
        worker.handle(self.kind)(handler)
        self.addCleanup(worker.start().stop)


class WrongGuesses(unittest.TestCase):
    def test_each_error_names_the_right_call(self) -> None:
        client, kind = WorkflowKit().client, mesh.Kind("cart", exact=True)
        for guess, remedy in [(lambda: client.task(kind, "c"), r"task\(task_id, KIND\)"),
                              (lambda: client.signal_or_start(kind, None, ADD, 1, id="c"), r"\(task_id, signal, value"),
                              (lambda: client.task("c").describe(), r"call get\(\)"),
                              (lambda: client.start(kind, headers={}), "task_headers=")]:
            self.assertRaisesRegex((TypeError, AttributeError), remedy, guess)


if __name__ == "__main__":
    unittest.main()
