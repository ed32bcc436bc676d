"""Takes over the calls of the SDK's Runner inside durable(), and leaves all others as they are."""

from __future__ import annotations

import contextlib
import dataclasses
import threading
import weakref
from typing import Any, ContextManager

import agents
from agents.run import AgentRunner, get_default_agent_runner, set_default_agent_runner

import mesh

from ._models import DurableModel, DurableProvider
from ._places import Names, Place, Run, digest, handler_place, inside
from ._tools import copy_of, durable_guardrails, durable_tool, original_of

_names: weakref.WeakKeyDictionary[mesh.AsyncTask, Names] = weakref.WeakKeyDictionary()
_lock = threading.Lock()  # workers may have several loops


def durable(task: mesh.AsyncTask, *, name: str = "", emit: bool = True, retries: int = 10,
            backoff: tuple[mesh.Seconds, mesh.Seconds] = (1, 60),
            timeout: mesh.Seconds | None = None) -> ContextManager[None]:
    """Returns a block in which Runner.run() and run_streamed() make a step of each model call, tool and guardrail.

    name: stands in front of the names of these steps
    emit: whether the agent's text goes to the task's stream; that of a nested agent never does
    retries, backoff, timeout: those of each call of a model, as for a step
    """
    if not isinstance(task, mesh.AsyncTask):
        raise TypeError(f"an agent cannot run in a {type(task).__name__}; use an async handler and its mesh.AsyncTask")
    with _lock:
        if not isinstance(runner := get_default_agent_runner(), _Runner):
            set_default_agent_runner(_Runner(runner))
        names = _names.setdefault(task, Names())
    options = {"retries": retries, "backoff": backoff, "timeout": timeout}
    if outer := handler_place():
        name = ".".join(filter(None, (outer.name, name)))
    return inside(Place(task, names, name, options, emit))


class _Runner(AgentRunner):
    """The SDK's default runner. The runs of Agent.as_tool() come here, too."""

    def __init__(self, earlier: AgentRunner) -> None:
        self._earlier = earlier

    async def run(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResult:
        block, agent, options = _prepare(starting_agent, input, options)
        with block:
            return await self._earlier.run(agent, input, **options)

    def run_streamed(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResultStreaming:
        block, agent, options = _prepare(starting_agent, input, options)
        with block:  # the asyncio task of the run inherits it
            return self._earlier.run_streamed(agent, input, **options)

    def run_sync(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResult:
        return self._earlier.run_sync(starting_agent, input, **options)


def _prepare(agent: Any, input: Any, options: dict[str, Any]) -> tuple[ContextManager[None], Any, dict[str, Any]]:
    if not (place := handler_place()):
        return contextlib.nullcontext(), agent, options
    for option in ("session", "conversation_id"):
        if options.get(option) is not None:
            raise mesh.PermanentFailure(f"the run of '{agent.name}' has a {option}, to which a repetition would add its"
                                        " items twice; pass result.to_input_list() as the next input instead")
    is_resumed = isinstance(input, agents.RunState)
    if is_resumed and original_of(input._current_agent) is input._current_agent:
        raise mesh.PermanentFailure(f"the RunState of '{agent.name}' does not come from a durable run, so its calls"
                                    " would be no steps; resume from result.to_state() in the same handler")
    run = Run(place.names.new(place.name, agent.name), digest(None if is_resumed else input),
              place.emits and not place.run)
    place.names.inputs.add(run.input)
    return (inside(dataclasses.replace(place, name=run.name, run=run, is_call=False)), _Copies().of_agent(agent),
            {**options, "run_config": _durable_config(options.get("run_config") or agents.RunConfig())})


def _durable_config(config: agents.RunConfig) -> agents.RunConfig:
    return dataclasses.replace(
        config, model=_durable_model(config.model), model_provider=DurableProvider(config.model_provider),
        input_guardrails=durable_guardrails(config.input_guardrails),
        output_guardrails=durable_guardrails(config.output_guardrails))


def _durable_model(model: str | agents.Model | None) -> str | agents.Model | None:
    return DurableModel(model) if isinstance(model, agents.Model) else model


class _Copies:
    """The copies of the agents of one run. The originals stay as they are, because tasks share them."""

    def __init__(self) -> None:
        self._agents: dict[int, agents.Agent[Any]] = {}  # by the id of the original, since handoffs form cycles

    def of_agent(self, agent: agents.Agent[Any]) -> agents.Agent[Any]:
        agent = original_of(agent)
        if id(agent) in self._agents:
            return self._agents[id(agent)]
        if agent.mcp_servers:
            raise mesh.PermanentFailure(f"the agent '{agent.name}' has MCP servers, whose tools may differ in a replay;"
                                        " call them from function tools, or use a HostedMCPTool")
        made = self._agents[id(agent)] = copy_of(agent)
        made.model = _durable_model(agent.model)
        made.input_guardrails = durable_guardrails(agent.input_guardrails)
        made.output_guardrails = durable_guardrails(agent.output_guardrails)
        made.handoffs = [self.of_agent(it) if isinstance(it, agents.Agent) else self._of_handoff(it)
                         for it in agent.handoffs]
        tools: dict[int, Any] = {}

        async def get_all_tools(run_context: Any) -> list[Any]:  # a hook or a subclass may add tools during the run
            listed = await type(made).get_all_tools(made, run_context)
            tools.update({id(it): durable_tool(it, made) for it in listed if id(it) not in tools})
            return [tools[id(it)] for it in listed]

        made.get_all_tools = get_all_tools  # type: ignore[method-assign]
        return made

    def _of_handoff(self, handoff: agents.Handoff[Any, Any]) -> agents.Handoff[Any, Any]:
        async def invoke(context: Any, arguments: str) -> agents.Agent[Any]:
            return self.of_agent(await handoff.on_invoke_handoff(context, arguments))

        made = copy_of(handoff)
        made.on_invoke_handoff = invoke
        return made
