"""Tasks and durable workflows of a mesh, for Python. Copy this file; it needs no other package.

    worker = mesh.Worker(mesh.Client("http://127.0.0.1:7070"))

    @worker.handle("order", sticky_cancel=True)
    def order(task: mesh.Task) -> str:
        receipt = task.step("charge", charge, task.payload)
        task.signal("approved")
        return task.step("ship", ship, receipt, retries=5)

    worker.run()

Whatever a handler has seen and acted on is stored with its task, and every later run sees the same.

Begin with Client, Worker and Task. _Flow has the rules of a replay, _Steps runs and retries steps,
_Cancellation delivers a cancel, and _Outbox sends what _History adds. They follow docs/histories.md,
like the Java package dev.mesh.task.replay. _Freezer and _Thawer copy failures, and _LeaseKeeper
starts this file as a process that renews leases.
"""

from __future__ import annotations

import array
import ast
import base64
import builtins
import collections
import concurrent.futures
import contextlib
import dataclasses
import datetime
import decimal
import enum
import fractions
import functools
import http.client
import importlib
import inspect
import ipaddress
import itertools
import json
import logging
import math
import os
import pathlib
import queue
import re
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import traceback
import types
import urllib.parse
import uuid
import weakref
import zoneinfo
from collections import Counter
from datetime import timedelta
from typing import Any, Callable, Coroutine, Generic, Iterable, Iterator, NamedTuple, NoReturn, TypeVar, Union

__all__ = ["Cancelled", "Client", "MeshError", "NotCompleted", "Pending", "PermanentFailure",
           "Task", "Worker", "WrongVersion"]

T = TypeVar("T")
Json = dict[str, Any]
Seconds = Union[float, timedelta]
Handler = Callable[["Task"], Any]
Work = Callable[..., Union["concurrent.futures.Future[T]", Coroutine[Any, Any, T], T]]

_log = logging.getLogger("mesh")
_this_thread = threading.local()

_FILE = os.path.abspath(globals().get("__file__", ""))
_MAX_VALUE_BYTES = 256 * 1024
_MAX_STATE_BYTES = 32 * 1024
_MAX_TEXT = 2_000
_MAX_AWAITED = 100
_OLD_WAY = "let older tasks take their old way (see version), and retry this task"
_ABORTED = 499  # in place of a proxy's 400 for a claim that a stopping worker has half closed


class MeshError(Exception):
    """A request that was refused with an HTTP status, or that no peer has answered (status 0)."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status

    @property
    def is_passing(self) -> bool:
        """Whether the same request may succeed later. It may have taken effect, too."""
        return self.status in (0, 408, 429) or self.status >= 500


class NotCompleted(Exception):
    """A task, a child or a predecessor has ended without a result."""


class PermanentFailure(Exception):
    """A failure that no retry can help, neither of the step nor of the task."""


class WrongVersion(Exception):
    """This code cannot run the task. Other workers get it, and no retry is used."""


class Cancelled(Exception):
    """The task was cancelled, or has expired. Steps after this exception clean up."""


class _Left(BaseException):
    """Takes the thread out of the handler, because the run has ended. Handlers let it pass."""


# ---- values


def _dump(value: Any) -> bytes:
    return json.dumps(value, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode()


def _encode(value: Any) -> bytes:
    """Writes bytes as they are, None as nothing, and any other value as JSON."""
    return value if isinstance(value, bytes) else b"" if value is None else _dump(value)


def _decode(data: bytes) -> Any:
    """Reads JSON, or else text, or else bytes."""
    with contextlib.suppress(ValueError):
        return json.loads(data.decode(), parse_constant=str) if data else None
    with contextlib.suppress(ValueError):
        return data.decode()
    return data


def _field(name: str, data: bytes) -> Json:
    try:
        return {name: data.decode()}
    except UnicodeDecodeError:
        return {name + "Base64": base64.b64encode(data).decode()}


def _bytes_of(fields: Json, name: str) -> bytes:
    return base64.b64decode(fields.get(name + "Base64", "")) or fields.get(name, "").encode()


def _seconds(span: Seconds) -> float:
    return span.total_seconds() if isinstance(span, timedelta) else span


def _millis(span: Seconds) -> int:
    return round(1000 * min(max(_seconds(span), 0), 365_000 * 86_400))


def _path(task_id: str, *more: str) -> str:
    return "/v1/tasks/" + "/".join(urllib.parse.quote(it, safe=":") for it in (task_id, *more))


def _task_fields(fields: Json) -> Json:
    """Translates the options of Client.submit() into the fields of POST /v1/tasks."""
    task = dict(fields)
    for option, name in (("key", "serialKey"), ("tenant", "fairTenant")):
        if (value := task.pop(option, None)) is not None:
            task[name] = str(value)  # the mesh would ignore a number
    for option, name in (("key_ttl", "serialTtl"), ("key_wait", "serialWait")):
        if (value := task.pop(option, None)) is not None:
            task[name] = value if isinstance(value, str) else f"{_millis(value)}ms"
    if (weight := task.pop("weight", None)) is not None:
        task["fairWeight"] = weight
    for mode in ("debounce", "singleton"):
        if task.pop(mode, False) and task.setdefault("serialMode", mode) != mode:
            raise ValueError(f"the task has the modes {task['serialMode']} and {mode}; choose one")
    return task


def _id_with_key(task: Json) -> str:
    """Returns the id that the mesh gives to a submitted task: KEY~ID if the task has a key."""
    task_id, key = str(task["id"]), task.get("serialKey")
    return f"{key}~{task_id}" if isinstance(key, str) and not task_id.startswith(key + "~") else task_id


# ---- failures


def _text_of(value: Any) -> str:
    try:
        return str(value)[:_MAX_TEXT]
    except Exception:
        return type(value).__name__


def _describe(error: BaseException) -> str:
    return f"{type(error).__name__}: {_text_of(error)}"


# A stored failure is JSON: "message", "type", and "objects", a table that begins with the failure.
# A value in it is a JSON scalar, or a list of a tag and the value's parts; ["object", N] refers to
# the table. If the form of release 0.3 says the same, the entry has that too, as "python". Without
# it, a worker of 0.3 stops with a wrong version.

_GROUP: Any = getattr(builtins, "BaseExceptionGroup", ())  # from Python 3.11 on
_UNSET = object()

# The types that are made from their text.
_TEXTUAL: dict[str, Any] = {it.__name__: it for it in (
    float, complex, decimal.Decimal, fractions.Fraction, uuid.UUID, pathlib.PurePosixPath,
    pathlib.PureWindowsPath, pathlib.PosixPath, pathlib.WindowsPath, ipaddress.IPv4Address,
    ipaddress.IPv6Address, ipaddress.IPv4Network, ipaddress.IPv6Network)}

# The types that are made from other values: how to take them apart, and how to put them together.
_COMPOSED: dict[Any, tuple[Callable[[Any], Iterable[Any]], Callable[..., Any]]] = {
    bytes: (lambda it: [base64.b64encode(it).decode()], base64.b64decode),
    int: (lambda it: [hex(it)], lambda it: int(it, 16)),
    range: (lambda it: [it.start, it.stop, it.step], range),
    timedelta: (lambda it: [it.days, it.seconds, it.microseconds], timedelta),
    datetime.date: (lambda it: [it.isoformat()], datetime.date.fromisoformat),
    datetime.time: (lambda it: [it.replace(tzinfo=None).isoformat(), it.tzinfo, it.fold],
                    lambda at, zone, fold: datetime.time.fromisoformat(at).replace(tzinfo=zone, fold=fold)),
    datetime.datetime: (lambda it: [it.date(), it.timetz()], datetime.datetime.combine),
    datetime.timezone: (lambda it: it.__getinitargs__(), datetime.timezone),
    zoneinfo.ZoneInfo: (lambda it: [it.key], zoneinfo.ZoneInfo),
    array.array: (lambda it: [it.typecode, tuple(it)], array.array),
    types.MappingProxyType: (lambda it: [dict(it)], types.MappingProxyType),
    tuple: (lambda it: it, lambda *items: items),
    frozenset: (lambda it: it, lambda *items: frozenset(items)),
}
_COMPOSERS = {kind.__name__: make for kind, (_, make) in _COMPOSED.items()}

# The types whose subclasses are copied, too.
_IMMUTABLE: tuple[Any, ...] = (tuple, frozenset, str, bytes, int, float)
_MUTABLE: tuple[Any, ...] = (list, set, bytearray, collections.deque, dict, collections.OrderedDict,
                             collections.defaultdict)
_RECORDS = (types.SimpleNamespace, collections.ChainMap, collections.UserDict, collections.UserList,
            collections.UserString)

# The only modules that an entry may have imported: a step often loads them without naming them.
_IMPORTABLE = {"asyncio.exceptions", "concurrent.futures._base", "concurrent.futures.process",
               "concurrent.futures.thread", "multiprocessing.context", "multiprocessing.pool",
               "sqlite3", "urllib.error"}

_warned_of: set[str] = set()


class _Limits(NamedTuple):
    text: int
    items: int
    depth: int


# A failure is written within the first of these limits that makes it fit into an entry.
_CUTS = [_Limits(*it) for it in (
    (_MAX_VALUE_BYTES, _MAX_VALUE_BYTES, 60), (100_000, 10_000, 60), (20_000, 1_000, 60),
    (_MAX_TEXT, 100, 20), (_MAX_TEXT, 10, 4), (200, 10, 0))]


def _class_name(kind: type) -> str:
    return f"{kind.__module__}:{kind.__qualname__}"


def _find_class(name: str) -> Any:
    module, _, path = name.partition(":")
    found: Any = importlib.import_module(module) if module in _IMPORTABLE else sys.modules.get(module)
    for part in path.split("."):
        found = inspect.getattr_static(found, part, None)
    if not issubclass(type(found), type):
        raise LookupError(f"there is no class {name}")
    return found


def _is_findable(kind: type) -> bool:
    with contextlib.suppress(LookupError):
        return _find_class(_class_name(kind)) is kind
    return False


def _base_of(kind: Any) -> Any:
    """Returns the class that allocates the instances of a class; None if they cannot be copied."""
    base = kind
    if issubclass(kind, BaseException):
        while not isinstance(vars(base).get("__new__"), types.BuiltinFunctionType):
            base = base.__base__
        return base
    known = (*_IMMUTABLE, *_MUTABLE, types.SimpleNamespace, object)
    # Passes the classes that are written in Python: mutable heap types without a __new__ in C.
    while (base not in known and base.__flags__ & 0x300 == 0x200
           and not isinstance(vars(base).get("__new__"), types.BuiltinFunctionType)):
        base = base.__base__
    is_data = base is not object or dataclasses.is_dataclass(kind) or issubclass(kind, _RECORDS)
    is_inert = not issubclass(kind, enum.Enum) and not any("__del__" in vars(it) for it in kind.__mro__)
    return base if base in known and is_data and is_inert else None


def _allocate(kind: Any, arguments: Callable[[], Iterable[Any]]) -> Any:
    """Creates an instance without the __new__ and __init__ that its class has in Python."""
    base = _base_of(kind)
    if base is None:
        raise TypeError(f"{_class_name(kind)} is no longer a class of data")
    if base not in _IMMUTABLE:
        with contextlib.suppress(TypeError):  # groups need arguments, like some exceptions in C
            return base.__new__(kind)
    return base.__new__(kind, *arguments())


def _slots_of(kind: type) -> dict[str, Any]:
    """Returns the descriptors of slots and of fields in C, such as args, __cause__ and errno."""
    slots: dict[str, Any] = {}
    for base in kind.__mro__:
        if base not in (object, _GROUP, *_IMMUTABLE, collections.deque):
            for name, it in vars(base).items():
                if type(it) in (types.MemberDescriptorType, types.GetSetDescriptorType) and name not in (
                        "__dict__", "__weakref__", "__traceback__"):
                    slots[f"{base.__name__}.{name}" if name in slots else name] = it
    if "__suppress_context__" in slots:  # last, because setting __cause__ changes it
        slots["__suppress_context__"] = slots.pop("__suppress_context__")
    return slots


def _read_slot(slot: Any, owner: Any) -> Any:
    try:
        return slot.__get__(owner)
    except AttributeError:
        return _UNSET


def _attributes_of(owner: Any) -> Json:
    try:
        attributes: Json = object.__getattribute__(owner, "__dict__")
        return attributes
    except AttributeError:
        return {}


def _declared_fields(kind: Any) -> list[str]:
    """Returns the fields of a dataclass or a named tuple, which a later run must have, too."""
    if dataclasses.is_dataclass(kind):
        return sorted(it.name for it in dataclasses.fields(kind))
    return list(getattr(kind, "_fields", ())) if issubclass(kind, tuple) else []


def _is_plain_factory(factory: Any) -> bool:
    return factory is None or factory in (*_IMMUTABLE, *_MUTABLE, bool, Counter, decimal.Decimal)


class _Freezer:
    """Writes a failure as a table of objects, and notes what the table lacks."""

    def __init__(self, error: BaseException, limits: _Limits) -> None:
        self.objects: list[Json] = []
        self.losses: dict[str, None] = {}
        self.has_shared_objects = False
        self._limits = limits
        self._seen: dict[int, tuple[int, Any]] = {}  # holds each object, so that its id stays its own
        self._room = _MAX_VALUE_BYTES
        self._object(error, 0)

    def _lose(self, what: str) -> None:
        self.losses[what] = None

    def _cut(self, whole: Any, limit: int) -> Any:
        if len(whole) > limit:
            self._lose(f"the end of long texts and collections, to fit into {_MAX_VALUE_BYTES} bytes")
        return whole[:limit]

    def _items(self, items: Iterable[Any]) -> Any:
        return self._cut(list(itertools.islice(items, self._limits.items + 1)), self._limits.items)

    def _value(self, value: Any, depth: int) -> Any:
        kind = type(value)
        if kind in (str, bytes):
            value = self._cut(value, self._limits.text)
        self._room -= 1 + (len(value) if kind is str else 0)
        if self._room < 0:
            raise OverflowError("the failure is too large")
        if (value is None or kind in (bool, str) or (kind is int and abs(value) < 2 ** 63)
                or (kind is float and math.isfinite(value))):
            return value
        if _TEXTUAL.get(kind.__name__) is kind:
            return [kind.__name__, self._value(str(value), depth)]
        if id(value) in self._seen:
            return self._object(value, depth)
        if depth > self._limits.depth + (4 if kind in _COMPOSED else 0):
            self._lose(f"what is nested more than {self._limits.depth} deep")
            return None
        if kind in _COMPOSED and (kind is not zoneinfo.ZoneInfo or value.key):
            parts = _COMPOSED[kind][0](self._with_known_zone(value))
            parts = self._items(parts) if kind in _IMMUTABLE else parts
            return [kind.__name__, *[self._value(it, depth + 1) for it in parts]]
        if issubclass(kind, type) and _is_findable(value):
            return ["class", _class_name(value)]
        if issubclass(kind, enum.Enum) and _is_findable(kind):
            if vars(kind)["_member_map_"].get(value._name_) is value:
                return ["enum", _class_name(kind), value._name_]
            if issubclass(kind, enum.Flag):
                return ["flags", _class_name(kind), value._name_, self._value(value._value_, 0)]
        if issubclass(kind, BaseException) or (_base_of(kind) and _is_findable(kind)):
            return self._object(value, depth)
        return self._value(self._substitute(value), depth)

    def _with_known_zone(self, value: Any) -> Any:
        zone = value.tzinfo if type(value) in (datetime.datetime, datetime.time) else None
        if zone is None or type(zone) is datetime.timezone or (type(zone) is zoneinfo.ZoneInfo and zone.key):
            return value
        self._lose(f"a {type(zone).__name__}, which becomes its offset")
        offset = value.utcoffset()
        return value.replace(tzinfo=None if offset is None else datetime.timezone(offset))

    def _substitute(self, value: Any) -> Any:
        base: Any = next((it for it in type(value).__mro__ if it in (*_IMMUTABLE, *_MUTABLE)), None)
        self._lose(f"a {type(value).__name__}, which becomes a {base.__name__ if base else 'text'}")
        if base is None:
            return _text_of(value)
        return str.__str__(value) if base is str else dict(value) if issubclass(base, dict) else base(value)

    def _object(self, value: Any, depth: int) -> Any:
        if id(value) in self._seen:
            self.has_shared_objects = True
            return ["object", self._seen[id(value)][0]]
        number, node = len(self.objects), dict[str, Any]()
        self._seen[id(value)] = number, value
        self.objects.append(node)
        self._room -= 20
        blank = self._blank(value)
        kind, base = type(blank), _base_of(type(blank))
        node["class"] = _class_name(kind)
        if fields := _declared_fields(kind):
            node["fields"] = fields
        if base is _GROUP:
            members = self._items(_GROUP.exceptions.__get__(value))
            node["new"] = [self._value(_GROUP.message.__get__(value), 0),
                           ["tuple", *[self._object(it, depth + 1) for it in members]]]
        elif base in _IMMUTABLE:
            node["new"] = [self._value(self._arguments(value)[0], depth)]
        elif base in _MUTABLE:
            self._write_items(node, value, base, depth + 1)
        self._write_state(node, value, blank, depth + 1)
        return ["object", number]

    @staticmethod
    def _arguments(value: Any) -> Any:
        if isinstance(value, _GROUP):
            return _GROUP.message.__get__(value), _GROUP.exceptions.__get__(value)
        if isinstance(value, BaseException):
            return value.args
        base = _base_of(type(value))
        return [frozenset(value)] if base is frozenset else base.__getnewargs__(value)

    def _blank(self, value: Any) -> Any:
        """Allocates the value's class, or the nearest base class that a later run can create."""
        for kind in type(value).__mro__:
            if _is_findable(kind) and isinstance(value, BaseException) == issubclass(kind, BaseException):
                with contextlib.suppress(TypeError):
                    blank = _allocate(kind, lambda: self._arguments(value))
                    if type(blank) is not type(value):
                        self._lose(f"the class {type(value).__name__}, which becomes {kind.__name__}")
                    return blank
        raise TypeError(f"a {type(value).__name__} cannot be created")

    def _write_items(self, node: Json, value: Any, base: Any, depth: int) -> None:
        if base is bytearray:
            node["items"] = [self._value(bytes(value), 0)]
        elif issubclass(base, dict):
            pairs = self._items(base.items(value))
            node["items"] = [self._value(it, depth) for pair in pairs for it in pair]
        else:
            node["items"] = [self._value(it, depth) for it in self._items(base.__iter__(value))]
        if base is collections.deque:
            node["maxlen"] = value.maxlen

    def _write_state(self, node: Json, value: Any, blank: Any, depth: int) -> None:
        attributes, kept = dict(_attributes_of(value)), _slots_of(type(blank))
        for name, slot in _slots_of(type(value)).items():
            content = _read_slot(slot, value)
            if content is _UNSET or (name in kept and content is _read_slot(kept[name], blank)):
                continue
            if name not in kept:
                attributes[name] = content
            elif isinstance(value, collections.defaultdict) and name == "default_factory" and (
                    not _is_plain_factory(content)):
                self._lose("the factory of a defaultdict")
            else:
                try:
                    kept[name].__set__(blank, content)
                except (AttributeError, TypeError):
                    self._lose(f"the read-only field '{name}'")
                else:
                    node.setdefault("slots", {})[name] = self._value(content, depth)
        if attributes:
            node["attributes"] = {name: self._value(it, depth) for name, it in attributes.items()}


class _Thawer:
    """Builds the objects of a table again, in full, or raises.

    Calls no constructor, setter or __setstate__ that a class has in Python. The only such code that
    runs is __hash__ and __eq__, for the members of sets and the keys of dicts.
    """

    def __init__(self, objects: list[Json]) -> None:
        self._nodes = objects
        self._made: dict[int, Any] = {}
        self._filled: set[int] = set()

    def value(self, stored: Any) -> Any:
        if not isinstance(stored, list):
            return stored
        tag, *parts = stored
        if tag == "object":
            return self._fill(parts[0])
        if tag == "class":
            return _find_class(parts[0])
        if tag in ("enum", "flags"):
            return self._member(_find_class(parts[0]), *[self.value(it) for it in parts[1:]])
        return (_TEXTUAL.get(tag) or _COMPOSERS[tag])(*[self.value(it) for it in parts])

    @staticmethod
    def _member(kind: Any, name: str, bits: int | None = None) -> Any:
        member = vars(kind)["_member_map_"].get(name)
        if bits is not None and issubclass(kind, enum.Flag):
            member = vars(enum.Flag)["_missing_"].__func__(kind, bits)
        if member is None or (bits is not None and member._name_ != name):
            raise LookupError(f"{_class_name(kind)} has no member {name}")
        return member

    def _make(self, number: int) -> Any:
        if number not in self._made:
            node = self._nodes[number]
            kind = _find_class(node["class"])
            if _declared_fields(kind) != node.get("fields", []):
                raise TypeError(f"{node['class']} had the fields {node.get('fields', [])}")
            made = _allocate(kind, lambda: self._arguments(kind, node))
            self._made.setdefault(number, made)  # a cycle through the arguments may have made it
        return self._made[number]

    def _arguments(self, kind: Any, node: Json) -> Any:
        if issubclass(kind, _GROUP):  # its members are filled later, because they may refer to it
            message, (_, *members) = node["new"]
            return self.value(message), [self._make(number) for _, number in members]
        return [self.value(it) for it in node["new"]] if "new" in node else self.value(node["slots"]["args"])

    def _fill(self, number: int) -> Any:
        made, node = self._make(number), self._nodes[number]
        if number in self._filled:
            return made
        self._filled.add(number)
        base, slots = _base_of(type(made)), _slots_of(type(made))
        if ("items" in node) != (base in _MUTABLE) or ("new" in node) != (base in (*_IMMUTABLE, _GROUP)):
            raise TypeError(f"{node['class']} had another base class")
        if base is _GROUP:
            self.value(node["new"][1])
        elif base in _MUTABLE:
            self._add_items(made, base, [self.value(it) for it in node["items"]], node.get("maxlen"))
        for name, stored in node.get("slots", {}).items():
            if name not in slots:
                raise LookupError(f"{node['class']} has no slot '{name}'")
            slots[name].__set__(made, self.value(stored))
        for name, stored in node.get("attributes", {}).items():
            if name in slots and name not in node.get("slots", {}):
                raise TypeError(f"'{name}' of {node['class']} was no slot")
            object.__getattribute__(made, "__dict__")[name] = self.value(stored)
        if base is collections.defaultdict and not _is_plain_factory(slots["default_factory"].__get__(made)):
            raise TypeError("a defaultdict has a factory that is no plain type")
        return made

    @staticmethod
    def _add_items(made: Any, base: Any, items: list[Any], maxlen: int | None) -> None:
        if issubclass(base, dict):
            for at in range(0, len(items), 2):
                base.__setitem__(made, items[at], items[at + 1])
        elif base is collections.deque:
            base.__init__(made, items, maxlen)
        else:
            base.__init__(made, items[0] if base is bytearray else items)


def _freeze(error: Exception) -> bytes:
    """Writes a failure that _thaw() can read. Warns once for its class if the copy lacks something."""
    for limits in _CUTS:
        with contextlib.suppress(Exception):
            frozen = _Freezer(error, limits)
            stored = {"message": _text_of(error), "type": frozen.objects[0]["class"], "objects": frozen.objects}
            if len(entry := _dump_failure(stored)) > _MAX_VALUE_BYTES:
                continue
            copy = _thaw(entry)
            if frozen.losses or _text_of(copy) != stored["message"]:
                _warn_of_loss(error, "; ".join(list(frozen.losses)[:5]) or "a part of its message")
            return entry if frozen.has_shared_objects else _with_literals(stored, copy) or entry
    _warn_of_loss(error, "everything but its message")
    return _freeze(Exception(_describe(error)))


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


def _with_literals(stored: Json, copy: Exception) -> bytes | None:
    """Returns the entry with the form of release 0.3 added; None if that form would lack something."""
    with contextlib.suppress(Exception):
        args = OSError.__reduce__(copy)[1] if isinstance(copy, OSError) else copy.args
        both = {**stored, "python": {"args": [repr(it) for it in args],
                                     "fields": {name: repr(it) for name, it in vars(copy).items()}}}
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


def _with_causes(error: BaseException | None) -> Iterator[BaseException]:
    for _ in range(20):
        if error is not None:
            yield error
            error = error.__cause__


# ---- forks

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()
_workers: weakref.WeakSet[Worker] = weakref.WeakSet()


def _after_fork() -> None:
    """Leaves connections and running workers to the parent. Takes no lock, and sends nothing."""
    for sock in list(_sockets):
        with contextlib.suppress(OSError):
            os.close(sock.detach())  # close() would wait for the reader of a thread that is gone
    for worker in list(_workers):
        worker._keeper.leave_to_parent()
        worker._reset()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)


# ---- the client


def _is_quiet(sock: socket.socket) -> bool:
    """Returns whether an idle connection is open, and has no bytes that would pass for an answer."""
    try:
        sock.setblocking(False)
        sock.recv(1)
    except OSError as error:
        return isinstance(error, (BlockingIOError, ssl.SSLWantReadError))
    return False


def _safe_form(target: str) -> str:
    """Moves names that are only dots from a path to the query, because a proxy would resolve them."""
    path, _, query = target.partition("?")
    segments = path.split("/")
    if not {".", ".."} & set(segments):
        return target
    moved = (".", "..", "*")
    parameters = [query, *("segment=" + it for it in segments if it in moved)]
    return "/".join("*" if it in moved else it for it in segments) + "?" + "&".join(filter(None, parameters))


def _asked_id(method: str, path: str, body: Json | bytes | None) -> str | None:
    """Returns the id of the task that the answer to a request must show, if there is one."""
    if method == "POST" and path == "/v1/tasks" and isinstance(body, dict) and body.get("id"):
        return _id_with_key(body)
    match = re.fullmatch(r"/v1/tasks/([^/?]+)(\?.*)?", path) if method == "GET" else None
    return urllib.parse.unquote(match[1]) if match else None


class Client:
    """Submits and follows tasks. Thread-safe and fork-safe. A failed request moves on to the next peer.

    urls: the peers, as a list or separated by commas; MESH_URL by default
    token, ca: for a secure mesh, a token and the file ca.pem; MESH_HTTP_TOKEN and MESH_KEYS by default
    patience: how long a request is repeated while no peer can answer it
    """

    def __init__(self, urls: str | Iterable[str] | None = None, *, token: str | None = None,
                 ca: str | None = None, patience: Seconds = 60) -> None:
        ca = ca or os.environ.get("MESH_KEYS")
        urls = urls or os.environ.get("MESH_URL") or f"{'https' if ca else 'http'}://127.0.0.1:7070"
        listed = urls.split(",") if isinstance(urls, str) else urls
        self._peers = [urllib.parse.urlsplit(it.strip().rstrip("/")) for it in listed]
        for peer in self._peers:
            if peer.scheme not in ("http", "https") or not peer.hostname or peer.port == 0:
                raise ValueError(f"'{peer.geturl()}' is no address like http://127.0.0.1:7070")
        is_secure = any(it.scheme == "https" for it in self._peers)
        self._tls = ssl.create_default_context(cafile=ca) if is_secure else None
        self._ca = ca and os.path.abspath(ca)
        self._headers = {"Content-Type": "application/json"}
        if token := token or os.environ.get("MESH_HTTP_TOKEN"):
            self._headers["Authorization"] = "Bearer " + token.strip()
        self._has_named_token = is_secure and bool(token)
        self._patience = _seconds(patience)
        self._current = 0
        # Each with the id of its process, because a fork in C may skip _after_fork().
        self._idle: list[list[tuple[int, http.client.HTTPConnection]]] = [[] for _ in self._peers]

    def submit(self, kind: str, payload: Any = None, **fields: Any) -> str:
        """Returns the id of a new task once it is stored. The fields are those of POST /v1/tasks, and:

        key: tasks with the same key run one at a time and in order, and share a state; the id becomes KEY~ID
        debounce: whether the task replaces the debounced task of its key and kind that has not started
        singleton: whether the task is cancelled at once while a singleton of its key and kind is open
        key_ttl: how long the state of the idle key is kept; for ever by default
        key_wait: how long a child waits for its key while an ancestor holds another; 60 seconds by default
        tenant, weight: waiting tasks are served in rounds, which take `weight` (1 to 100) tasks of each tenant
        limits: up to 4 of {"key": "api", "max": 10, "per": "1s"}; without "per", "max" tasks run at once

        After a debounce or a singleton, get() names the other task as "replaces" or "supersededBy".
        """
        task = {**_task_fields(fields), "kind": kind, **_field("payload", _encode(payload))}
        task["id"] = fields.get("id") or str(uuid.uuid4())  # a repeated request adds no second task
        if "serialKey" in task:
            task["id"] = _id_with_key(task)  # a peer of 0.3 refuses this id; it would ignore the key
        answer = self.request("POST", "/v1/tasks", task)
        if "warning" in answer:
            _log.warning("%s", answer["warning"])
        return str(answer["id"])

    def schedule(self, name: str, when: str, kind: str, payload: Any = None, *, zone: str = "UTC",
                 missed: str = "latest", overlap: str = "allow", **fields: Any) -> None:
        """Adds or replaces a schedule, like PUT /v1/schedules/NAME. The fields are those of submit().

        when: a cron expression, or an interval like "every 5m"
        """
        task = {**_task_fields(fields), "kind": kind, **_field("payload", _encode(payload))}
        answer = self.request("PUT", "/v1/schedules/" + urllib.parse.quote(name, safe=""),
                              {"when": when, "zone": zone, "missed": missed, "overlap": overlap, "task": task})
        if "warning" in answer:
            _log.warning("%s", answer["warning"])

    def result(self, task_id: str, timeout: Seconds | None = None) -> Any:
        """Waits for the result of a task. Raises NotCompleted or TimeoutError."""
        own_kinds = getattr(_this_thread, "kinds", ())
        if own_kinds and self.get(task_id)["kind"] in own_kinds:
            raise PermanentFailure(f"a handler blocks on task '{task_id}', which may need its slot;"
                                   " start that task with child(), and wait with get()")
        end = time.monotonic() + (float("inf") if timeout is None else _seconds(timeout))
        while True:
            wait = max(0, min(20, end - time.monotonic()))
            task = self.request("GET", f"{_path(task_id)}?wait={_millis(wait)}ms", timeout=wait + 15)
            status = task["status"]
            if status == "completed":
                return _decode(_bytes_of(task, "result"))
            if status in ("failed", "cancelled", "expired"):
                reason = f": {task['error']}" if "error" in task else ""
                raise NotCompleted(f"task '{task_id}' has ended as {status}{reason}")
            if time.monotonic() >= end:
                raise TimeoutError(f"task '{task_id}' is still {status}; wait again, or cancel it")

    def get(self, task_id: str) -> Json:
        """Returns a task as GET /v1/tasks/ID shows it, with "status" and the published "state"."""
        return dict(self.request("GET", _path(task_id)))

    def signal(self, task_id: str, name: str, value: Any = None, *, id: str | None = None) -> None:
        """Sends a signal. With an id it is queued, once; without, only the first value counts."""
        query = "" if id is None else "?" + urllib.parse.urlencode({"id": id})
        self.request("POST", _path(task_id, "signals", name) + query, _encode(value))

    def cancel(self, task_id: str) -> None:
        """Cancels a task and its children. A workflow then cleans up as the task ID:cleanup."""
        self.request("DELETE", _path(task_id))

    def retry(self, task_id: str) -> None:
        """Runs a failed task again, with its history."""
        self.request("POST", _path(task_id, "retry"))

    def skip(self, task_id: str) -> None:
        """Lets a blocked key go on without this task, which is its failed head."""
        self.request("POST", _path(task_id, "skip"))

    def key(self, key: object) -> Json:
        """Returns a key as GET /v1/serial-keys/KEY shows it, without waiting for its tasks.

        "state" is decoded like a result, and is None if the key has no state.
        """
        found = dict(self.request("GET", "/v1/serial-keys/" + urllib.parse.quote(str(key), safe="")))
        found["state"] = _decode(_bytes_of(found, "state"))
        found.pop("stateBase64", None)
        return found

    def request(self, method: str, path: str, body: Json | bytes | None = None, *,
                timeout: float = 15, patience: float | None = None,
                waiting: set[socket.socket] | None = None) -> Any:
        """Calls a route that may safely be repeated, and returns its JSON. Raises MeshError.

        timeout: the seconds for one try
        waiting: has the request's socket until the answer has come
        """
        end = time.monotonic() + (self._patience if patience is None else patience)
        spare_tries, pause = len(self._peers), 0.05
        while True:
            try:
                return self._send(method, path, body, timeout, set() if waiting is None else waiting)
            except MeshError as error:
                if not error.is_passing or (spare_tries <= 0 and time.monotonic() >= end):
                    raise
            spare_tries -= 1
            if spare_tries < 0:
                time.sleep(pause)
                pause = min(2 * pause, 1)

    def _send(self, method: str, path: str, body: Json | bytes | None, timeout: float,
              waiting: set[socket.socket]) -> Any:
        """Tries a request once."""
        index = self._current
        peer = self._peers[index]
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        try:
            for target in dict.fromkeys((_safe_form(path), path)):
                status, answer = self._exchange(index, method, peer.path + target, data, timeout, waiting,
                                                _asked_id(method, path, body))
                if status != 400:  # a peer before 0.4 refuses the safe form
                    break
            if status < 300:
                return answer
            message = answer.get("message") if isinstance(answer, dict) else None
            if status == 400 and not message and path == "/v1/work":
                status = _ABORTED
            error = MeshError(message or f"{peer.geturl()} answers {status}", status)
        except ssl.SSLCertVerificationError as cause:
            raise MeshError(f"{peer.geturl()} is not trusted ({cause.verify_message}); give the"
                            " mesh's ca.pem as ca or in MESH_KEYS", 401) from cause
        except (OSError, http.client.HTTPException) as cause:
            self._close_idle(index)
            error = MeshError(f"{peer.geturl()} does not answer: {_describe(cause)}")
        if error.is_passing and self._current == index:
            self._current = (index + 1) % len(self._peers)
        raise error

    def _exchange(self, index: int, method: str, target: str, data: bytes | None, timeout: float,
                  waiting: set[socket.socket], task_id: str | None) -> tuple[int, Any]:
        """Keeps the connection only after it has brought the whole answer to this request."""
        connection = self._connect(index)
        sock = connection.sock
        try:
            sock.settimeout(timeout)
            connection.request(method, target, data, self._headers)
            waiting.add(sock)
            response = connection.getresponse()
            answer = _decode(response.read())
            if response.status < 200:
                raise http.client.HTTPException(f"got the interim answer {response.status}")
            if task_id and response.status < 300 and not (isinstance(answer, dict) and answer.get("id") == task_id):
                raise http.client.HTTPException(f"asked for task '{task_id}', and got another answer")
        except BaseException:
            connection.close()
            raise
        finally:
            waiting.discard(sock)
        if connection.sock is not None:
            self._idle[index].append((os.getpid(), connection))
        return response.status, answer

    def _connect(self, index: int) -> http.client.HTTPConnection:
        with contextlib.suppress(IndexError):
            while True:
                owner, idle = self._idle[index].pop()
                if owner == os.getpid() and _is_quiet(idle.sock):
                    return idle
                idle.close()
        peer = self._peers[index]
        connection = (http.client.HTTPSConnection(peer.netloc, timeout=3, context=self._tls)
                      if peer.scheme == "https" else http.client.HTTPConnection(peer.netloc, timeout=3))
        connection.connect()
        _sockets.add(connection.sock)
        return connection

    def _close_idle(self, index: int) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle[index].pop()[1].close()

    def close(self) -> None:
        """Closes the connections that are kept for later requests."""
        for index in range(len(self._peers)):
            self._close_idle(index)


# ---- the worker


class Worker:
    """Claims tasks, and runs their handlers on `concurrency` threads.

    name: shown with its tasks; by default that of the token, or else the host and the process id
    lease: 1 second to 1 hour; so long after the worker has died, others get its tasks
    grace: how long stop() waits for running handlers
    lease_process: whether a child process renews the leases while a call holds the interpreter's lock
    sticky_cancel: the default for all handlers, see handle()
    """

    def __init__(self, client: Client | None = None, *, name: str | None = None,
                 concurrency: int = 8, capabilities: Iterable[str] = (), lease: Seconds = 15,
                 grace: Seconds = 30, lease_process: bool = True, sticky_cancel: bool = False) -> None:
        if concurrency < 1:
            raise ValueError(f"the concurrency is {concurrency}; choose 1 or more")
        self.client = client or Client()
        self._name = name
        self._claim: Json = {"capabilities": list(capabilities), "lease": f"{_millis(lease)}ms"}
        self._wants_lease_process = lease_process
        self._concurrency = concurrency
        self._lease = _seconds(lease)
        self._grace = _seconds(grace)
        self._sticky_cancel = sticky_cancel
        self._handlers: dict[str, Handler] = {}
        self._is_sticky: dict[str, bool] = {}
        self._reset()
        _workers.add(self)

    def _reset(self) -> None:
        """Makes this a worker that has not started, which it also is in a forked process."""
        self._keeper = _LeaseKeeper(self.client, self._lease, self._wants_lease_process)
        self._slots: set[threading.Thread] = set()
        self._runs: dict[threading.Thread, _Run] = {}
        self._polls: set[socket.socket] = set()
        self._stopping = threading.Event()
        self._stopped = threading.Event()
        self._refusal: MeshError | None = None

    def handle(self, kind: str, *, sticky_cancel: bool | None = None) -> Callable[[Handler], Handler]:
        """Registers the decorated function for a kind of tasks. What it returns is the result.

        sticky_cancel: whether each new call outside uncancellable() raises Cancelled, and not only the first
        """
        def register(handler: Handler) -> Handler:
            if self._slots or kind in self._handlers:
                raise ValueError(f"register one handler for kind '{kind}', before the worker starts")
            self._handlers[kind] = handler
            self._is_sticky[kind] = self._sticky_cancel if sticky_cancel is None else sticky_cancel
            return handler
        return register

    def run(self) -> None:
        """Works until SIGTERM, Ctrl-C or stop(). Raises MeshError if the mesh refuses the worker."""
        if threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGTERM, signal.default_int_handler)
        with self, contextlib.suppress(KeyboardInterrupt):
            self._stopping.wait()

    def start(self) -> Worker:
        """Works in the background until stop(), like `with worker:`."""
        if not self._handlers or self._slots or self._stopping.is_set():
            raise ValueError("start a worker once, after handle() has given it a handler")
        name = self._name
        if name is None and not self.client._has_named_token:
            name = re.sub(r"[^A-Za-z0-9._-]", "-", f"{socket.gethostname()[:80]}-{os.getpid()}")
        self._claim["worker"] = name
        self._keeper.start()
        for _ in range(self._concurrency):
            self._add_slot()
        threading.Thread(target=self._keep_leases, name="mesh-leases", daemon=True).start()
        return self

    def stop(self) -> None:
        """Claims nothing more, waits for the running handlers, and gives back what outlasts the grace."""
        self._stopping.set()
        end = time.monotonic() + self._grace
        for thread in self._slots - {threading.current_thread()}:
            while thread.is_alive() and time.monotonic() < end:
                for sock in list(self._polls):
                    # A half-closed claim ends at once, and an answer on its way still arrives.
                    with contextlib.suppress(OSError):
                        socket.socket.shutdown(sock, socket.SHUT_WR)
                thread.join(0.05)
        self._stopped.set()
        self._keeper.stop("the worker has stopped")
        unfinished = [run for thread, run in list(self._runs.items())
                      if thread is not threading.current_thread() and not run.is_lost]
        for run in unfinished:
            _log.warning("task '%s' still runs, and is left to other workers", run.id)
            run.is_lost = True
        for run in unfinished:
            if not run.give_back():
                break  # the leases of the others end, too
        if self._refusal:
            raise self._refusal

    def __enter__(self) -> Worker:
        return self.start()

    def __exit__(self, *error: object) -> None:
        self.stop()

    def _add_slot(self) -> None:
        thread = threading.Thread(target=self._serve, name="mesh-worker", daemon=True)
        self._slots.add(thread)
        thread.start()

    def _may_claim(self) -> bool:
        return not self._stopping.is_set() and threading.current_thread() in self._slots

    def _next_claim(self, wait: str, *results: Json) -> Json:
        return {**self._claim, "kinds": list(self._handlers), "wait": wait, "results": results}

    def _serve(self) -> None:
        _this_thread.kinds = self._handlers
        claimed: list[_Run] = []
        while claimed or self._may_claim():
            claimed = self._work_on(claimed[0]) if claimed else self._poll()

    def _runs_of(self, claim: Callable[..., Any], *args: Any, **options: Any) -> list[_Run]:
        asked_at = time.monotonic()
        return [_Run(self.client, it, self._keeper, asked_at) for it in claim("POST", "/v1/work", *args, **options)]

    def _poll(self) -> list[_Run]:
        pause = 0.05
        while self._may_claim():
            try:
                claim = self._next_claim("20s")
                return self._runs_of(self.client._send, claim, 25, self._polls)
            except MeshError as error:
                if error.status in (400, 401, 403):
                    self._refusal = error
                    self._stopping.set()
                elif pause == 0.4:  # once in an outage, and not for a change of peer
                    _log.warning("cannot claim tasks, and keeps trying: %s", error)
            self._stopping.wait(pause)
            pause = min(2 * pause, 1)
        return []

    def _work_on(self, run: _Run) -> list[_Run]:
        """Runs a task and reports its end. Returns the task that the same request has claimed."""
        runs, keeper, kind = self._runs, self._keeper, run.claimed["kind"]
        runs[threading.current_thread()] = run
        try:
            keeper.hold(run)
            if self._stopped.is_set() and run.takes_notes:
                run.is_lost = True  # nothing would renew its lease
            elif time.monotonic() - run.renewed_at > self._lease / 2:
                run.renew()  # the answer may have lain unread for longer than its lease
            end = None if run.is_lost else _Flow(run, self._is_sticky[kind]).execute(self._handlers[kind])
            run.has_returned = True
            return self._report(run, end) if end else []
        except MeshError as error:
            level = logging.INFO if error.status == 409 else logging.WARNING
            _log.log(level, "the run of task '%s' is dropped: %s", run.id, error)
            if error.status == 409:
                keeper.explain_loss(run)
                run.is_lost = True
            return []
        finally:
            keeper.release(run)
            run.let_go()
            del runs[threading.current_thread()]

    def _report(self, run: _Run, end: Json) -> list[_Run]:
        result = {"token": run.token, **end}
        try:
            if self._may_claim():
                claim = self._next_claim("1s", {"id": run.id, **result})
                return self._runs_of(self.client.request, claim, waiting=self._polls)
            self.client.request("POST", _path(run.id, "result"), result)
            return []
        except MeshError as error:
            if error.status == _ABORTED and not self._may_claim():
                return self._report(run, end)
            valid = [it for it in _before_children(end["steps"]) if it["name"] != "note:key"]
            if error.status not in (400, 413) or (end.get("permanent") and valid == end["steps"]):
                raise
            # A child or the result is invalid. The steps that have finished before it are kept.
            return self._report(run, {"error": str(error), "permanent": True, "steps": valid})

    def _keep_leases(self) -> None:
        known: dict[threading.Thread, _Run] = {}
        while not self._stopped.wait(self._lease / 4):
            self._keeper.restart_if_ended()
            for thread, run in known.items():
                if self._runs.get(thread) is not run:
                    continue
                if not run.is_lost:
                    run.renew()
                elif not run.has_returned and thread in self._slots:
                    self._replace(thread, run)
            known = dict(self._runs)

    def _replace(self, thread: threading.Thread, run: _Run) -> None:
        """Frees the slot of a handler that hangs. At most `concurrency` threads hang outside slots."""
        if len(set(self._runs) - self._slots) < self._concurrency and not self._stopping.is_set():
            frame = sys._current_frames().get(thread.ident or 0)
            _log.warning("the run of task '%s' is over, but its handler goes on at\n%s", run.id,
                         "".join(traceback.format_stack(frame, 3)))
            self._slots.discard(thread)
            self._add_slot()


class _LeaseKeeper:
    """A child process that renews a worker's leases while the worker's own thread cannot.

    That happens while a call holds the interpreter's lock. The worker writes lines of JSON to the
    child's standard input: first the settings, then [id, token, time] for each lease that it has got or
    renewed at that time, and [id, token, null] for each that it has given up. Thread-safe.
    """

    MAX_RESTARTS = 5

    def __init__(self, client: Client, lease: float, is_wanted: bool) -> None:
        self._client = client
        self._lease = lease
        self._lock = threading.RLock()
        self._process: subprocess.Popen[bytes] | None = None
        self._pipe: tuple[int, ...] = ()  # with its reading end, so that a write never raises SIGPIPE
        self._held: set[_Run] = set()
        self._restarts = 0
        self._why_none = "" if is_wanted else "lease_process is False"

    def start(self) -> None:
        self._why_none = self._why_none or self._obstacle()
        if self._why_none:
            return
        client = self._client
        with self._lock:
            try:
                self._pipe = os.pipe()
                os.set_blocking(self._pipe[1], False)
                # A session of its own keeps Ctrl-C from the child, which must outlast the grace.
                self._process = subprocess.Popen(
                    [sys.executable, "-I", "-S", _FILE, "keep-leases"], stdin=self._pipe[0],
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
            except (OSError, RuntimeError) as error:
                self.stop(f"it has not started: {_describe(error)}")
            self._tell({"parent": os.getpid(), "lease": self._lease, "ca": client._ca,
                        "urls": [it.geturl() for it in client._peers], "headers": client._headers})
            for run in list(self._held):
                self.hold(run)

    @staticmethod
    def _obstacle() -> str:
        program = os.path.basename(sys.executable or "").lower()
        if os.name != "posix":
            return "this system is not POSIX"
        if getattr(sys, "frozen", False) or not program.startswith(("python", "pypy")):
            return f"sys.executable is no Python interpreter, but {sys.executable!r}"
        return "" if os.path.isfile(_FILE) else f"there is no file {_FILE!r}"

    def restart_if_ended(self) -> None:
        with self._lock:
            if self._process and (status := self._process.poll()) is not None:
                self._restarts += 1
                self.stop(f"it keeps ending, with status {status}" if self._restarts > self.MAX_RESTARTS else "")
                _log.warning("the lease process has ended with status %s, and %s", status,
                             "is given up" if self._why_none else "starts again")
                self.start()

    def stop(self, why: str) -> None:
        with self._lock:
            if self._process:
                self._process.kill()
                self._process.wait()
            self._detach(why)

    def leave_to_parent(self) -> None:
        """Lets go of the child and its pipe in a forked process."""
        self._lock = threading.RLock()
        if self._process:
            self._process.returncode = 0  # it is not this process's to wait for
        self._detach("this process was forked from the worker")

    def _detach(self, why: str) -> None:
        pipe, self._pipe, self._process, self._why_none = self._pipe, (), None, why
        for end in pipe:
            os.close(end)

    def hold(self, run: _Run) -> None:
        with self._lock:
            self._held.add(run)
            self.note_renewal(run)

    def note_renewal(self, run: _Run) -> None:
        with self._lock:
            if run in self._held:
                self._tell([run.id, run.token, time.time() - (time.monotonic() - run.renewed_at)])

    def release(self, run: _Run) -> None:
        with self._lock:
            if run in self._held:
                self._held.remove(run)
                self._tell([run.id, run.token, None])

    def _tell(self, message: Any) -> None:
        line, end = _dump(message) + b"\n", time.monotonic() + 2
        while line and self._process and self._process.returncode is None:
            try:
                line = line[os.write(self._pipe[1], line):]
            except BlockingIOError:
                if time.monotonic() > end:  # it does not read; restart_if_ended() replaces it
                    self._process.kill()
                    self._process.wait()
                time.sleep(0.005)

    def explain_loss(self, run: _Run) -> None:
        """Logs why a run is lost, if the worker has not renewed its lease in time."""
        silence = time.monotonic() - run.renewed_at
        if silence < self._lease:
            return
        if run.renewal_error:
            why = f"{run.renewal_error}. Check the network and the peers"
        elif self._why_none:
            why = ("the worker was suspended, or a call has held the interpreter's lock, and there is no"
                   f" lease process ({self._why_none}). Make such a call in another process")
        else:
            why = ("the worker was suspended or had no processor time, or the task was claimed or has"
                   " ended while a call held the interpreter's lock. Make such a call in another process")
        _log.warning("task '%s' is lost after %.1f s without a renewal of its lease of %g s: %s, or"
                     " choose a longer lease", run.id, silence, self._lease, why)


class _LeaseProcess:
    """The child of a _LeaseKeeper. Renews each lease that its running parent has left for half its time."""

    def __init__(self) -> None:
        self._due: dict[tuple[str, int], float] = {}
        self._lock = threading.Lock()

    def run(self) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)  # a service manager sends it to all processes
        lines = iter(sys.stdin.buffer)
        settings = json.loads(next(lines))
        self._parent, self._lease = settings["parent"], settings["lease"]
        self._client = Client(settings["urls"], ca=settings["ca"])
        self._client._headers = settings["headers"]
        threading.Thread(target=self._watch_parent, daemon=True).start()
        threading.Thread(target=self._renew_due, daemon=True).start()
        for line in lines:
            task_id, token, renewed_at = json.loads(line)
            with self._lock:
                if renewed_at is None:
                    self._due.pop((task_id, token), None)
                else:
                    age = max(0, time.time() - renewed_at)
                    self._due[task_id, token] = time.monotonic() - age + self._lease / 2

    def _watch_parent(self) -> None:
        """Ends with the parent, even if a process that the parent has forked holds the pipe open."""
        while os.getppid() == self._parent:
            time.sleep(0.2)
        os._exit(0)

    def _is_parent_running(self) -> bool:
        try:
            state = pathlib.Path(f"/proc/{self._parent}/stat").read_bytes().rpartition(b")")[2]
        except OSError:
            state = subprocess.run(["ps", "-o", "stat=", "-p", str(self._parent)], timeout=5,
                                   stdin=subprocess.DEVNULL, capture_output=True).stdout
        return os.getppid() == self._parent and state.strip()[:1] not in (b"", b"T", b"t", b"Z", b"X")

    def _renew_due(self) -> None:
        try:
            while True:
                time.sleep(self._lease / 16)
                for held, due in self._due.copy().items():
                    if due <= time.monotonic() and held in self._due and self._is_parent_running():
                        self._renew(held)
        finally:
            os._exit(1)  # the parent logs that, and starts another

    def _renew(self, held: tuple[str, int]) -> None:
        due = time.monotonic() + self._lease / 4
        try:
            self._client.request("POST", _path(held[0], "progress"), {"token": held[1]},
                                 timeout=min(5, self._lease / 4), patience=0)
        except MeshError as error:
            due = math.inf if error.status in (404, 409, 410) else 0
        with self._lock:
            if held in self._due:
                self._due[held] = due


def _before_children(requests: list[Json]) -> list[Json]:
    return list(itertools.takewhile(lambda it: "task" not in it, requests))


# ---- what a handler uses


class Pending(Generic[T]):
    """The outcome of a step, a child, a timer or a signal, which may not be there yet."""

    def __init__(self, flow: _Flow, entry: str) -> None:
        self._flow = flow
        self._name = entry

    def get(self) -> T:
        """Waits for the outcome, and returns the result or raises the failure."""
        with self._flow.call():
            result: T = self._flow.get(self)
            return result

    def _entry(self) -> str:
        return self._name

    def _take(self) -> None:
        """Notes that the handler uses this outcome."""


class _Signal(Pending[Any]):
    """The next signal of a name. It gets its number when the handler takes it."""

    _number = 0

    def _entry(self) -> str:
        return _signal_entry(self._name, self._number or self._flow.signals_taken[self._name] + 1)

    def _take(self) -> None:
        if not self._number:
            self._flow.signals_taken[self._name] += 1
            self._number = self._flow.signals_taken[self._name]
            self._flow.mark_taken(self._name, self._number)


def _signal_entry(name: str, number: int) -> str:
    return f"signal:{name}" if number == 1 else f"signal:{name}:{number}"


class Task:
    """A task as its handler sees it.

    After a failure or a wait, the handler runs again from its top, perhaps at another worker, and
    its calls return what they have returned before. So everything with a side effect, a clock or
    chance belongs in a step. Each step, child and timer needs a name of its own. Only the handler's
    thread may use these methods, and never inside a step. A wait ends the run with a BaseException,
    which the handler must let pass. Any step or wait may raise Cancelled.
    """

    def __init__(self, flow: _Flow) -> None:
        self._flow = flow
        claimed = flow.run.claimed
        cancel = flow.history.entries.get("cancel:")
        self.id: str = cancel.value.decode() if cancel else claimed["id"]
        self.kind: str = claimed["kind"]
        self._attempt: int = claimed["attempt"]
        self.token: int = claimed["token"]  # the fencing token: a later run has a greater one
        self.key: str | None = claimed.get("serialKey")
        self.tenant: str | None = claimed.get("fairTenant")
        self.traceparent: str | None = claimed.get("traceparent")
        self.raw_payload = _bytes_of(claimed, "payload")
        self.payload: Any = _decode(self.raw_payload)

    @property
    def attempt(self) -> int:
        """The number of this attempt, from 1."""
        self._flow.knows_attempt = True
        return self._attempt

    @attempt.setter
    def attempt(self, attempt: int) -> None:
        self._attempt = attempt

    @property
    def is_lost(self) -> bool:
        """Whether the run was cancelled, has timed out or has lost its lease. Long steps may ask."""
        return self._flow.run.is_lost

    def progress(self, note: str) -> None:
        """Shows a note with the task. Steps may call this, too."""
        self._flow.run.renew(note)

    def step(self, name: str, work: Work[T], *args: Any, retries: int = 0,
             backoff: tuple[Seconds, Seconds] = (0.2, 30)) -> T:
        """Returns work(*args) as JSON keeps it. A step that has finished does not run again.

        work: may return a concurrent.futures.Future or a coroutine, which the step waits for
        retries: how often the work is repeated after a failure, without using the task's retries
        backoff: the pause before the first retry, and the longest one; each retry doubles it
        """
        return self.start(name, work, *args, retries=retries, backoff=backoff).get()

    def start(self, name: str, work: Work[T], *args: Any, retries: int = 0,
              backoff: tuple[Seconds, Seconds] = (0.2, 30)) -> Pending[T]:
        """Starts a step, which runs beside others from the handler's next wait on."""
        with self._flow.call() as flow:
            first, longest = map(_seconds, backoff)
            if not callable(work):
                raise flow.run.refuse(f"step '{name}' has no function; pass it without calling it")
            if not (0 <= retries <= 1000 and 0 <= first <= longest):
                raise flow.run.refuse(f"step '{name}' has {retries} retries and the back-off"
                                      f" {backoff}; choose 0 to 1,000, and the shorter pause first")
            flow.cancels.check_may_start()
            step = _Step(flow, flow.unique("", name), lambda: work(*args), retries, (first, longest))
            flow.steps.add(step)
            return step

    def child(self, name: str, kind: str, payload: Any = None, *, detached: bool = False,
              **fields: Any) -> Pending[Any]:
        """Starts the task ID:name, which is cancelled with this one unless it is detached.

        The fields are those of Client.submit(). get() raises NotCompleted if there is no result.
        For a child with a key, ID:name is a stand-in that ends as the real task does.
        """
        with self._flow.call() as flow:
            entry = flow.unique("child:", name)
            data = flow.encode(f"the payload of child '{name}'", payload, _encode, _MAX_VALUE_BYTES)
            try:
                fields = _task_fields(fields)
            except (TypeError, ValueError) as error:
                raise flow.run.refuse(f"child '{name}' is invalid: {error}") from None
            flow.encode(f"a field of child '{name}'", fields, _dump, _MAX_VALUE_BYTES)
            task = {**fields, "kind": kind, **_field("payload", data)}
            return flow.start_child(entry, task, detached, len(data))

    def child_id(self, name: str) -> str:
        """Returns the id of a child that was started. It is ID:name, unless another task has that id."""
        with self._flow.call() as flow:
            return flow.child_id(name)

    def sleep(self, span: Seconds) -> None:
        """Waits without a thread or a slot. Sleeps are known by their order."""
        with self._flow.call() as flow:
            flow.sleep(span)

    def timer(self, name: str, span: Seconds) -> Pending[None]:
        """Starts a timer, for example as a time-out in first()."""
        with self._flow.call() as flow:
            return flow.start_timer(flow.unique("timer:", name), span)

    def signal(self, name: str, timeout: Seconds | None = None) -> Any:
        """Waits for the next signal of a name. After a TimeoutError, a late one is left for later."""
        with self._flow.call() as flow:
            pending = _Signal(flow, flow.checked(name))
            if timeout is not None and not flow.comes_in_time(pending, timeout):
                raise TimeoutError(f"the signal '{name}' has not come in time")
            return flow.get(pending)

    def next_signal(self, name: str) -> Pending[Any]:
        """Returns the next signal of a name. It is taken only by get(), or by coming first."""
        with self._flow.call() as flow:
            return _Signal(flow, flow.checked(name))

    def result_of(self, task_id: str) -> Any:
        """Returns the result of a task in `after` or `afterAny`, or raises NotCompleted."""
        with self._flow.call() as flow:
            entry = "after:" + task_id
            if entry not in flow.history and "ended:" + entry not in flow.history:
                raise flow.run.refuse(f"the handler asks for the result of task '{task_id}', which"
                                      " its task has not waited for; name it in 'after'")
            flow.history.meet(entry)
            return flow.get(Pending(flow, entry))

    def all(self, pending: Iterable[Pending[T]]) -> list[T]:
        """Waits until all have ended. Returns their results, or raises the first failure listed."""
        listed = list(pending)  # a generator may start the steps only now
        with self._flow.call(listed) as flow:
            return flow.get_all(flow.next("all:"), listed)

    def first(self, name: str, pending: Iterable[Pending[Any]]) -> Pending[Any]:
        """Waits until one of up to 100 has ended in any way, and returns it. The others go on."""
        listed = list(pending)
        with self._flow.call(listed) as flow:
            if not 1 <= len(listed) <= _MAX_AWAITED:
                raise flow.run.refuse(
                    f"'{name}' waits for the first of {len(listed)}; give it 1 to {_MAX_AWAITED}")
            return flow.first(flow.unique("first:", name), listed)

    @contextlib.contextmanager
    def uncancellable(self) -> Iterator[None]:
        """Holds Cancelled back until after the `with` block. Children started in it are detached."""
        flow = self._flow
        if flow.unhandled and flow.history.is_replayed():  # other code may succeed, so nothing is compensated
            raise flow.run.wrong_version(_text_of(flow.unhandled))
        flow.cancels.shields += 1
        try:
            yield
        finally:
            flow.cancels.shields -= 1

    def publish(self, state: Any) -> None:
        """Sets the "state" that readers of the task see from the next step or wait on."""
        with self._flow.call() as flow:
            flow.history.state = flow.encode("the published state", state, _dump, _MAX_STATE_BYTES)

    def key_state(self, default: Any = None) -> Any:
        """Returns a copy of the state of the task's key, or the default if the key has no state."""
        with self._flow.call() as flow:
            state = flow.key_state()
            return _decode(state) if state else default

    def set_key_state(self, state: Any) -> None:
        """Sets the state of the task's key, of at most 256 KiB; None removes it.

        The mesh stores the state with the result or with continue_as_new(). A failure or a cancel changes nothing.
        """
        with self._flow.call() as flow:
            flow.key_state()  # refuses a task without a key
            flow.next_key_state = flow.encode("the state of the key", state, _encode, _MAX_VALUE_BYTES)

    def version(self, name: str) -> bool:
        """Returns False for a task that older code has taken beyond this point, and else True."""
        with self._flow.call() as flow:
            return flow.version("version:" + flow.checked(name))

    def continue_as_new(self, payload: Any = None) -> NoReturn:
        """Starts the task afresh under its id. The state and the signals not yet taken stay."""
        with self._flow.call() as flow:
            data = flow.encode("the new payload", payload, _encode, _MAX_VALUE_BYTES)
            flow.prepare_continuation()
            taken = [_signal_entry(*it) for it in flow.signals_taken.items()]
            raise flow.run.leave({"continueAsNew": {**_field("payload", data), "taken": taken}})


# ---- one run of a handler


class _Run:
    """A claimed task, and the end that one of its handler's calls has decided. Thread-safe."""

    def __init__(self, client: Client, claimed: Json, keeper: _LeaseKeeper, asked_at: float) -> None:
        self.client = client
        self.claimed = claimed
        self.id: str = claimed["id"]
        self.token: int = claimed["token"]
        self.takes_notes = bool(claimed.get("notes"))
        self.end: Json | None = None
        self.has_returned = False
        self.has_run_step = False
        self.is_begun_stored = False  # whether the mesh knows that the handler uses steps
        self.renewed_at = asked_at  # the lease has begun no earlier
        self.renewal_error: MeshError | None = None
        self._keeper = keeper
        self._is_lost = False
        self._process = os.getpid()
        self._lock = threading.Lock()
        self._users = 1  # the handler, and each parallel step that works
        self._is_given_back = False

    @property
    def is_lost(self) -> bool:
        return self._is_lost

    @is_lost.setter
    def is_lost(self, is_lost: bool) -> None:
        was_lost, self._is_lost = self._is_lost, is_lost
        if is_lost and not was_lost:
            self._keeper.release(self)
            if not self.has_returned:  # or else its own report may have ended the run
                self._keeper.explain_loss(self)

    def is_forked(self) -> bool:
        return os.getpid() != self._process

    def has_unknown_step(self) -> bool:
        """Returns whether a step may have had an effect that the mesh knows nothing about."""
        return self.has_run_step and not self.is_begun_stored

    def renew(self, note: str | None = None) -> None:
        asked_at = time.monotonic()
        try:
            self.client.request("POST", _path(self.id, "progress"),
                                {"token": self.token, "progress": note}, timeout=5, patience=0)
        except MeshError as error:
            if error.status in (404, 409, 410):
                self.is_lost = True
            else:
                self.renewal_error = error
                _log.warning("cannot renew the lease of task '%s': %s", self.id, error)
        else:
            self.renewed_at, self.renewal_error = asked_at, None
            self._keeper.note_renewal(self)

    def ask(self, method: str, query: str = "", body: Json | None = None) -> Any:
        """Writes or reads the history. Raises MeshError only for an invalid request."""
        try:
            return self.client.request(method, _path(self.id, "steps") + query, body)
        except MeshError as error:
            if error.status in (400, 413):
                raise
            if error.status != 409:
                _log.warning("the run of task '%s' is dropped: %s", self.id, error)
            self.is_lost = True
            raise _Left() from error

    # -- threads

    def spawn(self, work: Callable[[], None]) -> None:
        """Does the work of a step on another thread. Raises RuntimeError if there is none."""
        def use() -> None:
            try:
                work()
            finally:
                self.let_go()

        with self._lock:
            threading.Thread(target=use, name="mesh-step", daemon=True).start()
            self._users += 1

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        timer = threading.Timer(seconds, action)
        timer.daemon = True
        with contextlib.suppress(RuntimeError):  # without a thread, the handler's next call does the same
            timer.start()

    def let_go(self) -> None:
        """Notes that the handler or a parallel step has ended. The last one gives a lost run back."""
        if self.is_forked():
            return
        with self._lock:
            self._users -= 1
            is_last = self._users == 0
        if is_last and self.is_lost:
            self.give_back()

    def give_back(self) -> bool:
        """Lets the task go to another worker, or clean up. Returns False if no peer has answered."""
        with self._lock:
            was_given_back, self._is_given_back = self._is_given_back, True
        reports: dict[str, Json] = {}
        # Even a refused report tells a cancelled task to clean up, and a peer of 0.3 that the run is over.
        if self.has_unknown_step() or (self.is_begun_stored and not self.takes_notes):
            reports["steps"] = {"steps": [_BEGUN.body]}
        if self.takes_notes:
            reports["return"] = {}
        for route, body in () if was_given_back else reports.items():
            try:
                self.client.request("POST", _path(self.id, route), {"token": self.token, **body}, timeout=2, patience=0)
            except MeshError as error:
                _log.debug("task '%s' goes back when its lease ends: %s", self.id, error)
                if error.is_passing:
                    return False
        return True

    # -- the end

    def check_goes_on(self) -> None:
        if self.is_lost or self.end:
            raise _Left()

    def leave(self, end: Json) -> _Left:
        """Decides the end, whatever the handler catches. Returns what to raise."""
        self.end = self.end or end
        return _Left()

    def wrong_version(self, why: str) -> _Left:
        return self.leave({"error": why, "wrongVersion": True})

    def refuse(self, why: str) -> _Left:
        """Fails the task for good, because the handler does what cannot work."""
        if not (self.end and self.end.get("permanent")):
            self.end = {"error": why, "permanent": True}
        return _Left()


class _Request(NamedTuple):
    entry: str
    body: Json
    size: int


def _request(entry: str, body: Json, value_bytes: int = 0) -> _Request:
    return _Request(entry, body, value_bytes + 800)  # the most that the mesh adds to the size of a value


def _storing(name: str, value: bytes = b"") -> _Request:
    return _request(name, {"name": name, **_field("value", value)}, len(value))


def _shows_steps(entry: str) -> bool:
    """Returns whether an entry tells the mesh that the handler uses steps."""
    return entry == "begun:" or bool(_BY_HANDLER.match(entry))


_BY_HANDLER = re.compile(r"[^:]+$|(failed|unseen|taken|first|version|cancelled|start):")
_OF_A_CALL = re.compile(r"(taken|first|version|cancelled):|start:(?!retry:)")
_TIMERS = ("sleep:", "timer:", "retry:")
_BEGUN = _storing("begun:")


class _Outbox:
    """The requests of a run that the mesh does not have yet. Thread-safe.

    Requests wait for the handler's next wait or step, and keep their order. Results of steps overtake
    them and leave by themselves, because the handler may compute for long before its next call.
    """

    BATCH_BYTES = 128 * 1024
    RESULT_LINGER = 0.001  # a quick next call shares the commit of a result
    START_LINGER = 0.01  # a first step that ends sooner needs no report of its start

    def __init__(self, run: _Run) -> None:
        self._run = run
        self._lock = threading.Lock()
        self._sending = threading.Lock()  # one report is under way at a time
        self._results: list[_Request] = []
        self._others: list[_Request] = []
        self._start: list[_Request] = []  # says that the very first steps have begun
        self._bytes = 0
        self._batches = 0
        self._is_closed = False

    def add(self, request: _Request) -> None:
        if self._bytes + request.size > self.BATCH_BYTES:
            self.flush()
        with self._lock:
            self._others.append(request)
            self._bytes += request.size

    def add_result(self, step: str, value: bytes) -> None:
        request = _storing(step, value)
        with self._lock:
            if self._is_closed:
                return
            self._results.append(request)
            self._bytes += request.size
            batches, is_first = self._batches, len(self._results) == 1
        if is_first:  # later results leave with this one, or right after it
            self._linger(self.RESULT_LINGER, lambda: self._batches == batches)

    def add_start(self, requests: list[_Request]) -> None:
        self._start = requests
        self._linger(self.START_LINGER, lambda: bool(self._start))

    def withdraw(self, entry: str) -> bool:
        """Takes a request back, and returns False if it has left already."""
        with self._lock:
            found = next((it for it in self._others if it.entry == entry), None)
            if found:
                self._others.remove(found)
                self._bytes -= found.size
            return found is not None

    def flush(self) -> None:
        """Returns when the mesh has all requests."""
        with self._sending:
            try:
                self._send(is_flush=True)
            except MeshError as error:
                with self._lock:
                    self._others = list(itertools.takewhile(lambda it: "task" not in it.body, self._others))
                    self._bytes = 0
                raise self._run.refuse(str(error)) from error

    def _linger(self, seconds: float, is_due: Callable[[], bool]) -> None:
        def send() -> None:
            if is_due():
                # After a failure the requests stay here, so the handler's next call meets it, too.
                with self._sending, contextlib.suppress(MeshError, _Left):
                    if is_due() and not self._is_closed:
                        self._send(is_flush=False)

        self._run.later(seconds, send)

    def _send(self, is_flush: bool) -> None:
        run = self._run
        while batch := self._next_batch(is_flush):
            if run.is_lost:
                raise _Left()
            run.ask("POST", body={"token": run.token, "steps": [it.body for it in batch]})
            run.is_begun_stored = run.is_begun_stored or any(_shows_steps(it.entry) for it in batch)
            sent = {id(it) for it in batch}
            with self._lock:
                if run.is_begun_stored or run.takes_notes:
                    self._start = []
                self._results = [it for it in self._results if id(it) not in sent]
                self._others = [it for it in self._others if id(it) not in sent]
                self._bytes = sum(it.size for it in self._results + self._others)

    def _next_batch(self, is_flush: bool) -> list[_Request]:
        with self._lock:
            batch: list[_Request] = []
            size = 0
            for request in self._results + (self._others if is_flush else []):
                size += request.size
                if batch and size > self.BATCH_BYTES:
                    break
                batch.append(request)
            takes_notes = self._run.takes_notes
            lacks_note = takes_notes and batch and all(it.entry != "note:" for it in batch)
            if not is_flush or lacks_note:
                batch = self._start + batch
            if lacks_note and not self._start:
                batch.append(_storing("note:working"))
            self._batches += bool(batch)
            return batch

    def close(self) -> None:
        """Lets nothing leave by itself any more, and waits for the report that is under way."""
        with self._sending, self._lock:
            self._is_closed = True

    def make_room_for(self, end: Json) -> None:
        """Sends the requests unless they fit into one report with the end of the run."""
        if self._bytes + len(json.dumps(end)) > 2 * self.BATCH_BYTES:
            self.flush()

    def rest(self) -> list[Json]:
        """Returns the requests that go with the end of the run."""
        rest = self._results + self._others
        if self._run.has_unknown_step() and not any(_shows_steps(it.entry) for it in rest):
            rest.insert(0, _BEGUN)
        return [it.body for it in rest]


class _Entry(NamedTuple):
    position: int
    value: bytes


class _History:
    """A run's copy of its task's history, and how far the run has replayed it."""

    def __init__(self, run: _Run) -> None:
        self.run = run
        self.outbox = _Outbox(run)
        self.entries: dict[str, _Entry] = {}
        self.positions = itertools.count()
        self.unreplayed: dict[str, None] = {}  # what this run has yet to meet, oldest first
        self.open_steps: dict[str, None] = {}  # the same for the steps that an earlier run was in
        self.wait_ahead: set[str] = set()
        # The signals that an earlier run has taken at another point, with the position of the last mark.
        self._moved: dict[str, int] = {}
        self._late: dict[str, int] = {}  # the reached position at the last late timer, by the timer's prefix
        self.awaited: list[str] = []  # by the latest wait, unless the history shows a later call
        self.last_call = ""
        self.state: bytes | None = None
        self._reached = -1
        self._read = 0

    def __contains__(self, name: str) -> bool:
        return name in self.entries

    def position(self, name: str) -> int:
        """Returns the position of an entry; -1 if there is none."""
        return self.entries[name].position if name in self.entries else -1

    def text(self, name: str) -> str:
        return self.entries[name].value.decode(errors="replace") if name in self.entries else ""

    # -- reading

    def load(self) -> None:
        self._read_on(self.run.claimed)
        for name in self.entries:
            if _BY_HANDLER.match(name) or name.startswith((*_TIMERS, "run:", "child:")):
                self.unreplayed[name] = None
        self.run.is_begun_stored = any(map(_shows_steps, self.entries))
        for word in self.text("note:").split():
            if word.startswith("start:"):
                self.open_steps[word.removeprefix("start:")] = None
            elif not word.startswith("first:"):
                self.wait_ahead.add(word)

    def refresh(self) -> None:
        """Reads the events that have happened during this run."""
        self._read_on({"moreSteps": True})

    def _read_on(self, page: Json) -> None:
        while True:
            for step in page.get("steps", ()):
                name = step["name"]
                if name not in self or name.startswith("ended:") or name == "retried:":
                    self.entries[name] = _Entry(next(self.positions), _bytes_of(step, "value"))
                elif name.startswith("start:"):
                    self.entries[name] = _Entry(self.position(name), _bytes_of(step, "value"))
                self._read += 1
            if not page.get("moreSteps"):
                return
            try:
                page = self.run.ask("GET", f"?token={self.run.token}&from={self._read}")
            except MeshError as error:
                raise self.run.refuse(str(error)) from error

    # -- replaying

    def is_replayed(self) -> bool:
        return not (self.unreplayed or self.open_steps or self._moved)

    def left_out(self, what: str) -> str:
        """Says that the handler does something although the history is not replayed."""
        if missing := next(iter(self.unreplayed or self.open_steps), "").removeprefix("start:"):
            return f"the handler {what}, but has left out '{missing}' of an earlier run; {_OLD_WAY}"
        return (f"the handler {what}, but takes the signal '{next(iter(self._moved))}' at another point than"
                f" an earlier run did; {_OLD_WAY}")

    def meet(self, name: str) -> None:
        """Notes that the handler has come across the entries of a step, a timer or a child."""
        for entry in (name, "start:" + name, "failed:" + name):
            self.unreplayed.pop(entry, None)
        self.open_steps.pop(name, None)

    def meet_call(self, name: str) -> None:
        self.meet(name)
        self.reach(self.position(name))
        self._moved = {signal: at for signal, at in self._moved.items()
                       if at >= self.position(name) or name.startswith((f"start:timer:{signal}:", f"first:{signal}:"))}

    def meet_mark(self, signal: str, mark: str) -> None:
        """Notes that the handler has taken a signal, whose mark the history may have."""
        oldest = next(iter(self.unreplayed), mark)
        # A failure is stored before the marks, and that of a predecessor needs no earlier call.
        is_ahead = self.position(oldest) < self.position(mark) and not oldest.startswith("failed:after:")
        is_moved = (mark in self.unreplayed and "upgraded:" not in self
                    and (signal in self._moved or self._is_behind(mark) or is_ahead))
        reached = self._reached
        self.meet_call(mark)
        if is_moved:
            self._reached = reached  # the calls before the mark are still in their places
            self._moved[signal] = self.position(mark)

    def meet_wait(self, awaited: list[Pending[Any]]) -> None:
        if self.wait_ahead and any(it._entry() in self.wait_ahead for it in awaited):
            self.wait_ahead.clear()
            self.reach(next(self.positions))
            signals = {it._name for it in awaited if isinstance(it, _Signal)}
            self._moved = {signal: at for signal, at in self._moved.items() if signal in signals}

    def reach(self, position: int) -> None:
        self._reached = max(self._reached, position)

    def _is_behind(self, name: str) -> bool:
        """Returns whether the handler has seen something that happened after an entry was stored."""
        return name in self and self.position(name) < self._reached

    def is_late_timer(self, timer: str) -> bool:
        """Returns whether an earlier run has started this timer, or the like one just before, at an earlier point."""
        start, series = "start:" + timer, timer.rpartition(":")[0]
        is_late = self._is_behind(start) or (start in self and self._late.get(series) == self._reached)
        if is_late:
            self._late[series] = self._reached
        return is_late

    # -- writing

    def store(self, name: str, value: bytes = b"") -> None:
        self._add(_storing(name, value), value)

    def start(self, name: str, fields: Json, size: int = 0) -> None:
        """Starts a timer or a child."""
        self._add(_request("start:" + name, {"name": name, **fields}, size), b"")

    def _add(self, request: _Request, value: bytes) -> None:
        self.outbox.add(request)
        self.entries[request.entry] = _Entry(next(self.positions), value)
        if _OF_A_CALL.match(request.entry):
            self.last_call, self.awaited = request.entry, []

    def note_of(self, working: Iterable[_Step]) -> _Request:
        words = [*("start:" + it.name for it in working), *self.awaited]
        return _storing("note:", " ".join(words).encode())

    def note(self, working: Iterable[_Step]) -> None:
        if self.run.takes_notes:
            self.outbox.add(self.note_of(working))

    def flush(self) -> None:
        """Returns when the mesh has all requests."""
        self.add_state()
        self.outbox.flush()

    def add_state(self) -> None:
        """Adds the latest state, but none that a replay has only passed through."""
        if self.state and self.is_replayed() and self.text("state:").encode() != self.state:
            self.store("state:", self.state)


class _Failure(NamedTuple):
    """A failure that the handler has not acted on, so that a retry of the task may undo it."""

    position: int
    error: Exception
    frozen: bytes


class _Step(Pending[Any]):
    def __init__(self, flow: _Flow, name: str, work: Callable[[], Any], retries: int,
                 backoff: tuple[float, float]) -> None:
        super().__init__(flow, name)
        self.name = name
        self.work = work
        self.retries = retries
        self.backoff = backoff
        self.is_shielded = flow.cancels.shields > 0
        self.is_wanted = True  # whether the task waits for it; not after it has lost in first()
        self.is_seen = False
        self.retried = 0
        self.forgiven = 0  # the retries before the latest manual retry, which no longer count
        self.unseen = 0  # the number of its entries "unseen:"
        self.failure: _Failure | None = None

    def retry_timer(self, later: int = 0) -> str:
        return f"retry:{self.name}:{self.retried + later}"

    def unseen_entry(self, later: int = 0) -> str:
        return f"unseen:{self.name}:{self.unseen + later}"


def _value_of(returned: Any) -> Any:
    """Returns what a handler or the work of a step has returned, or the value of that future or coroutine."""
    if isinstance(returned, concurrent.futures.Future):
        return _value_of(returned.result())
    if not inspect.iscoroutine(returned):
        return returned
    import asyncio  # slow to import, and most workers never need it
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        pass
    else:  # the handler's own loop stands still during a step
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            return pool.submit(_value_of, returned).result()
    return _value_of(asyncio.run(returned))


class _Steps:
    """Runs and retries the steps of one run. Other threads only do work, and hand in its results."""

    MAX_PARALLEL = 32

    def __init__(self, run: _Run, history: _History) -> None:
        self.run = run
        self.history = history
        self.all: list[_Step] = []
        self.running: dict[_Step, None] = {}
        self.paused: dict[_Step, None] = {}  # until the timer of a retry is over
        self._queued: dict[_Step, None] = {}
        self._failed: list[_Step] = []  # whose failure is in no entry
        self._done: queue.SimpleQueue[tuple[_Step, bytes | BaseException]] = queue.SimpleQueue()

    def add(self, step: _Step) -> None:
        history = self.history
        self.all.append(step)
        history.meet(step.name)
        while (start := "start:" + step.retry_timer(1)) in history:
            step.retried += 1
            step.forgiven += history.position(start) < history.position("retried:")
            history.meet(step.retry_timer())
        while step.unseen_entry(1) in history:
            step.unseen += 1
            history.meet(step.unseen_entry())
        if unseen := self._unseen_failure(step):
            step.failure = _Failure(unseen.position, self.thaw(step.name, unseen.value), unseen.value)
        self.want(step)

    def thaw(self, name: str, frozen: bytes) -> Exception:
        try:
            return _thaw(frozen)
        except Exception as error:
            raise self.run.wrong_version(
                f"an earlier run has got a {json.loads(frozen).get('type')} from '{name}', which this"
                f" code cannot create again ({_describe(error):.300}); keep that class, import its module"
                " at the start, and retry this task") from None

    def is_settled(self, step: _Step) -> bool:
        return step.name in self.history or "failed:" + step.name in self.history

    def _unseen_failure(self, step: _Step) -> _Entry | None:
        entry = self.history.entries.get(step.unseen_entry())
        holds = entry and entry.value and entry.position > self.history.position("retried:")
        return entry if holds and not self.is_settled(step) else None

    def store_unseen_failures(self) -> None:
        """Stores the failures that the handler has not got, so that no wait lets their steps run again."""
        for step in self._failed:
            if not step.is_seen and step.failure and not isinstance(step.failure.error, Cancelled):
                step.unseen += 1
                self.history.store(step.unseen_entry(), step.failure.frozen)
        self._failed.clear()

    def drop_unseen_failures(self, stays: Callable[[Exception], bool]) -> None:
        """Lets the next attempt run each step again whose failure the handler has not acted on.

        stays: says which permanent failures hold until a manual retry
        """
        for step in self.all:
            failure, kept = step.failure, b""
            if failure and isinstance(failure.error, PermanentFailure) and not self.is_settled(step):
                kept = failure.frozen if stays(failure.error) else b""
            if bool(kept) != bool(self._unseen_failure(step)):
                step.unseen += 1
                self.history.store(step.unseen_entry(), kept)

    def want(self, step: _Step) -> None:
        step.is_wanted = True
        self._enqueue(step)

    def _enqueue(self, step: _Step) -> None:
        if not (step in self.running or step in self.paused or step.failure or self.is_settled(step)):
            is_due = step.retried == 0 or step.retry_timer() in self.history
            (self._queued if is_due else self.paused)[step] = None

    def give_up(self, step: _Step) -> None:
        """Keeps a step that does not work now from starting."""
        step.is_wanted = False
        self._queued.pop(step, None)
        self.paused.pop(step, None)

    def take_due(self, may_start: Callable[[_Step], bool]) -> list[_Step]:
        for step in [it for it in self.paused if it.retry_timer() in self.history]:
            del self.paused[step]
            self._enqueue(step)
        due = list(itertools.islice(filter(may_start, self._queued), self.MAX_PARALLEL - len(self.running)))
        for step in due:
            del self._queued[step]
            self.running[step] = None
        return due

    def start(self, due: list[_Step], awaited: list[Pending[Any]]) -> None:
        self.history.flush()
        self.run.has_run_step = True
        self.run.check_goes_on()
        if len(self.running) == 1 and not self.paused and awaited == due:
            self._attempt(due[0])
            return
        for step in due:
            try:
                self.run.spawn(functools.partial(self._attempt, step))
            except RuntimeError as error:  # no failure of the step, so the handler must not catch it
                raise self.run.leave({"error": f"step '{step.name}' has no thread: {error}"}) from None

    def _attempt(self, step: _Step) -> None:
        outcome: bytes | BaseException
        try:
            result = _value_of(step.work())
            try:
                outcome = _checked(f"step '{step.name}' has run, but its result", result, _dump, _MAX_VALUE_BYTES)
            except PermanentFailure as error:  # no failure of the work, so the handler must not catch it
                outcome = self.run.refuse(str(error))
            else:
                self.history.outbox.add_result(step.name, outcome)
        except BaseException as error:
            outcome = error
        self._done.put((step, outcome))

    def await_work(self, poll: float | None) -> None:
        """Records the ends of steps. With `poll`, waits only so long, and reads events first."""
        if self._done.empty():
            self.history.flush()
        try:
            end = self._done.get(timeout=poll)
        except queue.Empty:
            end = None
        if poll:
            self.history.refresh()  # events during a step come before that step's end
        if end:
            self._record(*end)
        while not self._done.empty():
            self._record(*self._done.get())

    def drain(self) -> None:
        """Records the ends of all wanted steps that work now, so that a retry finds them."""
        while any(it.is_wanted for it in self.running):
            self.await_work(None)

    def _record(self, step: _Step, outcome: bytes | BaseException) -> None:
        del self.running[step]
        history, used = self.history, step.retried - step.forgiven
        if isinstance(outcome, bytes):
            history.entries.setdefault(step.name, _Entry(next(history.positions), outcome))
        elif not isinstance(outcome, Exception):
            raise self.run.leave({"error": _describe(outcome)})
        elif used < step.retries and not isinstance(outcome, (PermanentFailure, WrongVersion)):
            pause = min(step.backoff[0] * 2 ** min(used, 31), step.backoff[1])
            note = ascii(f"{step.name}: {_describe(outcome)}")[1:-1][:200]
            step.retried += 1
            history.start(step.retry_timer(), {"timerMillis": _millis(pause), "note": note})
            self._enqueue(step)
        else:  # The first run gets a copy, too, so that it cannot act on more than later runs see.
            frozen = _freeze(outcome)
            copy = _thaw(frozen).with_traceback(outcome.__traceback__)
            step.failure = _Failure(next(history.positions), copy, frozen)
            self._failed.append(step)


def _checked(what: str, value: Any, encode: Callable[[Any], bytes], max_bytes: int) -> bytes:
    try:
        data = encode(value)
    except (TypeError, ValueError) as error:
        raise PermanentFailure(f"{what} is not JSON ({error}); use dicts, lists, texts and"
                               " numbers") from None
    if len(data) > max_bytes:
        raise PermanentFailure(f"{what} has {len(data)} bytes, more than {max_bytes}; store it"
                               " elsewhere and pass its name")
    return data


class _Cancellation:
    """Decides which calls of a clean-up raise Cancelled.

    The first new call outside uncancellable() does. If the cancel is sticky, so does each later one.
    The history keeps both decisions.
    """

    MESSAGE = "the task was cancelled, or has expired"
    MAX_REPEATS = 100_000  # a handler that catches so many cancels in one run does so in a loop without end

    def __init__(self, history: _History, steps: _Steps, wants_sticky: bool) -> None:
        self.shields = 0  # the depth of the blocks that a cancel must not skip
        self.known: set[Pending[Any]] = set()  # the outcomes that the handler has got
        self._history = history
        self._steps = steps
        self._wants_sticky = wants_sticky
        self._is_seen = False
        self._repeats = 0

    def is_pending(self) -> bool:
        return not self._is_seen and "cancel:" in self._history

    def is_due(self) -> bool:
        return self.shields == 0 and self.is_pending()

    def is_sticking(self) -> bool:
        return self._is_seen and "cancelled:sticky" in self._history

    def deliver(self, call: str) -> None:
        """Raises the cancel from a new call, if it is due."""
        if self.is_due():
            self._history.store("cancelled:", call.encode())
            if self._wants_sticky:
                self._history.store("cancelled:sticky")
            raise self.cancel()

    def replay(self, call: str) -> None:
        """Raises the cancel if an earlier run has got it from this call."""
        if self.is_due() and self._history.text("cancelled:") == call:
            self._history.meet_call("cancelled:")
            self._history.meet_call("cancelled:sticky")
            raise self.cancel()

    def cancel(self) -> Cancelled:
        """Ends the steps that were started before the cancel, and returns the exception."""
        self._is_seen = True
        cancelled = Cancelled(self.MESSAGE)
        for step in self._steps.all:
            if not (step.is_shielded or step in self._steps.running or self._steps.is_settled(step)):
                self._steps.give_up(step)
                step.failure = _Failure(self._history.position("cancel:"), cancelled, b"")
        return cancelled

    def check_may_start(self) -> None:
        if self.shields == 0 and self.is_sticking():
            self._repeats += 1
            if self._repeats > self.MAX_REPEATS:
                raise self._steps.run.refuse(f"the handler has caught its cancel {self.MAX_REPEATS} times, and goes on;"
                                             " let Cancelled leave the loop")
            raise Cancelled(self.MESSAGE)

    def check_may_await(self, pending: Pending[Any]) -> None:
        """Lets a sticky clean-up ask only for outcomes from before the cancel, such as a booking."""
        if self.is_sticking() and pending not in self.known:
            position = self._history.position
            if isinstance(pending, _Signal) or not any(
                    0 <= position(it + pending._entry()) < position("cancel:") for it in ("", "failed:", "ended:")):
                self.check_may_start()


class _Flow:
    """The law of a history: a handler sees what it has seen before, and does something new only when
    it has come across everything that it has done before.

    begin_new() is the border between the replay and new work. _await_any() runs steps until an
    outcome is there, or ends the run for a wait. A `call` names a call in the same way in every run.
    """

    MAX_KEPT_PAYLOAD = 1024  # a cancelled task keeps no larger one for a late report of its first step

    def __init__(self, run: _Run, sticky_cancel: bool) -> None:
        self.run = run
        self.history = _History(run)
        self.steps = _Steps(run, self.history)
        self.cancels = _Cancellation(self.history, self.steps, sticky_cancel)
        self.signals_taken: Counter[str] = Counter()
        self.knows_attempt = False
        self.unhandled: WrongVersion | None = None  # raised by the latest wait
        self.next_key_state: bytes | None = None  # leaves only with the end of the run
        self._thread = threading.current_thread()
        self._is_in_call = False
        self._names: set[str] = set()
        self._counts: Counter[str] = Counter()
        self._versions: dict[str, bool] = {}
        self._caught: dict[str, _Failure] = {}  # stored as soon as the handler goes on
        self._marks: dict[str, None] = {}  # of taken signals; the same
        self._stored: dict[str, Exception] = {}  # the failures that every later run gets, too
        self._lapsed: list[str] = []  # the note of the latest wait for signals that has timed out
        self._noted = ""  # the call of the latest note
        self._has_undone = False

    # -- the end of the run

    def execute(self, handler: Handler) -> Json | None:
        """Calls the handler, and returns the report of its end; None if the run is lost."""
        run, outbox, is_own_end = self.run, self.history.outbox, False
        with contextlib.suppress(_Left):
            self.history.load()
            run.leave(self._call_handler(handler))
            is_own_end = True
        if run.is_forked():
            return None
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                self._add_last_requests(run.end, is_own_end)
        outbox.close()
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                outbox.make_room_for(run.end)
        return None if run.is_lost else {**(run.end or {}), "steps": outbox.rest()}

    def _call_handler(self, handler: Handler) -> Json:
        try:
            try:
                result = _checked("the result", _value_of(handler(Task(self))), _encode, _MAX_VALUE_BYTES)
            except Exception as error:
                is_cancel = any(isinstance(it, Cancelled) for it in _with_causes(error))
                if not is_cancel or "cancel:" not in self.history:
                    raise
                result = b""
            with self.call():
                self._await_started()
                self._check_replayed("has ended")
            return _field("result", result)
        except BaseException as error:
            self.run.check_goes_on()
            _log.warning("task '%s' has failed", self.run.id, exc_info=error)
            if self.run.is_forked():
                raise _Left() from error
            self.steps.drain()
            end = self._failed(error)
            is_retried = self.run.takes_notes and not (end.get("permanent") or end.get("wrongVersion"))
            chain = list(_with_causes(error))
            self.steps.drop_unseen_failures(lambda failure: is_retried and all(it is not failure for it in chain))
            self.run.check_goes_on()
            return end

    def _failed(self, error: BaseException) -> Json:
        chain = list(_with_causes(error))
        again = [name for name, stored in self._stored.items() if any(it is stored for it in chain)]
        if again and not self.history.is_replayed():  # other code has caught this failure, and gone on
            return {"error": self.history.left_out("fails"), "wrongVersion": True}
        if isinstance(error, WrongVersion) or any(it is self.unhandled for it in chain):
            return {"error": _text_of(error), "wrongVersion": True}
        if isinstance(error, PermanentFailure):
            return {"error": _text_of(error), "permanent": True}
        return {"error": _describe(error), "permanent": bool(again) and not self._undo(again)}

    def _undo(self, names: list[str]) -> bool:
        """Removes stored failures that end the attempt, if the handler has done nothing since but pause."""
        history = self.history
        step = min(names, key=lambda it: history.position("failed:" + it))
        since = [name for name, entry in history.entries.items()
                 if entry.position >= history.position("failed:" + step) and _BY_HANDLER.match(name)
                 and not name.startswith(("start:sleep:", "start:timer:"))]
        if self.run.takes_notes and not self._marks and all(re.fullmatch("failed:[^:]*", it) for it in since):
            for name in since:
                del history.entries[name]
            history.outbox.add(_storing("note:undo", step.encode()))
            history.awaited, self._has_undone = [step], True
        return self._has_undone

    def _add_last_requests(self, end: Json, is_own_end: bool) -> None:
        history, lapsed = self.history, self._lapsed
        # If the last call has timed out, the mesh decides whether a signal has come after all.
        is_withdrawn = (is_own_end and "wrongVersion" not in end and self.run.takes_notes
                        and lapsed[:1] == [history.last_call] and history.outbox.withdraw(lapsed[0]))
        history.add_state()
        state = self.next_key_state
        if state is not None and state != history.entries["key:"].value and not end.keys() & {"error", "waitFor"}:
            history.outbox.add(_storing("note:key", state))
        if is_withdrawn:
            history.outbox.add(_storing("note:", " ".join(lapsed).encode()))
        elif "error" in end and (self.run.has_run_step or self._has_undone):
            history.note(self.steps.running)  # a failed step is no longer open, so that a fix may replace it

    def prepare_continuation(self) -> None:
        """Returns when the task may start afresh. A cancelled task may not."""
        self.cancels.replay("continueAsNew:")
        self._await_started()
        self.begin_new("continueAsNew:")
        if "cancel:" in self.history:
            raise self.cancels.cancel()

    def _await_started(self) -> None:
        shield = int(self.cancels.is_sticking())  # after a sticky cancel, these are steps of the clean-up
        self.cancels.shields += shield
        try:
            for step in self.steps.all:
                if step.is_wanted and not step.is_seen:
                    self.get(step)
        finally:
            self.cancels.shields -= shield

    # -- the calls of the handler

    @contextlib.contextmanager
    def call(self, pending: Iterable[Pending[Any]] = ()) -> Iterator[_Flow]:
        if self._is_in_call or threading.current_thread() is not self._thread:
            raise self.run.refuse("the handler uses its steps on another thread, or inside a step; use"
                                  " one step after the other, or let start() run them in parallel")
        self.run.check_goes_on()
        if not all(isinstance(it, Pending) and it._flow is self for it in pending):
            raise self.run.refuse("the handler waits for something that is no Pending of this run;"
                                  " use start(), child(), timer() or next_signal() in each run")
        if self.knows_attempt:  # the handler may take another way in each attempt
            self.history.open_steps.clear()
        self._is_in_call = True
        try:
            yield self
        finally:
            self._is_in_call = False

    def checked(self, name: str) -> str:
        if not isinstance(name, str) or not re.fullmatch(r"[A-Za-z0-9._-]{1,100}", name):
            raise self.run.refuse(f"the name {name!r:.120} is not 1 to 100 letters, digits, '.', '_'"
                                  " or '-'; choose another")
        return name

    def unique(self, prefix: str, name: str) -> str:
        entry = prefix + self.checked(name)
        if entry in self._names:
            raise self.run.refuse(
                f"the handler uses the step '{entry}' twice; give each step a name of its own")
        self._names.add(entry)
        return entry

    def next(self, prefix: str) -> str:
        self._counts[prefix] += 1
        return f"{prefix}{self._counts[prefix]}"

    def encode(self, what: str, value: Any, encode: Callable[[Any], bytes], max_bytes: int) -> bytes:
        try:
            return _checked(what, value, encode, max_bytes)
        except PermanentFailure as error:
            raise self.run.refuse(str(error)) from None

    def sleep(self, span: Seconds) -> None:
        timer = self.next("sleep:")
        is_late = self.history.is_late_timer(timer)
        self.get(self.start_timer(timer, span))
        self._check_place(timer, is_late)

    def comes_in_time(self, pending: _Signal, span: Seconds) -> bool:
        """Waits for a signal, and returns False if the time is over first."""
        timer, first = self.next(f"timer:{pending._name}:"), self.next(f"first:{pending._name}:")
        is_late = self.history.is_late_timer(timer)
        both: list[Pending[Any]] = [pending, self.start_timer(timer, span)]
        if is_late and timer in self.history and first not in self.history:
            self.history.meet_wait(both)  # the decision would cross the border, and a wrong version stores nothing
            self._check_place(timer, True)
        if self.first(first, both) is pending:
            return True
        self._check_place(timer, is_late)
        return False

    def _check_place(self, timer: str, is_late: bool) -> None:
        """Stops the run if a timer without a name has taken the place of one that the code has lost."""
        if is_late and self.history.is_replayed() and not self.history.wait_ahead:
            raise self.run.wrong_version(
                f"the handler asks for '{timer}' at a later point than an earlier run did; keep each sleep"
                " and time-out for older tasks (see version), and retry this task")

    def start_timer(self, entry: str, span: Seconds) -> Pending[None]:
        if self._is_new(entry):
            self.history.start(entry, {"timerMillis": _millis(span)})
        return Pending(self, entry)

    def start_child(self, entry: str, task: Json, is_detached: bool, size: int) -> Pending[Any]:
        kind = task["kind"]
        if self._is_new(entry):
            fields = {"task": task, "check": kind, "detached": is_detached or self.cancels.shields > 0}
            self.history.start(entry, fields, size)
        else:
            child, check, _ = self.history.text("start:" + entry).split(" ")
            if check != kind:
                raise self.run.wrong_version(
                    f"the handler asks for a task of kind '{kind}' as '{entry}', but an earlier run"
                    f" has started task '{child}' there, with the kind '{check}'; {_OLD_WAY}")
        return Pending(self, entry)

    def child_id(self, name: str) -> str:
        start = f"start:child:{name}"
        if f"child:{name}" not in self._names or start not in self.history:
            raise self.run.refuse(f"the handler asks for the id of child '{name}'; start that child first")
        if not self.history.text(start):
            self.history.flush()
            self.history.refresh()
        return self.history.text(start).partition(" ")[0]

    def _is_new(self, entry: str) -> bool:
        """Returns whether no earlier run has started a timer or a child, so that this run must."""
        start = "start:" + entry
        self.cancels.check_may_start()
        self.cancels.replay(start)
        self.history.meet(entry)
        self.history.meet_call(start)
        if start in self.history or entry in self.history:
            return False
        self.begin_new(start)
        return True

    def key_state(self) -> bytes:
        if "key:" not in self.history:
            raise self.run.refuse("the handler uses the state of a key, but its task has no key;"
                                  " submit the task with one")
        return self.history.entries["key:"].value if self.next_key_state is None else self.next_key_state

    def version(self, mark: str) -> bool:
        history = self.history
        if mark not in self._versions:
            self.cancels.replay(mark)
            history.meet_call(mark)
            if mark not in history and history.is_replayed() and not history.wait_ahead:
                self.begin_new(mark)
                history.store(mark)
            self._versions[mark] = mark in history
        return self._versions[mark]

    # -- the border between the replay and new work

    def begin_new(self, call: str) -> None:
        self._check_replayed(f"asks for '{call.removeprefix('start:')}'")
        self.history.wait_ahead.clear()
        self.cancels.deliver(call)

    def _check_replayed(self, what: str) -> None:
        """Stops the run unless it has met the whole history. Then stores what it has seen."""
        if not self.history.is_replayed():
            raise self.run.wrong_version(self.history.left_out(what))
        for name, failure in self._caught.items():
            self.history.store("failed:" + name, failure.frozen)
            self._stored[name] = failure.error
        self._caught.clear()
        self.steps.store_unseen_failures()
        for mark in self._marks:
            self.history.store(mark)
        self._marks.clear()

    def mark_taken(self, name: str, number: int) -> None:
        """Notes that the handler has got a signal. The history gets the mark when it goes on."""
        signal = _signal_entry(name, number)
        mark = "taken:" + signal
        self.history.meet_mark(name, mark)
        if mark not in self.history:
            if number > 1 and not self.history.is_replayed():  # release 0.2 had no marks, and only first signals
                raise self.run.wrong_version(self.history.left_out(f"asks for '{signal}'"))
            self._marks[mark] = None

    # -- waiting

    def _position(self, pending: Pending[Any]) -> int | None:
        """Returns the position of an outcome in the history; None if there is none yet."""
        entries, name = self.history.entries, pending._entry()
        if "failed:" + name in entries:
            return entries["failed:" + name].position
        found: _Entry | _Failure | None = entries.get(name)
        if self.cancels.is_due():
            if found and not isinstance(pending, _Step) and found.position > entries["cancel:"].position:
                found = None  # the cancel came first, and has caused the ends of the children
        elif isinstance(pending, _Step):
            found = found or pending.failure
        elif not found and self.history.text("ended:" + name):
            found = entries["ended:" + name]
        return found.position if found else None

    def _await_any(self, call: str, awaited: list[Pending[Any]]) -> Pending[Any]:
        self.unhandled = None
        self.cancels.replay(call)
        self.history.meet_wait(awaited)
        poll = 0.02
        while True:
            ended = [(at, i) for i, it in enumerate(awaited) if (at := self._position(it)) is not None]
            if ended:
                position, index = min(ended)
                self.history.reach(position)
                return awaited[index]
            self.begin_new(call)
            self._advance(call, awaited, poll)
            self.run.check_goes_on()
            poll = min(2 * poll, 0.5)

    def _advance(self, call: str, awaited: list[Pending[Any]], poll: float) -> None:
        """Returns when something may have changed, or ends the run for a wait."""
        steps = self.steps
        own = [it for it in awaited if isinstance(it, _Step)]
        events = [it._entry() for it in awaited if not isinstance(it, _Step)]
        for step in own:
            steps.want(step)
        due = steps.take_due(lambda it: not self.cancels.is_pending() or it.is_shielded or it in own)
        if not steps.running:
            entries = dict.fromkeys(events + [it.retry_timer() for it in (*own, *steps.paused)])
            raise self.run.leave({"waitFor": list(entries)[:_MAX_AWAITED]})
        if due or call != self._noted:
            self._noted, self.history.awaited = call, [it._entry() for it in awaited]
            self._note()
        if due:
            steps.start(due, awaited)
        steps.await_work(poll if events or steps.paused else None)

    def _note(self) -> None:
        """Notes where the handler stands. The very first steps do not wait for that, which saves a commit."""
        run, history = self.run, self.history
        if run.has_run_step or history.entries or len(_bytes_of(run.claimed, "payload")) > self.MAX_KEPT_PAYLOAD:
            if not run.has_run_step and not run.is_begun_stored:
                history.store("begun:")  # from now on, a cancel starts a clean-up
            history.note(self.steps.running)
        else:
            history.outbox.add_start([_BEGUN, history.note_of(self.steps.running)] if run.takes_notes else [_BEGUN])

    # -- outcomes

    def _failure_of(self, pending: Pending[Any]) -> Exception | None:
        """Returns the failure of an outcome, and notes that the handler sees it."""
        history, name = self.history, pending._entry()
        self.cancels.known.add(pending)
        if isinstance(pending, _Step):
            pending.is_seen = True
        if stored := history.entries.get("failed:" + name):
            if name not in self._stored:
                self._stored[name] = self.steps.thaw(name, stored.value)
            return self._stored[name]
        if name in history:
            return None
        if "unkept:" + name in history:  # that task has succeeded, so the handler must not compensate
            raise self.run.refuse(history.text("ended:" + name))
        if isinstance(pending, _Step) and pending.failure:
            if isinstance(pending.failure.error, Cancelled):
                return pending.failure.error
            self._caught[name] = pending.failure
        elif name not in self._caught:
            frozen = _freeze(NotCompleted(history.text("ended:" + name)))
            self._caught[name] = _Failure(history.position("ended:" + name), _thaw(frozen), frozen)
        return self._caught[name].error

    def _result_of(self, pending: Pending[Any]) -> Any:
        if (error := self._failure_of(pending)) is None:
            return _decode(self.history.entries[pending._entry()].value)
        if isinstance(error, WrongVersion):
            self.unhandled = error
        raise error

    def get(self, pending: Pending[Any]) -> Any:
        self.cancels.check_may_await(pending)
        self._await_any(pending._entry(), [pending])
        pending._take()
        return self._result_of(pending)

    def get_all(self, call: str, awaited: list[Pending[Any]]) -> list[Any]:
        for pending in awaited:
            self.cancels.check_may_await(pending)
        for pending in awaited:
            pending._take()
            if isinstance(pending, _Step):
                self.steps.want(pending)
        for pending in reversed(awaited):  # the last most likely ends last, which saves wake-ups
            self._await_any(call, [pending])
        for pending in awaited:
            self._failure_of(pending)
        return [self._result_of(it) for it in awaited]

    def first(self, entry: str, awaited: list[Pending[Any]]) -> Pending[Any]:
        self.cancels.check_may_start()
        self.history.meet_call(entry)
        if entry not in self.history:
            self._decide(entry, awaited)
        stored = self.history.text(entry)
        winner = next((it for it in awaited if it._entry() == stored), None)
        if winner is None:
            raise self.run.wrong_version(f"in an earlier run, '{stored}' came first at '{entry}',"
                                         f" where the handler no longer waits for it; {_OLD_WAY}")
        winner._take()
        for step in awaited:
            if isinstance(step, _Step):
                step.is_wanted = step is winner
        self.cancels.known.add(winner)
        return winner

    def _decide(self, entry: str, awaited: list[Pending[Any]]) -> None:
        self.cancels.replay(entry)
        self.history.meet_wait(awaited)
        self.begin_new(entry)
        winner = self._await_any(entry, awaited)._entry()
        self.history.store(entry, winner.encode())
        signals = [it._entry() for it in awaited if isinstance(it, _Signal)]
        if winner.startswith(_TIMERS) and signals:
            self._lapsed = [entry, winner, *signals]


if __name__ == "__main__" and sys.argv[1:] == ["keep-leases"]:
    _LeaseProcess().run()
    os._exit(0)
