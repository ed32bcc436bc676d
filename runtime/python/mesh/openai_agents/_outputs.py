"""Chooses the form in which a tool's step stores its output: the object if that comes back the same, else its text."""

from __future__ import annotations

import dataclasses
import datetime
import decimal
import enum
import math
import sys
import uuid
from typing import Any

import agents
import pydantic

from .._core._errors import _refusal
from ._calls import Stored

SCALARS = (type(None), bool, int, str, decimal.Decimal, uuid.UUID, datetime.date, datetime.datetime)


def stored_form(output: Any, tool_call: Any, needs_object: bool) -> Stored:
    if needs_object or comes_back(output):
        return {"output": output}
    seen: Any = agents.ItemHelpers.tool_call_output_item(tool_call, output)["output"]
    if not isinstance(seen, str):  # parts with images or files, in the form that a tool may return
        return {"output": [{**it, "type": it["type"].removeprefix("input_")} for it in seen]}
    return {"output": seen, "fields": [it for it in getattr(output, "__dict__", ()) if not it.startswith("_")]}


def output_in(stored: Stored, step: str) -> Any:
    if not stored.get("fields"):
        return stored["output"]
    text = _Text(stored["output"])
    text._step, text._lost_fields = step, stored["fields"]
    return text


class _Text(str):
    """The text of an object. Reading one of the object's fields fails the task, so that no model is told instead."""

    _step = ""
    _lost_fields: tuple[str, ...] = ()

    def __getattr__(self, name: str) -> Any:
        if name not in self._lost_fields:
            raise AttributeError(name)
        raise _refusal(f"the result of step '{self._step}' has no '{name}', since only its text could be"
                       " stored; return a dataclass or a Pydantic model that is defined at the top of a"
                       " module and fits its annotations")


def comes_back(output: Any) -> bool:
    try:
        return _is_storable(output)
    except Exception:  # a cycle, or a record that Pydantic cannot write or read
        return False


def _is_storable(value: Any) -> bool:
    kind = type(value)
    if kind in SCALARS or kind is float:
        return kind is not float or math.isfinite(value)
    if kind in (list, tuple):
        return all(map(_is_storable, value))
    if kind is dict:
        return all(type(key) is str and _is_storable(it) for key, it in value.items())
    if getattr(sys.modules.get(kind.__module__), kind.__qualname__, None) is not kind:
        return False
    if not (isinstance(value, pydantic.BaseModel) or dataclasses.is_dataclass(kind)):
        return isinstance(value, enum.Enum)
    fields: Any = kind.model_fields.values() if isinstance(value, pydantic.BaseModel) else dataclasses.fields(kind)
    if not all(it.repr for it in fields):  # a field that is hidden from the model stays out of the history
        return False
    adapter = pydantic.TypeAdapter(kind)
    back = adapter.validate_json(adapter.dump_json(value, by_alias=True, round_trip=True, warnings="error"))
    return bool(back == value) and repr(back) == repr(value)
