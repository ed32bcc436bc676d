"""The endings of untyped and typed kinds."""

from __future__ import annotations

from typing import Awaitable, Callable, Iterator

from .._codec._packing import _Place
from .._core._errors import _is_cancel, _Left
from .._core._values import Json, _field
from .._core._waiting import _Outcome
from .._replay.calls._endings import _Endings, _HandlerCall
from .._replay.calls._undos import _open_undos
from .._replay.flow._decisions import _Refusals
from .._replay.flow._flow import _Flow
from .._replay.flow._tries import _Step
from .._replay.flow._turns import _Wait
from .._replay.host._run import _storing
from .._stored._entries import _EntryKind
from .._stored._failures import _freeze
from .._stored._old_releases import _Feature
from ._cleanup_cancels import _CleanupKeyState


class _InexactFailure(_Refusals):
    """The failed attempt of a run that is not exact."""

    def _prepare_retry(self, chain: list[BaseException], failed: list[_Step]) -> bool:
        if self.run.acts_as_0_4:
            return True
        if may_retry := super()._prepare_retry(chain, failed):
            self._warn_of_repeats(failed)
        return may_retry

    def _warn_of_repeats(self, failed: list[_Step]) -> None:
        policy = self.flow.rules.policy
        may_retry = policy.retries > 0 if policy else _EntryKind.STACK.entry() in self.history
        for step in failed if may_retry else ():
            if step.names_retries and not step.retries:
                self.flow.values.warn(f"step '{step.name}' has 0 retries, but each retry of its task runs it again;"
                                      " give it final_failure=True or at_most_once=True")

    def _forms_of(self, error: Exception) -> Iterator[bytes]:
        """Returns none unless the task may be a child."""
        if ":" in self.run.id or self.history.key_state() is not None:
            yield from (_freeze(error, False, it) for it in (self.flow.values.has_additions, False))

    def _must_block_key(self, chain: list[BaseException]) -> bool:
        return super()._must_block_key(chain) and (
            not self.run.acts_as_0_4 or any(it.is_at_most_once for it in self.flow.steps.all))

    def _is_final_cancel(self, error: BaseException) -> bool:
        return False


class _Cleanups(_Endings):
    """A task ends with its handler. A cancel ends it at once, and the task ID:cleanup then runs that handler again."""

    key_state: _CleanupKeyState

    def __init__(self, flow: _Flow) -> None:
        super().__init__(flow, _CleanupKeyState(flow), _InexactFailure(flow))

    async def unwind(self) -> None:
        self._run.require_exact_kind("unwind()")  # refuses

    async def continue_as_new(self, leave: Callable[[], Awaitable[_Left]]) -> _Left:
        flow, call = self.flow, _EntryKind.CONTINUE_AS_NEW.entry()
        flow.cancels.replay(call, flow.scope)
        (await flow.await_started(flow.steps.all)).get()
        if self._history.has_cancel or not _open_undos(flow, True):  # the undos of an older task have entries to meet
            flow.begin_new(call)
        if self._history.has_cancel:
            raise flow.cancels.cancel()
        return await leave()

    async def finish(self, handler: _HandlerCall, place: _Place) -> _Outcome:
        """Returns a failure as the outcome, so that a StopIteration stays one."""
        flow = self.flow
        try:
            result = flow.values.checked((await handler()).get(), place)
        except Exception as error:
            if not (_is_cancel(error) and self._history.has_cancel):
                return _Outcome(None, error)
            result = b""
        if (started := await flow.await_end(flow.steps.all)).error is not None:
            return started
        flow.check_replayed(None)
        return _Outcome(_field("result", await self._run.upload_aside(place.name, result)))

    async def before_failure(self, error: BaseException) -> None:
        """Runs the steps that were started inside uncancellable(), and no others, before a failure for good."""
        flow, steps = self.flow, self.flow.steps
        if self._is_decided():
            return
        owed = [it for it in steps.all if it.is_shielded and it.is_wanted and not (it.is_seen or steps.is_settled(it))]
        if not (owed and self._history.is_replayed() and self.failure.verdict(error).get("permanent")):
            return
        await flow.drain()
        self._run.check_goes_on()
        for step in set(steps.all).difference(owed):
            steps.give_up(step)
        for step in owed:
            await flow.host.wait(_Wait(step.name, [step], flow.scope.with_shields(1)))
            if not steps.is_settled(step):
                flow.values.warn(f"step '{step.name}' inside uncancellable has failed, too; fix the cause, and retry"
                                 " this task")

    async def before_report(self, end: Json) -> None:
        if self._history.unsent.late.is_pending():  # a refused end would let the clean-up begin without these results
            await self._history.unsent.send_ahead()

    def add_to_failure(self, end: Json) -> None:
        if end.get("permanent"):
            self.key_state.warn_of_failure()

    def add_to_success(self, end: Json) -> None:
        super().add_to_success(end)
        if end.get("result") == "" and self.flow.cancels.is_pending() and self._run.has(_Feature.EMPTY_RESULTS):
            self._history.unsent.add(_storing(_EntryKind.STATE_COUNTS.entry()))

    async def after_loss(self) -> None:
        await self._history.unsent.late.send_if_lost()
