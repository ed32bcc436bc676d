"""Tests the handlers and the feature level of release 0.3, without a peer."""

from __future__ import annotations

import base64
import dataclasses
import enum
import functools
import json
import threading
import unittest
from decimal import Decimal
from typing import Any, Callable

import internals
import mesh
from mesh.testing import WorkflowKit
from test_async import Mesh, Run
from timing import PATIENCE


@dataclasses.dataclass
class Receipt:
    number: int


class Consent(enum.Enum):
    YES = True
    UNKNOWN = None


class Declined(Exception):
    def __init__(self, amount: Decimal) -> None:
        super().__init__("declined")
        self.amount = amount


def charge() -> Receipt:
    return Receipt(17)


def receipts() -> list[Receipt]:
    return [Receipt(17)]


def price() -> Decimal:
    return Decimal("9.5")


def photo() -> bytes:
    return b"abc"


def decorated(work: Callable[[], Any], convert: Callable[[Any], Any]) -> Callable[[], Any]:
    @functools.wraps(work)
    def wrapper() -> Any:
        return convert(work())

    return wrapper


def seen_by_each_run(work: Callable[[], Any]) -> list[Any]:
    seen = []

    def handler(task: mesh.Task) -> None:
        seen.append(task.step("work", work))
        task.sleep(1)

    peer = Mesh()
    peer.finish(handler)
    return seen


class Annotations(unittest.TestCase):
    def test_a_decorator_that_returns_json_hides_the_annotation(self) -> None:
        cases: list[tuple[Callable[[], Any], Callable[[Any], Any], Any]] = [
            (charge, dataclasses.asdict, {"number": 17}), (charge, lambda it: it.number, 17),
            (receipts, lambda it: list(map(dataclasses.asdict, it)), [{"number": 17}]),
            (photo, lambda it: base64.b64encode(it).decode(), "YWJj")]
        for work, convert, expected in cases:
            with self.subTest(expected):
                self.assertEqual(repr([expected] * 2), repr(seen_by_each_run(decorated(work, convert))))

    def test_any_other_annotation_counts(self) -> None:
        def parsed() -> Receipt:
            return json.loads('{"number": 17}')  # type: ignore[no-any-return]

        for work in (charge, decorated(charge, lambda it: it), parsed):
            self.assertEqual([Receipt(17)] * 2, seen_by_each_run(work))

    def test_a_decorator_that_passes_a_dict_on_leaves_the_annotation_in_force(self) -> None:
        def parsed() -> Receipt:
            return json.loads('{"number": 17}')  # type: ignore[no-any-return]

        for work in (decorated(parsed, lambda it: it), functools.lru_cache(parsed)):
            self.assertEqual([Receipt(17)] * 4, seen_by_each_run(work) + seen_by_each_run(work))

    def test_a_decorated_step_keeps_the_decimal_that_release_0_4_gave_it_with_a_warning(self) -> None:
        internals._logged.clear()
        with self.assertLogs("mesh", "WARNING") as logs:
            self.assertEqual(repr([Decimal("9.5")] * 2), repr(seen_by_each_run(decorated(price, lambda it: "9.5"))))
        self.assertIn("value changes its class from str to Decimal", logs.output[0])

    def test_text_stays_text_under_the_annotation_bytes(self) -> None:
        def iban() -> bytes:
            return json.loads('"DE02"')  # type: ignore[no-any-return]

        self.assertEqual(["DE02"] * 2, seen_by_each_run(iban))

    def test_an_open_task_gets_the_none_that_release_0_3_has_stored(self) -> None:
        peer, seen = Mesh(), []
        peer.history["charge"] = "null"
        self.assertNotIn("error", peer.finish(lambda task: seen.append(task.step("charge", charge))))
        self.assertEqual([None], seen)

    def test_a_value_whose_json_is_null_keeps_its_type(self) -> None:
        def ask() -> Consent:
            return Consent.UNKNOWN

        self.assertEqual([Consent.UNKNOWN] * 2, seen_by_each_run(ask))

    def test_json_that_does_not_fit_its_annotation_stays_json_with_a_warning(self) -> None:
        def mislabelled() -> Receipt:
            return json.loads("[17]")  # type: ignore[no-any-return]

        internals._logged.clear()
        with self.assertLogs("mesh", "WARNING") as logs:
            self.assertEqual([[17]] * 2, seen_by_each_run(mislabelled))
        self.assertIn("correct the annotation", logs.output[0])


class Level1(unittest.TestCase):
    def test_a_caught_failure_has_the_form_of_0_3_only_at_level_1(self) -> None:
        def decline() -> None:
            raise Declined(Decimal("1.50"))

        def handler(task: mesh.Task) -> None:
            with self.assertRaises(Declined) as caught:
                task.step("charge", decline)
            self.assertEqual(Decimal("1.50"), caught.exception.amount)

        for takes_notes, literals in ((True, None), (False, {"args": ["'declined'"], "fields": {"amount": "'1.50'"}})):
            peer = Mesh()
            peer.takes_notes = takes_notes
            self.assertNotIn("error", peer.finish(handler))
            self.assertEqual(literals, json.loads(peer.history["failed:charge"]).get("python"))

    def test_the_worker_warns_once_that_the_policy_of_a_kind_has_no_effect(self) -> None:
        peer, kind = Mesh(), mesh.Kind("mail")
        peer.takes_notes = False
        with self.assertLogs("mesh", "WARNING") as logs:
            for _ in range(2):
                internals.execute(Run(peer), lambda task: None, True, kind)
        self.assertEqual(1, len(logs.output))
        self.assertIn("ignore the retries, the time-out and the retention of the kind 'mail'", logs.output[0])


class Options(unittest.TestCase):
    def test_a_cancel_of_open_tasks_leaves_a_failed_workflow_for_a_retry(self) -> None:
        kit, faults = WorkflowKit(), [OSError("the carrier is down")]

        @kit.worker.handle("order")
        def order(task: mesh.Task) -> None:
            task.step("charge", lambda: None)
            if faults:
                raise faults.pop()
            task.signal("shipped")

        handle = kit.client.start("order")
        self.assertRaises(mesh.NotCompleted, handle.result, PATIENCE)
        handle.cancel(if_open=True)
        self.assertEqual("failed", handle.get()["status"])
        kit.client.retry(handle.id)
        handle.cancel(if_open=True)
        self.assertEqual("cancelled", handle.get()["status"])

    def test_a_loser_that_is_given_up_is_not_retried(self) -> None:
        kit, tries = WorkflowKit(), []

        def fail() -> None:
            tries.append("try")
            raise OSError("down")

        @kit.worker.handle("race")
        def race(task: mesh.Task) -> None:
            loser = task.start("loser", fail, retries=5, backoff=(10, 10))
            task.first("race", [loser, task.timer("late", 1)])
            task.give_up(loser)
            task.sleep(100)

        kit.client.start("race").result(1000)
        self.assertEqual(["try"], tries)

    def test_a_replayed_race_takes_back_that_a_step_was_given_up(self) -> None:
        kit, tries = WorkflowKit(), []

        def fail() -> None:
            tries.append("try")
            raise OSError("down")

        @kit.worker.handle("race")
        def race(task: mesh.Task) -> None:
            loser = task.start("loser", fail, retries=1, backoff=(10, 10))
            task.first("one", [loser, task.timer("late", 1)])
            task.give_up(loser)
            task.first("two", [loser, task.timer("later", 1)])
            task.sleep(100)

        kit.client.start("race").result(1000)
        self.assertEqual(["try"] * 2, tries)

    def test_a_loser_that_is_given_up_while_it_works_is_not_retried(self) -> None:
        has_lost = threading.Event()

        def fail() -> None:
            has_lost.wait(PATIENCE)
            raise OSError("down")

        def race(task: mesh.Task) -> None:
            loser = task.start("loser", fail, retries=5)
            task.first("race", [loser, task.start("winner", lambda: None)])
            task.give_up(loser)
            has_lost.set()
            task.signal("go")

        end = internals.execute(Run(Mesh()), race, False)
        self.assertEqual(["signal:go"], end["waitFor"])


if __name__ == "__main__":
    unittest.main()
