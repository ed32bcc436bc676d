"""Makes each call of a tool a step, or else handler code."""

from __future__ import annotations

import copy
import functools
import types
from typing import Any, Callable

import agents

import mesh

from ..._core._errors import _as_refusal, _refusal
from .._calls import Stored
from .._marks import is_in_handler, step_options_of
from .._outputs import output_in, stored_form
from ._control import handled_failures
from ._guardrails import GuardrailView
from ._places import Place, awaited, call_in_step, current_place, handler_place
from ._views import View, original_of

_EDITS = ("create_file", "update_file", "delete_file")


class ToolFailed(mesh.PermanentFailure):
    """The failure of a tool's step that the model is told of. Histories have this name."""

    told: Stored


def is_handler_code(tool: agents.FunctionTool) -> bool:
    """The only public sign of Agent.as_tool() is its default schema, so one with `parameters` needs in_handler."""
    is_agent = tool.params_json_schema.get("title") == "AgentAsToolInput"
    return is_in_handler(tool) or (is_agent and not step_options_of(tool))


def check_tool(tool: Any) -> None:
    """Raises PermanentFailure if a tool cannot work here."""
    if not (place := current_place.get()):
        return
    if not handler_place():
        if is_in_handler(tool) or step_options_of(tool) or getattr(tool, "needs_approval", False):
            raise _refusal(
                f"the tool '{tool.name}' has in_handler, as_step or needs_approval, but its agent runs inside a step of"
                f" '{place.name}'; run that agent in handler code, as with in_handler(agent.as_tool(...))")
    elif isinstance(tool, agents.ComputerTool):
        raise _refusal(f"the run '{place.name}' has a ComputerTool, whose screen no replay can restore;"
                       " run its agent inside a step or a function tool")


def view_of_tool(tool: Any) -> Any:
    """Returns one view for each tool in a block. Leaves a hosted tool as it is."""
    if not any(getattr(tool, it, None) for it in ("on_invoke_tool", "executor", "editor")):
        return tool
    view, place = (_FunctionView if isinstance(tool, agents.FunctionTool) else _LocalView).of(tool), current_place.get()
    return place.block.views.setdefault(id(original_of(tool)), view) if place else view


class _LocalView(View):
    """A tool that works in this process: a shell, an editor for patches, or a CustomTool."""

    def __getattr__(self, name: str) -> Any:
        tool, member = self.mesh_original, super().__getattr__(name)
        if isinstance(member, agents.Agent) and (place := current_place.get()):
            return place.block.view_of_agent(member)  # RunState.from_json() looks for the agent behind a tool
        if name == "editor":
            return types.SimpleNamespace(**{
                it: functools.partial(call_in_step, it, getattr(member, it)) for it in _EDITS})
        if name in ("executor", "on_invoke_tool", "needs_approval") and callable(member):
            return functools.partial(call_in_step, f"{tool.name}-{name}", member)
        return member


class _FunctionView(_LocalView):
    timeout_seconds = None  # _invoke() applies it, so that the time without a worker does not count for a step

    @property
    def tool_input_guardrails(self) -> Any:
        return GuardrailView.of_each(self.mesh_original.tool_input_guardrails)

    @property
    def tool_output_guardrails(self) -> Any:
        return GuardrailView.of_each(self.mesh_original.tool_output_guardrails)

    async def on_invoke_tool(self, context: Any, arguments: str) -> Any:
        tool, place = self.mesh_original, handler_place()
        context.agent = original_of(context.agent)
        if not place:
            return (await _invoke(tool, context, arguments))[0]
        call = place.part(place.run.part_of(context.tool_call))
        if not is_handler_code(tool):
            return await _step(call, tool, context, arguments)
        with call.entered(await call.key_for_handler()):
            return (await _invoke(tool, context, arguments))[0]


async def _invoke(tool: agents.FunctionTool, context: Any, arguments: str) -> tuple[Any, BaseException | None]:
    """Returns the output, and the exception if that output is only its text for the model."""
    def time_out(context: Any, error: Any) -> Any:
        failures.append(error)  # the SDK reports no time-out to the span
        return describe(context, error) if describe else str(error)

    describe = tool.timeout_error_function
    if tool.timeout_seconds is not None:
        tool = copy.copy(tool)
        tool.timeout_error_function = time_out
    with handled_failures() as failures:
        output = await agents.tool.invoke_function_tool(function_tool=tool, context=context, arguments=str(arguments))
    return output, failures[-1] if failures else None


async def _step(call: Place, tool: agents.FunctionTool, context: Any, arguments: str) -> Any:
    options = step_options_of(tool)
    listed = options.pop("do_not_retry", None) or ()
    listed = (listed,) if isinstance(listed, type) else tuple(listed)
    final = (mesh.OutcomeUnknown, agents.ToolTimeoutError, *listed)
    if undo := options.get("undo"):
        options["undo"] = functools.partial(_undo, call.part("undo"), undo)
    needs_object = bool(undo or tool.tool_output_guardrails or context.agent.tool_use_behavior != "run_llm_again")

    async def work() -> Stored:
        own = copy.copy(context)  # the SDK leaves notes in it, which a replay would lack
        try:
            output, failure = await _invoke(tool, own, arguments)
        except agents.ToolTimeoutError as error:
            if not (isinstance(error, listed) or options.get("final_failure") or options.get("retries") is not None):
                _as_refusal(error)  # only this adapter calls it final
            raise
        if not failure:
            return stored_form(output, context.tool_call, needs_object)
        if options.get("retries") and call.block.task.try_number() <= options["retries"]:
            if not isinstance(failure, (agents.ModelBehaviorError, *final)):
                raise failure
        failed = ToolFailed(f"{type(failure).__name__}: {output!s:.200}")
        failed.told = stored_form(output, context.tool_call, needs_object)
        raise failed

    try:
        stored = await call.step(work, do_not_retry=final, **options)
    except ToolFailed as failed:
        stored = failed.told
    return output_in(stored, call.name)


async def _undo(call: Place, undo: Callable[[mesh.Undone[Any]], object], was: mesh.Undone[Stored]) -> None:
    with call.entered(was.key):
        await awaited(undo(mesh.Undone(was.key, was.has_result, was.result and was.result["output"])))
