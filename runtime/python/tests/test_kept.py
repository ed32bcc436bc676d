"""Tests the history cache, and kept runs at the peer of MESH_URL."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
import logging
import os
import re
import threading
import time
import unittest
import uuid
from collections import Counter
from typing import Any, Iterator
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit
from timing import PATIENCE, scaled, until

logging.getLogger("mesh").setLevel(logging.ERROR)


class Options(unittest.TestCase):
    def test_the_cache_drops_the_oldest_history_and_gives_each_only_to_its_claim(self) -> None:
        cache, entries = internals._HistoryCache(250), internals._ReadEntries()
        entries.append({"name": "step", "value": "x" * 16})
        for task in "abc":
            cache.put(task, 7, entries)
        taken = [cache.take(task, internals._CachedClaim(token, 1, {}, []))
                 for task, token in (("a", 7), ("b", 8), ("c", 7), ("c", 7))]
        self.assertEqual([None, None, entries, None], taken)

    def test_refuses_bad_bounds(self) -> None:
        for bound in (-1, 10_001, True, 1.0):
            self.assertRaisesRegex(ValueError, "choose 0 to 10,000", mesh.Kind, "k", keep_alive=bound)
        self.assertRaisesRegex(ValueError, "-1 bytes", mesh.Worker, history_cache_bytes=-1)

    def test_the_kit_replays_at_each_wait(self) -> None:
        kit, kind, runs = WorkflowKit(), mesh.Kind("k", keep_alive=1, only_state=True), []
        kit.worker.handle(kind)(lambda task: runs.append(task.attempt) or task.sleep(1))
        kit.client.run(kind)
        self.assertEqual([1, 2], runs)


class Checks(unittest.TestCase):
    """Asks a mock for the tasks of parked runs, which all have the token 7."""

    def setUp(self) -> None:
        self.kept, self.client = internals._KeptRuns(), mock.Mock()
        self.evictions = internals._Evictions(self.client, self.kept, threading.Event())

    def park(self, task_id: object, seconds_ago: float = 2) -> None:
        run = mock.Mock(id=str(task_id), token=7, claimed={"kind": "k"}, is_async=False, may_suspend=bool)
        stay = internals._Stay(run, 0)
        stay.began_at -= seconds_ago
        self.kept.park(stay, 1000)

    def check(self, tasks: Any, **headers: str) -> list[str]:
        """Returns the tasks whose runs are still parked."""
        self.client._repeat.side_effect = lambda *_, **__: internals._Answer(200, tasks, None, headers)
        self.evictions.check_tasks()
        return [it.run.id for it in self.kept.parked_before(time.monotonic())]

    def test_only_a_sure_answer_evicts_a_run(self) -> None:
        staying = [{"status": "queued", "token": 7}, {"status": "running", "token": 7},
                   {"status": "cancelled", "token": 8, "stale": True}, {"error": "other"}, None]
        leaving = [{"status": "queued", "token": 8}, {"error": "not-found"}, {"error": "gone"},
                   *({"status": it, "token": 7} for it in ("completed", "failed", "cancelled", "expired"))]
        ids = [str(it) for it in range(len(staying + leaving))]
        for task_id in ids:
            self.park(task_id)
        self.client._repeat.side_effect = mesh.MeshError("no leader", 503)
        self.evictions.check_tasks()
        self.assertEqual(ids, self.check("no list"))
        self.assertEqual(ids, self.check(staying + leaving, **{"mesh-stale": "true"}))
        self.assertEqual(ids[:len(staying)], self.check(staying + leaving))

    def test_asks_for_300_long_stays_at_a_time_and_for_each_in_turn(self) -> None:
        self.park("young", -PATIENCE)
        self.check([])
        self.client._repeat.assert_not_called()
        for task_id in range(400):
            self.park(task_id)
        self.check([])
        self.check([])
        calls = [it.args[0] for it in self.client._repeat.call_args_list]
        asked = [it.path.partition("?ids=")[2].split(",") for it in calls]
        self.assertEqual([30] * 20, [len(it) for it in asked])
        self.assertEqual([*range(400), *range(200)], [int(it) for ids in asked for it in ids])
        self.assertEqual({"return=minimal"}, {it.headers["Prefer"] for it in calls})


@unittest.skipUnless(os.environ.get("MESH_URL"), "MESH_URL names no peer")
class Plain(unittest.TestCase):
    """A program is a generator that yields calls, so that it serves as a plain and as an async handler."""

    def setUp(self) -> None:
        async def spy(client: Any, index: int, target: str, call: Any) -> Any:
            answer = await exchange(client, index, target, call)
            self.chunks.update(re.findall(r"note:chunk:[\w:]+", str(call.body)))
            self.notes += re.findall(r"note:cached\W+value\W+\d+( kept)?", str(call.body))
            self.checks += target.startswith("/v1/tasks?ids=")
            if target == "/v1/work" and answer.status < 300:
                self.claims += answer.value
            elif self.answers_to_lose and "waitFor" in str(call.body) and answer.status < 300:
                self.answers_to_lose -= 1
                raise ConnectionResetError()
            return answer

        self.claims: list[Any] = []
        self.chunks: set[str] = set()
        self.notes: list[str] = []  # the values of note:cached, without their numbers
        self.checks = 0  # of the tasks of parked runs
        self.answers_to_lose = 0  # to the reports of waits
        exchange, spying = internals._Peers._exchange, mock.patch.object(internals._Peers, "_exchange", spy)
        spying.start()
        self.addCleanup(spying.stop)
        patient = mock.patch.object(internals._Evictions, "LONGEST_STANDSTILL", PATIENCE)  # for a slow machine
        patient.start()
        self.addCleanup(patient.stop)
        self.client = mesh.Client()
        self.addCleanup(self.client.close)
        self.events: list[tuple[str, str]] = []  # the begin and the end of each run, with its task

    def handler_of(self, program: Any) -> Any:
        def handler(task: mesh.Task) -> Any:
            with self.noted(task), contextlib.closing(program(task)) as calls:
                go_on = functools.partial(calls.send, None)
                while True:
                    try:
                        call = go_on()
                    except StopIteration as end:
                        return end.value
                    try:
                        go_on = functools.partial(calls.send, call())
                    except Exception as error:
                        go_on = functools.partial(calls.throw, error)
        return handler

    @contextlib.contextmanager
    def noted(self, task: Any) -> Iterator[None]:
        self.events.append(("begin", task.id))
        try:
            yield
        finally:
            self.events.append(("end", task.id))

    def start(self, program: Any, keep_alive: int = 10, **options: Any) -> mesh.Worker:
        self.kind = mesh.Kind(f"kept-{uuid.uuid4().hex}", keep_alive=keep_alive, backoff=(0.001, 0.001))
        worker = mesh.Worker(self.client, **{"concurrency": 1, "lease_process": False, **options})
        worker.handle(self.kind)(self.handler_of(program))
        self.addCleanup(worker.start().stop)
        return worker

    def waiting(self, **fields: Any) -> Any:
        task = self.client.start(self.kind, **fields)
        until(lambda: (it := task.get())["status"] == "queued" and it["attempt"] > 0)
        return task

    def runs(self, task: Any) -> int:
        return self.events.count(("begin", task.id))

    def echo(self, task: Any) -> Any:
        """Replies to each request with a step, until one is empty."""
        while True:
            request = yield lambda: task.request("say")
            if not request.value:
                return task.attempt
            said = yield functools.partial(task.step, "say", str.upper, request.value)
            yield functools.partial(request.reply, said)

    def test_a_kept_run_goes_on_without_a_slot_and_without_a_replay(self) -> None:
        tokens, tries = [], Counter[int]()

        def flaky(task: Any, turn: int) -> int:
            tries[turn] += 1
            task.emit(f"{turn}.{tries[turn]} ")
            return turn // (tries[turn] - 1)

        def program(task: Any) -> Any:
            for turn in range(3):
                task.publish((yield functools.partial(task.step, "flaky", flaky, task, turn)))
                tokens.append(task.token)
                yield lambda: task.sleep(0.02)
            return (yield lambda: task.signal("end"))

        self.start(program)
        tasks = [self.client.start(self.kind)]
        until(lambda: len(tokens) == 3)
        tasks.append(self.waiting())
        for task in reversed(tasks):
            task.signal("end", task.id)
            self.assertEqual((task.id, 1), (task.result(PATIENCE), self.runs(task)))
        self.assertEqual(sorted(set(tokens[:3])), tokens[:3])
        self.assertEqual({"note:chunk:1:flaky"}, {it for it in self.chunks if it.endswith("flaky")})
        shown: list[Any] = []
        for event in self.client.stream(tasks[0].id):
            shown = [it for it in shown if not event.withdraws(it)] + [event]
        self.assertEqual("0.2 1.2 2.2 ", "".join(it.text for it in shown))

    def test_a_claim_has_only_the_changes_also_without_a_kept_run(self) -> None:
        for keep_alive in (0, 1):
            self.start(self.echo, keep_alive)
            task = self.waiting()
            for _ in range(12):
                self.assertEqual("A" * 1000, self.client.ask(task.id, "say", "a" * 1000))
                until(lambda task=task: task.get()["status"] == "queued")
            self.assertLess(len(json.dumps(self.claims[-1])), 4000)
            self.assertEqual(1 if keep_alive else 13, self.runs(task))
            self.assertEqual(" kept" if keep_alive else "", self.notes[-1])

    def test_a_task_goes_back_to_the_worker_that_keeps_its_run(self) -> None:
        self.start(self.echo, concurrency=2)
        task = self.waiting()
        (other := mesh.Worker(self.client, lease_process=False)).handle(self.kind)(self.handler_of(self.echo))
        with other:
            self.assertEqual(["A"] * 5, [self.client.ask(task.id, "say", "a") for _ in range(5)])
        self.assertEqual(1, self.runs(task))

    def test_a_task_leaves_a_hot_worker_which_then_evicts_its_run(self) -> None:
        with mock.patch.multiple(internals._Evictions, CHECK_INTERVAL=0.01, SHORTEST_CHECKED_STAY=0), \
                mock.patch.object(internals._ProcessorLoad, "header", lambda _, slots: f"cpu={100 // slots}"):
            self.start(self.echo, concurrency=1)
            task = self.waiting()
            cold = mesh.Worker(self.client, concurrency=10, lease_process=False)
            cold.handle(self.kind)(self.handler_of(self.echo))
            with cold:
                until(lambda: self.client.ask(task.id, "say", "a") and self.runs(task) == 2)
                until(lambda: ("end", task.id) in self.events)

    def test_a_worker_that_the_mesh_refuses_ends_with_the_reason(self) -> None:
        worker = mesh.Worker(self.client, name="no name", lease_process=False)
        worker.handle(mesh.Kind("refused", keep_alive=1))(self.handler_of(self.echo))
        with self.assertLogs("mesh", "ERROR"), self.assertRaisesRegex(mesh.MeshError, "no name"), worker:
            until(worker._stopping.is_set)

    def test_the_oldest_run_beyond_the_bound_is_unwound_and_replayed_from_the_cache(self) -> None:
        self.start(self.echo, keep_alive=1)
        old = self.waiting()
        self.assertEqual("A", self.client.ask(old.id, "say", "a"))
        new = self.waiting()
        until(lambda: ("end", old.id) in self.events)
        self.assertNotIn(("end", new.id), self.events)
        self.assertEqual("B", self.client.ask(old.id, "say", "b"))
        self.assertEqual((2, "note:cached"), (self.runs(old), self.claims[-1]["steps"][0]["name"]))

    def test_a_run_is_evicted_in_time_and_its_task_goes_on_without_a_cache(self) -> None:
        with mock.patch.object(internals._Parking, "LONGEST_STAY", 0.01):
            self.start(self.echo, history_cache_bytes=0)
            task = self.waiting()
            for turn in range(1, 4):
                until(lambda turn=turn: len(self.events) == 2 * turn)
                self.assertEqual("A", self.client.ask(task.id, "say", "a"))

    def test_slots_that_stand_still_evict_the_kept_runs_and_leave_their_histories(self) -> None:
        unwound = threading.Event()  # stands for a permit that the kept run holds

        def program(task: Any) -> Any:
            if task.payload:
                return (yield lambda: task.step("wait", unwound.wait, PATIENCE))
            try:
                return (yield from self.echo(task))
            finally:
                unwound.set()

        with mock.patch.object(internals._Evictions, "LONGEST_STANDSTILL", 0.2):
            self.start(program)
            kept = self.waiting()
            self.assertEqual("A", self.client.ask(kept.id, "say", "a"))
            self.assertIs(True, self.client.run(self.kind, True, wait=PATIENCE))
        self.assertEqual("B", self.client.ask(kept.id, "say", "b"))
        self.assertEqual((2, "note:cached"), (self.runs(kept), self.claims[-1]["steps"][0]["name"]))

    def test_a_long_step_evicts_nothing_while_a_slot_is_free(self) -> None:
        def program(task: Any) -> Any:
            if task.payload:
                return (yield lambda: task.step("long", until, lambda: self.checks >= 20))
            return (yield from self.echo(task))

        with mock.patch.multiple(internals._Evictions, LONGEST_STANDSTILL=0.01, CHECK_INTERVAL=0.01,
                                 SHORTEST_CHECKED_STAY=0):
            self.start(program, concurrency=3)
            kept = self.waiting()
            self.checks = 0
            self.client.run(self.kind, True, wait=PATIENCE)
        self.assertEqual(("A", 1), (self.client.ask(kept.id, "say", "a"), self.runs(kept)))

    def test_a_run_whose_task_has_ended_is_evicted_without_a_claim(self) -> None:
        with mock.patch.multiple(internals._Evictions, CHECK_INTERVAL=0.01, SHORTEST_CHECKED_STAY=0), \
                mock.patch.object(internals._KeptRuns, "make_way", mock.AsyncMock()):  # as if others clean up
            self.start(lambda task: self.echo(task) if ":" not in task.id else (it for it in ()), concurrency=3)
            ended, waiting = self.waiting(), self.waiting()
            ended.cancel()
            until(lambda: ("end", ended.id) in self.events)
        self.assertEqual(("A", 1), (self.client.ask(waiting.id, "say", "a"), self.runs(waiting)))

    def test_a_stop_unwinds_the_kept_runs(self) -> None:
        worker = self.start(self.echo)
        task = self.waiting()
        worker.stop()
        self.assertEqual([("begin", task.id), ("end", task.id)], self.events)
        with worker:
            self.assertEqual("A", self.client.ask(task.id, "say", "a"))

    def test_a_clean_up_begins_after_the_kept_run_is_unwound(self) -> None:
        def program(task: Any) -> Any:
            yield lambda: task.step("book", int)
            with contextlib.suppress(mesh.Cancelled):
                yield lambda: task.signal("never")

        self.start(program)
        (task := self.waiting()).cancel()
        self.client.result(task.id + ":cleanup", PATIENCE)
        self.assertEqual(["begin", "end"] * 2, [it for it, _ in self.events])

    def test_a_resumed_run_is_cancelled_like_any_other(self) -> None:
        working = threading.Event()

        def program(task: Any) -> Any:
            yield lambda: task.sleep(0.02)
            yield lambda: task.step("work", lambda: working.set() or until(lambda: task.is_lost))

        self.start(program, lease=scaled(2))
        task = self.client.start(self.kind)
        self.assertTrue(working.wait(PATIENCE))
        task.cancel()
        self.client.result(task.id + ":cleanup", PATIENCE)
        self.assertEqual(2, self.runs(task))

    def test_a_lost_answer_to_a_wait_repeats_no_step(self) -> None:
        works: list[int] = []

        def program(task: Any) -> Any:
            for turn in range(3):
                yield functools.partial(task.step, "work", works.append, turn)
                yield lambda: task.sleep(0.01)

        self.answers_to_lose = 3
        self.start(program, concurrency=2)
        self.client.run(self.kind, wait=PATIENCE)
        self.assertEqual(([0, 1, 2], 0), (works, self.answers_to_lose))

    def test_an_invalid_wait_fails_the_task(self) -> None:
        def program(task: Any) -> Any:
            child = task.child("child", "k", retries=-1)
            yield lambda: task.all([child])

        self.start(program)
        self.assertRaisesRegex(mesh.NotCompleted, "retries", self.client.run, self.kind, wait=PATIENCE)

    def test_a_run_with_a_lock_or_with_chunks_outside_steps_is_not_kept(self) -> None:
        def program(task: Any) -> Any:
            with self.client.lock(self.kind.name) if task.payload else contextlib.nullcontext(task.emit("text")):
                yield lambda: task.signal("never")

        self.start(program)
        for holds_lock in (True, False):
            self.assertIn(("end", (task := self.waiting(payload=holds_lock)).id), self.events)
        self.assertIn("not kept alive", task.get()["warnings"][0])

    def test_an_interceptor_wraps_a_kept_run_once(self) -> None:
        ends = []

        class Watcher(mesh.Interceptor):
            def run(self, task: mesh.TaskRun) -> Iterator[None]:
                try:
                    yield
                finally:
                    ends.append((task.outcome, task.attempt))

        self.client = mesh.Client(interceptors=[Watcher()])
        self.addCleanup(self.client.close)
        with contextlib.ExitStack() as stack:
            stack.callback(self.start(self.echo).stop)
            task, _ = self.waiting(), self.waiting()
            task.signal("say", "")
            self.assertEqual(2, task.result(PATIENCE))
        self.assertEqual([("success", 2), ("suspended", 1)], ends)


class Async(Plain):
    def handler_of(self, program: Any) -> Any:
        async def handler(task: mesh.AsyncTask) -> Any:
            with self.noted(task), contextlib.closing(program(task)) as calls:
                go_on = functools.partial(calls.send, None)
                while True:
                    try:
                        call = go_on()
                    except StopIteration as end:
                        return end.value
                    try:
                        go_on = functools.partial(calls.send, await call())
                    except Exception as error:
                        go_on = functools.partial(calls.throw, error)
        return handler

    def test_a_branch_that_something_else_wakes_evicts_its_run(self) -> None:
        gates: list[tuple[asyncio.AbstractEventLoop, asyncio.Event]] = []

        async def branch(task: mesh.AsyncTask) -> int:
            if not gates:
                gates.append((asyncio.get_running_loop(), asyncio.Event()))
                await gates[0][1].wait()
            return await task.step("late", int, 7)

        def program(task: Any) -> Any:
            return (yield lambda: asyncio.gather(branch(task), task.signal("go")))

        with mock.patch.object(internals._LoopHost, "GRACE", 0):
            self.start(program)
            task = self.waiting()
        gates[0][0].call_soon_threadsafe(gates[0][1].set)
        until(lambda: ("end", task.id) in self.events)
        task.signal("go", "now")
        self.assertEqual([7, "now"], task.result(PATIENCE))


if __name__ == "__main__":
    unittest.main()
