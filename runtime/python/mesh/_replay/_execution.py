"""The start and the end of a run."""

from __future__ import annotations

import contextlib
from typing import Callable, ContextManager

from .._core._errors import PermanentFailure, WrongVersion, _Left
from .._core._values import Json
from .._http._interceptors import TaskRun, _Around
from .._stored._entries import _EntryKind
from .._stored._old_releases import _Feature
from ._parking import _cache_history, _Parking
from .calls._endings import _Endings, _HandlerCall
from .flow._flow import _GIVEN_BACK, _Flow
from .flow._scopes import _MAIN_SCOPE, _current_scope
from .host._kept import _Home
from .host._run import _storing


class _AroundRun(_Around):
    """Shows the interceptors the end that a call has decided, whatever the handler has raised since."""

    def __init__(self, flow: _Flow, task: TaskRun, failure_of: Callable[[BaseException], Json]) -> None:
        def note_end(error: BaseException | None) -> None:
            task._note_end(None if run.is_lost else run.end or ({} if error is None else failure_of(error)))

        super().__init__(flow.interceptors.runs, task, on_end=note_end)
        self._run = run = flow.run

    def close(self, error: BaseException | None) -> None:
        end = {} if self._run.is_lost else self._run.end
        if end and "error" in end:
            kind = WrongVersion if end.get("wrongVersion") else PermanentFailure if end.get("permanent") else Exception
            error = self._run.thrown if isinstance(self._run.thrown, Exception) else kind(end["error"])
        elif end is not None:
            error = _Left()
        super().close(error)


class _Execution:
    """Calls a handler once, and turns what it returns or raises into the run's last report."""

    def __init__(self, endings: _Endings, home: _Home | None) -> None:
        self.flow = flow = endings.flow
        self.run = flow.run
        self.history = flow.history
        self._endings = endings
        self._failure = endings.failure
        self._kind = flow.rules.policy if flow.run.has(_Feature.POLICIES) else None
        self._home = home if flow.run.has(_Feature.CACHES) else None

    async def execute(self, handler: _HandlerCall) -> Json | None:
        """Calls the handler, and returns the report of its end; None if the run is lost, or has sent that report."""
        run, home, parking, is_own_end = self.run, self._home, None, False
        if home and self._kind:
            bound = self._kind.keep_alive or home.min_kept
            parking = _Parking(self._endings, home, bound, self._announce_policy)
            self.flow.turns.outlast = parking.outlast
        try:
            await self._begin()
            run.leave(await self._call_handler(handler))
            is_own_end = True
        except _Left:
            pass
        finally:
            if home and parking and not run.is_forked():
                home.kept.note_unwound(run)
        if run.is_forked():
            return None
        run.cancel_async_work()  # of the steps that have lost
        if parking and parking.has_reported:
            self.flow.close()
            return parking.finish()
        return await self._last_report(is_own_end)

    async def _begin(self) -> None:
        flow, run, home = self.flow, self.run, self._home
        _current_scope.set(_MAIN_SCOPE)
        if not self.history.is_loaded:
            raise _Left()
        if home:
            await home.kept.make_way(run, run.id)
            if cancelled := self.history.text(_EntryKind.CANCEL.entry()):
                home.cache.take(cancelled)
                await home.kept.make_way(run, cancelled)
        await flow.values.choices.load()
        flow.names.load()
        self._announce_policy()

    async def _last_report(self, is_own_end: bool) -> Json | None:
        run, unsent, decided = self.run, self.history.unsent, self.run.end
        if not is_own_end and not run.is_lost and run.end and "error" in run.end:
            self.flow.steps.stacks.log(f"an attempt of task '{run.id}' has failed: {run.end['error']}", run.thrown)
        with contextlib.suppress(_Left):
            if run.end is _GIVEN_BACK:
                await unsent.flush()
                run.is_lost = True
            if run.end and not run.is_lost:
                await self._endings.before_report(run.end)
                self._add_last_requests(run.end, is_own_end)
        self.flow.close()
        await unsent.close()
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                await unsent.make_room_for(run.end)
        if run.is_lost:
            await self._endings.after_loss()
            return None
        end, home = run.end or {}, self._home
        requests = unsent.rest(end)
        if end is decided:
            requests += self._endings.last_requests()
        requests = self._endings.with_try_note(requests, end)
        if "waitFor" in end and home and home.cache.wants(self.history.read) and home.stays_known(run):
            requests.append(_cache_history(home, self.history))
        return {**end, "steps": requests}

    def _announce_policy(self) -> None:
        """Tells the mesh the kind's policy if the run can time out, or if the noted one is outdated."""
        kind, noted = self._kind, self.history.text(_EntryKind.POLICY.entry())
        if kind and (noted != kind._policy if noted else kind.timeout or self.run.claimed.get("needsPolicy")):
            self.history.unsent.add_policy(_storing(_EntryKind.POLICY.entry(), kind._policy.encode()))

    async def _call_handler(self, handler: _HandlerCall) -> Json:
        try:
            with self._interceptors():
                try:
                    end: Json = (await self._endings.finish(handler, self.flow.rules.result_place)).get()
                    return end
                except BaseException as error:
                    self.flow.steps.stacks.reveal_frames(error)
                    await self._endings.before_failure(error)
                    if self.flow.interceptors.runs or self.run.end:
                        await self.flow.drain()  # the steps may use what an interceptor has opened
                    raise
        except BaseException as error:
            await self._endings.after_failure(error)  # an interceptor may have made the failure final
            return await self._failure.end_with(error)

    def _interceptors(self) -> ContextManager[None]:
        task = self.flow.task_run
        return _AroundRun(self.flow, task, self._failure.foresee) if task else contextlib.nullcontext()

    def _add_last_requests(self, end: Json, is_own_end: bool) -> None:
        history, timed_out = self.history, self.flow.timed_out
        # If the last call has timed out, the mesh decides whether a signal has come after all.
        is_withdrawn = (is_own_end and "wrongVersion" not in end and self.run.has(_Feature.LATE_SIGNALS) and timed_out
                        and timed_out.lapsed == history.last_call and history.unsent.withdraw(timed_out.lapsed))
        if self._kind and "error" in end and "wrongVersion" not in end:
            self._failure.add_notes(self._kind._policy)
        if "error" in end:
            self.flow.steps.stacks.show(self.run.thrown)
            self._endings.add_to_failure(end)
        history.add_tags()
        history.add_state()
        if not end.keys() & {"error", "waitFor"}:
            self._endings.add_to_success(end)
        if timed_out and is_withdrawn:
            history.unsent.add(_storing(_EntryKind.NOTE.entry(), timed_out.encode()))
        elif "error" in end and (self.run.has_run_step or self._failure.has_undone):
            history.note(self.flow.steps.begun())  # a failed step is no longer open, so a fix may replace it
