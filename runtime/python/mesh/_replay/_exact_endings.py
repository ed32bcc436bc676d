"""Stop, settle, undo, end: the one way out of an exact task. See "Endings" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Any, Awaitable, Callable

from .._codec._packing import _Place
from .._core._errors import WrongVersion, _is_cancel, _Left
from .._core._values import Json, _field
from .._core._waiting import _awaited_outcome, _Outcome
from .._stored._entries import _EntryKind
from .._stored._entry_values import _Reason
from .._stored._old_releases import _Feature
from .calls._endings import _Endings, _HandlerCall
from .calls._key_state import _KeyState
from .calls._undos import _call_and_mark_undo, _due_undos, _run_last_undos, _run_undos, _unwind
from .flow._decisions import _Decisions
from .flow._failed_attempts import _AttemptFailure
from .flow._flow import _STOPPED, _Flow
from .flow._pending import _Effect
from .flow._scopes import _shielded
from .flow._tries import _Step
from .host._run import _storing


class _ExactEndings(_Endings):
    """Decides the reason of an ending, and takes its steps. _Settling and calls/_undos.py do the work."""

    def __init__(self, flow: _Flow) -> None:
        failure = _Decisions(flow) if flow.run.waits_for_fix else _AttemptFailure(flow)
        super().__init__(flow, _KeyState(flow.history, flow.values), failure)
        flow.store_key_state = self.key_state.store
        self._settled: bytes | None = None  # the value of the request SETTLED, once nothing is left
        self._has_begun = False

    # -- the end of the handler

    async def finish(self, handler: _HandlerCall, place: _Place) -> _Outcome:
        flow, run = self.flow, self._run
        try:
            end = await self._own_end(handler, place)
        except BaseException as error:
            flow.steps.stacks.reveal_frames(error)
            if run.end is not _STOPPED and "continueAsNew" not in (run.end or ()):
                await self.after_failure(error)
                raise
            end, run.end = run.end or {}, None
            if end is _STOPPED and _EntryKind.UNWIND.entry() not in self._history:
                raise await flow.settle_and_hand_over() from None
        reason = self._stored_reason() or _Reason("cancel" if flow.cancels.is_seen else "return")
        if reason.is_return and end is _STOPPED:
            raise run.wrong_version(self._history.left_out("does not return"))
        return self._after_undos(await self._end_for(reason) or end)

    async def _own_end(self, handler: _HandlerCall, place: _Place) -> Json:
        flow, result = self.flow, b""
        try:
            returned = (await self._call(handler)).get()
            self._run.check_goes_on()
            if not flow.cancels.is_seen:
                result = flow.values.write(returned, place)
            (await flow.await_end(self._owed())).get()
        except Exception as error:
            if not (_is_cancel(error) and flow.cancels.is_seen):
                raise
            (await flow.await_end(self._owed())).get()
        return _field("result", await self._run.upload_aside(place.name, result))

    async def _call(self, handler: _HandlerCall) -> _Outcome:
        outcome = await _awaited_outcome(handler())
        self.flow.mailbox.end()
        own: _Outcome = self.flow.mailbox.take_failure() or outcome.get()
        return own

    async def after_failure(self, error: BaseException) -> None:
        """Ends a task that will not be retried."""
        flow, run = self.flow, self._run
        if self._has_begun or self._is_decided() or isinstance(error, _Left) or not self._history.has_exact_mark():
            return
        reason = self._stored_reason()
        if reason and reason.is_return:
            raise run.wrong_version(self._history.left_out("does not return"))
        if not reason:
            if (text := self.failure.final_text(error)) is None:
                return
            reason = _Reason("failure", text)
            if listener := flow.mailbox.skipped_cleanup:
                flow.values.warn(f"a listener of '{listener}' has failed, so the handler's clean-up has not run; catch"
                                 " the failure inside the listener, or give the work an undo")
            await self._await_shielded()
            if flow.failures.has_unknown_outcome(error):
                await flow.drain()
                raise flow.steps.get_stuck(f"{text}. Then supply that outcome, or terminate this task", error)
        if reason.is_failure:
            flow.steps.stacks.begin_undos(error)
        if end := await self._end_for(reason):
            run.thrown = error
            raise run.leave(end)

    def _stored_reason(self) -> _Reason | None:
        return _Reason.parse(self._history.text(_EntryKind.UNWIND.entry()))

    def _owed(self) -> list[_Effect[Any]]:
        """Returns the calls that a return waits for."""
        return [it for it in self.flow.steps.effects if it.is_shielded or not self.flow.cancels.is_seen]

    # -- the ending

    async def _end_for(self, reason: _Reason) -> Json | None:
        """Returns the last report, unless that is the handler's own."""
        flow, self._has_begun = self.flow, True
        if self._history.has_exact_mark():
            self._begin(reason)
            await flow.settle(reason.is_return)
        if due := _due_undos(flow, reason.is_return):
            await _run_last_undos(flow, due, self._undo)
        is_unwound = _EntryKind.UNWIND.entry() in self._history or bool(due)
        if is_unwound or not reason.is_failure:
            flow.check_replayed(None)
        if not reason.is_return:
            self._settled = b"" if reason.is_failure else b"cancelled"
        if reason.is_failure and is_unwound:
            return {"error": reason.error, "permanent": True}
        return {"result": ""} if self._settled else None

    def _begin(self, reason: _Reason) -> None:
        flow, history, entry = self.flow, self._history, _EntryKind.UNWIND.entry()
        if entry in history:
            if not history.is_at_ending():
                raise self._run.wrong_version(history.left_out("has ended"))
            history.meet_ending()
        elif _due_undos(flow, reason.is_return) or any(map(self._needs_unwinding, flow.steps.effects)):
            flow.check_replayed(None)
            if reason.is_failure and self._must_note_decision():
                history.store_behind(_storing(_EntryKind.DECIDED.entry()), entry, reason.encode())
            else:
                history.store(entry, reason.encode())
        elif reason.is_failure and history.is_replayed():
            flow.store_key_state()
            flow.stays_retryable = True
        else:
            flow.check_replayed(None)

    def _must_note_decision(self) -> bool:
        run = self._run
        return run.waits_for_fix and run.has(_Feature.FIX_MARKS) and _EntryKind.UNWIND.entry() not in self._history

    async def _undo(self, flow: _Flow, effect: _Effect[Any]) -> None:
        """Runs one undo. After a defect, it fails only the attempt."""
        try:
            await _call_and_mark_undo(flow, effect)
        except (_Left, GeneratorExit, WrongVersion):
            raise
        except BaseException as error:
            if self._is_decided() or not self.failure.outlasts_undo(error):
                raise
            end = self.failure.report(error)
            raise self._run.leave({**end, "error": f"{end['error']} (in the undo of {effect._name})"}) from error

    def _needs_unwinding(self, effect: _Effect[Any]) -> bool:
        """Returns whether an open call has to be cancelled, or may still come to need its undo."""
        if isinstance(effect, _Step):
            return bool(effect.undo) and self.flow.steps.must_finish(effect)
        return self.flow.steps.is_open(effect) and (bool(effect.undo) or not effect.is_shielded)

    # -- the calls

    async def unwind(self) -> None:
        self.flow.failures.note_unwind_call()
        await _unwind(self.flow, self._settle_and_undo)

    async def _settle_and_undo(self) -> None:
        flow, entry = self.flow, self.flow.names.next(_EntryKind.UNWIND)
        flow.failures.note_unwinding()
        if flow.must_store(entry):
            self._history.store(entry)
        await flow.host.perform(flow.settle())
        flow.steps.give_up_all(self._history.position(entry))
        await _run_undos(flow, _due_undos(flow), self._undo)

    async def continue_as_new(self, leave: Callable[[], Awaitable[_Left]]) -> _Left:
        async def leave_after_calls() -> _Left:
            flow.cancels.check_may_start()
            flow.cancels.replay(call, flow.scope)
            (await flow.await_started(self._owed())).get()
            if not self._history.is_at_ending():  # or else the ending has entries to meet
                await flow.settle_before(call)
                flow.begin_new(call)
            return await leave()

        flow, call = self.flow, _EntryKind.CONTINUE_AS_NEW.entry()
        with _shielded(-flow.scope.shields), flow.mailbox.deaf():
            flow.cancels.check_may_start()
            return await flow.host.leave_alone(leave_after_calls)

    # -- the report

    async def before_report(self, end: Json) -> None:
        if "error" in end:
            await self.flow.steps.lost.await_stops()

    def add_to_failure(self, end: Json) -> None:
        self.flow.steps.lost.leave_behind()
        if is_final := end.get("permanent") or (self.failure.is_last_attempt() and "wrongVersion" not in end):
            self.key_state.store()
        self._run.fails_task = is_final or self.failure.is_last

    def last_requests(self) -> list[Json]:
        decided = [_storing(_EntryKind.DECIDED.entry())] if self._run.fails_task and self._must_note_decision() else []
        settled = [] if self._settled is None else [_storing(_EntryKind.SETTLED.entry(), self._settled)]
        return [it.body for it in decided + settled]
