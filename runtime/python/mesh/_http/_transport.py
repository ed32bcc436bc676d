"""Requests to the peers, with fail-over."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import json
import os
import random
import re
import socket
import ssl
import threading
import time
import urllib.parse
from typing import Any, Callable, Coroutine, Iterable, Literal, Mapping, NamedTuple

from .._core._errors import _LIBRARY, MeshError, _describe, _flat_name, _log
from .._core._modes import _Async, _call, _finish, _Plain
from .._core._text_files import _BYTE_ORDER_MARK, _open_text
from .._core._values import Json, Seconds, T, _decode, _seconds
from .._stored._old_releases import _Compat, _is_answer_of_0_3, _is_missing_route_of_0_3
from ._connections import _AsyncConnection, _Connection
from ._interceptors import Interceptor, _Interceptors
from ._routes import _asked_id, _safe_form, _shows_task, _team_prefix_of
from ._type_fields import _ASKS_FOR_TYPES, _join_type_fields, _with_type_fields

_ABORTED = 499  # in place of a proxy's 400 for a claim that a stopping worker has half closed
_MAX_IDLE_CONNECTIONS = 256  # to each peer
_CONNECT_SECONDS = 3
_MAX_HANDSHAKES = 16
_URGENT_SECONDS = 5  # a call with so short a time-out, like a renewal, waits for no other handshake
_STALE_PAUSE_SECONDS = 0.2
_STALE_WARNING_SECONDS = 60
_ASKS_FOR_STALE = re.compile(r"[?&]consistency=stale(&|$)")
_FINAL_REFUSALS = ("not-found", "gone", "unauthorized", "forbidden")  # these beat a stale answer
_OPEN = ("queued", "awarded", "running")
_REQUEST_LINE = re.compile(r"[!-~]+ [!-~]*")


class OutcomeUnknown(MeshError):
    """A write, or a step with at_most_once, may have had its effect or not. Check that before you repeat it."""

    __module__ = _LIBRARY


class _Call(NamedTuple):
    """A request."""

    method: str
    path: str
    body: Json | bytes | None = None
    timeout: float = 15  # the seconds for one try
    waiting: set[socket.socket] | None = None  # has the request's socket until the answer has come
    headers: Mapping[str, str] = {"Accept": "application/json", "Mesh-Values": "references", **_ASKS_FOR_TYPES}
    refusals: tuple[str, ...] = ()  # the codes of errors that count as answers
    sha256: str = ""  # asks for plain bytes with this digest
    is_repeatable: bool = True  # otherwise it is sent again only if it has surely had no effect
    wants: Literal["json", "bytes", "connection"] = "json"  # the value of a success; the caller closes a connection
    is_long_poll: bool = False

    def briefly(self) -> _Call:
        """Asks for an answer without the task's history. Peers of 0.4 ignore that."""
        return self._replace(headers={**self.headers, "Prefer": "return=minimal"})


class _Answer(NamedTuple):
    status: int
    value: Any
    next_page: str | None  # the query of a list's next page
    headers: Mapping[str, str] = {}


class _NotSent(ConnectionError):
    """No connection was made, so the request has had no effect."""

    __module__ = _flat_name(__name__)


async def _read_answer(call: _Call, connection: _Connection) -> _Answer:
    """Raises OSError unless the connection brings the whole answer to this request."""
    status, headers = await connection.read_head(call.method)
    if status < 300 and call.wants == "connection":
        return _Answer(status, connection, None, headers)
    data = await connection.read_body()
    if status < 300 and (call.sha256 or call.wants == "bytes"):
        if call.sha256 and hashlib.sha256(data).hexdigest() != call.sha256:
            raise ConnectionError(f"got a damaged value of {len(data)} bytes")
        return _Answer(status, data, None, headers)
    value, task_id = _decode(data), _asked_id(call.method, call.path, call.body)
    if task_id and status < 300 and not _shows_task(value, task_id):
        raise ConnectionError(f"asked for task '{task_id}', and got another answer")
    if b'Types"' in data and "Mesh-Types" in call.headers:
        _join_type_fields(value)
    link = "link" in headers and re.search(r'(\?[^>]*)>; *rel="next"', headers["link"])
    return _Answer(status, value, link[1] if link else None, headers)


def _problem_in(answer: _Answer) -> Json:
    return answer.value if isinstance(answer.value, dict) else {}


def _is_stale(answer: _Answer, call: _Call) -> bool:
    """Returns whether a peer without a majority has answered from its own copy, and was not asked to."""
    return "mesh-stale" in answer.headers and call.method == "GET" and not _ASKS_FOR_STALE.search(call.path)


def _error_in(answer: _Answer, call: _Call, url: str) -> MeshError:
    status, problem = answer.status, _problem_in(answer)
    code, message = problem.get("error", ""), problem.get("message")
    if _is_missing_route_of_0_3(status, message):
        code = "no-route"
    if status == 400 and not message and call.path == "/v1/work":
        status = _ABORTED
    return MeshError(message or f"{url} answers {status}", status, code)


def _tls_context(ca: str | None) -> ssl.SSLContext:
    """Returns a context that trusts the certificates in a PEM file, or else those of the system."""
    try:
        return ssl.create_default_context(cafile=ca)
    except ssl.SSLError:  # OpenSSL knows neither UTF-16 nor lines that end with CR
        if not ca or not os.path.isfile(ca):
            raise
        with _open_text(ca, "replace") as file:
            text = file.read().replace(_BYTE_ORDER_MARK, "")
        if "-----BEGIN" not in text:  # an empty text would stand for the system's certificates
            raise
        return ssl.create_default_context(cadata=text.encode("ascii", "replace").decode())


class _Peers:
    """Sends each request to the peers in turn, until one answers. Thread-safe and fork-safe."""

    _connection_class: type[_Connection]

    def __init__(self, urls: str | Iterable[str] | None = None, *, token: str | None = None,
                 ca: str | None = None, patience: Seconds = 60, interceptors: Iterable[Interceptor] = ()) -> None:
        self._interceptors = _Interceptors(interceptors)
        self._compat = _Compat.of_environment()
        ca = ca or os.environ.get("MESH_KEYS")
        urls = urls or os.environ.get("MESH_URL") or f"{'https' if ca else 'http'}://127.0.0.1:7070"
        listed = urls.split(",") if isinstance(urls, str) else urls
        self._peers = [urllib.parse.urlsplit(it.strip().rstrip("/")) for it in listed]
        for peer in self._peers:
            if peer.scheme not in ("http", "https") or not peer.hostname or peer.port == 0 or peer.username:
                raise ValueError(f"'{peer.geturl()}' is no address like http://127.0.0.1:7070")
        self._hosts = [it.netloc if it.netloc.isascii() else it.netloc.encode("idna").decode() for it in self._peers]
        is_secure = any(it.scheme == "https" for it in self._peers)
        if is_secure and ca and not os.path.exists(ca):
            raise FileNotFoundError(f"there is no file '{ca}'; give the mesh's ca.pem as ca= or in MESH_KEYS")
        self._tls = _tls_context(ca) if is_secure else None
        self._ca = ca and os.path.abspath(ca)
        self._headers = {"Content-Type": "application/json", "Accept-Encoding": "identity"}
        if token := (token or os.environ.get("MESH_HTTP_TOKEN", "")).removeprefix(_BYTE_ORDER_MARK):
            if not token.strip().isprintable():
                raise ValueError("the token has a line break or a control character; give the token alone")
            self._headers["Authorization"] = "Bearer " + token.strip()
        self._has_named_token = is_secure and bool(token)
        self._team_prefix = _team_prefix_of(token or "")
        self._patience = _seconds(patience)
        self._current = 0
        self._next_stale_warning = time.monotonic()
        self._takes_type_fields = False  # as the mesh has said in its latest answer
        self._handshakes: list[None] = []  # a counter that needs no lock
        # Each with the id of its process, because a fork in C may skip _leave_sockets_to_parent().
        self._idle: list[list[tuple[int, _Connection]]] = [[] for _ in self._peers]

    @_call
    async def request(self, method: str, path: str, body: Json | bytes | None = None, *,
                      timeout: float = 15, patience: float | None = None,
                      waiting: set[socket.socket] | None = None) -> Any:
        """Calls a route that may safely be repeated, and returns its JSON. Raises MeshError.

        timeout: the seconds for one try
        waiting: has the request's socket until the answer has come
        """
        return (await self._fetch(_Call(method, path, body, timeout, waiting, headers={}), patience)).value

    @_call
    async def close(self) -> None:
        """Closes the connections that are kept for later requests."""
        self._close_all_idle()

    def _close_all_idle(self) -> None:
        for index in range(len(self._peers)):
            self._close_idle(index)

    def _sibling(self, cls: type[T]) -> T:
        """Returns a client with the same settings, which has its own connections and its own choice of a peer."""
        sibling = object.__new__(cls)
        vars(sibling).update(vars(self), _idle=[[] for _ in self._peers])
        return sibling

    async def _pause(self, seconds: float) -> None:
        raise NotImplementedError

    def _spawn(self, work: Coroutine[Any, Any, None]) -> Callable[[], object]:
        """Runs work in the background. Returns what cancels the work, where that is possible."""
        raise NotImplementedError

    async def _json(self, call: _Call) -> Json:
        """Returns the object that answers a request, and logs the peer's warning."""
        answer: Json = (await self._fetch(call)).value
        if "warning" in answer:
            _log.warning("%s", answer["warning"])
        return answer

    async def _fetch(self, call: _Call, patience: float | None = None) -> _Answer:
        end = time.monotonic() + (self._patience if patience is None else patience)
        spare_tries, pause = len(self._peers), 0.05
        while True:
            try:
                return await self._try(call)
            except OutcomeUnknown:
                raise
            except MeshError as error:
                if not error.is_passing or (spare_tries <= 0 and time.monotonic() >= end):
                    raise
            spare_tries -= 1
            if spare_tries < 0:
                await self._pause(pause)
                pause = min(2 * pause, 1)

    async def _try(self, call: _Call) -> _Answer:
        """Tries a request once."""
        index = self._current
        peer = self._peers[index]
        try:
            answer = await self._exchange_safely(index, call)
            if _is_stale(answer, call):
                answer = await self._fresher_than(answer, index, call)
            if answer.status < 300 or (error := _error_in(answer, call, peer.geturl())).code in call.refusals:
                return answer
            is_known = answer.status < 500 or _problem_in(answer).get("outcomeKnown", False)
        except OSError as cause:
            self._close_idle(index)
            is_known = isinstance(cause, _NotSent)
            error = MeshError(f"{peer.geturl()} does not answer: {_describe(cause.__cause__ or cause)}")
        if error.is_passing:
            self._move_on(index)
        if is_known or call.is_repeatable:
            raise error
        raise OutcomeUnknown(f"{call.method} {call.path} may have taken effect or not ({error});"
                             " read before you try again", error.status, error.code)

    async def _fresher_than(self, stale: _Answer, index: int, call: _Call) -> _Answer:
        """Asks each other peer once, and stays with one that has a fresh answer. The stale one is the last resort.

        A handler may learn from a stale answer only that its wait for a task goes on.
        """
        self._leave_stale(index)
        if self._is_called_by_handler() and not (call.is_long_poll and _problem_in(stale).get("status") in _OPEN):
            raise MeshError(f"{self._peers[index].geturl()} reaches no majority, and a handler must not act on its"
                            " stale answer; try again later, or name more peers", 503, "read-only")
        for other in [*range(index + 1, len(self._peers)), *range(index)]:
            try:
                answer = await self._exchange_safely(other, call)
                is_final = answer.status < 300 or _problem_in(answer).get("error") in _FINAL_REFUSALS
                if is_final and not _is_stale(answer, call):
                    return answer
            except (OSError, MeshError):
                self._close_idle(other)
            self._move_on(other)
        if call.is_long_poll:  # the stale answer has come at once, and its caller asks again
            await self._pause(_STALE_PAUSE_SECONDS)
        return stale

    def _is_called_by_handler(self) -> bool:
        raise NotImplementedError

    def _move_on(self, failed: int) -> None:
        if self._current == failed:
            self._current = (failed + 1) % len(self._peers)

    def _leave_stale(self, index: int) -> None:
        """Turns away from a peer that is cut off."""
        if time.monotonic() >= self._next_stale_warning:
            self._next_stale_warning = time.monotonic() + _STALE_WARNING_SECONDS
            _log.warning("%s may lack the latest changes; reads look for a peer with a majority",
                         self._peers[index].geturl())
        self._move_on(index)

    async def _exchange_safely(self, index: int, call: _Call) -> _Answer:
        """Sends the form that a proxy neither changes nor repeats. A peer before 0.4 then gets the plain form."""
        prefix, target, safe = self._peers[index].path, _safe_form(call.path), call
        if not call.is_repeatable and call.method != "POST":
            target += f"{'&' if '?' in target else '?'}method={call.method}"
            safe = call._replace(method="POST")
        answer = await self._exchange(index, prefix + target, safe)
        if target != call.path and answer.status in (400, 404, 405):
            if _is_answer_of_0_3(answer.headers) or _problem_in(answer).get("subject") == "route":
                return await self._exchange(index, prefix + call.path, call)
        return answer

    def _request_bytes(self, index: int, target: str, call: _Call) -> bytes:
        if not _REQUEST_LINE.fullmatch(line := f"{call.method} {target or '/'}"):
            raise ValueError(f"{line!r:.200} is no request; encode the names in its path with urllib.parse.quote()")
        body = json.dumps(call.body) if isinstance(call.body, dict) else call.body or b""
        data = body.encode() if isinstance(body, str) else body
        if self._takes_type_fields and "Mesh-Types" in call.headers:
            parameter, data = _with_type_fields(call.path, data)
            line += parameter and ("&" if "?" in line else "?") + parameter
        headers = "".join([f"{name}: {it}\r\n" for name, it in {**self._headers, **call.headers}.items()])
        length = f"Content-Length: {len(data)}\r\n" if data or call.method != "GET" else ""
        return f"{line} HTTP/1.1\r\nHost: {self._hosts[index]}\r\n{headers}{length}\r\n".encode("latin-1") + data

    async def _exchange(self, index: int, target: str, call: _Call) -> _Answer:
        """Keeps the connection only after it has brought the whole answer to this request."""
        request = self._request_bytes(index, target, call)
        waiting = set() if call.waiting is None else call.waiting
        connection = self._take_idle(index) or await self._connect(index, call)
        try:
            connection.set_timeout(call.timeout)
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # a refusal may come before a long body ends
                await connection.send(request)
            waiting.add(connection.sock)
            answer = await _read_answer(call, connection)
        except BaseException:
            connection.close()
            raise
        finally:
            waiting.discard(connection.sock)
        if "Mesh-Types" in call.headers:
            self._takes_type_fields = "mesh-types" in answer.headers
        if answer.value is not connection:
            if connection.is_reusable and len(self._idle[index]) < _MAX_IDLE_CONNECTIONS:
                self._idle[index].append((os.getpid(), connection))
            else:
                connection.close()
        return answer

    def _take_idle(self, index: int) -> _Connection | None:
        try:
            while True:
                owner, idle = self._idle[index].pop()
                if owner == os.getpid() and idle.is_quiet():
                    return idle
                idle.close()
        except IndexError:
            return None

    async def _connect(self, index: int, call: _Call) -> _Connection:
        peer = self._peers[index]
        tls = self._tls if peer.scheme == "https" else None
        connection = self._connection_class(min(call.timeout or _CONNECT_SECONDS, _CONNECT_SECONDS))
        try:
            await connection.open(str(peer.hostname), peer.port or (443 if tls else 80), tls)
            return connection
        except BaseException as cause:
            connection.close()
            if isinstance(cause, ssl.SSLCertVerificationError):
                raise MeshError(f"{peer.geturl()} is not trusted ({cause.verify_message}); give the"
                                " mesh's ca.pem as ca or in MESH_KEYS", 401) from cause
            if isinstance(cause, OSError):
                raise _NotSent from cause
            raise

    def _close_idle(self, index: int) -> None:
        with contextlib.suppress(IndexError):
            while True:
                self._idle[index].pop()[1].close()


class _Transport(_Peers, _Plain):
    """Blocks the calling thread. Code that is never async calls _repeat() and _send()."""

    _connection_class = _Connection

    def _repeat(self, call: _Call, patience: float | None = None) -> _Answer:
        return _finish(super()._fetch(call, patience))

    def _send(self, call: _Call) -> _Answer:
        return _finish(self._try(call))

    async def _fetch(self, call: _Call, patience: float | None = None) -> _Answer:
        return self._repeat(call, patience)  # the test kit replaces that method alone

    async def _pause(self, seconds: float) -> None:
        time.sleep(seconds)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> Callable[[], object]:
        threading.Thread(target=_finish, args=(work,), name="mesh-client", daemon=True).start()
        return lambda: None


class _AsyncTransport(_Peers, _Async):
    """Waits under asyncio."""

    _connection_class = _AsyncConnection

    async def _connect(self, index: int, call: _Call) -> _Connection:
        """Takes turns for TLS, because hundreds of handshakes at once would all time out, again and again."""
        end = time.monotonic() + call.timeout
        while self._tls and len(self._handshakes) >= _MAX_HANDSHAKES and call.timeout > _URGENT_SECONDS:
            await asyncio.sleep(random.uniform(0, 0.5))
            if idle := self._take_idle(index):
                return idle
            if self._current != index or time.monotonic() >= end:
                raise _NotSent from TimeoutError("other connections are still being opened")
        self._handshakes.append(None)
        try:
            return await super()._connect(index, call)
        finally:
            self._handshakes.pop()

    async def _pause(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> Callable[[], object]:
        return asyncio.ensure_future(work).cancel
