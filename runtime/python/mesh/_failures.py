"""Failures as entries of a history."""

from __future__ import annotations

import contextlib
import json

from ._classes import _class_name
from ._errors import _describe, _log, _text_of
from ._freezer import _CUTS, _dump_failure, _Freezer
from ._old_releases import _in_form_of_0_3, _thaw_literals, _with_literals
from ._thawer import _Thawer
from ._values import _MAX_VALUE_BYTES

# A stored failure is JSON: "message", "type", and "objects", a table that begins with the failure.
# A value in it is a JSON scalar, or a list of a tag and the value's parts; ["object", N] refers to
# the table. The entry may also have the form of release 0.3, see _old_releases.py.

_warned_of: set[str] = set()


def _freeze(error: Exception, needs_form_of_0_3: bool = False) -> bytes:
    """Writes a failure that _thaw() can read. Warns once for its class if the copy lacks something."""
    for limits in _CUTS:
        with contextlib.suppress(Exception):
            frozen = _Freezer(error, limits)
            stored = {"message": _text_of(error), "type": frozen.objects[0]["class"], "objects": frozen.objects}
            if needs_form_of_0_3:
                stored.update(_in_form_of_0_3(error))
            if len(entry := _dump_failure(stored)) > _MAX_VALUE_BYTES:
                continue
            copy = _thaw(entry)
            if frozen.losses or _text_of(copy) != stored["message"]:
                _warn_of_loss(error, "; ".join(list(frozen.losses)[:5]) or "a part of its message")
            if needs_form_of_0_3 or frozen.has_shared_objects:
                return entry
            return _with_literals(stored, copy) or entry
    _warn_of_loss(error, "everything but its message")
    return _freeze(Exception(_describe(error)), needs_form_of_0_3)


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
