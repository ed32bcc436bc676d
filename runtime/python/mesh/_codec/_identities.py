"""The rule of exact kinds for unknown fields: they stay with the top object, and with the objects that were read."""

from __future__ import annotations

import collections

from ._losses import _Loss, _path_to
from ._state_parts import _StatePart
from ._typed import _json_text
from ._unknown_fields import _Matches


class _IdentityMatcher:
    """If a record with an unknown field is gone, any new record may be its copy.

    An instance serves one run, because the removal and the copy may be in different writes.
    """

    def __init__(self) -> None:
        self._stored: list[_StatePart] = []  # the parts of the run's first state
        self._has_new_record = False

    def __call__(self, old: _StatePart | None, new: _StatePart, read: dict[int, _StatePart]) -> _Matches:
        self._stored = self._stored or (list(old.walk()) if old else [])
        origins = {it: read[id(it.value)] for it in new.walk() if id(it.value) in read}
        top = old or next(iter(self._stored), None)
        is_same_top = top is not None and isinstance(new.value, type(top.value))
        if old and is_same_top:
            origins.setdefault(new, old)
        names = {name for it in self._stored if it.unknown for name in it.json}  # a dict may stand for a record
        self._has_new_record |= any(it.is_record or (it.is_map and not names.isdisjoint(it.json))
                                    for it in new.walk() if it not in origins and not (it is new and is_same_top))
        doubts = [_Loss(*it.loss, "deploy the newer code") for it in self._stored if it.loss]
        return _Matches(new, origins, doubts + (self._lost_beside({*origins.values()}) if self._has_new_record else []))

    def _lost_beside(self, origins: set[_StatePart]) -> list[_Loss]:
        """A state may be read several times, so its unknown fields are counted by their content."""
        kept = collections.Counter((key, _json_text(it.unknown[key][0])) for it in origins for key in it.unknown)
        lost = []
        for part in self._stored:
            for key, (stored, _) in part.unknown.items():
                field = key, _json_text(stored)
                kept[field] -= 1
                if kept[field] < 0:
                    lost.append(_Loss(_path_to(part.path, key), "is unknown to this code, and a copy may lose it",
                                      "deploy the newer code, or change the objects from key_state() in place"))
        return lost
