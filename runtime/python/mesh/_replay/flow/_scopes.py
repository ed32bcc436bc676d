"""The context of handler code."""

from __future__ import annotations

import contextvars
import types
from typing import Any, Callable, Coroutine, Generator, Iterator, NamedTuple

from ..._codec._classes import _UNSET
from ..._core._blocks import _block
from ..._core._values import T
from ._names import _CallId


class _Scope(NamedTuple):
    """The context of the main flow, of a branch, of one call of a listener, or of an undo.

    The main flow begins with the defaults. A branch begins with the scope of the code that starts it, because asyncio
    copies _current_scope. _Mailbox makes the scope of a listener, and _scope_of_undo() that of an undo.
    A wait keeps the scope of its call, so the engine never needs to borrow one.
    """

    shields: int = 0  # the depth of the blocks that a cancel must not skip
    call_id: _CallId = _UNSET  # for each call without an id of its own
    variables: contextvars.Context | None = None  # with which the code begins; None for those of the code around it
    heard: str = ""  # the signal whose listener is this code, or has started this branch
    undone: str = ""  # the same for the call that an undo takes back

    @property
    def is_shielded(self) -> bool:
        return self.shields > 0

    def with_shields(self, depth: int) -> _Scope:
        return self if depth == self.shields else self._replace(shields=depth)

    def call(self, code: Callable[..., T], *args: Any) -> T:
        """Calls a function among this scope's variables."""
        return code(*args) if self.variables is None else self.variables.run(code, *args)


_MAIN_SCOPE = _Scope()
_current_scope = contextvars.ContextVar("mesh_scope", default=_MAIN_SCOPE)
_branch_variables: list[contextvars.ContextVar[Any]] = []


def _branch_variable(name: str, default: T) -> contextvars.ContextVar[T]:
    """Makes a variable that describes the running branch, and so stays when that branch enters another scope."""
    _branch_variables.append(variable := contextvars.ContextVar(name, default=default))
    return variable


@types.coroutine
def _inside_scope(scope: _Scope, code: Coroutine[Any, Any, None]) -> Generator[Any, None, None]:
    """Awaits code among the variables of a scope. An asyncio task for it would change the order of the branches."""
    scope.call(_current_scope.set, scope)
    for variable in _branch_variables:
        scope.call(variable.set, variable.get())
    thrown: BaseException | None = None
    while True:
        try:
            awaited = scope.call(code.send, None) if thrown is None else scope.call(code.throw, thrown)
        except StopIteration:
            return
        try:
            thrown = None
            yield awaited
        except BaseException as error:
            thrown = error


def _set_shields(depth: int) -> None:
    _current_scope.set(_current_scope.get().with_shields(depth))


@_block
def _shielded(depth: int = 1) -> Iterator[None]:
    outer = _current_scope.get().shields
    _set_shields(outer + depth)
    try:
        yield
    finally:
        _set_shields(outer)


def _id_or_inherited(call_id: _CallId) -> _CallId:
    return _current_scope.get().call_id if call_id is _UNSET else call_id
