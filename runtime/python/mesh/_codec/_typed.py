"""Reads JSON and its additions by annotations."""

from __future__ import annotations

import base64
import collections.abc
import contextlib
import dataclasses
import enum
import functools
import json
import pathlib
import re
import typing
import uuid
import zoneinfo
from datetime import date, datetime, time as time_of_day, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable, Literal

from .._core._errors import _flat_name
from .._core._values import Json, _decode, _iso_span
from ._additions import _STANDARD, _class_in_tags, _is_superclass_in, _split_additions, _tags_of_parts
from ._conversions import _conversion_of
from ._defaults import _generated_fields, _generated_in_model
from ._foreign import _JAVA_ZONE, _local_time, _mend_for_model, _own_form
from ._hints import (
    _UNIONS,
    _bare,
    _base_and_arguments,
    _builds_itself,
    _hints_of_fields,
    _hints_of_items,
    _is_model,
    _is_typed_dict,
    _narrowed,
)
from ._json_forms import _SCALARS, _ordered, _plain, _with_ordered_sets, _write_json
from ._losses import _is_equal, _log_once, _Loss, _masked
from ._simple import _fields_of_simple_class

_COLLECTIONS: dict[Any, Any] = {
    list: list, tuple: tuple, set: set, frozenset: frozenset, collections.deque: collections.deque,
    collections.abc.Sequence: list, collections.abc.MutableSequence: list, collections.abc.Iterable: list,
    collections.abc.Collection: list, collections.abc.Set: set}
_VALIDATION_ERRORS = (ValueError, AssertionError, ArithmeticError, RecursionError)
_MAPPINGS = (dict, collections.abc.Mapping, collections.abc.MutableMapping)


def _is_beyond_json(hint: Any) -> bool:
    """Returns whether a type has a part that json.dumps() refuses."""
    base, args = _base_and_arguments(hint)
    if isinstance(base, type) and not issubclass(base, (str, int, float, dict, list, tuple)) and (
            base in _FROM_TEXT or issubclass(base, (enum.Enum, set, frozenset))
            or dataclasses.is_dataclass(base) or _is_model(base) or _conversion_of(base)):
        return True
    return any(map(_is_beyond_json, args))


def _has_only_scalars_of(hint: Any, value: Json) -> bool:
    """Returns whether JSON has just the fields of a simple dataclass, and none of them needs a conversion."""
    fields = _fields_of_simple_class(hint) if type(hint) is type else {}
    for name, it in value.items():
        if type(it) not in _SCALARS or type(it) is not fields.get(name):
            return False
    return len(value) == len(fields) > 0


def _is_raw(hint: Any, is_own: bool) -> bool:
    """Returns whether a value of a type is read as bytes, and not as JSON."""
    base, args = _base_and_arguments(hint)
    is_optional = base in _UNIONS and args in ((bytes, type(None)), (type(None), bytes))
    return hint is bytes or (is_optional and not is_own)


def _read_as(data: bytes, hint: Any = Any) -> Any:
    """Reads a value for a client, and logs its losses. Raises ValueError, which names the part that does not fit."""
    converter = _Converter(False)
    value = converter.read(data, hint)
    for loss in converter.losses:
        _log_once(loss.describe("a value that the client reads"))
    return value


class _Written(float):
    """A number that keeps its digits for a Decimal."""

    __module__ = _flat_name(__name__)

    def __init__(self, text: str) -> None:
        self.text = text


_EXACT_DECODER = json.JSONDecoder(parse_float=_Written, parse_constant=str)


def _parsed(text: bytes) -> Any:
    return _EXACT_DECODER.decode(text.decode())


def _json_text(value: Any) -> str:
    """Writes parsed JSON again, with the same digits."""
    if isinstance(value, dict):
        return "{" + ",".join(f"{_json_text(name)}:{_json_text(it)}" for name, it in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(_json_text, value)) + "]"
    return value.text if isinstance(value, _Written) else json.dumps(value, ensure_ascii=False)


def _iso(text: str) -> str:
    """Returns a time in the one form that Python 3.9 reads: with microseconds, and without "Z"."""
    return re.sub(r"\.(\d+)", lambda it: f".{it[1]:0<6.6}", re.sub("Z$", "+00:00", text))


def _in_zone(moment: Any, key: str) -> Any:
    """Gives a time its zone back. In a repeated hour, the offset tells which one is meant."""
    first = moment.replace(tzinfo=zoneinfo.ZoneInfo(key))
    return first if first.utcoffset() == moment.utcoffset() else first.replace(fold=1)


def _java_time(value: Any, kind: Any) -> Any:
    """Reads a time as Jackson writes it: seconds for an Instant or a Duration, and a list for a local date or time."""
    if isinstance(value, list):
        return _local_time(value, kind)
    if kind in (datetime, timedelta):
        span = timedelta(microseconds=int(Decimal(_json_text(value)) * 10 ** 6))
        return span if kind is timedelta else datetime(1970, 1, 1, tzinfo=timezone.utc) + span
    raise ValueError()


_FROM_TEXT: dict[Any, Callable[[str], Any]] = {
    datetime: lambda it: datetime.fromisoformat(_iso(it)), time_of_day: lambda it: time_of_day.fromisoformat(_iso(it)),
    date: date.fromisoformat, timedelta: _iso_span, Decimal: Decimal, uuid.UUID: uuid.UUID,
    pathlib.Path: pathlib.Path, pathlib.PurePosixPath: pathlib.PurePosixPath,
    pathlib.PureWindowsPath: pathlib.PureWindowsPath, bytes: lambda it: base64.b64decode(it, validate=True)}
_BUILT_IN = {None, *_SCALARS, *_FROM_TEXT, *_COLLECTIONS, *_MAPPINGS}


class _Misfit(ValueError):
    """A part of a value is not of its type."""

    __module__ = _flat_name(__name__)

    def __init__(self, value: Any, hint: Any, path: str, why: object = "") -> None:
        name = hint if typing.get_args(hint) else getattr(hint, "__name__", hint)
        because = f" ({why!s:.500})" if why else ""
        super().__init__(f"{path:.300} is {_json_text(value):.120}, which is no {name}{because}")
        self.path = path


class _Converter:
    """Turns one stored value into the value of a type. A `path` names a part, and a `tag` has its additions.

    is_own: whether the value was written from this type, so that other names of fields or classes mean changed code
    defaults: what earlier runs have generated for missing fields, by path, as JSON and tags
    may_order: says whether sets get the library's order
    """

    def __init__(self, is_own: bool, defaults: Json | None = None,
                 may_order: Callable[[], bool] = lambda: True) -> None:
        self.generated: dict[str, tuple[Any, Any]] = {}  # the other defaults, by path, each with its type
        self.losses: list[_Loss] = []
        self.defects: list[Exception] = []  # the exceptions of users' classes that are no failures of a validation
        self._is_own = is_own
        self._defaults = defaults or {}
        self._may_order = may_order

    def read(self, data: bytes, hint: Any) -> Any:
        """Raises ValueError, which names the part that does not fit."""
        try:
            return self.read_once(data, hint)
        except _Misfit:  # only now, so that a union keeps the option that fits as it is
            other = self._sibling(_ForeignConverter)
        self.generated, self.losses = other.generated, other.losses
        return other.read_once(data, hint)

    def _sibling(self, kind: type[_Converter]) -> _Converter:
        other = kind(self._is_own, self._defaults, self._may_order)
        other.defects = self.defects
        return other

    def _call_user(self, code: Callable[..., Any], /, *args: Any, **keywords: Any) -> Any:
        try:
            return code(*args, **keywords)
        except _VALIDATION_ERRORS:
            raise
        except Exception as error:
            if error.__traceback__ and error.__traceback__.tb_next:  # or else the arguments do not fit
                self.defects.append(error)
            raise

    def read_once(self, data: bytes, hint: Any) -> Any:
        if hint is None or hint is type(None):
            return None
        if _is_raw(hint, self._is_own):
            return data if data or hint is bytes else None
        data, tag = _split_additions(data)
        if hint is Any or hint is object:
            if tag.keys() - {"kept", "unset", "lineage", "built", "ready"}:
                self.losses.append(_Loss("value", "was sent with classes, and is read as plain JSON", "name its type"))
            return _decode(data)
        try:
            value = _parsed(data) if data else None
        except ValueError:
            value = data.decode()
        if hint is str and not isinstance(value, str) and not self._is_own and data != b"null":
            return data.decode()  # HTTP and the command line send a text without quotes
        try:
            if tag.get("lineage") and _is_superclass_in(tag["lineage"], hint):
                hint = self._tagged_type(hint, tag["lineage"][0], "value", is_own=False)
            return self.convert(value, hint, "value", tag)
        except (TypeError, RecursionError) as error:
            raise ValueError(str(error)) from error

    def convert(self, value: Any, hint: Any, path: str, tag: Json) -> Any:
        if type(value) is hint and hint in _SCALARS and not tag:
            return value
        hint = _bare(hint)
        try:
            if type(value) is dict and not tag and _has_only_scalars_of(hint, value):
                return hint(**value)
            if "is" in tag:
                hint = self._tagged_type(hint, tag["is"], path, self._is_own)
            if hint is Any:
                if not (tag and isinstance(value, (list, dict))):
                    return value if type(value) in _SCALARS else json.loads(_json_text(value))
                hint = type(value)
            if _base_and_arguments(hint)[0] in _UNIONS:
                return self._union(value, hint, path, {name: it for name, it in tag.items() if name != "is"})
            return self._build(value, hint, path, tag)
        except _Misfit:
            raise
        except Exception as error:  # also from the checks of a user's class
            raise _Misfit(value, hint, path, str(error)) from error

    def _tagged_type(self, hint: Any, name: str, path: str, is_own: bool) -> Any:
        """Returns the type of the class that a tag names. A declared type that contradicts the class comes first."""
        if kind := _class_in_tags(name, hint, is_own):
            return kind if hint is Any else _narrowed(hint, kind) or hint
        if is_own:
            raise ValueError(f"it was stored as a {name}; keep that class, and import its module at the start")
        self.losses.append(_Loss(_masked(path), f"was sent as a {name:.200}, and arrives as its declared type",
                                 "declare that class, and import its module at the start"))
        return hint

    def _build(self, value: Any, hint: Any, path: str, tag: Json) -> Any:
        base, args = _base_and_arguments(hint)
        is_number = type(value) in (int, _Written)
        if type(value) is base and base in _SCALARS:
            return value
        if base is Literal:
            return next(it for it in args if json.dumps(_plain(it)) == json.dumps(value))
        if base is None and value is None or (base in (int, float) and type(value) is bool and self._is_own):
            return value
        if base is float and is_number:
            return float(value) if float(value) == value else value
        if base is int and is_number and Decimal(value.text) == int(value):
            return int(value)
        if base in _FROM_TEXT and (isinstance(value, str) or (base is Decimal and is_number)):
            made = _FROM_TEXT[base](_json_text(value) if is_number else value)
            return _in_zone(made, tag["zone"]) if "zone" in tag and base in (datetime, time_of_day) else made
        if base in (datetime, date, time_of_day, timedelta) and (is_number or isinstance(value, list)):
            return _java_time(value, base)
        if base in _COLLECTIONS and isinstance(value, list):
            made = _COLLECTIONS[base](self._items(value, hint, path, tag))
            return _ordered(made, self._may_order) if isinstance(made, (set, frozenset)) else made
        if base in _MAPPINGS and isinstance(value, dict):
            return self._mapping(value, args, path, tag)
        if base in _BUILT_IN:
            raise ValueError()
        return self._instance(value, hint, path, tag)

    def _instance(self, value: Any, hint: Any, path: str, tag: Json) -> Any:
        base = _base_and_arguments(hint)[0]
        if conversion := _conversion_of(base):
            stored = self.convert(value, conversion.stored_as, path, tag.get("in", [{}])[0])
            return self._call_user(conversion.read, stored)
        if _is_model(base):
            return self._model(value, base, path, tag)
        if isinstance(base, enum.EnumMeta):
            members: list[Any] = [it for it in base.__members__.values() if _plain(it) == value]  # type: ignore[var-annotated]
            return members[0] if members else base(value)
        if hasattr(base, "_fields") and isinstance(value, list):
            return base(*self._items(value, hint, path, tag))
        if dataclasses.is_dataclass(base) or hasattr(base, "_fields") or _is_typed_dict(base):
            return self._record(value, hint, path, tag)
        if base in (collections.Counter, collections.OrderedDict, collections.defaultdict):
            if not isinstance(value, dict):
                raise ValueError()
            items = self._mapping(value, typing.get_args(hint), path, tag)
            factory = _STANDARD.get(tag.get("factory", ""))
            return collections.defaultdict(factory, items) if base is collections.defaultdict else base(items)
        if isinstance(base, type) and issubclass(base, str) and isinstance(value, str):
            return base(value)
        raise TypeError("JSON cannot be read as that type; use a dataclass or a Pydantic model, or call"
                        " mesh.register_class()")

    def _items(self, values: list[Any], hint: Any, path: str, tag: Json) -> list[Any]:
        hints, tags = _hints_of_items(hint, len(values)), _tags_of_parts(tag, len(values))
        if len(values) != len(hints):
            raise ValueError(f"it needs {len(hints)} items")
        return [self.convert(it, hints[at], f"{path}[{at}]", tags[at]) for at, it in enumerate(values)]

    def _mapping(self, value: Json, args: tuple[Any, ...], path: str, tag: Json) -> dict[Any, Any]:
        keys, values = (*args, Any, Any)[:2]
        parts = zip(value.items(), _tags_of_parts(tag, len(value), "keys"), _tags_of_parts(tag, len(value)))
        return {self._key(key, keys, path, key_tag): self.convert(it, values, f"{path}[{key!r}]", part_tag)
                for (key, it), key_tag, part_tag in parts}

    def _key(self, key: str, hint: Any, path: str, tag: Json) -> Any:
        try:
            return self.convert(key, hint, f"a key of {path}", tag)
        except _Misfit:
            with contextlib.suppress(ValueError):  # JSON has put a number or a tuple in quotes
                return self.convert(_parsed(key.encode()), hint, path, tag)
            raise

    def _record(self, value: Any, hint: Any, path: str, tag: Json) -> Any:
        if not isinstance(value, dict):
            raise ValueError()
        record, hints = _base_and_arguments(hint)[0], _hints_of_fields(hint)
        is_open = _is_typed_dict(record)  # it keeps further keys
        if self._is_own and not is_open and (new := hints.keys() - value.keys()):
            if lost := value.keys() - hints.keys() - set(tag.get("kept", ())):
                raise ValueError(f"the field '{min(lost)}' seems to be renamed to '{min(new)}'; keep the old one")
        fields = {name: self.convert(it, hints.get(name, Any), f"{path}.{name}", part_tag)
                  for (name, it), part_tag in zip(value.items(), _tags_of_parts(tag, len(value)))
                  if is_open or name in hints}
        if is_open:
            return fields
        if (len(fields) == len(hints) and _fields_of_simple_class(record)) or not dataclasses.is_dataclass(record):
            return record(**fields)
        return self._dataclass(record, fields, hints, path)

    def _dataclass(self, record: Any, fields: Json, hints: Json, path: str) -> Any:
        kept = {name: self._default(f"{path}.{name}", it) for name, it in hints.items()
                if fields.get(name) is None and f"{path}.{name}" in self._defaults}
        fields.update(kept)
        later = {name: fields.pop(name) for name, it in record.__dataclass_fields__.items()
                 if not it.init and name in fields}
        made = self._call_user(record, **fields)
        for name, it in {**later, **kept}.items():
            object.__setattr__(made, name, it)
        for name in _generated_fields(made, {**fields, **later}):
            self.generated[f"{path}.{name}"] = getattr(made, name), hints[name]
        return made

    def _default(self, path: str, hint: Any) -> Any:
        text, tag = self._defaults[path]
        return self.convert(_parsed(text.encode()), hint, path, tag)

    def _model(self, value: Any, model: Any, path: str, tag: Json) -> Any:
        build = functools.partial(self._new_model, value, model, path, tag)
        self._settle_defaults(made := build(), value, path, build)
        made = _with_ordered_sets(made, functools.partial(_ordered, may_order=self._may_order))
        for name, field in tag.get("fields", {}).items():
            if name in model.model_fields:
                self._restore_field(made, name, field, f"{path}.{name}")
        made.model_fields_set.difference_update(tag.get("unset", ()))
        return made

    def _new_model(self, value: Any, model: Any, path: str, tag: Json) -> Any:
        text = _json_text(value)
        if tag.get("built") == model.__name__ and _builds_itself(model):
            return model.model_construct(**json.loads(text))
        ready = {key: self.convert(value[key], model.model_fields[name].annotation, f"{path}.{name}", tags)
                 for key, (name, tags) in tag.get("ready", {}).items() if name in model.model_fields}
        if ready:
            return self._call_user(model.model_validate, {**json.loads(text), **ready})
        return self._call_user(model.model_validate_json, text)

    def _settle_defaults(self, model: Any, value: Any, path: str, build: Callable[[], Any]) -> None:
        """Restores or notes what a model has generated. A hidden value counts only if a second reading has another."""
        generated, second = list(_generated_in_model(model, value, path)), {}
        if any(it.is_hidden and it.path not in self._defaults for it in generated):
            second = {it.path: it.get() for it in _generated_in_model(build(), value, path)}
        for it in generated:
            if it.path in self._defaults:
                it.set(self._default(it.path, it.hint))
            elif not (it.is_hidden and _is_equal(it.get(), second.get(it.path))):
                self.generated[it.path] = it.get(), it.hint

    def _restore_field(self, model: Any, name: str, field: Json, path: str) -> None:
        """Replaces a validated field. A sender's additions must not change what the validation has seen."""
        validated, before = getattr(model, name), None if self._is_own else _plain(model)
        text = field["json"].encode() if "json" in field else _write_json(validated)
        vars(model)[name] = self.convert(_parsed(text), type(model).model_fields[name].annotation, path, field["tags"])
        if not self._is_own and _plain(model) != before:
            vars(model)[name] = validated
            self.losses.append(_Loss(_masked(path), "is changed by its validation", "let the model accept its dump"))

    def _union(self, value: Any, hint: Any, path: str, tag: Json) -> Any:
        """Takes the first type that loses nothing of the value, or else the first that fits."""
        options = [it for it in typing.get_args(hint) if value is None or it is not type(None)]
        if len(options) == 1 or type(value) in options:
            return self.convert(value, options[0] if len(options) == 1 else type(value), path, tag)
        fitting = []
        for option in options:
            trial = self._sibling(type(self))
            with contextlib.suppress(_Misfit):
                fitting.append((trial.convert(value, option, path, tag), trial))
        if not fitting:
            raise _Misfit(value, hint, path)
        if not isinstance(value, str):  # a number or a list is a time only if it can be nothing else
            fitting.sort(key=lambda it: isinstance(it[0], (date, time_of_day, timedelta)))
        known = {name: it for name, it in value.items() if name not in tag["kept"]} if "kept" in tag else value
        exact = [it for it in fitting if _plain(it[0]) == known]
        if len({type(it) for it, _ in exact if dataclasses.is_dataclass(it) or _is_model(it)}) > 1:
            raise _Misfit(value, hint, path, "several classes fit; tell them apart by a field with a Literal")
        made, trial = (exact or fitting)[0]
        self.generated.update(trial.generated)
        self.losses += trial.losses
        return made


class _ForeignConverter(_Converter):
    """Also reads the forms that only Java or TypeScript write."""

    def _build(self, value: Any, hint: Any, path: str, tag: Json) -> Any:
        base = _base_and_arguments(hint)[0]
        made = super()._build(_own_form(value, dict if base in _MAPPINGS else base), hint, path, tag)
        if base is datetime and isinstance(value, str) and made.tzinfo and (zoned := _JAVA_ZONE.fullmatch(value)):
            with contextlib.suppress(LookupError, ValueError, OSError):  # an unknown zone leaves the offset
                return made.astimezone(zoneinfo.ZoneInfo(zoned[2]))
        return made

    def _model(self, value: Any, model: Any, path: str, tag: Json) -> Any:
        try:
            return super()._model(value, model, path, tag)
        except ValueError as error:
            text = _json_text(value)
            mended = _mend_for_model(_parsed(text.encode()), error) if hasattr(error, "errors") else value
            if _json_text(mended) == text:
                raise
        return self._model(mended, model, path, tag)  # each round leaves fewer foreign forms
