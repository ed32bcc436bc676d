"""Offers a call that is written once, as a coroutine, both plain and async."""

from __future__ import annotations

import functools
import sys
from typing import TYPE_CHECKING, Any, AsyncGenerator, Callable, Coroutine, Generator, Protocol, TypeVar, cast, overload

from ._values import T


class _Plain:
    """Marks an object whose calls block. Its coroutines never suspend, so they need no event loop."""


class _Async:
    """Marks an object whose calls are awaited."""


if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec

    _Arguments = ParamSpec("_Arguments")
    _Returned = TypeVar("_Returned", covariant=True)

    class _Method(Protocol[_Arguments, _Returned]):
        @overload
        def __get__(self, it: _Plain, owner: Any) -> Callable[_Arguments, _Returned]: ...
        @overload
        def __get__(self, it: _Async, owner: Any) -> Callable[_Arguments, Coroutine[Any, Any, _Returned]]: ...
        @overload
        def __get__(self, it: None, owner: Any) -> Callable[..., Any]: ...

    class _IteratorMethod(Protocol[_Arguments, _Returned]):
        @overload
        def __get__(self, it: _Plain, owner: Any) -> Callable[_Arguments, Generator[_Returned, None, None]]: ...
        @overload
        def __get__(self, it: _Async, owner: Any) -> Callable[_Arguments, AsyncGenerator[_Returned, None]]: ...
        @overload
        def __get__(self, it: None, owner: Any) -> Callable[..., Any]: ...


def _finish(work: Coroutine[Any, Any, T]) -> T:
    """Runs a coroutine that never suspends."""
    try:
        work.send(None)
    except StopIteration as end:
        result: T = end.value
        return result
    raise TypeError("this call needs a mesh.Client, and has got a mesh.AsyncClient")


def _finish_each(items: AsyncGenerator[T, None]) -> Generator[T, None, None]:
    hooks = sys.get_asyncgen_hooks()
    sys.set_asyncgen_hooks(None, None)  # an event loop of this thread would close the generator at its own end
    first = items.__anext__()
    sys.set_asyncgen_hooks(*hooks)
    try:
        yield _finish(first)
        while True:
            yield _finish(items.__anext__())
    except StopAsyncIteration:
        return
    finally:
        _finish(items.aclose())


def _in_both_modes(method: Callable[..., Any], finish: Callable[[Any], Any]) -> object:
    @functools.wraps(method)
    def offered(self: object, /, *args: Any, **options: Any) -> Any:
        work = method(self, *args, **options)
        return finish(work) if isinstance(self, _Plain) else work
    return offered


def _written(offered: Any) -> Any:
    """Returns the async function behind a method that is offered in both modes."""
    return offered.__wrapped__


def _call(method: Callable[Concatenate[Any, _Arguments], Coroutine[Any, Any, T]]) -> _Method[_Arguments, T]:
    """Makes a coroutine a blocking method for _Plain objects."""
    return cast("_Method[_Arguments, T]", _in_both_modes(method, _finish))


def _calls(method: Callable[Concatenate[Any, _Arguments], AsyncGenerator[T, None]]) -> _IteratorMethod[_Arguments, T]:
    """Makes an async generator a plain one for _Plain objects."""
    return cast("_IteratorMethod[_Arguments, T]", _in_both_modes(method, _finish_each))
