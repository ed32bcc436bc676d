"""Locks, each under a session of its own."""

from __future__ import annotations

import contextlib
import functools
import inspect
import math
import os
import socket
import time
from typing import Callable

from .._core._errors import _LIBRARY, MeshError, _flat_name, _Left, _log
from .._core._modes import _finish, _Plain
from .._core._values import Json, Seconds, _duration_text, _millis
from .._http._routes import _route
from .._http._transport import _Call, _Peers
from ._task_calls import _own_worker

_TRUSTED_SHARE = 0.9  # of a session's time-out, so that clock speeds may differ
_LOCK_WAIT_SECONDS = 30
_ASK_AGAIN_SECONDS = 4  # while the last request still waits, which keeps the place in the line


class LockLost(Exception):
    """A lock was lost before its block has ended, so another holder may have run at the same time."""

    __module__ = _LIBRARY


def _uptime() -> float:
    """Returns monotonic seconds, on Linux with those in which the machine was suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic()


class Lock:
    """One hold of a lock, for one `with` or `async with`. The end of the block raises LockLost after a loss.

    token: the fencing token, which is greater for each later holder
    session: the id of the hold's session; Memory.put() can bind an entry to it
    """

    __module__ = _flat_name(__name__)

    token: int
    session: str

    def __init__(self, client: _Peers, name: str, share: Json, timeout: Seconds | None, lease: Seconds,
                 on_lost: Callable[[], object] | None) -> None:
        if inspect.iscoroutinefunction(on_lost):
            raise TypeError(f"on_lost is the async function {on_lost!r}; give a plain one, like a task's cancel")
        self.name = name
        self._client = client
        self._path = _route("locks", name)
        self._share = share
        self._timeout = math.inf if timeout is None else _millis(timeout) / 1000
        self._lease = _millis(lease) / 1000
        self._on_lost = on_lost
        self._process = 0  # the one that has entered
        self._safe_until = 0.0
        self._is_over = False
        self._is_released = False
        self._cancels: list[Callable[[], object]] = []

    @property
    def is_held(self) -> bool:
        """Turns false before anybody else can get the lock, and stays false."""
        return hasattr(self, "token") and self._is_alive()

    def __enter__(self) -> Lock:
        return _finish(self._acquire(is_plain=True))

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        _finish(self.__aexit__(kind, error, traceback))

    async def __aenter__(self) -> Lock:
        return await self._acquire(is_plain=False)

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if self._process != os.getpid():
            return
        was_held = self.is_held
        await self._release()
        if isinstance(error, _Left):
            _log.warning("lock '%s' is released because its handler's run has ended; hold it inside a step", self.name)
        if not was_held and error is None:
            raise LockLost(f"lock '{self.name}' with token {self.token} was lost before its block has ended;"
                           " check the block's work, and choose a longer lease if this process pauses")

    async def _acquire(self, is_plain: bool) -> Lock:
        if is_plain != isinstance(self._client, _Plain):
            raise TypeError(f"enter lock '{self.name}' by `with` for a Client, and by `async with` for an AsyncClient")
        if self._process:
            raise RuntimeError(f"this hold of lock '{self.name}' was entered before; call lock() for each block")
        self._process, end = os.getpid(), time.monotonic() + self._timeout
        await self._open_session()
        asking = self._client._sibling(type(self._client))  # its time-outs must not move other calls to the next peer
        try:
            self._cancels.append(self._client._spawn(self._keep_alive()))
            self.token = await self._wait_for_token(asking, end)
            self._cancels.append(self._client._spawn(self._report_loss()))
            if own := _own_worker.get():  # a wait must release the lock, so it does not keep that run alive
                own.locks.add(self)
                self._cancels.append(functools.partial(own.locks.discard, self))
            return self
        except BaseException:
            await self._release()  # also withdraws the requests that still wait
            raise
        finally:
            asking._close_all_idle()

    async def _open_session(self) -> None:
        body = {"owner": f"{socket.gethostname()[:80]}-{self._process}", "timeout": _duration_text(self._lease)}
        for _ in range(3):  # a fail-over may use up the first lease; a session without a lock ends by itself
            self._safe_until = _uptime() + _TRUSTED_SHARE * self._lease
            self.session = (await self._client._json(_Call("POST", "/v1/sessions", body, timeout=3)))["id"]
            if self._safe_until - _uptime() > self._lease / 2:
                return

    async def _wait_for_token(self, asking: _Peers, end: float) -> int:
        while self._is_alive():
            wait = min(end - time.monotonic(), _LOCK_WAIT_SECONDS)
            body = {**self._share, "session": self.session, "wait": _duration_text(wait)}
            try:
                answer = await asking._try(_Call("POST", self._path, body, _ASK_AGAIN_SECONDS, refusals=("held",)))
                if answer.status < 300 and self._is_alive():
                    return int(answer.value["token"])
                if answer.status >= 300 and time.monotonic() >= end:
                    raise TimeoutError(f"others still hold lock '{self.name}' after {self._timeout:g} s; try later")
            except MeshError as error:
                if not error.is_passing or -wait > self._client._patience:
                    raise
            await asking._pause(0.05)
        raise MeshError(f"the session has ended while it waited for lock '{self.name}'; try again")

    def _is_alive(self) -> bool:
        if _uptime() >= self._safe_until:
            self._is_over = True
        return not self._is_over

    def _session_call(self, method: str) -> _Call:
        """The lease must not run out while a renewal waits for a frozen peer."""
        return _Call(method, _route("sessions", self.session), timeout=min(self._lease / 4, 3))

    async def _keep_alive(self) -> None:
        while self._is_alive():
            renewed_until = _uptime() + _TRUSTED_SHARE * self._lease
            if renewed_until - self._safe_until > self._lease / 5:
                try:
                    await self._client._try(self._session_call("PUT"))
                    if self._is_alive():
                        self._safe_until = renewed_until
                except MeshError as error:
                    if error.code == "not-found":
                        self._is_over = True
            await self._client._pause(0.1)

    async def _report_loss(self) -> None:
        """Runs beside the renewals, so that a frozen peer does not delay the notice."""
        while self._is_alive():
            await self._client._pause(0.1)
        if not self._is_released:
            _log.warning("lock '%s' with token %s is lost", self.name, self.token)
            try:
                if self._on_lost:
                    self._on_lost()
            except Exception:
                _log.exception("on_lost of lock '%s' has failed", self.name)

    async def _release(self) -> None:
        self._is_released = self._is_over = True
        for cancel in self._cancels:
            cancel()
        with contextlib.suppress(MeshError):  # the session then ends with its time-out
            await self._client._fetch(self._session_call("DELETE"), patience=0)
