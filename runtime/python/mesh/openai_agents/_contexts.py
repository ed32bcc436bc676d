"""Guards the context of a run, because a replay skips a step and so would lose the step's changes.

A step stores the usage that it adds. Any other change fails the task.
"""

from __future__ import annotations

import collections
import copy
import dataclasses
import os
import sys
import types
from typing import Any, Awaitable, Callable

import agents
import pydantic
from agents.usage import deserialize_usage, serialize_usage

import mesh

from ._places import Place, Stored

_COUNTS = ("requests", "input_tokens", "output_tokens", "total_tokens")
_NEUTRAL_BASES = ("object", "ABC", "Generic", "Protocol")
# A class with one of these manages a resource or stands for another object, so a copy could do harm.
_NO_COPY = {"__deepcopy__", "__del__", "__getattr__", "__getstate__", "__new__", "__reduce__", "__reduce_ex__"}


async def step_with_context(call: Place, wrapper: Any, work: Callable[[Any], Awaitable[Stored]]) -> Stored:
    """Runs work as a step with a copy of the SDK's wrapper, and raises PermanentFailure if the copy's data change.

    Data are collections, dataclasses, models, and objects of the program's classes. The copy shares all other objects.
    """
    async def guarded() -> Stored:
        given, own = copy.copy(wrapper), call.names.packages
        data = (wrapper.context, wrapper._approvals)
        shared = {id(it): it for it in _parts_of(data, own) if _members_of(it, own) is None}
        given.context, given._approvals = copy.deepcopy(data, shared)
        usage_before = _copy_of(wrapper.usage)
        usage = given.usage = _copy_of(usage_before)
        before = _parts_of((given.context, given._approvals), own)[1:]
        stored = await work(given)
        after = _parts_of((given.context, given._approvals), own)[1:]
        if len(before) != len(after) or not all(map(_is_same, before, after)):
            raise mesh.PermanentFailure(
                f"step '{call.name}' has changed the context of its run, which a replay would not repeat; make the"
                " change in a hook, or in a tool or guardrail with in_handler. If the object is a client or a cache,"
                " give its class a __deepcopy__ that returns self")
        return stored if usage == usage_before else {**stored, "usage": _difference(usage, usage_before)}

    result = dict(await call.step(guarded))
    if added := result.pop("usage", None):
        usage = deserialize_usage(added)
        entries = [*wrapper.usage.request_usage_entries, *usage.request_usage_entries]
        wrapper.usage.add(usage)
        wrapper.usage.request_usage_entries[:] = entries  # add() makes up an entry for a single request
    return result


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


def _is_same(one: Any, other: Any) -> bool:
    return one is other or (type(one) is type(other) and type(one) in (str, int, float, bytes) and one == other)


def _parts_of(context: Any, own: set[str]) -> list[Any]:
    parts, seen = [context], set()
    for it in parts:  # the list grows
        if id(it) not in seen:
            seen.add(id(it))
            parts += _members_of(it, own) or ()
    return parts


def _members_of(value: Any, own: set[str]) -> list[Any] | None:
    """Returns None for an object that is no data."""
    if type(value) in (str, int, float):
        return None
    if isinstance(value, dict):
        return [*value, *value.values()]
    if isinstance(value, (list, tuple, set, frozenset, collections.deque, bytearray)):
        return list(value)
    if isinstance(value, pydantic.BaseModel):
        return [vars(value), value.__pydantic_extra__, value.__pydantic_private__]
    if isinstance(value, types.SimpleNamespace):
        return [vars(value)]
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        if hasattr(value, "__deepcopy__"):
            return None
        fields = [getattr(value, it.name, None) for it in dataclasses.fields(value)]
        return [*fields, *getattr(value, "__dict__", {}).values()]
    classes = [it for it in type(value).__mro__ if it.__name__ not in _NEUTRAL_BASES]
    if classes and all(_is_of_program(it, own) and _NO_COPY.isdisjoint(vars(it)) for it in classes):
        slots = [name for it in classes for name, member in vars(it).items()
                 if isinstance(member, types.MemberDescriptorType)]
        return [getattr(value, it, None) for it in ("__dict__", *slots)]
    return None


def _is_of_program(kind: type, own: set[str]) -> bool:
    """own: the packages that belong to the program, also if they are installed like a library"""
    package = kind.__module__.partition(".")[0]
    if package in own or package == "__main__":
        return True
    file = getattr(sys.modules.get(kind.__module__), "__file__", None) or ""
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(file.split(os.sep))
    return file.endswith(".py") and not (is_installed or package == "mesh" or package in sys.stdlib_module_names)
