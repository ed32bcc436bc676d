"""Finds the fields that a class has filled itself, perhaps with another value in each run."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
from typing import Any, Iterator, Sized

from ._classes import _is_plain_factory
from ._hints import _classes_in, _field_hints, _is_model
from ._json_forms import _fields_in
from ._values import Json


def _generated_fields(made: Any, given: Json) -> Iterator[str]:
    """Yields the fields of a dataclass that were missing or None, and that a factory or __post_init__ has filled."""
    kind: Any = type(made)
    for name, field in kind.__dataclass_fields__.items():
        if given.get(name) is None and name in _field_hints(kind):
            value = getattr(made, name, None)
            if not (value is None or value is field.default or (isinstance(value, Sized) and len(value) == 0)):
                yield name


@functools.lru_cache(maxsize=1024)
def _may_generate(model: Any) -> bool:
    def generates(kind: Any) -> bool:
        if _is_model(kind):
            return not all(_is_plain_factory(it.default_factory) for it in kind.model_fields.values())
        return dataclasses.is_dataclass(kind)

    return any(map(generates, _classes_in(model)))


def _generated_in_model(part: Any, given: Any, path: str) -> Iterator[tuple[Any, str, Any, str]]:
    """Yields the owner, the name, the type and the path of each generated field in a model, or in a part of one.

    given: the JSON of that part, as far as it is known
    """
    kind: Any = type(part)
    given_fields = given if isinstance(given, dict) else {}
    if _is_model(kind):
        for name, field in kind.model_fields.items() if _may_generate(kind) else ():
            if name in part.model_fields_set:
                inner = given if name == "root" else given_fields.get(field.alias or name)
                yield from _generated_in_model(getattr(part, name), inner, f"{path}.{name}")
            elif not _is_plain_factory(field.default_factory):
                yield part, name, field.annotation, f"{path}.{name}"
    elif dataclasses.is_dataclass(part):
        with contextlib.suppress(TypeError):  # Pydantic may know names that the module lacks
            for name in _generated_fields(part, given) if isinstance(given, dict) else ():
                yield part, name, _field_hints(kind)[name], f"{path}.{name}"
        for name, it in _fields_in(part).items():
            yield from _generated_in_model(it, given_fields.get(name), f"{path}.{name}")
    elif isinstance(part, (list, tuple, dict)):
        items, parsed = (list(it.values()) if isinstance(it, dict) else it for it in (part, given))
        is_aligned = isinstance(parsed, list) and len(parsed) == len(items)
        for at, it in enumerate(items):
            yield from _generated_in_model(it, parsed[at] if is_aligned else None, f"{path}[{at}]")
