"""Compares exact runs with the bare SDK, in the kit and at the peer of MESH_URL. MESH_SEED replays a seed."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import itertools
import os
import random
import tempfile
import uuid
from pathlib import Path
from typing import Any, Iterator

import openai

import mesh
from mesh.openai_agents import durable
from mesh.testing import WorkflowKit
from openai_agents_cases import KEY, Case
from openai_agents_situations import NAMES, Situations, follow_plan
from scripted_openai import Answer
from timing import PATIENCE


class Crashes(mesh.Interceptor):
    """Ends the run after the work of some steps, before their results are stored."""

    def __init__(self, numbers: list[int]) -> None:
        self.numbers = numbers
        self.tries: list[str] = []
        self._successes = itertools.count(1)

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        self.tries.append(name)
        yield
        if next(self._successes) in self.numbers:
            raise SystemExit("a crash")


class Oracle(Case):
    def setUp(self) -> None:
        super().setUp()
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        self.provider = openai.AsyncOpenAI(base_url=f"{self.server.url}/all/v1", api_key=KEY)

    def answer(self, who: str, request: Any) -> Answer:
        self.requests.append((who, request))
        return follow_plan(who, request)

    def observe(self, parts: list[tuple[str, bool]], worker: mesh.Worker | None = None, is_kit: bool = False) -> Any:
        """Runs situations in parallel. Returns their answers, their effects, and the number of requests."""
        async def converse() -> list[str]:
            return list(map(repr, await asyncio.gather(*[getattr(it, name)() for name, it in uses])))

        async def handle(task: mesh.AsyncTask) -> list[str]:
            with durable(task):
                answers = await converse()
            await task.sleep(0.01)
            return answers

        self.requests.clear()
        uses = [(name, Situations(self.provider, Path(self.folder.name, uuid.uuid4().hex), is_streamed))
                for name, is_streamed in parts]
        if worker:
            worker.handle(kind := mesh.Kind(f"agent-{uuid.uuid4().hex}", exact=True, backoff=(0.01, 0.01)))(handle)
            with contextlib.nullcontext() if is_kit else worker:
                task = worker.client.submit(kind)
                answers = worker.client.result(task, timeout=PATIENCE)
            self.assertEqual([], worker.client.get(task).get("warnings", []))
        else:
            answers = asyncio.run(converse())
        return answers, collections.Counter((name, it) for name, use in uses for it in use.effects), len(self.requests)

    def test_each_situation_has_the_answers_and_effects_of_the_bare_sdk(self) -> None:
        for part in ((name, is_streamed) for name in NAMES for is_streamed in (False, True)):
            with self.subTest(part):
                kit = WorkflowKit(replay_every_step=True)
                self.assertEqual(self.observe([part]), self.observe([part], kit.worker, is_kit=True))

    def test_drawn_situations_survive_crashes_together(self) -> None:
        seed = int(os.environ.get("MESH_SEED", random.randrange(10**6)))
        with self.subTest(seed=seed):
            draw = random.Random(seed)
            parts = [(it, draw.random() < 0.5) for it in draw.sample(NAMES, 6)]
            crashes = Crashes(draw.sample(range(1, 21), 4))
            answers, effects, requests = self.observe(parts)
            got = self.observe(parts, mesh.Worker(mesh.Client(interceptors=[crashes])))
            self.assertEqual((answers, set(effects)), (got[0], set(got[1])))
            repeated = len(crashes.tries) - len(set(crashes.tries))
            self.assertGreaterEqual(repeated, 4)
            self.assertLessEqual(got[1].total() + got[2], effects.total() + requests + repeated)
