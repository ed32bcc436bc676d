"""The memory that the peers share."""

from __future__ import annotations

import contextlib
import copy
import random
import time
from datetime import datetime
from typing import Any, AsyncGenerator, Callable, Generic, Iterable, Literal, Mapping

from .._codec._additions import _split_additions
from .._codec._json_forms import _write
from .._codec._losses import _log_once
from .._codec._packing import _first_losses
from .._codec._typed import _iso, _read_as
from .._codec._unknown_fields import _log_kept_fields, _UnknownFields
from .._core._errors import _LIBRARY, MeshError, _flat_name
from .._core._modes import _Async, _call, _calls, _Plain
from .._core._values import Json, Seconds, T, _bytes_of, _field
from .._http._routes import _query, _route, _time_field
from .._http._transport import _Answer, _Call, _Peers
from .._release05._origins import _match_by_resemblance
from ._watches import _Watch


class VersionMismatch(MeshError):
    """A key has another version than a write has expected, so nothing was written."""

    __module__ = _LIBRARY


class Entry(Generic[T]):
    """A value in the memory, with its `key`, its `version`, its unparsed `data`, and the time when it `expires`."""

    __module__ = _flat_name(__name__)

    def __init__(self, fields: Json, data: bytes, hint: Any) -> None:
        self.key: str = fields.get("key", "")
        self.version = int(fields.get("version", 0))
        self.expires = datetime.fromisoformat(_iso(fields["expires"])) if fields.get("expires") else None
        self.data = data
        self._hint = hint

    @property
    def value(self) -> T:
        """Raises ValueError if the data is not of the memory's type."""
        try:
            value: T = _read_as(self.data, self._hint)
        except ValueError as error:
            raise ValueError(f"key '{self.key}' cannot be read: {error}") from None
        return value

    def __repr__(self) -> str:
        return f"Entry({self.key!r}, {self.data!r:.200}, version={self.version})"


class Change(Entry[T]):
    """An event of a watch. Its `type` is one of these:

    put: `key` has this `value`
    delete, expire: `key` is gone
    ready: all existing entries have come
    restart: changes were missed, so forget all entries; the existing ones follow

    To resume behind an event, give its `revision` to watch() as `since`. It is None within a listing.
    """

    __module__ = _flat_name(__name__)

    def __init__(self, fields: Json, hint: Any) -> None:
        super().__init__(fields, _bytes_of(fields, "value"), hint if fields["type"] == "put" else None)
        self.type: Literal["put", "delete", "expire", "ready", "restart"] = fields["type"]
        self.revision: int | None = fields.get("revision")

    def __repr__(self) -> str:
        return f"Change({self.type}, {self.key!r}, {self.data!r:.200}, revision={self.revision})"


def _condition_for(version: int | None) -> dict[str, str]:
    if version is None:
        return {}
    if type(version) is not int or version < 0:
        raise ValueError(f"if_version is {version!r:.120}; give an entry's version, or 0 if the key must not exist")
    return {"If-Match": f'"{version}"'} if version else {"If-None-Match": "*"}


class _Memory(Generic[T]):
    """The calls of Memory and AsyncMemory."""

    def __init__(self, client: _Peers, namespace: str, hint: Any) -> None:
        self.namespace = namespace
        self._path = _route("memory", namespace)
        self._client = client
        self._hint = hint

    @_call
    async def get(self, key: str, *, stale: bool = False) -> Entry[T] | None:
        """Returns the entry of a key. A stale read needs no majority, and may miss the latest writes."""
        return await self._get(key, stale)

    @_call
    async def put(self, key: str, value: T, *, if_version: int | None = None, ttl: Seconds | None = None,
                  session: str | None = None) -> int:
        """Writes a value, and returns its version.

        if_version: raises VersionMismatch unless the key has this version; 0 stands for no entry
        ttl, session: the entry ends after this time, or with this session of a Lock
        """
        return await self._put(key, _write(value), if_version, ttl, session)

    @_call
    async def update(self, key: str, change: Callable[[T], T], *, default: T, ttl: Seconds | None = None) -> T:
        """Replaces a value by change(value), and returns that. Starts again if another write comes between.

        Fields of the stored value that the memory's type does not know stay.

        default: stands for a missing value
        """
        end, pause = time.monotonic() + self._client._patience, 0.005
        while True:
            old = await self._get(key, False)
            new, data = self._changed(old, change) if old else (new := change(copy.deepcopy(default)), _write(new))
            try:
                await self._put(key, data, old.version if old else 0, ttl, None)
                return new
            except VersionMismatch:
                if time.monotonic() >= end:
                    raise
            await self._client._pause(random.uniform(0, pause := min(2 * pause, 0.5)))

    @_call
    async def add(self, key: str, amount: int = 1) -> int:
        """Adds to a counter, and returns the sum. A missing key counts as 0."""
        return int((await self._change(_Call("PUT", self._path_of(key, add=str(amount))))).value["value"])

    @_call
    async def delete(self, key: str, *, if_version: int | None = None) -> bool:
        """Deletes a key, and returns whether it has existed."""
        call = _Call("DELETE", self._path_of(key), headers=_condition_for(if_version), refusals=("not-found",))
        return (await self._change(call)).status < 300

    @_call
    async def commit(self, *, put: Mapping[str, T] | None = None, delete: Iterable[str] = (),
                     if_versions: Mapping[str, int] | None = None, ttl: Seconds | None = None,
                     session: str | None = None) -> dict[str, int]:
        """Makes all writes or none, and returns the new versions. The options are those of put()."""
        if isinstance(delete, str):
            raise TypeError(f"delete is the text {delete!r:.120}; give a list of keys")
        life = {name: it for name, it in (("ttl", _time_field(ttl)), ("session", session)) if it is not None}
        puts = [{"key": key, **_field("value", _write(it)), **life} for key, it in (put or {}).items()]
        body = {"compare": [{"key": key, "version": it} for key, it in (if_versions or {}).items()],
                "write": [*puts, *({"key": key, "delete": True} for key in delete)]}
        return dict((await self._change(_Call("POST", self._path, body))).value.get("versions", {}))

    @_calls
    async def entries(self, prefix: str = "", *, stale: bool = False) -> AsyncGenerator[Entry[T], None]:
        """Lists the entries in the order of their keys. Reads each page when it is needed."""
        page: Json = {"after": None}
        while "after" in page:
            query = _query(prefix=prefix, after=page["after"], consistency="stale" if stale else None)
            page = await self._client._json(_Call("GET", self._path + query))
            for fields in page["entries"]:
                yield Entry(fields, _bytes_of(fields, "value"), self._hint)

    @_calls
    async def watch(self, prefix: str = "", *, since: int | None = None,
                    timeout: Seconds | None = None) -> AsyncGenerator[Change[T], None]:
        """Yields the existing entries, "ready", and then the changes. Goes on at another peer if one fails.

        Of several quick changes of a key, only the last may come.

        since: yields only the changes after this revision
        timeout: raises TimeoutError when no event has come for so long
        """
        with contextlib.closing(_Watch(self._client, self._path, prefix, since)) as watch:
            while True:
                for fields in await watch.read(timeout):
                    yield Change(fields, self._hint)

    def _changed(self, old: Entry[T], change: Callable[[T], T]) -> tuple[T, bytes]:
        """Returns the new value, and its data with the unknown fields of the old one."""
        value, unknown = old.value, _UnknownFields(_match_by_resemblance)
        if self._hint in (Any, bytes) or self._client._compat.is_0_4:
            return (new := change(value)), _write(new)
        unknown.remember(value, old.data)
        new = change(value)
        merged = unknown.merge(old.value, old.data, new, data := _write(new), self._hint)
        for doubt in _first_losses(merged.doubts):
            _log_once(doubt._replace(remedy="deploy the newer code, or change the object in place").describe(
                f"a value in the memory '{self.namespace}'"))
        _log_kept_fields(merged.kept, f"a value in the memory '{self.namespace}'", "write the value with put()")
        return new, _split_additions(merged.data)[0] if merged.kept else data

    def _path_of(self, key: str, **parameters: Any) -> str:
        return _route("memory", self.namespace, key) + _query(**parameters)

    async def _get(self, key: str, stale: bool) -> Entry[T] | None:
        path = self._path_of(key, consistency="stale" if stale else None)
        answer = await self._client._fetch(_Call("GET", path, headers={}, refusals=("not-found",), wants="bytes"))
        if answer.status >= 300:
            return None
        version, expires = answer.headers["etag"].removeprefix("W/").strip('"'), answer.headers.get("mesh-expires")
        return Entry({"key": key, "version": version, "expires": expires}, answer.value, self._hint)

    async def _put(self, key: str, data: bytes, version: int | None, ttl: Seconds | None, session: str | None) -> int:
        path = self._path_of(key, ttl=_time_field(ttl), session=session)
        answer = await self._change(_Call("PUT", path, data, headers=_condition_for(version)))
        return int(answer.value["version"])

    async def _change(self, call: _Call) -> _Answer:
        answer = await self._client._fetch(call._replace(is_repeatable=False, refusals=(*call.refusals, "mismatch")))
        if answer.status == 412:
            raise VersionMismatch(answer.value["message"], answer.status, "mismatch")
        return answer


class Memory(_Memory[T], _Plain):
    """A namespace of the shared memory. A write never counts twice: if its answer is lost, it raises OutcomeUnknown."""

    __module__ = _flat_name(__name__)


class AsyncMemory(_Memory[T], _Async):
    """A Memory whose calls are awaited."""

    __module__ = _flat_name(__name__)
