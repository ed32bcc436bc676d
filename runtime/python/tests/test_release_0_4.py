"""Tests programs for release 0.4 with and without MESH_COMPAT, in the kit and at the peer that MESH_URL names."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import importlib.util
import itertools
import logging
import os
import sys
import threading
import unittest
import uuid
from decimal import Decimal
from typing import Any
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from test_handlers import fail
from test_libraries import needs
from test_values import Payment, Refund

if importlib.util.find_spec("pydantic_core"):
    import pydantic

    class Guest(pydantic.BaseModel):
        name: str

    class KnownGuest(Guest):
        passport: str

    class Party(pydantic.BaseModel):
        guests: list[Guest]


def switch(release: str) -> Any:
    return mock.patch.dict(os.environ, MESH_COMPAT=release)


def row() -> dict[str, Any]:
    return {"price": Decimal("1.5")}


class InKit(unittest.TestCase):
    RELEASE = "0.4"

    def setUp(self) -> None:
        self.name = uuid.uuid4().hex
        self.logged: list[str] = []
        internals._logged.clear()
        log = mock.patch.object(logging.getLogger("mesh"), "warning",
                                lambda text, *args, **_: self.logged.append(text % args))
        log.start()
        self.addCleanup(log.stop)
        with switch(self.RELEASE):
            self.connect()

    def connect(self) -> None:
        self.kit = WorkflowKit()
        self.client = self.kit.client

    def serve(self, kind: Any, handler: Any) -> None:
        self.kit.worker.handle(kind)(handler)

    def kind(self, handler: Any, *types: Any, **options: Any) -> mesh.Kind[Any, Any]:
        kind = mesh.Kind(uuid.uuid4().hex, *types, **{"retries": 0, **options})
        self.serve(kind, handler)
        return kind

    def expect(self, seen: Any, in_0_4: Any, in_0_5: Any) -> None:
        self.assertEqual(in_0_4 if self.RELEASE == "0.4" else in_0_5, seen)

    def test_values_are_plain_json_unless_the_kind_is_strict(self) -> None:
        def handler(task: mesh.Task) -> list[str]:
            return [type(it).__name__ for it in (task.payload, task.step("load", row)["price"])]

        self.expect(self.client.run(self.kind(handler, Payment), Refund(1)), ["Payment", "str"], ["Refund", "Decimal"])
        self.assertEqual(["Refund", "Decimal"], self.client.run(self.kind(handler, Payment, strict=True), Refund(1)))
        self.client.run(self.kind(lambda task: row()), row())
        self.expect(len(self.logged), 0, 2)

    @needs("pydantic_core")
    def test_a_field_that_a_dump_leaves_out_is_stored_only_with_a_warning(self) -> None:
        party = Party(guests=[KnownGuest(name="Ada", passport="1")])
        task = self.client.start(self.kind(lambda task: party, Any, Party))
        self.expect(task.result(), Party(guests=[Guest(name="Ada")]), party)
        self.expect("Party.guests[*].passport is stored" in str(task.get().get("warnings")), False, True)
        self.assertEqual(party, self.client.run(self.kind(lambda task: party, Any, Party, strict=True)))

    def test_a_dropped_field_stays_only_with_a_warning(self) -> None:
        self.client.run(self.kind(lambda task: task.set_key_state({"cents": 1, "iban": "x"})), key=self.name)
        self.client.run(self.kind(lambda task: task.set_key_state(task.key_state(Payment))), key=self.name)
        self.expect(["iban" in str(it) for it in (self.client.key(self.name), self.logged)], [False] * 2, [True] * 2)

    def test_calls_of_one_name_are_known_by_their_order(self) -> None:
        orders = iter(["ab", "ba"])
        kind = self.kind(lambda task: [task.step("pay", str, it) for it in next(orders)] + [task.sleep(0.01)])
        self.expect(self.client.run(kind), [*"ab", None], [*"ba", None])

    def test_the_dict_of_an_async_decorated_function_becomes_its_class(self) -> None:
        async def load() -> Payment:
            return Payment(1)

        @functools.wraps(load)
        async def decorated() -> Any:
            return dataclasses.asdict(await load())

        self.serve(self.name, lambda task: type(task.step("load", decorated)).__name__)
        self.expect(self.client.run(self.name), "Payment", "dict")

    def test_a_parent_uses_its_retries(self) -> None:
        child, runs = self.kind(lambda task: fail(OSError())), itertools.count()
        parent = self.kind(lambda task: [next(runs), task.child("a", child).get()], retries=2, backoff=(0.01, 0.01))
        self.assertRaises(mesh.NotCompleted, self.client.run, parent)
        self.expect(next(runs), 4, 2)

    def test_a_request_to_a_failed_task_gets_no_reply(self) -> None:
        task = self.client.submit(self.kind(lambda task: fail(OSError(task.request("price").value))))
        with self.assertRaises((mesh.NoReply, mesh.MeshError)) as raised:
            self.client.ask(task, "price")
        self.expect((type(raised.exception), raised.exception.status), (mesh.NoReply, "failed"), (mesh.MeshError, 424))

    def test_a_cancel_stores_no_state(self) -> None:
        def handler(task: mesh.Task) -> None:
            with contextlib.suppress(mesh.Cancelled):
                task.request("ready").reply()
                task.signal("never")
            task.set_key_state(1)

        self.client.ask(task := self.client.submit(self.kind(handler), key=self.name), "ready")
        self.client.cancel(task)
        self.client.result(task + ":cleanup")
        self.expect(self.client.key(self.name)["state"], None, 1)

    def test_a_stream_keeps_the_text_of_a_caught_step(self) -> None:
        def handler(task: mesh.Task) -> None:
            with contextlib.suppress(OSError):
                task.step("talk", lambda: task.emit("why") or fail(OSError()))

        events = list(self.client.stream(self.client.submit(self.kind(handler))))
        self.expect("".join(it.text for it in events if not any(by.withdraws(it) for by in events)), "why", "")

    def test_a_signal_that_is_not_taken_starts_no_next_task(self) -> None:
        kind = self.kind(lambda task: task.signal("paid") == 2 or task.signal("end"))
        for number in (1, 2):
            self.client.signal_or_start(self.name, "paid", number, kind=kind)
        self.client.signal(self.name, "end")
        self.client.result(self.name)
        self.expect(len(list(self.client.tasks(kind=kind))), 1, 2)


class InKitWithoutSwitch(InKit):
    RELEASE = ""


@unittest.skipUnless(os.environ.get("MESH_URL"), "MESH_URL names no peer")
class AtPeer(InKit):
    def connect(self) -> None:
        self.client = mesh.Client()
        self.addCleanup(self.client.close)

    def serve(self, kind: Any, handler: Any) -> None:
        with switch(self.RELEASE):
            worker = mesh.Worker(self.client, lease_process=False)
        worker.handle(kind)(handler)
        self.addCleanup(worker.start().stop)

    def test_a_dropped_field_stays_in_the_memory_only_with_a_warning(self) -> None:
        for release, stays in (("0.4", False), ("0.5", True)):
            with switch(release), mesh.Client() as client:
                client.memory().put(self.name, {"cents": 1, "iban": "x"})
                client.memory(type=Payment).update(self.name, lambda it: it, default=Payment(0))
                stored = client.memory().get(self.name)
            self.assertEqual([stays] * 2, ["iban" in str(it) for it in (stored, self.logged)])

    def test_the_plain_steps_of_an_async_run_have_a_thread_of_their_own(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            for name in "ab":
                await task.step(name, lambda: threads.add(threading.current_thread()))

        threads: set[threading.Thread] = set()
        kind = self.kind(handler)
        for _ in range(2):
            self.client.run(kind)
        self.assertEqual(2, len(threads))


class Switch(unittest.TestCase):
    def test_another_value_is_refused(self) -> None:
        client = WorkflowKit().client
        for create in (mesh.Client, mesh.AsyncClient, lambda: mesh.Worker(client), WorkflowKit):
            with switch("4"):
                self.assertRaisesRegex(ValueError, "MESH_COMPAT is '4'; set it to 0.4 or 0.5", create)

    def declare(self, release: str, level: int) -> list[Any]:
        """Returns what a worker sends before three runs, if its first request fails."""
        with switch(release):
            worker = WorkflowKit().worker
        run = worker._new_run({"id": "t", "kind": "k", "token": 1, "notes": True, "level": level}, 0)
        with mock.patch.object(worker.client, "_send", side_effect=[mesh.MeshError("busy", 503), None]) as send:
            for _ in range(3):
                internals._finish(worker._declare_kind(run, None))
        return [it.args[0][:3] for it in send.call_args_list]

    @unittest.skipIf(sys.version_info < (3, 10), "exact kinds need Python 3.10")
    def test_a_worker_declares_an_exact_kind_once_it_has_a_key_ttl(self) -> None:
        ttl = {"serialTtl": "PT1H"}
        cases: list[tuple[bool, dict[str, Any], int]] = [
            (True, ttl, 1), (True, {"batch": [ttl]}, 1), (True, {}, 0), (True, {**ttl, "level": 3}, 0), (False, ttl, 0),
            (True, {"level": 5}, 1), (False, {"level": 5}, 0)]
        for exact, fields, expected in cases:
            worker = WorkflowKit().worker
            run = worker._new_run({"id": "t", "kind": "k", "token": 1, "notes": True, "level": 4, **fields}, 0)
            with mock.patch.object(worker.client, "_send") as send:
                for _ in range(2):
                    internals._finish(worker._declare_kind(run, mesh.Kind("k", exact=exact)))
            self.assertEqual(expected, [it.args[0][1] for it in send.call_args_list].count("/v1/work/kinds/k/exact"))

    def test_a_worker_tells_a_mesh_of_level_4_once(self) -> None:
        for release in ("0.4", "0.5"):
            self.assertEqual([("PUT", "/v1/work/kinds/k/compat", {"release": release})] * 2, self.declare(release, 4))
        internals._logged.clear()
        with self.assertLogs("mesh") as logs:
            self.assertEqual([], self.declare("", 4) + self.declare("0.5", 3) + self.declare("0.4", 3))
        self.assertEqual([True], ["need feature level 4" in it for it in logs.output])

    def test_a_task_that_has_begun_without_it_keeps_its_stored_classes(self) -> None:
        kit = WorkflowKit()
        kit.worker.handle(mesh.Kind("k"))(lambda task: [repr(task.step("load", row)), task.sleep(1)][0])
        task = kit.client.start("k")
        kit.run_for(0)
        kit._ledger.acts_as_0_4 = True
        self.assertEqual(repr(row()), task.result())


if __name__ == "__main__":
    unittest.main()
