"""Tests async handlers on a mesh in memory, with real threads. SEED=N draws other workflows."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import json
import logging
import os
import queue
import random
import threading
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import internals
import mesh
from timing import PATIENCE, seed_count

SEED = int(os.environ.get("SEED", 0))
logging.getLogger("mesh").setLevel(logging.ERROR)


class Mesh:
    """Keeps the history of one task. Whatever the task waits for happens. A report may crash its worker."""

    def __init__(self, payload: Any = None, crashes: float = 0, seed: int = 0, **history: str) -> None:
        self.payload, self.crashes, self.history = payload, crashes, history
        self.random = random.Random(seed)
        self.token = 0
        self.takes_notes = True
        self.sticky = False
        self.kind: mesh.Kind[Any, Any] | None = None  # with one, the mesh is at level 3
        self.lock = threading.Lock()
        self.worker: Keeper | None = None  # with one, runs are cached and kept

    def draw_keeping(self, seed: int) -> None:
        """Lets two of three seeds have a worker that caches histories, and half of those keep their runs."""
        if seed % 3:
            self.kind, self.worker = mesh.Kind("k", retries=0, keep_alive=seed % 3 - 1), Keeper(self, seed)

    def claim(self) -> dict[str, Any]:
        steps = [{"name": name, "value": it} for name, it in self.history.items()]
        return {"id": "t", "kind": "k", "token": self.token, "attempt": 1, "payload": json.dumps(self.payload),
                "notes": self.takes_notes, "level": 3 if self.kind else 0, "steps": steps}

    def store(self, token: int, requests: list[Any]) -> bool:
        """Returns False after a crash, which comes before or after the commit."""
        with self.lock:
            luck = self.random.random() if token == self.token else -1
            for it in requests if luck >= self.crashes / 2 else ():
                if it["name"] in ("note:", "note:calls", "note:warnings", "note:checkpoints") or (
                        it["name"] == "note:key" and "mesh.exact" in self.history):
                    self.history[it["name"]] = it["value"]
                elif "value" not in it:
                    self.history.setdefault("start:" + it["name"], "id k attached")
                elif not it["name"].startswith("note:"):
                    self.history.setdefault(it["name"], it["value"])
            self.token += 0 <= luck < self.crashes
            return luck >= self.crashes

    def run(self, handler: Any) -> Any:
        with self.lock:
            self.token += 1
            token, run = self.token, Run(self)
        end = self.worker.run(run, handler) if self.worker else internals.execute(run, handler, self.sticky, self.kind)
        waits = [{"name": "note:", "value": ""}] if end and "waitFor" in end else []  # the mesh replaces that note
        if not (end and self.store(token, end["steps"] + waits)):
            return None
        if self.worker:
            self.worker.note_stored(token, end)
        if "waitFor" not in end:
            return end
        event = self.random.choice(end["waitFor"])
        self.history[event] = json.dumps(event) if event.startswith(("signal", "child")) else ""
        return None

    def finish(self, handler: Any) -> Any:
        return next(filter(None, (self.run(handler) for _ in range(1000))))


class Keeper:
    """A worker's cache and kept runs, and the leader's knowledge of them. Each may be lost before any claim."""

    ways: Counter[str] = Counter()  # in which runs have begun

    def __init__(self, peer: Mesh, seed: int) -> None:
        self.peer, self.random = peer, random.Random(seed)
        self.ends: queue.SimpleQueue[Any] = queue.SimpleQueue()
        self.home = internals._Home(internals._HistoryCache(1 << 20), internals._KeptRuns(), bool, bool, bool)
        self.home.cache.MIN_BYTES = 1
        self.seen: list[Any] = []  # the history at the last claim
        self.cached: tuple[int, int] | None = None  # the token and the length that the last run has noted

    def note_stored(self, token: int, end: Any) -> None:
        notes = (it["value"] for it in end["steps"] if it["name"] == "note:cached")
        self.cached = next(((token, int(it.removesuffix(" kept"))) for it in notes), None)
        assert "waitFor" in end or not self.cached

    def run(self, run: Run, handler: Any) -> Any:
        steps, way = run.claimed["steps"], self.random.choice(["kept"] * 4 + ["evicted", "lost", "whole"])
        if self.cached and way != "whole":
            token, length = self.cached
            replaced = [at for at, it in enumerate(steps[:length]) if [it] != self.seen[at:at + 1]]
            note = {"name": "note:cached", "value": " ".join(map(str, [token, length, *replaced]))}
            changes = [*(steps[it] for it in replaced), *steps[length:]]
            cut = self.random.choice([len(changes), self.random.randint(len(replaced), len(changes))])
            run.claimed.update(steps=[note, *changes[:cut]], moreSteps=cut < len(changes))
        else:
            way = "whole"
        self.seen, self.cached = steps, None
        if way in ("evicted", "lost"):
            internals._finish(self.home.kept.make_way(run, "t"))
        if way == "lost":
            self.home.cache.take("t")
        if not self.home.kept.resume(run.claimed, lambda it: it.take_claim(run.claimed, 0)):
            way = "cached" if way == "kept" else way
            threading.Thread(target=self.execute, args=(run, handler), daemon=True).start()
        self.ways[way] += 1
        return self.ends.get(timeout=PATIENCE)

    def execute(self, run: Run, handler: Any) -> None:
        end = internals.finish(run, internals._Handler(handler, self.peer.sticky, self.peer.kind), self.home)
        if not run.is_parked:
            self.ends.put(end)


class Run(internals._Run):
    def __init__(self, peer: Mesh) -> None:
        super().__init__(None, peer.claim(), internals._LeaseKeeper(None, 1, False), 0)
        self.peer = peer

    async def ask(self, method: str, query: str = "", body: Any = None) -> Any:
        if body and not self.peer.store(self.token, body["steps"]):
            self.is_lost = True
            raise internals._Left()
        with self.peer.lock:
            return {} if body else {"steps": self.peer.claim()["steps"][int(query.rpartition("=")[2]):]}

    async def report_end(self, end: Any) -> None:
        """Is called only by a run that parks. Its next claim may come before this returns."""
        assert self.peer.worker
        self.peer.worker.ends.put(end)

    def confirm(self) -> None:
        self.is_lost = self.is_lost or self.token != self.peer.token

    def give_back(self) -> bool:
        return True


class Workflow:
    """Random stages of calls. Each try of a step has another outcome, so any difference between runs shows."""

    def __init__(self, seed: int) -> None:
        self.random = draw = random.Random(seed)
        self.peer = Mesh(crashes=draw.choice([0, 0.1, 0.3]), seed=seed)
        self.peer.draw_keeping(seed)
        self.stages = [(draw.choice(["await", "tasks", "gather", "settle", "nested", "first"]),
                        [f"{draw.choice(['plain', 'async', 'async', 'timer', 'signal', 'child'])}-{stage}-{it}"
                         for it in range(70 if seed % 40 == stage == 0 else draw.randint(1, 4))]) for stage in range(4)]
        self.acted_on: list[list[Any]] = []  # what the handler had seen at each try of a step
        self.repeated: list[str] = []

    def work(self, name: str, seen: list[Any], token: int) -> str:
        self.acted_on.append(seen)
        with self.peer.lock:
            if token == self.peer.token and self.outcome(name):
                self.repeated.append(name)
        if (luck := self.random.random()) < 0.2:
            raise ValueError(f"failed {luck}")
        return f"{name} {luck}"

    async def async_work(self, *args: Any) -> str:
        await asyncio.sleep(self.random.choice([0, 0, 0.002]))
        return self.work(*args)

    def call(self, task: mesh.AsyncTask, name: str, seen: list[Any]) -> Any:
        kind = name.partition("-")[0]
        if kind in ("plain", "async"):
            work = self.work if kind == "plain" else self.async_work
            return task.step(name, work, name, list(seen), task.token, retries=int(name[-1]) % 2)
        return {"timer": lambda: task.timer(name, 1), "signal": lambda: task.next_signal(name),
                "child": lambda: task.child(name, "k")}[kind]()

    async def handler(self, task: mesh.AsyncTask) -> list[Any]:
        async def caught(it: Any) -> Any:
            try:
                return await it
            except Exception as error:
                return str(error)

        seen: list[Any] = []
        for number, (how, names) in enumerate(self.stages):
            await asyncio.sleep(0)
            calls = [self.call(task, it, seen) for it in names]
            if how in ("await", "tasks"):
                seen.append([await caught(it) for it in [asyncio.create_task(it) if how == "tasks" else it
                                                         for it in calls]])
            elif how == "settle":
                seen.append([it and str(it) for it in await asyncio.gather(*calls, return_exceptions=True)])
            elif how == "first":
                seen.append(await caught(await task.first(str(number), calls)))
            else:
                seen.append(await caught(asyncio.gather(*([asyncio.gather(*calls)] if how == "nested" else calls))))
        return seen

    # -- the oracle, which reads only what the mesh has stored

    def outcome(self, name: str) -> Any:
        history = self.peer.history
        if "failed:" + name in history:
            return json.loads(history["failed:" + name])["message"]
        return json.loads(history.get(name) or history.get(f"{name.partition('-')[0]}:{name}") or "null")

    def expected(self, number: int) -> Any:
        how, names = self.stages[number]
        outcomes = list(map(self.outcome, names))
        if how == "first":
            history, entry = self.peer.history, f"first:{number}"
            if entry in history:
                return self.outcome(history[entry])
            noted, timer, *_ = history["note:"].split()  # a last wait for signals that has timed out is only noted
            assert noted == entry and timer.startswith("timer:")
            return self.outcome(timer)
        failures = [it for it in outcomes if how in ("gather", "nested") and str(it).startswith("failed")]
        return failures[0] if failures else [outcomes] if how == "nested" else outcomes


class Crashes(unittest.TestCase):
    def test_each_step_acts_only_on_what_all_later_runs_see(self) -> None:
        Keeper.ways.clear()
        for seed in range(SEED, SEED + seed_count(30)):
            with self.subTest(seed=seed):
                flow = Workflow(seed)
                end = flow.peer.finish(flow.handler)
                self.assertIn("result", end)
                expected = list(map(flow.expected, range(4)))
                self.assertEqual(expected, json.loads(end["result"]))
                self.assertEqual([], [it for it in flow.acted_on if it != expected[:len(it)]])
                self.assertEqual([], flow.repeated)
        self.assertEqual({"kept", "evicted", "cached", "lost", "whole"}, set(Keeper.ways))


class Asyncio(unittest.TestCase):
    def assert_refused(self, reason: str, *uses: Any) -> None:
        for number, use in enumerate(uses):
            async def handler(task: mesh.AsyncTask, *, use: Any = use) -> None:
                with contextlib.suppress(Exception):
                    await use(task)
                await task.step("later", int)

            with self.subTest(number=number):
                peer = Mesh()
                end = peer.run(handler)
                self.assertRegex(end["error"], reason)
                self.assertEqual((True, {}), (end["permanent"], peer.history))

    def test_a_step_and_a_thread_make_no_calls(self) -> None:
        async def nested(task: mesh.AsyncTask) -> None:
            await task.step("inner", int)

        for use in (lambda task: task.step("a", nested, task), lambda task: task.step("a", task.timer, "t", 1),
                    lambda task: asyncio.to_thread(task.timer, "t", 1)):
            async def handler(task: mesh.AsyncTask, *, use: Any = use) -> None:
                await use(task)

            self.assertIn("inside a step or on another thread", Mesh().run(handler)["error"])

    def test_a_step_that_nobody_awaits_can_refuse_the_task(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            task.step("a", task.refuse, "out of order")
            await task.signal("go")

        end = Mesh().run(handler)
        self.assertEqual(("out of order", True), (end["error"], end["permanent"]))

    def test_a_forgotten_wait_swallows_no_signal(self) -> None:
        self.assert_refused("twice at the same time.*name of its own",
                            lambda task: asyncio.wait([asyncio.ensure_future(task.signal("a")) for _ in range(2)]))

    def test_a_wait_without_await_fails_and_a_step_runs(self) -> None:
        async def handler(task: mesh.AsyncTask) -> None:
            task.step("a", divmod, 1, 0)

        self.assert_refused("await it", lambda task: asyncio.sleep(0, task.sleep(1)),
                            lambda task: asyncio.sleep(0, task.continue_as_new()), lambda task: not task.step("a", int))
        self.assertIn("ZeroDivisionError", Mesh().run(handler)["error"])

    def test_no_handler_can_swallow_a_wait(self) -> None:
        async def handler(task: mesh.AsyncTask) -> Any:
            try:
                return await asyncio.gather(task.sleep(1), task.signal("go"), return_exceptions=True)
            except BaseException:
                return "swallowed"

        self.assertEqual('[null,"signal:go"]', Mesh().finish(handler)["result"])

    def test_steps_run_together_in_the_context_of_a_decorated_handler(self) -> None:
        user, barrier = contextvars.ContextVar("user"), threading.Barrier(2, timeout=PATIENCE)

        def plain() -> str:
            barrier.wait()
            return user.get()

        async def handler(task: mesh.AsyncTask, name: str = "nobody") -> Any:
            user.set(name)
            return await asyncio.gather(task.step("a", plain), task.step("b", asyncio.to_thread, plain))

        decorated = functools.wraps(handler)(lambda *args: handler(*args))
        self.assertEqual('["ada","ada"]', Mesh("ada").run(decorated)["result"])

    def test_the_async_steps_of_a_plain_handler_share_one_loop(self) -> None:
        loops = []

        async def work() -> int:
            loops.append(asyncio.get_running_loop())
            return len(set(loops))

        self.assertEqual("[1,1]", Mesh().run(lambda task: [task.step(it, work) for it in "ab"])["result"])


class Reports(unittest.TestCase):
    def test_each_report_leaves_once_and_gets_its_own_answer(self) -> None:
        batches: list[list[int]] = []
        is_crowded = threading.Event()

        class Peer:
            async def _try(self, call: Any) -> Any:
                batches.append(ids := [int(it["id"]) for it in json.loads(call.body)["running"]])
                if len(ids) > 1:
                    is_crowded.set()
                assert is_crowded.wait(PATIENCE), "a request that hangs holds up the others"
                refused = [{"id": str(it)} for it in ids if it % 7 == 0]
                return internals._Answer(409 if refused else 200, {"refused": refused}, None)

        reports = internals._Reports(Peer())
        with ThreadPoolExecutor(250) as pool:
            answers = list(pool.map(internals._finish, [reports.try_with_others("running", str(it), {})
                                                        for it in range(1000)]))
        self.assertEqual([it % 7 != 0 for it in range(1000)], answers)
        self.assertEqual(list(range(1000)), sorted(sum(batches, [])))
        self.assertLessEqual(max(map(len, batches)), 100)

    def test_large_reports_share_requests_of_a_bounded_size(self) -> None:
        sizes: list[int] = []

        class Peer(internals._Async):
            async def _try(self, call: Any) -> Any:
                sizes.append(len(json.loads(call.body)["running"]))
                return internals._Answer(200, {}, None)

        async def main() -> list[bool]:
            reports = internals._Reports(Peer())
            return await asyncio.gather(*[reports.try_with_others("running", str(it), {"value": "x" * size})
                                          for it, size in enumerate([20_000] * 30 + [40_000])])

        self.assertEqual([True] * 30 + [False], asyncio.run(main()))
        self.assertEqual([13, 13, 4], sizes)

    def test_a_cancelled_run_holds_up_no_other_report(self) -> None:
        async def main() -> list[Any]:
            is_open = asyncio.Event()

            class Peer(internals._Async):
                async def _try(self, call: Any) -> Any:
                    await is_open.wait()
                    return internals._Answer(200, {}, None)

            reports = internals._Reports(Peer())
            runs = [asyncio.ensure_future(reports.try_with_others("running", it, {})) for it in "abc"]
            await asyncio.sleep(0)
            runs[0].cancel()  # it sends
            runs[1].cancel()  # it is next
            is_open.set()
            return [await asyncio.wait_for(runs[2], PATIENCE), runs[0].cancelled(), runs[1].cancelled()]

        self.assertEqual([True] * 3, asyncio.run(main()))


class Losses(unittest.TestCase):
    def test_all_async_work_is_cancelled_in_one_round_however_slow_the_losing_thread_is(self) -> None:
        def call_at_once(*call: Any) -> None:
            loop.call_soon(*call)
            loop.run_until_complete(asyncio.sleep(0))
            rounds.append([it.cancelled() for it in work])

        run, loop, rounds = Run(Mesh()), asyncio.new_event_loop(), list[list[bool]]()
        self.addCleanup(loop.close)
        work = [loop.create_future(), loop.create_future()]
        with run.cancelled_by_loss(work[0]), run.cancelled_by_loss(work[1]):
            with mock.patch.object(loop, "call_soon_threadsafe", call_at_once):
                run.is_lost = True
        self.assertEqual([[True, True]], rounds)


if __name__ == "__main__":
    unittest.main()
