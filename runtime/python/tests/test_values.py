"""Tests the rules for values that a drawn type does not reach: warnings, strict kinds, deploys and durations."""

from __future__ import annotations

import asyncio
import collections
import dataclasses
import enum
import json
import logging
import os
import threading
import unittest
import uuid
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable, Union
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from test_async import Mesh, Run
from timing import PATIENCE, held_timeouts


@dataclasses.dataclass
class Payment:
    cents: int


@dataclasses.dataclass
class Refund(Payment):
    reason: str = ""


@dataclasses.dataclass
class Fee:
    cents: int


@dataclasses.dataclass
class Order:
    customer: str
    id: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)
    token: str | None = None
    notes: list[str] = dataclasses.field(default_factory=list)

    def __post_init__(self) -> None:
        self.token = self.token or uuid.uuid4().hex


@dataclasses.dataclass
class Account:
    cents: int = 0
    fees: list[Fee] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class NewFee:
    cents: int
    reason: str = ""


@dataclasses.dataclass
class NewAccount:
    cents: int = 0
    fees: list[NewFee] = dataclasses.field(default_factory=list)
    frozen: Any = False


class Name(str, enum.Enum):
    GO = "go"


class Kit(unittest.TestCase):
    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        self.kit = WorkflowKit()
        self.client = self.kit.client

    def start(self, handler: Callable[..., Any], payload: Any = None, *types: Any, strict: bool = False,
              exact: bool = False, **fields: Any) -> mesh.Handle[Any]:
        """Submits the payload as plain JSON, like the command line."""
        kind = mesh.Kind(uuid.uuid4().hex, *types, retries=0, strict=strict or exact, exact=exact)
        self.kit.worker.handle(kind)(handler)
        return self.client.task(self.client.submit(kind.name, payload, **fields), kind)

    def history(self, task: mesh.Handle[Any]) -> dict[str, bytes]:
        return self.kit._ledger.tasks[task.id].history


class Label(str):
    pass


class Column(str):
    def __new__(cls, name: str, is_quoted: bool) -> Column:
        return super().__new__(cls, name)


class Losses(Kit):
    def test_a_key_of_a_subclass_of_str_arrives_as_a_str_unless_it_is_declared(self) -> None:
        def handler(task: mesh.Task) -> None:
            row = {Column("price", True): Decimal("1.50")}
            rows = [task.step(f"load-{at}", lambda: row, returns=it)
                    for at, it in enumerate((dict, dict[str, Any], dict[str, Decimal]))]
            rows.append(task.step("label", lambda: {Label("price"): Decimal("1.50")}, returns=dict[Label, Any]))
            seen[:] = [(type(key), key, it) for row in rows for key, it in row.items()]

        seen: list[Any] = []
        for is_exact in (False, True):
            self.start(handler, strict=True, exact=is_exact).result()
            self.assertEqual([(it, "price", Decimal("1.50")) for it in (str, str, str, Label)], seen)

    def test_a_warning_names_the_path_once_and_not_the_value(self) -> None:
        def handler(task: mesh.Task) -> None:
            task.step("load", lambda: {"ada@example.org": [{"pin": (4711,)}] * 2})
            task.sleep(1)
            task.publish(Payment("4711"))

        task = self.start(handler)
        task.result()
        self.assertEqual(["in the result of step 'load', value[*][*].pin changes its class from tuple to list",
                          "in the published state, value.cents cannot be read as its declared type"],
                         [it.partition(";")[0] for it in task.get()["warnings"]])

    def test_a_class_that_changes_its_own_fields_gives_a_warning(self) -> None:
        @dataclasses.dataclass
        class Cents:
            amount: int

            def __init__(self, amount: int) -> None:
                self.amount = 100 * amount

        marked = Fee(1)
        vars(marked)["is_paid"] = True
        for value, loss in ((Cents(1), "value.amount arrives with another value"), (marked, "value.is_paid is no")):
            with self.assertRaisesRegex(ValueError, loss):
                self.client.submit(mesh.Kind("pay", type(value), strict=True), value)

    def test_the_last_line_says_that_warnings_are_missing(self) -> None:
        task = self.start(lambda task: [task.step("pair", lambda: (1, 2)) for _ in range(60)])
        task.result()
        self.assertIn("did not fit", task.get()["warnings"][-1])
        self.assertLessEqual(len(self.history(task)["note:warnings"]), 4096)

    def test_a_strict_kind_fails_in_a_way_that_the_handler_cannot_catch(self) -> None:
        def step(task: mesh.Task) -> None:
            task.step("load", lambda: (1,), returns=list[int])

        for call in (step, lambda task: task.set_key_state(Payment("1")), lambda task: task.continue_as_new((1,)),
                     lambda task: task.child("child", mesh.Kind("other", list[int]), (1,)), lambda task: (1,)):
            def handler(task: mesh.Task, *, call: Any = call) -> Any:
                try:
                    return call(task)
                except Exception:
                    return []

            task = self.start(handler, [], list[int], list[int], strict=True, key=uuid.uuid4().hex)
            self.assertRaisesRegex(mesh.NotCompleted, "from tuple to list|cannot be read", task.result)

    def test_a_strict_kind_refuses_a_submission_and_a_signal(self) -> None:
        kind = mesh.Kind("pay", Fee, strict=True)
        with self.assertRaisesRegex(ValueError, "in the payload of kind 'pay', value.tip is dropped"):
            self.client.submit(kind, {"cents": 1, "tip": 2})
        with self.assertRaisesRegex(ValueError, r"value.fees\[\*].tip is dropped"):
            self.client.submit(mesh.Kind("open", Account, strict=True), {"fees": [{"cents": 1, "tip": 2}]})
        task = self.client.start(kind, {"cents": 1})
        self.assertRaisesRegex(ValueError, "in the signal 'go'", task.signal, mesh.Signal("go", str), Decimal(1))

    def test_bytes_go_as_they_are_unless_their_type_could_not_read_them(self) -> None:
        self.client.submit(mesh.Kind("pay", Fee, strict=True), b'{"cents":1}')
        kind = mesh.Kind("upload", Union[str, bytes], str, strict=True)
        self.kit.worker.handle(kind)(lambda task, it: repr(it))
        self.assertEqual(repr(b"\xff"), self.client.start(kind, b"\xff").result())
        self.assertRaisesRegex(ValueError, "from bytes to str", self.client.submit, kind, b"hello")

    def test_a_sender_cannot_name_a_class_outside_the_declared_type(self) -> None:
        data = internals._with_additions(b'{"cents":1}', {"is": f"{__name__}:Fee"})
        self.assertEqual(Payment(1), internals._read_as(data, Payment))
        data = internals._with_additions(b'[{"cents":1}]', {"in": [{"is": f"{__name__}:Fee"}]})
        self.assertEqual([{"cents": 1}], internals._read_as(data, list[Any]))

    def test_a_value_that_fits_only_without_its_additions_stays_with_a_warning(self) -> None:
        def handler(task: mesh.Task) -> None:
            task.key_state(type=dict[str, Union[str, Decimal]])
            task.set_key_state({"text": "x" * (256 * 1024 - 30), "price": Decimal(1)})

        task = self.start(handler, key="k")
        task.result()
        self.assertIn("value.price changes its class from Decimal to str; make the value smaller",
                      task.get()["warnings"][0])

    def test_a_default_dict_keeps_its_factory(self) -> None:
        groups = collections.defaultdict(list, a=[1])
        hint = dict[str, list[int]]
        task = self.start(lambda task: task.step("group", lambda: groups, returns=hint)["b"], strict=True)
        self.assertEqual([], task.result())


class Undeclared(Kit):
    def test_only_the_values_of_a_step_travel_unless_the_kind_is_strict(self) -> None:
        def handler(task: mesh.Task) -> str:
            return repr(task.step("load", lambda: {7: Decimal(1)}, returns=dict))

        task = self.start(handler)
        self.assertEqual("{'7': Decimal('1')}", task.result())
        self.assertEqual(["in the result of step 'load', a key of value changes its class from int to str;"
                          " declare its type, or make the kind strict"], task.get()["warnings"])
        self.assertEqual("{7: Decimal('1')}", self.start(handler, strict=True).result())

    def test_a_payload_a_state_and_a_result_stay_plain_unless_the_kind_is_strict(self) -> None:
        value = {7: [Decimal(1), {(1, 2): 3}]}
        for strict, expected in ((False, {"7": ["1", {(1, 2): 3}]}), (True, value)):
            kind = mesh.Kind(f"keep{strict}", dict, dict, strict=strict)

            @self.kit.worker.handle(kind)
            def keep(task: mesh.Task, payload: Any, *, expected: Any = expected) -> Any:
                task.set_key_state(value)
                return value if payload == expected else {}

            task = self.client.start(kind, value, key=kind.name)
            self.assertEqual([expected] * 2, [task.result(), self.client.key(kind.name, dict)["state"]])
            self.assertEqual(not strict, "warnings" in task.get())

    def test_a_step_keeps_workers_of_release_0_4_from_results_that_need_their_additions(self) -> None:
        def handler(task: mesh.Task) -> int:
            task.step("plain", Payment, 1)
            for name in "ab":
                task.step(name, Refund, 1, "x" * 200_000, returns=Payment)
                task.sleep(1)
            return 1

        task = self.start(handler)
        self.assertEqual(1, task.result())
        self.assertEqual(["plain", "mesh.additions", "a", "b"], [it for it in self.history(task) if ":" not in it])
        self.assertEqual(b"true", self.history(task)["mesh.additions"])
        self.assertFalse(internals._changes_value({"unset": ["a"], "fields": {"b": {"tags": {"unset": ["c"]}}}}))

    def test_that_step_leaves_in_one_report_with_its_result(self) -> None:
        scheduler = self.kit._scheduler
        with mock.patch.object(scheduler, "report", wraps=scheduler.report) as report:
            self.start(lambda task: [task.step(it, Refund, 1, "x" * 200_000, returns=Payment).cents
                                     for it in "ab"]).result()
        reports = [[it["name"] for it in call.args[1]["steps"]] for call in report.call_args_list]
        self.assertIn(["mesh.additions", "a"], [[name for name in it if ":" not in name] for it in reports])

    def test_all_travels_to_a_child_of_a_strict_kind(self) -> None:
        child = mesh.Kind("child", dict, str, strict=True)
        self.kit.worker.handle(child)(lambda task, it: repr(it))
        task = self.start(lambda task: task.child("a", child, {7: Decimal(1)}).get())
        self.assertEqual("{7: Decimal('1')}", task.result())

    def test_a_state_that_was_not_read_first_keeps_its_subclass(self) -> None:
        self.start(lambda task: task.set_key_state(Refund(1)), key="k").result()
        for hint, expected in ((Payment, Refund(1)), (Fee, Fee(1)), (Any, {"cents": 1, "reason": ""})):
            task = self.start(lambda task, *, hint=hint: repr(task.key_state(type=hint)), key="k")
            self.assertEqual(repr(expected), task.result())
            self.assertNotIn("warnings", task.get())


class PublishedStates(Kit):
    def test_a_strict_kind_only_warns_of_what_the_json_lacks(self) -> None:
        task = self.start(lambda task: task.publish(NewAccount(frozen=task.now())), strict=True)
        task.result()
        self.assertIn("value.frozen changes its class from datetime to str", task.get()["warnings"][0])


class Level2(unittest.TestCase):
    def test_stores_what_release_0_4_stored_and_logs_the_loss(self) -> None:
        peer = Mesh()
        internals._logged.clear()
        with self.assertLogs("mesh") as logs, mock.patch.object(internals._UnsentRequests, "add_note") as add:
            peer.finish(lambda task: task.step("a", Refund, 1, returns=Payment).cents)
        self.assertEqual('{"cents":1,"reason":""}', peer.history["a"])
        add.assert_not_called()
        self.assertIn("from Refund to Payment; finish the upgrade", logs.output[0])

    def test_refuses_a_value_that_would_arrive_as_another_class_of_its_union(self) -> None:
        @dataclasses.dataclass
        class Rounded:
            cents: int

            def __post_init__(self) -> None:
                self.cents += 1

        end = Mesh().finish(lambda task: task.step("a", Rounded, 1, returns=Union[Fee, Rounded]))
        self.assertTrue(end["permanent"])
        self.assertIn("changes its class from Rounded to Fee", end["error"])


class EveryRun(Kit):
    def test_sees_the_same_generated_defaults(self) -> None:
        runs = []

        def handler(task: mesh.Task, order: Order) -> None:
            runs.append(seen := [order])
            for _ in range(40):  # more than the note has room for
                seen.append(task.signal(mesh.Signal("more", Order)))
            task.sleep(1)

        task = self.start(handler, {"customer": "Ada"}, Order, strict=True)
        for number in range(40):
            task.signal("more", {"customer": "Bob"}, id=str(number))
            self.kit.run_for(0)
        task.result()
        self.assertEqual([runs[-1][:len(it)] for it in runs], runs)
        self.assertEqual(41, len({it.id for it in runs[-1]}))
        self.assertIn("mesh.defaults.1", self.history(task))

    def test_a_default_is_stored_before_the_handler_acts_and_makes_no_workflow(self) -> None:
        task = self.start(lambda task, order: str(order.id) in self.history(task)["note:types"].decode(),
                          {"customer": "Ada"}, Order)
        self.assertTrue(task.result())
        self.assertFalse(self.kit._ledger.tasks[task.id].has_begun)

    def test_a_default_keeps_workers_of_release_0_4_from_the_first_step_on(self) -> None:
        placed = self.start(lambda task, order: task.step("a", lambda: "mesh.additions" in self.history(placed)),
                            {"customer": "Ada"}, Order)
        self.assertTrue(placed.result())
        self.assertNotIn("warnings", placed.get())

    def test_a_default_that_comes_after_a_step_gives_a_warning(self) -> None:
        task = self.start(lambda task, order: task.step("a", int), {"customer": "Ada"}, Order, strict=True)
        self.history(task)["a"] = b"1"
        self.assertEqual(1, task.result())
        self.assertIn("value.id is a default that an earlier run has not stored", task.get()["warnings"][0])

    def test_a_set_and_what_is_derived_from_it_have_one_order(self) -> None:
        letters = list("abcdefghijklmnop")
        task = self.start(lambda task, it: [list(it), list(it - {"a"}), repr(it & {"b", "a"}), it.pop()],
                          letters[::-1], set[str])
        self.assertEqual([letters, letters[1:], "{'a', 'b'}", "a"], task.result())

    def test_a_task_of_release_0_4_keeps_the_order_of_a_fixed_hash_seed(self) -> None:
        letters, seen = list("abcdefghijklmnop"), []
        peer = Mesh(letters, first="1")
        (run := Run(peer))._features = internals._OF_LEVEL_3
        with mock.patch.dict(os.environ, PYTHONHASHSEED="1"):
            internals.execute(run, lambda task, it: seen.extend(it), True, mesh.Kind("k", set[str]))
        self.assertEqual(list(set(letters)), seen)

    def test_now_uuid_and_random_are_steps(self) -> None:
        runs = []

        def plain(task: mesh.Task) -> None:
            runs.append((task.now(), task.uuid(), task.uuid(), task.random()))
            task.sleep(60)

        async def awaiting(task: mesh.AsyncTask) -> None:
            runs.append((await task.now(), await task.uuid(), await task.uuid(), await task.random()))
            await task.sleep(60)

        for handler in (plain, awaiting):
            began, task = self.kit.now(), self.start(handler, strict=True)
            task.result()
            self.assertEqual(runs[-2], runs[-1])
            now, one, other, number = runs[-1]
            self.assertTrue(now == began and one.version == 4 and one != other and 0 <= number < 1)
            self.assertEqual(["mesh.now.1", "mesh.uuid.1", "mesh.uuid.2", "mesh.random.1"],
                             [it for it in self.history(task) if it.startswith("mesh.")])

    def test_the_member_of_an_enum_names_a_signal_by_its_value(self) -> None:
        task = self.start(lambda task: [task.signal(Name.GO), task.signal(mesh.Signal(Name.GO), 5)])
        task.signal(Name.GO, 1, id="1")
        task.signal("go", 2, id="2")
        self.assertEqual([1, 2], task.result())

    def test_the_kit_passes_steps_that_would_fill_the_history(self) -> None:
        task = self.start(lambda task: sum(len(task.step("page", lambda: "x" * 200_000)) for _ in range(25)))
        self.assertEqual(5_000_000, task.result())


class Deploys(Kit):
    def change(self, default: Any, change: Callable[[Any], Any], strict: bool = False) -> mesh.Handle[Any]:
        task = self.start(lambda task: task.set_key_state(change(task.key_state(default))), key="account",
                          strict=strict)
        task.result()
        return task

    def test_old_code_keeps_the_fields_that_it_does_not_know(self) -> None:
        self.change(NewAccount(), lambda it: NewAccount(1, [NewFee(2, "late"), NewFee(3, "lost")], Decimal("1.0")),
                    strict=True)
        task = self.change(Account(), lambda it: Account(it.cents + 4, [Fee(9), *it.fees]))
        self.assertEqual(repr(NewAccount(5, [NewFee(9), NewFee(2, "late"), NewFee(3, "lost")], Decimal("1.0"))),
                         repr(self.client.key("account", NewAccount)["state"]))
        self.assertNotIn("warnings", task.get())
        task = self.change(Account(), lambda it: Account(0, [Fee(4)]))
        self.assertIn("value.fees[*].reason is unknown to this code", task.get()["warnings"][0])

    def test_a_field_may_be_added_after_another_one_was_removed(self) -> None:
        @dataclasses.dataclass
        class Later:
            cents: int = 0
            limit: int = 7

        self.change(NewAccount(), lambda it: NewAccount(1))
        self.change(Payment(0), lambda it: it)
        self.change(Later(), lambda it: Later(it.cents + it.limit))
        self.assertEqual(8, self.client.key("account")["state"]["cents"])

    def test_a_field_may_be_added_to_a_type_that_takes_a_part_of_a_result(self) -> None:
        hint: list[Any] = [Fee]

        def handler(task: mesh.Task) -> str:
            fee = task.step("hook", lambda: {"cents": 1, "sender": "bank"}, returns=hint[0])
            task.signal("go")
            return repr(fee)

        task = self.start(handler)
        self.kit.run_until_idle()
        hint[0] = NewFee
        task.signal("go")
        self.assertEqual(repr(NewFee(1)), task.result())

    def test_a_missing_subclass_of_a_step_is_a_wrong_version(self) -> None:
        stored = internals._with_additions(b'{"cents":1}', {"is": "shop:Chargeback"}).decode()
        end = Mesh(a=stored).finish(lambda task: task.step("a", Payment, 1))
        self.assertTrue(end["wrongVersion"] and "shop:Chargeback" in end["error"])


class Repetitions(Kit):
    def test_an_equal_payload_is_no_conflict(self) -> None:
        kind = mesh.Kind("pay", dict[str, Union[set[str], Payment]])
        self.client.submit(kind, b'{"to":["b","a"],"what":{"cents":1}}', id="1")
        self.client.submit(kind, {"what": Payment(1), "to": {"a", "b"}}, id="1")
        for other in ({"what": Payment(2), "to": {"a", "b"}}, {"what": Refund(1), "to": {"a", "b"}}):
            self.assertRaises(mesh.MeshError, self.client.submit, kind, other, id="1")

    def test_what_release_0_4_has_sent_may_be_repeated(self) -> None:
        kind, signal = mesh.Kind("pay", Payment), mesh.Signal("more", Payment)
        self.client.submit("pay", b'{"cents":1,"reason":""}', id="1")
        self.client.signal("1", "more", b'{"cents":1,"reason":""}', id="a")
        self.client.submit(kind, Refund(1), id="1")
        self.client.signal("1", signal, Refund(1), id="a")
        self.assertRaises(mesh.MeshError, self.client.signal, "1", signal, Refund(2), id="a")

    def test_other_programs_read_the_json_of_release_0_4(self) -> None:
        payload = self.client.get(self.client.submit(mesh.Kind("pay", Payment), Refund(1)))["payload"]
        self.assertEqual('{"cents":1,"reason":""}', payload.rstrip())
        self.assertEqual({"cents": 1, "reason": ""}, json.loads(payload))


class Durations(Kit):
    def test_each_field_takes_each_form(self) -> None:
        for span, text in ((90, "90000ms"), (timedelta(days=30), "30d"), (timedelta(days=12, seconds=1), "12d1000ms"),
                           ("1m30s", "1m30s")):
            fields = internals._task_fields("kind", {
                "timeout": span, "notBefore": span, "deadline": span, "key_ttl": span, "key_wait": span,
                "backoff": (span, span), "limits": [{"key": "api", "max": 1, "per": span}]})
            self.assertEqual([text] * 8, [*fields.pop("backoff").values(), fields.pop("limits")[0]["per"],
                                          *fields.values()])
        at = datetime(2030, 1, 1, 1, tzinfo=timezone(timedelta(hours=1)))
        self.assertEqual({"deadline": "2030-01-01T00:00:00Z"}, internals._task_fields("kind", {"deadline": at}))
        began = self.kit.now()
        self.start(lambda task: [task.sleep(it) for it in ("1m30s", "PT10S")]).result()
        self.assertEqual(timedelta(seconds=100), self.kit.now() - began)

    def test_a_try_that_takes_too_long_fails_and_is_retried(self) -> None:
        spans = [10, 1]
        task = self.start(lambda task: task.step("a", lambda: self.kit.run_for(spans.pop(0)), timeout=5, retries=1))
        task.result()
        self.assertEqual([], spans)

    def test_a_time_out_cancels_async_work_and_leaves_a_thread_behind(self) -> None:
        release, is_cancelled = threading.Event(), threading.Event()
        self.addCleanup(release.set)

        async def hang() -> None:
            try:
                fire()
                await asyncio.Event().wait()
            finally:
                is_cancelled.set()

        for work in (hang, lambda: fire() or release.wait()):
            async def handler(task: mesh.AsyncTask, *, work: Any = work) -> str:
                try:
                    return str(await task.step("slow", work, timeout=0.01))
                except TimeoutError as error:
                    await task.sleep(1)
                    return str(error)

            with held_timeouts() as fire:
                self.assertEqual('"step \'slow\' has not ended within 0.01 s"', Mesh().finish(handler)["result"])
        self.assertTrue(is_cancelled.wait(PATIENCE))


if __name__ == "__main__":
    unittest.main()
