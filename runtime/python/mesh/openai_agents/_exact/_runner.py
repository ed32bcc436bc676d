"""Gives each run inside durable() views in place of its agent and its options, and leaves all others as they are."""

from __future__ import annotations

import contextlib
import copy
import weakref
from typing import Any, AsyncIterator, ContextManager

import agents

import mesh

from ..._core._errors import _refusal
from .._calls import CallNames
from .._chain import ChainedRunner
from ._agents import AgentView, HooksView
from ._control import unwrapping
from ._guardrails import GuardrailView
from ._models import ModelView, ProviderView
from ._places import Block, Place, Run, current_place, handler_place
from ._services import SessionView
from ._states import has_views, with_views
from ._views import View, original_of

_names: weakref.WeakKeyDictionary[mesh.AsyncTask, CallNames] = weakref.WeakKeyDictionary()


def block(task: mesh.AsyncTask, name: str, emit: bool, options: dict[str, Any]) -> ContextManager[None]:
    """Is durable() for an exact run. Is not thread-safe."""
    _Runner.install()
    made, outer = Block(task, _names.setdefault(task, CallNames()), options, emit, AgentView.of), handler_place()
    return Place(made, ".".join(filter(None, (outer.name if outer else "", name))), Run()).entered()


class _Runner(ChainedRunner):
    async def run(self, starting_agent: Any, input: Any, **options: Any) -> Any:
        if not (place := current_place.get()):
            return await self.earlier.run(starting_agent, input, **options)
        with _run_in(place, starting_agent), unwrapping():
            agent = AgentView.of(starting_agent)
            if handler_place() and not has_views(input):
                input = await with_views(agent, input)
            return _ResultView(await self.earlier.run(agent, input, **_viewed(options)))

    def run_streamed(self, starting_agent: Any, input: Any, **options: Any) -> Any:
        if not (place := current_place.get()):
            return self.earlier.run_streamed(starting_agent, input, **options)
        if handler_place() and not has_views(input):
            raise _refusal(f"the streamed run of '{starting_agent.name}' has a state from JSON, whose"
                           " calls would be no steps; pass result.to_state() itself, or use Runner.run()")
        with _run_in(place, starting_agent):  # the asyncio task of the run inherits it
            return _StreamView(self.earlier.run_streamed(AgentView.of(starting_agent), input, **_viewed(options)))


def _run_in(outer: Place, agent: Any) -> ContextManager[None]:
    if not handler_place():
        return outer.entered(key="")  # all tools of this agent would get the key of the step around them
    run = Run(emits=outer.block.emits and not outer.run.depth, depth=outer.run.depth + 1)
    return Place(outer.block, outer.part(agent.name).name, run).entered()


def _viewed(options: dict[str, Any]) -> dict[str, Any]:
    given, session = options.get("run_config") or {}, options.get("session")
    config = agents.RunConfig(**given) if isinstance(given, dict) else copy.copy(given)
    if place := handler_place():
        if getattr(config, "sandbox", None):
            raise _refusal(f"the run '{place.name}' has a sandbox, which no replay can restore; run its"
                           " agent inside a step or a function tool")
        if isinstance(session, agents.SQLiteSession) and str(session.db_path) == ":memory:":
            place.block.task.warn("a SQLiteSession keeps its items in memory, where a replay does not add them again;"
                                  " give it a file, or pass result.to_input_list() as the next input")
    config.model, config.model_provider = ModelView.of(config.model), ProviderView.of(config.model_provider)
    config.input_guardrails = GuardrailView.of_each(config.input_guardrails)
    config.output_guardrails = GuardrailView.of_each(config.output_guardrails)
    return {**options, "run_config": config, "session": SessionView.of(session),
            "hooks": HooksView.of(options.get("hooks") or agents.RunHooks())}


class _ResultView(View):
    @property
    def last_agent(self) -> Any:
        return original_of(self.mesh_original.last_agent)


class _StreamView(_ResultView):
    @property
    def current_agent(self) -> Any:
        return original_of(self.mesh_original.current_agent)

    async def stream_events(self) -> AsyncIterator[Any]:
        with unwrapping():
            async with contextlib.aclosing(self.mesh_original.stream_events()) as events:
                async for event in events:
                    yield event
