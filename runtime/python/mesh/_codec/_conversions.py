"""The user's own JSON for the classes of other libraries."""

from __future__ import annotations

import collections
import enum
import pathlib
import uuid
from datetime import datetime, time as time_of_day, timedelta
from decimal import Decimal
from typing import Any, Callable, NamedTuple

from .._core._values import T
from ._hints import _is_record

_WITH_OWN_JSON = (enum.Enum, bytes, list, tuple, set, frozenset, dict, collections.deque, pathlib.PurePath)
_WRITTEN_AS_SCALARS = (str, bool, float, type(None), Decimal, uuid.UUID, datetime, time_of_day, timedelta)


class _Conversion(NamedTuple):
    stored_as: Any
    write: Callable[[Any], Any]
    read: Callable[[Any], Any]


_registered_classes: dict[type, _Conversion] = {}


def register_class(cls: type[T], stored_as: Any, *, write: Callable[[T], Any], read: Callable[[Any], T]) -> None:
    """Lets the objects of a class and of its subclasses travel as another type, in this whole process.

        mesh.register_class(Fraction, str, write=str, read=Fraction)

    Call it before the first use, in each program that writes or reads the class. A later call replaces an earlier one.
    Inside a Pydantic model, only the model's own serializers and validators count.
    """
    if not (isinstance(cls, type) and callable(write) and callable(read)) or stored_as is cls:
        raise TypeError(f"the conversion of {cls!r:.120} is incomplete; give a class, another type and two functions,"
                        " as in register_class(Fraction, str, write=str, read=Fraction)")
    if _is_record(cls) or issubclass(cls, _WITH_OWN_JSON) or any(cls in it.__mro__ for it in _WRITTEN_AS_SCALARS):
        raise TypeError(f"the class {cls.__name__} has its JSON already, which stored values rely on; register the"
                        " class of the part that has none")
    _registered_classes[cls] = _Conversion(stored_as, write, read)


def _conversion_of(kind: Any) -> _Conversion | None:
    if not _registered_classes:
        return None
    return next((_registered_classes[it] for it in getattr(kind, "__mro__", ()) if it in _registered_classes), None)
