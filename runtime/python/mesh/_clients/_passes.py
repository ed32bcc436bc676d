"""Passes, with which a browser follows one task's stream or sends one signal."""

from __future__ import annotations

import dataclasses
import re
from datetime import datetime

from .._core._errors import _flat_name
from .._core._values import Json, Seconds
from .._http._routes import _path, _time_field
from .._http._transport import _Call, _Peers


@dataclasses.dataclass(frozen=True)
class Pass:
    """A browser's right to one stream or one signal. The browser uses the `path` at a peer. The path is a secret."""

    __module__ = _flat_name(__name__)

    path: str = dataclasses.field(repr=False)
    expires: datetime


async def _make_pass(client: _Peers, task_id: str, ttl: Seconds | None, fields: Json) -> Pass:
    body = {name: it for name, it in {**fields, "ttl": _time_field(ttl)}.items() if it is not None}
    made = await client._json(_Call("POST", _path(task_id, "passes"), body))
    # Python 3.9 reads neither a Z nor every fraction of a second.
    return Pass(made["path"], datetime.fromisoformat(re.sub(r"(\.\d+)?Z$", "+00:00", made["expires"])))
