"""The kit's rules for the ends of exact tasks. See "Endings" in docs/internals/histories.md."""

from __future__ import annotations

import math

from .._core._values import Json, _bytes_of
from .._stored._entries import _EntryKind, _kind_of
from .._stored._entry_values import _Announcement
from ._ledger import _conflict, _Ledger
from ._letters import _Letter
from ._record import _Record

_CANCEL, _UNWIND = _EntryKind.CANCEL.entry(), _EntryKind.UNWIND.entry()


class _EndingLedger(_Ledger):
    """A ledger in which an exact task stays open until its work has stopped and is undone."""

    def find_addressed(self, task_id: str) -> _Record:
        """Like find(), but ID:cleanup stands for a cancelled exact task."""
        task = self.tasks.get(task_id.removesuffix(":cleanup"))
        return task if task and task.stops_as and task_id not in self.tasks else self.find(task_id)

    def carry_out(self, task: _Record, requests: list[Json]) -> None:
        if not requests:
            super().carry_out(task, requests)
        for request in requests:
            name, value = request["name"], _bytes_of(request, "value")
            kind, is_new = _kind_of(name), name not in task.history
            super().carry_out(task, [{"name": name} if kind is _EntryKind.SEND else request])
            if kind is _EntryKind.NEXT_KEY_STATE and task.key and task.has_exact_mark():
                self.keys.states[task.key] = value
            elif is_new and (kind is _EntryKind.UNWIND or (kind is _EntryKind.CHILD and task.stops_as)):
                self._cancel_children(task)
            elif is_new and _EntryKind.STOP.wraps(name, _EntryKind.CHILD):
                self._cancel_child(self._child_of(task, kind.subject(name)))
            elif is_new and kind is _EntryKind.SEND:
                self._send(task, name, value)

    def _child_of(self, parent: _Record, entry: str) -> _Record:
        return next(it for it in reversed(parent.children) if it.entry == entry)

    def _send(self, parent: _Record, entry: str, value: bytes) -> None:
        call, signal, _ = _EntryKind.SEND.subject(entry).rsplit(":", 2)
        if (child := self._child_of(parent, call)).end:
            parent.warn(f"the signal '{signal}' has not reached task '{child.id}', which has ended as {child.status()}")
        else:
            child.add_signal(_Letter(signal, entry, value, parent.headers, self.now))

    def end_run(self, task: _Record, end: Json) -> None:
        settled = next((it for it in end.get("steps", ()) if it["name"] == _EntryKind.SETTLED.entry()), None)
        task.is_settled = settled is not None
        if settled and settled["value"] and task.stops_as:
            self._end_stopped(task, task.stops_as)
        else:
            super().end_run(task, end)
        task.is_settled &= bool(task.end)
        if task.has_new_cancel and not task.end:
            task.awaited, task.not_before = [], self.now

    def _end_stopped(self, task: _Record, status: str) -> None:
        self.release_key(task)
        self._end(task, status)

    # -- cancels

    def stop(self, task: _Record, status: str) -> list[_Record]:
        if not task.has_exact_mark():
            return super().stop(task, status)
        task.deadline = math.inf
        if _UNWIND not in task.history and not task.has_ended_for_good():
            self._store_cancel(task, status)
            if task.end:
                self._reopen(task)
        return [] if task.end else [task]

    def _store_cancel(self, task: _Record, status: str) -> None:
        if not task.history.keys() & {_CANCEL, _UNWIND}:
            task.append(_CANCEL, task.id.encode())
            task.stops_as, task.has_new_cancel, task.awaited, task.not_before = status, True, [], self.now
            self._cancel_children(task)

    def _cancel_children(self, task: _Record) -> None:
        for child in task.children:
            if child.is_attached:
                self._cancel_child(child)

    def _cancel_child(self, child: _Record) -> None:
        if child.is_stuck():
            self._store_cancel(child, "cancelled")
        elif not child.end and child.has_replaced_others:
            why = f"task '{child.id}' has ended as cancelled for this parent, and runs for those that it has replaced"
            self._tell_parent(child, _EntryKind.ENDED.entry(child.entry), why.encode())
            child.parent, child.is_attached = None, False
        elif not child.end:
            self.stop(child, "cancelled")

    # -- the ways out

    def retry(self, task: _Record) -> None:
        parent = task.parent if task.is_attached else None
        if task.is_stuck():
            return self._reopen(task)
        if task.end == "failed" and _UNWIND in task.history:
            raise _conflict(f"task '{task.id}' has undone its work; submit a new task")
        if task.end == "failed" and parent and parent.has_exact_mark() and (
                parent.has_ended_for_good()
                or parent.history.keys() & {_UNWIND, _EntryKind.FAILED.entry(task.entry)}):
            raise _conflict(f"the parent of task '{task.id}' has gone on without it; submit a new task")
        super().retry(task)

    def terminate(self, task: _Record) -> list[str]:
        """Returns the calls whose undos are skipped."""
        if task.end and not task.is_stuck():
            raise _conflict(f"task '{task.id}' has ended as {task.end}; terminate an open or a stuck task")
        self._tell_parent(task, _EntryKind.UNKNOWN.entry(task.entry), b"")
        self._end_stopped(task, "cancelled")
        for child in task.children:
            if child.is_attached and (not child.end or child.is_stuck()):
                self.terminate(child)
        calls = [_EntryKind.ANNOUNCED.subject(name) for name, it in reversed(task.history.items())
                 if _kind_of(name) is _EntryKind.ANNOUNCED and _Announcement.parse(it.decode()).has_undo]
        return [it for it in calls
                if not task.history.keys() & {_EntryKind.UNDONE.entry(it), _EntryKind.STANDS.entry(it)}]

    def supply(self, task: _Record, call: str, result: bytes, failure: str) -> None:
        if call in task.history or not task.is_stuck():
            raise _conflict(f"task '{task.id}' is not stuck at '{call}'; name a call without an outcome")
        if not failure:
            task.append(call, result)
        task.append(_EntryKind.SUPPLIED.entry(call), failure.encode())
        self._reopen(task)
