"""Stores a step's changes of its run with its result, because a replay skips the step and so would lose them."""

from __future__ import annotations

import copy
import dataclasses
from typing import Any, Awaitable, Callable

import agents
from agents.usage import deserialize_usage, serialize_usage

import mesh

from ._changes import Copy, NotRepeatable, Snapshot
from ._places import Place, Stored

_COUNTS = ("requests", "input_tokens", "output_tokens", "total_tokens")


async def step_with_context(call: Place, wrapper: Any, function: Any,
                            work: Callable[[Any, Any], Awaitable[Stored]]) -> Stored:
    """Runs work as a step, with copies of the SDK's wrapper and of the program's function, and applies its changes.

    Raises PermanentFailure for a change that a replay cannot repeat.
    """
    snapshot = Snapshot(call.names.program, {"context": wrapper.context, "approvals": wrapper._approvals,
                                             "agent": getattr(wrapper, "agent", None), "function": function})
    at_call, has_run = _fields_of_agents(snapshot), False

    async def guarded() -> Stored:
        nonlocal has_run
        given, data, has_run = copy.copy(wrapper), Copy(snapshot), True
        given.context, given._approvals = data.roots["context"], data.roots["approvals"]
        usage_before, agents_before = _copy_of(wrapper.usage), _fields_of_agents(snapshot)
        usage = given.usage = _copy_of(usage_before)
        stored = await work(given, data.roots["function"])
        try:
            fields = _changed_fields(agents_before, snapshot)
            if fields and call.run and len(call.run.calls) == 1:  # beside other tools, a hook may have done it
                raise NotRepeatable(fields[0])
            changes = {"changes": data.changes(), "agents": fields,
                       "usage": usage != usage_before and _difference(usage, usage_before)}
        except NotRepeatable as error:
            raise _failure(call, error, "a retry runs it again") from None
        return {**stored, **{name: it for name, it in changes.items() if it}}

    result = dict(await call.step(guarded))
    try:
        snapshot.apply(result.pop("changes", []))
        for field in result.pop("agents", []):
            if not (has_run or field in _changed_fields(at_call, snapshot)):
                raise NotRepeatable(field)
    except NotRepeatable as error:
        raise _failure(call, error, "its result is stored") from None
    if added := result.pop("usage", None):
        usage = deserialize_usage(added)
        entries = [*wrapper.usage.request_usage_entries, *usage.request_usage_entries]
        wrapper.usage.add(usage)
        wrapper.usage.request_usage_entries[:] = entries  # add() makes up an entry for a single request
    return result


def _failure(call: Place, error: NotRepeatable, fate: str) -> mesh.PermanentFailure:
    return mesh.PermanentFailure(
        f"step '{call.name}' has changed {error}. A replay cannot repeat that. The step has already run, with all its"
        f" effects, and {fate}. Make the change in a hook. Or use in_handler, and move each effect into"
        " current_call().task.step(), because such code runs in each replay. To share a client or a cache, give its"
        " class a __deepcopy__ that returns self")


def _fields_of_agents(snapshot: Snapshot) -> dict[str, list[Any]]:
    def parts_of(value: Any) -> list[Any]:
        is_settings = isinstance(value, agents.ModelSettings)
        return list(vars(value).values()) if is_settings else list(value) if isinstance(value, list) else [value]

    return {f"'{name}' of the agent '{agent.name}'": parts_of(it)
            for agent in snapshot.agents() for name, it in vars(agent).items() if not name.startswith("_")}


def _changed_fields(before: dict[str, list[Any]], snapshot: Snapshot) -> list[str]:
    return [name for name, parts in _fields_of_agents(snapshot).items()
            if name not in before or list(map(id, parts)) != list(map(id, before[name]))]


def _copy_of(usage: agents.Usage) -> agents.Usage:
    return dataclasses.replace(usage, request_usage_entries=list(usage.request_usage_entries),
                               input_tokens_details=copy.copy(usage.input_tokens_details),
                               output_tokens_details=copy.copy(usage.output_tokens_details))


def _difference(after: agents.Usage, before: agents.Usage) -> Stored:
    added = _copy_of(after)
    for count in _COUNTS:
        setattr(added, count, getattr(after, count) - getattr(before, count))
    added.input_tokens_details.cached_tokens -= before.input_tokens_details.cached_tokens
    added.output_tokens_details.reasoning_tokens -= before.output_tokens_details.reasoning_tokens
    del added.request_usage_entries[:len(before.request_usage_entries)]
    return serialize_usage(added)
