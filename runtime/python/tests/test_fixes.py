"""Tests which failures let a task wait for a fix and which ones end it, with plain and with async handlers."""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import itertools
import json
import pickle
import sys
import tempfile
import unittest
import uuid
from pathlib import Path
from typing import Any, Union
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from test_handlers import fail
from test_undos import Case, PeerCase, got, spy
from timing import until


class FixCase(Case):
    is_fixed = False

    def deploy(self, handler: Any, name: str = "order", make: Any = mesh.Kind.workflow, **options: Any) -> Any:
        worker, kind = mesh.Worker(self.kit.client), make(name, **options)
        worker.handle(kind)(self.styled(handler))
        self.kit.use(worker)
        return kind

    def order(self, rest: Any, fields: Any = (), **options: Any) -> None:
        """Starts a task that pays, and then runs the rest."""
        async def order(task: Any) -> Any:
            await got(self.book(task, "pay"))
            return await got(rest(task))

        self.task = self.kit.client.start(self.deploy(order, **options), **dict(fields))

    def partner(self, *_: object) -> None:
        if not self.is_fixed:
            raise OSError("down")

    def waits(self, error: str, task_id: str = "") -> Any:
        """Returns the cause of the kit's error."""
        with self.assertRaisesRegex(AssertionError, f"{task_id or self.task.id}' waits for a fix: .*{error}") as caught:
            self.task.result()
        self.assertEqual("queued", self.task.get()["status"])
        return caught.exception.__cause__

    def check_fix(self, status: str = "completed", effects: str = "+pay") -> None:
        self.is_fixed = True
        self.check(status, effects)

    def each(self, **cases: Any) -> Any:
        for name, case in cases.items():
            self.setUp()
            self.is_fixed = False
            yield self.subTest(name), case

    def requests(self, run: Any) -> list[str]:
        with spy(type(self.kit._ledger), "carry_out") as carry_out:
            run()
        return [it["name"] for call in carry_out.call_args_list for it in call.args[2]]


EXACT = functools.partial(mesh.Kind, exact=True)


class Plain(FixCase):
    def test_a_defect_uses_no_count_and_no_history(self) -> None:
        async def in_except(task: Any) -> None:
            try:
                await got(task.step("ship", fail, KeyError(), retries=0))
            except KeyError:
                self.partner()

        async def after_pause(task: Any) -> None:
            try:
                await got(task.step("ship", self.partner))
            except OSError:
                await got(task.sleep(1))
                raise

        async def in_listener(task: Any) -> None:
            task.listen("go", self.partner)
            await got(task.sleep(1000))

        for named, rest in self.each(typo=self.partner, outage=lambda task: task.step("ship", self.partner),
                                     in_except=in_except, after_pause=after_pause, in_listener=in_listener):
            with named:
                self.order(rest, backoff=(1, 2))
                if rest is in_listener:
                    self.task.signal("go")
                self.assertIsInstance(self.waits("OSError: down$"), OSError)
                record = self.kit._ledger.find(self.task.id)
                size = len(record.history)
                for _ in range(12):
                    self.waits("down")
                self.assertEqual((0, size), (record.failures, len(record.history)))
                self.check_fix()

    def test_a_refusal_waits_also_with_named_retries(self) -> None:
        def value() -> Any:
            return 1 if self.is_fixed else object()

        for options in ({}, {"retries": 0}):
            for named, rest in self.each(
                    result=lambda task: value(), step=lambda task: task.step("ship", value, retries=1),
                    checkpoint=lambda task: task.step("ship", lambda: task.save_checkpoint(value()), retries=1),
                    name=lambda task: task.step("ship" if self.is_fixed else "pay", str),
                    other_task=lambda task: task.signal_task("tell", "other", "go", value()),
                    child=lambda task: None if self.is_fixed else task.child("ship", "ship", retries=101),
                    version=lambda task: None if self.is_fixed else fail(mesh.WrongVersion("old"))):
                with named:
                    self.order(rest, **options)
                    self.waits("")
                    self.waits("")
                    self.check_fix()

    def save(self, task: Any, **options: Any) -> Any:
        return task.step("save", lambda: task.save_checkpoint(1 if self.is_fixed else object()), **options)

    def test_a_refusal_waits_after_a_pause_and_in_an_undo(self) -> None:
        async def after_pause(task: Any) -> None:
            try:
                await got(self.save(task, retries=1))
            except mesh.PermanentFailure:
                await got(task.sleep(1))
                raise

        async def in_undo(task: Any) -> None:
            await got(task.step("ship", str, undo=lambda was: self.save(task)))
            await got(task.unwind())

        for named, (rest, options, effects) in self.each(
                pause=(after_pause, {}, "+pay"), counted=(after_pause, {"retries": 0}, "+pay"),
                undo=(in_undo, {"retries": 0}, "+pay -pay")):
            with named:
                self.order(rest, **options)
                self.waits("checkpoint")
                self.check_fix(effects=effects)

    def test_a_refusal_decides_in_a_call_that_cannot_run_again(self) -> None:
        for named, rest in self.each(once=lambda task: self.save(task, at_most_once=True),
                                     child=lambda task: task.child("save", "save")):
            with named:
                async def save(task: Any) -> None:
                    await got(self.save(task, at_most_once=True))

                self.deploy(save, "save", EXACT)
                self.order(rest)
                self.check("failed", "+pay -pay")

    def test_a_refusal_repeats_no_final_step(self) -> None:
        async def rest(task: Any) -> Any:
            try:
                await got(task.step("ship", lambda: fail(KeyError(self.effects.append("try"))), final_failure=True))
            except KeyError:
                return 1 if self.is_fixed else object()

        self.order(rest)
        self.waits("the result")
        self.check_fix(effects="+pay try")

    def test_a_decision_undoes_the_task_and_tells_the_mesh_first(self) -> None:
        def step(**options: Any) -> Any:
            return lambda task: task.step("ship", self.partner, **options)

        async def adopts_refusal(task: Any) -> None:
            try:
                await got(task.step("ship", lambda: task.save_checkpoint(object())))
            except mesh.PermanentFailure as error:
                raise mesh.PermanentFailure("mine") from error

        async def wraps(task: Any) -> None:
            try:
                await got(task.step("ship", fail, mesh.PermanentFailure("no")))
            except mesh.PermanentFailure as error:
                raise ValueError() from error

        for named, (rest, options) in self.each(
                permanent=(lambda task: fail(mesh.PermanentFailure("no")), {}), adopted=(adopts_refusal, {}),
                listed=(self.partner, {"do_not_retry": OSError}), kind=(self.partner, {"retries": 10}),
                task=(self.partner, {"fields": {"retries": 0}}), step=(step(retries=10), {}),
                final=(step(final_failure=True), {}), once=(step(at_most_once=True), {}), wrapped=(wraps, {})):
            with named:
                self.order(rest, **options)
                names = [it for it in self.requests(self.await_end) if it in ("note:fix", "note:decided", "unwind:")]
                self.assertEqual(["note:fix", "note:decided", "unwind:"], names)
                self.check("failed", "+pay -pay")

    def test_a_full_report_does_not_part_the_decision_from_the_ending(self) -> None:
        self.order(lambda task: fail(mesh.PermanentFailure("no")))
        with mock.patch.object(internals._UnsentRequests, "BATCH_BYTES", 1):
            with spy(type(self.kit._ledger), "carry_out") as carry_out:
                self.await_end()
        reports = [{it["name"] for it in call.args[2]} for call in carry_out.call_args_list]
        self.assertEqual([True], ["note:decided" in it for it in reports if "unwind:" in it])

    def test_below_level_5_a_refusal_is_stored_as_before(self) -> None:
        self.order(functools.partial(self.save, at_most_once=True), make=EXACT)
        with self.at_level(4):
            self.check("failed", "+pay -pay")
        self.assertNotIn("_mesh_refusal", str(self.kit._ledger.find(self.task.id).history))

    def test_a_decision_without_undos_is_in_the_last_report(self) -> None:
        async def order(task: Any) -> None:
            await got(task.step("ship", self.partner, retries=0))

        self.task = self.kit.client.start(self.deploy(order))
        self.assertEqual(["note:decided", "note:settled"], self.requests(self.await_end)[-2:])
        self.kit.client.retry(self.task.id)
        self.check_fix(effects="")

    def test_the_handlers_own_refuse_is_a_decision(self) -> None:
        self.order(lambda task: task.refuse("no"))
        self.assertEqual("note:decided", self.requests(self.await_end)[-1])
        self.check("stuck", "+pay")

    def test_a_stored_failure_ends_the_task_after_a_cancel_or_an_unwind(self) -> None:
        async def rest(task: Any) -> None:
            try:
                await got(task.step("ship", fail, OSError("down")))
            except OSError:
                await got(task.step("tell", str))
                if self.is_fixed:
                    await got(task.unwind())
                raise

        for named, unwinds in self.each(cancel=False, unwind=True):
            with named:
                self.order(rest)
                self.waits("each try replays this failure of 'ship'")
                self.is_fixed = unwinds
                if not unwinds:
                    self.task.cancel()
                self.check("failed", "+pay -pay")

    def test_a_defect_in_the_class_of_a_signal_sets_nothing_aside(self) -> None:
        @dataclasses.dataclass
        class Paid:
            cents: int

            def __post_init__(paid) -> None:
                if paid.cents < 0:
                    raise ValueError("negative")
                if not self.is_fixed:
                    raise NameError("minimun")

        async def rest(hint: Any, task: Any) -> int:
            return (await got(task.signal(mesh.Signal("paid", hint)))).cents

        for named, (hint, options) in self.each(plain=(Paid, {}), union=(Union[Paid, int], {}),
                                                counted=(Paid, {"retries": 0})):
            with named:
                self.order(functools.partial(rest, hint), **options)
                for value in ({"cents": -1}, {}, {"cents": "many"}, {"cents": 42}):
                    self.task.signal("paid", value)
                self.waits("the code that reads 'signal:paid:4' has failed with NameError: minimun")
                self.is_fixed = True
                self.assertEqual(42, self.task.result())
        self.is_fixed = False
        self.order(functools.partial(rest, Paid), make=EXACT)
        self.task.signal("paid", {"cents": 42})
        self.await_end()
        self.assertIn("aside:signal:paid", self.kit._ledger.find(self.task.id).history)

    def test_a_cancel_waits_for_the_fix_too(self) -> None:
        self.order(lambda task: self.partner() or task.signal("go"))
        self.waits("down")
        self.task.cancel()
        self.waits("down")
        self.check_fix("cancelled", "+pay -pay")

    def test_an_undo_waits_unless_it_decides(self) -> None:
        async def rest(unwinds: bool, retries: Any, task: Any) -> None:
            await got(task.step("ship", str, undo=lambda was: task.step("recall", self.partner, retries=retries)))
            if unwinds:
                await got(task.unwind())
            raise mesh.PermanentFailure("no")

        for named, unwinds in self.each(ending=False, unwind=True):
            with named:
                self.order(functools.partial(rest, unwinds, None))
                self.assertIsInstance(self.waits("down .in the undo of ship"), OSError)
                self.waits("down")
                self.check_fix("failed", "+pay -pay")
        for named, (retries, options) in self.each(step=(1, {}), kind=(None, {"retries": 1})):
            with named:
                self.order(functools.partial(rest, False, retries), **options)
                self.check("stuck", "+pay")

    def test_an_undo_is_stuck_with_a_failure_that_each_try_would_replay(self) -> None:
        async def rest(task: Any) -> None:
            async def undo(was: Any) -> None:
                try:
                    await got(task.step("recall", self.partner))
                except OSError:
                    await got(task.step("tell", str))
                    raise

            await got(task.step("ship", str, undo=self.styled(undo)))
            raise mesh.PermanentFailure("no")

        self.order(rest)
        self.check("stuck", "+pay")

    def test_the_kit_shows_the_wait_and_has_the_pace_of_the_mesh(self) -> None:
        self.order(self.partner)
        began, times = self.kit.now(), []
        for _ in range(8):
            self.waits("down")
            times.append(round((self.kit.now() - began).total_seconds()))
        self.assertEqual(([0, 1, 2, 4, 8, 16, 32, 62], "fix"), (times, self.task.get()["whyCode"]))
        self.kit.client.terminate(self.task.id)
        self.check("cancelled", "+pay")

    def test_an_export_passes_only_with_the_fix(self) -> None:
        self.order(self.partner)
        self.waits("down")
        record = self.kit._ledger.find(self.task.id)
        claim = {**record.summary(), "token": 1, "level": 5, "steps": record.page()}
        lines = {"meshExport": 1}, {"claim": claim, "begun": True, "signals": []}, {"tasks": 1}
        with tempfile.TemporaryDirectory() as folder:
            (file := Path(folder, "open.jsonl")).write_text("\n".join(map(json.dumps, lines)))
            self.assertRaisesRegex(AssertionError, "down", self.kit.replay, file)
            self.is_fixed = True
            self.assertEqual(1, self.kit.replay(file).passed)

    def test_the_mark_lets_no_first_step_wait(self) -> None:
        execute = self.kit._scheduler._execute
        for steps in ([], [{"name": "note:fix", "value": "parent"}]):
            with mock.patch.object(self.kit._scheduler, "_execute", lambda it, s=steps: execute({**it, "steps": s})):
                with spy(type(self.kit._ledger), "carry_out") as carry_out:
                    self.is_fixed = True
                    self.start(self.ship)
            self.assertEqual(1, carry_out.call_count)

    async def ship(self, task: Any) -> None:
        await got(task.step("ship", self.partner))

    def test_an_owned_child_inherits_the_wait(self) -> None:
        async def shielded(task: Any) -> None:
            with task.uncancellable():
                await got(task.child("ship", "ship"))

        for make, keeps in itertools.product((EXACT, mesh.Kind), (False, True)):
            for named, rest in self.each(attached=lambda task: task.child("ship", "ship"), shielded=shielded):
                with named:
                    self.kit = WorkflowKit(keep_runs=keeps, replay_every_step=not keeps)
                    self.deploy(self.ship, "ship", make)
                    self.order(rest)
                    self.assertIsInstance(self.waits("down", ":ship"), OSError)
                    self.check_fix()

    def test_a_child_with_named_retries_decides_for_its_parent(self) -> None:
        for named, (options, fields) in self.each(kind=({"retries": 10}, {}), task=({}, {"retries": 0})):
            with named:
                self.deploy(self.ship, "ship", EXACT, **options)
                self.order(lambda task, fields=fields: task.child("ship", "ship", **fields))
                self.check("failed", "+pay -pay")

    def test_a_refusal_waits_in_each_owned_child(self) -> None:
        async def result(task: Any) -> Any:
            return 1 if self.is_fixed else object()

        async def step(task: Any) -> None:
            await got(task.step("make", lambda: 1 if self.is_fixed else object()))

        async def call(task: Any) -> None:
            task.tag("size", "1" if self.is_fixed else "")

        async def checkpoint(task: Any) -> None:
            await got(self.save(task))

        kinds = "ship", mesh.Kind("ship"), mesh.Kind("ship", retries=0), EXACT("ship", retries=0)
        for kind, fields in itertools.product(kinds, ({}, {"retries": 0})):
            for named, child in self.each(result=result, step=step, call=call, checkpoint=checkpoint):
                with named, self.subTest(kind=kind, **fields):
                    self.kit.worker.handle(kind)(self.styled(child))
                    self.order(lambda task, fields=fields: task.child("ship", "ship", **fields))
                    self.waits("", ":ship")
                    self.waits("", ":ship")
                    self.check_fix()

    def test_a_child_that_is_not_exact_may_still_decide(self) -> None:
        async def child(decide: Any, task: Any) -> None:
            decide(task)

        for named, decide in self.each(refuse=lambda task: task.refuse("no"),
                                       permanent=lambda task: fail(mesh.PermanentFailure("no"))):
            with named:
                self.deploy(functools.partial(child, decide), "ship", mesh.Kind)
                self.order(lambda task: task.child("ship", "ship"))
                self.check("failed", "+pay -pay")

    def test_a_child_with_named_retries_hands_the_mark_on(self) -> None:
        async def middle(task: Any) -> None:
            with task.uncancellable():
                await got(task.child("ship", "ship"))

        for named, make in self.each(exact=EXACT, typed=mesh.Kind):
            with named:
                self.deploy(self.ship, "ship", EXACT)
                self.deploy(middle, "middle", make, retries=0)
                self.order(lambda task: task.child("middle", "middle"))
                self.waits("down", ":middle:ship")
                self.check_fix()

    def test_a_child_that_the_mesh_refuses_is_no_decision(self) -> None:
        taken = {"task_id": "taken"}
        for named, (fields, own) in self.each(deadlock=({"key": "ada"}, {}), taken=(taken, {}),
                                              counted=(taken, {"retries": 1})):
            with named:
                self.deploy(self.ship, "ship", EXACT)
                self.kit.client.submit("other", id="taken")
                self.order(lambda task, fields=fields: task.child("ship", "ship", **fields), {"key": "ada", **own})
                for _ in range(2):
                    self.waits("each try replays this failure of 'child:ship', so run the task again from that call")
                self.task.cancel()
                self.check("failed", "+pay -pay")

    def test_a_refused_grandchild_of_any_kind_is_no_decision(self) -> None:
        async def ship(task: Any) -> None:
            await got(task.child("pack", "pack", key="ada"))

        self.deploy(ship, "ship", mesh.Kind)
        self.deploy(self.ship, "pack", EXACT)
        self.order(lambda task: task.child("ship", "ship"), {"key": "ada"})
        for _ in range(2):
            self.waits("each try replays this failure of 'child:pack'", ":ship")

    def test_a_parent_without_the_mark_learns_of_no_refusal(self) -> None:
        self.order(lambda task: task.child("ship", "ship", key="ada"), {"key": "ada"}, make=EXACT)
        self.check("failed", "+pay -pay")
        self.assertNotIn("refused:child:ship", self.kit._ledger.find(self.task.id).history)

    def test_a_detached_child_neither_inherits_nor_decides(self) -> None:
        self.deploy(self.ship, "ship", EXACT)
        self.order(lambda task: task.child("ship", "ship", detached=True))
        self.waits("retry that task, or cancel this one")
        self.kit.client.retry(f"{self.task.id}:ship")
        self.check_fix()

    def test_an_open_task_gets_the_mark_and_keeps_it(self) -> None:
        async def order(task: Any) -> None:
            if not task.payload:
                await got(task.signal("go"))
                await got(task.signal("go"))
                await got(task.continue_as_new(1))
            await got(self.book(task, "pay"))
            self.partner()

        self.start(order, make=EXACT)
        for make in (mesh.Kind.workflow, EXACT):
            self.await_end()
            self.deploy(order, make=make)
            self.task.signal("go")
        self.waits("down")
        self.check_fix()

    def test_below_level_5_the_task_is_stuck_and_not_undone(self) -> None:
        self.order(self.partner)
        with self.at_level(4), self.assertLogs("mesh") as logs:
            self.assertFalse({"note:fix", "note:decided"}.intersection(self.requests(self.await_end)))
        self.assertEqual(1, sum("cannot wait for a fix" in it for it in logs.output))
        self.check("stuck", "+pay")


class Async(Plain):
    is_async = True

    @unittest.skipIf(sys.version_info < (3, 11), "there is no TaskGroup")
    def test_the_error_of_a_group_names_its_members(self) -> None:
        async def branch() -> None:
            self.partner()

        async def rest(task: Any, depth: int = 2) -> None:
            async with asyncio.TaskGroup() as group:
                group.create_task(rest(task, depth - 1) if depth else branch())

        self.order(rest)
        self.waits(r"ExceptionGroup: [^:]*\): OSError: down$")
        self.order(rest, make=EXACT, retries=0)
        self.await_end()
        self.assertNotIn("down", self.task.get()["error"])

    def test_an_unwind_beside_a_typo_is_no_decision(self) -> None:
        async def ship(answers: bool, task: Any) -> None:
            try:
                with task.uncancellable():
                    await task.step("ship", self.partner)
            except OSError:
                if answers:
                    await task.unwind()
                raise

        self.order(lambda task: asyncio.gather(ship(False, task), task.unwind()))
        self.waits("each try replays this failure of 'ship'")
        self.waits("each try replays this failure of 'ship'")
        self.task.cancel()
        self.check("failed", "+pay -pay")
        self.setUp()
        self.order(lambda task: asyncio.gather(ship(True, task), task.unwind()))
        self.check("failed", "+pay -pay")

    def test_a_time_out_that_each_try_replays_names_the_way_out(self) -> None:
        async def in_step(task: Any) -> None:
            await asyncio.wait_for(asyncio.sleep(5), 0.001)

        async def after_sleep(task: Any) -> None:
            await asyncio.sleep(1)
            await task.step("ship", in_step, task)

        self.order(lambda task: asyncio.wait_for(task.step("ship", self.partner), 30))
        self.waits("TimeoutError: ; each try replays this time-out, so run the task again from 'timer:mesh.timeout:1'")
        self.is_fixed = True
        self.waits("each try replays this time-out")
        self.setUp()
        self.order(after_sleep)
        self.waits("TimeoutError: $")


class AtPeer(PeerCase):
    def test_each_defect_waits_until_it_is_fixed(self) -> None:
        def partner(defect: str) -> None:
            if defect in defects:
                raise OSError(defect)

        async def order(task: Any) -> None:
            await got(task.step("pay", str, undo=lambda was: task.step("refund", partner, "in-undo")))
            await got(self.book(task, "room"))
            partner("typo")
            await got(task.step("ship", partner, "outage"))
            with task.uncancellable():
                await got(task.child("mail", job, "in-child", **({"retries": 101} if "retries" in defects else {})))
            raise mesh.PermanentFailure("no")

        def waits(defect: str) -> bool:
            views = self.client.tasks(kind=job.name if defect == "in-child" else kind.name)
            return any((view := self.client.get(it["id"])).get("whyCode") == "fix" and defect in view["why"]
                       for it in views)

        defects = ["typo", "outage", "retries", "in-child", "in-undo"]
        kind, job = (it(uuid.uuid4().hex, backoff=(0.001, 0.001)) for it in (mesh.Kind.workflow, mesh.Kind.job))
        worker = mesh.Worker(self.client, lease_process=False)
        worker.handle(kind)(self.styled(order))
        worker.handle(job)(lambda job, defect: partner(defect))
        with worker:
            self.task = self.client.start(kind)
            while defects:
                until(lambda: waits(defects[0]))
                del defects[0]
            self.check("failed", "+room -room")


class Presets(unittest.TestCase):
    def test_a_preset_sets_options(self) -> None:
        kinds = mesh.Kind.workflow("a"), mesh.Kind.workflow("a", undo_grace=0), mesh.Kind.job("a")
        self.assertEqual([(True, True, 30), (True, True, 0), (True, False, None)],
                         [(it.exact, it.wait_for_fix, it.undo_grace) for it in pickle.loads(pickle.dumps(kinds))])
        self.assertIs(int, type(kinds[0].retries))

    def test_options_without_a_meaning_are_refused(self) -> None:
        self.assertRaisesRegex(ValueError, "needs an exact kind", mesh.Kind, "a", wait_for_fix=True)
        self.assertRaisesRegex(TypeError, "no option 'exact'", mesh.Kind.workflow, "a", exact=False)
        for option in ("only_state", "keep_alive", "undo_grace"):
            self.assertRaisesRegex(TypeError, f"no option '{option}'", mesh.Kind.job, "a", **{option: 1})


if __name__ == "__main__":
    unittest.main()
