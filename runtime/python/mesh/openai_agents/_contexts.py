"""Keeps a step from changing the context of its run, because a replay skips the step and so would lose the change."""

from __future__ import annotations

import contextlib
import copy
import dataclasses
import types
from typing import Any, Iterator, TypeVar

import pydantic

import mesh

W = TypeVar("W")


@contextlib.contextmanager
def read_only(wrapper: W, step: str) -> Iterator[W]:
    """Yields the SDK's wrapper with a copy of the context's data, and raises PermanentFailure if that copy changes.

    Data are collections, dataclasses and models. The copy shares all other objects, such as clients.
    """
    given: Any = copy.copy(wrapper)
    shared = {id(it): it for it in _parts_of(given.context) if _members_of(it) is None}
    given.context = copy.deepcopy(given.context, shared)
    before = _parts_of(given.context)
    yield given
    after = _parts_of(given.context)
    if len(before) != len(after) or not all(map(_is_same, before, after)):
        raise mesh.PermanentFailure(f"step '{step}' has changed the context of its run, which a replay would not"
                                    " repeat; mark the tool or guardrail with in_handler")


def _is_same(one: Any, other: Any) -> bool:
    return one is other or (type(one) is type(other) and type(one) in (str, int, float, bytes) and one == other)


def _parts_of(context: Any) -> list[Any]:
    parts, seen = [context], set()
    for it in parts:  # the list grows
        if id(it) not in seen:
            seen.add(id(it))
            parts += _members_of(it) or ()
    return parts


def _members_of(value: Any) -> list[Any] | None:
    """Returns None for an object that is no data."""
    if isinstance(value, dict):
        return [*value, *value.values()]
    if isinstance(value, (list, tuple, set, frozenset)):
        return list(value)
    if isinstance(value, pydantic.BaseModel):
        return [vars(value), value.__pydantic_extra__, value.__pydantic_private__]
    if isinstance(value, types.SimpleNamespace):
        return [vars(value)]
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        fields = [getattr(value, it.name, None) for it in dataclasses.fields(value)]
        return [*fields, *getattr(value, "__dict__", {}).values()]
    return None
