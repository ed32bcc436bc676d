"""Lets a program say how a tool runs: as handler code, or as a step with options."""

from __future__ import annotations

import copy
from typing import Any, Callable, TypeVar

import agents

T = TypeVar("T")

_IN_HANDLER = "_mesh_in_handler"
_AS_STEP = "_mesh_as_step"
_STEP_OPTIONS = ("at_most_once", "undo", "retries", "backoff", "timeout", "heartbeat_timeout", "do_not_retry",
                 "final_failure", "repeatable")


def in_handler(tool: T) -> T:
    """Returns a copy of a function tool or a guardrail that runs as handler code, and so again in each replay.

    Its function must be async. It may use current_call().task for steps, children, signals and votes.
    """
    if not (isinstance(tool, agents.FunctionTool) or hasattr(tool, "guardrail_function")):
        raise TypeError(f"{tool!r:.120} is no function tool and no guardrail; put @in_handler above @function_tool")
    return _marked(tool, _IN_HANDLER, True)


def as_step(**options: Any) -> Callable[[agents.FunctionTool], agents.FunctionTool]:
    """Returns a decorator that gives a copy of a function tool options of task.step(). It needs an exact kind."""
    def mark(tool: agents.FunctionTool) -> agents.FunctionTool:
        if not isinstance(tool, agents.FunctionTool):
            raise TypeError(f"{tool!r:.120} is no function tool; put @as_step(...) above @function_tool")
        return _marked(tool, _AS_STEP, options)

    for name in options:
        if name not in _STEP_OPTIONS:
            raise TypeError(f"the step of a tool has no option '{name}'; choose from {', '.join(_STEP_OPTIONS)}")
    return mark


def _marked(tool: T, mark: str, value: object) -> T:
    marked = copy.copy(tool)
    setattr(marked, mark, value)
    if is_in_handler(marked) and hasattr(marked, _AS_STEP):
        raise TypeError(f"{tool!r:.60} has both in_handler and as_step; give the options to the steps inside it")
    return marked


def step_options_of(tool: Any) -> dict[str, Any]:
    return dict(getattr(tool, _AS_STEP, {}))


def is_in_handler(tool: Any) -> bool:
    return hasattr(tool, _IN_HANDLER)
