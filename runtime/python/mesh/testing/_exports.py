"""Replays a file of `mesh export`, as docs/internals/histories.md says."""

from __future__ import annotations

import base64
import contextlib
import copy
import json
import os
from dataclasses import dataclass
from typing import Any, Callable, Iterator, Sequence

from .. import Worker
from .._checks._dry_run import _DryRun
from .._codec._classes import _UNSET
from .._core._errors import _Left, _log
from .._core._text_files import _BYTE_ORDER_MARK, _open_text
from .._core._values import Json, _bytes_of
from .._http._large import _reference_in
from .._replay._handlers import _Handler
from .._replay.calls._base_task import _BaseTask
from .._replay.flow._flow import _GIVEN_BACK
from .._replay.history._stacks import _exceptions_in
from .._stored._entries import _EXACT_STEP, _EntryKind, _kind_of, _signal_in
from .._stored._entry_values import _WaitNote
from ._unread import _PAYLOAD, _Finding, _place_of, _Type, _UnreadValues

_FORMAT = 1
_MAX_NAMED = 1000


@dataclass(frozen=True)
class ReplayResult:
    """The result of a replay that has found no task that would stop."""

    passed: int  # the number of tasks whose whole history fits the handlers
    unchecked: int  # the number of tasks of which the replay cannot know whether they would stop
    report: str  # has both numbers, names up to 1,000 unchecked tasks, and says why

    def __str__(self) -> str:
        return self.report


class _Findings:
    """Counts tasks, and keeps the reasons of the first ones."""

    def __init__(self) -> None:
        self.count = 0
        self._named: list[str] = []

    def add(self, claim: Json, why: str) -> None:
        self.count += 1
        if self.count <= _MAX_NAMED:
            self._named.append(f"\n  task '{claim['id']}' of kind '{claim['kind']}': {why}")

    def __str__(self) -> str:
        return "".join(self._named) + (f"\n  and {self.count - _MAX_NAMED} more" if self.count > _MAX_NAMED else "")


def _replay_export(file: str | os.PathLike[str], worker: Worker) -> ReplayResult:
    """Raises if any task would stop."""
    values: dict[str, bytes] = {}
    tasks, stopped, unchecked = 0, _Findings(), _Findings()
    for line in _lines_of(file):
        if "large" in line:
            values[line["large"]] = base64.b64decode(line["base64"])
            continue
        claim = line["claim"]
        handler = worker._handlers.get(claim["kind"])
        finding = (_ExportedRun(worker, claim, values).check(handler, line["begun"], line["signals"]) if handler
                   else _Finding(True, "its kind has no handler; register one, or export only other kinds"))
        values, tasks = {}, tasks + 1
        if finding:
            (stopped if finding.stops else unchecked).add(claim, finding.why)
    doubts = f"\nthe replay cannot know whether {unchecked.count} would stop:{unchecked}" if unchecked.count else ""
    if stopped.count:
        raise AssertionError(f"{stopped.count} of {tasks} tasks in '{file}' would stop:{stopped}{doubts}")
    passed = tasks - unchecked.count
    result = ReplayResult(passed, unchecked.count, f"{passed} of {tasks} tasks in '{file}' have passed{doubts}")
    if unchecked.count:
        _log.warning("%s", result)
    return result


def _lines_of(file: str | os.PathLike[str]) -> Iterator[Json]:
    unreadable = ValueError(f"'{file}' is no whole export that this kit can read;"
                            " write it with 'mesh export' of the kit's release")

    def parse_next() -> Json:
        try:
            line = json.loads(lines.readline().removeprefix(_BYTE_ORDER_MARK))
        except ValueError as error:
            raise unreadable from error
        if not isinstance(line, dict):
            raise unreadable
        return line

    with _open_text(file) as lines:
        if parse_next().get("meshExport") != _FORMAT:
            raise unreadable
        tasks = 0
        while (line := parse_next()).keys() & {"large", "claim"}:
            tasks += "claim" in line
            yield line
        if line.get("tasks") != tasks or any(rest.strip() for rest in lines):
            raise unreadable


class _ExportedRun(_DryRun):
    """One run of an exported task."""

    def __init__(self, worker: Worker, claimed: Json, values: dict[str, bytes]) -> None:
        def load(data: bytes) -> bytes | None:
            return values.get(reference[1].decode()) if (reference := _reference_in(data)) else None

        super().__init__(worker.client, claimed, worker._keeper, load)
        self.acts_as_0_4 = worker._compat.is_0_4
        self._awaited: Sequence[str] = ()  # by the handler's latest wait
        self._stack = ""  # of this run's failure
        self._standing: list[Json] = []  # its requests STANDS
        self._run_again: Callable[[Json], _ExportedRun] = lambda it: _ExportedRun(worker, it, values)
        self._unread = _UnreadValues()
        self._has_new_version = False  # whether the run has taken the new way where the task has no mark
        self._task: _BaseTask | None = None  # once the run has come to the handler

    def check(self, handler: _Handler, has_begun: bool, signals: list[str]) -> _Finding | None:
        """Returns None if the task would go on with this handler."""
        end = self._execute(handler, has_begun)
        self._take_note(end)
        if self.end is _GIVEN_BACK:  # the next run shows whether the task goes on without its added undos
            claimed = {**self.claimed, "steps": [*self._standing, *self.claimed["steps"]]}
            return self._run_again(claimed).check(handler, has_begun, signals)
        if misfit := self._new_misfit():
            return misfit
        if "error" in end:
            return self._check_failure(end)
        awaited = {_signal_in(it) for it in end.get("waitFor", ()) if _kind_of(it) is _EntryKind.SIGNAL}
        is_wide = any(_kind_of(it) is _EntryKind.MORE for it in end.get("waitFor", ()))
        if lost := next((it for it in signals if not (is_wide or it in awaited)), None):
            return _Finding(True, f"it waits for the signal '{lost}', which the handler no longer awaits at that point;"
                                  " keep that wait for older tasks (task.version tells them apart)")
        if handler._payload is not Any:
            self._unread.types[_PAYLOAD] = _Type(handler._payload)
        if has_begun and self._task and self._task._raw_payload is not None and (
                self._task._payload is not _UNSET or handler._payload is Any):
            self.note_read(_PAYLOAD)
        return self._unread.check(self._values_left_after(end), self._misfit) or (
            self._open_version(signals) if has_begun else self._unreplayed_call())

    def _new_misfit(self) -> _Finding | None:
        if self._task:
            flow = self._task._flow
            new = {name: it.value for name, it in flow.history.entries.items()
                   if it.position >= flow.history.first_fresh}
            for name, why in {**new, **flow.signals.marks}.items():
                if _kind_of(name) is _EntryKind.ASIDE:
                    return _Finding(True, f"the handler cannot use '{_EntryKind.ASIDE.subject(name)}': {why.decode()}")
        return None

    def _check_failure(self, end: Json) -> _Finding | None:
        """Lets a handler fail as it has failed before, once it has met the whole history."""
        why, history = str(end["error"]) or "the handler fails", self._task._flow.history if self._task else None
        is_defect = not (self.counts_attempts or self.fails_task)
        if is_defect or end.get("wrongVersion") or not (history and history.is_replayed()):
            return _Finding(True, why)
        has_failed = any(it["name"] == _EntryKind.RETRIED.entry() for it in self.claimed.get("steps", [])[-1:])
        earlier, raised = _exceptions_in(history.text(_EntryKind.STACK.entry())), _exceptions_in(self._stack)
        if raised and raised <= earlier and (has_failed or history.is_at_end()):
            return None
        if has_failed and not earlier:
            return _Finding(False, f"it has failed without a stack, and a retry would fail, too: {why}")
        return _Finding(True, why)

    def _execute(self, handler: _Handler, has_begun: bool) -> Json:
        """Leaves the handler out if the task has not begun, because the handler may work without steps."""
        function, handler = handler._function, copy.copy(handler)

        def call(task: _BaseTask, *payload: object) -> Any:
            self._task = task
            if not has_begun:
                raise self._halt()
            return function(task, *payload)

        handler._function, handler.is_async = call, handler.is_async and has_begun
        return self.execute(handler)

    def _values_left_after(self, end: Json) -> dict[str, bytes]:
        """Returns the values that a later run could still read."""
        entries = {_PAYLOAD: self.payload}
        entries.update((it["name"], _bytes_of(it, "value")) for it in self.claimed.get("steps", ()))
        kept = _EntryKind.SIGNAL, _EntryKind.ASIDE
        return {name: it for name, it in entries.items()
                if "waitFor" in end or ("continueAsNew" in end and _kind_of(name) in kept)}

    def _misfit(self, name: str, stored: bytes, named: _Type) -> str:
        """Returns why a value does not fit its type; empty if it does."""
        self.end = {}
        with contextlib.suppress(_Left):
            data = self.download(_place_of(name), stored)
            if named.convert and _kind_of(name) is not _EntryKind.SIGNAL:  # a signal converts only its own entry
                named.convert(data)
            elif self._task:
                self._task._flow.values.read(_place_of(name), data, named.hint)
        return str(self.end.get("error", ""))

    def _open_version(self, signals: list[str]) -> _Finding | None:
        """An export lacks the wait that a signal has just ended, and a version depends on that wait."""
        names = {it["name"] for it in self.claimed.get("steps", ())}
        marks = _EntryKind.TAKEN, _EntryKind.HEARD, _EntryKind.ASIDE
        if self._has_new_version and not signals and any(
                _kind_of(it) is _EntryKind.SIGNAL and names.isdisjoint(mark.entry(it) for mark in marks)
                for it in names):
            return _Finding(False, "a signal may just have woken it, so its answer to a version is open")
        return None

    def _unreplayed_call(self) -> _Finding | None:
        for name in (it["name"] for it in self.claimed.get("steps", ())):
            if _kind_of(name) in (_EntryKind.STEP, _EntryKind.VERSION) and name != _EXACT_STEP:
                return _Finding(False, f"it has '{name}', but no step or wait of its own,"
                                       " so its handler was not called")
        return None

    def note_type(self, entry: str, hint: Any, convert: Callable[[bytes], object]) -> None:
        if hint is not Any:
            self._unread.types[entry] = _Type(hint, convert)

    def note_read(self, entry: str) -> None:
        self._unread.read.add(entry)

    def _halt(self) -> _Left:
        return self.leave({"waitFor": list(self._awaited)})

    def _lack(self, what: str) -> _Left:
        return self.leave({"error": f"{what} cannot be read: the export lacks this value"})

    def _take_note(self, report: Json) -> None:
        for request in report.get("steps", ()):
            self._has_new_version |= _kind_of(request["name"]) is _EntryKind.VERSION
            if request["name"] == _EntryKind.NOTE.entry():
                self._awaited = _WaitNote.parse(request.get("value", "")).awaited
            elif request["name"] == _EntryKind.STACK.entry():
                self._stack = request["value"]
            elif _kind_of(request["name"]) is _EntryKind.STANDS:
                self._standing.append(request)
