"""Decides the mode of a run, puts that run together, and calls a user's function as its signature asks."""

from __future__ import annotations

import contextlib
import functools
import inspect
from typing import Any, Callable

from .._codec._class_names import _handler_module
from .._codec._hints import _function_in, _hint_of, _signature_of
from .._codec._kinds import Kind
from .._core._errors import _Left
from .._core._values import Json
from .._core._waiting import _Outcome
from .._http._interceptors import _NO_INTERCEPTORS, _Interceptors
from .._release05._cleanup_cancels import _CleanupCancellation
from .._release05._cleanups import _Cleanups
from .._release05._driver import _Driver
from .._release05._guessed_names import _GuessedNames
from .._release05._older_tasks import _OlderTasks
from .._release05._origins import _match_by_resemblance
from .._release05._start_order import _fix_start_order
from .._stored._entries import _EntryKind
from .._stored._entry_values import _FixMark
from .._stored._old_releases import _Feature, _warn_of_ignored_policy, _warn_of_inexact_runs, _warn_of_missing_wait
from ._batches import _BATCH_NOTE, _Batch, _has_result
from ._exact_endings import _ExactEndings
from ._execution import _Execution
from .calls._async_task import AsyncTask
from .calls._checkpoints import _Checkpoints
from .calls._endings import _Endings
from .calls._job import Job, _handler_of_job
from .calls._task import Task
from .flow._cancellation import _ExactCancellation
from .flow._flow import _Flow
from .flow._names import _ExactNames
from .flow._tries import _value_of
from .history._history import _History
from .history._rules import _rules_for
from .host._kept import _Home
from .host._run import _Run, _storing
from .host._run_mode import _RunMode
from .loop._exact_driver import _ExactDriver

_TASK_HINTS = (Task, AsyncTask, "mesh.Task", "mesh.AsyncTask")
_JOB_HINTS = (Job, "mesh.Job")


def _positional(function: Callable[..., Any], follows_wrapped: bool) -> list[inspect.Parameter]:
    with contextlib.suppress(ValueError):  # some built-in functions have no signature
        return [it for it in _signature_of(function, follows_wrapped).parameters.values()
                if it.kind <= it.VAR_POSITIONAL]
    return []


def _check_parameters(kind: Kind[Any, Any], hints: list[Any]) -> None:
    if kind._is_job:
        if any(it in _TASK_HINTS for it in hints[:2]) or any(it in _JOB_HINTS for it in hints[1:2]):
            raise TypeError(f"kind '{kind.name}' is a job, without steps; write def handle(job: mesh.Job, payload)")
    elif any(it in _JOB_HINTS for it in hints[:2]):
        raise TypeError(f"the handler of kind '{kind.name}' takes a mesh.Job; declare that kind with Kind.job()")
    elif kind.exact and any(it in _TASK_HINTS for it in hints[1:2]):
        raise TypeError(f"the handler of kind '{kind.name}' takes its task second; write def handle(task, payload)")


class _Handler:
    """A plain or async function that takes a task, and perhaps its payload."""

    def __init__(self, function: Callable[..., Any], sticky_cancel: bool | None, kind: Kind[Any, Any] | None,
                 interceptors: _Interceptors = _NO_INTERCEPTORS) -> None:
        self.interceptors = interceptors
        self._function = function
        self._module = getattr(_function_in(function), "__module__", "")
        inner, parameters = _positional(function, True), _positional(function, False)
        self.is_async = (inspect.iscoroutinefunction(_function_in(function))
                         or any("AsyncTask" in str(it.annotation) for it in inner[:1]))
        self.serves_exact_kind = bool(kind and kind.exact)
        if self.is_async and not self.serves_exact_kind:
            _fix_start_order()
        # A plain handler without a Kind may have further parameters, which a default or a decorator fills.
        expects_payload = bool(kind) or self.is_async
        if expects_payload and any(it.kind is it.VAR_POSITIONAL for it in parameters):
            parameters = inner
        needed = [it.name for it in parameters[:2] if it.kind is not it.VAR_POSITIONAL
                  and (it.default is it.empty or (expects_payload and it.annotation is not it.empty))]
        self._takes_payload = len(needed) > 1
        if kind:
            _check_parameters(kind, [it.annotation for it in inner])
        if kind and kind._is_job:
            self._function = _handler_of_job(function, kind, self.is_async)
        self._payload = kind.payload if kind else Any
        if self._takes_payload and self._payload is Any:
            self._payload = _hint_of(function, needed[1])
        self.rules = _rules_for(kind, sticky_cancel, self.is_async or self._takes_payload)

    async def execute(self, run: _Run, home: _Home | None = None) -> Json | None:
        """Returns the report of the handler's end; None if none is left. Give each run a context of its own.

        For a plain handler, this never suspends. For an async one, await it on the loop of run.move_to_loop().
        Without a home, each wait ends the run, nothing is cached, and no other task of the key runs.
        """
        _handler_module.set(self._module)
        history = _History(run)
        with contextlib.suppress(_Left):  # the execution reports that end
            await history.load(home.cache if home and run.has(_Feature.CACHES) else None)
        run.mode = self._mode_for(history)
        if history.is_loaded:
            self._follow_fix_mark(history)
            self._warn_of_old_mesh(run)
        endings = self._put_together(history)
        call = self._call_async if self.is_async else self._call_plain
        kind = self.rules.policy
        batch = _Batch(run, self.execute) if home and kind and kind.only_state and run.has(_Feature.BATCHES) else None
        end = await _Execution(endings, home).execute(lambda: call(endings.flow, endings))
        if batch and end and _has_result(end) and (state := endings.key_state.after_result()) is not None:
            end["steps"] += [_BATCH_NOTE, *await batch.requests_after(end, state)]
        return end

    def _mode_for(self, history: _History) -> _RunMode:
        if self.serves_exact_kind:
            return _RunMode.EXACT if history.admits_exact_run() else _RunMode.OLDER_TASK
        return _RunMode.TYPED if self.rules.policy else _RunMode.UNTYPED

    def _follow_fix_mark(self, history: _History) -> None:
        """Decides whether the run waits for a fix, and tells the mesh with the first report."""
        run, kind, entry = history.run, self.rules.policy, _EntryKind.FIX.entry()
        stored = _FixMark.parse(history.text(entry))
        source = "kind" if kind and kind.wait_for_fix and run.mode.is_exact else stored.source
        run.has_fix_mark = bool(source)
        if not (kind and source):
            return
        mark = _FixMark(source, kind._names_retries)
        if mark != stored and run.has(_Feature.FIX_MARKS):
            history.unsent.add_rider(_storing(entry, mark.encode()))
        if run.mode.is_exact:
            run.waits_for_fix, run.counts_attempts = True, mark.is_counted or "ownRetries" in run.claimed

    def _put_together(self, history: _History) -> _Endings:
        """Makes the parts of a run for its mode."""
        run, new_flow = history.run, functools.partial(_Flow, history, self.rules, self._payload, self.interceptors)
        run.acts_as_0_4 &= not run.mode.has_exact_kind  # also in the kit
        if run.mode is _RunMode.EXACT:
            history.meet_exact_mark()
            return _ExactEndings(new_flow(_ExactNames, _ExactCancellation, None))
        flow = new_flow(_GuessedNames, _CleanupCancellation, _match_by_resemblance)
        if run.mode is not _RunMode.OLDER_TASK:
            return _Cleanups(flow)
        if self.is_async:
            _fix_start_order()
        return _OlderTasks(flow)

    def _warn_of_old_mesh(self, run: _Run) -> None:
        if (kind := self.rules.policy) and not run.has(_Feature.POLICIES):
            _warn_of_ignored_policy(kind)
        if kind and kind.exact and not run.has(_Feature.EXACT_RUNS):
            _warn_of_inexact_runs(kind)
        if kind and run.waits_for_fix and not run.has(_Feature.FIX_MARKS):
            _warn_of_missing_wait(kind)

    def _arguments(self, task: Task | AsyncTask) -> tuple[Any, ...]:
        return (task, task.payload) if self._takes_payload else (task,)

    async def _call_plain(self, flow: _Flow, endings: _Endings) -> _Outcome:
        task = Task(flow, endings, _Checkpoints(flow))
        try:
            return _Outcome(_value_of(self._function(*self._arguments(task)), flow.run))
        except StopIteration as error:
            return _Outcome(None, error)

    async def _call_async(self, flow: _Flow, endings: _Endings) -> _Outcome:
        if not flow.run.may_suspend():
            raise flow.run.leave_closed_loop()
        driver = _ExactDriver(flow) if flow.run.mode.is_exact else _Driver(flow)
        flow.call_as_handler = driver.call
        task = AsyncTask(flow, endings, _Checkpoints(flow), driver)
        await task._load_payload(self._takes_payload)
        return await driver.call(lambda: self._function(*self._arguments(task)))
