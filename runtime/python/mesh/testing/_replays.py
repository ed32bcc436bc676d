"""Finds code that would not survive a crash."""

from __future__ import annotations

from .._core._values import Json, _bytes_of
from .._stored._entries import _EntryKind, _kind_of, _step_ended_by, _step_of_chunk
from .._stored._entry_values import _WaitNote
from ._record import _Record


class _Replays:
    """Decides when a handler runs again from its top, and checks that it then makes the same move.

    A move is the start of steps, a wait or an end. A handler is stopped only while none of its steps works,
    so no step runs twice. The ledger sees one run.
    """

    def __init__(self, task: _Record) -> None:
        self.is_due = False
        self._task = task
        self._working: set[str] = set()
        self._last_step = ""  # since the handler's top
        self._expected = self._expected_after = ""
        self._events = self._chunks = self._repeated_chunks = 0  # the chunks are those outside steps

    def begin(self) -> None:
        events = sum(_kind_of(it).is_event for it in self._task.history)
        if events != self._events:  # a new event may rightly lead to another move
            self._expected = ""
        self.is_due, self._last_step, self._events, self._repeated_chunks = False, "", events, self._chunks

    def follow(self, requests: list[Json], end: Json | None) -> list[Json]:
        """Returns the requests of a report that the ledger gets, and sets `is_due`."""
        notes = [it["value"] for it in requests if it["name"] == _EntryKind.NOTE.entry()]
        kept, noted = [], _WaitNote.parse(notes[-1] if notes else "")
        # A step that starts at most once has such a mark, which is a part of the move.
        marks = [it["name"] for it in requests
                 if _kind_of(it["name"]) is _EntryKind.UNSEEN and _step_ended_by(it["name"]) in noted.working]
        marks += map(_EntryKind.ANNOUNCED.entry, noted.working)
        for request in requests:
            name = request["name"]
            kind = _kind_of(name)
            if kind is _EntryKind.CHUNK and not _step_of_chunk(name):
                self._repeated_chunks -= 1
                if self._repeated_chunks >= 0:
                    continue
                self._chunks += 1
            elif (kind.is_by_handler or kind.is_event) and name not in marks:
                self._compare(f"went on to '{name}'")
            if (step := _step_ended_by(name)) and step in self._working:
                self._working.remove(step)
                self._last_step = step
            kept.append(request)
        stored = {it["name"] for it in kept}
        steps = sorted(it for it in noted.working if it not in stored and it not in self._task.history)
        if end or steps:
            move = _describe_end(end) if end else "went on to step " + " and ".join(map(repr, steps))
            self._compare(move)
            self.is_due = bool(self._last_step) and not self._working and "error" not in (end or {})
            self._expected, self._expected_after = move if self.is_due else "", self._last_step
        if self.is_due:
            if self._task.has_exact_mark():  # no try is lost
                self._task.store(_EntryKind.NOTE.entry())
            dropped = (_EntryKind.NOTE.entry(), _EntryKind.NEXT_KEY_STATE.entry(), *marks)
            return [it for it in kept if it["name"] not in dropped]
        self._working.update(steps)
        return kept

    def _compare(self, move: str) -> None:
        if self._expected and move != self._expected and not self._task.has_new_cancel:
            raise AssertionError(
                f"task '{self._task.id}' would not survive a crash after step '{self._expected_after}': its handler"
                f" {self._expected:.300}, but when it ran again from its top, it {move:.300}. Let a step return each"
                " value that can differ between runs, and let no step set a variable that other code reads."
                " See rules 1 and 2 in runtime/docs/start/rules.md.")


def _describe_end(end: Json) -> str:
    if "error" in end:
        return f"failed ({end['error']})"
    if "waitFor" in end:
        return f"waited for {sorted(it for it in end['waitFor'] if _kind_of(it) is not _EntryKind.MORE)}"
    if "continueAsNew" in end:
        return "continued with " + _bytes_of(end["continueAsNew"], "payload").decode(errors="backslashreplace")
    return "returned " + (_bytes_of(end, "result").decode(errors="backslashreplace") or "nothing")
