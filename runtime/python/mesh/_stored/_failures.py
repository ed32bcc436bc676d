"""Failures as entries of a history."""

from __future__ import annotations

import contextlib
import json
from typing import Callable, Iterator

from .._codec._class_names import _class_name
from .._codec._classes import _attributes_of
from .._codec._json_forms import _write_json
from .._codec._losses import _log_once
from .._core._errors import _describe, _text_of
from .._core._values import _MAX_VALUE_BYTES, Json
from ._freezer import _CUTS, _dump_failure, _Freezer, _Limits
from ._library_objects import _without_secrets
from ._old_releases import _in_form_of_0_3, _thaw_literals, _with_literals
from ._thawer import _Thawer

# A stored failure is JSON: "message", "type", and "objects", a table that begins with the failure.
# A value in it is a JSON scalar, or a list of a tag and the value's parts; ["object", N] refers to
# the table. The entry may also have the form of release 0.3, see _old_releases.py.
# If the failure has objects of _library_objects.py, "whole" is a second table with them, which release 0.4 ignores.


def _freeze(error: Exception, needs_form_of_0_3: bool = False, keeps_library_objects: bool = False,
            warn: Callable[[str], None] = _log_once, keeps_models: bool = False, keeps_clients: bool = False) -> bytes:
    """Writes a failure that _thaw() can read. Warns if the copy lacks something."""
    for limits in (it._replace(keeps_models=keeps_models, keeps_clients=keeps_clients) for it in _CUTS):
        with contextlib.suppress(Exception):
            frozen = _Freezer(error, limits)
            stored = {"message": _text_of(error), "type": frozen.objects[0]["class"], "objects": frozen.objects}
            if needs_form_of_0_3:
                stored.update(_in_form_of_0_3(error))
            if keeps_library_objects and frozen.has_library_objects:
                frozen = _add_whole(stored, error, limits) or frozen
            if len(entry := _dump_failure(stored)) > _MAX_VALUE_BYTES:
                continue
            copy = _thaw(entry)
            if frozen.losses or _text_of(copy) != stored["message"]:
                warn(_loss_of_copy(error, "; ".join(list(frozen.losses)[:5]) or "a part of its message"))
            if needs_form_of_0_3 or frozen.has_shared_objects or "whole" in stored:
                return entry
            return _with_literals(stored, copy) or entry
    warn(_loss_of_copy(error, "everything but its message"))
    return _freeze(Exception(_describe(error)), needs_form_of_0_3)


def _forms_for_callers(error: Exception, keeps_library_objects: bool, keeps_clients: bool) -> Iterator[bytes]:
    """Returns ever shorter forms of a handler's exception. They have "error" for other languages."""
    shown = {"type": type(error).__name__, "fields": dict(_plain_fields(error))}
    for keeps, keeps_all in (keeps_library_objects, keeps_clients), (keeps_library_objects, False), (False, False):
        frozen = _freeze(error, False, keeps, lambda _: None, keeps_models=keeps_all, keeps_clients=keeps_all)
        yield _dump_failure({**json.loads(frozen), "error": shown})
    for fields in (shown["fields"], {}):
        yield _dump_failure({"message": _text_of(error)[:500], "error": {**shown, "fields": fields}})


def _plain_fields(error: Exception) -> Iterator[tuple[str, object]]:
    """Returns the public attributes that have a form in JSON."""
    for name, value in _attributes_of(error).items():
        if not name.startswith("_"):
            with contextlib.suppress(Exception):
                yield name, json.loads(_write_json(_without_secrets(value)))


def _add_whole(stored: Json, error: Exception, limits: _Limits) -> _Freezer | None:
    """Adds the table "whole", unless a recipe does not fit this version of its library."""
    try:
        whole = _Freezer(error, limits, uses_recipes=True)
        _Thawer(whole.objects).value(["object", 0])
    except OverflowError:  # narrower limits follow
        raise
    except Exception:
        return None
    stored["whole"] = whole.objects
    return whole


def _loss_of_copy(error: Exception, loss: str) -> str:
    return (f"handlers get a copy of {_class_name(type(error))} that lacks {loss}. Keep what they decide by in"
            " plain attributes, and define its classes at the top of a module")


def _thaw(entry: bytes) -> Exception:
    """Creates a stored failure again. Raises if this code cannot do that in full."""
    stored = json.loads(entry)
    table = stored.get("whole") or stored.get("objects")
    error = _Thawer(table).value(["object", 0]) if table else _thaw_literals(stored)
    if not isinstance(error, Exception):
        raise TypeError(f"{stored['type']} is no exception")
    return error
