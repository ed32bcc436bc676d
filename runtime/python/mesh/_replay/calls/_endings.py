"""The ways out of a task, as the rest of the engine sees them."""

from __future__ import annotations

import abc
from typing import Awaitable, Callable

from ..._codec._packing import _Place
from ..._core._errors import _Left
from ..._core._values import Json
from ..._core._waiting import _Outcome
from ..flow._failed_attempts import _AttemptFailure
from ..flow._flow import _Flow
from ..flow._turns import _Wait
from ._key_state import _KeyState

_HandlerCall = Callable[[], Awaitable[_Outcome]]


class _Endings(abc.ABC):
    """The rules by which one run returns, fails, unwinds or continues as new. Begin with _ExactEndings.

    _Handler chooses them by the run's mode, together with their _Cancellation.
    """

    def __init__(self, flow: _Flow, key_state: _KeyState, failure: _AttemptFailure) -> None:
        self.flow = flow
        self.key_state = key_state
        self.failure = failure
        self._run = flow.run
        self._history = flow.history

    # -- for the calls

    @abc.abstractmethod
    async def unwind(self) -> None:
        """Stops and undoes all that the handler has started so far."""

    @abc.abstractmethod
    async def continue_as_new(self, leave: Callable[[], Awaitable[_Left]]) -> _Left:
        """Waits for the started calls, and then leaves. Raises the cancel instead, if the task has one."""

    # -- for _Execution, in the order of its calls

    @abc.abstractmethod
    async def finish(self, handler: _HandlerCall, place: _Place) -> _Outcome:
        """Calls the handler, and returns the report of its success or its cancel. Raises its failure, or _Left."""

    async def before_failure(self, error: BaseException) -> None:
        """Gets an exception of finish() before the interceptors do."""
        return None

    async def after_failure(self, error: BaseException) -> None:
        """Gets that exception after them. Returns if it is reported like that of any failed attempt."""
        return None

    @abc.abstractmethod
    async def before_report(self, end: Json) -> None:
        """Does all that takes time before the report of an end or a wait."""

    @abc.abstractmethod
    def add_to_failure(self, end: Json) -> None:
        """Adds the requests that go with the report of a failure."""

    def add_to_success(self, end: Json) -> None:
        """Adds the requests that go with a result, or with continue_as_new()."""
        self.key_state.add_requests()

    def last_requests(self) -> list[Json]:
        """Returns the requests that hold only together with the end that the run has decided."""
        return []

    def with_try_note(self, requests: list[Json], end: Json) -> list[Json]:
        """Tells the mesh with the report of an end or a wait how the run went."""
        return self.flow.steps.try_note.add_to(requests, end, self.failure.is_of_call)

    async def after_loss(self) -> None:
        """Takes the place of the report in a run that has lost its task."""
        return None

    # -- for the subclasses

    def _is_decided(self) -> bool:
        """Returns whether an exception of the handler no longer matters."""
        return bool(self._run.end or self._run.is_lost or self._run.is_forked())

    async def _await_shielded(self) -> None:
        for effect in self.flow.steps.effects:
            if effect.is_shielded and effect.is_wanted and not effect.is_seen:
                await self.flow.host.wait(_Wait(effect._name, [effect], self.flow.scope.with_shields(1)))

    def _after_undos(self, end: Json) -> _Outcome:
        """Returns the report of a result, and leaves with any other."""
        if again := end.get("continueAsNew"):
            again["taken"] = self.flow.signals.last_taken()  # an undo may have taken more
        if "result" in end or "resultBase64" in end:
            return _Outcome(end)
        raise self._run.leave(end)
