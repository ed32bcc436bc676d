"""Failures as entries of a history."""

from __future__ import annotations

import ast
import contextlib
import json
import sys
from typing import Any, Callable

from ._classes import _class_name
from ._errors import _MAX_TEXT, _describe, _log, _text_of
from ._freezer import _CUTS, _Freezer
from ._thawer import _Thawer
from ._values import _MAX_VALUE_BYTES, Json

# A stored failure is JSON: "message", "type", and "objects", a table that begins with the failure.
# A value in it is a JSON scalar, or a list of a tag and the value's parts; ["object", N] refers to
# the table. If the form of release 0.3 says the same, the entry has that too, as "python". Without
# it, a worker of 0.3 stops with a wrong version. At feature level 1 the mesh may still go back to
# 0.3, so there the entry always has that form, with what 0.3 itself would have kept.

_warned_of: set[str] = set()


def _freeze(error: Exception, is_at_level_1: bool = False) -> bytes:
    """Writes a failure that _thaw() can read. Warns once for its class if the copy lacks something."""
    for limits in _CUTS:
        with contextlib.suppress(Exception):
            frozen = _Freezer(error, limits)
            stored = {"message": _text_of(error), "type": frozen.objects[0]["class"], "objects": frozen.objects}
            if is_at_level_1:
                stored.update(_in_form_of_0_3(error))
            if len(entry := _dump_failure(stored)) > _MAX_VALUE_BYTES:
                continue
            copy = _thaw(entry)
            if frozen.losses or _text_of(copy) != stored["message"]:
                _warn_of_loss(error, "; ".join(list(frozen.losses)[:5]) or "a part of its message")
            return entry if is_at_level_1 or frozen.has_shared_objects else _with_literals(stored, copy) or entry
    _warn_of_loss(error, "everything but its message")
    return _freeze(Exception(_describe(error)), is_at_level_1)


def _dump_failure(stored: Json) -> bytes:
    return json.dumps(stored, ensure_ascii=False, separators=(",", ":")).encode(errors="backslashreplace")


def _warn_of_loss(error: Exception, loss: str) -> None:
    if (name := _class_name(type(error))) not in _warned_of:
        _warned_of.add(name)
        _log.warning("in every run, handlers get a copy of %s that lacks %s. Keep what they decide by in"
                     " plain attributes, and define its classes at the top of a module", name, loss)


def _thaw(entry: bytes) -> Exception:
    """Creates a stored failure again. Raises if this code cannot do that in full."""
    stored = json.loads(entry)
    error = _Thawer(stored["objects"]).value(["object", 0]) if "objects" in stored else _thaw_literals(stored)
    if not isinstance(error, Exception):
        raise TypeError(f"{stored['type']} is no exception")
    return error


def _in_form_of_0_3(error: Exception) -> Json:
    """Returns the literals of a failure, with its class or the nearest base class that 0.3 can create."""
    literals = _literals_of(error, _literal_or_text)
    for kind in type(error).__mro__:
        form = {"type": _class_name(kind), "python": literals}
        with contextlib.suppress(Exception):
            if type(_thaw_literals(form)) is kind:
                return form
    raise TypeError(f"release 0.3 cannot create a {type(error).__name__}")


def _literals_of(error: Exception, write: Callable[[Any], str]) -> Json:
    args = OSError.__reduce__(error)[1] if isinstance(error, OSError) else error.args
    return {"args": [write(it) for it in args], "fields": {name: write(it) for name, it in vars(error).items()}}


def _literal_or_text(value: Any) -> str:
    with contextlib.suppress(Exception):
        if len(source := repr(value)) <= _MAX_TEXT and ast.literal_eval(source) == value:
            return source
    return repr(_text_of(value))


def _with_literals(stored: Json, copy: Exception) -> bytes | None:
    """Returns the entry with the form of release 0.3 added; None if that form would lack something."""
    with contextlib.suppress(Exception):
        both = {**stored, "python": _literals_of(copy, repr)}
        if len(entry := _dump_failure(both)) <= _MAX_VALUE_BYTES:
            old = _Freezer(_thaw_literals(both), _CUTS[0])
            if json.dumps(old.objects) == json.dumps(stored["objects"]):
                return entry
    return None


def _thaw_literals(stored: Json) -> Exception:
    """Reads the form of release 0.3, in which arguments and attributes are Python literals."""
    module, _, name = stored["type"].partition(":")
    kind: Any = sys.modules[module]
    for part in name.split("."):
        kind = getattr(kind, part)
    if not issubclass(kind, Exception):
        raise TypeError(f"{name} is no exception")
    args = [ast.literal_eval(it) for it in stored["python"]["args"]]
    error: Exception = kind.__new__(kind, *args)
    next(it for it in kind.__mro__ if it.__module__ == "builtins").__init__(error, *args)
    vars(error).update({key: ast.literal_eval(it) for key, it in stored["python"]["fields"].items()})
    return error
