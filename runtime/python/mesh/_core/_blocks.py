"""Context managers that leave the exception of their block untouched."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING, Any, Callable, Generic, Iterator, TypeVar, cast

from ._values import T

_Decorated = TypeVar("_Decorated", bound=Callable[..., Any])

if TYPE_CHECKING:
    from typing_extensions import ParamSpec

    _Parameters = ParamSpec("_Parameters")


class _Block(Generic[T]):
    """Runs a generator to its yield, and after the block to its end. It also serves as a decorator."""

    def __init__(self, begin: Callable[[], Iterator[T]]) -> None:
        self._begin = begin

    def __enter__(self) -> T:
        self._generator = self._begin()
        return next(self._generator)

    def __exit__(self, *error: object) -> None:
        next(self._generator, None)

    def __call__(self, function: _Decorated) -> _Decorated:
        @functools.wraps(function)
        def inside(*args: Any, **keywords: Any) -> Any:
            with _Block(self._begin):
                return function(*args, **keywords)
        return cast(_Decorated, inside)


def _block(generator: Callable[_Parameters, Iterator[T]]) -> Callable[_Parameters, _Block[T]]:
    """Replaces contextlib.contextmanager, whose assignment to __traceback__ fails for a frozen dataclass.

    The yield never raises.
    """
    @functools.wraps(generator)
    def make(*args: _Parameters.args, **keywords: _Parameters.kwargs) -> _Block[T]:
        return _Block(lambda: generator(*args, **keywords))
    return make
