"""Says which objects are the data of a handler's run, and reads and writes their members."""

from __future__ import annotations

import argparse
import asyncio
import collections
import contextlib
import dataclasses
import functools
import gc
import io
import itertools
import os
import pickle
import queue
import random
import sys
import types
from typing import Any, Callable, Collection, Iterator

import agents
import pydantic

SEQUENCES = (list, collections.deque, bytearray)
FIXED = (tuple, types.FunctionType, types.MethodType, types.BuiltinMethodType, functools.partial)  # only lead to data

_ATOMS = (str, int, float, bool, bytes, type(None))
_NEUTRAL_BASES = ("object", "ABC", "Generic", "Protocol")
_RECORDS = (pydantic.BaseModel, types.SimpleNamespace, argparse.Namespace, collections.UserDict, collections.UserList,
            collections.UserString, collections.ChainMap)
_OF_SDK = (agents.AgentBase, agents.FunctionTool, agents.RunConfig, agents.RunContextWrapper, agents.RunResult,
           agents.RunResultStreaming)
# These lead to running handlers, or to the whole process.
_RUNTIME_TYPES = (types.ModuleType, types.FrameType, types.CoroutineType, types.GeneratorType, types.AsyncGeneratorType)
_RUNTIME_PACKAGES = {"mesh", "asyncio", "_asyncio", "uvloop", "concurrent", "threading", "logging", "_contextvars"}
_FRAMEWORK_PACKAGES = {"mesh", "agents", "openai", "pydantic", "mcp", *sys.stdlib_module_names}


class Program:
    """The code around one run of a handler.

    outlasts_run() decides the groups and the paths that histories have, so its answers must stay those of release 0.5.
    is_shared() knows more of the objects that outlast the run, and only keeps their changes from being stored or made.
    """

    def __init__(self) -> None:
        self.handler: object = None
        self.skipped: dict[int, tuple[Any, dict[Any, Any]]] = {}  # shared objects, with the members kept from them
        self._packages = {"__main__"}  # also those that are installed like a library
        self._roots: dict[int, Any] = {}
        self._lasting: dict[int, Any] | None = None
        self._shared: dict[int, Any] = {}
        self._has_all_modules = False

    def add_caller(self, frame: types.FrameType) -> None:
        """Notes the package that calls durable(), and the objects that the handler has had before this run."""
        self._packages.add(_package(frame.f_globals.get("__name__", "")))
        roots: list[Any] = [frame.f_globals]
        while frame.f_back and _package(frame.f_back.f_globals.get("__name__", "")) not in _RUNTIME_PACKAGES:
            frame = frame.f_back
        if frame.f_back and _package(frame.f_back.f_globals.get("__name__", "")) == "mesh":  # no branch
            roots += [frame.f_locals.get(it) for it in (*frame.f_code.co_freevars, "self")]
        self._roots.update((id(it), it) for it in roots)

    def outlasts_run(self, value: Any) -> bool:
        """Returns whether a module of the program, or the closure or the object of the handler, leads to a value."""
        if self._lasting is None:
            self._share([*self._roots.values(), *_globals_of(self._has_module)], self._has_module)
            self._lasting = dict(self._shared)
            self._share([self.handler], self._has_module)  # the frames of a branch do not lead to it
        return id(value) in self._lasting

    def is_shared(self, value: Any) -> bool:
        return self.outlasts_run(value) or id(value) in self._shared

    def share_all_modules(self) -> None:
        """Lets is_shared() count installed modules, too. That takes long, so it waits until a change could do harm."""
        if not self._has_all_modules:
            self._has_all_modules = True
            classes = [vars(it) for it in self._shared.values()
                       if issubclass(type(it), type) and _is_beyond_framework(_module_of(it))]
            self._share([*classes, *_globals_of(_is_beyond_framework)], _is_beyond_framework)

    def _share(self, found: list[Any], has_module: Callable[[str], bool]) -> None:
        while found:
            if type(it := found.pop()) not in _ATOMS and id(it) not in self._shared:
                self._shared[id(it)] = it
                found += self._referents_of(it, has_module)

    def _referents_of(self, value: Any, has_module: Callable[[str], bool]) -> list[Any]:
        kind = type(value)
        if kind is types.FunctionType:
            return [value.__closure__, value.__defaults__, value.__kwdefaults__, vars(value)]
        if issubclass(kind, type):
            return list(vars(value).values()) if has_module(_module_of(value)) else []
        is_runtime = issubclass(kind, _RUNTIME_TYPES) or _package(_module_of(kind)) in _RUNTIME_PACKAGES
        return [] if is_runtime else gc.get_referents(value)

    def _has_module(self, name: str) -> bool:
        if (package := _package(name)) in self._packages:
            return True
        if package == "mesh" or package in sys.stdlib_module_names:
            return False
        file = getattr(sys.modules.get(name), "__dict__", {}).get("__file__") or ""
        return file.endswith(".py") and {"site-packages", "dist-packages"}.isdisjoint(file.split(os.sep))

    def members_of(self, value: Any) -> dict[Any, Any] | None:
        """Returns the members by their keys, indexes or names; None for an object that is no data."""
        kind = type(value)
        if kind in _ATOMS or issubclass(kind, _OF_SDK):
            return None
        if issubclass(kind, dict):
            return dict(list(value.items()))  # list() is atomic, and a tool may run on a thread
        if issubclass(kind, SEQUENCES) or kind is tuple or (issubclass(kind, tuple) and hasattr(kind, "_make")):
            return dict(enumerate(list(value)))
        if issubclass(kind, set):
            return {it: it for it in list(value)}
        if kind is types.FunctionType:
            if _package(value.__globals__.get("__name__")) in ("agents", "mesh"):
                return None
            return {**dict(zip(value.__code__.co_freevars, value.__closure__ or (), strict=True)),
                    "__defaults__": value.__defaults__, "__kwdefaults__": value.__kwdefaults__}
        if kind is types.MethodType or (kind is types.BuiltinMethodType and type(value.__self__) in (list, dict, set)):
            return {"self": value.__self__}
        if kind is functools.partial:
            return {"func": value.func, "args": value.args, "keywords": value.keywords}
        if kind is types.CellType:
            with contextlib.suppress(ValueError):  # the variable has no value yet
                return {"cell_contents": value.cell_contents}
            return {}
        if not self._is_record(kind):
            return None
        slots = [name for it in kind.__mro__ for name, member in vars(it).items()
                 if isinstance(member, types.MemberDescriptorType) and name != "__dict__" and hasattr(value, name)]
        return {**getattr(value, "__dict__", {}), **{it: getattr(value, it) for it in slots}}

    def _is_record(self, kind: type) -> bool:
        if issubclass(kind, _RECORDS):
            return True
        classes = [it for it in kind.__mro__ if it.__name__ not in _NEUTRAL_BASES]
        is_own = bool(classes) and all(self._has_module(it.__module__) for it in classes)
        return (is_own or dataclasses.is_dataclass(kind)) and not hasattr(kind, "__deepcopy__")


def _package(module: object) -> str:
    return str(module).partition(".")[0]


def _module_of(kind: type) -> str:
    return getattr(kind, "__module__", "builtins")  # the type of an extension may have none


def _is_beyond_framework(module: str) -> bool:
    return _package(module) not in _FRAMEWORK_PACKAGES


def _globals_of(has_module: Callable[[str], bool]) -> list[Any]:
    """Returns the dictionaries of modules. Unlike vars(), this loads no lazy module."""
    return gc.get_referents(*[it for name, it in list(sys.modules.items()) if has_module(name)])


def put(value: Any, key: Any, member: Any) -> None:
    """Sets a member of anything but a sequence. Passes by the validators of a record, which the step has run."""
    if isinstance(value, dict):
        value[key] = member
    elif isinstance(value, set):
        value.add(key)
    elif isinstance(getattr(type(value), key, None), (types.MemberDescriptorType, types.GetSetDescriptorType)):
        object.__setattr__(value, key, member)
    else:
        vars(value)[key] = member


def remove(value: Any, key: Any) -> None:
    if isinstance(value, dict):
        del value[key]
    elif isinstance(value, set):
        value.remove(key)
    else:
        object.__delattr__(value, key)


def state_of(value: Any) -> object:
    """Returns a value that changes with data of the standard library that have no members; None for other objects."""
    kind = type(value)
    if kind is types.GeneratorType:
        frame = value.gi_frame
        return repr(frame and (frame.f_lasti, [it for it in frame.f_locals.values() if type(it) in _ATOMS]))
    if issubclass(kind, (queue.Queue, queue.SimpleQueue, asyncio.Queue)):
        return str(value.qsize())
    if kind is itertools.count:
        return repr(value)
    if issubclass(kind, (io.StringIO, io.BytesIO, random.Random)) or (
            _package(kind.__module__) in sys.stdlib_module_names and issubclass(kind, (Iterator, Collection))):
        with contextlib.suppress(Exception):  # a file, for example
            return pickle.dumps(value)
    return None
