"""Tests which steps wait for a commit."""

from __future__ import annotations

import contextlib
import json
import threading
import unittest
from typing import Any, Callable

import internals
import mesh
from mesh.testing import WorkflowKit, both_ways
from test_async import Mesh, Run
from test_drawn_exact import ExactMesh
from timing import PATIENCE

EXACT = mesh.Kind("k", retries=0, exact=True)


class HeldRun(Run):
    """Keeps its reports, and lets no linger end by itself."""

    def __init__(self, peer: Mesh | None = None) -> None:
        super().__init__(peer or ExactMesh())
        self.reports: list[list[str]] = []
        self.lingers: list[Callable[[], None]] = []
        self.on_report: Callable[[], object] = bool

    async def ask(self, method: str, query: str = "", body: Any = None) -> Any:
        if body:
            self.reports.append([it["name"] for it in body["steps"]])
            self.on_report()
        return await super().ask(method, query, body)

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        self.lingers.append(action)


def commits_before(letters: str, is_async: bool, peer: Mesh) -> list[int]:
    """Returns the number of reports before the work of each step.

    O is ordinary. The others are repeatable: L is large, F fails, U is uncancellable, and T follows a new timer.
    """
    run, counts = HeldRun(peer), []

    def work(letter: str) -> str:
        counts.append(len(run.reports))
        if letter == "F":
            raise ValueError(letter)
        return letter * (50_000 if letter == "L" else 1)

    async def handler(task: Any) -> None:
        for at, letter in enumerate(letters):
            timer = letter == "T" and task.timer("t", 1)
            with task.uncancellable() if letter == "U" else contextlib.suppress(ValueError):
                step = task.step(f"s{at}", work, letter, repeatable=letter != "O")
                if is_async:
                    await step
            if letter == "T" and is_async:
                await timer

    async def concurrent(task: mesh.AsyncTask) -> None:
        await handler(task)

    end = internals.execute(run, concurrent if is_async else lambda it: internals._finish(handler(it)), True, EXACT)
    assert "error" not in end, end
    return counts


class Commits(unittest.TestCase):
    def check(self, letters: str, counts: list[int], peer: type[Mesh] = ExactMesh) -> None:
        for is_async in (False, True):
            self.assertEqual(counts, commits_before(letters, is_async, peer()), (letters, is_async))

    def test_only_neighbouring_repeatable_steps_share_a_commit(self) -> None:
        self.check("RRR", [0, 0, 0])
        self.check("RRORR", [0, 0, 1, 2, 2])

    def test_the_held_results_are_bounded(self) -> None:
        self.check("R" * 34, [0] * 32 + [1, 1])
        self.assertEqual([False, False, False, True], list(map(bool, commits_before("LLLR", False, ExactMesh()))))

    def test_any_other_request_makes_the_next_step_wait(self) -> None:
        self.check("RFRR", [0, 0, 1, 1])
        self.check("RURR", [0, 1, 2, 2])
        self.check("RRT", [0, 0, 1])

    def test_an_older_mesh_stores_each_step(self) -> None:
        self.check("RRR", [0, 1, 2], Mesh)

    def test_steps_that_start_together_wait(self) -> None:
        def handler(task: mesh.Task) -> Any:
            task.step("a", str, repeatable=True)
            return task.all([task.start(it, lambda: "a" in run.peer.history, repeatable=True) for it in "bc"])

        run = HeldRun()
        self.assertEqual([True, True], json.loads(internals.execute(run, handler, True, EXACT)["result"]))

    def test_a_step_that_begins_during_a_report_is_noted_with_the_results_before_it(self) -> None:
        run, has_left, may_answer = HeldRun(), threading.Semaphore(0), threading.Event()
        run.on_report = lambda: has_left.release() or may_answer.wait(PATIENCE)

        def linger() -> bool:
            run.lingers[-1]()
            return has_left.acquire(timeout=PATIENCE)

        def handler(task: mesh.Task) -> None:
            task.step("a", str, repeatable=True)
            task.step("b", linger, repeatable=True)
            task.step("c", lambda: may_answer.set() or linger(), repeatable=True)

        internals.execute(run, handler, True, EXACT)
        self.assertEqual([["mesh.exact", "note:", "a"], ["note:", "b"]], run.reports)

    def test_the_kit_runs_each_step_once(self) -> None:
        def test(kit: WorkflowKit) -> None:
            def handler(task: mesh.Task) -> None:
                for it in "abc":
                    task.step(it, reads.append, it, repeatable=True)

            reads: list[str] = []
            kit.worker.handle(EXACT)(handler)
            kit.client.result(kit.client.submit("k"))
            self.assertEqual(list("abc"), reads)

        both_ways(test)


class Option(unittest.TestCase):
    def end(self, kind: Any, work: Any, **options: Any) -> Any:
        return internals.execute(HeldRun(), lambda task: task.step("a", work, repeatable=True, **options), True, kind)

    def test_other_kinds_pass_the_keyword_to_work_that_takes_it(self) -> None:
        for kind in (None, mesh.Kind("k")):
            for work in (lambda repeatable=False: repeatable, lambda **rest: rest["repeatable"]):
                self.assertEqual("true", self.end(kind, work)["result"])
            self.assertIn("repeatable=True for step 'a', which needs an exact kind", self.end(kind, lambda: 1)["error"])

    def test_a_step_whose_start_must_be_stored_is_not_repeatable(self) -> None:
        self.assertIn("is repeatable, but may start at most once", self.end(EXACT, str, at_most_once=True)["error"])
        self.assertIn("is repeatable, but has an undo", self.end(EXACT, str, undo=print)["error"])


if __name__ == "__main__":
    unittest.main()
