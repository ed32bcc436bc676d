"""Tests the checkpoints of steps. MESH_SEEDS=FIRST,COUNT draws other crashes."""

from __future__ import annotations

import asyncio
import dataclasses
import json
import random
import sys
import threading
import unittest
from decimal import Decimal
from typing import Any

import mesh
from mesh.testing import WorkflowKit
from test_async import Mesh
from test_drawn_values import COUNT, FIRST
from test_handlers import Case, fail
from timing import PATIENCE, held_timeouts


@dataclasses.dataclass
class Position:
    page: int
    total: Decimal


class Checkpoints(Case):
    def second_try(self, value: Any, *args: Any, **options: Any) -> mesh.Handle[Any]:
        """Lets a step save a value and fail. Its next try adds its checkpoint to the effects."""
        def work(task: mesh.Task) -> None:
            self.effects.append(task.checkpoint(*args, **options))
            if len(self.effects) == 1:
                task.save_checkpoint(value)
                raise OSError("try again")

        self.effects.clear()
        return self.start(lambda task: task.step("load", work, task))

    def test_the_next_try_gets_the_saved_value_with_its_type(self) -> None:
        for self.kit in (WorkflowKit(), WorkflowKit(replay_every_step=True)):
            for value, given, default in ((7, 0, 0), ("\u00e4", None, None), (b"\xff", bytes, None),
                                          (Position(2, Decimal("1.50")), Position, None),
                                          ({"total": Decimal("1.50")}, dict, None),
                                          (Decimal(2), Decimal(1), Decimal(1))):
                task = self.second_try(value, given)
                task.result()
                self.assertEqual((repr([default, value]), None), (repr(self.effects), task.get().get("warnings")))

    def test_a_checkpoint_of_another_type_is_a_wrong_version(self) -> None:
        self.assertRaisesRegex(mesh.NotCompleted, "cannot use its checkpoint", self.second_try("a", type=int).result)

    def test_only_the_checkpoints_of_open_steps_count_against_the_bound(self) -> None:
        def save(task: mesh.Task) -> None:
            task.save_checkpoint(self.pay() * 6_000)

        self.start(lambda task: [task.step("save", save, task) for _ in range(3)]).result()
        self.assertRaisesRegex(mesh.NotCompleted, "more than 32768", self.second_try("a" * 32_768).result)
        self.assertEqual([None], self.effects)

    def test_a_checkpoint_outside_a_step_fails_the_task(self) -> None:
        for handler in (lambda task: task.checkpoint(), lambda task: task.save_checkpoint(1)):
            self.assertRaisesRegex(mesh.NotCompleted, "outside a step", self.start(handler).result)

    def test_a_try_that_has_timed_out_saves_nothing(self) -> None:
        is_over, has_tried = threading.Event(), threading.Event()

        def work(task: mesh.Task) -> None:
            fire()
            is_over.wait(PATIENCE)
            with self.assertRaisesRegex(RuntimeError, "has ended"):
                task.save_checkpoint(1)
            has_tried.set()

        def handler(task: mesh.Task) -> bool:
            self.assertRaises(TimeoutError, task.step, "load", work, task, timeout=0.01)
            is_over.set()
            return has_tried.wait(PATIENCE)

        with held_timeouts() as fire:
            self.assertEqual("true", Mesh().run(handler)["result"])

    def test_additions_keep_older_workers_away_and_peers_of_0_3_get_no_note(self) -> None:
        def handler(task: mesh.Task) -> None:
            task.step("load", lambda: task.save_checkpoint({"total": Decimal(1)}) or fail(OSError()), retries=1)

        new, old = Mesh(), Mesh()
        new.kind, old.takes_notes = mesh.Kind("k"), False
        new.run(handler)
        with self.assertLogs("mesh") as logs:
            old.run(handler)
        self.assertLessEqual({"mesh.additions", "note:checkpoints"}, new.history.keys())
        self.assertNotIn("note:checkpoints", old.history)
        self.assertIn("store no checkpoints", str(logs.output))


class Import:
    """Parallel steps that load pages, and fail now and then, on a worker that crashes."""

    def __init__(self, seed: int) -> None:
        self.random = draw = random.Random(seed)
        self.peer = Mesh(crashes=draw.choice([0, 0.15, 0.3]), seed=seed)
        self.peer.kind = mesh.Kind("k", retries=100)
        self.pages = {name: draw.randint(1, 5) for name in "abc"[:draw.randint(1, 3)]}
        self.saved = dict.fromkeys(self.pages, 0)  # the highest page whose save has returned
        self.loaded: set[tuple[str, int]] = set()
        self.repeated: list[tuple[str, int]] = []

    def load(self, name: str, page: int, saved: dict[str, int]) -> None:
        """saved: at the start of the run, because the steps of a crashed run go on for a moment"""
        if page < saved[name]:
            self.repeated.append((name, page))
        if self.random.random() < 0.1:
            raise OSError("try again")
        self.loaded.add((name, page))

    def work(self, task: Any, name: str, saved: dict[str, int]) -> str:
        for page in range(task.checkpoint(0), self.pages[name]):
            self.load(name, page, saved)
            task.save_checkpoint(page + 1)
            self.saved[name] = max(self.saved[name], page + 1)
        return name

    async def async_work(self, task: mesh.AsyncTask, name: str, saved: dict[str, int]) -> str:
        for page in range(task.checkpoint(0), self.pages[name]):
            self.load(name, page, saved)
            await task.save_checkpoint(page + 1)
            self.saved[name] = max(self.saved[name], page + 1)
        return name

    def plain(self, task: mesh.Task) -> list[str]:
        saved = dict(self.saved)
        return task.all([task.start(it, self.work, task, it, saved) for it in self.pages])

    async def handler(self, task: mesh.AsyncTask) -> list[str]:
        saved, works = dict(self.saved), [self.work, self.async_work]
        return await asyncio.gather(*[task.step(it, self.random.choice(works), task, it, saved) for it in self.pages])


class DrawnImports(unittest.TestCase):
    def setUp(self) -> None:
        self.addCleanup(sys.setswitchinterval, sys.getswitchinterval())
        sys.setswitchinterval(1e-5)  # so that a run often ends in the middle of a save

    def test_no_page_is_lost_and_none_is_loaded_again_after_its_save(self) -> None:
        for seed in range(FIRST, FIRST + COUNT // 2):
            with self.subTest(seed=seed):
                job = Import(seed)
                end = job.peer.finish(job.plain if seed % 2 else job.handler)
                self.assertEqual(list(job.pages), json.loads(end["result"]))
                self.assertEqual({(name, it) for name, count in job.pages.items() for it in range(count)}, job.loaded)
                self.assertEqual([], job.repeated)


if __name__ == "__main__":
    unittest.main()
