"""Keeps the fields of a key's state that the code does not know."""

from __future__ import annotations

import collections
import dataclasses
from typing import Any

from ._additions import _split_additions, _tags_of_parts, _with_additions
from ._hints import _is_model
from ._json_forms import _fields_in, _in_order, _plain, _write_json
from ._losses import _Loss, _path_to
from ._typed import _json_text, _parsed
from ._values import Json


@dataclasses.dataclass
class _StatePart:
    """A part of a state as a value, as parsed JSON, and with its tag."""

    value: Any
    json: Any
    tag: Json

    @staticmethod
    def of(value: Any, data: bytes) -> _StatePart:
        text, tag = _split_additions(data)
        return _StatePart(value, _parsed(text), tag)

    def parts(self) -> dict[Any, _StatePart]:
        """Returns the parts by their keys or indexes in the JSON. The value of an unknown field is None."""
        value, keys = self.value, list(self.json if isinstance(self.json, dict) else range(len(self.json)))
        if _is_model(type(value)):
            fields = type(value).model_fields
            values = {fields[name].serialization_alias or name: it for name, it in _fields_in(value).items()}
        elif dataclasses.is_dataclass(value):
            values = _fields_in(value)
        else:
            items = value.values() if isinstance(value, dict) else value
            values = dict(zip(keys, _in_order(items) if isinstance(value, (set, frozenset)) else items))
        self.tag["in"] = [dict(it) for it in _tags_of_parts(self.tag, len(keys))]
        return {key: _StatePart(values.get(key), self.json[key], tag) for key, tag in zip(keys, self.tag["in"])}


class _UnknownFields:
    """Copies the unknown fields of each record from a stored state into the next state.

    A record keeps them if it has the same class and the same place. An item of a list keeps them only
    while it is unchanged, because nothing else tells which new item it has become.
    """

    def __init__(self, old: Any, stored: bytes, new: Any, data: bytes) -> None:
        self.kept: list[str] = []  # paths
        self.losses: list[_Loss] = []
        self.data = data
        if _write_json(old) == _split_additions(stored)[0]:  # the type knows every field
            return
        state = _StatePart.of(new, data)
        self._copy(_StatePart.of(old, stored), state, "value")
        if self.kept:
            self.data = _with_additions(_json_text(state.json).encode(), _without_empty_tags(state.tag))

    def _copy(self, old: _StatePart, new: _StatePart, path: str) -> None:
        is_record = dataclasses.is_dataclass(old.value) or _is_model(type(old.value))
        if type(old.json) is not type(new.json) or not isinstance(old.json, (dict, list)):
            return
        if is_record and type(old.value) is not type(new.value):
            return
        if is_record and getattr(old.value, "__pydantic_root_model__", False):
            self._copy(_StatePart(old.value.root, old.json, {}), _StatePart(new.value.root, new.json, {}), path)
        elif isinstance(old.json, dict) and (is_record or isinstance(old.value, dict) and isinstance(new.value, dict)):
            self._copy_fields(old, new, path, is_record)
        elif all(isinstance(it.value, (list, tuple, collections.deque, set, frozenset)) for it in (old, new)):
            self._copy_items(old, new, path + "[*]")

    def _copy_fields(self, old: _StatePart, new: _StatePart, path: str, is_record: bool) -> None:
        parts, known = new.parts(), {*_plain(old.value), *_fields_in(old.value)} if is_record else old.json
        for key, part in old.parts().items():
            if key in parts:
                self._copy(part, parts[key], _path_to(path, key))
            elif key not in known:
                new.json[key] = part.json
                new.tag["in"].append(part.tag)
                new.tag.setdefault("kept", []).append(key)
                if key in old.tag.get("unset", ()):
                    new.tag.setdefault("unset", []).append(key)
                if key in old.tag.get("fields", ()):
                    new.tag.setdefault("fields", {})[key] = old.tag["fields"][key]
                self.kept.append(_path_to(path, key))

    def _copy_items(self, old: _StatePart, new: _StatePart, path: str) -> None:
        items, changed = collections.defaultdict(list), []
        for item in reversed(new.parts().values()):
            items[_write_json(item.value)].append(item)
        for item in old.parts().values():
            if same := items.get(_write_json(item.value)):
                self._copy(item, same.pop(), path)
            else:
                changed.append(item)
        for item in changed if any(items.values()) else ():  # without a new item, the old ones were removed
            known = len(self.kept)
            self._copy(item, _StatePart.of(item.value, _write_json(item.value)), path)
            self.losses += [_Loss(it, "is unknown to this code, and is dropped with its changed item",
                                  "deploy the newer code, or keep such items in a dict") for it in self.kept[known:]]
            del self.kept[known:]


def _without_empty_tags(tag: Json) -> Json:
    parts = [_without_empty_tags(it) for it in tag.get("in", ())]
    return {name: parts if name == "in" else it for name, it in tag.items() if name != "in" or any(parts)}
