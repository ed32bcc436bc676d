"""Runs the undos of steps and children. See "Undos" in docs/internals/histories.md."""

from __future__ import annotations

import inspect
from typing import Any, Callable, Generic

from ..._core._errors import WrongVersion, _describe, _flat_name, _Left, _text_of
from ..._core._values import T
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _Announcement
from ..flow._flow import _Flow
from ..flow._pending import _Effect
from ..flow._scopes import _current_scope, _Scope, _shielded
from ..flow._tries import _awaited_value_of, _Step
from ..history._history import _OLD_WAY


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


def _refuse_inside_undo(flow: _Flow, what: str) -> None:
    if undone := flow.scope.undone:
        raise flow.run.refuse(f"the undo of '{undone}' uses {what}; leave that out, because an undo is final")


def _check_undo(flow: _Flow, entry: str, undo: _Undo | None) -> None:
    """Ends the run unless a call may have this undo, or may lack one."""
    if undo is None:
        if _Announcement.parse(flow.history.text(_EntryKind.ANNOUNCED.entry(entry))).has_undo:
            raise flow.run.wrong_version(f"'{entry}' has no undo, but an earlier run has begun it with one; {_OLD_WAY}")
        return
    flow.run.require_exact_kind(f"an undo for '{entry}'")
    _refuse_inside_undo(flow, f"an undo for '{entry}'")
    if not callable(undo) or (inspect.iscoroutinefunction(undo) and not flow.run.is_async):
        raise flow.run.refuse(f"'{entry}' has the undo {undo!r:.120}; give it a function like lambda was:"
                              " task.step(...), which may be async only in an async handler")


def _is_kept(flow: _Flow, effect: _Effect[Any]) -> bool:
    """Returns whether a handler that has returned has got the result of a call."""
    return flow.history.has_result(effect._name) and (effect.is_wanted or effect.is_told)


def _due_undos(flow: _Flow, is_for_return: bool = False) -> list[_Effect[Any]]:
    """Returns the calls whose undos are to run, latest first."""
    def position(effect: _Effect[Any]) -> int:
        is_stopped = _EntryKind.STOP.entry(effect._name) in history  # then it fails even if it has never begun
        entries = (kind.entry(effect._name) for kind in (_EntryKind.ANNOUNCED, _EntryKind.FAILED, _EntryKind.STEP)
                   if not (is_stopped and kind is _EntryKind.FAILED))
        return next((history.position(it) for it in entries if it in history), -1) if history.run.mode.is_exact else 0

    history = flow.history
    due = [it for it in flow.steps.effects if it.undo and not (it.is_undone or (is_for_return and _is_kept(flow, it)))
           and (position(it) >= 0 if isinstance(it, _Step) else history.has_result(it._name))]
    return sorted(due, key=position)[::-1]


def _scope_of_undo(effect: _Effect[Any], around: _Scope) -> _Scope:
    """around: the scope of the ending, or of the unwind()"""
    return _Scope(
        undone=effect._name, call_id=effect.call_id, shields=1,
        heard=around.heard,
        variables=None)  # an undo shares those of the code around it, and gets none from its call


async def _run_undos(flow: _Flow, due: list[_Effect[Any]]) -> None:
    """Call it as a part of the handler. An exception of an undo ends the run."""
    for effect in due:
        effect.is_undone = True  # another branch may unwind, too
    around = flow.scope
    with flow.host.holding_cancels():
        for effect in due:
            _current_scope.set(_scope_of_undo(effect, around))
            try:
                await _run_undo(flow, effect)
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


async def _run_undo(flow: _Flow, effect: _Effect[Any]) -> None:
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
    if history.run.mode.is_exact:
        history.meet(entry := _EntryKind.UNDONE.entry(effect._name))
        if entry not in history:
            flow.cross_border(entry)
            history.store(entry)


async def _unwind(flow: _Flow) -> None:
    """Stops and undoes all that the handler has started so far."""
    flow.run.require_exact_kind("unwind()")
    flow.mailbox.refuse_inside_listener("unwind()")
    _refuse_inside_undo(flow, "unwind()")
    flow.check_may_compensate()
    with _shielded(), flow.host.holding_cancels(), flow.mailbox.deaf():
        await flow.host.unwind_alone(lambda: _settle_and_undo(flow))


async def _settle_and_undo(flow: _Flow) -> None:
    entry = flow.names.next(_EntryKind.UNWIND) if flow.run.mode.is_exact else ""
    if entry and flow.must_store(entry):
        flow.history.store(entry)
    await flow.host.perform(flow.settle() if entry else flow.drain())
    flow.steps.stop_unfinished(flow.history.position(entry))
    for effect in flow.steps.effects:
        effect.is_wanted = False
    await _run_undos(flow, _due_undos(flow))
