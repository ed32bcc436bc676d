"""Makes each call of a tool a step, or else handler code whose control flow passes the SDK."""

from __future__ import annotations

import contextlib
import copy
from typing import Any, Callable, Iterator

import agents

from mesh._core._errors import _as_refusal, _is_refusal, _refusal

from .._marks import is_in_handler, step_options_of
from .._old_failures import ModelFailure, _Cancelled, _OutcomeUnknown, _PermanentFailure, _WrongVersion
from .._outputs import output_in, stored_form
from ._places import Stored, handler_place, inside, is_in_block

has_seam = False  # whether the SDK's loop comes to invoke_tool(). From 0.19 on, the loop passes that function by


# -- control flow. The SDK wraps each exception of a tool in a UserError, unless that exception is one of its own.

def _raise_control_flow(error: BaseException) -> None:
    """Raises unless an exception is a failure that the model may be told of. A wait is no Exception anyway."""
    for kind in (_Cancelled, _WrongVersion, _OutcomeUnknown, _PermanentFailure):
        if isinstance(error, kind):
            raise error
        if isinstance(error, kind.__bases__[0]) and not isinstance(error, ModelFailure):
            raise (_as_refusal(kind(str(error))) if _is_refusal(error) else kind(str(error))) from error
    for member in error.exceptions if type(error).__name__ == "ExceptionGroup" else ():  # type: ignore[attr-defined]
        _raise_control_flow(member)


@contextlib.contextmanager
def passing_control_flow() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        _raise_control_flow(error)
        raise


async def describe_failure(describe: Callable[..., Any], *, error: BaseException, **others: Any) -> Any:
    """Returns the text that tells the model of a tool's failure, and keeps control flow from the model."""
    if is_in_block():
        if not isinstance(error, Exception):  # the end of a run, beside another tool
            raise error
        _raise_control_flow(error)
    return await describe(error=error, **others)


# -- tools

def check_agents(first: Any) -> None:
    """Raises PermanentFailure if an agent, or one in its list of handoffs, has tools that cannot be durable."""
    found, seen = [first], {id(first)}
    for agent in found:  # the list grows
        _check_tools(agent, [])
        check_invocations(agent.tools)
        for it in agent.handoffs:
            if isinstance(it, agents.Agent) and id(it) not in seen:
                seen.add(id(it))
                found.append(it)


def check_invocations(tools: list[Any]) -> None:
    """Raises PermanentFailure for a tool whose function the SDK would call outside a step."""
    for tool in tools:
        if not isinstance(tool, agents.FunctionTool):
            if hasattr(tool, "on_invoke_tool"):
                raise _refusal(f"the tool '{tool.name}' is a {type(tool).__name__}, whose actions a replay"
                               " would repeat; give the kind exact=True, or offer them as function tools")
        elif not (has_seam or tool._is_agent_tool):  # the run of a nested agent has its own check
            raise _refusal(
                f"openai-agents {agents.__version__} would call the tool '{tool.name}' outside a step, and so again in"
                " each replay; give the kind exact=True, or install the version that the extra 'openai-agents'"
                " of this package names")


async def get_all_tools(list_tools: Callable[..., Any], agent: Any, context: Any) -> Any:
    """Checks the tools in each turn, because a hook or a subclass may add some."""
    if not handler_place():
        return await list_tools(agent, context)
    _check_tools(agent, [])  # before the SDK asks an MCP server
    tools = await list_tools(agent, context)
    _check_tools(agent, tools)
    return tools


def _check_tools(agent: Any, tools: list[Any]) -> None:
    if agent.mcp_servers:
        raise _refusal(f"the agent '{agent.name}' has MCP servers, whose tools may differ in a replay;"
                       " give the kind exact=True, call them from function tools, or use a HostedMCPTool")
    for tool in tools:
        if any(getattr(tool, it, None) for it in ("computer", "executor", "editor")):
            raise _refusal(f"the agent '{agent.name}' has a {type(tool).__name__}, whose actions a replay"
                           " would repeat; offer them as function tools, or for a shell or patches give"
                           " the kind exact=True")


async def invoke_tool(invoke: Callable[..., Any], *, function_tool: Any, context: Any, arguments: str) -> Any:
    place = handler_place()
    if not (place and place.run):
        return await invoke(function_tool=function_tool, context=context, arguments=arguments)
    with passing_control_flow():
        if step_options_of(function_tool):
            raise _refusal(f"the tool '{function_tool.name}' has as_step, but its task is not exact;"
                           " give the kind exact=True, and start a new task")
        call = await place.keyed_call(place.run.part_of(context.tool_call))
    needs_object = context.agent.tool_use_behavior != "run_llm_again" or bool(function_tool.tool_output_guardrails)

    async def work(given: Any) -> Stored:
        try:  # the SDK's time-out runs inside the step, which so stores the changes until then
            output = await invoke(function_tool=function_tool, context=given, arguments=arguments)
        except agents.ToolTimeoutError as error:
            return {"timeout": [error.tool_name, error.timeout_seconds]}
        return stored_form(output, context.tool_call, needs_object)

    async def on_invoke(*_: Any) -> Any:
        with passing_control_flow(), inside(call):
            return await function_tool.on_invoke_tool(context, arguments)

    if is_in_handler(function_tool) or function_tool._is_agent_tool:
        made = copy.copy(function_tool)  # only the SDK's time-out sees this copy
        made.on_invoke_tool = on_invoke
        return await invoke(function_tool=made, context=context, arguments=arguments)
    with passing_control_flow():
        stored = await call.observer.step(call, context, function_tool.on_invoke_tool, work)
    if "timeout" in stored:
        raise agents.ToolTimeoutError(*stored["timeout"])
    return output_in(stored, call.name)
