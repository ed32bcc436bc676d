"""Tests what a run tells the auction about itself, with plain and with async handlers."""

from __future__ import annotations

import contextlib
import logging
import unittest
from typing import Any

import mesh
from mesh.testing import WorkflowKit
from test_handlers import fail
from test_undos import Case, got, spy

logging.getLogger("mesh").setLevel(logging.ERROR)

DOWN, DECLINED = OSError("down"), mesh.PermanentFailure("declined")
FAILED, LAST, OWN = "failed OSError: down", "last OSError: down", "failed KeyError: 'own'"
CHILD = mesh.Kind("child", exact=True, retries=0)


def step(error: Exception | None = None, name: str = "a", **options: Any) -> Any:
    return lambda task: task.step(name, fail, error, **options) if error else task.step(name, int)


def caught(call: Any) -> Any:
    async def catch(task: Any) -> None:
        with contextlib.suppress(OSError, mesh.PermanentFailure):
            await got(call(task))

    return catch


def declined(call: Any) -> Any:
    async def decline(task: Any) -> None:
        try:
            await got(call(task))
        except OSError as error:
            raise mesh.PermanentFailure("declined") from error

    return decline


def rethrown_after_sleep(call: Any) -> Any:
    async def rethrow(task: Any) -> None:
        try:
            await got(call(task))
        except OSError:
            await got(task.sleep(1))
            raise

    return rethrow


def throw(error: Exception) -> Any:
    return lambda task: fail(error)


def sleep(task: Any) -> Any:
    return task.sleep(1)


def book(undo: Any) -> Any:
    return lambda task: task.step("book", int, undo=lambda was: undo(task))


# The calls of a handler, and the note of each report that ends a run or begins a wait; "" if it has none.
OF_ALL_KINDS = {
    "a plain result": ([], [""]),
    "a plain failure": ([throw(KeyError("own"))], [""]),
    "a plain permanent failure": ([throw(DECLINED)], [""]),
    "a step": ([step()], ["good"]),
    "each wait begins anew": ([caught(step(DOWN)), sleep, step(name="b"), sleep, sleep], [FAILED, "good", "", ""]),
    "a draw is no work": ([lambda task: task.uuid(), sleep], ["none", ""]),
    "retries": ([step(DOWN, retries=2)], [FAILED, LAST, FAILED]),
    "last outranks failed": ([caught(step(OSError("other"))), step(DOWN, "b", retries=1)], [LAST, FAILED]),
    "at most once": ([step(DOWN, at_most_once=True)], [FAILED]),
    "a final failure": ([step(DOWN, final_failure=True)], [FAILED]),
    "a caught failure": ([caught(step(DOWN)), step(name="b")], [FAILED]),
    "a failure after a good step": ([step(), throw(KeyError("own"))], [OWN]),
    "a permanent step": ([step(DECLINED, retries=1)], ["none"]),
    "a permanent step that starts at most once": ([step(DECLINED, at_most_once=True)], ["none"]),
    "a permanent step after a caught one": ([caught(step(DOWN)), step(DECLINED, "b")], [FAILED]),
    "a class that is not retried": ([step(DOWN, do_not_retry=[OSError])], ["none"]),
    "a failure that the handler calls permanent": ([declined(step(DOWN))], ["none"]),
    "a wrong version": ([step(mesh.WrongVersion("too old"))], ["none"]),
    "a stored failure": ([rethrown_after_sleep(step(DOWN))], [FAILED, "none"]),
    "a child's failure": ([lambda task: task.child("c", CHILD)], ["", "none"]),
    "a signal's time-out": ([lambda task: task.signal("go", timeout=1)], ["", "none"]),
    "a long error": ([step(OSError("\ud800" + "😀" * 300))], ["failed OSError: ?" + "😀" * 190]),
}
OF_EXACT_KINDS = {
    "a failure that unwinds": ([book(step(name="undo")), throw(KeyError("own"))], [OWN]),
    "a permanent failure that unwinds": ([book(step(name="undo")), throw(DECLINED)], ["good"]),
    "the step of an undo": ([book(step(DOWN, "undo", retries=1)), throw(DECLINED)], [LAST, FAILED]),
    "the code of an undo": ([book(throw(KeyError("own"))), throw(DECLINED)], [OWN]),
}


class Plain(Case):
    def notes(self, calls: list[Any], then: Any = bool, **options: Any) -> list[str]:
        async def order(task: Any) -> None:
            for call in calls:
                await got(call(task))

        self.kit = WorkflowKit(keep_runs="keep_alive" in options)
        kind = self.deploy(order, **options)
        self.kit.worker.handle(CHILD)(lambda task: fail(DOWN))
        return self.notes_of(kind, then)

    def notes_of(self, kind: mesh.Kind[Any, Any], then: Any = bool) -> list[str]:
        with spy(type(self.kit._scheduler), "_takes") as takes, contextlib.suppress(mesh.NotCompleted):
            task = self.kit.client.start(kind)
            self.kit.run_for(0)
            then(task)
            task.result()
        self.reports = [it.args[3:] for it in takes.call_args_list if it.args[1].id == task.id]
        self.assertNotIn("note:try", [*self.kit._ledger.tasks[task.id].history,
                                      *(it["name"] for steps, end in self.reports if not end for it in steps)])
        return ["".join(it["value"] for it in steps if it["name"] == "note:try") for steps, end in self.reports if end]

    def test_the_verdicts(self) -> None:
        for options in ({}, {"keep_alive": 1}, {"exact": False}):
            for name, (calls, expected) in {**OF_ALL_KINDS, **({} if "exact" in options else OF_EXACT_KINDS)}.items():
                with self.subTest(name, **options):
                    self.assertEqual(expected, self.notes(calls, **options))

    def test_a_time_out_counts(self) -> None:
        notes = self.notes([lambda task: task.step("a", self.kit.run_for, 2, timeout=1, at_most_once=True)])
        self.assertRegex("|".join(notes), "^failed OutcomeUnknown: step 'a' [^|]*$")

    def test_a_cancel_is_neither_good_nor_bad(self) -> None:
        notes = self.notes([lambda task: task.signal("go")], lambda it: self.kit.client.cancel(it.id))
        self.assertEqual(["", "none"], notes)
        self.assertEqual("note:settled", self.reports[-1][0][-1]["name"])

    def test_a_job_has_the_retries_of_its_task(self) -> None:
        async def mail(job: Any) -> None:
            if job.try_number() < 3:
                raise DOWN

        kind = mesh.Kind.job("mail", retries=2)
        self.kit.worker.handle(kind)(self.styled(mail))
        self.assertEqual([FAILED, LAST, "good"], self.notes_of(kind))

    def test_a_mesh_below_level_5_gets_no_note(self) -> None:
        kind = self.deploy(caught(step(DOWN)))
        with self.at_level(4):
            self.assertEqual([""], self.notes_of(kind))


class Async(Plain):
    is_async = True


if __name__ == "__main__":
    unittest.main()
