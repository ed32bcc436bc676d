"""The outcomes that a handler can wait for."""

from __future__ import annotations

import contextvars
from typing import TYPE_CHECKING, Any, Callable, Coroutine, Generic, Protocol

from ..._codec._classes import _UNSET
from ..._codec._kinds import Signal
from ..._core._errors import WrongVersion, _flat_name
from ..._core._values import T
from ..._core._waiting import _Outcome
from ..history._run_values import _RunValues
from ..host._run import _Run


class _Waits(Protocol):
    """A _Flow, as its Pendings see it."""

    run: _Run
    values: _RunValues
    unhandled: WrongVersion | None

    def block(self, call: Callable[..., Coroutine[Any, Any, T]], *args: Any) -> T: ...

    async def get(self, pending: Pending[Any]) -> _Outcome: ...

    async def cancel_step(self, step: Any) -> None: ...


class Pending(Generic[T]):
    """The outcome of a step, a child, a timer or a signal, which may not be there yet."""

    __module__ = _flat_name(__name__)

    def __init__(self, flow: _Waits, entry: str, hint: Any = Any) -> None:
        self._hint = hint
        self._flow = flow
        self._name = entry
        flow.run.note_type(self._first_entry(), hint, self._convert)

    def get(self) -> T:
        """Waits for the outcome, and returns the result or raises the failure."""
        result: T = self._flow.block(self._flow.get, self).get()
        return result

    if TYPE_CHECKING:  # see _published
        def cancel(self) -> None:
            """Stops a Step, or cancels a Child."""

        def id(self) -> str:
            """Returns the id of a Child's task."""

        def signal(self, name: Signal[Any] | str, value: Any = None) -> None:
            """Queues a signal for a Child."""

    def _entry(self) -> str:
        return self._name

    def _call(self) -> str:
        """Returns the name of the call that waits for this outcome."""
        return self._name

    def _first_entry(self) -> str:
        return self._name

    def _take(self) -> None:
        """Notes that the handler uses this outcome."""

    def _read(self, stored: bytes) -> Any:
        """Returns what the handler gets for the value of the entry."""
        self._flow.run.note_read(self._entry())
        return self._convert(self._flow.run.download(f"the value of '{self._entry()}'", stored))

    def _convert(self, data: bytes) -> Any:
        return self._flow.values.read(f"'{self._entry()}'", data, self._hint)


def _published(handle: type, name: str) -> type:
    """Gives the class of a handle its public name.

    For a type checker, that name means Pending or AsyncPending. Lists are invariant, so with a type of their own,
    a list of children would refuse a timer, and would be no list[Pending].
    """
    handle.__name__ = handle.__qualname__ = name
    return handle


class _StepHandle(Pending[T]):
    """A step that start() has returned."""

    __module__ = _flat_name(__name__)

    def cancel(self) -> None:
        """Interrupts the step's try, and allows no further one. It needs an exact kind.

        get() then waits for the end of that try, and raises StepStopped unless the work has returned all the same.
        """
        self._flow.block(self._flow.cancel_step, self)


if TYPE_CHECKING:
    Step = Pending
else:
    Step = _published(_StepHandle, "Step")


class _Effect(Pending[T]):
    """A step or a child. The class has the defaults, because most calls keep them."""

    undo: Callable[[Any], object] | None = None
    _variables: contextvars.Context | None = None  # of its call, for the undo
    _order = 0  # among the calls with an undo
    call_id: Any = _UNSET  # which the calls of its undo inherit
    is_shielded = False  # whether it was started inside uncancellable()
    is_wanted = True  # whether the task needs its result; not for a loser, such as one of first()
    is_seen = False  # whether a wait has ended with its outcome
    is_told = False  # whether the handler has got that outcome; all() raises only one failure
    _is_cancelled_winner = False  # such a child is a loser, but a return of release 0.6 has not undone it
    is_undone = False
    _stands = False  # whether its undo is dropped


def _entries_of(awaited: list[Pending[Any]]) -> list[str]:
    return [it._entry() for it in awaited]
