"""Replays a file of `mesh export`, as docs/histories.md says."""

from __future__ import annotations

import asyncio
import base64
import contextvars
import copy
import json
import math
import os
from typing import Any, Callable, Iterator, Sequence

from .. import Worker
from .._entries import _EntryKind, _kind_of, _signal_in, _WaitNote
from .._errors import _describe, _Left
from .._handlers import _Handler
from .._large import _reference_in
from .._modes import _finish
from .._old_releases import _Feature
from .._run import _Run
from .._values import Json

_FORMAT = 1
_MAX_NAMED = 1000


def _replay_export(file: str | os.PathLike[str], worker: Worker) -> int:
    """Returns the number of tasks, or raises if any would stop."""
    values: dict[str, bytes] = {}
    named: list[str] = []
    tasks = stopped = 0
    for line in _lines_of(file):
        if "large" in line:
            values[line["large"]] = base64.b64decode(line["base64"])
            continue
        claim = line["claim"]
        handler = worker._handlers.get(claim["kind"])
        why = (_DryRun(worker, claim, values).why_stops(handler, line["begun"], line["signals"]) if handler
               else "its kind has no handler; register one, or export only other kinds")
        values, tasks, stopped = {}, tasks + 1, stopped + bool(why)
        if why and stopped <= _MAX_NAMED:
            named.append(f"\n  task '{claim['id']}' of kind '{claim['kind']}': {why}")
    if stopped:
        more = f"\n  and {stopped - _MAX_NAMED} more" if stopped > _MAX_NAMED else ""
        raise AssertionError(f"{stopped} of {tasks} tasks in '{file}' would stop:{''.join(named)}{more}")
    return tasks


def _lines_of(file: str | os.PathLike[str]) -> Iterator[Json]:
    unreadable = ValueError(f"'{file}' is no whole export that this kit can read;"
                            " write it with 'mesh export' of the kit's release")

    def parse(text: bytes) -> Json:
        try:
            line = json.loads(text)
        except ValueError as error:
            raise unreadable from error
        if not isinstance(line, dict):
            raise unreadable
        return line

    with open(file, "rb") as lines:
        if parse(lines.readline()).get("meshExport") != _FORMAT:
            raise unreadable
        for line in map(parse, lines):
            if not line.keys() & {"large", "claim"}:
                raise unreadable
            yield line


class _DryRun(_Run):
    """One run of an exported task. It stores nothing, and ends before the work of any step."""

    def __init__(self, worker: Worker, claimed: Json, values: dict[str, bytes]) -> None:
        super().__init__(worker.client, claimed, worker._keeper, math.inf)
        self._values = values
        self._awaited: Sequence[str] = ()  # by the handler's latest wait

    def why_stops(self, handler: _Handler, has_begun: bool, signals: list[str]) -> str:
        """Returns why the task would not go on with this handler; empty if it would."""
        if not has_begun:  # the handler may work without steps, so only its payload is read
            handler = copy.copy(handler)
            handler._function, handler.is_async = self._halt_handler, False
        if handler.is_async:
            end = asyncio.run_coroutine_threadsafe(handler.execute(self), self.move_to_loop()).result() or {}
        else:
            end = contextvars.copy_context().run(lambda: _finish(handler.execute(self)) or {})
        self.has_returned = True
        if end.get("error") == _describe(KeyboardInterrupt()):
            raise KeyboardInterrupt
        if "error" in end:
            return str(end["error"]) or "the handler fails"
        awaited = {_signal_in(it) for it in end.get("waitFor", ()) if _kind_of(it) is _EntryKind.SIGNAL}
        return next((f"it waits for the signal '{it}', which the handler no longer awaits at that point; keep that wait"
                     " for older tasks (task.version tells them apart)" for it in signals if it not in awaited), "")

    def _halt(self) -> _Left:
        return self.leave({"waitFor": list(self._awaited)})

    def _halt_handler(self, *_: object) -> None:
        raise self._halt()

    def check_goes_on(self) -> None:
        if self.has_run_step:  # which is set just before the first step starts
            raise self._halt()
        super().check_goes_on()

    async def ask(self, method: str, query: str = "", body: Json | None = None) -> Any:
        if body is None:  # the run asks for the answer to a request that no mesh has got
            raise self._halt()
        for request in body.get("steps", ()):
            if request["name"] == _EntryKind.NOTE.entry():
                self._awaited = _WaitNote.parse(request.get("value", "")).awaited
        return {}

    def upload(self, what: str, data: bytes, despite_loss: bool = False) -> bytes:
        return data

    def download(self, what: str, data: bytes) -> bytes:
        if not (self.has(_Feature.LARGE_VALUES) and (reference := _reference_in(data))):
            return data
        if (value := self._values.get(reference[1].decode())) is None:
            raise self.leave({"error": f"{what} cannot be read: the export lacks this value"})
        return value

    def renew(self, note: str | None = None) -> None:
        """Has no lease to renew."""

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Lets nothing leave by itself."""
