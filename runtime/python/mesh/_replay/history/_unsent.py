"""Sends the requests of a run."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import itertools
import json
import math
import threading
from typing import Callable

from ..._codec._additions import _ADDITIONS_STEP
from ..._core._background import _running_loop, _shared
from ..._core._errors import MeshError, _Left
from ..._core._modes import _finish
from ..._core._values import Json
from ..._core._waiting import _call_on, _FairLock, _start_task
from ..._stored._entries import _chunk_entry, _EntryKind, _is_of_call, _shows_steps
from ..._stored._old_releases import _Feature
from ..host._run import _Request, _Run, _storing
from ._late import _LateResults


def _has_note(requests: list[_Request]) -> bool:
    return _EntryKind.NOTE.prefix in [it.entry for it in requests]


class _UnsentRequests:
    """The requests of a run that the mesh does not have yet. Thread-safe.

    Requests wait for the handler's next wait or step, and keep their order. Results of steps and chunks
    overtake them and leave by themselves, because the handler may compute for long before its next call.

    The note of a step never leaves without all earlier results. A repeatable step may return another value after a
    crash, and the handler's other way would then count as a wrong version.
    """

    BATCH_BYTES = 128 * 1024
    MAX_REPEATABLE = 32  # with so many results of repeatable steps unconfirmed, the next step waits
    RESULT_LINGER = 0.001  # a quick next call shares the commit of a result
    ASYNC_RESULT_LINGER = 0.01  # the same, where that call waits for its turn on the event loop
    START_LINGER = 0.01  # a first or repeatable step that ends sooner needs no report of its start
    CHUNK_LINGER = 0.02  # the chunks after the first share a commit
    POLICY_LINGER = 0.05  # a run that ends sooner needs no report of its time-out
    LINGER_ROUNDS = 6  # on a busy event loop, a quick next call needs so many rounds, however long they take
    LOOP_PATIENCE = 0.5  # after this, a thread sends for an event loop that stands still

    def __init__(self, run: _Run) -> None:
        self.uploads: collections.deque[Callable[[], None]] = collections.deque()  # that children need first
        self.late = _LateResults(run)
        self.has_chunks_outside_steps = False
        self._run = run
        self._lock = threading.Lock()
        self._sending = _FairLock(run.may_suspend)  # one report is under way at a time
        self._results: list[_Request] = []  # with the chunks
        self._others: list[_Request] = []
        self._start: list[_Request] = []  # says that the very first steps have begun, or a repeatable one
        self._repeatable: set[str] = set()  # the steps whose results a repeatable step need not wait for
        self._head: list[_Request] = []
        self._riders: dict[str, _Request] = {}
        self._bytes = 0
        self._rounds = 0  # how often the requests were taken for sending
        self._shortest_linger = math.inf  # since the last round
        self._chunks = 0
        self._chunk_bytes = 0  # since the last round
        self._reported_start: list[_Request] = []  # the latest _start that a report has taken or replaced
        self._has_additions_step = False
        self._has_handed_steps = False  # whether the requests of take_rest() show that the handler uses steps
        self._is_closed = False

    def add(self, request: _Request) -> None:
        is_full = request.size and self._bytes + request.size > self.BATCH_BYTES
        if is_full and not _running_loop():  # a loop must not stand still
            _finish(self.flush())
        with self._lock:
            self._others.append(request)
            self._bytes += request.size

    def add_result(self, step: str, value: bytes, is_async: bool = False, needs_additions: bool = False,
                   took_millis: int = 0) -> None:
        result = _storing(step, value, took_millis)
        with self._lock:
            if needs_additions and not self._has_additions_step:
                self._has_additions_step, mark = True, _storing(_ADDITIONS_STEP, b"true")
                # The first has the size of both, so that they leave in one report.
                self._add_ahead(mark._replace(size=mark.size + result.size), math.inf)
                result = result._replace(size=0)
            self._add_ahead(result, self.ASYNC_RESULT_LINGER if is_async else self.RESULT_LINGER)

    def add_repeatable_result(self, step: str, value: bytes, took_millis: int) -> None:
        """Adds a result that lingers as long as a start, so that further steps share its commit."""
        with self._lock:
            self._repeatable.add(step)
            self._add_ahead(_storing(step, value, took_millis), self.START_LINGER)

    def holds_only_repeatable(self) -> bool:
        """Returns whether the mesh lacks only a few results of repeatable steps, which fit into one report."""
        with self._lock:
            return (not self._others and len(self._results) < self.MAX_REPEATABLE and self._bytes <= self.BATCH_BYTES
                    and all(it.entry in self._repeatable for it in self._results))

    def add_chunk(self, step: str, data: bytes) -> None:
        """Adds a chunk to the stream. Blocks while a whole batch of chunks is unsent."""
        with self._lock:
            self._chunks += 1
            self.has_chunks_outside_steps |= not step
            request = _storing(_chunk_entry(self._chunks, step), data)
            self._add_ahead(request, self.CHUNK_LINGER if self._chunks > 1 else 0)
            self._chunk_bytes += request.size
            # Async code has the chance to await send_ahead() first.
            is_full = self._chunk_bytes + (-request.size if _running_loop() else request.size) > self.BATCH_BYTES
        if is_full and not (self._sending.is_held and (  # the holder may need this thread's loop
                self._run.may_suspend() or self._run.is_on_handler_loop())):
            self._run.block(self.send_ahead())

    def is_empty(self) -> bool:
        return not (self._results or self._others)

    def is_half_full(self) -> bool:
        return 2 * self._chunk_bytes > self.BATCH_BYTES

    async def send_ahead(self) -> None:
        """Sends the results, the chunks and the notes now."""
        try:
            await self._send_ahead_if(lambda: True)
        except MeshError as error:
            raise self._run.refuse(str(error)) from error

    async def send_ahead_or_leave(self) -> None:
        """Sends like send_ahead(). Raises _Left if the run has ended, because its requests may be lost then."""
        await self.send_ahead()
        if self._is_closed:
            raise _Left()

    def add_policy(self, policy: _Request) -> None:
        with self._lock:
            self._add_ahead(policy, self.POLICY_LINGER)

    def add_note(self, note: _Request) -> None:
        """Adds a note that leaves with the next report, in front of all that may depend on it."""
        with self._lock:
            self._add_ahead(note, math.inf)

    def add_rider(self, note: _Request) -> None:
        """Adds a note that causes no report, but leaves with any. It replaces an unsent one of its name."""
        with self._lock:
            self._riders[note.entry] = note

    def add_head(self, request: _Request) -> None:
        """Adds the one request that causes no report, but leaves in front of all others."""
        with self._lock:
            self._head = [request]

    def _add_ahead(self, request: _Request, linger: float) -> None:
        if self._is_closed:
            return
        self._results.append(request)
        self._bytes += request.size
        if linger < self._shortest_linger:  # or else it leaves with an earlier request
            self._shortest_linger, rounds = linger, self._rounds
            self._linger(linger, lambda: self._rounds == rounds)

    def add_start(self, requests: list[_Request]) -> None:
        with self._lock:
            self._start = requests
        self._linger(self.START_LINGER, lambda: self._start is requests and self._reported_start is not requests)

    def withdraw(self, entry: str) -> bool:
        """Takes a request back, and returns False if it has left already."""
        with self._lock:
            found = next((it for it in self._others if it.entry == entry), None)
            if found:
                self._others.remove(found)
                self._bytes -= found.size
            return found is not None

    def withdraw_calls(self) -> None:
        """Takes back the first unsent call of the handler and all later requests, as a crash would."""
        with self._lock:
            self._others = list(itertools.takewhile(lambda it: not (
                _is_of_call(it.entry) or it.entry.startswith(_EntryKind.ANNOUNCED.prefix)), self._others))
            self._bytes = sum(it.size for it in self._results + self._others)

    async def flush(self) -> None:
        """Returns when the mesh has all requests."""
        if self.is_empty():
            return
        async with self._sending:
            try:
                await self._send(is_flush=True)
            except MeshError as error:
                self._drop_from_first_child()
                raise self._run.refuse(str(error)) from error

    async def upload(self) -> None:
        """Does the uploads that would have blocked the event loop."""
        try:
            while self.uploads:
                await self._run.aside(self.uploads.popleft())
        except _Left:
            self.uploads.clear()
            self._drop_from_first_child()
            raise

    def _drop_from_first_child(self) -> None:
        with self._lock:
            self._others = list(itertools.takewhile(lambda it: "task" not in it.body, self._others))
            self._bytes = 0

    def _linger(self, seconds: float, is_due: Callable[[], bool]) -> None:
        def check() -> None:
            if self._is_closed or not is_due():
                return
            if run.is_async and run.loop:
                _call_on(run.loop, self._linger_on_loop, is_due, self.LINGER_ROUNDS)
                run.later(self.LOOP_PATIENCE, check_loop)
            else:
                _shared.senders.submit(send)

        def check_loop() -> None:
            if is_due() and not (self._is_closed or self._sending.is_held):
                run.do_chore(lambda: None if self._sending.is_held else send())

        def send() -> None:
            _finish(self._send_unasked(is_due))

        run = self._run
        run.later(seconds, check)

    def _linger_on_loop(self, is_due: Callable[[], bool], rounds: int) -> None:
        if self._is_closed or not is_due():
            return
        if rounds:
            asyncio.get_running_loop().call_soon(self._linger_on_loop, is_due, rounds - 1)
        else:
            _start_task(self._send_unasked, is_due)

    async def _send_unasked(self, is_due: Callable[[], bool]) -> None:
        # After a failure the requests stay here, so the handler's next call meets it, too.
        with contextlib.suppress(MeshError, _Left):
            await self._send_ahead_if(is_due)
        await self.late.send_if_lost()

    async def _send_ahead_if(self, is_due: Callable[[], bool]) -> None:
        async with self._sending:
            if is_due() and not self._is_closed:
                await self._send(is_flush=False)

    async def _send(self, is_flush: bool) -> None:
        """Sends one round: only what is here now, because a step may emit without a pause."""
        run = self._run
        with self._lock:
            queued = collections.deque(self._results + (self._others if is_flush else []))
            start = self._start  # a later one may follow results that this round lacks
            self._rounds, self._shortest_linger, self._chunk_bytes = self._rounds + 1, math.inf, 0
        if is_flush and self.uploads:
            await self.upload()
        while batch := self._next_batch(queued, start, is_flush):
            if run.is_lost:
                raise _Left()
            shows_steps = run.is_begun_stored or any(_shows_steps(it.entry) for it in batch)
            if shows_steps:
                self._reported_start = start
            await run.ask("POST", body={"token": run.token, "steps": [it.body for it in batch]})
            run.is_begun_stored = run.is_begun_stored or shows_steps
            self.late.confirm(batch)
            self._forget(batch, start)
            if not queued:
                return
            start = start if start is self._start else []

    def _forget(self, batch: list[_Request], start: list[_Request]) -> None:
        sent = set(map(id, batch))
        with self._lock:
            if self._start is start and (self._run.is_begun_stored or _has_note(batch)):
                self._start = []
            if self._head and id(self._head[0]) in sent:
                self._head = []
            self._results = [it for it in self._results if id(it) not in sent]
            self._others = [it for it in self._others if id(it) not in sent]
            self._riders = {name: it for name, it in self._riders.items() if id(it) not in sent}
            self._bytes = 0 if self.is_empty() else sum(it.size for it in self._results + self._others)

    def _next_batch(self, queued: collections.deque[_Request], start: list[_Request], is_flush: bool) -> list[_Request]:
        with self._lock:
            batch: list[_Request] = []
            size = 0
            while queued and (not batch or not queued[0].size or size + queued[0].size <= self.BATCH_BYTES):
                size += queued[0].size
                batch.append(queued.popleft())
            lacks_note = self._run.has(_Feature.NOTES) and batch and not _has_note(batch)
            if not is_flush or lacks_note:
                batch = start + batch
            if lacks_note and not start:
                batch.append(_storing(_EntryKind.WORKING.entry()))
            return batch and [*self._head, *self._riders.values(), *batch]

    async def close(self) -> None:
        """Lets nothing leave by itself any more, and waits for the report that is under way."""
        async with self._sending:
            with self._lock:
                self._is_closed = True

    async def make_room_for(self, end: Json) -> None:
        """Sends the requests unless they fit into one report with the end of the run."""
        if not self.is_empty() and self._bytes + len(json.dumps(end)) > 2 * self.BATCH_BYTES:
            await self.flush()

    def rest(self, end: Json) -> list[Json]:
        """Returns the requests that go with the end of the run."""
        return [it.body for it in self._rest(end)]

    def _rest(self, end: Json) -> list[_Request]:
        rest = [*self._head, *(() if "result" in end else self._riders.values()), *self._results, *self._others]
        if self._run.has_unknown_step() and not any(_shows_steps(it.entry) for it in rest):
            rest.insert(0, self._run.begun)
        return rest

    def take_rest(self, end: Json) -> list[Json]:
        """Returns the same as rest(), and forgets those requests, because the run may go on with another claim."""
        with self._lock:
            rest = self._rest(end)
            self._has_handed_steps = any(_shows_steps(it.entry) for it in rest)
            self._head, self._results, self._others, self._start, self._riders = [], [], [], [], {}
            self._bytes = self._chunks = self._chunk_bytes = 0
            self._rounds, self._shortest_linger = self._rounds + 1, math.inf
            return [it.body for it in rest]

    def reopen(self) -> None:
        """Goes on after the mesh has stored the requests of take_rest()."""
        with self._lock:
            self._run.is_begun_stored |= self._has_handed_steps
            self._is_closed = False
