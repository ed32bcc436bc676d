"""Tells decisions from defects, in a run with the fix mark. See docs/internals/histories.md."""

from __future__ import annotations

import asyncio
from typing import Callable

from ..._core._errors import PermanentFailure, _describe_with_members, _is_refusal, _members_of, _with_causes
from ..._core._values import Json
from ..._stored._entries import _EntryKind, _kind_of
from ._failed_attempts import _AttemptFailure
from ._tries import _Step


class _Refusals(_AttemptFailure):
    """Lets a refused value, call or child count as a wrong version in any run with the fix mark, exact or not."""

    def is_refused(self, error: BaseException) -> bool:
        chain, rules = _with_causes(error), self.flow.rules
        if not self.run.has_fix_mark:
            return False
        failed = self._steps_behind(chain)
        if not (any(map(self._is_refused_child, self._failed_tasks(chain)))
                or (any(map(_is_refusal, chain)) and self._is_permanent(error, failed))):
            return False
        return not (any(rules.is_permanent(it) and not _is_refusal(it) for it in (error, *_members_of(error)))
                    or any(it.is_at_most_once for it in failed) or self._has_failed_child(chain)
                    or self._is_given_up(chain))

    def _failed(self, error: BaseException, failed: list[_Step], undo: Callable[[list[str]], object]) -> Json:
        if not self.is_refused(error):
            return super()._failed(error, failed, undo)
        chain = _with_causes(error)
        advice, end = self._advice(chain), super()._failed(error, failed, undo)
        if end.get("wrongVersion"):
            return end
        # Each try after an undone failure stores entries again, which the mesh takes for a right version.
        is_undone = (stored := self._stored_calls(chain)) and undo(stored)
        if self.run.counts_attempts or not is_undone:
            return {"error": end["error"] + advice, "wrongVersion": True}
        return {"error": end["error"] + advice, "permanent": False}

    def _failed_tasks(self, chain: list[BaseException]) -> list[str]:
        """Returns the children and the predecessors whose failures are among some exceptions."""
        return [call for call, failure in self.flow.failures.got().items()
                if _kind_of(call) is not _EntryKind.STEP and any(it is failure for it in chain)]

    def _has_failed_child(self, chain: list[BaseException]) -> bool:
        """Returns whether some exceptions have the failure of another task that ends this one, too."""
        return not all(map(self._is_refused_child, self._failed_tasks(chain)))

    def _is_refused_child(self, call: str) -> bool:
        return _EntryKind.REFUSED.entry(call) in self.history

    def _replayed_calls(self, chain: list[BaseException]) -> list[str]:
        """Returns the calls whose failures each try would get again."""
        stored = [it for it in self._stored_calls(chain) if _EntryKind.FAILED.entry(it) in self.history]
        return stored if stored and not self._undoable(stored) else self._failed_tasks(chain)

    def _is_given_up(self, chain: list[BaseException]) -> bool:
        """Returns whether the task has such a failure, and is cancelled, is in an undo, or has unwound for it."""
        history, calls = self.history, self._replayed_calls(chain)
        if not (calls and history.is_replayed()):
            return False
        unwound_at = max((it.position for name, it in history.entries.items()
                          if _kind_of(name) is _EntryKind.UNWIND and _EntryKind.UNWIND.subject(name)), default=-1)
        return history.has_cancel or bool(self.flow.scope.undone) or any(
            0 <= history.position(_EntryKind.FAILED.entry(it)) < unwound_at
            for it in calls if it not in self.flow.failures.beside_unwind)

    def _advice(self, chain: list[BaseException]) -> str:
        if not (replayed := self._replayed_calls(chain)):
            return ""
        if replayed[0] not in self.flow.failures.stored and not self._is_refused_child(replayed[0]):
            return "; retry that task, or cancel this one"
        return (f"; each try replays this failure of '{replayed[0]}', so run the task again from that call, or cancel"
                " it; to end such tasks, raise a PermanentFailure")


class _Decisions(_Refusals):
    """Lets only a decision end a task. A defect fails the attempt.

    If the user has named the retries of the kind or the task, the rules of the base class hold.
    """

    async def end_with(self, error: BaseException) -> Json:
        if not self.run.end:
            self._withdraw_siblings(error)
        return await super().end_with(error)

    def report(self, error: BaseException) -> Json:
        if self.flow.scope.undone or _EntryKind.UNWIND.entry() in self.history:
            self._withdraw_siblings(error)
        return super().report(error)

    def _withdraw_siblings(self, error: BaseException) -> None:
        """Drops what other branches have begun after a typo, because the fixed branch will make its calls first."""
        chain = _with_causes(error)
        is_typo = not (self._steps_behind(chain) or self._failed_tasks(chain))
        if self.flow.has_branches and is_typo and self.final_text(error) is None:
            self.history.unsent.withdraw_calls()

    def is_last_attempt(self) -> bool:
        return self.run.counts_attempts and super().is_last_attempt()

    def outlasts_undo(self, error: BaseException) -> bool:
        if self.run.counts_attempts:
            return self.is_refused(error)
        return self.final_text(error) is None

    def _is_dead_end(self, chain: list[BaseException]) -> bool:
        if self.run.counts_attempts:
            return super()._is_dead_end(chain)
        return (any(map(self._decides, self._steps_behind(chain))) or self._has_failed_child(chain)
                or self._is_given_up(chain))

    def _decides(self, step: _Step) -> bool:
        """Returns whether the failure of a step ends the task, also as the cause of another exception."""
        failure = self.flow.failures.got().get(step.name)
        if failure is not None and _is_refusal(failure):
            return False
        return step.names_retries or isinstance(failure, PermanentFailure)

    def _failed(self, error: BaseException, failed: list[_Step], undo: Callable[[list[str]], object]) -> Json:
        chain = _with_causes(error)
        if self.run.counts_attempts or self._is_permanent(error, failed) or self._is_dead_end(chain):
            return super()._failed(error, failed, undo)
        advice, end = self._advice(chain), super()._failed(error, failed, undo)
        return end if end.get("wrongVersion") else {"error": end["error"] + advice, "permanent": False}

    def _text_for(self, error: BaseException) -> str:
        return _describe_with_members(error)

    def _advice(self, chain: list[BaseException]) -> str:
        if (advice := super()._advice(chain)) or not self._has_timed_out(chain):
            return advice
        timer = f"'{fired[0]}'" if len(fired := self.flow.fired_timers) == 1 else "its timer"
        return (f"; each try replays this time-out, so run the task again from {timer}, or let the handler catch the"
                " time-out; to end such tasks, raise a PermanentFailure")

    def _has_timed_out(self, chain: list[BaseException]) -> bool:
        """Returns whether asyncio has raised one of some exceptions in the handler, whose timers are all stored."""
        of_calls = {id(it) for failure in self.flow.failures.got().values() for it in _with_causes(failure)}
        return bool(self.flow.fired_timers) and any(
            isinstance(it, asyncio.TimeoutError) and isinstance(it.__cause__, asyncio.CancelledError)
            for it in chain if id(it) not in of_calls)

    def _has_failed_child(self, chain: list[BaseException]) -> bool:
        """Leaves out the children that the handler has detached, and those that the mesh has refused."""
        owned = {it._name for it in self.flow.steps.effects}
        return any(it in owned and not self._is_refused_child(it) for it in self._failed_tasks(chain))
