"""Stores a step's changes of its run with its result, because a replay skips the step and so would lose them."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import copy
import dataclasses
import json
import sys
import types
from typing import Any, Awaitable, Callable

import agents
from agents.usage import deserialize_usage, serialize_usage

import mesh
from mesh._clients._task_calls import _own_worker
from mesh._core._errors import _refusal

from ._changes import NotRepeatable, Part, is_changed, parts_of
from ._forms import as_json, from_json
from ._groups import Groups, Member
from ._places import Place, Stored

_COUNTS = ("requests", "input_tokens", "output_tokens", "total_tokens")
_NOTE = "mesh_changes"  # a field of a step's result, or an attribute of its exception


class ChangeObserver:
    """The CallObserver that finds the changes of steps, and makes them again in a replay."""

    def __init__(self) -> None:
        self._groups = Groups()

    def add_caller(self, task: mesh.AsyncTask, frame: types.FrameType) -> None:
        """Learns of the code that calls durable(), whose objects may outlast the run."""
        self._groups.program.add_caller(frame)
        self._groups.program.handler = _handler_of(task)

    async def step(self, call: Place, wrapper: Any, function: Any, work: Callable[[Any], Awaitable[Stored]]) -> Stored:
        """Runs work as a step on the run's own data. Returns when the steps that share these data have ended, too.

        work: gets a copy of the SDK's wrapper, which has a usage of its own
        Raises PermanentFailure for a change that a replay cannot repeat.
        """
        member = Member(self._groups, call.name, {
            "context": wrapper.context, "function": _function_in(function),
            "agent": getattr(wrapper, "agent", None), "approvals": wrapper._approvals})
        found = [it.value for it in member.group.data.parts.values() if issubclass(type(it.value), agents.AgentBase)]
        at_call = _fields_of_agents(found)
        try:
            result = dict(await call.step(lambda: _try(call, member, wrapper, found, work)))
        except BaseException as error:
            await _leave(call, member, _note_in(error), error)
            raise
        await _leave(call, member, result.pop(_NOTE, None), None)
        for field in result.pop("agents", []):
            if not (member.has_run or field in _changed_fields(at_call, found)):
                raise _failure(call, NotRepeatable(field), "its result is stored")
        if added := result.pop("usage", None):
            usage = deserialize_usage(added)
            entries = [*wrapper.usage.request_usage_entries, *usage.request_usage_entries]
            wrapper.usage.add(usage)
            wrapper.usage.request_usage_entries[:] = entries  # add() makes up an entry for a single request
        return result


def _handler_of(task: mesh.AsyncTask) -> object:
    """Returns the function that the program has registered for a task's kind; None without a worker."""
    worker: Any = _own_worker.get()
    handler = worker and worker.kinds.get(task.kind)
    return handler and handler._function


def _function_in(invoker: Any) -> Any:
    """Returns the function that function_tool() has wrapped, or else the invoker itself."""
    inner = getattr(invoker, "_invoke_tool_impl", None)
    if isinstance(inner, types.FunctionType) and inner.__closure__ and "the_func" in inner.__code__.co_freevars:
        return inner.__closure__[inner.__code__.co_freevars.index("the_func")].cell_contents
    return invoker


async def _try(call: Place, member: Member, wrapper: Any, found: list[Any],
               work: Callable[[Any], Awaitable[Stored]]) -> Stored:
    """found: the agents in the step's data"""
    member.group.data.begin()
    try:
        member.group.catch_up()
    except NotRepeatable as error:
        raise _failure(call, error, "it has not run again") from None
    given, usage_before = copy.copy(wrapper), _copy_of(wrapper.usage)
    usage = given.usage = _copy_of(usage_before)
    agents_before, variables = _fields_of_agents(found), _parts_in_variables(member)

    def note() -> Stored | None:
        member.is_running = False
        try:
            for part in variables:
                if is_changed(member.group.data.program, part):
                    raise NotRepeatable(f"the value of the ContextVar '{part.path[0]}', which is not in the context")
            member.note = member.group.note()
        except NotRepeatable as error:
            raise _failure(call, error, "a retry runs it again") from None
        return member.note

    member.is_running = member.has_run = True
    try:
        stored = await work(given)
    except Exception as error:
        vars(error).pop(_NOTE, None)
        if note():
            vars(error)[_NOTE] = json.dumps(as_json(member.note))
        raise
    finally:
        member.is_running = False
    fields = _changed_fields(agents_before, found)
    if fields and call.run and len(call.run.calls) == 1:  # beside other tools, a hook may have done it
        raise _failure(call, NotRepeatable(fields[0]), "a retry runs it again")
    changes = {_NOTE: note(), "agents": fields, "usage": usage != usage_before and _difference(usage, usage_before)}
    return {**stored, **{name: it for name, it in changes.items() if it}}


async def _leave(call: Place, member: Member, note: Stored | None, error: BaseException | None) -> None:
    """Waits for the end of the step's group, unless the task or the call is cancelled."""
    try:
        if member.leave(note):
            member.group.close()
    except NotRepeatable as refusal:
        member.group.failure = _failure(call, refusal, "a result that it has stored stays")
    if isinstance(error, asyncio.CancelledError) and member.has_run and member.group.data.changed():
        failure = _failure(call, NotRepeatable("its data, and the handler has cancelled its call"), "it has no result")

        async def fail() -> None:
            call.task.refuse(str(failure))  # at once, because a replay would not come to this step

        with contextlib.suppress(BaseException):  # the run may be over
            call.task.step(call.call("cancelled").name, fail)  # the SDK drops the exception of a cancelled tool
    if error is None or (isinstance(error, Exception) and not isinstance(error, mesh.Cancelled)):
        await member.released
        if member.group.failure and not isinstance(error, mesh.PermanentFailure):
            raise member.group.failure


def _note_in(error: BaseException) -> Stored | None:
    try:
        note: Stored | None = from_json(json.loads(vars(error).get(_NOTE, "null")))
        return note
    except (ValueError, KeyError):  # the mesh has cut a long text, or a class is gone
        return {"number": sys.maxsize, "steps": [], "changes": None}


def _parts_in_variables(member: Member) -> list[Part]:
    """Returns the data that only the program's ContextVars lead to. Nothing tells whether they outlast the run."""
    data = member.group.data
    return [part for variable, value in contextvars.copy_context().items()
            if id(variable) in data.bases or data.program.outlasts_run(variable)
            for part in parts_of(data.program, value, (variable.name,), data.bases.__contains__)
            if not data.program.is_shared(part.value)]


def _failure(call: Place, error: NotRepeatable, fate: str) -> Exception:
    return _refusal(
        f"step '{call.name}' has changed {error}. A replay cannot repeat that. The step has already run, with all its"
        f" effects, and {fate}. Make the change in a hook. Or use in_handler, and move each effect into"
        " current_call().task.step(), because such code runs in each replay. To share a client or a cache, give its"
        " class a __deepcopy__ that returns self. Or give the kind exact=True, whose steps speak only by their results")


def _fields_of_agents(found: list[Any]) -> dict[str, list[Any]]:
    def values_in(value: Any) -> list[Any]:
        is_settings = isinstance(value, agents.ModelSettings)
        return list(vars(value).values()) if is_settings else list(value) if isinstance(value, list) else [value]

    return {f"'{name}' of the agent '{agent.name}'": values_in(it)
            for agent in found for name, it in vars(agent).items() if not name.startswith("_")}


def _changed_fields(before: dict[str, list[Any]], found: list[Any]) -> list[str]:
    return [name for name, parts in _fields_of_agents(found).items()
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
