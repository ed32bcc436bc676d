"""Tests the names, keys, tries and copies of exact kinds, without a peer."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import hashlib
import http.client
import io
import itertools
import logging
import threading
import time
import traceback
import unittest
import urllib.error
import uuid
from typing import Any
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit, both_ways
from test_async import Mesh, Run
from test_handlers import fail
from timing import PATIENCE


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.kit = WorkflowKit()
        self.effects: list[Any] = []

    def start(self, handler: Any, payload: Any = None, **options: Any) -> mesh.Handle[Any]:
        kind = mesh.Kind(f"kind{len(self.kit.worker._handlers)}", **{"exact": True, "retries": 0, **options})
        self.kit.worker.handle(kind)(handler)
        self.task = self.kit.client.start(kind, payload)
        return self.task

    def result(self, handler: Any, payload: Any = None, **options: Any) -> Any:
        result = self.start(handler, payload, **options).result()
        self.assertNotIn("warnings", self.task.get())
        return result

    def refused(self, why: str, handler: Any) -> None:
        self.assertRaisesRegex(mesh.NotCompleted, why, self.start(handler, retries=3).result)
        self.assertEqual(0, self.kit._ledger.find(self.task.id).failures)

    def entries(self) -> list[str]:
        return [it for it in self.kit._ledger.find(self.task.id).history if not it.startswith(("note:", "start:"))]


def reports_of(handler: Any, **claimed: Any) -> list[Any]:
    """Returns the reports of an exact kind's first run, in which nothing leaves by itself."""
    peer = Mesh()
    with mock.patch.object(peer, "claim", return_value={**peer.claim(), "level": 4, **claimed}):
        run = Run(peer)
    with mock.patch.object(run, "later"), mock.patch.object(peer, "store") as store:
        end = internals.execute(run, handler, True, mesh.Kind("k", exact=True, retries=0))
    return [*({"steps": it.args[1]} for it in store.call_args_list), end]


class Ids(Case):
    def test_any_text_is_an_id(self) -> None:
        ids = {"ada@x.org": "ada_40x.org", "": "", -7: "-7", "ö_~:": "_C3_B6_5F_7E_3A", "x" * 64: "x" * 64,
               uuid.UUID(int=10): "00000000-0000-0000-0000-00000000000a",
               "x" * 65: "x" * 31 + "~" + hashlib.sha256(b"x" * 65).hexdigest()[:32]}
        self.result(lambda task: [task.step("mail", int, id=it) for it in ids])
        self.assertEqual(["mesh.exact", *("mail~" + it for it in ids.values())], self.entries())

    def test_a_long_loop_gets_no_warning(self) -> None:
        self.assertEqual(300, self.result(lambda task: len([task.step("mail", str, it, id=it) for it in range(300)])))

    def test_other_values_are_no_ids(self) -> None:
        for bad in (None, True, 1.5, (1, 2), "\ud800"):
            self.refused("the step 'mail' has the id", lambda task, it=bad: task.step("mail", int, id=it))

    def test_a_repeated_name_fails_the_task_whatever_the_handler_catches(self) -> None:
        def handler(task: mesh.Task) -> None:
            for it in (7, "7"):
                with contextlib.suppress(BaseException):
                    task.step("pay", self.effects.append, it, id=it)

        self.refused("'pay' with the id '7' twice .rule 4", handler)
        self.assertEqual([7], self.effects)
        self.refused(r'task.timer\("late", ..., id=', lambda task: [task.timer("late", 1) for _ in "ab"])
        self.refused("child 'ship' twice", lambda task: [task.child("ship", "k") for _ in "ab"])
        self.refused("belongs to the library", lambda task: task.step("mesh.exact", int))

    def test_each_sort_of_call_has_its_own_names(self) -> None:
        def handler(task: mesh.Task) -> str:
            for it in (1, 2):
                task.step("a", int, id=it)
                task.first("a", [task.timer("a", 1, id=it), task.start_vote("a", "?", ["ada"], needed=1, within=9,
                                                                            id=it)])
            return task.child_id("a", id=1)

        self.assertEqual(self.result(handler), self.task.id + ":a~1")
        self.assertEqual("mesh.exact a~1 timer:a~1 first:a a~2 timer:a~2 first:a~2 unwind: ended:child:a~1"
                         " ended:child:a~2".split(), self.entries())


class OtherRules(Case):
    def deploy(self, handler: Any, exact: bool) -> None:
        worker = mesh.Worker(self.kit.client)
        worker.handle(mesh.Kind(self.task.get()["kind"], exact=exact))(handler)
        self.kit.use(worker)

    def test_another_kind_passes_an_id_to_work_that_takes_it_and_else_ignores_it(self) -> None:
        def handler(task: mesh.Task) -> Any:
            task.timer("late", 1, id=1).get()
            return [task.step("a", it, id=7) for it in (lambda id: id, lambda **it: it, dict, lambda: 0)]

        self.assertEqual([7, {"id": 7}, {"id": 7}, 0], self.result(handler, exact=False))
        self.assertEqual(["timer:late", "a", "a.2", "a.3", "a.4"], self.entries())

    def test_an_open_task_turns_exact_when_it_continues_as_new_and_older_code_then_stops(self) -> None:
        def handler(task: mesh.Task) -> None:
            task.step("pay", lambda: 0, id=1)
            task.signal("next")
            task.continue_as_new()

        task = self.start(handler, exact=False)
        self.kit.run_until_idle()
        for exact in (True, False):
            self.deploy(handler, exact)
            task.signal("next", id=str(exact))
            self.kit.run_until_idle()
            self.assertEqual(["mesh.exact", "pay~1"], self.entries()[:2])
        self.assertRaisesRegex(mesh.NotCompleted, "left out 'mesh.exact'", task.result)

    def test_an_open_task_keeps_classes_and_only_warns_of_a_loss(self) -> None:
        def handler(task: mesh.Task) -> Any:
            task.signal("go")
            task.step("count", lambda: collections.defaultdict(lambda: 0, a=1), returns=dict[str, int])
            return task.child("name", mesh.Kind("name", list[Any]), [uuid.UUID(int=1)]).get()

        self.kit.worker.handle(mesh.Kind("name", list[Any]))(lambda task, ids: type(ids[0]).__name__)
        task = self.start(handler, exact=False)
        self.kit.run_until_idle()
        self.deploy(handler, True)
        task.signal("go")
        self.assertEqual("UUID", task.result())
        self.assertIn("default_factory", task.get()["warnings"][0])

    def test_an_open_task_matches_its_calls_as_its_first_kind_did(self) -> None:
        def handler(task: mesh.Task) -> list[str]:
            return [(task.step("poll", lambda it: it, it, id=it), task.timer("pause", 10, id=it).get())[0]
                    for it in hosts]

        for strict, expected in ((True, "acb"), (False, "abc")):
            hosts, task = "abc", self.start(handler, exact=False, strict=strict)
            self.kit.run_for(25)
            hosts = "acb"
            self.deploy(handler, exact=True)
            self.assertEqual(list(expected), task.result())

    def test_an_older_mesh_gets_no_exact_history(self) -> None:
        with self.assertLogs("mesh", logging.WARNING) as logs:
            end, = reports_of(lambda task: task.step("pay", time.sleep, 0.002, id=1), level=3)
        self.assertEqual([{"name": "pay", "value": "null"}], end["steps"])
        self.assertIn("below feature level 4", logs.output[0])


class Reports(unittest.TestCase):
    def test_the_mark_costs_no_report_and_comes_first(self) -> None:
        self.assertEqual([[]], [it["steps"] for it in reports_of(lambda task: 1)])
        end, = reports_of(lambda task: task.step("say", task.emit, "hello"))
        self.assertEqual(["mesh.exact", "note:chunk:1:say", "say"], [it["name"] for it in end["steps"]])

    def test_an_outcome_has_the_length_of_its_try(self) -> None:
        def work(seconds: int) -> None:
            clock.return_value += seconds
            assert seconds < 3

        def handler(task: mesh.Task) -> None:
            for seconds in (2, 0, 3):
                with contextlib.suppress(AssertionError):
                    task.step("work", work, seconds, id=seconds)

        with mock.patch.object(Run, "clock", return_value=0) as clock:
            requests = [it for report in reports_of(handler) for it in report["steps"] if "tookMillis" in it]
        self.assertEqual({"work~2": 2000, "failed:work~3": 3000}, {it["name"]: it["tookMillis"] for it in requests})


class KeysAndTries(Case):
    def test_a_key_follows_from_the_seed_and_the_entry(self) -> None:
        def handler(task: mesh.Task) -> str:
            return task.step("pay", task.idempotency_key, id=7)

        key, digest = reports_of(handler, seed="s")[-1]["result"].strip('"'), hashlib.sha256(b"s pay~7").hexdigest()
        self.assertRegex(key, f"{digest[:8]}-{digest[8:12]}-8{digest[13:16]}-[89ab]{digest[17:20]}-{digest[20:32]}")
        self.assertIn("finish the upgrade", reports_of(handler)[-1]["error"])

    def test_a_subscription_charges_each_month_once_and_counts_its_tries(self) -> None:
        def charge(task: mesh.Task) -> None:
            bank.setdefault(task.idempotency_key(), []).append(task.try_number())
            assert task.try_number() == 5

        def month(task: mesh.Task, number: int) -> None:
            task.step("charge", charge, task, retries=1)
            if number < 3:
                task.continue_as_new(number + 1)

        for exact in (True, False):
            bank: dict[str, list[int]] = {}
            self.result(month, 1, exact=exact, retries=3)
            self.assertEqual([[1, 2, 3, 4, 5]] * 3, list(bank.values()))

    def test_only_a_step_may_ask(self) -> None:
        self.refused(r"idempotency_key\(\) outside a step", lambda task: task.idempotency_key())
        self.refused(r"try_number\(\) outside a step", lambda task: task.try_number())


class Copies(Case):
    def caught(self, error: Exception, look: Any) -> Any:
        def handler(task: mesh.Task) -> None:
            try:
                task.step("call", lambda: fail(error))
            except Exception as copy:
                self.effects.append(look(copy))
            task.sleep(1)

        self.result(handler)
        (seen, _), = itertools.groupby(self.effects)
        return seen

    def test_the_first_run_lacks_what_a_replay_lacks_without_a_warning(self) -> None:
        self.assertIs(str, self.caught(ValueError(threading.Lock()), lambda it: type(it.args[0])))

    def test_a_result_that_contains_itself_is_refused(self) -> None:
        self.effects.append(self.effects)
        self.refused("contains itself", lambda task: self.effects)

    def test_an_error_of_urllib_keeps_its_status_headers_and_body(self) -> None:
        headers = http.client.parse_headers(io.BytesIO(b"Retry-After: 3\r\n\r\n"))
        error = urllib.error.HTTPError("http://bank.invalid", 402, "Pay", headers, io.BytesIO(b"no funds"))
        error.read(0)
        seen = self.caught(error, lambda it: (it.code, it.headers["retry-after"], it.read()))
        self.assertEqual((402, "3", b"no funds"), seen)

    def test_an_exception_that_the_handler_lets_out_has_its_real_stack(self) -> None:
        with self.assertRaises(mesh.NotCompleted) as caught:
            self.result(lambda task: task.step("call", lambda: fail(ValueError())))
        self.assertIn(", in fail\n", caught.exception.stack)

    def test_the_stack_of_a_stuck_saga_keeps_its_first_failure_through_the_runs_of_its_undo(self) -> None:
        def charge_card() -> None:
            raise mesh.PermanentFailure("declined")

        def saga(task: mesh.Task) -> None:
            task.step("reserve", str, undo=lambda was: task.step("release", fail, OSError("closed"), retries=2))
            task.step("charge", charge_card)

        with self.assertRaises(mesh.NotCompleted) as caught:
            self.result(saga)
        later, first = caught.exception.stack.split("\nFirst failure:\n")
        self.assertIn("OSError: closed", later)
        self.assertNotIn("PermanentFailure: declined", later)
        self.assertIn(", in charge_card\n", first)
        self.assertLessEqual(len(caught.exception.stack.encode()), 4096)

    def test_a_caught_exception_has_the_same_traceback_in_each_run(self) -> None:
        def plain(task: mesh.Task) -> None:
            try:
                task.step("call", lambda: fail(ValueError()))
            except ValueError:
                task.step("report", len, traceback.format_exc())

        async def gathering(task: mesh.AsyncTask) -> None:
            for at, wait in enumerate((lambda it: it, asyncio.gather)):
                try:
                    await wait(task.step("call", lambda: fail(ValueError()), id=at))
                except ValueError:
                    await task.step("report", len, traceback.format_exc(), id=at)

        self.result(plain)
        self.result(gathering)


class Times(Case):
    def race(self, work: Any) -> mesh.Handle[Any]:
        async def handler(task: mesh.AsyncTask) -> str:
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(task.step("slow", work), 60)
                return "in time"
            return "late"

        return self.start(handler)

    def test_the_time_out_of_a_result_ends_an_endless_step(self) -> None:
        async def endless() -> None:
            await asyncio.Event().wait()

        self.assertRaisesRegex(AssertionError, "clock stands still", self.race(endless).result, timeout=1)

    def test_the_time_out_of_a_result_ends_a_run_that_begins_late(self) -> None:
        scheduler, looked = self.kit._scheduler, threading.Event()
        give_up, execute = scheduler.give_up, scheduler._execute
        with mock.patch.multiple(scheduler, give_up=lambda: (give_up(), looked.set()),
                                 _execute=lambda claim: looked.wait(PATIENCE) and execute(claim)):
            self.test_the_time_out_of_a_result_ends_an_endless_step()

    def test_a_timer_beats_a_step_that_moves_the_clock(self) -> None:
        def test(kit: WorkflowKit) -> None:
            self.kit = kit
            self.assertEqual("late", self.race(lambda: kit.run_for(61)).result())

        both_ways(test)

    def test_a_back_off_needs_two_pauses(self) -> None:
        self.assertRaisesRegex(TypeError, "back-off 0.01; give the first", mesh.Kind, "k", backoff=0.01)
        self.refused("back-off 0.01; give the first", lambda task: task.step("a", int, backoff=0.01))


if __name__ == "__main__":
    unittest.main()
