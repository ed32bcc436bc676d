"""Signals whose senders wait for a reply."""

from __future__ import annotations

from typing import Any

from ._flow import _Flow
from ._signals import _Signal
from ._typed import _write
from ._values import _MAX_VALUE_BYTES


class Request:
    """A request of Client.ask(), with its `value`."""

    def __init__(self, flow: _Flow, signal: str, value: Any) -> None:
        self.value = value
        self._flow = flow
        self._signal = signal

    def reply(self, value: Any = None) -> None:
        """Sends the one reply, of at most 256 KiB. Call it outside steps, and before continue_as_new()."""
        with self._flow.call() as flow:
            data = flow.run.encode(f"the reply to '{self._signal}'", value, _write, _MAX_VALUE_BYTES)
            flow.reply(self._signal, data)


class _PendingRequest(_Signal):
    _flow: _Flow

    def _read(self, stored: bytes) -> Any:
        return self._flow.wrap_request(Request(self._flow, self._entry(), super()._read(stored)))
