"""Runs a handler on a history, without a mesh and without the work of any step."""

from __future__ import annotations

import asyncio
import contextvars
import math
from typing import Any, Callable

from .._core._errors import _describe, _Left
from .._core._modes import _finish
from .._core._values import Json
from .._http._large import _reference_in
from .._http._transport import _Transport
from .._replay._handlers import _Handler
from .._replay.host._leases import _LeaseKeeper
from .._replay.host._run import _Run
from .._stored._old_releases import _Feature


class _DryRun(_Run):
    """A run that stores nothing, and halts before the work of any step.

    load: returns the value behind a reference, or None
    """

    IS_DRY = True

    def __init__(self, client: _Transport, claimed: Json, keeper: _LeaseKeeper,
                 load: Callable[[bytes], bytes | None]) -> None:
        super().__init__(client, claimed, keeper, math.inf)
        self._load = load

    def execute(self, handler: _Handler) -> Json:
        """Blocks until the run has ended."""
        if handler.is_async:
            end = asyncio.run_coroutine_threadsafe(handler.execute(self), self.move_to_loop()).result() or {}
        else:
            end = contextvars.copy_context().run(lambda: _finish(handler.execute(self)) or {})
        self.has_returned = True
        if end.get("error") == _describe(KeyboardInterrupt()):
            raise KeyboardInterrupt
        return end

    def _halt(self) -> _Left:
        return self.leave({"waitFor": []})

    def _lack(self, what: str) -> _Left:
        return self._halt()

    def _take_note(self, report: Json) -> None:
        """Learns of a report, which no mesh gets."""

    def check_goes_on(self) -> None:
        if self.has_run_step:  # which is set just before the first step starts
            raise self._halt()
        super().check_goes_on()

    async def ask(self, method: str, query: str = "", body: Json | None = None) -> Any:
        if body is None:  # the run asks for the answer to a request that no mesh has got
            raise self._halt()
        self._take_note(body)
        return {}

    def upload(self, what: str, data: bytes, despite_loss: bool = False) -> bytes:
        return data

    def download(self, what: str, data: bytes) -> bytes:
        if not (self.has(_Feature.LARGE_VALUES) and _reference_in(data)):
            return data
        if (value := self._load(data)) is None:
            raise self._lack(what)
        return value

    def renew(self, note: str | None = None) -> None:
        """Has no lease to renew."""

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Lets nothing leave by itself."""
