"""Calls a user's function as its signature asks."""

from __future__ import annotations

import contextlib
import contextvars
import inspect
from typing import Any, Callable

from ._async_task import AsyncTask
from ._awaiting import _Driver
from ._execution import _Execution
from ._flow import _Flow
from ._hints import _function_in, _hint_of
from ._kinds import Kind
from ._rules import _rules_for
from ._run import _Run
from ._task import Task
from ._values import Json


def _positional(function: Callable[..., Any], follows_wrapped: bool) -> list[inspect.Parameter]:
    with contextlib.suppress(ValueError):  # some built-in functions have no signature
        return [it for it in inspect.signature(function, follow_wrapped=follows_wrapped).parameters.values()
                if it.kind <= it.VAR_POSITIONAL]
    return []


class _Handler:
    """A plain or async function that takes a task, and perhaps its payload."""

    def __init__(self, function: Callable[..., Any], sticky_cancel: bool | None, kind: Kind[Any, Any] | None) -> None:
        self._function = function
        inner, parameters = _positional(function, True), _positional(function, False)
        self._is_async = (inspect.iscoroutinefunction(_function_in(function))
                          or any("AsyncTask" in str(it.annotation) for it in inner[:1]))
        # A plain handler without a Kind may have further parameters, which a default or a decorator fills.
        expects_payload = bool(kind) or self._is_async
        if expects_payload and any(it.kind is it.VAR_POSITIONAL for it in parameters):
            parameters = inner
        needed = [it.name for it in parameters[:2] if it.kind is not it.VAR_POSITIONAL
                  and (it.default is it.empty or (expects_payload and it.annotation is not it.empty))]
        self._takes_payload = len(needed) > 1
        self._payload = kind.payload if kind else Any
        if self._takes_payload and self._payload is Any:
            self._payload = _hint_of(function, needed[1])
        self.rules = _rules_for(kind, sticky_cancel, self._is_async or self._takes_payload)

    def execute(self, run: _Run) -> Json | None:
        """Blocks until the handler has ended, and returns the report of that; None if the run is lost."""
        flow = _Flow(run, self.rules, self._payload)
        return contextvars.copy_context().run(_Execution(flow).execute, lambda: self._call(flow))

    def _call(self, flow: _Flow) -> Any:
        driver = _Driver(flow) if self._is_async else None
        task = AsyncTask(flow, driver) if driver else Task(flow)
        args = (task, task.payload) if self._takes_payload else (task,)
        if not driver:
            return self._function(*args)
        _ = task.raw_payload  # a download must not block the event loop
        return driver.call(lambda: self._function(*args))
