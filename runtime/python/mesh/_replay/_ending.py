"""Stop, settle, undo, end: the one way out of a task of an exact kind. See "Endings" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Any, Awaitable, Callable

from .._codec._packing import _Place
from .._core._errors import _is_cancel, _Left
from .._core._values import Json, _field
from .._core._waiting import _awaited_outcome, _Outcome
from .._stored._entries import _EntryKind
from .._stored._entry_values import _Reason
from ._failed_attempts import _AttemptFailure
from .calls._undos import _due_undos, _run_undos
from .flow._flow import _STOPPED, _Flow
from .flow._pending import _Effect
from .flow._tries import _Step
from .flow._turns import _Wait


class _Ending:
    """Decides the reason of an ending, and takes its steps. _Settling and calls/_undos.py do the work.

    An older task of an exact kind only runs its undos here.
    """

    def __init__(self, flow: _Flow, failure: _AttemptFailure) -> None:
        self.settled: bytes | None = None  # the value of the request SETTLED, once nothing is left
        self._flow = flow
        self._run = flow.run
        self._history = flow.history
        self._failure = failure
        self._has_begun = False

    async def after(self, handler: Callable[[], Awaitable[_Outcome]], place: _Place) -> Json:
        """Calls the handler, and returns the report of its success or its cancel. Raises its failure, or _Left."""
        flow, run = self._flow, self._run
        try:
            end = await self._own_end(handler, place)
        except BaseException as error:
            flow.steps.stacks.reveal_frames(error)
            if run.end is not _STOPPED and "continueAsNew" not in (run.end or ()):
                await self.after_failure(error)
                raise
            end, run.end = run.end or {}, None
            if end is _STOPPED and _EntryKind.UNWIND.entry() not in self._history:
                await flow.settle()  # for a call that could not wait, and gets the cancel in the next run
                raise await flow.turns.hand_over() from None
        reason = self._stored_reason() or _Reason("cancel" if flow.cancels.is_seen else "return")
        if reason.is_return and end is _STOPPED:
            raise run.wrong_version(self._history.left_out("does not return"))
        end = await self._finish(reason) or end
        if again := end.get("continueAsNew"):
            again["taken"] = flow.signals.last_taken()  # an undo may have taken more
        if "result" in end or "resultBase64" in end:
            return end
        raise run.leave(end)

    async def _own_end(self, handler: Callable[[], Awaitable[_Outcome]], place: _Place) -> Json:
        flow, result = self._flow, b""
        try:
            returned = (await self._call(handler)).get()
            self._run.check_goes_on()
            if not (flow.cancels.is_seen and self._run.mode.is_exact):
                result = flow.values.write(returned, place)
            (await flow.await_end()).get()
        except Exception as error:
            if not (_is_cancel(error) and flow.cancels.is_seen):
                raise
            (await flow.await_end()).get()
        return _field("result", await self._run.upload_aside(place.name, result))

    async def _call(self, handler: Callable[[], Awaitable[_Outcome]]) -> _Outcome:
        outcome = await _awaited_outcome(handler())
        self._flow.mailbox.end()
        own: _Outcome = self._flow.mailbox.take_failure() or outcome.get()
        return own

    async def after_failure(self, error: BaseException) -> None:
        """Ends a task that will not be retried. Returns if the exception is reported as that of any failed attempt."""
        flow, run = self._flow, self._run
        if self._has_begun or run.end or run.is_lost or run.is_forked() or isinstance(error, _Left):
            return
        if not (self._history.has_exact_mark() or _due_undos(flow)):
            return
        reason = self._stored_reason()
        if reason and reason.is_return:
            raise run.wrong_version(self._history.left_out("does not return"))
        if not reason:
            if (text := self._failure.final_text(error)) is None:
                return
            reason = _Reason("failure", text)
            await self._await_shielded()
            if self._run.mode.is_exact and flow.failures.has_unknown_outcome(error):
                await flow.drain()
                raise flow.steps.get_stuck(f"{text}. Then supply that outcome, or terminate this task", error)
        if end := await self._finish(reason):
            flow.steps.thrown = error
            raise run.leave(end)

    def _stored_reason(self) -> _Reason | None:
        return _Reason.parse(self._history.text(_EntryKind.UNWIND.entry()))

    async def _await_shielded(self) -> None:
        for effect in self._flow.steps.effects:
            if effect.is_shielded and effect.is_wanted and not effect.is_seen:
                await self._flow.host.wait(_Wait(effect._name, [effect], self._flow.scope.with_shields(1)))

    async def _finish(self, reason: _Reason) -> Json | None:
        """Returns the last report, unless that is the handler's own."""
        flow, history, entry = self._flow, self._history, _EntryKind.UNWIND.entry()
        is_return, is_failure = reason.is_return, reason.is_failure
        self._has_begun = True
        if history.has_exact_mark():
            self._begin(reason)
            await flow.settle(is_return)
        elif _due_undos(flow, is_return):
            await flow.drain()
        if due := _due_undos(flow, is_return):
            flow.steps.stop_unfinished(history.position(entry))
            flow.has_result = False
            (await flow.call_as_handler(lambda: _run_undos(flow, due))).get()
            self._run.check_goes_on()
        is_unwound = entry in history or bool(due)
        if is_unwound or not is_failure:
            flow.check_replayed(None)
        if history.run.mode.is_exact and not is_return:
            self.settled = b"" if is_failure else b"cancelled"
        if is_failure and is_unwound:
            return {"error": reason.error, "permanent": True}
        return {"result": ""} if self.settled else None

    def _begin(self, reason: _Reason) -> None:
        flow, history, entry = self._flow, self._history, _EntryKind.UNWIND.entry()
        if entry in history:
            if not history.is_at_ending():
                raise self._run.wrong_version(history.left_out("has ended"))
            history.meet_ending()
        elif _due_undos(flow, reason.is_return) or any(map(self._needs_unwinding, flow.steps.effects)):
            flow.check_replayed(None)
            history.store(entry, reason.encode())
        elif reason.is_failure and history.is_replayed():
            flow.store_key_state()
            flow.stays_retryable = True
        else:
            flow.check_replayed(None)

    def _needs_unwinding(self, effect: _Effect[Any]) -> bool:
        """Returns whether an open call has to be cancelled, or may still come to need its undo."""
        if isinstance(effect, _Step):
            return bool(effect.undo) and self._flow.steps.must_finish(effect)
        return self._flow.steps.is_open(effect) and (bool(effect.undo) or not effect.is_shielded)
