"""Finds the fields that a class has filled itself, perhaps with another value in each run."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
from typing import Any, Iterator, NamedTuple, Sized

from .._core._values import Json
from ._classes import _is_plain_factory
from ._hints import _classes_in, _field_hints, _has_hooks, _is_model, _keys_of_field
from ._json_forms import _fields_in
from ._losses import _has_equality, _is_equal


class _Generated(NamedTuple):
    """A field or a private attribute that its owner has filled."""

    owner: Any
    name: str
    hint: Any
    path: str
    is_hidden: bool = False  # whether a hook has filled what never travels. That may be a secret of the worker

    def get(self) -> Any:
        return getattr(self.owner, self.name)

    def set(self, value: Any) -> None:
        if self.name in (private := getattr(self.owner, "__pydantic_private__", None) or {}):
            private[self.name] = value
        else:
            object.__setattr__(self.owner, self.name, value)


def _is_filled(value: Any, default: Any) -> bool:
    return not (value is None or _is_equal(value, default) or (isinstance(value, Sized) and len(value) == 0))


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
            return _has_hooks(kind) or not all(
                _is_plain_factory(it.default_factory) for it in kind.model_fields.values())
        return dataclasses.is_dataclass(kind)

    return any(map(generates, _classes_in(model)))


def _generated_in_model(part: Any, given: Any, path: str, is_hooked: bool = False) -> Iterator[_Generated]:
    """Yields what is generated in a model, or in a part of one.

    given: the JSON of that part, as far as it is known
    is_hooked: whether a model around the part has a hook, which may fill the part
    """
    kind: Any = type(part)
    given_fields = given if isinstance(given, dict) else {}
    if _is_model(kind):
        if is_hooked or _may_generate(kind):
            yield from _generated_by_model(part, given, path, is_hooked or _has_hooks(kind))
    elif dataclasses.is_dataclass(part):
        with contextlib.suppress(TypeError):  # Pydantic may know names that the module lacks
            for name in _generated_fields(part, given) if isinstance(given, dict) else ():
                yield _Generated(part, name, _field_hints(kind)[name], f"{path}.{name}")
        for name, it in _fields_in(part).items():
            yield from _generated_in_model(it, given_fields.get(name), f"{path}.{name}", is_hooked)
    elif isinstance(part, (list, tuple, dict)):
        items, parsed = (list(it.values()) if isinstance(it, dict) else it for it in (part, given))
        is_aligned = isinstance(parsed, list) and len(parsed) == len(items)
        for at, it in enumerate(items):
            yield from _generated_in_model(it, parsed[at] if is_aligned else None, f"{path}[{at}]", is_hooked)


def _generated_by_model(model: Any, given: Any, path: str, is_hooked: bool) -> Iterator[_Generated]:
    kind = type(model)
    fields = {"root": given} if kind.__pydantic_root_model__ and given is not None else given
    for name, field in kind.model_fields.items():
        value, at = getattr(model, name, None), f"{path}.{name}"
        keys = (*_keys_of_field(kind, name), name) if isinstance(fields, dict) else ()
        inner = next((fields[it] for it in keys if it in fields), None)
        if name not in model.model_fields_set and not _is_plain_factory(field.default_factory):
            yield _Generated(model, name, field.annotation, at)
        elif is_hooked and keys and inner in (None, "") and _is_filled(value, field.default):
            yield _Generated(model, name, field.annotation, at, bool(field.exclude))
        elif name in model.model_fields_set:
            yield from _generated_in_model(value, inner, at, is_hooked)
    for name, value in (model.__pydantic_private__ or {}).items():
        private = kind.__private_attributes__.get(name)
        if private and _has_equality(type(value)) and _is_filled(value, private.default):  # so it is no lock
            yield _Generated(model, name, Any, f"{path}.{name}", _is_plain_factory(private.default_factory))
