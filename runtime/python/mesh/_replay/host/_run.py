"""One run of a task, and its requests. A replay reaches the mesh and other threads only through _Run."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import os
import queue
import re
import threading
import time
from datetime import datetime, timezone
from typing import Any, Awaitable, Callable, Coroutine, Iterator, NamedTuple

from ..._core._background import _running_loop, _shared, _start_thread, _Threads
from ..._core._blocks import _block
from ..._core._errors import MeshError, PermanentFailure, _Left, _log
from ..._core._modes import _finish
from ..._core._values import _MAX_VALUE_BYTES, Json, T, _bytes_of, _checked, _field
from ..._core._waiting import _awaited_outcome, _call_on, _Outcome, _outcome_of, _settle
from ..._http._large import _load_large, _needs_reference, _store_large
from ..._http._routes import _path
from ..._http._transport import _Answer, _Call, _Peers, _Transport
from ..._stored._entries import _EXACT_STEP, _EntryKind
from ..._stored._old_releases import _Feature, _features_of
from ._leases import _LeaseKeeper
from ._reports import _Reports
from ._run_mode import _RunMode

_REQUEST_BYTES = 800  # the most that the mesh adds to the size of a value


class _Request(NamedTuple):
    entry: str
    body: Json
    size: int


def _request(entry: str, body: Json, value_bytes: int = 0) -> _Request:
    return _Request(entry, body, value_bytes + _REQUEST_BYTES)


def _storing(name: str, value: bytes = b"", took_millis: int = 0) -> _Request:
    body: Json = {"name": name, **_field("value", value)}
    if took_millis:
        body["tookMillis"] = took_millis
    return _Request(name, body, len(value) + _REQUEST_BYTES)


_BEGUN = _storing(_EntryKind.BEGUN.entry())
_EXACT_MARK = _storing(_EXACT_STEP, b"true")


class _Line(NamedTuple):
    """The way of a worker's requests to the mesh."""

    client: _Peers
    reports: _Reports | None = None


def _is_of_gateway(error: MeshError) -> bool:
    """Returns whether a refusal lacks a code like "no-room", which each refusal of a peer has."""
    return not error.is_passing and not re.fullmatch("[a-z-]+", str(error.code))


class _Run:
    """A claimed task, and the end that one of its handler's calls has decided. Thread-safe."""

    ROOM_TRIES = 30  # a second apart, while the kind's share of the disk is full
    GATEWAY_PATIENCE = 10  # the seconds for which a request is repeated that a gateway refuses
    GATEWAY_PAUSE = 0.2
    HAS_PARALLEL_STEPS = True
    LOGS_FAILURES = True
    IS_DRY = False

    def __init__(self, client: _Transport, claimed: Json, keeper: _LeaseKeeper, asked_at: float) -> None:
        self.client = client
        self.claimed = claimed
        self.id: str = claimed["id"]
        self.token: int = claimed["token"]
        self.payload = _bytes_of(claimed, "payload")  # or its reference
        self.mode = _RunMode.UNTYPED  # until its history is loaded
        self.has_fix_mark = False  # whether a refusal ends it as a wrong version
        self.waits_for_fix = False  # whether it has that mark and is exact, so that only a decision ends its task
        self.counts_attempts = True  # False if it waits for a fix, and neither its kind nor its task names retries
        self.end: Json | None = None
        self.thrown: BaseException | None = None  # the exception with which it ends
        self.is_refused = False  # whether it ends with a refusal that a fix may lift
        self.fails_task = False  # whether it is exact, and its last report fails more than the attempt
        self.has_returned = False
        self.is_parked = False  # whether it has reported a wait, and has no later claim
        self.undoes_many = False  # whether its latest wait is in an undo, and it has started many calls
        self.is_released = False  # whether the mesh has confirmed that the run no longer holds the task
        self.is_stopping = False  # whether the mesh has told of a cancel, which the history then shows
        self.on_stopping: Callable[[], None] | None = None
        self.is_worker_stopping: Callable[[], bool] = bool
        self.on_late_call: Callable[[], None] | None = None  # is told of each call that comes after the end
        self.on_call: Callable[[str, object], None] | None = None  # gets each step's partial and each child's payload
        self.on_mistake: Callable[[str], None] | None = None  # of a checked run; gets the rule that it breaks
        self.step_hints: Json | None = None  # in a kit, the types of the results in all runs of the task, by entry
        self.acts_as_0_4 = False  # whether its worker has MESH_COMPAT=0.4
        self.cancels_once = False  # whether async work gets no second cancel, which could cut its `finally`
        self.holds_results = True  # whether repeatable steps may follow each other without a report
        self.has_run_step = False
        self.is_begun_stored = False  # whether the mesh knows that the handler uses steps
        self.renewed_at = asked_at  # the lease has begun no earlier
        self.renewal_error: MeshError | None = None
        self.line = _Line(client)  # for callers that block
        self.loop_line = self.line  # for callers that may suspend
        self.loop: asyncio.AbstractEventLoop | None = None  # for async code; by default the shared one
        self.is_async = False  # whether the run itself is a task on that loop
        self.handler_loop: asyncio.AbstractEventLoop | None = None  # of an exact async run; it works inside that task
        self.step_threads: _Threads | None = None  # without them, each parallel step gets a new thread
        self._blocks_loop = False
        self._on_loop: dict[asyncio.Task[Any], bool] = {}  # each with whether a loss cancels it
        self._features = _features_of(claimed)
        self._keeper = keeper
        self._is_lost = False
        self._is_cancelling = False
        self._is_told_of_cancel = False
        self._process = os.getpid()
        self._lock = threading.Lock()
        self._users = 1  # the handler, and each parallel step that works
        self._is_given_back = False

    @property
    def begun(self) -> _Request:
        """The request that tells the mesh that the handler uses steps."""
        return _EXACT_MARK if self.mode.is_exact else _BEGUN

    @property
    def is_lost(self) -> bool:
        return self._is_lost

    @is_lost.setter
    def is_lost(self, is_lost: bool) -> None:
        was_lost, self._is_lost = self._is_lost, is_lost
        if is_lost and not was_lost:
            self.cancel_async_work()
            self._keeper.release(self)
            if not self.has_returned:  # or else its own report may have ended the run
                self._keeper.explain_loss(self)

    def take_claim(self, claimed: Json, asked_at: float) -> None:
        """Gives a parked run the next claim of its task, and holds that lease."""
        self._keeper.release(self)
        self.claimed, self.token = claimed, claimed["token"]
        self.renewed_at, self.renewal_error = asked_at, None
        self.is_parked = self.is_released = False
        self._keeper.hold(self)
        self._keeper.flush()

    def release_lease(self) -> None:
        self._keeper.release(self, may_wait=self.is_released)

    def is_over(self) -> bool:
        """Returns whether the run is lost, or has ended and waits for no more steps."""
        return self._is_lost or self._is_cancelling

    def note_stopping(self) -> None:
        """Passes each word on until the mesh knows of steps, because it puts off the cancel of a child till then."""
        was_told, self._is_told_of_cancel, self.is_stopping = self._is_told_of_cancel, self.is_begun_stored, True
        if not was_told and (on_stopping := self.on_stopping):
            on_stopping()

    def _heed(self, answer: Any) -> Any:
        if isinstance(answer, dict) and answer.get("stopping"):
            self.note_stopping()
        return answer

    def cancel_async_work(self) -> None:
        """Cancels all in one round of the run's loop. A cancel that came later could cut the `finally` of a step."""
        self._is_cancelling = True
        tasks = [it for it, is_cancellable in self._on_loop.copy().items() if is_cancellable]
        for loop in {it.get_loop() for it in tasks}:  # a kit may have two
            _call_on(loop, self._cancel, *(it for it in tasks if it.get_loop() is loop))

    def cancel_soon(self, task: asyncio.Task[Any]) -> None:
        _call_on(task.get_loop(), self._cancel, task)

    def _cancel(self, *tasks: asyncio.Task[Any]) -> None:
        for task in filter(self._on_loop.get, tasks):
            self.cancel_work(task)

    def cancel_work(self, task: asyncio.Task[Any]) -> bool:
        """Cancels async work on the caller's thread. Returns False if that work has ended."""
        if self.cancels_once and task in self._on_loop:
            self._on_loop[task] = False
        return task.cancel()

    @_block
    def cancelled_by_loss(self, task: asyncio.Task[Any]) -> Iterator[None]:
        self._on_loop[task] = True
        try:
            yield
        finally:
            del self._on_loop[task]

    def is_forked(self) -> bool:
        return os.getpid() != self._process

    def has_unknown_step(self) -> bool:
        """Returns whether a step may have had an effect that the mesh knows nothing about."""
        return self.has_run_step and not self.is_begun_stored

    def renew(self, note: str | None = None) -> None:
        asked_at, token = time.monotonic(), self.token
        try:
            call = _Call("POST", _path(self.id, "progress"), {"token": token, "progress": note}, timeout=5)
            self._heed(self.client._repeat(call.briefly(), patience=0).value)
        except MeshError as error:
            if error.status not in (404, 409, 410):
                self.renewal_error = error
                _log.warning("cannot renew the lease of task '%s': %s", self.id, error)
            elif not self.is_parked and token == self.token:  # or else its own wait has ended that lease
                self.is_released = self.is_lost = True
        else:
            self.renewed_at, self.renewal_error = asked_at, None
            self._keeper.note_renewal(self)

    def confirm(self) -> None:
        """Learns now whether the run is lost, and not only at the next renewal. Blocks."""
        self.renew()

    async def ask(self, method: str, query: str = "", body: Json | None = None) -> Any:
        """Writes or reads the history. Raises MeshError only for an invalid request."""
        if body and await self._report_with_others("running", body):
            return {}
        try:
            return self._heed((await self._request(_Call(method, _path(self.id, "steps") + query, body))).value)
        except MeshError as error:
            if error.status in (400, 413):
                raise
            if error.status != 409:
                _log.warning("the run of task '%s' is dropped: %s", self.id, error)
            self.is_released, self.is_lost = error.status == 409, True
            raise _Left() from error

    async def report_end(self, end: Json) -> None:
        result = {"token": self.token, **end}
        if not await self._report_with_others("results", result):
            await self._request(_Call("POST", _path(self.id, "result"), result))
        self.is_released = result["token"] == self.token  # a parked run may have its next claim already

    async def _request(self, call: _Call) -> _Answer:
        client = (self.loop_line if self.may_suspend() else self.line).client
        return await self._outlast_gateway(client, lambda: client._fetch(call))

    async def _outlast_gateway(self, client: _Peers, send: Callable[[], Awaitable[T]]) -> T:
        """Repeats a request while a gateway refuses it, so that a brief 403 discards no finished work."""
        end = None
        while True:
            try:
                return await send()
            except MeshError as error:
                end = end or time.monotonic() + self.GATEWAY_PATIENCE
                if not _is_of_gateway(error) or self.is_lost or time.monotonic() >= end:
                    raise
            await client._pause(self.GATEWAY_PAUSE)

    async def _report_with_others(self, field: str, body: Json) -> bool:
        reports = (self.loop_line if self.may_suspend() else self.line).reports
        return bool(reports and self.has(_Feature.SHARED_REPORTS) and not self.is_forked()
                    and await reports.try_with_others(field, self.id, body, self.note_stopping))

    def has(self, feature: _Feature) -> bool:
        """Returns whether the mesh has a feature."""
        return feature in self._features

    def require(self, feature: _Feature, what: str) -> None:
        if not self.has(feature):
            raise self.refuse(f"{what}, for which all peers need release 0.4; upgrade them, and retry this task")

    def require_exact_kind(self, what: str) -> None:
        if not self.mode.has_exact_kind:
            raise self.refuse(f"the handler uses {what}, which needs an exact kind; give its Kind exact=True")

    def require_exact_run(self, what: str, remedy: str = "let such tasks end with their old code") -> None:
        self.require_exact_kind(what)
        if not self.mode.is_exact:
            raise self.refuse(f"the handler uses {what}, but its task has not begun as an exact one; {remedy}")

    # -- values. Their troubles end the run, because a later run could not repeat them for the handler.

    def encode(self, what: str, value: Any, encode: Callable[[Any], bytes], max_bytes: int) -> bytes:
        try:
            return _checked(what, value, encode, max_bytes)
        except PermanentFailure as error:
            raise self.refuse(str(error)) from None

    def upload(self, what: str, data: bytes, despite_loss: bool = False) -> bytes:
        """Returns a small value as it is. Stores any other one, and returns its reference."""
        if len(data) > _MAX_VALUE_BYTES:
            self.require(_Feature.LARGE_VALUES, f"{what} has {len(data)} bytes, more than {_MAX_VALUE_BYTES}")
        if not (_needs_reference(data) and self.has(_Feature.LARGE_VALUES)):
            return data
        tries = 0
        while despite_loss or not self.is_lost:
            tries += 1
            try:
                return _finish(self._outlast_gateway(
                    self.client, lambda: _store_large(self.client, self.id, self.claimed["kind"], data)))
            except MeshError as error:
                if error.code != "no-room" or tries == self.ROOM_TRIES:
                    raise self.leave({"error": f"{what} cannot be stored: {error}"}) from error
            time.sleep(1)
        raise _Left()

    async def upload_aside(self, what: str, data: bytes, despite_loss: bool = False) -> bytes:
        return await self.aside(self.upload, what, data, despite_loss) if _needs_reference(data) else data

    def download(self, what: str, data: bytes) -> bytes:
        """Returns the value behind a reference, and any other value as it is."""
        try:
            return _finish(_load_large(self.client, self.id, data)) if self.has(_Feature.LARGE_VALUES) else data
        except MeshError as error:
            raise self.leave({"error": f"{what} cannot be read: {error}"}) from error

    def note_type(self, entry: str, hint: Any, convert: Callable[[bytes], object]) -> None:
        """Learns the type of an outcome that the handler may ask for. Only the replay of an export needs that."""

    def note_read(self, entry: str) -> None:
        """Learns that the handler gets the value of an entry."""

    # -- time, threads and the event loop

    def move_to_loop(self) -> asyncio.AbstractEventLoop:
        """Makes this the run of an async handler, and returns the loop on which it must be executed."""
        self.loop, self.is_async = self.loop or _shared.loop(), True
        return self.loop

    def loop_of_steps(self) -> asyncio.AbstractEventLoop:
        return self.loop or _shared.loop()

    def call_work(self, work: Callable[[], T]) -> T:
        """Calls the function of a step. A kit may choose another thread."""
        return work()

    def may_suspend(self) -> bool:
        """Returns whether the caller is a coroutine on the loop of an async run. Any other caller blocks."""
        return self.is_async and _running_loop() is self.loop and not self._blocks_loop

    def is_on_handler_loop(self) -> bool:
        return self.handler_loop is not None and _running_loop() is self.handler_loop

    def block(self, work: Coroutine[Any, Any, T]) -> T:
        """Finishes a request for a caller that cannot await it, even on the event loop."""
        if not self.may_suspend():
            return _finish(work)
        self._blocks_loop = True
        try:
            return _finish(work)
        finally:
            self._blocks_loop = False

    async def aside(self, work: Callable[..., T], *args: Any) -> T:
        """Does blocking work, such as the transfer of a large value, without blocking the event loop."""
        if not self.may_suspend():
            return work(*args)
        loop, context = asyncio.get_running_loop(), contextvars.copy_context()
        end = loop.create_future()
        self.do_chore(lambda: _call_on(loop, _settle, end, _outcome_of(context.run, work, *args)))
        result: T = (await end).get()
        return result

    def do_chore(self, work: Callable[[], object]) -> None:
        _shared.chores.submit(work)

    def now(self) -> datetime:
        return datetime.now(timezone.utc)

    def clock(self) -> float:
        """Returns the seconds by which within() measures."""
        return time.monotonic()

    def within(self, seconds_left: Callable[[], float], work: Callable[[], Any]) -> _Outcome | None:
        """Does work on another thread. Returns None if the time is over first; the work then goes on by itself."""
        outcomes: queue.SimpleQueue[_Outcome] = queue.SimpleQueue()
        context = contextvars.copy_context()
        try:
            self.spawn(lambda: outcomes.put(_outcome_of(context.run, work)))
        except RuntimeError as error:  # no failure of the work, so the handler must not catch it
            raise self.leave({"error": f"a step has no thread: {error}"}) from None
        while (seconds := seconds_left()) > 0:
            with contextlib.suppress(queue.Empty):
                return outcomes.get(timeout=min(seconds, threading.TIMEOUT_MAX))
        return None if outcomes.empty() else outcomes.get()

    def spawn(self, work: Callable[[], None]) -> None:
        """Does the work of a step on another thread. Raises RuntimeError if there is none."""
        def use() -> None:
            try:
                work()
            finally:
                self.let_go()

        with self._lock:
            if self.step_threads:
                self.step_threads.submit(use)
            else:
                _start_thread("mesh-step", use)
            self._users += 1

    def go_on_loop(self, action: Callable[[], None]) -> None:
        """Lets the event loop go on with a step that a thread has begun."""
        def use() -> None:
            action()
            self.let_go()

        with self._lock:
            self._users += _call_on(self.loop_of_steps(), use)

    def spawn_on_loop(self, work: Coroutine[Any, Any, Any], is_cancellable: bool,
                      on_cancel: Callable[[], None]) -> asyncio.Task[Any]:
        """Does the work of a step on the caller's event loop. on_cancel: is called if that task ends as cancelled"""
        def end(task: asyncio.Task[Any]) -> None:
            del self._on_loop[task]
            self.let_go()
            if task.cancelled():
                on_cancel()

        with self._lock:
            self._users += 1
        task = asyncio.get_running_loop().create_task(work)
        task.add_done_callback(end)
        self._on_loop[task] = is_cancellable
        if self._is_cancelling and is_cancellable:
            task.cancel()
        return task

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        _shared.later(seconds, action)  # without a thread, the handler's next call does the same

    def set_alarm(self, seconds: float, action: Callable[[], None]) -> Callable[[], object]:
        """Calls an action on a thread of its own, or raises RuntimeError. Returns the function that prevents it."""
        timer = threading.Timer(seconds, action)
        timer.name, timer.daemon = "mesh-alarm", True
        timer.start()
        return timer.cancel

    def await_on_loop(self, work: Awaitable[Any], is_cancellable: bool = True,
                      on_start: Callable[[asyncio.Task[Any]], object] = bool) -> Any:
        """Blocks until async work that plain code has returned has ended on the event loop."""
        loop = self.loop_of_steps()
        inbox: queue.SimpleQueue[_Outcome] = queue.SimpleQueue()

        def start() -> None:
            task = loop.create_task(_awaited_outcome(work), name=f"mesh task {self.id}")
            task.add_done_callback(end)
            self._on_loop[task] = is_cancellable
            if self._is_cancelling and is_cancellable:
                loop.call_soon(task.cancel)
            on_start(task)

        def end(task: asyncio.Task[_Outcome]) -> None:
            del self._on_loop[task]
            inbox.put(_Outcome(None, asyncio.CancelledError()) if task.cancelled() else task.result())

        _call_on(loop, start)
        while not (loop.is_closed() and inbox.empty()):
            try:
                outcome = inbox.get(timeout=1)
            except queue.Empty:
                continue
            return outcome.get()
        raise self.leave_closed_loop()

    def leave_closed_loop(self) -> _Left:
        return self.leave({"error": "the worker's event loop is closed; stop the worker before its loop"})

    def let_go(self) -> None:
        """Notes that the handler or a parallel step has ended. The last one gives a lost run back."""
        if self.is_forked():
            return
        with self._lock:
            self._users -= 1
            is_last = self._users == 0
        if is_last and self.is_lost:
            if self.may_suspend():
                self.do_chore(self.give_back)
            else:
                self.give_back()

    def give_back(self) -> bool:
        """Lets the task go to another worker, or clean up. Returns False if no peer has answered."""
        with self._lock:
            was_given_back, self._is_given_back = self._is_given_back, True
        reports: dict[str, Json] = {}
        # Even a refused report tells a cancelled task to clean up, and a peer of 0.3 that the run is over.
        if self.has_unknown_step() or (self.is_begun_stored and not self.has(_Feature.RETURNS)):
            reports["steps"] = {"steps": [self.begun.body]}
        if self.has(_Feature.RETURNS):
            reports["return"] = {}
        for route, body in () if was_given_back else reports.items():
            try:
                self.client.request("POST", _path(self.id, route), {"token": self.token, **body}, timeout=2, patience=0)
                self.is_released = route == "return"
            except MeshError as error:
                self.is_released = route == "return" and error.status in (404, 409, 410)
                _log.debug("task '%s' goes back when its lease ends: %s", self.id, error)
                if error.is_passing:
                    return False
        return True

    # -- the end

    def check_goes_on(self) -> None:
        if self._is_lost or self.end:
            raise self.left()

    def left(self) -> _Left:
        """Returns what a call raises once the run has ended."""
        if on_late_call := self.on_late_call:
            on_late_call()
        return _Left()

    def leave(self, end: Json) -> _Left:
        """Decides the end, whatever the handler catches. Returns what to raise."""
        self.end = self.end or end
        return self.left()

    def wrong_version(self, why: str) -> _Left:
        return self.leave({"error": why, "wrongVersion": True})

    def refuse(self, why: str) -> _Left:
        """Ends the run, because the handler does what cannot work. The task fails for good, or waits for a fix."""
        return self._override_end(self.refusal(why))

    def refusal(self, why: str) -> Json:
        return {"error": why, "wrongVersion" if self.has_fix_mark else "permanent": True}

    def fail_for_good(self, why: str) -> _Left:
        return self._override_end({"error": why, "permanent": True})

    def _override_end(self, end: Json) -> _Left:
        if not (self.end and (self.is_refused or self.end.get("permanent"))):
            self.end, self.is_refused = end, "wrongVersion" in end
        return self.left()
