"""Signals whose senders wait for a reply."""

from __future__ import annotations

from typing import Any

from ..._codec._packing import _Place
from ..._core._errors import _flat_name, _text_of
from ..._core._values import _MAX_VALUE_BYTES
from ..._stored._entries import _EntryKind
from ..._stored._old_releases import _Feature
from ..flow._flow import _Flow
from ..flow._signals import _Signal


class Request:
    """A request of Client.ask(), with its `value` and the `headers` of its sender."""

    __module__ = _flat_name(__name__)

    def __init__(self, flow: _Flow, signal: str, value: Any, reply: Any = Any) -> None:
        if isinstance(flow, str):
            raise TypeError(f'mesh.Request is what a handler gets; declare a request as mesh.Signal("{flow}", VALUE,'
                            " reply=REPLY)")
        self.value = value
        self._reply = reply
        self._flow = flow
        self._signal = signal

    @property
    def headers(self) -> dict[str, str]:
        return self._flow.signals.headers_of(self._signal)

    def reply(self, value: Any = None) -> None:
        """Sends the one reply, of at most 256 KiB. Call it outside steps, and before continue_as_new()."""
        self._flow.block(self._send, value)

    def reject(self, reason: str) -> None:
        """Answers in place of reply(), so that the sender gets mesh.Rejected. It needs an exact kind."""
        self._flow.block(self._reject, reason)

    async def _reject(self, reason: str) -> None:
        flow = self._flow
        flow.run.require_exact_run(f"reject() for '{self._signal}'")
        if not isinstance(reason, str):
            raise flow.run.refuse(f"the handler rejects '{self._signal}' with {reason!r:.120}; give the reason as text")
        await _store_answer(flow, _EntryKind.REJECTED, self._signal, _text_of(reason).encode(errors="replace"))

    async def _send(self, value: Any) -> None:
        flow, place = self._flow, _Place(f"the reply to '{self._signal}'", self._reply, _MAX_VALUE_BYTES)
        is_sent = _EntryKind.REPLY.entry(self._signal) in flow.history
        await _store_answer(flow, _EntryKind.REPLY, self._signal, b"" if is_sent else flow.values.write(value, place))


class _PendingRequest(_Signal):
    _flow: _Flow

    def _read(self, stored: bytes) -> Any:
        return self._flow.wrap_request(Request(self._flow, self._entry(), super()._read(stored), self._reply))


async def _store_answer(flow: _Flow, kind: _EntryKind, signal: str, data: bytes) -> None:
    entry = kind.entry(signal)
    flow.run.require(_Feature.NOTES, f"the handler replies to '{signal}'")
    if any(it.entry(signal) in flow.names.used for it in (_EntryKind.REPLY, _EntryKind.REJECTED)):
        raise flow.run.refuse(f"the handler replies to '{signal}' twice; reply once to each request")
    # A listener has acted on its request, so no cancel keeps the answer back.
    is_in_listener = bool(flow.mailbox.running) and flow.scope.heard == flow.mailbox.running
    is_shielded = is_in_listener and flow.run.has(_Feature.LISTENER_SCOPES)
    if not is_shielded:
        await flow.settle_before(entry)
    flow.cancels.replay(entry, flow.scope)
    flow.history.meet(entry)
    is_new = entry not in flow.history
    if is_new:
        (flow.cross_border if is_shielded else flow.begin_new)(entry)
        flow.history.add_state()  # the caller may read it right after the reply
        flow.history.store(entry, data)
    flow.names.used.add(entry)
    if is_new:
        await flow.host.perform(flow.history.flush())
