"""The two clients. Only the calls whose types depend on their arguments stand in both."""

from __future__ import annotations

import functools
from typing import Any, Callable, TypeVar, overload

from .._codec._kinds import Kind, P, R
from .._core._errors import _flat_name
from .._core._modes import _finish
from .._core._values import Json, Seconds, T
from .._http._transport import _AsyncTransport, _Transport
from ._handles import AsyncHandle, Handle
from ._locks import Lock
from ._memory import AsyncMemory, Memory
from ._schedules import _ScheduleCalls

_SomeClient = TypeVar("_SomeClient")


class _Calls(_ScheduleCalls):
    """What Client and AsyncClient share."""

    def lock(self, name: str, *, timeout: Seconds | None = None, shared: bool = False, permits: int | None = None,
             lease: Seconds = 15, on_lost: Callable[[], object] | None = None) -> Lock:
        """Returns a context manager that waits for a lock and holds it. Locks are not re-entrant.

        timeout: raises TimeoutError if others hold the lock for longer
        shared, permits: shares the lock with other readers; lets so many hold it at a time
        lease: 2 seconds to 10 minutes; so long the lock outlives a dead holder
        on_lost: is called if the lock is lost: on another thread, or on the loop of an AsyncClient
        """
        if shared and permits is not None:
            raise ValueError(f"lock '{name}' is shared and has {permits} permits; choose one of the two")
        share: Json = {"mode": "shared"} if shared else {} if permits is None else {"permits": permits}
        return Lock(self, name, share, timeout, lease, on_lost)

    def _own_namespace(self, name: str) -> str:
        """Gives each team a default namespace of its own."""
        return self._team_prefix + name if name == "default" else name


class Client(_Calls, _Transport):
    """Uses tasks, schedules, memory and locks. Thread-safe and fork-safe. A failed request moves on to the next peer.

        ORDER = mesh.Kind.workflow("order", Order, str)
        with mesh.Client("http://127.0.0.1:7070") as client:
            order = client.start(ORDER, Order("book"), id="order-17")  # with an id, it is safe to repeat
            order.signal(APPROVED, "Ada")
            print(order.result())

    urls: the peers, as a list or separated by commas; MESH_URL by default
    token, ca: for a secure mesh, a token and the file ca.pem; MESH_HTTP_TOKEN and MESH_KEYS by default
    patience: how long a request is repeated while no peer can answer it
    interceptors: wrap its starts and signals, and the runs and steps of its workers; the first is the outermost
    """

    __module__ = _flat_name(__name__)

    @overload
    def start(self, kind: Kind[P, R], payload: P = ..., **fields: Any) -> Handle[R]: ...
    @overload
    def start(self, kind: str, payload: Any = ..., **fields: Any) -> Handle[Any]: ...

    def start(self, kind: Any, payload: Any = None, **fields: Any) -> Handle[Any]:
        """Submits a task like submit(), and returns its handle."""
        return self.task(self.submit(kind, payload, **fields), kind)

    @overload
    def run(self, kind: Kind[P, R], payload: P = ..., *, wait: Seconds | None = ..., **fields: Any) -> R: ...
    @overload
    def run(self, kind: str, payload: Any = ..., *, wait: Seconds | None = ..., **fields: Any) -> Any: ...

    def run(self, kind: Any, payload: Any = None, *, wait: Seconds | None = None, **fields: Any) -> Any:
        """Submits a task like submit(), and returns its result. Raises NotCompleted.

        wait: raises TimeoutError after so long, and the task goes on; `timeout` is a field of the task
        """
        return _finish(self._run(kind, payload, wait, fields))

    @overload
    def task(self, task_id: str, kind: Kind[Any, R]) -> Handle[R]: ...
    @overload
    def task(self, task_id: str) -> Handle[Any]: ...

    def task(self, task_id: str, kind: Any = None) -> Handle[Any]:
        """Returns the handle of an existing task, without a request."""
        return Handle(self, task_id, getattr(kind, "result", Any), kind)

    @overload
    def memory(self, namespace: str, type: type[T]) -> Memory[T]: ...
    @overload
    def memory(self, namespace: str = ..., type: Any = ...) -> Memory[Any]: ...

    def memory(self, namespace: str = "default", type: Any = Any) -> Memory[Any]:
        """Returns a namespace of the shared memory, whose values are read as a type."""
        return Memory(self, self._own_namespace(namespace), type)

    def __enter__(self: _SomeClient) -> _SomeClient:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class AsyncClient(_Calls, _AsyncTransport):
    """A Client for asyncio: await its calls, and use `async for` and `async with`.

    Each waiting call has a connection, and no thread. A cancel ends the call, but not its task.
    The tasks of a key reach the mesh in the order in which their calls begin, as in asyncio.gather().
    """

    __module__ = _flat_name(__name__)

    @overload
    async def start(self, kind: Kind[P, R], payload: P = ..., **fields: Any) -> AsyncHandle[R]: ...
    @overload
    async def start(self, kind: str, payload: Any = ..., **fields: Any) -> AsyncHandle[Any]: ...

    async def start(self, kind: Any, payload: Any = None, **fields: Any) -> AsyncHandle[Any]:
        """Submits a task like submit(), and returns its handle."""
        return self.task(await self.submit(kind, payload, **fields), kind)

    @overload
    async def run(self, kind: Kind[P, R], payload: P = ..., *, wait: Seconds | None = ..., **fields: Any) -> R: ...
    @overload
    async def run(self, kind: str, payload: Any = ..., *, wait: Seconds | None = ..., **fields: Any) -> Any: ...

    async def run(self, kind: Any, payload: Any = None, *, wait: Seconds | None = None, **fields: Any) -> Any:
        """Submits a task like submit(), and returns its result. Raises NotCompleted.

        wait: raises TimeoutError after so long, and the task goes on; `timeout` is a field of the task
        """
        return await self._run(kind, payload, wait, fields)

    @overload
    def task(self, task_id: str, kind: Kind[Any, R]) -> AsyncHandle[R]: ...
    @overload
    def task(self, task_id: str) -> AsyncHandle[Any]: ...

    def task(self, task_id: str, kind: Any = None) -> AsyncHandle[Any]:
        """Returns the handle of an existing task, without a request."""
        return AsyncHandle(self, task_id, getattr(kind, "result", Any), kind)

    @overload
    def memory(self, namespace: str, type: type[T]) -> AsyncMemory[T]: ...
    @overload
    def memory(self, namespace: str = ..., type: Any = ...) -> AsyncMemory[Any]: ...

    def memory(self, namespace: str = "default", type: Any = Any) -> AsyncMemory[Any]:
        """Returns a namespace of the shared memory, whose values are read as a type."""
        return AsyncMemory(self, self._own_namespace(namespace), type)

    async def __aenter__(self: _SomeClient) -> _SomeClient:
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.close()

    @functools.cached_property
    def _plain(self) -> Client:
        """A plain client with the same settings, for the threads of a worker."""
        return self._sibling(Client)
