"""The additions to a value's JSON. They are stored as white space after the JSON, which every reader skips."""

from __future__ import annotations

import collections
import contextlib
import enum
import json
import pathlib
import typing
import uuid
import zlib
from datetime import date, datetime, time as time_of_day, timedelta
from decimal import Decimal
from typing import Any, Iterator

from .._core._values import _MAX_LARGE_BYTES, Json, _dump
from ._class_names import _class_name, _find_class, _is_findable, _load_class
from ._conversions import _conversion_of
from ._hints import _is_record, _options_of

# The additions are a tree of tags, with the shape of the JSON. A tag is an object, and each of its fields is optional:
#
#   is       the class, where the declared type does not tell it: a name in _STANDARD, or MODULE:NAME
#   lineage  at the top of a key's state: its class and that one's superclasses, for a reader that declares one of those
#   in       the tags of the parts, in the order of the JSON; for a registered class, the one of its stored form
#   keys     the tags of the keys, in the same order
#   zone     the key of a time's ZoneInfo
#   factory  the factory of a defaultdict, as a name in _STANDARD
#   kept     the fields of a record that its writer did not know
#   unset    the fields of a Pydantic model that were not set
#   built    the name of a model that is built without validation, as its API client has built it
#   ready    by key, the name and tags of each field that holds such a model, and is built before the validation
#   fields   by name, the fields of such a model that its validation does not restore. Each has "tags", and has
#            "json" if the model's JSON lacks a part
#
# The stored form is _ADDITIONS_MARK, the bits of the compressed tree (a space is 0, a tab is 1), and a space.

_ADDITIONS_MARK = b"\t\t \t   \t"
_ADDITIONS_STEP = "mesh.additions"  # a worker of release 0.4 cannot meet it, and so leaves the task to newer ones
_TO_WHITE_SPACE, _TO_BITS = bytes.maketrans(b"01", b" \t"), bytes.maketrans(b" \t", b"01")

_STANDARD: dict[str, Any] = {it.__name__: it for it in (
    str, int, float, bool, type(None), bytes, list, tuple, set, frozenset, dict, collections.deque, collections.Counter,
    collections.OrderedDict, collections.defaultdict, Decimal, uuid.UUID, date, datetime, time_of_day, timedelta,
    pathlib.Path, pathlib.PurePosixPath, pathlib.PureWindowsPath)}


def _with_additions(text: bytes, tags: Json) -> bytes:
    return text + _blanks_for(zlib.compress(_dump(tags), 9)) if tags else text


def _blanks_for(packed: bytes) -> bytes:
    bits = f"{int.from_bytes(packed, 'big'):0{8 * len(packed)}b}".encode()
    return _ADDITIONS_MARK + bits.translate(_TO_WHITE_SPACE) + b" "


def _packed_additions(data: bytes) -> tuple[bytes, bytes]:
    """Returns the JSON and the compressed tags, which may be empty."""
    if data.endswith(b" ") and data.startswith(_ADDITIONS_MARK, len(text := data.rstrip(b" \t"))):
        bits = data[len(text) + len(_ADDITIONS_MARK):-1].translate(_TO_BITS)
        if bits and len(bits) % 8 == 0:
            return text, int(bits, 2).to_bytes(len(bits) // 8, "big")
    return data, b""


def _split_additions(data: bytes) -> tuple[bytes, Json]:
    """Returns the JSON and its tags. White space of another library, or of a user, has no tags."""
    text, packed = _packed_additions(data)
    if packed:
        with contextlib.suppress(ValueError, RecursionError, zlib.error):
            if isinstance(tags := json.loads(zlib.decompressobj().decompress(packed, 4 * _MAX_LARGE_BYTES)), dict):
                return text, tags
    return data, {}


def _has_foreign_additions(data: bytes) -> bool:
    """Returns whether JSON ends in white space, beyond a line break, that this library has not written."""
    text = _split_additions(data)[0]
    if text[len(text.rstrip(b" \t\r\n")):] in (b"", b"\n", b"\r\n"):
        return False
    with contextlib.suppress(ValueError):
        json.loads(text)
        return True
    return False


def _changes_value(tag: Json) -> bool:
    """Returns whether a tag gives a reader another value, beyond the record of which fields were set."""
    fields = tag.get("fields", {}).values()
    return (not tag.keys().isdisjoint(("is", "zone", "factory", "built", "ready"))
            or any(map(_changes_value, (*tag.get("in", ()), *tag.get("keys", ()))))
            or any("json" in it or not it["tags"] or _changes_value(it["tags"]) for it in fields))


def _with_lineage(data: bytes, kind: type) -> bytes:
    """Adds the class of a record that has a record as a superclass, unless the additions name it already."""
    lineage = [_class_name(it) for it in kind.__mro__ if _is_record(it) and not it.__module__.startswith("pydantic.")]
    if len(lineage) < 2:
        return data
    text, tags = _split_additions(data)
    return data if "is" in tags else _with_additions(text, {**tags, "lineage": lineage})


def _names_other_class(data: bytes, kind: type) -> bool:
    """Returns whether the additions name another class of this program, so that its fields are not unknown ones."""
    tags = _split_additions(data)[1]
    name = tags.get("is") or next(iter(tags.get("lineage", ())), "")
    return bool(name) and _class_in_tags(name, kind, is_own=True) not in (None, kind)


def _is_superclass_in(lineage: list[str], hint: Any) -> bool:
    declared = {it.__qualname__ for it in _options_of(hint) if _is_of_user(it)}
    own, *superclasses = (it.partition(":")[2] for it in lineage)
    return own not in declared and not declared.isdisjoint(superclasses)


def _tags_of_parts(tag: Json, count: int, field: str = "in") -> list[Json]:
    parts: list[Json] = tag.get(field, [])
    return parts if len(parts) == count else [{}] * count


def _name_in_tags(kind: type) -> str:
    return kind.__name__ if _STANDARD.get(kind.__name__) is kind else _class_name(kind)


def _class_in_tags(name: str, hint: Any, is_own: bool) -> Any:
    """Returns the class with a name; None if there is none.

    A sender chooses only among standard types, enums, and the subclasses of the declared type. A value that the
    handler itself has written may have any record.
    """
    if name in _STANDARD:
        return _STANDARD[name]
    declared = [base for it in _options_of(hint) if _is_of_user(base := typing.get_origin(it) or it)]
    family = {it for base in declared for it in _family_of(base) if it is base or _is_findable(it)}
    # A module has another name where it is the main program.
    found = ([it for it in family if _class_name(it) == name]
             or [it for it in family if it.__qualname__ == name.partition(":")[2]])
    with contextlib.suppress(LookupError):
        kind = found[0] if len(found) == 1 else _load_class(name) if is_own else _find_class(name)
        if issubclass(kind, enum.Enum) or ((_is_record(kind) or _conversion_of(kind)) and (is_own or kind in family)):
            return kind
    return None


def _is_of_user(base: Any) -> bool:
    return isinstance(base, type) and base.__module__ not in ("builtins", "typing", "collections.abc")


def _family_of(base: type) -> Iterator[type]:
    yield base
    for subclass in type.__subclasses__(base):
        yield from _family_of(subclass)
