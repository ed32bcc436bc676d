"""Tests that the kit's checks find typical mistakes, and never fail a program that keeps the rules."""

from __future__ import annotations

import asyncio
import contextvars
import dataclasses
import importlib.util
import itertools
import logging
import os
import random
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from pathlib import Path
from typing import Any, Callable
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit, both_ways
from timing import PATIENCE, seed_count

FIRST, COUNT = map(int, os.environ.get("MESH_SEEDS", f"0,{seed_count(10)}").split(","))
NAMES = list("abcdefghijklmnop")
ECHO: Any = mesh.Kind("again", exact=True)
world: list[Any] = []
settings = {"price": 5}
tenant = contextvars.ContextVar("tenant", default="none")
lookups = itertools.count()


def do(what: Any) -> None:
    world.append(what)


@dataclasses.dataclass
class Cart:
    cents: int = 0

    def add(self, cents: int) -> None:
        self.cents += cents


def uuid_outside(t: Any) -> None:
    t.step("reserve", do, str(uuid.uuid4()))


def uuid_in_a_capture(t: Any) -> None:
    order = {"key": uuid.uuid4()}
    t.step("reserve", lambda: do(order))


def branch_on_the_day(t: Any) -> None:
    t.step(f"day-{int(time.time() // 86_400)}", do, 1)


def loop_over_a_set(t: Any) -> None:
    for name in set(NAMES):
        t.step("charge", do, name, id=name)


def step_fills_a_list(t: Any) -> None:
    lines: list[int] = []
    t.step("add", lambda: lines.append(1))
    t.step("bill", lambda: do(len(lines)))


def step_sets_a_nonlocal(t: Any) -> int:
    def price() -> None:
        nonlocal total
        total = 42

    total = 0
    t.step("price", price)
    return total


def step_changes_its_argument(t: Any) -> None:
    t.step("add", Cart.add, cart := Cart(), 1)
    t.step("charge", lambda it: do(it.cents), cart)


def change_then_sleep(t: Any) -> None:
    order = {"cents": 100}
    t.step("discount", lambda: order.update(cents=1))
    t.sleep(60)
    t.step("charge", lambda: do(order["cents"]))


def step_fills_a_global(t: Any) -> None:
    t.step("login", lambda: settings.update(token=7))
    t.step("call", do, settings.get("token"))


def shrinking_query_outside(t: Any) -> None:
    for name in [it for it in NAMES if it not in world]:
        t.step("pay", do, name, id=name)


def effect_outside(t: Any) -> None:
    do(1)
    t.step("a", int)


def step_sets_a_context_variable(t: Any) -> None:
    t.step("who", lambda: bool(tenant.set("acme")))
    t.step("query", lambda: do(tenant.get() == "acme"))


def state_in_an_object(t: Any) -> None:
    cart = Cart()
    t.step("add", cart.add, 1)
    t.step("pay", lambda: do(cart.cents))


async def lookups_before_steps(t: Any) -> None:
    async def one(name: str) -> None:
        for _ in range(next(lookups) % 3):
            await asyncio.sleep(0)
        await t.step("token", do, name, id=name)

    await asyncio.gather(*map(one, NAMES))


def tool_changes_the_context(t: Any) -> None:
    cart: list[str] = []
    tools: dict[str, Any] = {"add": lambda it: it.append("book"), "pay": lambda it: do(len(it))}
    for turn in range(2):
        t.step("tool", tools[t.step("model", list(tools).__getitem__, turn, id=turn)], cart, id=turn)


def setting_read_outside(t: Any) -> None:
    t.step("charge", do, settings["price"])


def reads_a_template(t: Any) -> None:
    t.step("mail", do, Path(os.devnull).read_text())


def returns_a_set(t: Any) -> set[str]:
    return {t.step("name", str, it, id=it) for it in NAMES}


IN_NEW_PROCESS = (loop_over_a_set, step_fills_a_global, setting_read_outside, reads_a_template, returns_a_set)


def new_worker() -> mesh.Worker:
    worker = WorkflowKit().worker
    for handler in IN_NEW_PROCESS:
        worker.handle(mesh.Kind(handler.__name__, exact=True))(handler)
    return worker


def run(kit: WorkflowKit, handler: Callable[..., Any], exact: bool = True) -> Any:
    world.clear()
    kind: Any = mesh.Kind(handler.__name__, exact=exact)
    kit.worker.handle(kind)(handler)
    task = kit.client.start(kind, None, id=kind.name)
    task.signal("go", 1)
    return task.result()


class Mistakes(unittest.TestCase):
    def test_a_bare_kit_names_the_rule_the_call_and_both_values(self) -> None:
        findings: dict[Any, str] = {
            uuid_outside: "rule 1 .*input 'what' of 'reserve' was '.{36}', but in a replay it was '.{36}'",
            uuid_in_a_capture: r"world\): the input 'order.key' of 'reserve'",
            branch_on_the_day: "rule 1 .*called 'day-.*in a replay it called 'day-",
            step_sets_a_nonlocal: "rule 2 .*returned 42, but in a replay it returned 0",
            shrinking_query_outside: "rule 1 .*called 'pay~a', but in a replay it failed",
            lookups_before_steps: "rule 5 .*as call 1"}
        for handler, finding in findings.items():
            with self.subTest(handler.__name__), self.assertRaisesRegex(AssertionError, finding):
                run(WorkflowKit(), handler)

    def test_the_own_assertions_find_what_steps_leave_in_memory(self) -> None:
        def test(kit: WorkflowKit) -> None:
            run(kit, handler)
            self.assertEqual([1], world)

        for handler in (step_fills_a_list, step_changes_its_argument, change_then_sleep, state_in_an_object,
                        tool_changes_the_context):
            with self.subTest(handler.__name__), self.assertRaisesRegex(AssertionError, "passes straight"):
                both_ways(test)
        for handler in (effect_outside, step_sets_a_context_variable):
            with self.subTest(handler.__name__), self.assertRaisesRegex(AssertionError, "Lists differ"):
                both_ways(test)

    def test_a_new_process_finds_sets_and_globals_and_only_warns_of_io(self) -> None:
        kit = WorkflowKit()
        for handler in IN_NEW_PROCESS:
            run(kit, handler)
        with self.assertRaises(AssertionError) as caught, self.assertLogs("mesh") as logs:
            kit.replay_in_new_process("test_checks:new_worker")
        self.assertRegex(str(caught.exception), r"\A.*'loop_over_a_set'.*\n.*was 7, but in a replay it was None.*\Z")
        self.assertRegex("\n".join(logs.output), r"\A.*'reads_a_template' may break rule 1.*\Z")

    def test_other_kinds_are_checked_on_request_and_an_input_can_be_exempt(self) -> None:
        run(WorkflowKit(), uuid_outside, exact=False)
        run(WorkflowKit(checks=False), uuid_outside)
        (kit := WorkflowKit()).exempt("reserve", "order")
        run(kit, uuid_in_a_capture)
        self.assertRaises(AssertionError, run, kit, uuid_outside)
        self.assertRaises(AssertionError, run, WorkflowKit(checks=True), uuid_outside, exact=False)

    @unittest.skipUnless(importlib.util.find_spec("pytest"), "needs pytest")
    def test_the_fixture_repeats_only_the_tests_of_exact_kinds_with_fresh_fixtures(self) -> None:
        source = """if True:
            import mesh, pytest
            @pytest.mark.parametrize("exact", [True, False])
            def test_it(mesh_kit, tmp_path, exact):
                kind = mesh.Kind("it", exact=exact)
                mesh_kit.worker.handle(kind)(lambda task: task.step("make", (tmp_path / "new").mkdir))
                mesh_kit.client.start(kind, None).result()"""
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "test_it.py").write_text(source)
            done = subprocess.run([sys.executable, "-m", "pytest", "-p", "mesh.testing.pytest_plugin", folder],
                                  cwd=internals.FOLDER, env={**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
                                  capture_output=True, text=True, timeout=PATIENCE)
        self.assertIn(" 3 passed", done.stdout)

    @unittest.skipUnless(os.environ.get("MESH_URL"), "needs a peer")
    def test_a_worker_logs_its_findings_and_repeats_no_work(self) -> None:
        async def draws(t: Any) -> float:
            await t.step("a", do, 1)
            return random.random()

        world.clear()
        with mock.patch.dict(os.environ, MESH_CHECK="1"):
            worker = mesh.Worker(client := mesh.Client(os.environ["MESH_URL"].split(",")))
        handlers: list[Any] = [uuid_outside, draws, setting_read_outside, lambda t: do(t.uuid())]
        kinds: list[Any] = [mesh.Kind(f"check-{uuid.uuid4()}", exact=True) for _ in handlers]
        for at, handler in enumerate(handlers):
            worker.handle(kinds[at])(handler)
        self.addCleanup(worker.start().stop)
        with self.assertLogs("mesh") as logs:
            for kind in kinds:
                client.start(kind, None).result()
        self.assertEqual((4, 2), (len(world), sum("breaks rule 1" in it for it in logs.output)))


class CorrectPrograms(unittest.TestCase):
    def test_no_drawn_program_fails_a_check(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        for seed in range(FIRST, FIRST + COUNT):
            with self.subTest(seed=seed):
                both_ways(lambda kit, seed=seed: self.play(kit, random.Random(seed)))  # type: ignore[misc]

    def test_a_run_may_end_right_after_the_signal_that_has_woken_it(self) -> None:
        def test(kit: WorkflowKit) -> None:
            kit.worker.handle(ECHO)(lambda t: t.signal("go"))
            task = kit.client.start(ECHO, None)
            kit.run_until_idle()
            task.signal("go", 1)
            self.assertEqual(1, task.result())

        both_ways(test)

    def play(self, kit: WorkflowKit, draw: random.Random) -> None:
        plans = [[draw.randrange(9) for _ in range(draw.randint(1, 6))] for _ in range(draw.randint(1, 3))]
        kit.worker.handle(ECHO)(lambda t: t.emit("outside") or t.sleep(1) or t.payload)
        client, shared, thread, total = mock.Mock(), Cart(), threading.current_thread(), 0

        def calls_of(t: Any, seen: list[Any]) -> list[Callable[[str], Any]]:
            own, count, token = Cart(), 0, t.token
            notes: list[float] = []

            def work(name: str, *given: object) -> str:
                nonlocal count, total
                self.assertIs(thread, threading.current_thread())
                count, total = count + 1, total + 1
                for change in (own.add, shared.add, notes.append, client.send):
                    change(random.randrange(99))
                do(name)
                return str(uuid.uuid4())

            def flaky(name: str) -> None:
                client.fail(name)
                raise ValueError(uuid.uuid4())

            return [lambda it: t.step("a", work, it, seen, world, notes, own, shared, client, id=it),
                    lambda it: t.step("b", lambda: work(it, own, notes, seen), id=it),
                    lambda it: t.step("c", work, it, logging.getLogger(), object(), t, token, t.token, id=it),
                    lambda it: t.step("d", flaky, it, retries=1, id=it),
                    lambda it: t.step("e", work, it, tuple(seen), at_most_once=True, id=it),
                    lambda it: t.all([t.child("f", ECHO, seen[-2:], id=f"{it} {n}") for n in range(2)]),
                    lambda it: t.sleep(5), lambda it: t.uuid(), lambda it: t.now()]

        def plain(t: Any) -> Any:
            calls = calls_of(t, seen := [t.signal("go")])
            for at, call in enumerate(itertools.chain(*plans)):
                try:
                    seen.append(str(calls[call](str(at)))[:40])
                except ValueError as error:
                    seen.append(str(error))
            return seen

        async def branched(t: Any) -> Any:
            async def branch(number: int) -> None:
                for at, call in enumerate(plans[number]):
                    try:
                        seen.append(str(await calls[call](f"{number}.{at}"))[:40])
                    except ValueError as error:
                        seen.append(str(error))

            calls = calls_of(t, seen := [await t.signal("go")])
            await asyncio.gather(*map(branch, range(len(plans))))
            return seen

        self.assertEqual(1 + sum(map(len, plans)), len(run(kit, branched if draw.randrange(2) else plain)))
        self.assertCountEqual(set(world), world)
        self.assertEqual([], [it for it in kit.client.tasks() if "warnings" in it])


if __name__ == "__main__":
    unittest.main()
