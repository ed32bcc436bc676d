"""Makes each call of a tool or a guardrail a step, or else handler code whose control flow passes the SDK."""

from __future__ import annotations

import contextlib
import copy
import inspect
import json
from typing import Any, Callable, Iterator, TypeVar

import agents
from agents.tool import resolve_function_tool_failure_error_function, set_function_tool_failure_error_function

import mesh

from ._contexts import read_only
from ._places import Place, Stored, handler_place, inside
from ._provider import ModelFailure

T = TypeVar("T")

_IN_HANDLER = "_mesh_in_handler"
_ORIGINAL = "_mesh_original"


def in_handler(tool: T) -> T:
    """Returns a copy of a function tool or a guardrail that runs as handler code, and so again in each replay.

    Its function must be async. It may use current_call().task for steps, children, signals and votes.
    """
    if not (isinstance(tool, agents.FunctionTool) or hasattr(tool, "guardrail_function")):
        raise TypeError(f"{tool!r:.120} is no function tool and no guardrail; put @in_handler above @function_tool")
    marked = copy.copy(tool)
    setattr(marked, _IN_HANDLER, True)
    return marked


def original_of(it: Any) -> Any:
    return getattr(it, _ORIGINAL, it)


def copy_of(it: T) -> T:
    """Returns a copy that knows its original, so that no copy is wrapped twice."""
    made = copy.copy(it)
    setattr(made, _ORIGINAL, it)
    return made


# -- control flow. The SDK wraps each exception of a tool in a UserError, unless that exception is one of its own.

class _Cancelled(mesh.Cancelled, agents.AgentsException):
    pass


class _WrongVersion(mesh.WrongVersion, agents.AgentsException):
    pass


class _PermanentFailure(mesh.PermanentFailure, agents.AgentsException):
    pass


def _raise_control_flow(error: BaseException) -> None:
    """Raises unless an exception is a failure that the model may be told of. A wait is no Exception anyway."""
    for kind in (_Cancelled, _WrongVersion, _PermanentFailure):
        if isinstance(error, kind):
            raise error
        if isinstance(error, kind.__bases__[0]) and not isinstance(error, ModelFailure):
            raise kind(str(error)) from error
    for member in error.exceptions if type(error).__name__ == "ExceptionGroup" else ():  # type: ignore[attr-defined]
        _raise_control_flow(member)


@contextlib.contextmanager
def _passing_control_flow() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        _raise_control_flow(error)
        raise


# -- tools

def durable_tool(tool: Any, agent: agents.Agent[Any]) -> Any:
    """Leaves a tool as it is that the provider runs as a part of the model's call."""
    tool = original_of(tool)
    if not isinstance(tool, agents.FunctionTool):
        if any(getattr(tool, it, None) for it in ("computer", "executor", "editor")):
            raise mesh.PermanentFailure(f"the agent '{agent.name}' has a {type(tool).__name__}, whose actions a replay"
                                        " would repeat; offer them as function tools")
        return tool
    made = copy_of(tool)
    _keep_control_flow_from_model(made)
    invoke = made.on_invoke_tool
    is_handler_code = hasattr(tool, _IN_HANDLER) or tool._is_agent_tool
    keeps_object = agent.tool_use_behavior != "run_llm_again" or bool(tool.tool_output_guardrails)

    async def on_invoke(context: Any, arguments: str) -> Any:
        place = handler_place()
        if not (place and place.run):
            return await invoke(context, arguments)
        call = place.call(place.run.part_of(context.tool_call))

        async def work() -> Stored:
            with read_only(context, call.name) as given:
                output = await invoke(given, arguments)
            return {"output": output if keeps_object or _is_json(output) else _as_model_sees(output, context.tool_call)}

        with _passing_control_flow(), inside(call):
            return await invoke(context, arguments) if is_handler_code else (await call.step(work))["output"]

    made.on_invoke_tool = on_invoke
    made.tool_input_guardrails = durable_guardrails(tool.tool_input_guardrails)
    made.tool_output_guardrails = durable_guardrails(tool.tool_output_guardrails)
    return made


def _keep_control_flow_from_model(tool: agents.FunctionTool) -> None:
    describe = resolve_function_tool_failure_error_function(tool)

    def describe_failure(context: Any, error: Exception) -> Any:
        _raise_control_flow(error)
        if cancel := getattr(error, "cancelled_error", None):  # the end of a run, beside another tool
            raise cancel
        return describe(context, error) if describe else None

    set_function_tool_failure_error_function(tool, describe_failure)


def _is_json(output: Any) -> bool:
    try:
        return repr(json.loads(json.dumps(output, allow_nan=False))) == repr(output)
    except (TypeError, ValueError):
        return False


def _as_model_sees(output: Any, call: Any) -> Any:
    """Returns a text, or the parts of a result with images or files, in the form that a tool may return."""
    seen: Any = agents.ItemHelpers.tool_call_output_item(call, output)["output"]
    return seen if isinstance(seen, str) else [{**it, "type": it["type"].removeprefix("input_")} for it in seen]


# -- guardrails

def durable_guardrails(guardrails: list[Any] | None) -> list[Any]:
    return [_durable_guardrail(original_of(it)) for it in guardrails or ()]


def _durable_guardrail(guardrail: Any) -> Any:
    is_of_tool = isinstance(guardrail, (agents.ToolInputGuardrail, agents.ToolOutputGuardrail))
    verdict: Callable[..., Any] = agents.ToolGuardrailFunctionOutput if is_of_tool else agents.GuardrailFunctionOutput

    async def ask(first: Any, *others: Any) -> Any:
        answer = guardrail.guardrail_function(first, *others)
        return await answer if inspect.isawaitable(answer) else answer

    async def in_step(call: Place, first: Any, *others: Any) -> Stored:
        with read_only(first.context if is_of_tool else first, call.name) as context:
            if is_of_tool:
                first = copy.copy(first)
                first.context = context
            return dict(vars(await ask(first if is_of_tool else context, *others)))

    async def check(first: Any, *others: Any) -> Any:
        place = handler_place()
        if not (place and place.run):
            return await ask(first, *others)
        call = place.call(f"{place.run.part_of(first.context.tool_call)}-{made.name}" if is_of_tool else made.name)
        with _passing_control_flow(), inside(call):
            if hasattr(guardrail, _IN_HANDLER):
                return await ask(first, *others)
            return verdict(**await call.step(lambda: in_step(call, first, *others)))

    made = copy_of(guardrail)
    made.name, made.guardrail_function = guardrail.get_name(), check
    return made
