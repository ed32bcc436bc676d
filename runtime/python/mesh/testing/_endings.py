"""The kit's rules for the ends of exact tasks. See "Endings" in docs/internals/histories.md."""

from __future__ import annotations

import math

from .._core._values import Json, _bytes_of
from .._stored._entries import _EntryKind, _kind_of
from ._ledger import _conflict, _Ledger
from ._letters import _Letter
from ._record import _Record

_CANCEL, _UNWIND = _EntryKind.CANCEL.entry(), _EntryKind.UNWIND.entry()


def _skipped_undos(task: _Record) -> list[str]:
    calls = [_EntryKind.ANNOUNCED.subject(it) for it in reversed(task.history) if _kind_of(it) is _EntryKind.ANNOUNCED]
    return [it for it in calls if task.announcement_of(it).has_undo
            and not task.history.keys() & {_EntryKind.UNDONE.entry(it), _EntryKind.STANDS.entry(it)}]


def _spared_children(task: _Record) -> list[_Record]:
    """Returns the detached children that are open and have a skipped undo, or that belong to the running undo."""
    def last(*kinds: _EntryKind) -> int:
        return max((at for name, at in positions.items() if _kind_of(name) in kinds), default=-1)

    skipped, positions = _skipped_undos(task), {name: at for at, name in enumerate(task.history)}
    is_undoing = skipped and positions[_EntryKind.ANNOUNCED.entry(skipped[-1])] < last(_EntryKind.UNWIND)
    undo_began_at = last(_EntryKind.UNWIND, _EntryKind.UNDONE) if is_undoing else math.inf
    return [it for it in task.children if not it.is_attached and (
        (it.entry in skipped and (not it.end or it.is_stuck()))
        or positions.get(_EntryKind.START.entry(it.entry), -1) > undo_began_at)]


class _EndingLedger(_Ledger):
    """A ledger in which an exact task stays open until its work has stopped and is undone."""

    MAX_NAMED_CHILDREN = 10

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
            elif is_new and (kind is _EntryKind.UNWIND or (
                    kind is _EntryKind.CHILD and task.stops_as and not request.get("detached"))):
                self._cancel_children(task)
            elif is_new and _EntryKind.STOP.wraps(name, _EntryKind.CHILD):
                self._cancel_child(self._child_of(task, kind.subject(name)))
            elif is_new and _EntryKind.STANDS.wraps(name, _EntryKind.CHILD):
                if (child := self._child_of(task, kind.subject(name))).is_spared:
                    self._cancel_child(child)
            elif is_new and kind is _EntryKind.SEND:
                self._send(task, name, value)
        if task.put_off_stop and task.has_exact_mark():
            status, task.put_off_stop = task.put_off_stop, ""
            self._store_cancel(task, status)

    def _child_of(self, parent: _Record, entry: str) -> _Record:
        return next(it for it in reversed(parent.children) if it.entry == entry)

    def _send(self, parent: _Record, entry: str, value: bytes) -> None:
        call, signal, _ = _EntryKind.SEND.subject(entry).rsplit(":", 2)
        if (child := self._child_of(parent, call)).end and not child.is_stuck():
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

    def fail(self, task: _Record, error: str, is_permanent: bool = False, may_retry: bool = True) -> None:
        if task.put_off_stop:
            return self._end_stopped(task, task.put_off_stop)
        super().fail(task, error, is_permanent, may_retry)

    def _end_stopped(self, task: _Record, status: str) -> None:
        self.release_key(task)
        self._end(task, status)

    # -- cancels

    def stop(self, task: _Record, status: str) -> list[_Record]:
        if task.token and not task.has_begun and task.has_exact_kind and (
                task.parent and task.parent.announcement_of(task.entry).has_undo):
            task.put_off_stop, task.deadline = task.put_off_stop or status, math.inf
            return [task]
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
        elif child.attempt and child.parent and child.parent.announcement_of(child.entry).is_job and (
                _EntryKind.STANDS.entry(child.entry) not in child.parent.history):
            child.is_spared = True
        elif not child.end:
            self.stop(child, "cancelled")

    # -- the ways out

    def may_go_on(self, task: _Record) -> bool:
        """Returns whether a task has failed, and may be retried."""
        has_passed_key = task.has_exact_kind and task.key and task not in self.keys.queues[task.key]
        return task.awaits_retry() and not (has_passed_key or task.obstacle_to_retry())

    def retry(self, task: _Record) -> None:
        if task.is_stuck():
            return self._reopen(task)
        if obstacle := task.obstacle_to_retry():
            raise _conflict(f"{obstacle}; submit a new task")
        super().retry(task)

    def terminate(self, task: _Record) -> Json:
        """Returns the plan, with the calls whose undos are skipped."""
        if task.end and not task.is_stuck():
            raise _conflict(f"task '{task.id}' has ended as {task.end}; terminate an open or a stuck task")
        warnings = [f"the termination does not stop the child '{it.id}', which may do or undo work that is listed as"
                    " not undone; look at its outcome before you undo that work by hand"
                    for it in self._terminate_tree(task)[:self.MAX_NAMED_CHILDREN]]
        for warning in warnings:
            task.warn(warning)
        return {"skips": _skipped_undos(task), **({"warnings": warnings} if warnings else {})}

    def _terminate_tree(self, task: _Record) -> list[_Record]:
        """Returns the spared children that bear on skipped undos."""
        spared = _spared_children(task)
        self._tell_parent(task, _EntryKind.UNKNOWN.entry(task.entry), b"")
        self._end_stopped(task, "cancelled")
        for child in task.children:
            if child.is_attached and (not child.end or child.is_stuck()):
                spared += self._terminate_tree(child)
        return spared

    def supply(self, task: _Record, call: str, result: bytes, failure: str) -> None:
        if call in task.history or not task.is_stuck():
            raise _conflict(f"task '{task.id}' is not stuck at '{call}'; name a call without an outcome")
        if not failure:
            task.append(call, result)
        task.append(_EntryKind.SUPPLIED.entry(call), failure.encode())
        self._reopen(task)
