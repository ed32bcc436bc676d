"""Gives a step a copy of its run's data, finds the step's changes, and makes these in the data themselves.

A change names its object by the path that this object has had at the call of the step, which each replay repeats.
"""

from __future__ import annotations

import copy
import functools
import types
from typing import Any, NamedTuple

import agents

from ._data import SEQUENCES, Program, put, remove, with_cells
from ._outputs import comes_back, is_scalar
from ._places import Stored

_MISSING = object()


class NotRepeatable(Exception):
    """A change that a replay cannot make. The message continues "the step has changed"."""


class _Part(NamedTuple):
    value: Any
    path: tuple[Any, ...]
    members: dict[Any, Any] | None  # None if steps share the value


class Snapshot:
    """The data at the call of a step: the context, and those in a function's closure that belong to this run."""

    def __init__(self, program: Program, roots: dict[str, Any]) -> None:
        self.program, self.roots = program, roots
        self.parts: dict[int, _Part] = {}
        for name, root in roots.items():
            found: list[tuple[Any, tuple[Any, ...], bool]] = [(root, (name,), name == "function")]
            for value, path, is_captured in found:  # the list grows
                if is_scalar(value) or id(value) in self.parts:
                    continue
                members, is_captured = program.members_of(value), is_captured or callable(value)
                if members is not None and is_captured and program.outlasts_run(value):
                    members = None
                self.parts[id(value)] = _Part(value, path, members)
                found += [(it, (*path, key), is_captured) for key, it in (members or {}).items()]

    def agents(self) -> list[Any]:
        return [it.value for it in self.parts.values() if issubclass(type(it.value), agents.AgentBase)]

    def apply(self, changes: list[Stored]) -> None:
        """Raises NotRepeatable if other code has changed the same member since the call."""
        made: list[Any] = []
        for change in changes:
            if not (part := self.parts.get(id(self._at(change["at"])))) or part.members is None:
                raise NotRepeatable(f"{_text_of(change['at'])}, which is no longer data of this run")
            if "items" in change:
                self._apply_items(part, change["keeps"], [self._read(it, made) for it in change["items"]])
                continue
            present = self.program.members_of(part.value) or {}
            pairs = [(it, _MISSING) for it in change["remove"]] + [(k, self._read(it, made)) for k, it in change["put"]]
            for key, new in pairs:
                old, now = part.members.get(key, _MISSING), present.get(key, _MISSING)
                is_agreed = _is_same(now, new) and (isinstance(part.value, set) or type(new) in (bool, type(None)))
                if not (_is_same(old, now) or is_agreed or new is now is _MISSING):  # equal numbers may be two counts
                    raise _conflict((*part.path, key))
                if new is not _MISSING:
                    put(part.value, key, new)
                elif now is not _MISSING:
                    remove(part.value, key)

    def _apply_items(self, part: _Part, keeps: bool, items: list[Any]) -> None:
        if not keeps:
            if not _are_same(list((part.members or {}).values()), list(part.value)):
                raise _conflict(part.path)
            part.value.clear()
        part.value.extend(items)

    def _at(self, path: list[Any]) -> Any:
        try:
            value = self.roots[path[0]]
            for key in path[1:]:
                value = (self.parts[id(value)].members or {})[key]
        except KeyError:
            raise NotRepeatable(f"{_text_of(path)}, which this run of the handler lacks") from None
        return value

    def _read(self, form: list[Any], made: list[Any]) -> Any:
        """made: the new objects so far, in the order in which Copy has written them"""
        kind, content = form
        if kind in ("scalar", "old", "again"):
            return content if kind == "scalar" else self._at(content) if kind == "old" else made[content]
        made.append(value := content if kind == "record" else {"list": list, "dict": dict, "set": set}[kind]())
        if kind == "list":
            value += [self._read(it, made) for it in content]
        elif kind != "record":
            for key, it in content:
                put(value, key, self._read(it, made))
        return value


class Copy:
    """The data of one try of a step."""

    def __init__(self, snapshot: Snapshot) -> None:
        self._snapshot = snapshot
        self._copies: dict[int, Any] = {}  # by the id of the original
        self._written: dict[int, int] = {}  # the number of each new object
        self.roots = {name: self._copy(it) for name, it in snapshot.roots.items()}
        self._origins = {id(self._copy(it.value)): it for it in snapshot.parts.values()}

    def _copy(self, value: Any) -> Any:
        part = self._snapshot.parts.get(id(value))
        if not part or part.members is None or id(value) in self._copies:
            return self._copies.get(id(value), value)
        if isinstance(value, (tuple, types.FunctionType, types.MethodType, types.BuiltinMethodType, functools.partial)):
            members = {key: self._copy(it) for key, it in part.members.items()}
            return self._copies.setdefault(id(value), _built_like(value, members))
        made = self._copies[id(value)] = types.CellType() if isinstance(value, types.CellType) else copy.copy(value)
        if isinstance(made, SEQUENCES):
            made.clear()
            made.extend(map(self._copy, part.members.values()))
            return made
        for key in self._snapshot.program.members_of(made) or ():
            if isinstance(made, (dict, set)) or key not in part.members:
                remove(made, key)
        for key, it in part.members.items():
            put(made, self._copy(key), self._copy(it))
        return made

    def changes(self) -> list[Stored]:
        """Raises NotRepeatable."""
        found = []
        for part in self._snapshot.parts.values():
            if part.members is not None:
                before = {self._copy(key): self._copy(it) for key, it in part.members.items()}
                if change := self._change_of(part, before, self._snapshot.program.members_of(self._copy(part.value))):
                    found.append({"at": _keys(part.path, part.path), **change})
        return found

    def _change_of(self, part: _Part, before: dict[Any, Any], after: Any) -> Stored:
        if isinstance(part.value, SEQUENCES):
            old, new = list(before.values()), list(after.values())
            if (keeps := _are_same(old, new[:len(old)])) and len(old) == len(new):
                return {}
            if self._snapshot.program.outlasts_run(part.value):
                raise NotRepeatable(f"{_text_of(part.path)}, which outlasts the run, so each replay would change it"
                                    " again")
            return {"keeps": keeps, "items": [self._write(it, part.path) for it in new[len(old) * keeps:]]}
        gone = [it for it in before if it not in after]
        changed = [key for key, it in after.items() if not _is_same(before.get(key, _MISSING), it)]
        if isinstance(part.value, dict) and [*(it for it in before if it in after),
                                             *(it for it in after if it not in before)] != list(after):
            gone, changed = list(before), list(after)  # the order has changed
        pairs = [[key, self._write(after[key], (*part.path, key))] for key in _keys(changed, part.path)]
        return {"remove": _keys(gone, part.path), "put": pairs} if gone or pairs else {}

    def _write(self, value: Any, path: tuple[Any, ...]) -> list[Any]:
        """Keeps the identity of objects, because the data may hold one in several places."""
        if is_scalar(value):
            return ["scalar", value]
        if origin := self._origins.get(id(value)):
            return ["old", _keys(origin.path, path)]
        if id(value) in self._written:
            return ["again", self._written[id(value)]]
        self._written[id(value)] = len(self._written)
        if type(value) is list:
            return ["list", [self._write(it, path) for it in value]]
        if type(value) in (dict, set):
            members = self._snapshot.program.members_of(value) or {}
            return [type(value).__name__, [[key, self._write(members[key], path)] for key in _keys(members, path)]]
        if not comes_back(value):
            raise NotRepeatable(f"{_text_of(path)} with a {type(value).__name__} that cannot be stored")
        return ["record", value]


def _built_like(value: Any, members: dict[Any, Any]) -> Any:
    if isinstance(value, tuple):
        return getattr(value, "_make", tuple)(members.values())
    if isinstance(value, functools.partial):
        return functools.partial(members["func"], *members["args"], **members["keywords"])
    if isinstance(value, types.MethodType):
        return types.MethodType(value.__func__, members["self"])
    if isinstance(value, types.BuiltinMethodType):
        return getattr(members["self"], value.__name__)
    return with_cells(value, members)


def _keys(keys: Any, path: tuple[Any, ...]) -> list[Any]:
    if not all(map(comes_back, keys)):
        raise NotRepeatable(f"{_text_of(path)} under a key that cannot be stored")
    return list(keys)


def _conflict(path: tuple[Any, ...]) -> NotRepeatable:
    return NotRepeatable(f"{_text_of(path)}, which other code has changed at the same time (parallel tools may only"
                         " append to a list or set different keys; ModelSettings has parallel_tool_calls=False)")


def _text_of(path: Any) -> str:
    return "'" + ".".join(str(it) for it in path if it not in ("function", "cell_contents")) + "'"


def _is_same(one: Any, other: Any) -> bool:
    return one is other or (type(one) is type(other) and is_scalar(one) and repr(one) == repr(other))


def _are_same(ones: list[Any], others: list[Any]) -> bool:
    return len(ones) == len(others) and all(map(_is_same, ones, others))
