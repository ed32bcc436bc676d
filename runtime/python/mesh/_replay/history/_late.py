"""Hands the results of uncancellable steps to the clean-up of a stopped task."""

from __future__ import annotations

import threading
from typing import Iterable

from ..._codec._additions import _ADDITIONS_STEP
from ..._core._errors import MeshError, _log
from ..._http._routes import _path
from ..._stored._entries import _EntryKind
from ..host._run import _Request, _Run, _storing


class _LateResults:
    """The results from inside uncancellable() that the mesh has not confirmed. Thread-safe.

    A lost run sends them before it is given back, so that the clean-up does not repeat their steps.
    """

    PATIENCE = 20  # a clean-up waits 30 s for the run

    def __init__(self, run: _Run) -> None:
        self._run = run
        self._unconfirmed: dict[str, list[_Request]] = {}  # by step
        self._sending = threading.Lock()

    def add(self, step: str, value: bytes, needs_additions: bool) -> None:
        entries = [(_ADDITIONS_STEP, b"true"), (step, value)] if needs_additions else [(step, value)]
        self._unconfirmed[step] = [_storing(_EntryKind.LATE.entry(name), it) for name, it in entries]

    def confirm(self, requests: Iterable[_Request]) -> None:
        for request in requests if self._unconfirmed else ():
            self._unconfirmed.pop(request.entry, None)

    def is_pending(self) -> bool:
        return bool(self._unconfirmed)

    async def send_if_lost(self) -> None:
        """Suspends only on the loop of an async run."""
        if self._run.is_lost and self._unconfirmed and not self._run.is_forked():
            await self._run.aside(self._send)

    def _send(self) -> None:
        run = self._run
        with self._sending:
            for step, results in self._unconfirmed.copy().items():
                # Without the last request, the report would let the clean-up begin.
                requests = [*([run.begun] if run.has_unknown_step() else []), *results,
                            _storing(_EntryKind.WORKING.entry())]
                body = {"token": run.token, "steps": [it.body for it in requests]}
                try:
                    run.client.request("POST", _path(run.id, "steps"), body, timeout=5, patience=self.PATIENCE)
                except MeshError as error:
                    if error.status not in (404, 409, 410):
                        _log.warning("the late result of step '%s' of task '%s' is lost: %s", step, run.id, error)
                self._unconfirmed.pop(step, None)
