"""Tests the calls that the suite of histories cannot, because they need a clock, a thread, a log or another task."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import threading
import unittest
import uuid
from decimal import Decimal
from typing import Any
from unittest import mock

import mesh
from test_exact import Case
from test_handlers import fail
from timing import PATIENCE, until


class InKit(Case):
    def test_another_task_gets_values_as_they_were_at_the_call(self) -> None:
        async def sender(task: mesh.AsyncTask) -> Any:
            value = {"cents": 1}
            started = task.signal_or_start("start", "ada", "credit", value, kind=account, payload=value)
            value["cents"] = 2
            await started
            told = task.signal_task("tell", "ada", "credit", value)
            value["cents"] = 3
            return await told

        account = mesh.Kind.workflow("account")
        self.kit.worker.handle(account)(lambda task: [task.payload, task.signal("credit"), task.signal("credit")])
        self.result(sender)
        self.assertEqual([1, 1, 2], [it["cents"] for it in self.kit.client.task("ada").result()])

    def test_the_sender_is_warned_of_a_signal_that_changes(self) -> None:
        credit = mesh.Signal("credit", dict[str, Any])
        self.start(lambda task: task.signal_task("tell", "ada", credit, {"range": (1, 2)})).result()
        self.assertRegex(self.task.get()["warnings"][0], "signal 'credit', value.range changes its class")

    def test_each_sign_of_life_begins_the_heartbeat_time_out_again(self) -> None:
        def work(task: mesh.Task, pause: int) -> None:
            for beat in (task.heartbeat, lambda: task.emit("x"), lambda: task.save_checkpoint(1), task.heartbeat):
                self.kit.run_for(pause)
                beat()

        def handler(task: mesh.Task, pause: int) -> None:
            task.step("copy", work, task, pause, heartbeat_timeout=10, timeout=35)

        self.result(handler, 8)
        self.assertRaisesRegex(mesh.NotCompleted, "not ended within 35 s", self.result, handler, 9)
        self.assertRaisesRegex(mesh.NotCompleted, "no heartbeat for 10 s", self.result, handler, 10)

    def test_a_kind_does_not_retry_its_classes(self) -> None:
        def work(task: Any) -> None:
            self.effects.append(1)
            raise KeyError("card")

        for handler in (work, lambda task: task.step("pay", work, task)):
            self.assertRaises(mesh.NotCompleted, self.result, handler, retries=3, do_not_retry=LookupError)
        self.assertEqual([1, 1], self.effects)

    def test_other_kinds_pass_the_options_to_work_that_takes_them(self) -> None:
        options = {"heartbeat_timeout": 0, "do_not_retry": "x"}
        self.assertEqual(options, self.result(lambda task: task.step("a", lambda **it: it, **options), exact=False))

    def test_each_line_is_logged_once(self) -> None:
        def handler(task: mesh.Task) -> None:
            log = task.logger(logging.getLogger("shop")).getChild("cart")
            log.info("before")
            task.step("work", lambda: log.info("inside"))
            task.sleep(1)
            log.info("after")

        with self.assertLogs("shop") as logs:
            self.result(handler)
        self.assertEqual([(it, __file__) for it in ("before", "inside", "after")],
                         [(it.msg, it.pathname) for it in logs.records])

    def test_a_signal_arrives_once_although_its_answer_is_lost(self) -> None:
        def lossy(*args: Any, **options: Any) -> None:
            send(*args, **options)
            if patched.call_count == 1:
                raise mesh.MeshError("no answer")

        inbox, send = self.start(lambda task: [task.signal("note"), task.signal("note")]), self.kit.client.signal
        with mock.patch.object(self.kit.client, "signal", side_effect=lossy) as patched:
            self.result(lambda task: [task.signal_task("tell", inbox.id, "note", it, id=it) for it in "ab"])
        self.assertEqual(["a", "b"], inbox.result())

    def test_only_the_first_cancel_finds_an_open_task(self) -> None:
        inbox = self.start(lambda task: task.signal("note"))
        self.assertEqual([True, False], self.result(
            lambda task: [task.sleep(1) or task.cancel_task("stop", inbox.id, id=it) for it in range(2)]))

    def test_callers_get_the_class_and_the_fields_of_an_error(self) -> None:
        def parent(task: mesh.Task) -> Any:
            try:
                return task.child("pay", "kind0").get()
            except mesh.NotCompleted as failure:
                return [failure.error_type, failure.error_fields]

        error = ValueError("x" * 9000)  # too long for the parent's own copy
        vars(error).update(cents=Decimal(7), code=4, _secret="s", lock=threading.Lock())
        with self.assertRaises(mesh.NotCompleted) as caught:
            self.result(lambda task: fail(error))
        expected = ["ValueError", {"cents": "7", "code": 4}]
        self.assertEqual(expected, [caught.exception.error_type, caught.exception.error_fields])
        self.assertEqual(expected, self.start(parent).result())

    def test_a_handler_warns(self) -> None:
        self.start(lambda task: (task.warn("no stock"), task.sleep(1)) and None).result()
        self.assertEqual(["no stock"], self.task.get()["warnings"])

    def test_an_error_names_the_right_call(self) -> None:
        def swapped(order: str, task: mesh.Task) -> None: ...

        self.refused(r"task.child\(name, kind", lambda task: task.child(mesh.Kind("ship"), "book"))
        self.refused(r"task.child\(name, kind", lambda task: task.start("ship", mesh.Kind("ship"), "book"))
        self.refused("name of the step first", lambda task: task.signal_task("cart-7", mesh.Signal("add"), 1))
        self.refused("classes of exceptions", lambda task: task.step("a", int, do_not_retry=["KeyError"]))
        self.refused("more than 0", lambda task: task.step("a", int, heartbeat_timeout=0))
        self.assertRaisesRegex(TypeError, "reply=", mesh.Request, "add", int, int)
        self.assertRaisesRegex(TypeError, r"\(task, payload\)", self.start, swapped)


@unittest.skipUnless(os.environ.get("MESH_URL"), "MESH_URL names no peer")
class AtPeer(unittest.TestCase):
    def setUp(self) -> None:
        self.client = mesh.Client()

    def kind(self, handler: Any) -> mesh.Kind[Any, Any]:
        kind = mesh.Kind(f"calls-{uuid.uuid4().hex[:12]}", exact=True, retries=0)
        worker = mesh.Worker(self.client, name=kind.name, lease_process=False)
        worker.handle(kind)(handler)
        self.addCleanup(worker.start().stop)
        return kind

    def test_a_listener_stops_the_step_beside_it(self) -> None:
        def blocking(task: Any) -> None:
            self.client.signal(task.id, "stop")
            until(task.heartbeat)

        async def waiting(task: Any) -> None:
            await asyncio.to_thread(self.client.signal, task.id, "stop")
            await asyncio.Event().wait()

        def plain(task: mesh.Task) -> Any:
            with task.uncancellable() if task.payload == "shielded" else contextlib.nullcontext():
                step = task.start("copy", blocking if task.payload == "blocking" else waiting, task, retries=3)
            task.listen("stop", lambda _: step.cancel())
            return step.get() if isinstance(step, mesh.Step) else step

        async def concurrent(task: Any) -> None:
            await plain(task)

        for kind in map(self.kind, (plain, concurrent)):
            for way in ("blocking", "waiting", "shielded"):
                self.assertRaisesRegex(mesh.NotCompleted, "StepStopped", self.client.run, kind, way, wait=PATIENCE / 2)

    def test_a_step_that_stalls_times_out(self) -> None:
        async def stall() -> None:
            await asyncio.Event().wait()

        async def concurrent(task: mesh.AsyncTask) -> None:
            await task.step("copy", stall, heartbeat_timeout=0.05)

        for handler in (concurrent, lambda task: task.step("copy", stall, heartbeat_timeout=0.05)):
            self.assertRaisesRegex(mesh.NotCompleted, "heartbeat", self.client.run, self.kind(handler), wait=PATIENCE)

    def test_a_handler_reaches_other_tasks(self) -> None:
        async def handler(task: mesh.AsyncTask) -> list[Any]:
            child = task.child("first", inbox, task_id=first)
            seen = [await child.id()]
            for tries in range(1000):  # the mesh starts the child by itself
                if await task.signal_task("tell", first, "note", id=tries):
                    break
            seen += [await child, await task.signal_or_start("open", second, "other", kind=inbox)]
            for target in (second, first, "missing"):
                seen += [await task.signal_task("poke", target, "other", id=target),
                         await task.cancel_task("stop", target, id=target)]
            return seen

        inbox = self.kind(lambda task: task.signal("note") or task.headers_of("note"))
        first, second = f"{inbox.name}-1", f"{inbox.name}-2"
        self.assertEqual([first, {"user": "ada"}, True, True, True, False, False, False, False],
                         self.client.run(self.kind(handler), task_headers={"user": "ada"}, wait=PATIENCE))


if __name__ == "__main__":
    unittest.main()
