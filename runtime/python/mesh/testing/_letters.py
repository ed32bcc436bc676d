"""A signal of the kit with all that its sender has said, and its refusal."""

from __future__ import annotations

from datetime import datetime, timezone
from typing import Mapping, NamedTuple

from .._core._values import Json
from .._http._routes import _time_field

_Sender = tuple[str, str]  # the name and the id of a signal


class _Letter(NamedTuple):
    name: str
    id: str
    value: bytes
    headers: Mapping[str, str]
    at: float
    has_own_id: bool = True

    @property
    def sender(self) -> _Sender:
        return self.name, self.id

    def view(self, entry: str) -> Json:
        time = _time_field(datetime.fromtimestamp(self.at / 1000, timezone.utc))
        return {"name": self.name, "entry": entry, "time": time, **({"id": self.id} if self.has_own_id else {})}


class _Rejection(NamedTuple):
    reason: str
    is_set_aside: bool

    def view(self, task_id: str, name: str) -> Json:
        what = f"set the signal '{name}' aside" if self.is_set_aside else f"rejected the request '{name}'"
        return {"error": "rejected", "message": f"task '{task_id}' has {what}: {self.reason}", "reason": self.reason,
                **({"setAside": True} if self.is_set_aside else {})}
