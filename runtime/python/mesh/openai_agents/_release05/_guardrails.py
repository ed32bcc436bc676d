"""Makes a step of each check: a guardrail, or a function that says whether a tool's call needs an approval."""

from __future__ import annotations

import copy
import functools
import inspect
from typing import Any, Callable

import agents

from .._marks import is_in_handler
from ._places import Place, Stored, handler_place, inside
from ._tools import passing_control_flow


async def needs_approval(ask: Callable[..., Any], tool: Any, context: Any, tool_call: Any) -> Any:
    place = handler_place()
    if not (place and place.run and callable(tool.needs_approval)):
        return await ask(tool, context, tool_call)

    async def work(given: Any) -> Stored:
        return {"needs_approval": await ask(tool, given, tool_call)}

    with passing_control_flow():
        call = await place.keyed_call(f"{place.run.part_of(tool_call)}-needs_approval")
        return (await call.observer.step(call, context, tool.needs_approval, work))["needs_approval"]


def durable_run(run: Callable[..., Any]) -> Callable[..., Any]:
    """Wraps the method run() of a class of guardrails."""
    @functools.wraps(run)
    async def durable(guardrail: Any, *args: Any, **keywords: Any) -> Any:
        place = handler_place()
        if not (place and place.run):
            return await run(guardrail, *args, **keywords)
        made = copy.copy(guardrail)
        made.guardrail_function = functools.partial(_check, place, guardrail)
        result = await run(made, *args, **keywords)
        if hasattr(result, "guardrail"):
            result.guardrail = guardrail
        return result

    return durable


async def _check(place: Place, guardrail: Any, first: Any, *others: Any) -> Any:
    """first: the context, or for a tool's guardrail the data that hold the context"""
    is_of_tool = isinstance(guardrail, (agents.ToolInputGuardrail, agents.ToolOutputGuardrail))
    verdict: Callable[..., Any] = agents.ToolGuardrailFunctionOutput if is_of_tool else agents.GuardrailFunctionOutput

    async def ask(given: Any) -> Any:
        answer = function(given, *others)
        return await answer if inspect.isawaitable(answer) else answer

    async def work(context: Any) -> Stored:
        if not is_of_tool:
            return dict(vars(await ask(context)))
        data = copy.copy(first)
        data.context = context
        return dict(vars(await ask(data)))

    name, function = guardrail.get_name(), guardrail.guardrail_function
    name = f"{place.run.part_of(first.context.tool_call)}-{name}" if is_of_tool and place.run else name
    with passing_control_flow():
        # A step for a key would let the model get ahead of a guardrail of the input.
        call = place.call(name) if isinstance(guardrail, agents.InputGuardrail) else await place.keyed_call(name)
        with inside(call):
            if is_in_handler(guardrail):
                return await ask(first)
            return verdict(**await call.observer.step(call, first.context if is_of_tool else first, function, work))
