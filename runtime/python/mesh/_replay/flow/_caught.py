"""The failures that a handler has got."""

from __future__ import annotations

import contextlib
import json
from typing import Any

from ..._codec._class_names import _find_class
from ..._core._errors import Cancelled, NotCompleted, _log, _with_causes
from ..._http._transport import OutcomeUnknown
from ..._stored._entries import _EntryKind, _kind_of
from ..._stored._failures import _thaw
from ..history._history import _History
from ..history._rules import _HandlerRules
from ..history._run_values import _RunValues
from ..host._run import _Run
from ._pending import Pending, _Effect
from ._steps import _Steps
from ._tries import _Failure, _Step


class _CaughtFailures:
    """Hands out the failures of steps and other tasks, and stores those that the handler goes on from."""

    def __init__(self, run: _Run, history: _History, steps: _Steps, rules: _HandlerRules, values: _RunValues) -> None:
        self.stored: dict[str, Exception] = {}  # the failures that every later run gets, too
        self.beside_unwind: set[str] = set()  # the calls whose failures a branch got while the latest unwind() waited
        self._got_at_unwind: set[str] = set()
        self._run = run
        self._history = history
        self._steps = steps
        self._rules = rules
        self._values = values
        self._caught: dict[str, _Failure] = {}  # stored as soon as the handler goes on
        self._has_warned_of_unkept = False

    def store(self) -> None:
        for name, failure in self._caught.items():
            self._history.store(_EntryKind.FAILED.entry(name), failure.frozen, failure.took_millis)
            self.stored[name] = failure.error
        self._caught.clear()

    def got(self) -> dict[str, Exception]:
        """Returns all failures that the handler has got, by their calls."""
        return {**self.stored, **{name: it.error for name, it in self._caught.items()}}

    def note_unwind_call(self) -> None:
        self._got_at_unwind, self.beside_unwind = set(self.got()), set()

    def note_unwinding(self) -> None:
        self.beside_unwind = self.got().keys() - self._got_at_unwind

    def is_of_child(self, error: BaseException) -> bool:
        """Returns whether an exception is the failure of a child that the handler has not gone on from."""
        return any(it.error is error and _kind_of(name) is _EntryKind.CHILD for name, it in self._caught.items())

    def has_unknown_outcome(self, error: BaseException) -> bool:
        """Leaves out an outcome that an operator has supplied, and the exception of a child whose end is known."""
        history, got = self._history, self.got()
        known = {id(it) for name, failure in got.items() for it in _with_causes(failure)
                 if _EntryKind.SUPPLIED.entry(name) in history
                 or (_kind_of(name) is _EntryKind.CHILD and _EntryKind.UNKNOWN.entry(name) not in history)}
        return any(isinstance(it, OutcomeUnknown) and id(it) not in known for it in _with_causes(error))

    def catch(self, pending: Pending[Any]) -> Exception | None:
        """Returns the failure of an outcome, and notes that the handler sees it."""
        history, name = self._history, pending._entry()
        if isinstance(pending, _Effect):
            pending.is_seen = True
        if stored := history.entries.get(_EntryKind.FAILED.entry(name)):
            if name not in self.stored:
                self.stored[name] = self._steps.thaw(name, stored.value)
            return self.stored[name]
        if name in history:
            return None
        if _EntryKind.UNKEPT.entry(name) in history:
            self._refuse_or_warn(history.text(_EntryKind.ENDED.entry(name)))
        if isinstance(pending, _Step) and pending.failure:
            if isinstance(pending.failure.error, Cancelled):
                return pending.failure.error
            self._caught[name] = pending.failure
        elif name not in self._caught and isinstance(pending, _Effect) and (
                supplied := self._steps.supplied_failure(pending)):
            self._caught[name] = supplied
        elif name not in self._caught:
            ended = self._end_of(name)
            frozen = self._cause_of(name) or self._values.freeze(ended, f"the failure of '{name}'")
            self._caught[name] = _Failure(history.position(_EntryKind.ENDED.entry(name)), _thaw(frozen), frozen)
        return self._caught[name].error

    def _end_of(self, child: str) -> Exception:
        why = self._history.text(_EntryKind.ENDED.entry(child))
        if self._run.mode.is_exact and _EntryKind.UNKNOWN.entry(child) in self._history:
            return OutcomeUnknown(f"the outcome of '{child}' is unknown, because {why}; check its effects")
        ended = NotCompleted(why)
        if winner := self._history.text(_EntryKind.WINNER.entry(child)):
            ended.superseded_by = winner
        with contextlib.suppress(ValueError, KeyError, TypeError):  # only an exact child describes its exception
            shown = json.loads(self._stored_cause(child))["error"]
            ended.error_type, ended.error_fields = shown["type"], shown["fields"]
        return ended

    def _refuse_or_warn(self, reason: str) -> None:
        """Deals with a result that the mesh could not keep."""
        if self._rules.fails_on_unkept_result:
            raise self._run.refuse(reason)
        if not self._has_warned_of_unkept:
            self._has_warned_of_unkept = True
            _log.warning("task '%s' gets a failure for a task that has completed: %s. To fail the task instead,"
                         " use a Kind or sticky_cancel=True", self._run.id, reason)

    def _stored_cause(self, child: str) -> bytes:
        cause = self._history.entries.get(_EntryKind.CAUSE.entry(child))
        ended_at = self._history.position(_EntryKind.ENDED.entry(child))
        return cause.value if cause and cause.position == ended_at - 1 else b""

    def _cause_of(self, child: str) -> bytes | None:
        """Returns the exception of a child of a typed kind, if the handler gets it and knows its class."""
        if self._rules.gets_exceptions_of_children and (cause := self._stored_cause(child)):
            with contextlib.suppress(Exception):
                _find_class(json.loads(cause)["type"])  # a parent without that import expects a NotCompleted
                return self._values.freeze(_thaw(cause), f"the failure of '{child}'")
        return None
