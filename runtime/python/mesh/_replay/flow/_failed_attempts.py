"""Decides whether a handler's exception leads to a retry, and which failures of steps that retry finds."""

from __future__ import annotations

import asyncio
from typing import Callable, Iterator

from ..._core._errors import (
    PermanentFailure,
    WrongVersion,
    _describe,
    _is_cancel,
    _Left,
    _members_of,
    _text_of,
    _unmark_refusals,
    _with_causes,
)
from ..._core._values import Json
from ..._http._transport import OutcomeUnknown
from ..._stored._entries import _EntryKind, _kind_of, _starts_pause
from ..._stored._entry_values import _FailureNote
from ..._stored._failures import _forms_for_callers
from ..._stored._old_releases import _Feature
from ..host._run import _storing
from ._flow import _Flow
from ._tries import _Step


def _is_retried(end: Json) -> bool:
    return "error" in end and not (end.get("permanent") or end.get("wrongVersion"))


class _AttemptFailure:
    """The failure of one run's attempt, if it comes to one."""

    MAX_FAILURE_BYTES = 8 * 1024

    def __init__(self, flow: _Flow) -> None:
        self.flow = flow
        self.run = flow.run
        self.history = flow.history
        self.has_undone = False
        self.is_last = False  # whether it has told the mesh that a retry would be in vain

    async def end_with(self, error: BaseException) -> Json:
        """Returns the report for the handler's exception, after the working steps. Raises _Left for another end."""
        self._keep_final_failures()
        self.run.check_goes_on()
        failed = self._steps_behind(_with_causes(error))
        self.flow.steps.stacks.log(f"task '{self.run.id}' has failed", error, failed[0].name if failed else "")
        if self.run.is_forked():
            raise _Left() from error
        await self.flow.drain()
        self.run.check_goes_on()
        return self.report(error)

    def report(self, error: BaseException) -> Json:
        """Returns the report for an exception, and adds the requests that prepare the next attempt."""
        chain = _with_causes(error)
        failed, is_refused = self._steps_behind(chain), self.is_refused(error)
        end, self.run.thrown = self._failed(error, failed, self._undo), error
        may_keep = self.run.has(_Feature.KEPT_FAILURES) and (is_refused or _is_retried(end))
        self.flow.steps.drop_unseen_failures(lambda failure: may_keep and all(it is not failure for it in chain))
        self.run.check_goes_on()
        if end.get("permanent") and self._must_block_key(chain):
            end["permanent"] = False
            self.history.unsent.add(_storing(_EntryKind.LAST_ATTEMPT.entry()))
        elif _is_retried(end):
            self._prepare_retry(chain, failed)
        return end

    def _prepare_retry(self, chain: list[BaseException], failed: list[_Step]) -> bool:
        """Returns False if it has told the mesh that a retry would be in vain."""
        self.is_last = self._is_dead_end(chain) and self.run.has(_Feature.LAST_ATTEMPTS)
        if self.is_last:
            self.history.unsent.add(_storing(_EntryKind.LAST_ATTEMPT.entry()))
        return not self.is_last

    def verdict(self, error: BaseException) -> Json:
        """Returns the report for an exception, without regard to the task's key. Changes nothing."""
        return self._failed(error, self._steps_behind(_with_causes(error)), self._undoable)

    def foresee(self, error: BaseException) -> Json:
        """Returns the report to which an exception will lead, and changes nothing."""
        chain, end = _with_causes(error), self.verdict(error)
        return {**end, "permanent": False} if self._must_block_key(chain) else end

    def final_text(self, error: BaseException) -> str | None:
        """Returns the text of an exception after which the task will not be retried; else None."""
        chain, end = _with_causes(error), self.verdict(error)
        if end.get("wrongVersion"):
            return None
        return end["error"] if end["permanent"] or self._is_dead_end(chain) or self.is_last_attempt() else None

    def is_last_attempt(self) -> bool:
        claimed, kind = self.run.claimed, self.flow.rules.policy
        return bool(kind and claimed.get("failures", 0) >= claimed.get("ownRetries", kind.retries))

    def outlasts_undo(self, error: BaseException) -> bool:
        """Returns whether the task is tried again after this exception of an undo; else it is stuck."""
        return False

    def is_refused(self, error: BaseException) -> bool:
        """Returns whether an exception is permanent only by the library's word, and the task waits for a fix."""
        return False

    def is_of_call(self, chain: list[BaseException]) -> bool:
        """Returns whether one of some exceptions is the failure of a step or another task, or a wait's time-out."""
        flow = self.flow
        timeouts = (TimeoutError, asyncio.TimeoutError) if flow.timed_out or flow.fired_timers else ()
        failures = set(map(id, flow.failures.got().values()))
        return bool(self._steps_behind(chain)) or any(id(it) in failures or isinstance(it, timeouts) for it in chain)

    def add_notes(self, policy: str) -> None:
        """Adds the kind's retries and the exception to a failure."""
        unsent, thrown = self.history.unsent, self.run.thrown
        unsent.add(_storing(_EntryKind.POLICY.entry(), policy.encode()))
        for form in self._forms_of(thrown) if isinstance(thrown, Exception) else ():
            if len(note := _FailureNote(self.run.token, form).encode()) <= self.MAX_FAILURE_BYTES:
                unsent.add(_storing(_EntryKind.LAST_FAILURE.entry(), note))
                return

    def _forms_of(self, error: Exception) -> Iterator[bytes]:
        if not self.run.has(_Feature.FIX_MARKS):
            _unmark_refusals(error)
        return _forms_for_callers(error, self.flow.values.has_additions, self.flow.values.keeps_client_objects())

    def _keep_final_failures(self) -> None:
        """Keeps permanent failures of steps as after an exception of the handler, if a call has failed the attempt."""
        run, end = self.run, self.run.end or {}
        is_retried = not run.is_lost and (run.is_refused or _is_retried(end))
        if is_retried and run.has_run_step and run.has(_Feature.KEPT_FAILURES):
            chain = [] if run.thrown is None else _with_causes(run.thrown)
            self.flow.steps.keep_final_failures(but=self._steps_behind(chain))

    def _steps_behind(self, chain: list[BaseException]) -> list[_Step]:
        """Returns the steps whose failures are among some exceptions."""
        stored = self.flow.failures.stored
        return [step for step in self.flow.steps.all
                if any(it is stored.get(step.name) or (step.failure and it is step.failure.error) for it in chain)]

    def _must_block_key(self, chain: list[BaseException]) -> bool:
        """Returns whether the state of the task's key may lack an effect. A permanent failure would pass the key on."""
        return (self.run.has(_Feature.UNKNOWN_OUTCOMES) and bool(self.run.claimed.get("serialKey"))
                and not self.history.has_exact_mark() and any(isinstance(it, OutcomeUnknown) for it in chain))

    def _is_dead_end(self, chain: list[BaseException]) -> bool:
        """Returns whether each retry would only meet the same failed child, or a job has used up its tries."""
        if self.flow.rules.is_job:
            return bool(self._steps_behind(chain))
        return any(map(self.flow.failures.is_of_child, chain)) and not self.flow.knows_attempt

    def _is_final_cancel(self, error: BaseException) -> bool:
        return _is_cancel(error)

    def _failed(self, error: BaseException, failed: list[_Step], undo: Callable[[list[str]], object]) -> Json:
        chain = _with_causes(error)
        again = self._stored_calls(chain)
        if again and not self.history.is_replayed():  # other code has caught this failure, and gone on
            return {"error": self.history.left_out("fails"), "wrongVersion": True}
        error = next((it for it in _members_of(error) if isinstance(it, (WrongVersion, PermanentFailure))), error)
        if isinstance(error, WrongVersion) or any(it is self.flow.unhandled for it in chain):
            return {"error": _text_of(error), "wrongVersion": True}
        if isinstance(error, PermanentFailure):
            return {"error": _text_of(error), "permanent": True}
        if self._is_permanent(error, failed):
            return {"error": self._text_for(error), "permanent": True}
        return {"error": self._text_for(error), "permanent": bool(again) and not undo(again)}

    def _text_for(self, error: BaseException) -> str:
        return _describe(error)

    def _is_permanent(self, error: BaseException, failed: list[_Step]) -> bool:
        chain, rules = _with_causes(error), self.flow.rules
        return (any(it.is_final or any(map(it.never_retries, chain)) for it in failed)
                or any(map(rules.is_permanent, (error, *_members_of(error)))) or self._is_final_cancel(error))

    def _stored_calls(self, chain: list[BaseException]) -> list[str]:
        """Returns the calls whose stored failures are among some exceptions."""
        return [name for name, stored in self.flow.failures.stored.items() if any(it is stored for it in chain)]

    def _undoable(self, names: list[str]) -> tuple[str, list[str]] | None:
        """Returns the first of some failed steps and the entries since, if the handler has done nothing but pause."""
        history = self.history
        step = min(names, key=lambda it: history.position(_EntryKind.FAILED.entry(it)))
        failed_at = history.position(_EntryKind.FAILED.entry(step))
        since = [name for name, entry in history.entries.items()
                 if entry.position >= failed_at and _kind_of(name).is_by_handler and not _starts_pause(name)
                 and _kind_of(name) is not _EntryKind.ASIDE]
        has_only_failed = all(_EntryKind.FAILED.wraps(it, _EntryKind.STEP) for it in since)
        may_undo = self.run.has(_Feature.UNDO) and not self.flow.signals.has_new_marks() and has_only_failed
        return (step, since) if may_undo else None

    def _undo(self, names: list[str]) -> bool:
        """Removes stored failures that end the attempt, where that is possible."""
        history = self.history
        if undoable := self._undoable(names):
            step, since = undoable
            for name in since:
                del history.entries[name]
            history.unsent.add(_storing(_EntryKind.UNDO.entry(), step.encode()))
            history.awaited, self.has_undone = [step], True
        return self.has_undone
