"""Shows the SDK an agent whose parts are views, and shows hooks the program's own objects."""

from __future__ import annotations

import weakref
from typing import Any

import agents

from ..._core._errors import _refusal
from ._guardrails import GuardrailView
from ._models import ModelView
from ._places import current_place, handler_place
from ._services import ServerView
from ._tools import check_tool, view_of_tool
from ._views import View, original_of


class AgentView(View):
    @classmethod
    def of(cls, value: Any) -> Any:
        """Returns one view for each agent in a block, because the SDK tells agents apart by their identity."""
        view, place = super().of(value), current_place.get()
        return place.block.views.setdefault(id(original_of(value)), view) if place else view

    @property
    def model(self) -> Any:
        return ModelView.of(self.mesh_original.model)

    @property
    def tools(self) -> list[Any]:
        return [view_of_tool(it) for it in self.mesh_original.tools]

    @property
    def hooks(self) -> Any:
        return HooksView.of(self.mesh_original.hooks)

    @property
    def handoffs(self) -> list[Any]:
        return [_HandoffView.of(it) if isinstance(it, agents.Handoff) else AgentView.of(it)
                for it in self.mesh_original.handoffs]

    @property
    def input_guardrails(self) -> Any:
        return GuardrailView.of_each(self.mesh_original.input_guardrails)

    @property
    def output_guardrails(self) -> Any:
        return GuardrailView.of_each(self.mesh_original.output_guardrails)

    @property
    def mcp_servers(self) -> Any:
        return ServerView.of_each(self.mesh_original.mcp_servers)

    async def get_mcp_tools(self, run_context: Any) -> Any:
        return await type(self.mesh_original).get_mcp_tools(self, run_context)

    async def get_all_tools(self, run_context: Any) -> list[Any]:
        tools = await type(self.mesh_original).get_all_tools(self, run_context)
        for tool in tools:
            check_tool(tool)
        return [view_of_tool(it) for it in tools]


class _HandoffView(View):
    def __getattr__(self, name: str) -> Any:
        """Hands out no agent but as a view. RunState.from_json() follows a weak reference to the target."""
        member = super().__getattr__(name)
        return (lambda: AgentView.of(member())) if isinstance(member, weakref.ref) else member

    async def on_invoke_handoff(self, context: Any, arguments: str) -> Any:
        return AgentView.of(await self.mesh_original.on_invoke_handoff(context, arguments))


class HooksView(View):
    def __getattr__(self, name: str) -> Any:
        def call(*args: Any, **keywords: Any) -> Any:
            if name in ("on_llm_start", "on_tool_start") and handler_place():
                _check_views(*args, *keywords.values())
            return member(*map(original_of, args), **{key: original_of(it) for key, it in keywords.items()})

        member = super().__getattr__(name)
        return call if name.startswith("on_") else member


def _check_views(*arguments: Any) -> None:
    """Fails the task before a call that each replay would repeat, if the SDK has found a way around the views."""
    for it in arguments:
        if isinstance(it, (agents.Agent, agents.FunctionTool)) and not isinstance(it, View):
            raise _refusal(
                f"openai-agents {agents.__version__} would call '{it.name}' outside a step; resume a run from its"
                " result.to_state(), and install a version that the extra 'openai-agents-exact' of this package names")
