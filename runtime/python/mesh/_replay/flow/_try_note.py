"""Tells the auction how a run went. See "How a run went" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Callable

from ..._core._errors import PermanentFailure, WrongVersion, _describe, _is_cancel, _members_of, _with_causes
from ..._core._values import Json
from ..._stored._entries import _EntryKind
from ..._stored._old_releases import _Feature
from ..history._rules import _HandlerRules
from ..host._run import _Run, _storing
from ._tries import _Step

_IsOfCall = Callable[[list[BaseException]], bool]


class _TryNote:
    """Gathers the ends of the steps' work, from the start of a run or from its last wait."""

    MAX_ERROR_CHARS = 200

    def __init__(self, run: _Run, rules: _HandlerRules) -> None:
        self._run = run
        self._rules = rules
        self._verdict = ""  # "good" or "none", once a step has ended
        self._failure = ""  # the whole value of the note, which outranks that verdict

    def note_end(self, step: _Step, outcome: bytes | BaseException, is_stopped: bool) -> None:
        """Learns of the end of a try, before the step counts its retry."""
        is_good = isinstance(outcome, bytes) and not step.name.startswith("mesh.")
        self._verdict = "good" if is_good else self._verdict or "none"
        if isinstance(outcome, Exception) and not (is_stopped or isinstance(outcome, (PermanentFailure, WrongVersion))
                                                   or step.never_retries(outcome) or _is_cancel(outcome)):
            self._note_failure(_describe(outcome), step.retries - (step.retried - step.forgiven) == 1)

    def _note_failure(self, error: str, is_next_try_last: bool = False) -> None:
        if not self._failure or (is_next_try_last and self._failure.startswith("failed")):
            self._failure = f"{'last' if is_next_try_last else 'failed'} {error[:self.MAX_ERROR_CHARS]}"

    def add_to(self, requests: list[Json], end: Json, is_of_call: _IsOfCall) -> list[Json]:
        """Adds the note to the requests of an end or a wait, and begins anew. Their first and last ones stay."""
        if "error" in end and not end.get("wrongVersion"):
            self._note_error(end, is_of_call)
        if "error" in end:
            implied = "none" if end.get("permanent") or end.get("wrongVersion") else "failed"
        else:
            implied = "none" if "waitFor" in end else "good"
        has_returned = implied == "good" and all(it["name"] != _EntryKind.SETTLED.entry() for it in requests)
        value = self._failure or ("good" if has_returned else self._verdict or "none")
        is_needed = self._verdict or value.partition(" ")[0] != implied
        self._verdict = self._failure = ""
        if is_needed and self._run.has(_Feature.TRY_REPORTS):
            at = len(requests)
            while at and requests[at - 1]["name"].startswith(_EntryKind.NOTE.prefix):
                at -= 1
            requests.insert(at, _storing(_EntryKind.TRY.entry(), value.encode(errors="replace")).body)
        return requests

    def _note_error(self, end: Json, is_of_call: _IsOfCall) -> None:
        """Asks the exception and not the end, because an ending makes the last attempt's failure permanent."""
        error = self._run.thrown
        if error is None:
            if not end.get("permanent"):
                self._note_failure(end["error"])
        elif permanent := [it for it in (error, *_members_of(error)) if self._rules.is_permanent(it)]:
            if not all(is_of_call([it]) for it in permanent):
                self._failure = ""  # the handler calls permanent what it has caught
        elif not (is_of_call(_with_causes(error)) or _is_cancel(error)):
            self._note_failure(_describe(error))
