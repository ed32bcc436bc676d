"""Finds the changes that steps have made in the data of their run, and makes these again in a replay.

A change names its object by the path that this object has had at the call of a step, which each replay repeats.
"""

from __future__ import annotations

import contextlib
import copy
from typing import Any, Callable, Iterator, NamedTuple, Sequence

from .._old_failures import NotRepeatable as NotRepeatable
from .._outputs import comes_back
from ._data import FIXED, SEQUENCES, Program, put, remove, state_of
from ._forms import is_scalar
from ._places import Stored

Path = tuple[Any, ...]

_MISSING = object()
_LATER = "mesh.later"  # in a path: the handler has added the rest between the call of the step and its work


class Part(NamedTuple):
    value: Any
    path: Path
    members: dict[Any, Any] | None  # None if the value is no data of the run
    state: object  # of data that have no members

    def may_change(self) -> bool:
        is_fixed = isinstance(self.value, FIXED)
        return self.state is not None or not (self.members is None or is_fixed)


def parts_of(program: Program, root: Any, path: Path, is_known: Callable[[int], bool]) -> Iterator[Part]:
    """Yields the objects that a root leads to, without entering those that are known or outlast the run."""
    found, seen = [(root, path)], set()
    for value, at in found:  # the list grows
        if not (is_scalar(value) or id(value) in seen or is_known(id(value))):
            seen.add(id(value))
            is_own = not program.outlasts_run(value)
            members = program.members_of(value) if is_own else None
            yield Part(value, at, members, state_of(value) if is_own and members is None else None)
            found += [(it, (*at, key)) for key, it in (members or {}).items()]


def is_changed(program: Program, part: Part) -> bool:
    if part.members is None:
        return part.state is not None and part.state != state_of(part.value)
    now = program.members_of(part.value) or {}
    if isinstance(part.value, set):
        return now.keys() != part.members.keys()
    return not (_are_same(list(now), list(part.members)) and _are_same([*now.values()], [*part.members.values()]))


class Snapshot:
    """The data of some steps: the context, and those in a function's closure and arguments that belong to this run."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.roots: dict[tuple[str, str], Any] = {}  # by the step and the role
        self.parts: dict[int, Part] = {}  # at the calls
        self.bases: dict[int, Part] = {}  # before the work

    def begin(self) -> None:
        """Notes the data before a step's work, because the handler has gone on since the call."""
        for key, part in self.parts.items():
            if key in self.bases:
                continue
            members = None if part.members is None else self.program.members_of(part.value)
            self.bases[key] = Part(part.value, part.path, members, part.state and state_of(part.value))
            for name, member in (members or {}).items():
                self.bases.update((id(it.value), it) for it in parts_of(
                    self.program, member, (*part.path, _LATER, name), lambda it: it in self.parts or it in self.bases))

    def changed(self) -> list[Part]:
        return [it for it in self.bases.values() if is_changed(self.program, it) and not self.is_shared(it.path)]

    def is_shared(self, path: Sequence[Any]) -> bool:
        """Returns whether a path leads to or through an object that other runs use, too."""
        with contextlib.suppress(NotRepeatable):
            return any(map(self.program.is_shared, self._along(path)))
        return False

    def changes(self) -> list[Stored]:
        """Raises NotRepeatable."""
        try:
            return self._changes()
        except NotRepeatable:
            self.program.share_all_modules()
            return self._changes()

    def _changes(self) -> list[Stored]:
        written: dict[int, int] = {}
        return [{"at": _keys(it.path, it.path), **self._change_of(it, written)} for it in self.changed()]

    def _change_of(self, part: Part, written: dict[int, int]) -> Stored:
        if (before := part.members) is None:
            raise NotRepeatable(f"{text_of(part.path)}, a {type(part.value).__name__} that cannot be stored")
        after = self.program.members_of(part.value) or {}
        if isinstance(part.value, SEQUENCES):
            old, new = list(before.values()), list(after.values())
            kept = len(old) if _are_same(old, new[:len(old)]) else 0
            return {"kept": kept, "items": [self._write(it, part.path, written) for it in new[kept:]]}
        gone = [it for it in before if it not in after]
        changed = [key for key, it in after.items() if not _is_same(before.get(key, _MISSING), it)]
        if isinstance(part.value, dict) and [*(it for it in before if it in after),
                                             *(it for it in after if it not in before)] != list(after):
            gone, changed = list(before), list(after)  # the order has changed
        pairs = [[key, self._write(after[key], (*part.path, key), written)] for key in _keys(changed, part.path)]
        return {"remove": _keys(gone, part.path), "put": pairs}

    def _write(self, value: Any, path: Path, written: dict[int, int]) -> list[Any]:
        """Keeps the identity of objects, because the data may hold one in several places.

        written: the number of each new object so far
        """
        if is_scalar(value):
            return ["scalar", value]
        origin = self.bases.get(id(value))
        if origin and not (self._is_in_shared(origin) and comes_back(value)):  # a cache may drop its entry
            return ["old", _keys(origin.path, path)]
        if id(value) in written:
            return ["again", written[id(value)]]
        written[id(value)] = len(written)
        if type(value) is list:
            return ["list", [self._write(it, path, written) for it in value]]
        members = self.program.members_of(value) or {}
        if type(value) in (dict, set):
            pairs = [[it, self._write(members[it], path, written)] for it in _keys(members, path)]
            return [type(value).__name__, pairs]
        if not comes_back(value):
            raise NotRepeatable(f"{text_of(path)} with a {type(value).__name__} that cannot be stored")
        links = [[key, self._write(it, path, written)] for key, it in members.items()
                 if not isinstance(value, tuple) and self._leads_to_known(it, written)]
        return ["record", [copy.deepcopy(value), links]]

    def _is_in_shared(self, part: Part) -> bool:
        return len(part.path) > 2 and self.is_shared(part.path[:-1])

    def _leads_to_known(self, value: Any, written: dict[int, int]) -> bool:
        return any(it.may_change() and (id(it.value) in self.bases or id(it.value) in written)
                   for it in parts_of(self.program, value, (), lambda _: False))

    def apply(self, changes: list[Stored]) -> None:
        """Raises NotRepeatable. Follows all paths first, because a change may alter them."""
        self.program.share_all_modules()
        made: list[Any] = []
        found, shared = [], []
        for change in changes:
            items = [self._read(it, made) for it in change.get("items", ())]
            pairs = [(key, self._read(it, made)) for key, it in change.get("put", ())]
            if self.is_shared(change["at"]):
                with contextlib.suppress(NotRepeatable):  # another task has removed the object
                    shared.append((self._at(change["at"]), [*enumerate(items, change.get("kept", 0)), *pairs]))
            else:
                found.append((change, self._at(change["at"]), items, pairs))
        for value, members in shared:  # a later change of the run's own data may name one of these members
            self.program.skipped.setdefault(id(value), (value, {}))[1].update(members)
        for change, value, items, pairs in found:
            present = self.program.members_of(value)
            if present is None or len(present) < change.get("kept", 0):
                raise NotRepeatable(f"{text_of(change['at'])}, which differs in this run of the handler")
            if "items" in change:
                value.clear()
                value.extend([*present.values()][:change["kept"]] + items)
            for key in change.get("remove", ()):
                if key in present:
                    remove(value, key)
            for key, it in pairs:
                put(value, key, it)

    def _at(self, path: list[Any]) -> Any:
        return list(self._along(path))[-1]

    def _along(self, path: Sequence[Any]) -> Iterator[Any]:
        try:
            value, is_later = self.roots[path[0], path[1]], False
            yield value
            for key in path[2:]:
                if key == _LATER:
                    is_later = True
                else:
                    part = None if is_later else self.parts.get(id(value))
                    members = part.members if part else self.program.members_of(value)
                    _, skipped = self.program.skipped.get(id(value), (value, {}))
                    value = skipped[key] if key in skipped else (members or {})[key]
                    yield value
        except KeyError:
            raise NotRepeatable(f"{text_of(path)}, which this run of the handler lacks") from None

    def _read(self, form: list[Any], made: list[Any]) -> Any:
        """made: the new objects so far, in the order of _write()"""
        kind, content = form
        if kind in ("scalar", "old", "again"):
            return content if kind == "scalar" else self._at(content) if kind == "old" else made[content]
        value, content = content if kind == "record" else ({"list": list, "dict": dict, "set": set}[kind](), content)
        made.append(value)
        if kind == "list":
            value += [self._read(it, made) for it in content]
        else:
            for key, it in content:
                put(value, key, self._read(it, made))
        return value


def _keys(keys: Any, path: Path) -> list[Any]:
    if not all(map(comes_back, keys)):
        raise NotRepeatable(f"{text_of(path)} under a key that cannot be stored")
    return list(keys)


def text_of(path: Any) -> str:
    return "'" + ".".join(str(it) for it in path[1:] if it not in ("function", "cell_contents", _LATER)) + "'"


def _is_same(one: Any, other: Any) -> bool:
    return one is other or (type(one) is type(other) and is_scalar(one) and repr(one) == repr(other))


def _are_same(ones: list[Any], others: list[Any]) -> bool:
    return len(ones) == len(others) and all(map(_is_same, ones, others))
