"""Tests that a handler behaves like ordinary code, and says why it has failed."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import itertools
import sys
import threading
import unittest
from decimal import Decimal
from typing import Any
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from test_async import Mesh
from timing import PATIENCE


def fail(error: BaseException) -> Any:
    raise error


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.kit = WorkflowKit()
        self.effects: list[Any] = []

    def start(self, handler: Any, retries: int = 3, **fields: Any) -> mesh.Handle[Any]:
        kind = mesh.Kind(f"kind{len(self.kit.worker._handlers)}", retries=retries)
        self.kit.worker.handle(kind)(handler)
        return self.kit.client.start(kind, **fields)

    def pay(self, note: str = "pay", error: BaseException | None = None) -> str:
        self.effects.append(note)
        return note if error is None else fail(error)


class RepeatedNames(Case):
    def finish(self, call: Any, *orders: str) -> mesh.Handle[Any]:
        """Runs a handler that makes a call for each letter, in another order in its second run."""
        left = list(orders)

        def handler(task: mesh.Task) -> dict[str, str]:
            found = {it: call(task, it) for it in left[0]}
            task.signal("go")
            return found

        task = self.start(handler)
        self.kit.run_until_idle()
        del left[0]
        task.signal("go")
        return task

    def test_arguments_choose_among_the_calls_of_a_name(self) -> None:
        self.kit.worker.handle("same")(lambda task: task.payload["name"])
        for call in (lambda task, it: task.step("pay", self.pay, it),
                     lambda task, it: task.step("pay", self.pay, note=it),
                     lambda task, it: task.step("pay", functools.partial(self.pay, it)),
                     lambda task, it: task.child("pay", "same", {"name": it}).get()):
            self.assertEqual({it: it for it in "abc"}, self.finish(call, "abc", "cab").result())
        self.assertEqual([*"abc"] * 3, self.effects)

    def test_a_difference_alone_stops_nothing_but_a_swap_in_an_open_series_does(self) -> None:
        def call(task: mesh.Task, name: str) -> str:
            return task.step("pay", self.pay, name)

        self.assertEqual({"x": "a", "y": "b"}, self.finish(call, "ab", "xy").result())
        self.assertEqual({"x": "a", "a": "b"}, self.finish(call, "ab", "xa").result())
        self.assertRaisesRegex(mesh.NotCompleted, "in another order", self.finish(call, "ab", "xab").result)

    def test_a_suspect_run_stops_at_a_new_later_use_of_any_name_until_it_asks_for_a_timer(self) -> None:
        def call(task: mesh.Task, name: str) -> Any:
            return task.timer("t", 1) and "" if name == "T" else task.step("mail" if name == "M" else "pay", str, name)

        self.assertEqual('["a","b","M"]', self.runs(call, "ab", "xaM"))
        self.assertIn("named 'pay' come in another order", self.runs(call, "ab", "xaMM"))
        self.assertEqual('["a","b","","M","M"]', self.runs(call, "ab", "xaTMM"))

    def test_a_swap_of_exact_calls_stops_at_once(self) -> None:
        self.assertIn("in another order",
                      self.runs(lambda task, it: task.step("pay", str, it, at_most_once=True), "ab", "xa"))

    def test_an_unknown_outcome_comes_after_all_that_the_crashed_run_has_seen(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            async def branch(name: str) -> Any:
                with contextlib.suppress(mesh.OutcomeUnknown):
                    await task.step(name, pay if name == "pay" else str, at_most_once=name == "pay")
                return await task.step("mail", mail, name)

            return await asyncio.gather(branch("pay"), branch("load"))

        async def pay() -> None:
            await asyncio.Event().wait()

        async def mail(name: str) -> str:
            peer.token += not self.effects  # the worker crashes
            return self.pay(name)

        peer = Mesh()
        peer.kind = mesh.Kind("k")
        self.assertEqual('["pay","load"]', peer.finish(handler).get("result"))

    def test_other_immutable_arguments_or_another_payload_give_no_warning(self) -> None:
        self.kit.worker.handle("same")(lambda task: task.payload[0])
        for call in (lambda task, it: task.step("pay", str, it),
                     lambda task, it: task.child("pay", "same", [it]).get(),
                     lambda task, it: task.step("pay", "".join, [it]),
                     lambda task, it: task.step("pay", lambda: it)):
            shrunk, reordered = self.finish(call, "a", "b"), self.finish(call, "ab", "ba")
            self.assertEqual(({"b": "a"}, {"a": "a", "b": "b"}), (shrunk.result(), reordered.result()))
            self.assertNotIn("warnings", shrunk.get())
            self.assertNotIn("warnings", reordered.get())

    def runs(self, call: Any, *orders: str) -> Any:
        """Like finish(), but each run makes the calls of its own order, and then waits. Returns the last report."""
        peer = Mesh()
        peer.kind = mesh.Kind("k")
        for order in orders:
            def handler(task: mesh.Task, *, order: str = order) -> list[str]:
                found = [call(task, it) for it in order]
                return found if order is orders[-1] else task.signal("never")

            end = peer.run(handler)
            peer.history.pop("signal:never", None)
        return end.get("result") or end["error"]

    def test_arguments_may_differ_between_runs_and_be_equal_within_one(self) -> None:
        for form in (str, list):
            self.effects.clear()

            def call(task: mesh.Task, host: str, form: Any = form) -> int:
                return task.step("pay", lambda _: len(self.pay() and self.effects), form(host))

            self.assertEqual("[1,2,3]", self.runs(call, "x", "yy", "yyy"))

    def loop(self, pause: Any, *orders: str, form: Any = str, is_strict: bool = False, **options: Any) -> Any:
        """Runs a loop with a step and a pause for each letter. Returns its outcome, and whether it has a warning."""
        peer = Mesh()
        peer.kind = mesh.Kind("k", strict=is_strict)
        for order in orders:
            def handler(task: mesh.Task, *, order: str = order) -> str:
                found = ""
                for it in order:
                    found += task.step("poll", "".join, form(it), **options)
                    pause(task)
                return found if order is orders[-1] else task.signal("never")

            while not (end := peer.run(handler)) and peer.history.pop("signal:never", None) is None:
                pass
        return end.get("result") or end["error"], "other arguments" in peer.history.get("note:warnings", "")

    def test_the_order_alone_decides_after_a_pause(self) -> None:
        for pause in (lambda task: task.sleep(1), lambda task: task.timer("t", 1), lambda task: task.signal("go")):
            for form in (str, list):
                self.assertEqual(('"abc"', False), self.loop(pause, "ab", "abc", form=form))
                self.assertEqual(('"aba"', False), self.loop(pause, "a", "bb", "bca", form=form))
                self.assertEqual(('"abc"', False), self.loop(pause, "abc", "cab", form=form))
                self.assertEqual(('"aa"', False), self.loop(pause, "a", "ba", form=form))

    def test_a_pause_changes_nothing_for_a_strict_kind_or_a_step_at_most_once(self) -> None:
        for option in ({"is_strict": True}, {"at_most_once": True}):
            self.assertEqual(('"cab"', False), self.loop(lambda task: task.timer("t", 1), "abc", "cab", **option))
            self.assertIn("in another order", self.loop(lambda task: task.sleep(1), "a", "ba", **option)[0])

    def test_a_lower_use_with_other_arguments_proves_a_swap_after_a_later_one(self) -> None:
        for form in (str, list):
            def call(task: mesh.Task, name: str, form: Any = form) -> str:
                return task.step("pay", str, form(name))

            self.assertIn("in another order", self.runs(call, "ab", "bxy"))

    def test_an_unfinished_use_keeps_each_call_that_may_have_finished_it(self) -> None:
        for form in (str, list):
            peer = Mesh()
            peer.kind = mesh.Kind("k")

            def run(order: str, work: Any = str, peer: Mesh = peer, form: Any = form) -> Any:
                return peer.run(lambda task: [task.step("pay", functools.partial(work, form(it)), backoff=(1, 1))
                                              for it in order])

            run("a", lambda _: fail(OSError()))
            run("b", lambda _: "of b")
            self.assertIn("in another order", run("ab", lambda _: "")["error"])

    def test_lists_dicts_and_captured_values_choose_too(self) -> None:
        for call in (lambda task, it: task.step("pay", lambda user: user["names"][0], {"names": [it]}),
                     lambda task, it: task.step("pay", functools.partial("".join, [it])),
                     lambda task, it: task.step("pay", lambda: it),
                     lambda task, it: task.step("pay", lambda name=it: name)):
            self.assertEqual('["c","a","b"]', self.runs(call, "abc", "cab"))
            self.assertIn("in another order", self.runs(call, "a", "ba"))

    def test_data_that_differs_in_each_run_leaves_the_choice_to_the_other_arguments(self) -> None:
        def call(task: mesh.Task, name: str) -> str:
            return task.step("pay", lambda it, _: it, name, {"at": self.pay() and len(self.effects)})

        self.assertEqual('["c","a","b"]', self.runs(call, "abc", "cab"))

    def test_data_that_steps_change_leaves_the_calls_in_their_order(self) -> None:
        def count(*_: Any) -> int:
            return len(self.pay() and self.effects)

        def drains(task: mesh.Task) -> Any:
            task.step("fill", (queue := []).extend, [1, 2])
            return lambda: task.step("next", lambda it: count(it and it.pop()), queue)

        def copies(task: mesh.Task) -> Any:
            seen: list[int] = []
            return lambda: task.step("next", lambda _: count(seen.pop() if seen else seen.append(1)), list(seen))

        def counts_down(task: mesh.Task) -> Any:
            def add(amount: int = -1) -> int:
                nonlocal left
                left += amount
                return count() if amount < 0 else 0

            left = 0
            task.step("fill", add, 2)
            return lambda: task.step("next", add)

        for program in (drains, copies, counts_down):
            for pause in range(5):
                def handler(task: mesh.Task, *, program: Any = program, pause: int = pause) -> list[int]:
                    call = program(task)
                    return [(at == pause and task.sleep(1)) or call() for at in range(5)]

                self.effects.clear()
                self.assertEqual([1, 2, 3, 4, 5], self.start(handler).result(), (program, pause))

    def test_a_call_finds_its_outcome_behind_a_use_that_has_not_begun(self) -> None:
        peer, order = Mesh(), ["a", "b"]
        peer.kind = mesh.Kind("k")

        def handler(task: mesh.Task) -> list[str]:
            return [*task.all([task.start("pay", self.pay, it) for it in order]), task.signal("go")][:2]

        peer.run(handler)
        del peer.history["pay"]
        order.reverse()
        self.assertEqual(('["b","a"]', [*"aab"]), (peer.finish(handler)["result"], sorted(self.effects)))

    def test_the_note_is_bounded_and_a_foreign_one_is_ignored(self) -> None:
        task = self.start(lambda task: [task.step("pay", str, it) for it in range(400)] + [task.sleep(1)])
        history = self.kit._ledger.tasks[task.id].history
        history["note:calls"] = b"pay AAAA = BBBB\n\n\xff"
        self.assertEqual([*map(str, range(400)), None], task.result())
        self.assertTrue(4000 < len(history["note:calls"]) <= 4096)

    def test_a_full_note_gives_no_warning(self) -> None:
        task = self.start(lambda task: [task.step(name, int) for name in [*map("a{}".format, range(400)), "b", "b"]])
        task.result()
        self.assertNotIn("warnings", task.get())

    def test_a_loop_with_a_rotating_host_and_a_child_gives_each_call_its_own_result(self) -> None:
        def fetch(host: Any) -> int:
            return len(self.pay() and self.effects)

        self.kit.worker.handle("same")(lambda task: task.payload)
        waits = (lambda _, it: it.get(), lambda task, it: task.all([it])[0],
                 lambda task, it: task.first("f", [it]).get())
        for size, form, wait in itertools.product(range(2, 7), (str, list), waits):
            hosts = itertools.cycle("uvwxyz"[:size])

            def handler(task: mesh.Task, *, form: Any = form, wait: Any = wait, hosts: Any = hosts) -> list[int]:
                return [wait(task, task.child("store", "same", task.step("fetch", fetch, form(next(hosts)))))
                        for _ in range(7)]

            self.effects.clear()
            task = self.start(handler, 0)
            self.assertEqual(([*range(1, 8)], None), (task.result(), task.get().get("warnings")), (size, form))


class Failures(Case):
    def test_zero_retries_give_a_warning_where_the_task_repeats_the_step(self) -> None:
        for retries in (2, 0):
            task = self.start(lambda task: task.step("pay", self.pay, error=OSError(), retries=0), retries)
            self.assertRaises(mesh.NotCompleted, task.result)
            self.assertEqual(bool(retries), "final_failure=True or at_most_once" in str(task.get().get("warnings")))

    def test_only_a_manual_retry_repeats_a_final_failure_and_nothing_a_step_at_most_once(self) -> None:
        for option, count in (("final_failure", 2), ("at_most_once", 1)):
            def handler(task: mesh.Task, *, option: str = option) -> None:
                try:
                    task.step("pay", self.pay, option, OSError("declined"), **{option: True})
                except OSError as error:
                    raise ValueError("unpaid") from error

            task = self.start(handler)
            self.assertRaisesRegex(mesh.NotCompleted, "unpaid", task.result)
            self.assertEqual((1, 1), (self.effects.count(option), task.get()["attempt"]))
            task.retry()
            self.assertRaisesRegex(mesh.NotCompleted, "unpaid", task.result)
            self.assertEqual(count, self.effects.count(option))

    def test_a_final_failure_outlasts_another_failure_of_the_handler(self) -> None:
        def handler(task: mesh.Task) -> None:
            with contextlib.suppress(OSError):
                task.step("pay", self.pay, error=OSError(), final_failure=True, retries=1)
            raise ValueError()

        self.assertRaises(mesh.NotCompleted, self.start(handler).result)
        self.assertEqual(["pay"] * 2, self.effects)

    def test_a_step_at_most_once_has_an_unknown_outcome_after_a_crash(self) -> None:
        def handler(task: mesh.Task) -> str:
            try:
                return task.step("pay", self.pay, error=SystemExit(), at_most_once=True)
            except mesh.OutcomeUnknown:
                return "unknown"

        self.assertEqual(("unknown", ["pay"]), (self.start(handler).result(), self.effects))
        task = self.start(lambda task: task.step("pay", self.pay, at_most_once=True, retries=1))
        self.assertRaisesRegex(mesh.NotCompleted, "choose one of the two", task.result)

    def test_a_step_at_most_once_has_an_unknown_outcome_after_its_time_out(self) -> None:
        def handler(task: mesh.Task) -> str:
            try:
                return task.step("pay", lambda: self.kit.run_for(6) or self.pay(), timeout=5, at_most_once=True)
            except mesh.OutcomeUnknown as error:
                task.sleep(1)
                return str(error)

        self.assertIn("has not ended within 5 s", self.start(handler).result())
        self.assertEqual(["pay"], self.effects)

    def test_the_replays_of_the_kit_are_no_crash_of_such_a_step(self) -> None:
        self.kit = WorkflowKit(replay_every_step=True)
        task = self.start(lambda task: [task.step(it, self.pay, it, at_most_once=True) for it in "abc"])
        self.assertEqual([*"abc"], task.result())

    def test_a_dead_child_fails_its_parent_at_once_unless_that_counts_its_attempts(self) -> None:
        self.kit.worker.handle("child")(lambda task: self.pay() if self.effects else fail(OSError()))
        counting = self.start(lambda task: task.attempt and task.child("a", "child").get())
        task = self.start(lambda task: task.child("a", "child").get())
        self.kit.run_until_idle()
        self.assertEqual([("failed", 5), ("failed", 2)],
                         [(it.get()["status"], it.get()["attempt"]) for it in (counting, task)])
        self.effects.append("mended")
        self.kit.client.retry(task.id + ":a")
        task.retry()
        self.assertEqual("pay", task.result())

    def test_the_parent_of_a_dead_child_blocks_its_key_as_after_its_last_retry(self) -> None:
        self.kit.worker.handle("child")(lambda task: fail(OSError()))
        parent = self.start(lambda task: task.child("a", "child").get(), key="k")
        self.start(lambda task: self.pay(), key="k")
        self.kit.run_until_idle()
        self.assertEqual(("failed", 2, []), (parent.get()["status"], parent.get()["attempt"], self.effects))
        self.assertNotIn("note:last", self.kit._ledger.tasks[parent.id].history)

    def test_a_dead_child_is_no_permanent_failure_and_only_level_3_hears_of_it(self) -> None:
        for kind in (None, mesh.Kind("k")):
            peer = Mesh(**{"start:child:a": "t:a k attached", "ended:child:a": "task 't:a' has ended as failed"})
            peer.kind = kind
            end = peer.run(lambda task: task.child("a", "k").get())
            self.assertEqual((False, bool(kind)), (end["permanent"], "note:last" in str(end["steps"])))

    def test_the_log_and_the_result_show_each_cause_with_its_frames(self) -> None:
        def innermost(depth: int) -> Any:
            return innermost(depth - 1) if depth else self.effects[3]

        def work() -> None:
            try:
                innermost(100)
            except IndexError as error:
                raise ValueError("ü" * 5000) from error

        task = self.start(lambda task: task.step("load", work, retries=1), 0)
        with self.assertLogs("mesh") as logs, self.assertRaises(mesh.NotCompleted) as raised:
            task.result()
        self.assertRegex(raised.exception.stack, r"(?s)in innermost.*IndexError: list.*in work.*ValueError: ü")
        self.assertLessEqual(len(raised.exception.stack.encode()), 4096)
        self.assertEqual([(task.id, "kind0", "load", ValueError)] * 2,
                         [(it.mesh_task, it.mesh_kind, it.mesh_step, it.exc_info[0]) for it in logs.records])

    def test_a_retried_try_shows_its_stack_until_a_failure_has_none(self) -> None:
        task = self.start(lambda task: [task.step("a", lambda: self.effects[0], backoff=(60, 60)), task.step("?", int)])
        self.kit.run_for(1)
        self.assertIn("IndexError", task.get()["stack"])
        self.effects.append(1)
        self.assertRaisesRegex(mesh.NotCompleted, "choose another", task.result)
        self.assertNotIn("stack", task.get())


class Gateways(unittest.TestCase):
    def check(self, send: Any) -> None:
        """Lets a request of a run meet two refusals, after which the mesh takes it."""
        for code, patience, tries in (("", 10, 3), ("Forbidden", 10, 3), ("forbidden", 10, 1), ("", 0, 1)):
            worker = mesh.Worker(mesh.Client("http://gateway.invalid"), lease_process=False)
            run = internals._Run(worker.client, {"id": "t", "kind": "k", "token": 1}, mock.Mock(), 0)
            run.GATEWAY_PATIENCE, run.GATEWAY_PAUSE = patience, 0
            run._features = {internals._Feature.LARGE_VALUES}
            answers = [mesh.MeshError("refused", 403, code)] * 2 + [internals._Answer(200, {}, None)]
            with mock.patch.object(worker.client, "_try", mock.AsyncMock(side_effect=answers)) as sent:
                with contextlib.suppress(*([mesh.MeshError, internals._Left] if tries == 1 else [])):
                    send(worker, run)
            self.assertEqual(tries, sent.call_count, (code, patience))

    def test_the_report_of_a_step_outlasts_a_brief_refusal(self) -> None:
        self.check(lambda worker, run: internals._finish(run.ask("POST", body={"steps": []})))

    def test_the_report_of_the_end_outlasts_a_brief_refusal(self) -> None:
        self.check(lambda worker, run: internals._finish(worker._report(run, {"result": "1", "steps": []})))

    def test_the_upload_of_a_large_result_outlasts_a_brief_refusal(self) -> None:
        self.check(lambda worker, run: run.upload("the result", bytes(1 << 20)))


class OrdinaryCode(Case):
    def test_steps_see_the_context_of_their_task_alone(self) -> None:
        tenant = contextvars.ContextVar("tenant", default="nobody")

        def handler(task: mesh.Task) -> list[str]:
            before = tenant.get()
            tenant.set("acme")
            return [before, *task.all([task.start(it, tenant.get) for it in "ab"])]

        self.assertEqual(['["nobody","acme","acme"]'] * 2, [Mesh().finish(handler)["result"] for _ in range(2)])

    def test_the_steps_of_a_plain_handler_skip_the_rules_of_concurrent_waits(self) -> None:
        with mock.patch.object(internals._Turns, "choose", side_effect=AssertionError):
            self.assertEqual([*"ab"], self.start(lambda task: [task.step(it, self.pay, it) for it in "ab"]).result())

    def test_a_losing_step_is_cancelled_when_its_task_ends(self) -> None:
        has_begun, is_cancelled = threading.Event(), threading.Event()

        async def hang() -> None:
            try:
                has_begun.set()
                await asyncio.Event().wait()
            finally:
                is_cancelled.set()

        Mesh().finish(lambda task: task.first("race", [task.start("a", hang), task.start("b", has_begun.wait)]).get())
        self.assertTrue(is_cancelled.wait(PATIENCE))

    def test_a_type_in_place_of_the_default_and_options_in_snake_case(self) -> None:
        began = self.kit.now()
        for expected in (None, 7):
            task = self.start(lambda task: [task.key_state(int), task.set_key_state(7)][0], key="k", not_before=5)
            self.assertEqual(expected, task.result())
        self.assertEqual(10, (self.kit.now() - began).total_seconds())

    @unittest.skipIf(sys.version_info < (3, 14), "annotations are not evaluated lazily")
    def test_a_name_that_only_a_type_checker_knows_spoils_no_other_annotation(self) -> None:
        source = ("def price(shop: Shop | None) -> Decimal: return Decimal('1.5')\n"
                  "def handler(task: Task, count: Decimal): return task.step('price', price, shop=None) * count")
        exec(compile(source, "shop.py", "exec", dont_inherit=True), names := {"Decimal": Decimal})
        self.assertEqual("4.5", self.start(names["handler"], 0, payload="3").result())

    def test_a_misspelt_option_is_not_given_to_the_work(self) -> None:
        task = self.start(lambda task: task.step("pay", self.pay, retrys=1), 0)
        self.assertRaisesRegex(mesh.NotCompleted, "retrys", task.result)
        self.assertFalse(self.kit._ledger.tasks[task.id].has_begun)

    def test_a_built_in_name_and_an_ignored_policy_give_warnings(self) -> None:
        internals._logged.clear()
        with self.assertLogs("mesh") as logs:
            self.kit.worker.handle(mesh.Kind("echo", retries=1))(print)
            self.kit.client.submit(mesh.Kind("echo", retries=1))
            self.assertEqual(1, len(logs.output))
            self.kit.client.submit(mesh.Kind("echo"))
        self.assertRegex(str(logs.output), "'echo' is a built-in kind.*with another policy")
        for name in ("agree", "notify"):
            with self.assertLogs("mesh") as logs:
                self.kit.worker.handle(name)(print)
            self.assertIn(f"'{name}' is a built-in kind", logs.output[0])


if __name__ == "__main__":
    unittest.main()
