"""Runs the undos of steps and children. See "Undos" in docs/internals/histories.md."""

from __future__ import annotations

import inspect
from typing import Any, Awaitable, Callable, Generic

from ..._core._errors import WrongVersion, _describe, _flat_name, _Left, _text_of
from ..._core._values import T
from ..._stored._entries import _EntryKind
from ..flow._flow import _Flow
from ..flow._pending import _Effect
from ..flow._scopes import _current_scope, _Scope, _shielded
from ..flow._tries import _awaited_value_of, _Step


class Undone(Generic[T]):
    """The step or the child that an undo takes back.

        task.step("charge", charge, order, undo=lambda was: task.step("refund", refund, was.key))

    A step without a result may have had its effect or not, so its undo must tolerate a key that nobody has seen.
    """

    __module__ = _flat_name(__name__)

    def __init__(self, key: str, has_result: bool = False, result: T | None = None) -> None:
        self.key = key  # the idempotency key of a step, or the id of a child; empty below feature level 4
        self.has_result = has_result
        self.result = result


_Undo = Callable[[Undone[Any]], object]
_UndoRunner = Callable[[_Flow, _Effect[Any]], Awaitable[None]]


def _refuse_inside_undo(flow: _Flow, what: str) -> None:
    if undone := flow.scope.undone:
        raise flow.run.refuse(f"the undo of '{undone}' uses {what}; leave that out, because an undo is final")


def _is_kept(flow: _Flow, effect: _Effect[Any]) -> bool:
    """Returns whether a handler that has returned has got the result of a call."""
    return flow.history.has_result(effect._name) and (effect.is_wanted or effect.is_told)


def _open_undos(flow: _Flow, is_for_return: bool = False) -> list[_Effect[Any]]:
    """Returns the steps and the completed children whose undos have not run, in the order of their calls."""
    return [it for it in flow.steps.effects if it.undo and not (it.is_undone or (is_for_return and _is_kept(flow, it)))
            and (isinstance(it, _Step) or flow.history.has_result(it._name))]


def _due_undos(flow: _Flow, is_for_return: bool = False) -> list[_Effect[Any]]:
    """Returns those of the open undos whose work has begun, latest first."""
    def position(effect: _Effect[Any]) -> int:
        is_stopped = _EntryKind.STOP.entry(effect._name) in history  # then it fails even if it has never begun
        entries = (kind.entry(effect._name) for kind in (_EntryKind.ANNOUNCED, _EntryKind.FAILED, _EntryKind.STEP)
                   if not (is_stopped and kind is _EntryKind.FAILED))
        return next((history.position(it) for it in entries if it in history), -1)

    history = flow.history
    return sorted([it for it in _open_undos(flow, is_for_return) if position(it) >= 0], key=position)[::-1]


def _scope_of_undo(effect: _Effect[Any], around: _Scope) -> _Scope:
    """around: the scope of the ending, or of the unwind()"""
    return _Scope(
        undone=effect._name, call_id=effect.call_id, shields=1,
        heard=around.heard,
        variables=None)  # an undo shares those of the code around it, and gets none from its call


async def _run_undos(flow: _Flow, due: list[_Effect[Any]], run_one: _UndoRunner) -> None:
    """Call it as a part of the handler. An exception of an undo ends the run."""
    for effect in due:
        effect.is_undone = True  # another branch may unwind, too
    around = flow.scope
    with flow.host.holding_cancels():
        for effect in due:
            _current_scope.set(_scope_of_undo(effect, around))
            try:
                await run_one(flow, effect)
            except (_Left, GeneratorExit):
                raise
            except BaseException as error:
                flow.run.check_goes_on()
                if isinstance(error, WrongVersion):
                    raise flow.run.wrong_version(_text_of(error)) from error
                raise flow.steps.get_stuck(f"the undo of '{effect._name}' has failed with {_describe(error)}; mend the"
                                           " cause, and retry its failed child, if any, and this task",
                                           error) from error
            finally:
                _current_scope.set(around)


async def _call_undo(flow: _Flow, effect: _Effect[Any]) -> None:
    history, first = flow.history, len(flow.steps.effects)
    key = flow.steps.key_of(effect) if isinstance(effect, _Step) else await flow.id_of_child(effect._name)
    has_result = history.has_result(effect._name)
    was = Undone(key, has_result, (await flow.result_of(effect)).get() if has_result else None)
    returned = effect.undo and flow.scope.call(effect.undo, was)
    if flow.run.is_async:
        await _awaited_value_of(returned)
    elif inspect.isawaitable(returned):
        raise TypeError("the undo of a plain handler has returned something to await")
    (await flow.await_started([it for it in flow.steps.effects[first:] if it.is_shielded])).get()


async def _call_and_mark_undo(flow: _Flow, effect: _Effect[Any]) -> None:
    await _call_undo(flow, effect)
    flow.history.meet(entry := _EntryKind.UNDONE.entry(effect._name))
    if entry not in flow.history:
        flow.cross_border(entry)
        flow.history.store(entry)


async def _run_last_undos(flow: _Flow, due: list[_Effect[Any]], run_one: _UndoRunner) -> None:
    """Runs undos after the handler has ended, and its work has stopped."""
    flow.steps.stop_unfinished(flow.history.position(_EntryKind.UNWIND.entry()))
    flow.has_result = False
    (await flow.call_as_handler(lambda: _run_undos(flow, due, run_one))).get()
    flow.run.check_goes_on()


async def _unwind(flow: _Flow, stop_and_undo: Callable[[], Awaitable[None]]) -> None:
    """Makes the call unwind(), which neither a cancel nor a listener disturbs."""
    flow.mailbox.refuse_inside_listener("unwind()")
    _refuse_inside_undo(flow, "unwind()")
    flow.check_may_compensate()
    with _shielded(), flow.host.holding_cancels(), flow.mailbox.deaf():
        await flow.host.unwind_alone(stop_and_undo)
