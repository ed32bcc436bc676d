"""Tests headers and interceptors in the test kit, and against scripted answers of older peers."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import json
import logging
import tempfile
import threading
import time
import unittest
import uuid
from pathlib import Path
from typing import Any, Callable, Iterator

import internals
import mesh
from mesh.testing import WorkflowKit
from test_async import Mesh, Run
from timing import PATIENCE, held_timeouts

tenant: contextvars.ContextVar[str] = contextvars.ContextVar("tenant", default="")
ONCE = mesh.Kind("once", retries=0)


class Tenancy(mesh.Interceptor):
    def start(self, task: mesh.NewTask) -> Iterator[None]:
        if tenant.get():
            task.headers["tenant"] = tenant.get()
        yield

    def run(self, task: mesh.TaskRun) -> Iterator[None]:
        tenant.set(task.headers.get("tenant", ""))
        yield


class Watcher(mesh.Interceptor):
    """Notes what each yield has raised, and tries to swallow it."""

    def __init__(self) -> None:
        self.starts: list[str] = []
        self.runs: list[tuple[str | None, str]] = []
        self.steps: list[tuple[str, str]] = []

    def start(self, task: mesh.NewTask) -> Iterator[None]:
        self.starts.append(task.id)
        with contextlib.suppress(BaseException):
            yield

    def run(self, task: mesh.TaskRun) -> Iterator[None]:
        raised = yield from self.watch()
        self.runs.append((task.outcome, raised))

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        raised = yield from self.watch()
        self.steps.append((name, raised))

    def watch(self) -> Any:
        try:
            yield
        except BaseException as error:
            return type(error).__name__ if isinstance(error, Exception) else "no failure"
        return ""


def interceptor(**parts: Callable[..., Any]) -> mesh.Interceptor:
    return type("Made", (mesh.Interceptor,), {name: staticmethod(it) for name, it in parts.items()})()


def throw(error: BaseException) -> Any:
    raise error


class InKit(unittest.TestCase):
    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        self.addCleanup(tenant.reset, tenant.set(""))
        self.watcher = Watcher()

    def kit(self, handler: Callable[..., Any], *inner: mesh.Interceptor, kind: Any = ONCE) -> WorkflowKit:
        kit = WorkflowKit(interceptors=[self.watcher, *inner])
        kit.worker.handle(kind)(handler)
        return kit


class Headers(InKit):
    def test_a_repeated_submission_keeps_the_first_headers(self) -> None:
        kit, user = self.kit(lambda task: task.headers), uuid.uuid4()
        kit.client.submit(ONCE, id="t", task_headers={"user": user, "empty": ""})
        self.assertEqual({"user": str(user), "empty": ""}, kit.client.run(ONCE, id="t", task_headers={"user": "Bob"}))
        self.assertEqual({"user": str(user), "empty": ""}, kit.client.get("t")["taskHeaders"])

    def test_each_bound_holds_exactly(self) -> None:
        kit = self.kit(lambda task: task.headers)
        for valid in ({f"h{it}": "" for it in range(16)}, {"n" * 100: "\n"}, {"ab": "ä" * 4095}):
            self.assertEqual(valid, kit.client.run(ONCE, task_headers=valid))
        for invalid, why in (({f"h{it}": "" for it in range(17)}, "17 headers"), ({"n" * 101: ""}, "the name"),
                             ({"a b": ""}, "the name 'a b'"), ({"abc": "ä" * 4095}, "8193 bytes"),
                             ({"a": None}, "the value None"), ({"a": "\ud800"}, "whole characters")):
            self.assertRaisesRegex(ValueError, why, kit.client.submit, ONCE, task_headers=invalid)
            self.assertRaisesRegex(ValueError, why, kit.client.signal_or_start, "t", "go", kind=ONCE,
                                   task_headers=invalid)
            self.assertRaisesRegex(ValueError, why, kit.client.schedule, "s", "@daily", ONCE, task_headers=invalid)

    def test_a_child_with_invalid_or_too_many_headers_fails_its_parent(self) -> None:
        kit = self.kit(lambda task: task.child("c", "other", task_headers=task.payload).get())
        full = {f"h{it}": "" for it in range(16)}
        self.assertRaisesRegex(mesh.NotCompleted, "17 headers", kit.client.run, ONCE, {"more": ""}, task_headers=full)
        self.assertRaisesRegex(mesh.NotCompleted, "'child:c' is invalid", kit.client.run, ONCE, {"a b": ""})

    def test_a_child_with_headers_needs_level_3(self) -> None:
        end = Mesh().finish(lambda task: task.child("c", "k", task_headers={"a": "b"}).get())
        self.assertRegex(end["error"], "'child:c' has headers.*finish the upgrade")
        self.assertIn("result", Mesh().finish(lambda task: task.child("c", "k", task_headers={}).get()))

    def test_a_cleanup_has_the_headers_of_its_task(self) -> None:
        def handler(task: mesh.Task) -> None:
            try:
                task.signal("never")
            except mesh.Cancelled:
                with task.uncancellable():
                    task.step("undo", lambda: undone.append(tenant.get()))
                raise

        undone: list[str] = []
        kit = self.kit(handler, Tenancy())
        handle = kit.client.start(ONCE, task_headers={"tenant": "acme"})
        kit.run_until_idle()
        handle.cancel()
        kit.run_until_idle()
        self.assertEqual(["acme"], undone)
        self.assertEqual(("cancelled", ("success", "")), (handle.get()["status"], self.watcher.runs[-1]))


class OldPeer(mesh.AsyncClient):
    """Answers like a peer of 0.4, and notes the paths of the requests."""

    def __init__(self) -> None:
        super().__init__("http://old.invalid")
        self.paths: list[str] = []

    async def _try(self, call: Any) -> Any:
        self.paths.append(call.path)
        await asyncio.sleep(0)
        if "withHeaders=true" in call.path:
            raise mesh.MeshError("this request has no query parameter 'withHeaders'; there are tagged, wait", 400)
        return internals._Answer(200, b"" if call.wants == "bytes" else {"id": "t"}, None, {"mesh-api": "2"})


class AtOldPeer(unittest.IsolatedAsyncioTestCase):
    async def test_each_request_with_headers_says_to_finish_the_upgrade(self) -> None:
        client, headers = OldPeer(), {"a": "b"}
        for call in (client.submit("k", task_headers=headers), client.run("k", task_headers=headers),
                     client.signal_or_start("t", "go", kind="k", task_headers=headers),
                     client.schedule("s", "@daily", "k", task_headers=headers)):
            with self.assertRaisesRegex(mesh.MeshError, "finish the upgrade"):
                await call

    async def test_only_the_task_with_headers_of_a_batch_is_refused(self) -> None:
        client = OldPeer()
        ends = await asyncio.gather(*(client.submit("k", key="a", id=str(at), task_headers=it)
                                      for at, it in enumerate([{}, None, {"a": "b"}])), return_exceptions=True)
        self.assertEqual(["a~0", "a~1"], ends[:2])
        self.assertIn("finish the upgrade", str(ends[2]))
        self.assertEqual(["/v1/tasks", "/v1/tasks?withHeaders=true"] * 2, client.paths)


class Starts(InKit):
    def test_each_form_of_a_start_gets_the_context_of_its_caller(self) -> None:
        kit = self.kit(lambda task: task.headers, Tenancy())
        plain, awaited, given = kit.client, kit.async_client, {"user": "Ada"}

        async def start_all() -> None:
            tenant.set("acme")
            plain.submit(ONCE, id="0", task_headers=given)
            plain.start(ONCE, id="1", task_headers=given)
            plain.run(ONCE, id="2", task_headers=given)
            plain.signal_or_start("3", "go", kind=ONCE, task_headers=given)
            await awaited.start(ONCE, id="4", task_headers=given)
            await awaited.run(ONCE, id="5", key="k", task_headers=given)
            await awaited.signal_or_start("6", "go", kind=ONCE, key="k", task_headers=given)

        asyncio.run(start_all())
        self.assertEqual([*"01234", "k~5", "k~6"], self.watcher.starts)
        self.assertEqual([{"user": "Ada", "tenant": "acme"}] * 7, [plain.result(it) for it in self.watcher.starts])
        self.assertEqual({"user": "Ada"}, given)

    def test_the_start_of_run_ends_before_the_wait_for_the_result(self) -> None:
        def start(task: mesh.NewTask) -> Iterator[None]:
            yield
            events.append("started")

        events: list[str] = []
        self.kit(lambda task: events.append("ran"), interceptor(start=start)).client.run(ONCE)
        self.assertEqual(["started", "ran"], events)

    def test_an_exception_refuses_a_task(self) -> None:
        kit = self.kit(print, interceptor(start=lambda task: throw(PermissionError(task.kind))))
        self.assertRaisesRegex(PermissionError, "once", kit.client.submit, ONCE)
        self.assertEqual([], list(kit.client.tasks()))

    def test_no_handler_catches_the_refusal_of_a_child(self) -> None:
        def start(task: mesh.NewTask) -> Iterator[None]:
            if task.kind == "once" and errors:
                raise errors.pop()
            yield

        def parent(task: mesh.Task) -> str:
            try:
                return task.child("c", ONCE).get()
            except Exception:
                return "caught"

        kit = self.kit(lambda task: "done", interceptor(start=start))
        kit.worker.handle(mesh.Kind("parent"))(parent)
        errors: list[Exception] = [OSError("for a moment")]
        self.assertEqual("done", kit.client.run("parent"))
        errors.append(mesh.PermanentFailure("for good"))
        self.assertRaisesRegex(mesh.NotCompleted, "refused 'child:c'.*for good", kit.client.run, "parent")

    def test_the_calls_of_the_library_itself_are_not_intercepted(self) -> None:
        def handler(task: mesh.Task) -> str:
            task.now(), task.uuid(), task.random()
            return task.winner("other", task.payload) + task.vote("v", "Go?", ["ada"], needed=1, within=1).status

        kit = self.kit(handler)
        kit.worker.handle("other")(lambda task: "has ")
        self.assertEqual("has expired", kit.client.run(ONCE, kit.client.submit("other", id="o"), id="t"))
        self.assertEqual((["o", "t"], []), (self.watcher.starts, self.watcher.steps))


class Runs(InKit):
    def test_a_part_sees_each_end_and_swallows_none(self) -> None:
        def swallows_its_wait(task: mesh.Task) -> None:
            try:
                task.signal("never")
            except BaseException as wait:
                raise OSError from wait

        def cancels_itself(task: mesh.Task) -> None:
            kit.client.cancel(task.id)
            task.now()

        async def waits(task: mesh.AsyncTask) -> None:
            await task.signal("never")

        for handler, status, *seen in (
                (lambda task: 1, "completed", "success", ""),
                (lambda task: throw(OSError()), "failed", "failure", "OSError"),
                (lambda task: next(iter(())), "failed", "failure", "StopIteration"),
                (lambda task: throw(mesh.PermanentFailure()), "failed", "permanent_failure", "PermanentFailure"),
                (lambda task: task.step("no name", int), "failed", "permanent_failure", "PermanentFailure"),
                (lambda task: task.step("s", int, "x", final_failure=True), "failed", "permanent_failure",
                 "ValueError"),
                (lambda task: task.start("s", int, "x") and None, "failed", "failure", "ValueError"),
                (lambda task: throw(mesh.WrongVersion()), "failed", "wrong_version", "WrongVersion"),
                (lambda task: task.payload or task.continue_as_new(1), "completed", "continued", "no failure"),
                (swallows_its_wait, "queued", "suspended", "no failure"),
                (waits, "queued", "suspended", "no failure"),
                (cancels_itself, "cancelled", "lost", "no failure")):
            with self.subTest(seen=seen):
                self.watcher = Watcher()
                handle = (kit := self.kit(handler)).client.start(ONCE)
                kit.run_until_idle()
                self.assertEqual((status, tuple(seen)), (handle.get()["status"], self.watcher.runs[0]))

    def test_an_exception_of_a_part_fails_the_attempt(self) -> None:
        def run(task: mesh.TaskRun) -> Iterator[None]:
            if task.attempt == 1:
                raise OSError("before")
            yield
            if task.attempt == 2:
                raise LookupError("after")

        kit = self.kit(lambda task: task.step("s", int), interceptor(run=run), kind=mesh.Kind("k"))
        self.assertEqual(0, kit.client.run("k"))
        self.assertEqual([("failure", "OSError"), ("failure", "LookupError"), ("success", "")], self.watcher.runs)
        self.assertEqual([("s", "")], self.watcher.steps)

    def test_a_part_may_replace_an_exception(self) -> None:
        def step(task: mesh.TaskRun, name: str) -> Iterator[None]:
            try:
                yield
            except ValueError as error:
                raise mesh.PermanentFailure("no number") from error

        kit = self.kit(lambda task: task.step("s", int, "x"), interceptor(step=step), kind=mesh.Kind("k"))
        self.assertRaisesRegex(mesh.NotCompleted, "no number", kit.client.run, "k")
        self.assertEqual([("s", "PermanentFailure")], self.watcher.steps)

    def test_a_part_that_does_not_yield_once_gets_a_clear_error(self) -> None:
        async def awaits(*_: object) -> Any:
            yield

        parts = ((lambda *_: None, "returns None"), (lambda *_: (it for it in ()), "has ended without a yield"),
                 (lambda *_: (it for it in (None, None)), "yields twice"), (awaits, "is no plain generator"))
        for name in ("start", "run", "step"):
            for part, why in parts:
                kit = self.kit(lambda task: task.step("s", int), interceptor(**{name: part}))
                with self.assertRaisesRegex(TypeError if name == "start" else mesh.NotCompleted, why):
                    kit.client.run(ONCE)
        self.assertRaisesRegex(TypeError, "no mesh.Interceptor", mesh.Client, interceptors=[Tenancy])

    def test_a_variable_reaches_no_other_task(self) -> None:
        def run(task: mesh.TaskRun) -> Iterator[None]:
            found.append(tenant.get())
            tenant.set(task.id)
            yield

        async def awaiting(task: mesh.AsyncTask) -> None:
            await task.child("c", ONCE)

        found: list[str] = []
        kit = self.kit(lambda task: None, interceptor(run=run))
        kit.worker.handle("awaiting")(awaiting)
        kit.client.run("awaiting"), kit.client.run(ONCE)
        self.assertEqual(([""] * 4, ""), (found, tenant.get()))

    def test_a_handler_does_not_see_the_context_of_the_test(self) -> None:
        async def awaiting(task: mesh.AsyncTask) -> str:
            return tenant.get()

        tenant.set("caller")
        self.assertEqual(["", ""], [self.kit(it).client.run(ONCE) for it in (awaiting, lambda task: tenant.get())])

    def test_a_step_leaves_its_connection_to_the_run_but_gives_no_child_a_header(self) -> None:
        def start(task: mesh.NewTask) -> Iterator[None]:
            task.headers["connection"] = str(connection.get())
            yield

        def handler(task: mesh.Task) -> Any:
            if task.payload:
                return task.headers["connection"]
            for name in ("first", "second"):
                task.step(name, lambda it: seen.append(connection.get()) or connection.set(it) and None, name)
            seen.append(connection.get())
            return task.child("c", ONCE, 1).get()

        connection: contextvars.ContextVar[str | None] = contextvars.ContextVar("connection", default=None)
        seen: list[str | None] = []
        self.assertEqual("None", self.kit(handler, interceptor(start=start)).client.run(ONCE))
        self.assertEqual([None, "first", "second", None], seen)

    def test_a_kit_without_interceptors_takes_those_of_a_worker(self) -> None:
        worker = mesh.Worker(mesh.AsyncClient("http://unused.invalid", interceptors=[Tenancy(), self.watcher]))
        worker.handle(ONCE)(lambda task: task.headers)
        tenant.set("acme")
        for own, headers in (([], {"tenant": "acme"}), ([mesh.Interceptor()], {})):
            (kit := WorkflowKit(interceptors=own)).use(worker)
            self.assertEqual(headers, kit.client.run(ONCE))
        self.assertEqual([("success", "")], self.watcher.runs)

    def test_the_replay_of_an_export_has_the_run_part_and_no_step(self) -> None:
        claim = {"id": "t", "kind": "once", "attempt": 1, "token": 1, "notes": True, "level": 3,
                 "taskHeaders": {"tenant": "acme"}, "steps": [{"name": "acme", "value": "0"}]}
        kit = self.kit(lambda task: [task.step(it, int) for it in (tenant.get(), "new")], Tenancy())
        with tempfile.TemporaryDirectory() as folder:
            lines = {"meshExport": 1}, {"claim": claim, "begun": True, "signals": []}, {"tasks": 1}
            (file := Path(folder) / "open.jsonl").write_text("\n".join(map(json.dumps, lines)))
            self.assertEqual(1, kit.replay(file).passed)
        self.assertEqual(([("suspended", "no failure")], []), (self.watcher.runs, self.watcher.steps))


class ParallelSteps(InKit):
    """The kit does the work of all steps on one thread, so these tests use the real threads and the real loop."""

    def end_of(self, handler: Callable[..., Any], *inner: mesh.Interceptor) -> Any:
        peer, interceptors = Mesh(), internals._Interceptors([self.watcher, *inner])
        peer.kind, self.peer = ONCE, peer
        return internals.finish(Run(peer), internals._Handler(handler, None, ONCE, interceptors))

    def test_a_part_ends_in_its_own_context_after_any_form_of_work(self) -> None:
        def step(task: mesh.TaskRun, name: str) -> Iterator[None]:
            token = tenant.set(name)
            yield
            tenant.reset(token)
            ended.append(name)

        async def work() -> tuple[str, bool]:
            await asyncio.sleep(0)
            return tenant.get(), tenant.get() in ended

        async def handler(task: mesh.AsyncTask) -> Any:
            return await asyncio.gather(task.step("loop", work), task.step("both", lambda: work()),
                                        task.step("timed", lambda: work(), timeout=PATIENCE),
                                        task.step("thread", lambda: (tenant.get(), False)))

        ended: list[str] = []
        names, end = ["loop", "both", "timed", "thread"], self.end_of(handler, interceptor(step=step))
        self.assertEqual([[it, False] for it in names], json.loads(end["result"]))
        self.assertCountEqual(names, ended)

    def test_a_part_sees_the_time_out_of_its_step(self) -> None:
        async def hang() -> None:
            fire()
            await asyncio.Event().wait()

        async def handler(task: mesh.AsyncTask) -> None:
            with contextlib.suppress(TimeoutError):
                await task.step("s", hang, timeout=0.01)
            while not self.watcher.steps:
                await asyncio.sleep(0)

        with held_timeouts() as fire:
            self.assertIn("result", self.end_of(handler))
        self.assertEqual([("s", "TimeoutError")], self.watcher.steps)

    def test_work_does_not_begin_in_a_run_that_the_mesh_has_stopped_meanwhile(self) -> None:
        def step(task: mesh.TaskRun, name: str) -> Iterator[None]:
            self.peer.token += 1
            time.sleep(internals._Try.LONG_BLOCK * 1.1)
            yield

        paid: list[int] = []
        self.assertIsNone(self.end_of(lambda task: task.step("pay", paid.append, 1), interceptor(step=step)))
        self.assertEqual([], paid)

    def test_work_does_not_begin_after_asyncio_has_cancelled_its_wait(self) -> None:
        def step(task: mesh.TaskRun, name: str) -> Iterator[None]:
            if name == "pay":
                is_cancelled.wait(PATIENCE)
            yield

        async def look() -> None:
            is_cancelled.set()
            while len(self.watcher.steps) < 2:
                await asyncio.sleep(0)

        async def handler(task: mesh.AsyncTask) -> None:
            payment = asyncio.ensure_future(task.step("pay", paid.append, 1))
            await task.step("quick", int)
            payment.cancel()
            await task.step("look", look)

        paid: list[int] = []
        is_cancelled = threading.Event()
        self.assertIn("result", self.end_of(handler, interceptor(step=step)))
        self.assertEqual([], paid)

    def test_each_failure_of_a_call_waits_for_the_steps_that_work(self) -> None:
        def handler(task: mesh.Task, call: Callable[[mesh.Task], object]) -> None:
            task.start("pay", lambda: is_left.wait(PATIENCE) and time.sleep(0.02))
            try:
                task.step("quick", int)
                call(task)
            finally:
                is_left.set()

        for call in (lambda task: task.child("c", "refused"), lambda task: task.step("no name", int),
                     lambda task: task.step("s", object), lambda task: task.step("s", throw, SystemExit())):
            is_left = threading.Event()
            end = self.end_of(lambda task, it=call: handler(task, it),
                              interceptor(start=lambda task: throw(OSError())))
            self.assertIn("error", end)
            self.assertIn("pay", [*self.peer.history, *(it["name"] for it in end["steps"])])

    def test_the_run_part_outlasts_the_steps_of_a_failed_handler(self) -> None:
        async def slow() -> None:
            await asyncio.sleep(0.02)
            seen.extend(["ended", *self.watcher.runs])

        async def handler(task: mesh.AsyncTask) -> None:
            task.start("slow", slow)
            await task.step("fails", int, "x")

        seen: list[object] = []
        self.assertIn("ValueError", self.end_of(handler)["error"])
        self.assertEqual((["ended"], [("failure", "ValueError")]), (seen, self.watcher.runs))


if __name__ == "__main__":
    unittest.main()
