"""Lets asyncio start the coroutines of a handler in the order in which the handler has listed them."""

from __future__ import annotations

import asyncio
import itertools
import sys
import threading
import types
from typing import Any, Callable, Iterable, Iterator

from ._branches import _is_in_handler

# as_completed() starts its coroutines in the order of a set, which depends on their addresses and so differs between
# runs. Up to Python 3.10, wait() does the same. In a handler, both get tasks that were started in the listed order.

_wrapping = threading.Lock()


def _started_in_order(awaitables: Iterable[Any]) -> Iterator[Any]:
    yield from map(asyncio.ensure_future, dict.fromkeys(awaitables))


def _plain_forward(*args: Any, _mesh_call: Any, **options: Any) -> Any:
    return _mesh_call(*args, **options)


async def _async_forward(*args: Any, _mesh_call: Any, **options: Any) -> Any:
    return await _mesh_call(*args, **options)


def _wrap_in_place(function: Any, forward: Callable[..., Any], collect: Callable[[Any], Any]) -> None:
    """Changes the function itself, because a program may have imported it by its name already."""
    if type(function) is not types.FunctionType or function.__closure__ or hasattr(function, "__wrapped__"):
        return
    original = types.FunctionType(function.__code__, function.__globals__, argdefs=function.__defaults__)
    original.__kwdefaults__ = function.__kwdefaults__

    def call(fs: Any, *args: Any, **options: Any) -> Any:
        is_listed = isinstance(fs, Iterable) and not asyncio.isfuture(fs)  # asyncio refuses anything else
        return original(collect(_started_in_order(fs)) if is_listed and _is_in_handler() else fs, *args, **options)

    vars(function)["__wrapped__"] = original
    function.__kwdefaults__ = {**(original.__kwdefaults__ or {}), "_mesh_call": call}
    function.__code__ = forward.__code__


def _fix_start_order() -> None:
    """Wraps the functions of asyncio, once in each process. Outside handlers, they work as before."""
    with _wrapping:
        # Up to Python 3.11, asyncio takes a bare generator for a coroutine.
        _wrap_in_place(asyncio.tasks.as_completed, _plain_forward, itertools.chain)
        if sys.version_info < (3, 11):
            _wrap_in_place(asyncio.tasks.wait, _async_forward, list)
