"""Runs the next tasks of a key together with its head. See "Batches of a key" in docs/internals/histories.md."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import json
import math
import threading
import time
from typing import Any, Callable, Coroutine

from .._core._background import _shared
from .._core._errors import _Left
from .._core._modes import _finish
from .._core._values import Json, _bytes_of, _field
from .._core._waiting import _bell_for, _start_task
from .._http._large import _needs_reference
from .._stored._entries import _batch_entry, _EntryKind, _kind_of
from .host._run import _Run, _storing

_BATCH_NOTE = _storing(_EntryKind.BATCH.entry()).body


def _has_result(end: Json) -> bool:
    return "result" in end or "resultBase64" in end


class _BatchedRun(_Run):
    """The run of a task that is still queued. Whatever needs the mesh ends it, such as a step before its work."""

    LOGS_FAILURES = False  # the task runs again, as the head of its key

    def __init__(self, head: _Run, task: Json, state: bytes) -> None:
        steps = [{"name": _EntryKind.KEY_STATE.entry(), **_field("value", state)}]
        claimed = {**task, "notes": True, "level": head.claimed["level"], "steps": steps}
        super().__init__(head.client, claimed, head._keeper, math.inf)
        self.loop, self.is_async, self.acts_as_0_4 = head.loop, head.is_async, head.acts_as_0_4

    async def ask(self, method: str, query: str = "", body: Json | None = None) -> Any:
        self.is_lost = True
        raise _Left()

    def renew(self, note: str | None = None) -> None:
        self.is_lost = True

    def upload(self, what: str, data: bytes, despite_loss: bool = False) -> bytes:
        if _needs_reference(data):
            self.is_lost = True
            raise _Left()
        return data

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Lets no request leave by itself."""


class _Batch:
    """The tasks that a claim shows behind the head of a key. Make it before the head's handler begins.

    They run beside the head's own thread or asyncio task, so that a slow one cannot hold its report back.

    execute: runs a handler, and returns the report of its end
    """

    LATEST_BEGIN = 0.05  # of a task, in seconds after the head's
    LATEST_END = 0.25
    MAX_BYTES = 128 * 1024  # of the head's whole report

    def __init__(self, head: _Run, execute: Callable[[_Run], Coroutine[Any, Any, Json | None]]) -> None:
        self._head = head
        self._execute = execute
        self._began_at = time.monotonic()
        self._context = contextvars.copy_context()
        self._requests: list[Json] = []
        self._room = self.MAX_BYTES
        self._current: _Run | None = None
        self._is_over = False
        self._lock = threading.Lock()

    async def requests_after(self, end: Json, state: bytes) -> list[Json]:
        """Returns the states and the results that go with the head's report. state: the one that the head leaves"""
        head = self._head
        if not head.claimed.get("batch") or not self._may_begin():
            return []
        self._room -= len(json.dumps(end))
        bell = _bell_for(head.may_suspend())
        try:
            if head.is_async:
                _start_task(self._run_all, state, bell.ring)
            else:
                with contextlib.suppress(RuntimeError):  # without a thread, the tasks run one by one
                    _shared.batches.submit(lambda: _finish(self._run_all(state, bell.ring)))
            await bell.wait(max(0, self._began_at + self.LATEST_END - time.monotonic()))
        finally:
            with self._lock:
                self._is_over, slow = True, self._current
            if slow:
                slow.is_lost = True
        return self._requests

    def _may_begin(self) -> bool:
        return not (self._is_over or self._head.is_lost) and time.monotonic() < self._began_at + self.LATEST_BEGIN

    async def _run_all(self, state: bytes, on_end: Callable[[], None]) -> None:
        try:
            for task in self._head.claimed["batch"]:
                with self._lock:
                    if not self._may_begin():
                        return
                    run = self._current = _BatchedRun(self._head, task, state)
                end = await self._run_one(run)
                run.has_returned = True
                with self._lock:
                    self._current = None
                    if self._is_over or not end or (next_state := self._add(task["ticket"], end, state)) is None:
                        return
                state = next_state
        finally:
            on_end()

    async def _run_one(self, run: _Run) -> Json | None:
        context = self._context.copy()
        if run.is_async:
            return await context.run(asyncio.get_running_loop().create_task, self._execute(run))
        return context.run(_finish, self._execute(run))

    def _add(self, ticket: str, end: Json, state: bytes) -> bytes | None:
        """Returns the state that a task leaves; None if the task does not count, because it has done more or less."""
        own = {it["name"]: it for it in end["steps"]
               if _kind_of(it["name"]) not in (_EntryKind.POLICY, _EntryKind.FIX)}
        changed = own.pop(_EntryKind.NEXT_KEY_STATE.entry(), None)
        if own or not _has_result(end):
            return None
        values = {_batch_entry("result", ticket): _bytes_of(end, "result")}
        if changed:
            state = _bytes_of(changed, "value")
            values = {_batch_entry("key", ticket): state, **values}
        self._room -= sum(len(name) + len(value) for name, value in values.items())
        if self._room < 0:
            return None
        self._requests += [_storing(name, value).body for name, value in values.items()]
        return state
