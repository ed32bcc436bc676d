"""Takes over the calls of the SDK's Runner inside durable(), and leaves all others as they are."""

from __future__ import annotations

import dataclasses
import sys
import weakref
from typing import Any, ContextManager

import agents

import mesh
from mesh._core._errors import _refusal

from .._chain import ChainedRunner
from ._contexts import ChangeObserver
from ._places import Names, Place, Run, digest, handler_place, inside, without_key
from ._seams import install
from ._tools import check_agents

_by_task: weakref.WeakKeyDictionary[mesh.AsyncTask, tuple[Names, ChangeObserver]] = weakref.WeakKeyDictionary()


def block(task: mesh.AsyncTask, name: str, emit: bool, options: dict[str, Any]) -> ContextManager[None]:
    """Is durable() for a run that is not exact. Only that function may call it. Is not thread-safe."""
    install()
    _Runner.install()
    names, observer = _by_task.setdefault(task, (Names(), ChangeObserver()))
    observer.add_caller(task, sys._getframe(2))
    if outer := handler_place():
        name = ".".join(filter(None, (outer.name, name)))
    return inside(Place(task, names, observer, name, options, emit))


class _Runner(ChainedRunner):
    async def run(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResult:
        with _block_of(starting_agent, input, options):
            return await self.earlier.run(starting_agent, input, **options)

    def run_streamed(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResultStreaming:
        with _block_of(starting_agent, input, options):  # the asyncio task of the run inherits it
            return self.earlier.run_streamed(starting_agent, input, **options)


def _block_of(agent: Any, input: Any, options: dict[str, Any]) -> ContextManager[None]:
    if not (place := handler_place()):
        return without_key()
    for option in ("session", "conversation_id"):
        if options.get(option) is not None:
            raise _refusal(f"the run of '{agent.name}' has a {option}, to which a repetition would add its"
                           " items twice; give the kind exact=True, or pass result.to_input_list() as the"
                           " next input instead")
    is_resumed = isinstance(input, agents.RunState)
    check_agents(agent)
    run = Run(place.names.new(place.name, agent.name), digest(None if is_resumed else input),
              place.emits and not place.run)
    place.names.inputs.add(run.input)
    return inside(dataclasses.replace(place, name=run.name, run=run, is_call=False))
