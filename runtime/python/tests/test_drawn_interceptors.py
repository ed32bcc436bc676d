"""Draws workflows with headers and interceptors, and checks them by a model: in the kit, and at the peer of MESH_URL.

MESH_SEEDS=FIRST,COUNT draws other workflows.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import dataclasses
import logging
import os
import random
import time
import unittest
import uuid
from collections import Counter
from typing import Any, Callable, Iterator

import mesh
from mesh.testing import WorkflowKit
from timing import PATIENCE, seed_count

FIRST, COUNT = map(int, os.environ.get("MESH_SEEDS", f"0,{seed_count(12)}").split(","))
VERBS = ["step", "coroutine", "lambda", "timed", "flaky", "both", "now", "sleep", "fail", "afresh",
         "dirty", "frozen", "late", "refused", "child", "child"]
MODES = ["plain", "async"]
Program = dict[str, Any]
path: contextvars.ContextVar[tuple[str, ...]] = contextvars.ContextVar("path", default=())  # the open parts
stain: contextvars.ContextVar[str] = contextvars.ContextVar("stain", default="")  # that no handler or work may see


@dataclasses.dataclass(frozen=True)
class Declined(Exception):
    name: str


def draw(chance: random.Random, depth: int = 0) -> Program:
    verbs = chance.choices(VERBS if depth < 2 else VERBS[:-2], k=6 - 2 * depth)
    return {"mode": chance.choice(MODES), "keyed": chance.random() < 0.2, "padding": chance.choice([0] * 9 + [300_000]),
            "headers": {it: str(chance.randrange(99)) for it in chance.sample(["a", "b", "B"], chance.randrange(3))},
            "calls": [[verb, f"{verb}{at}", draw(chance, depth + 1) if verb == "child" else None]
                      for at, verb in enumerate(verbs)]}


def label(task_id: str) -> str:
    """Returns the names on the way from the root to a task, which a key does not change."""
    return task_id.rpartition("~")[2]


class Layer(mesh.Interceptor):
    """Counts its parts. Its start sets one header, so that the innermost layer wins."""

    def __init__(self, name: str, header: str) -> None:
        self.name, self.header = name, header
        self.calls: list[tuple[str, ...]] = []

    def start(self, task: mesh.NewTask) -> Iterator[None]:
        if not task.kind.startswith("leaf"):
            self.calls.append(("start", label(task.id)))
        if task.id.count(":") != 1:  # children get this header from their parents, and grandchildren their own
            task.headers[self.header] = f"{self.name} {label(task.id)}"
        yield

    def run(self, task: mesh.TaskRun) -> Iterator[None]:
        try:
            yield from self.inside(f"{self.name} {sorted(task.headers.items())}")
        finally:
            self.calls.append(("run", label(task.id), str(task.outcome)))

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        if not name.startswith("late"):  # such a part may begin after the task has ended
            self.calls.append(("step", label(task.id), name))
        yield from self.inside(f"{self.name} {name}")

    def inside(self, part: str) -> Iterator[None]:
        token = path.set((*path.get(), part))
        try:
            yield
        finally:
            path.reset(token)


class Obstacle(mesh.Interceptor):
    """Refuses some children once, outlasts the time-out of some steps, and leaves a variable changed after others."""

    def __init__(self) -> None:
        self.refused: set[str] = set()
        self.pass_time: Callable[[float], object] = time.sleep

    def start(self, task: mesh.NewTask) -> Iterator[None]:
        if task.kind.startswith("leaf") and label(task.id) not in self.refused:
            self.refused.add(label(task.id))
            raise OSError(task.id)
        yield

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        if name.startswith("late"):
            self.pass_time(0.02)
        yield
        if name.startswith("dirty"):
            stain.set(name)


class Workflow:
    def __init__(self, seed: int) -> None:
        chance = random.Random(seed)
        self.id, self.program = uuid.uuid4().hex, draw(chance)
        self.layers = [Layer(it, chance.choice("ax")) for it in ("outer", "inner")[:chance.randrange(3)]]
        self.obstacle = Obstacle()
        self.interceptors = [*self.layers, self.obstacle] if self.layers else []
        self.kinds = {it: mesh.Kind(f"{it}-{self.id}", backoff=(0.001, 0.001), keep_alive=seed % 3)
                      for it in MODES}
        self.seen: list[tuple[Any, ...]] = []  # each entry of a handler and of a step's work
        self.failed: set[tuple[str, str]] = set()

    def register(self, worker: mesh.Worker) -> None:
        worker.handle(self.kinds["plain"])(self.plain)
        worker.handle(self.kinds["async"])(self.awaiting)
        worker.handle(f"leaf-{self.id}")(lambda task: None)

    def submit(self, client: mesh.Client) -> str:
        key = {"key": self.id} if self.program["keyed"] else {}
        return client.submit(self.kinds[self.program["mode"]], self.program, id=self.id,
                             task_headers=self.program["headers"], **key)

    def plain(self, task: mesh.Task) -> None:
        for call in self.calls(task):
            if isinstance(call, mesh.Pending):
                with contextlib.suppress(TimeoutError, Declined), task.uncancellable():
                    call.get()

    async def awaiting(self, task: mesh.AsyncTask) -> None:
        for call in self.calls(task):
            with contextlib.suppress(TimeoutError, Declined), task.uncancellable():
                await call

    def calls(self, task: Any) -> Iterator[Any]:
        def note(name: str) -> None:
            parts = path.get() + tuple(stain.get())
            self.seen.append((label(task.id), name, tuple(sorted(task.headers.items())), parts))
            if name.startswith("flaky"):
                fail_once(name)
            elif name.startswith("frozen"):
                raise Declined(name)
            elif name.startswith("dirty") and self.layers:
                path.set(("dirty",))
            elif name.startswith("refused"):  # still works when its sibling is refused
                self.obstacle.pass_time(0.05)

        async def note_later(name: str) -> None:
            await asyncio.sleep(0)
            note(name)

        def fail_once(name: str) -> None:
            if (task.id, name) not in self.failed:
                self.failed.add((task.id, name))
                raise OSError(name)

        note("")
        for at, (verb, name, child) in enumerate(calls := task.payload["calls"]):
            if verb == "fail":
                fail_once(name)
            elif verb == "afresh":
                yield task.continue_as_new({"calls": calls[at + 1:]})
            elif verb == "child":
                payload = {**child, "padding": " " * child["padding"]}
                yield task.child(name, self.kinds[child["mode"]], payload, task_headers=child["headers"])
            elif verb == "refused":
                slow = task.start(name, note, name)
                yield task.start(f"step-{name}", note, f"step-{name}")
                yield task.all([slow, task.child(name, f"leaf-{self.id}")])
            elif verb == "late" and self.layers:
                yield task.start(name, note_later if at % 2 else note, name, timeout=0.01, retries=0)
            elif verb in ("dirty", "frozen"):
                yield task.step(name, note, name) if verb == "dirty" else task.start(name, note, name, retries=0)
            elif verb in ("now", "sleep"):
                yield task.now() if verb == "now" else task.sleep(0.001)
            elif verb == "both":
                yield task.all([task.start(name, note, name), task.start(name + "b", note_later, name + "b")])
            else:
                work = {"coroutine": note_later, "lambda": lambda it: note_later(it)}.get(verb, note)
                yield task.start(name, work, name, timeout=60 if verb == "timed" else None)

    def model(self, task_id: str, program: Program, inherited: dict[str, str]) -> Iterator[tuple[Any, ...]]:
        """Yields each task with its headers, the tries of its steps, and the ends of its runs that are no waits."""
        added = {it.header: f"{it.name} {task_id}" for it in self.layers if task_id.count(":") != 1}
        headers, tries, ends = {**inherited, **program["headers"], **added}, Counter[str](), Counter(success=1)
        for verb, name, child in program["calls"]:
            if verb == "child":
                yield from self.model(f"{task_id}:{name}", child, headers)
            elif verb in ("fail", "afresh"):
                ends["failure" if verb == "fail" else "continued"] += 1
            elif verb == "refused":
                tries.update([name, f"step-{name}"])
                ends.update(["failure"] if self.layers else [])
            elif verb not in ("now", "sleep") and not (verb == "late" and self.layers):
                tries.update({"flaky": [name, name], "both": [name, name + "b"]}.get(verb, [name]))
        yield task_id, sorted(headers.items()), tries, ends


class DrawnInterceptors(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)

    def test_in_the_kit(self) -> None:
        for seed in range(FIRST, FIRST + COUNT):
            for replays in (False, True):
                with self.subTest(seed=seed, replays=replays):
                    flow = Workflow(seed)
                    kit = WorkflowKit(replay_every_step=replays, interceptors=flow.interceptors)
                    flow.obstacle.pass_time = kit.run_for
                    flow.register(kit.worker)
                    kit.client.result(flow.submit(kit.client))
                    self.check(flow, replays)

    @unittest.skipUnless("MESH_URL" in os.environ, "needs a peer in MESH_URL")
    def test_at_a_peer(self) -> None:
        for seed in range(FIRST, FIRST + COUNT // 3):
            flow = Workflow(seed)
            with self.subTest(seed=seed), mesh.Client(interceptors=flow.interceptors) as client:
                flow.register(worker := mesh.Worker(client, lease_process=False))
                with worker:
                    client.result(flow.submit(client), PATIENCE)
                self.check(flow, False)

    def check(self, flow: Workflow, has_replays: bool) -> None:
        tasks = list(flow.model(flow.id, flow.program, {}))
        self.assertEqual({it[0] for it in tasks}, {it[0] for it in flow.seen})
        for layer in flow.layers:
            self.assertCountEqual([it[0] for it in tasks], [it[1] for it in layer.calls if it[0] == "start"])
        for task_id, headers, tries, ends in tasks:
            seen = [it[1:] for it in flow.seen if it[0] == task_id]
            runs = tuple(f"{it.name} {headers}" for it in flow.layers)
            for name, its_headers, parts in seen:
                steps = tuple(f"{it.name} {name}" for it in flow.layers if name)
                self.assertEqual((tuple(headers), runs + steps), (its_headers, parts))
            self.assertEqual(tries, Counter(it[0] for it in seen if it[0]))
            for layer in flow.layers:
                self.assertEqual(tries, Counter(it[2] for it in layer.calls if it[:2] == ("step", task_id)))
                outcomes = Counter(it[2] for it in layer.calls if it[:2] == ("run", task_id))
                self.assertEqual(sum(not it[0] for it in seen), sum(outcomes.values()))
                if not has_replays:
                    del outcomes["suspended"]
                    self.assertEqual(ends, outcomes)


if __name__ == "__main__":
    unittest.main()
