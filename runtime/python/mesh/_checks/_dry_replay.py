"""Replays a run that has ended or waits, and compares. _traces has the comparison, and _inputs its data."""

from __future__ import annotations

import contextlib
import functools
import os
from typing import Callable, ContextManager

from .._core._errors import MeshError, _Left
from .._core._modes import _finish
from .._core._values import Json
from .._http._large import _load_large
from .._replay._handlers import _Handler
from .._replay.host._run import _Run
from .._stored._entries import _EXACT_STEP, _EntryKind, _kind_of
from .._stored._entry_values import _StartedChild
from ._dry_run import _DryRun
from ._traces import _Exempt, _Trace


def _is_check_chosen() -> bool:
    if (text := os.environ.get("MESH_CHECK", "")) not in ("", "0", "1"):
        raise ValueError(f"MESH_CHECK is '{text}'; choose 1 to check each run, or 0")
    return text == "1"


def _finding(task_id: str, difference: str) -> str:
    return (f"task '{task_id}' breaks {difference}. Let a step return each value that can differ between runs;"
            " see runtime/docs/start/rules.md")


def _trace_of(run: _DryRun, handler: _Handler) -> _Trace:
    trace = _Trace()
    run.on_call, run.LOGS_FAILURES = trace.note, False
    trace.end = _with_stored_state(run.execute(handler), run.claimed["steps"])
    return trace


def _with_stored_state(end: Json, history: list[Json]) -> Json:
    """Adds the key's state that an exact run has stored on its way, so that two ends show the states they leave."""
    has_exact_mark = any(it["name"] == _EXACT_STEP for it in history)
    stored = [{**it, "name": _EntryKind.NEXT_KEY_STATE.entry()} for it in history
              if has_exact_mark and _kind_of(it["name"]) in (_EntryKind.KEY_STATE, _EntryKind.NEXT_KEY_STATE)]
    return {**end, "steps": [*stored, *end.get("steps", ())]}


class _DryReplay:
    """Watches one run from its start. later: moves the clocks during a replay"""

    def __init__(self, run: _Run, handler: _Handler, exempt: _Exempt = (),
                 later: Callable[[], ContextManager[object]] = contextlib.nullcontext) -> None:
        self.trace = _Trace(exempt)
        self.replayed: Json | None = None  # the claim, with its history, whose replay has passed the latest check
        self.values: dict[bytes, bytes] = {}  # the large ones, by their references
        self._run = run
        self._handler = handler
        self._later = later
        self._first_claim = self._claim = run.claimed
        self._mistakes: list[str] = []
        run.on_call, run.on_mistake = self._note, self._mistakes.append

    def _note(self, entry: str, given: object) -> None:
        self._follow_claim()
        self.trace.note(entry, given)

    def _follow_claim(self) -> None:
        """A kept run has a token, an attempt and tags for each claim, and its inputs may rightly show them."""
        if self._run.claimed is not self._claim:
            self._claim = self._run.claimed
            for call in self.trace.calls:
                call.inputs.clear()

    def check(self, end: Json) -> str:
        """Returns a finding, or "". Blocks. Call it before the mesh gets this report."""
        self._follow_claim()
        self.trace.end, self.replayed = end, None
        if self._mistakes:
            return f"task '{self._run.id}' breaks {self._mistakes[0]}; see runtime/docs/start/rules.md"
        steps = [] if "error" in end else self._history_after(end)
        if not any(_is_own_call(it["name"]) for it in steps):  # such a handler may do its work without steps
            return ""
        if _has_cancel(steps) and not _has_cancel(self._first_claim.get("steps", [])):
            return ""  # the replay may rightly get the cancel sooner
        self.trace.end = _with_stored_state(end, steps)
        latest, first = ({**it, "steps": steps, "moreSteps": False} for it in (self._claim, self._first_claim))
        if not (found := self._difference(latest)):
            self.replayed = latest
            return ""
        is_due_to_claim = first != latest and self._difference(first) != found and self._difference(latest) == found
        return "" if is_due_to_claim else _finding(self._run.id, found)

    def _difference(self, claimed: Json) -> str:
        with self._later():
            replay = self._replay(claimed)
        return self.trace.difference(replay, functools.cache(lambda: self._replay(claimed)))

    def _replay(self, claimed: Json) -> _Trace:
        dry = _DryRun(self._run.client, claimed, self._run._keeper, self._load)
        dry.loop, dry.acts_as_0_4, dry.step_hints = self._run.loop, self._run.acts_as_0_4, self._run.step_hints
        return _trace_of(dry, self._handler)

    def _load(self, reference: bytes) -> bytes | None:
        with contextlib.suppress(MeshError):
            self.values[reference] = _finish(_load_large(self._run.client, self._run.id, reference))
        return self.values.get(reference)

    def _history_after(self, end: Json) -> list[Json]:
        """Returns nothing if the run has lost its task."""
        steps: list[Json] = []
        page: Json = {"moreSteps": True}
        while page.get("moreSteps"):
            try:
                page = _finish(self._run.ask("GET", f"?token={self._run.token}&from={len(steps)}"))
            except (_Left, MeshError):
                return []
            steps += page.get("steps", [])
        steps = [it for it in steps if it["name"] != _EntryKind.NOTE.entry()]  # the run has gone on from that wait
        steps += [_entry_of(it) for it in end["steps"] if not _kind_of(it["name"]).is_replacing]
        return _without_unread_signals(steps) if any(it["name"] == _EXACT_STEP for it in steps) else steps


def _without_unread_signals(history: list[Json]) -> list[Json]:
    """A listener could rightly hear these in the replay. Each one leaves a blank entry behind its headers."""
    names, marks = {it["name"] for it in history}, (_EntryKind.TAKEN, _EntryKind.HEARD)
    unread = {it for it in names
              if _kind_of(it) is _EntryKind.SIGNAL and names.isdisjoint(mark.entry(it) for mark in marks)}
    return [{"name": _EntryKind.OTHER.entry(), "value": ""} if it["name"] in unread else it for it in history]


def _has_cancel(history: list[Json]) -> bool:
    return any(it["name"] == _EntryKind.CANCEL.entry() for it in history)


def _entry_of(request: Json) -> Json:
    start = _EntryKind.START.entry(request["name"])
    if "task" in request:
        return {"name": start, "value": _StartedChild("unborn", request["check"], is_attached=True).encode().decode()}
    return {"name": start, "value": ""} if "timerMillis" in request else request


def _is_own_call(entry: str) -> bool:
    kind = _kind_of(entry)
    return kind in (_EntryKind.START, _EntryKind.FAILED, _EntryKind.TAKEN, _EntryKind.HEARD) or (
        kind is _EntryKind.STEP and not entry.startswith("mesh."))
