"""One connection with HTTP/1.1, on a blocking socket or under asyncio."""

from __future__ import annotations

import asyncio
import codecs
import contextlib
import math
import os
import re
import select
import socket
import ssl
import weakref
from typing import Any, Awaitable, Callable

from .._core._values import T

_READ_BYTES = 64 * 1024  # also bounds the head of an answer
_STATUS_LINE = re.compile(r"HTTP/1\.([01]) ([2-5][0-9][0-9])\b")

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _leave_sockets_to_parent() -> None:
    """Lets go of all connections after a fork. Takes no lock, and sends nothing."""
    for sock in list(_sockets):
        with contextlib.suppress(OSError):
            os.close(sock.detach())


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_leave_sockets_to_parent)

# The first connection would import this codec, and a process that is forked meanwhile would wait for it for ever.
codecs.lookup("idna")


def _length_in(text: str, base: int) -> int:
    with contextlib.suppress(ValueError):
        if (length := int(text, base)) >= 0:
            return length
    raise ConnectionError(f"got {text!r:.80} in place of a length")


class _Connection:
    """A blocking connection. Any fault, also one of the protocol, is an OSError."""

    sock: socket.socket

    def __init__(self, timeout: float) -> None:
        self.set_timeout(timeout)
        self.is_reusable = False
        self._unread = b""
        self._left: float = 0  # the bytes up to the end of the body or of its chunk; infinite up to the close
        self._has_chunks = False

    def set_timeout(self, seconds: float | None) -> None:
        """Bounds each later read and write."""
        self._timeout = None if seconds is None else max(seconds, 0.001)

    async def open(self, host: str, port: int, tls: ssl.SSLContext | None) -> None:
        self._adopt(socket.create_connection((host, port), self._timeout))
        if tls:
            self._adopt(tls.wrap_socket(self.sock, server_hostname=host))

    def _adopt(self, sock: socket.socket) -> None:
        self.sock = sock
        _sockets.add(sock)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def _timed_socket(self) -> socket.socket:
        if self.sock.gettimeout() != self._timeout:
            self.sock.settimeout(self._timeout)
        return self.sock

    async def send(self, data: bytes) -> None:
        self._timed_socket().sendall(data)

    async def _receive(self) -> bytes:
        return self._timed_socket().recv(_READ_BYTES)

    def close(self) -> None:
        if hasattr(self, "sock"):
            self.sock.close()

    def is_quiet(self) -> bool:
        """Returns whether an idle connection is open, and has no bytes that would pass for an answer."""
        if self._unread:
            return False
        try:
            if hasattr(select, "poll"):  # select() fails for high descriptors
                poll = select.poll()
                poll.register(self.sock, select.POLLIN)
                return not poll.poll(0)
            return not select.select([self.sock], [], [], 0)[0]
        except (OSError, ValueError):
            return False

    async def _read_until(self, end: bytes) -> str:
        while end not in self._unread:
            if len(self._unread) > _READ_BYTES:
                raise ConnectionError(f"got a head of more than {_READ_BYTES} bytes")
            if not (more := await self._receive()):
                raise ConnectionError("the connection has ended before the answer")
            self._unread += more
        text, _, self._unread = self._unread.partition(end)
        return text.decode("latin-1")

    async def read_head(self, method: str) -> tuple[int, dict[str, str]]:
        """Returns the status of the next answer, and its headers by their names in lower case."""
        first, *lines = (await self._read_until(b"\r\n\r\n")).split("\r\n")
        if not (match := _STATUS_LINE.match(first)):
            raise ConnectionError(f"got {first!r:.80} in place of a final answer")
        status, headers = int(match[2]), {}
        for line in lines:
            name, _, value = line.partition(":")
            headers[name.lower()] = value.strip()
        has_body = method != "HEAD" and status not in (204, 304)
        self._has_chunks = has_body and "chunked" in headers.get("transfer-encoding", "").lower()
        if has_body and not self._has_chunks:
            self._left = _length_in(headers["content-length"], 10) if "content-length" in headers else math.inf
        self.is_reusable = match[1] == "1" and "close" not in headers.get("connection", "").lower()
        return status, headers

    async def read_some(self) -> bytes:
        """Returns the next bytes of the body, and none at its end."""
        if self._has_chunks and not self._left:
            line = await self._read_until(b"\r\n") or await self._read_until(b"\r\n")  # after the last chunk's end
            self._left = _length_in(line.partition(";")[0], 16)
            self._has_chunks = self._left > 0
            while not self._has_chunks and await self._read_until(b"\r\n"):
                pass  # a trailer
        if not self._left:
            return b""
        data = self._unread or await self._receive()
        if not data and self._left != math.inf:
            raise ConnectionError("the connection has ended within the answer")
        count = int(min(self._left, len(data)))
        self._left, self._unread = self._left - count, data[count:]
        return data[:count]

    async def read_body(self) -> bytes:
        pieces = []
        while piece := await self.read_some():
            pieces.append(piece)
        return b"".join(pieces)


class _AsyncConnection(_Connection):
    """A connection under asyncio. It belongs to no event loop while it is idle, so a client may serve several."""

    _tls: ssl.SSLObject | None = None

    async def open(self, host: str, port: int, tls: ssl.SSLContext | None) -> None:
        # Before Python 3.12, wait_for() may swallow a cancel.
        dialling = asyncio.ensure_future(self._dial(host, port))
        try:
            await asyncio.wait([dialling], timeout=self._timeout)
        finally:
            if dialling.cancel():
                await asyncio.wait([dialling])  # the loop must let go of the socket before that is closed
            failure = TimeoutError("timed out") if dialling.cancelled() else dialling.exception()
        if failure:
            raise failure
        if tls:
            self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
            self._tls = tls.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
            await self._with_tls(self._tls.do_handshake)

    async def _dial(self, host: str, port: int) -> None:
        loop = asyncio.get_running_loop()
        try:
            found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
        except socket.gaierror:
            found = await loop.getaddrinfo(host, port, type=socket.SOCK_STREAM)
        while True:
            family, *_, address = found.pop(0)
            try:
                self._adopt(socket.socket(family))
                self.sock.setblocking(False)
                return await loop.sock_connect(self.sock, address)
            except OSError:
                self.close()
                if not found:
                    raise

    async def send(self, data: bytes) -> None:
        if not self._tls:
            return await self._write(data)
        for at in range(0, len(data), _READ_BYTES):
            await self._with_tls(self._tls.write, data[at:at + _READ_BYTES])
            await self._write(self._outgoing.read())

    async def _receive(self) -> bytes:
        return await (self._with_tls(self._tls.read, _READ_BYTES) if self._tls else self._read())

    async def _with_tls(self, operation: Callable[..., T], *args: Any) -> T:
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                return operation(*args)
            if self._outgoing.pending:
                await self._write(self._outgoing.read())
            if data := await self._read():
                self._incoming.write(data)
            else:
                self._incoming.write_eof()

    async def _write(self, data: bytes) -> None:
        await self._in_time(asyncio.get_running_loop().sock_sendall(self.sock, data))

    async def _read(self) -> bytes:
        await asyncio.sleep(0)  # a socket that always has bytes would starve the other tasks
        return await self._in_time(asyncio.get_running_loop().sock_recv(self.sock, _READ_BYTES))

    async def _in_time(self, operation: Awaitable[T]) -> T:
        def interrupt() -> None:
            timer.cancel()
            with contextlib.suppress(OSError):
                self.sock.shutdown(socket.SHUT_RDWR)

        timer = asyncio.get_running_loop().call_later(self._timeout or math.inf, interrupt)
        try:
            result = await operation
            if timer.cancelled() and not result:
                raise TimeoutError("timed out")
            return result
        finally:
            timer.cancel()
