"""Puts a failure together again."""

from __future__ import annotations

import collections
import contextlib
import enum
from typing import Any

from .._codec._class_names import _class_name, _load_class, _NotImported
from .._codec._classes import (
    _COMPOSERS,
    _IMMUTABLE,
    _MUTABLE,
    _TEXTUAL,
    _allocate,
    _base_of,
    _declared_fields,
    _is_plain_factory,
    _slots_of,
)
from .._core._errors import _GROUP, WrongVersion
from .._core._values import Json
from ._library_objects import _recipe_for

_CAUSES = ("__cause__", "__context__")


def _stand_in_for(name: str) -> Any:
    """Creates an exception of a class that has nothing but the name of another one."""
    def refuse(self: object, attribute: str) -> Any:
        if attribute.startswith("_"):
            raise AttributeError(attribute)
        raise WrongVersion(f"the handler reads '{attribute}' of a stored {name}; import that module at the start")

    module, _, path = name.partition(":")
    members = {"__module__": module, "__qualname__": path, "__getattr__": refuse}
    return type(path.rpartition(".")[2], (Exception,), members)()


class _Thawer:
    """Builds the objects of a table again, in full, or raises.

    Calls no constructor, setter or __setstate__ that a class has in Python. The only such code that
    runs is __hash__ and __eq__, for the members of sets and the keys of dicts,
    and the recipes of _library_objects.

    Only a cause may lack its class: a library may import that class at its first use, which a replay skips.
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
            return _load_class(parts[0])
        if tag in ("enum", "flags"):
            return self._member(_load_class(parts[0]), *[self.value(it) for it in parts[1:]])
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
            kind = _load_class(node["class"])
            if _declared_fields(kind) != node.get("fields", []):
                raise TypeError(f"{node['class']} had the fields {node.get('fields', [])}")
            if "parts" in node and (recipe := _recipe_for(kind)):
                made = recipe.make(kind, *map(self.value, node["parts"]))
            elif "parts" in node:
                raise TypeError(f"{node['class']} was a Pydantic model, or was given to register_class()")
            else:
                made = _allocate(kind, lambda: self._arguments(kind, node))
            self._made.setdefault(number, made)  # a cycle through the arguments may have made it
        return self._made[number]

    def _arguments(self, kind: Any, node: Json) -> Any:
        if issubclass(kind, _GROUP):  # its members are filled later, because they may refer to it
            message, (_, *members) = node["new"]
            return self.value(message), [self._make(number) for _, number in members]
        return [self.value(it) for it in node["new"]] if "new" in node else self.value(node["slots"]["args"])

    def _fill_stand_in(self, number: int) -> Any:
        node = self._nodes[number]
        made = self._made[number] = _stand_in_for(node["class"])
        self._filled.add(number)
        for name, stored in {**node.get("slots", {}), **node.get("attributes", {})}.items():
            with contextlib.suppress(_NotImported):
                setattr(made, name, self.value(stored))
        return made

    def _fill(self, number: int) -> Any:
        try:
            made, node = self._make(number), self._nodes[number]
        except _NotImported:
            causes = [node.get("slots", {}).get(it) for node in self._nodes for it in _CAUSES]
            if number and ["object", number] in causes:
                return self._fill_stand_in(number)
            raise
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
