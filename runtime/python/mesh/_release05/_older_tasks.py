"""The endings of a task that has begun before its kind became exact."""

from __future__ import annotations

from .._codec._packing import _Place
from .._core._errors import WrongVersion, _describe, _is_cancel, _Left, _with_causes
from .._core._values import Json, _field
from .._core._waiting import _Outcome
from .._replay.calls._endings import _HandlerCall
from .._replay.calls._undos import _call_undo, _open_undos, _run_last_undos, _run_undos, _unwind
from ._cleanups import _Cleanups


class _OlderTasks(_Cleanups):
    """Adds undos to the endings of a typed kind. They run from the last call to the first, and leave no marks."""

    _has_begun = False

    async def unwind(self) -> None:
        await _unwind(self.flow, self._drain_and_undo)

    async def _drain_and_undo(self) -> None:
        flow = self.flow
        for wait in flow.turns.open:
            wait.is_unwound = not (wait.scope.is_shielded or wait.is_time_limit)
        await flow.host.perform(flow.drain())
        flow.steps.give_up_all(position=-1)
        await _run_undos(flow, _open_undos(flow)[::-1], _call_undo)

    async def finish(self, handler: _HandlerCall, place: _Place) -> _Outcome:
        flow, run = self.flow, self._run
        try:
            end = await self._own_end(handler, place)
        except BaseException as error:
            if not (run.end and "continueAsNew" in run.end):
                await self.after_failure(error)
                raise
            end, run.end = run.end, None
        await self._undo(is_for_return=not flow.cancels.is_seen)
        flow.check_replayed(None)
        return self._after_undos(end)

    async def _own_end(self, handler: _HandlerCall, place: _Place) -> Json:
        flow, result = self.flow, b""
        try:
            returned = (await handler()).get()
            self._run.check_goes_on()
            result = flow.values.write(returned, place)
            (await flow.await_end(flow.steps.all)).get()
        except Exception as error:
            if not (_is_cancel(error) and flow.cancels.is_seen):
                raise
            (await flow.await_end(flow.steps.all)).get()
        return _field("result", await self._run.upload_aside(place.name, result))

    async def after_failure(self, error: BaseException) -> None:
        """Runs the undos of a task that will not be retried."""
        if self._has_begun or self._is_decided() or isinstance(error, _Left) or not _open_undos(self.flow):
            return
        if (text := self._final_text(error)) is None:
            return
        await self._await_shielded()
        await self._undo(is_for_return=False)
        self.flow.check_replayed(None)
        self._run.thrown = error
        raise self._run.leave({"error": text, "permanent": True})

    def _final_text(self, error: BaseException) -> str | None:
        """The history does not say that the undos follow, so their entries look like those of another version."""
        if self.failure.verdict(error).get("wrongVersion") and not self.failure.is_refused(error):
            return None if any(isinstance(it, WrongVersion) for it in _with_causes(error)) else _describe(error)
        return self.failure.final_text(error)

    async def _undo(self, is_for_return: bool) -> None:
        flow, self._has_begun = self.flow, True
        if _open_undos(flow, is_for_return):
            await flow.drain()
        if due := _open_undos(flow, is_for_return):
            await _run_last_undos(flow, due[::-1], _call_undo)
