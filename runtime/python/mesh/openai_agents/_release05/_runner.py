"""Takes over the calls of the SDK's Runner inside durable(), and leaves all others as they are."""

from __future__ import annotations

import dataclasses
import sys
import threading
import weakref
from typing import Any, ContextManager

import agents
from agents.run import AgentRunner, get_default_agent_runner, set_default_agent_runner

import mesh

from ._places import CallObserver, Names, Place, PlainSteps, Run, digest, handler_place, inside, without_key
from ._contexts import ChangeObserver
from ._seams import install
from ._tools import check_agents

_by_task: weakref.WeakKeyDictionary[mesh.AsyncTask, tuple[Names, CallObserver]] = weakref.WeakKeyDictionary()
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
        install()
        if not isinstance(runner := get_default_agent_runner(), _Runner):
            set_default_agent_runner(_Runner(runner))
        observer: CallObserver = PlainSteps() if task._flow.rules.is_exact else ChangeObserver()
        names, observer = _by_task.setdefault(task, (Names(), observer))
    if isinstance(observer, ChangeObserver):
        observer.add_caller(task, sys._getframe(1))
    options = {"retries": retries, "backoff": backoff, "timeout": timeout}
    if outer := handler_place():
        name = ".".join(filter(None, (outer.name, name)))
    return inside(Place(task, names, observer, name, options, emit))


class _Runner(AgentRunner):
    """The SDK's default runner. The runs of Agent.as_tool() come here, too."""

    def __init__(self, earlier: AgentRunner) -> None:
        self._earlier = earlier

    async def run(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResult:
        with _block_of(starting_agent, input, options):
            return await self._earlier.run(starting_agent, input, **options)

    def run_streamed(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResultStreaming:
        with _block_of(starting_agent, input, options):  # the asyncio task of the run inherits it
            return self._earlier.run_streamed(starting_agent, input, **options)

    def run_sync(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResult:
        return self._earlier.run_sync(starting_agent, input, **options)


def _block_of(agent: Any, input: Any, options: dict[str, Any]) -> ContextManager[None]:
    if not (place := handler_place()):
        return without_key()
    for option in ("session", "conversation_id"):
        if options.get(option) is not None:
            raise mesh.PermanentFailure(f"the run of '{agent.name}' has a {option}, to which a repetition would add its"
                                        " items twice; pass result.to_input_list() as the next input instead")
    is_resumed = isinstance(input, agents.RunState)
    check_agents(agent)
    run = Run(place.names.new(place.name, agent.name), digest(None if is_resumed else input),
              place.emits and not place.run)
    place.names.inputs.add(run.input)
    return inside(dataclasses.replace(place, name=run.name, run=run, is_call=False))
