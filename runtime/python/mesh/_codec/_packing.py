"""The one way of a value into the mesh: write it, read it back, add what the JSON lacks, and name what is lost."""

from __future__ import annotations

import collections.abc
import contextlib
import dataclasses
import enum
import itertools
from typing import Any, Callable, Container, Iterable, NamedTuple

from .._core._values import _MAX_LARGE_BYTES, _decode
from ._additions import _STANDARD, _split_additions, _with_additions
from ._conversions import _conversion_of
from ._hints import _classes_in, _is_model, _is_record, _options_of, _unread_keys
from ._json_forms import _class_of, _fields_in, _write, _write_json
from ._kinds import Kind
from ._losses import _BECOMES_TEXT, _LOSES_UNSET, _OTHER_VALUE, _differences, _log_once, _Loss, _masked, _path_to
from ._projection import _projected
from ._simple import _is_simple
from ._tagger import _Tagger, _Undeclared
from ._typed import _Converter, _is_raw

_MAX_LOSSES = 5  # that are named for one value
_UNREADABLE = "cannot be read as its declared type"
_UNDECLARED = "is no part of its declared type"
_DECLARE_OR_STRICT = "declare its type, or make the kind strict"


class _Place(NamedTuple):
    """Where a value goes, and how it is read there."""

    name: str  # like "the result of step 'charge'"
    hint: Any = Any
    max_bytes: int = _MAX_LARGE_BYTES
    write: Callable[[Any], bytes] = _write
    is_own: bool = False  # whether the code that writes the value also reads it
    is_open: bool = True  # whether a reader may name a type if `hint` is Any
    obstacle: str = ""  # the remedy, if no additions may travel
    undeclared: _Undeclared = _Undeclared.NOTHING
    only_warns: bool = False  # whether even a strict kind accepts a value whose JSON lacks something
    is_known_to_0_4: bool = True  # whether MESH_COMPAT=0.4 applies
    only_declared: bool = False  # whether nothing beyond the declared type is stored
    may_skip_validation: bool = False  # of a model that _builds_itself


class _Packed(NamedTuple):
    data: bytes
    losses: list[_Loss]
    hidden: tuple[_Loss, ...] = ()  # the stored fields that the dump of their model leaves out

    def accept(self, place: _Place, is_strict: bool, warn: Callable[[str], None]) -> bytes:
        """Returns the data, and warns of each loss. Raises ValueError for a value that is refused."""
        if refused := [it for it in self.losses
                       if it.is_fatal or (is_strict and (it.change == _UNREADABLE or not place.only_warns))]:
            raise ValueError(". And ".join(it.describe(place.name) for it in refused))
        for loss in (*self.losses, *self.hidden):
            warn(loss.describe(place.name))
        return self.data


def _pack(value: Any, place: _Place) -> _Packed:
    """Raises TypeError or ValueError if the value has no JSON. Leaves the check of the size to the caller."""
    if place.only_declared:
        with contextlib.suppress(Exception):  # also from a user's class. The check of the value names that fault
            value = value if _is_simple(value, place.hint) else _projected(value, place.hint)
    packed = _pack_for(value, place)
    if packed.losses and place.may_skip_validation and not (built := _pack_for(value, place, True)).losses:
        packed = built
    if packed.losses and (remedy := _remedy_for_aliases(type(value) if place.hint is Any else place.hint)):
        packed = packed._replace(losses=[it._replace(remedy=f"{remedy}, or {it.remedy}")
                                         if it.change in (_UNREADABLE, _OTHER_VALUE) else it for it in packed.losses])
    if place.only_declared:
        return _Packed(packed.data, [*packed.losses, *(it._replace(change=_UNDECLARED) for it in packed.hidden)])
    if not packed.losses or place.undeclared is _Undeclared.ALL:
        return packed
    if_strict = {(it.path, it.change) for it in _pack_for(value, place._replace(undeclared=_Undeclared.ALL)).losses}
    return _Packed(packed.data, [it if (it.path, it.change) in if_strict or it.is_fatal
                                 else it._replace(remedy=_DECLARE_OR_STRICT) for it in packed.losses], packed.hidden)


def _remedy_for_aliases(hint: Any) -> str:
    """Names a field in a type that Pydantic cannot read back; empty if there is none."""
    with contextlib.suppress(TypeError):  # the type cannot be hashed
        for record in sorted(_classes_in(hint), key=str):
            for name, key in _unread_keys(record).items():
                return (f"{record.__name__}.{name} is written as '{key}', but not read from there, so add that key to"
                        " its validation_alias with AliasChoices")
    return ""


def _pack_for(value: Any, place: _Place, skips_validation: bool = False) -> _Packed:
    try:
        data, hint, is_own = place.write(value), place.hint, place.is_own
    except (TypeError, ValueError) as error:
        if (path := _unwritable_part(value)) == "value":
            raise
        raise (TypeError if isinstance(error, TypeError) else ValueError)(f"{path}: {error}") from error
    if hint is Any and place.is_open:
        hint, is_own = _own_type(value), True
    if _is_simple(value, hint) or not (losses := _losses_of(value, data, hint, is_own, (), place.only_declared, True)):
        return _Packed(data, [])
    if data is value and losses[0].change != _UNREADABLE:  # bytes go as they are, and may be JSON already
        return _Packed(data, losses if bytes in _options_of(hint) else [])
    tagger, tags = _Tagger(is_own, place.undeclared, place.only_declared, skips_validation), dict[str, Any]()
    if not (hint is Any or hint is object or _is_raw(hint, is_own)):
        with contextlib.suppress(Exception):  # such as an annotation that cannot be read
            tags = tagger.tags(value, hint)
    obstacle, remaining = "", None
    if tags or (data is value and bytes in _options_of(hint)):
        richer = _with_additions(_write_json(value), tags)
        remaining = _losses_of(value, richer, hint, is_own, tagger.in_unions, place.only_declared)
        obstacle = place.obstacle or ("make the value smaller" if len(richer) > place.max_bytes else "")
        if not obstacle and not any(it.change == _UNREADABLE for it in remaining):
            return _Packed(richer, remaining, tuple(_first_losses(tagger.hidden)))
    losses = _losses_of(value, data, hint, is_own, tagger.in_unions, place.only_declared)
    return _Packed(data, [it._replace(remedy=obstacle) for it in losses] if remaining == [] else losses)


def _unwritable_part(value: Any, path: str = "value", depth: int = 20) -> str:
    """Returns the path of the innermost part that has no JSON."""
    parts: list[tuple[Any, Any]]
    if _is_model(type(value)):
        parts = [(name, it) for name, it in _fields_in(value).items() if not _has_json(value, name)]
    else:
        fields = _fields_in(value) if dataclasses.is_dataclass(type(value)) else value
        items = enumerate(value) if isinstance(value, (list, tuple, collections.deque, set, frozenset)) else ()
        pairs = fields.items() if isinstance(fields, collections.abc.Mapping) else items
        parts = list(itertools.islice((it for it in pairs if not _has_json(it[1])), 1))
    return _unwritable_part(parts[0][1], _path_to(path, parts[0][0]), depth - 1) if parts and depth else path


def _has_json(value: Any, field_of_model: str = "") -> bool:
    with contextlib.suppress(TypeError, ValueError):
        _write_json(value.model_dump(mode="json", include={field_of_model}) if field_of_model else value)
        return True
    return False


def _own_type(value: Any) -> Any:
    """Returns the type that a reader is expected to name, where the writer has declared none."""
    kind = _class_of(value)
    if kind in _STANDARD.values() or _is_record(kind) or isinstance(value, enum.Enum) or _conversion_of(kind):
        return kind
    return dict if isinstance(value, collections.abc.Mapping) else list if isinstance(value, list) else Any


def _losses_of(value: Any, data: bytes, hint: Any, is_own: bool, in_unions: Container[int] = (),
               only_declared: bool = False, is_probe: bool = False) -> list[_Loss]:
    """is_probe: asks only for the first difference of any sort, which shows that additions may be needed"""
    try:
        losses = _differences(value, _Converter(is_own).read_once(data, hint), "value", in_unions, only_declared)
        return [*itertools.islice(losses, 1)] if is_probe else _first_losses(
            it for it in losses if it.change != _BECOMES_TEXT)
    except Exception as error:  # also from the code of a user's class, which must not fail what can be stored
        return [_Loss(_masked(getattr(error, "path", "value")), _UNREADABLE, "correct the value or the type")]


def _first_losses(losses: Iterable[_Loss]) -> list[_Loss]:
    return list(itertools.islice(sorted(dict.fromkeys(losses), key=lambda it: not it.is_fatal), _MAX_LOSSES))


def _pack_at_client(value: Any, name: str, hint: Any, receiver: Kind[Any, Any] | str | None,
                    warn: Callable[[str], None] | None = None) -> bytes:
    """Gives the losses of a value to `warn` or to the log, or raises ValueError."""
    is_strict, only_declared = getattr(receiver, "strict", False), getattr(receiver, "exact", False)
    place = _Place(name, hint, undeclared=_Undeclared.ALL if is_strict else _Undeclared.NOTHING,
                   only_declared=only_declared)
    return _pack(value, place).accept(place, is_strict, warn or _log_once)


def _pack_supplied(value: Any) -> bytes:
    """Packs a value as a step of an exact kind does, or raises ValueError."""
    place = _Place("the supplied result", Any, is_own=True, undeclared=_Undeclared.ALL, only_declared=True)
    return _pack(value, place).accept(place, True, _log_once)


def _is_repetition(stored: bytes, data: bytes, value: Any, hint: Any) -> bool:
    """Returns whether stored bytes stand for a value that was packed as `data`. Release 0.4 stored no additions."""
    (old, old_tags), (new, new_tags) = _split_additions(stored), _split_additions(data)
    if isinstance(value, bytes):
        return old == new or (stored == value and not old_tags)
    if (not old_tags or old_tags == new_tags) and not any(_differences(_decode(old), _decode(new))):
        return True
    losses = _losses_of(value, stored, _own_type(value) if hint is Any else hint, True)
    return len(losses) < _MAX_LOSSES and all(it.change == _LOSES_UNSET and not old_tags for it in losses)
