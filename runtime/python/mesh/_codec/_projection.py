"""Cuts a value down to its declared type, for exact kinds. Changes nothing in place."""

from __future__ import annotations

import collections
import copy
import dataclasses
import inspect
import uuid
from typing import Any

from ._conversions import _conversion_of
from ._hints import (
    _base_and_arguments,
    _hints_of_fields,
    _hints_of_items,
    _is_model,
    _is_typed_dict,
    _narrowed,
    _options_of,
)
from ._json_forms import _SCALARS, _class_of, _fields_in, _write_json
from ._losses import _dropped_keys


def _is_declared(kind: type, hint: Any) -> bool:
    """Returns whether a type names a class, or leaves it open as Any, Sequence and BaseModel do."""
    bases = [_base_and_arguments(it)[0] for it in _options_of(hint) if _narrowed(it, kind) is not None]
    return any(it is kind or it not in kind.__mro__ or it.__module__ in ("collections.abc", "enum", "pydantic.main")
               for it in bases)


def _projected(value: Any, hint: Any, in_model: bool = False) -> Any:
    """Gives each Pydantic model, all inside one, and each dict its declared class. Other subclasses stay."""
    if type(value) in _SCALARS:
        return value
    if isinstance(value, uuid.UUID) and "asyncpg." in type(value).__module__ and not _conversion_of(type(value)):
        return uuid.UUID(int=value.int)  # that subclass is only faster
    kind, options = _class_of(value), [it for it in _options_of(hint) if it is not type(None)]
    if _is_declared(kind, hint):
        hint = _narrowed(hint, kind)
    else:
        by_base = {_base_and_arguments(it)[0]: it for it in options}
        hint = next((by_base[it] for it in kind.__mro__ if it in by_base), options[0] if len(options) == 1 else Any)
    base = _base_and_arguments(hint)[0]
    if isinstance(value, dict):
        return _projected_dict(value, hint, in_model)
    if kind in (list, tuple, set, frozenset, collections.deque) or (kind is base and hasattr(kind, "_fields")):
        hints = _hints_of_items(hint, len(value))
        items = [_projected(it, own, in_model) for it, own in zip(value, hints)]
        if len(hints) != len(value) or all(new is old for new, old in zip(items, value)):
            return value
        return getattr(kind, "_make", kind)(items)
    if _generic_model_of(base) in kind.__mro__:  # a client may have left the type's variables open
        return _projected_model(value, base)
    if base not in kind.__mro__ or inspect.isabstract(base):
        return value
    if _is_model(base):
        return _projected_model(value, base)
    if dataclasses.is_dataclass(kind) and (base is kind or (in_model and hasattr(base, "__dataclass_fields__"))):
        record = copy.copy(value) if base is kind else object.__new__(base)
        for name, own in _hints_of_fields(hint).items():
            object.__setattr__(record, name, _projected(getattr(value, name), own, in_model))
        return record
    return value


def _generic_model_of(kind: Any) -> Any:
    """Returns Page for the model Page[Item], and None for other types."""
    return getattr(kind, "__pydantic_generic_metadata__", {}).get("origin")


def _projected_model(value: Any, model: Any) -> Any:
    """Makes the copy as pickle does, so that no validator runs."""
    fields = {name: _projected(it, model.model_fields[name].annotation, in_model=True)
              for name, it in _fields_in(value).items() if name in model.model_fields}
    extra = (value.model_extra or {}) if model.model_config.get("extra") == "allow" else None
    made = object.__new__(model)
    made.__setstate__({**value.__getstate__(), "__dict__": fields, "__pydantic_extra__": extra,
                       "__pydantic_fields_set__": value.model_fields_set & {*fields, *(extra or ())}})
    return made


def _projected_dict(value: dict[Any, Any], hint: Any, in_model: bool) -> Any:
    base, args = _base_and_arguments(hint)
    fields, others = {}, (*args, Any, Any)[1]
    if _is_model(base):
        fields = {key: it.annotation for name, it in base.model_fields.items() for key in (name, it.alias)}
    elif _is_typed_dict(base) or dataclasses.is_dataclass(base):
        fields, others = _hints_of_fields(hint), Any
    made = copy.copy(value) if base is type(value) else {}
    for key, it in value.items():
        made[key] = _projected(it, fields.get(key, others), in_model or _is_model(base))
    if _is_model(base) and any(_dropped_keys(made, parsed := base.model_validate_json(_write_json(made)), "value")):
        return parsed
    return made
