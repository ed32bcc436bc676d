"""Runs the undos of steps and children. See "Undos" in docs/internals/histories.md."""

from __future__ import annotations

import contextvars
import inspect
import itertools
from typing import Any, Awaitable, Callable, Coroutine, Generic

from ..._codec._classes import _UNSET
from ..._core._errors import WrongVersion, _describe, _flat_name, _Left, _text_of
from ..._core._values import T
from ..._stored._entries import _EntryKind, _kind_of
from ..._stored._entry_values import _Announcement
from ..._stored._old_releases import _Feature
from ..flow._flow import _GIVEN_BACK, _Flow
from ..flow._pending import Pending, _Effect
from ..flow._scopes import _inside_scope, _Scope, _shielded
from ..flow._tries import _awaited_value_of, _Step
from ..flow._undo_advice import _undo_advice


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
_UndoRunner = Callable[[_Flow, _Effect[Any]], Coroutine[Any, Any, None]]


def _refuse_inside_undo(flow: _Flow, what: str) -> None:
    if undone := flow.scope.undone:
        raise flow.run.refuse(f"the undo of '{undone}' uses {what}; leave that out, because an undo is final")


def _has_announced_undo(flow: _Flow, call: str) -> bool:
    return _Announcement.parse(flow.history.text(_EntryKind.ANNOUNCED.entry(call))).has_undo


def _give_undo(flow: _Flow, effect: _Effect[Any], undo: _Undo | None) -> None:
    """Learns of each new step and child."""
    if flow.scope.undone:
        flow.calls_of_undo.append(effect)
    elif _EntryKind.STANDS.entry(effect._name) in flow.history:
        effect._stands = True
    elif undo:
        effect.undo, effect._variables, effect._order = undo, contextvars.copy_context(), len(flow.steps.effects)
        flow.undoable.append(effect)


def _drop_undos(flow: _Flow, pending: object, is_stored: bool) -> None:
    """pending: _UNSET for all calls so far"""
    _refuse_inside_undo(flow, "drop_undos()")
    if pending is _UNSET:
        effects, flow.undoable = flow.undoable, []
    elif isinstance(pending, _Effect) and pending._flow is flow:
        effects = [pending]
    else:
        what = pending._entry() if isinstance(pending, Pending) else pending
        raise flow.run.refuse(f"drop_undos() has got {what!r:.120}, which is no step or child of this run; give it what"
                              " start() or child() has returned, or no argument for all calls so far")
    dropped = [it for it in effects if it.undo and not (it.is_undone or _is_unwound_later(flow, it))]
    for effect in dropped:
        effect.undo, effect._variables, effect._stands = None, None, True
    if dropped and is_stored:
        flow.dropped += dropped
        if flow.history.is_at_end():
            flow.check_replayed(None)


def _is_unwound_later(flow: _Flow, effect: _Effect[Any]) -> bool:
    """Returns whether older code has kept an undo, and has gone on to unwind() or to an ending."""
    return flow.history.last_unwind in flow.history.unreplayed and not _is_added(flow, effect)


def _is_added(flow: _Flow, effect: _Effect[Any]) -> bool:
    """Returns whether earlier runs may have lacked an undo, and none has finished it."""
    return (effect._is_cancelled_winner or not _has_announced_undo(flow, effect._name)) and (
        _EntryKind.UNDONE.entry(effect._name) not in flow.history)


def _guard_added_undo(flow: _Flow, due: list[_Effect[Any]]) -> None:
    """Lets the added undos at the head of a list stand, if the first one shows that older code has passed them."""
    def let_stand() -> None:
        calls = [it for it in flow.names.used - earlier
                 if _kind_of(it) in (_EntryKind.STEP, _EntryKind.CHILD) and not it.startswith("mesh.")]
        is_known = any(history.has_trace(it) or _EntryKind.ANNOUNCED.entry(it) in history for it in calls)
        oldest = history.position(next(iter(history.unreplayed), ""))
        if not (flow.run.end or is_known or 0 <= oldest < history.position(history.last_unwind)):
            for effect in itertools.takewhile(lambda it: _is_added(flow, it), due):
                history.store(_EntryKind.STANDS.entry(effect._name))
            raise flow.run.leave(_GIVEN_BACK)

    history, earlier = flow.history, set(flow.names.used)
    if flow.run.has(_Feature.STANDING_WORK):
        flow.on_unreplayed = let_stand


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
    return _Scope(undone=effect._name, call_id=effect.call_id, shields=1, heard=around.heard,
                  variables=effect._variables)


async def _run_undos(flow: _Flow, due: list[_Effect[Any]], run_one: _UndoRunner) -> None:
    """Call it as a part of the handler. An exception of an undo ends the run."""
    for effect in due:
        effect.is_undone = True  # another branch may unwind, too
    history = flow.history
    with flow.host.holding_cancels():
        for at, effect in enumerate(due):
            if history.last_unwind and not history.is_replayed() and _is_added(flow, effect):
                if history.last_unwind in history.unreplayed or history.last_undone in history.unreplayed:
                    continue  # older code has gone on without it
                _guard_added_undo(flow, due[at:])
            try:
                await _inside_scope(_scope_of_undo(effect, flow.scope), run_one(flow, effect))
            except (_Left, GeneratorExit):
                raise
            except BaseException as error:
                flow.run.check_goes_on()
                if isinstance(error, WrongVersion):
                    raise flow.run.wrong_version(_text_of(error)) from error
                advice = _undo_advice(flow, error)
                raise flow.steps.get_stuck(f"the undo of '{effect._name}' has failed with {_describe(error):.1000} (in"
                                           f" the undo of {effect._name}; {advice})", error) from error
            finally:
                flow.on_unreplayed, flow.calls_of_undo = bool, []


async def _call_undo(flow: _Flow, effect: _Effect[Any]) -> None:
    history, first = flow.history, len(flow.steps.effects)
    key = flow.steps.key_of(effect) if isinstance(effect, _Step) else await flow.id_of_child(effect._name)
    has_result = history.has_result(effect._name)
    was = Undone(key, has_result, (await flow.result_of(effect)).get() if has_result else None)
    returned = effect.undo and effect.undo(was)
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
