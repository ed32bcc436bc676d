"""The start and the end of a run."""

from __future__ import annotations

import contextlib
from typing import Any, Awaitable, Callable, ContextManager

from .._codec._packing import _Place
from .._core._errors import (
    PermanentFailure,
    WrongVersion,
    _describe,
    _is_cancel,
    _Left,
    _members_of,
    _text_of,
    _with_causes,
)
from .._core._values import Json, _field
from .._core._waiting import _Outcome
from .._http._interceptors import TaskRun, _Around
from .._http._transport import OutcomeUnknown
from .._stored._entries import _EntryKind, _kind_of, _starts_pause
from .._stored._failures import _freeze
from .._stored._old_releases import _Feature, _warn_of_ignored_policy
from ._parking import _cache_history, _Parking
from .flow._flow import _Flow
from .flow._tries import _Step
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
            error = kind(end["error"])
        elif end is not None:
            error = _Left()
        super().close(error)


class _Execution:
    """Calls a handler once, and turns what it returns or raises into the run's last report."""

    MAX_FAILURE_BYTES = 8 * 1024

    def __init__(self, flow: _Flow, home: _Home | None) -> None:
        self.flow = flow
        self.run = flow.run
        self.history = flow.history
        self._has_undone = False
        self._kind = flow.rules.policy if flow.run.has(_Feature.POLICIES) else None
        self._thrown: BaseException | None = None
        self._home = home if flow.run.has(_Feature.CACHES) else None

    async def execute(self, handler: Callable[[], Awaitable[_Outcome]]) -> Json | None:
        """Calls the handler, and returns the report of its end; None if the run is lost, or has sent that report."""
        run, home, parking, is_own_end = self.run, self._home, None, False
        if home and self._kind and self._kind.keep_alive:
            parking = _Parking(self.flow, home, self._kind.keep_alive, self._announce_policy)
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
        flow.cancels.shields = 0
        await self.history.load(home.cache if home else None)
        if home:
            await home.kept.make_way(run, run.id)
            if cancelled := self.history.text(_EntryKind.CANCEL.entry()):
                home.cache.take(cancelled)
                await home.kept.make_way(run, cancelled)
        await flow.values.choices.load()
        flow.names.load()
        self._announce_policy()
        if flow.rules.policy and not run.has(_Feature.POLICIES):
            _warn_of_ignored_policy(flow.rules.policy)

    async def _last_report(self, is_own_end: bool) -> Json | None:
        run, unsent = self.run, self.history.unsent
        if not is_own_end and not run.is_lost and run.end and "error" in run.end:
            self.flow.steps.stacks.log(f"an attempt of task '{run.id}' has failed: {run.end['error']}", None)
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                if unsent.late.is_pending():  # a refused end would let the clean-up begin without these results
                    await unsent.send_ahead()
                self._add_last_requests(run.end, is_own_end)
        self.flow.close()
        await unsent.close()
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                await unsent.make_room_for(run.end)
        if run.is_lost:
            await unsent.late.send_if_lost()
            return None
        end, home = run.end or {}, self._home
        requests = unsent.rest(end)
        if "waitFor" in end and home and home.cache.wants(self.history.read) and home.stays_known(run):
            requests.append(_cache_history(home, self.history))
        return {**end, "steps": requests}

    def _announce_policy(self) -> None:
        """Tells the mesh the kind's time-out, or that the kind no longer has the noted one."""
        kind, noted = self._kind, self.history.text(_EntryKind.POLICY.entry())
        if kind and (noted != kind._policy if noted else kind.timeout):
            self.history.unsent.add_policy(_storing(_EntryKind.POLICY.entry(), kind._policy.encode()))

    def _note_failure(self, policy: str) -> None:
        """Adds the kind's retries to a failure, and for a child its exception."""
        run, unsent = self.run, self.history.unsent
        unsent.add(_storing(_EntryKind.POLICY.entry(), policy.encode()))
        if isinstance(self._thrown, Exception) and (":" in run.id or self.history.key_state() is not None):
            for keeps_library_objects in (self.flow.values.has_additions, False):
                note = b"%d %s" % (run.token, _freeze(self._thrown, False, keeps_library_objects))
                if len(note) <= self.MAX_FAILURE_BYTES:
                    unsent.add(_storing(_EntryKind.LAST_FAILURE.entry(), note))
                    return

    async def _call_handler(self, handler: Callable[[], Awaitable[_Outcome]]) -> Json:
        place = _Place("the result", self.flow.rules.policy.result if self.flow.rules.policy else Any)
        try:
            with self._interceptors():
                try:
                    try:
                        result = self.flow.values.checked((await handler()).get(), place)
                    except Exception as error:
                        if not _is_cancel(error) or not self.history.is_cleanup:
                            raise
                        result = b""
                    (await self.flow.await_end()).get()
                    self.flow.check_replayed(None)
                    return _field("result", await self.run.upload_aside("the result", result))
                except BaseException:
                    if self.flow.interceptors.runs or self.run.end:
                        await self.flow.drain()  # the steps may use what an interceptor has opened
                    raise
        except BaseException as error:
            self._keep_final_failures()
            self.run.check_goes_on()
            chain = _with_causes(error)
            failed = self._steps_behind(chain)
            self.flow.steps.stacks.log(f"task '{self.run.id}' has failed", error, failed[0].name if failed else "")
            if self.run.is_forked():
                raise _Left() from error
            await self.flow.drain()
            self.run.check_goes_on()
            end, self._thrown = self._failed(error, failed, self._undo), error
            may_keep = self.run.has(_Feature.KEPT_FAILURES) and not (end.get("permanent") or end.get("wrongVersion"))
            self.flow.steps.drop_unseen_failures(lambda failure: may_keep and all(it is not failure for it in chain))
            self.run.check_goes_on()
            if end.get("permanent") and self._must_block_key(chain):
                end["permanent"] = False
                self.history.unsent.add(_storing(_EntryKind.LAST_ATTEMPT.entry()))
            elif not (end.get("permanent") or end.get("wrongVersion")):
                if self._is_dead_end(chain) and self.run.has(_Feature.LAST_ATTEMPTS) and not self.run.acts_as_0_4:
                    self.history.unsent.add(_storing(_EntryKind.LAST_ATTEMPT.entry()))
                else:
                    self._warn_of_repeats(failed)
            return end

    def _keep_final_failures(self) -> None:
        """Keeps permanent failures of steps as after an exception of the handler, if a call has failed the attempt."""
        run, end = self.run, self.run.end or {}
        is_retried = "error" in end and not (run.is_lost or end.get("permanent") or end.get("wrongVersion"))
        if is_retried and run.has_run_step and run.has(_Feature.KEPT_FAILURES):
            self.flow.steps.keep_final_failures()

    def _interceptors(self) -> ContextManager[None]:
        task = self.flow.task_run
        return _AroundRun(self.flow, task, self._foreseen_failure) if task else contextlib.nullcontext()

    def _foreseen_failure(self, error: BaseException) -> Json:
        """Returns the report to which an exception will lead, and changes nothing."""
        chain = _with_causes(error)
        end = self._failed(error, self._steps_behind(chain), self._undoable)
        return {**end, "permanent": False} if self._must_block_key(chain) else end

    def _steps_behind(self, chain: list[BaseException]) -> list[_Step]:
        """Returns the steps whose failures are among some exceptions."""
        stored = self.flow.failures.stored
        return [step for step in self.flow.steps.all
                if any(it is stored.get(step.name) or (step.failure and it is step.failure.error) for it in chain)]

    def _must_block_key(self, chain: list[BaseException]) -> bool:
        """Returns whether the state of the task's key may lack an effect. A permanent failure would pass the key on."""
        return (self.run.has(_Feature.UNKNOWN_OUTCOMES) and bool(self.run.claimed.get("serialKey"))
                and any(isinstance(it, OutcomeUnknown) for it in chain)
                and (not self.run.acts_as_0_4 or any(it.is_at_most_once for it in self.flow.steps.all)))

    def _is_dead_end(self, chain: list[BaseException]) -> bool:
        """Returns whether each retry would only meet the same failed child."""
        return any(map(self.flow.failures.is_of_child, chain)) and not self.flow.knows_attempt

    def _warn_of_repeats(self, failed: list[_Step]) -> None:
        policy = self.flow.rules.policy
        may_retry = policy.retries > 0 if policy else _EntryKind.STACK.entry() in self.history
        for step in failed if may_retry else ():
            if step.names_no_retries:
                self.flow.values.warn(f"step '{step.name}' has 0 retries, but each retry of its task runs it again;"
                                      " give it final_failure=True or at_most_once=True")

    def _failed(self, error: BaseException, failed: list[_Step], undo: Callable[[list[str]], object]) -> Json:
        chain = _with_causes(error)
        again = [name for name, stored in self.flow.failures.stored.items() if any(it is stored for it in chain)]
        if again and not self.history.is_replayed():  # other code has caught this failure, and gone on
            return {"error": self.history.left_out("fails"), "wrongVersion": True}
        error = next((it for it in _members_of(error) if isinstance(it, (WrongVersion, PermanentFailure))), error)
        if isinstance(error, WrongVersion) or any(it is self.flow.unhandled for it in chain):
            return {"error": _text_of(error), "wrongVersion": True}
        if isinstance(error, PermanentFailure):
            return {"error": _text_of(error), "permanent": True}
        if any(it.is_final for it in failed):
            return {"error": _describe(error), "permanent": True}
        return {"error": _describe(error), "permanent": bool(again) and not undo(again)}

    def _undoable(self, names: list[str]) -> tuple[str, list[str]] | None:
        """Returns the first of some failed steps and the entries since, if the handler has done nothing but pause."""
        history = self.history
        step = min(names, key=lambda it: history.position(_EntryKind.FAILED.entry(it)))
        failed_at = history.position(_EntryKind.FAILED.entry(step))
        since = [name for name, entry in history.entries.items()
                 if entry.position >= failed_at and _kind_of(name).is_by_handler and not _starts_pause(name)]
        has_only_failed = all(_EntryKind.FAILED.wraps(it, _EntryKind.STEP) for it in since)
        may_undo = self.run.has(_Feature.UNDO) and not self.flow.signals.marks and has_only_failed
        return (step, since) if may_undo else None

    def _undo(self, names: list[str]) -> bool:
        """Removes stored failures that end the attempt, where that is possible."""
        history = self.history
        if undoable := self._undoable(names):
            step, since = undoable
            for name in since:
                del history.entries[name]
            history.unsent.add(_storing(_EntryKind.UNDO.entry(), step.encode()))
            history.awaited, self._has_undone = [step], True
        return self._has_undone

    def _add_last_requests(self, end: Json, is_own_end: bool) -> None:
        history, timed_out = self.history, self.flow.timed_out
        # If the last call has timed out, the mesh decides whether a signal has come after all.
        is_withdrawn = (is_own_end and "wrongVersion" not in end and self.run.has(_Feature.LATE_SIGNALS) and timed_out
                        and timed_out.lapsed == history.last_call and history.unsent.withdraw(timed_out.lapsed))
        if self._kind and "error" in end and "wrongVersion" not in end:
            self._note_failure(self._kind._policy)
        if "error" in end:
            self.flow.steps.stacks.show(self._thrown)
        history.add_tags()
        history.add_state()
        if not end.keys() & {"error", "waitFor"}:
            self.flow.key_state.add_requests()
        if timed_out and is_withdrawn:
            history.unsent.add(_storing(_EntryKind.NOTE.entry(), timed_out.encode()))
        elif "error" in end and (self.run.has_run_step or self._has_undone):
            history.note(self.flow.steps.begun())  # a failed step is no longer open, so a fix may replace it
