"""The calls that a handler makes on a child that it has started."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from ..._codec._kinds import Signal
from ..._codec._packing import _Place
from ..._core._errors import _flat_name
from ..._core._values import T
from ..._stored._entries import _EntryKind
from ..flow._flow import _Flow
from ..flow._pending import Pending, _Effect, _published


class _ChildHandle(_Effect[T]):
    """A child as its parent sees it. Only an exact kind may signal or cancel it."""

    __module__ = _flat_name(__name__)
    _flow: _Flow

    def id(self) -> str:
        """Returns the id of the child's task."""
        return self._flow.block(self._flow.id_of_child, self._name)

    def signal(self, name: Signal[Any] | str, value: Any = None) -> None:
        """Queues a signal for the child, once and in order. The signal leaves with the next step or wait."""
        self._flow.block(self._signal, name, value)

    def cancel(self) -> None:
        """Cancels the child, also a detached one. get() then tells how the child has really ended."""
        with self._flow.call():
            self._stop()

    async def _signal(self, signal: Signal[Any] | str, value: Any) -> None:
        flow = self._flow
        self._require_exact_run("signal")
        name, hint = (signal.name, signal.value) if isinstance(signal, Signal) else (flow.names.checked(signal), Any)
        entry = flow.names.next(_EntryKind.SEND, self._name + ":" + name)
        await flow.settle_before(entry)
        if flow.must_store(entry):
            place = _Place(f"the signal '{name}' for '{self._name}'", hint)
            data = await flow.host.perform(flow.run.upload_aside(place.name, flow.values.write(value, place)))
            flow.history.store(entry, data)

    async def _cancel(self) -> None:
        await self._flow.settle_before(_EntryKind.STOP.entry(self._name))
        self._stop()

    def _stop(self) -> None:
        self._require_exact_run("cancel")
        self._flow.store_stop(self)
        self.is_wanted = False

    def _require_exact_run(self, call: str) -> None:
        self._flow.run.require_exact_run(f"the {call} of '{self._name}'", f"let such tasks use task.{call}_task()")


if TYPE_CHECKING:
    Child = Pending
else:
    Child = _published(_ChildHandle, "Child")
