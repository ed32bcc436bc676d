"""Keeps the context variables of a step from changing what a handler does, because a replay skips that step."""

from __future__ import annotations

import contextvars
from typing import Any, Callable, NamedTuple

from ..._core._values import T


class _Leftover(NamedTuple):
    value: Any
    was_none: bool  # before the first step has set it; or else it had no value


_Leftovers = dict[contextvars.ContextVar[Any], _Leftover]
_left_by_steps: contextvars.ContextVar[_Leftovers] = contextvars.ContextVar("mesh_left")


class _StepVariables:
    """The context of a step that a plain handler with interceptors calls directly.

    The work may leave a variable that had no value or None, so that a library keeps its connection for the
    rest of the run. Every other change ends with the try, also one by an interceptor.
    """

    def __init__(self) -> None:
        self._context = contextvars.copy_context()
        self._changed: list[contextvars.ContextVar[Any]] = []

    def run(self, call: Callable[[], T]) -> T:
        """Calls the interceptors with the work inside them."""
        try:
            return self._context.run(call)
        finally:
            if self._changed:
                self._leave_changes()

    def _leave_changes(self) -> None:
        left, handler = dict(_left_by_steps.get({})), contextvars.copy_context()
        for variable in self._changed:
            is_left = variable in left and left[variable].value is handler.get(variable)
            if variable in self._context and (is_left or handler.get(variable) is None):
                left[variable] = _Leftover(self._context[variable],
                                           left[variable].was_none if is_left else variable in handler)
                variable.set(left[variable].value)
        _left_by_steps.set(left)

    def watch(self, work: Callable[[], T]) -> T:
        """Calls the work, and notes the variables that it sets."""
        before = self._context.copy()
        try:
            return work()
        finally:
            self._changed = [it for it, value in self._context.copy().items() if value is not before.get(it)]


def _context_without_steps() -> contextvars.Context:
    """Returns a copy of the handler's context as a replay has it."""
    left, context = _left_by_steps.get({}), contextvars.Context()
    for variable, value in contextvars.copy_context().items():
        if variable not in left or value is not left[variable].value:
            context.run(variable.set, value)
        elif left[variable].was_none:
            context.run(variable.set, None)
    return context
