"""Sleeps, timers, and the time-outs of signals."""

from __future__ import annotations

from typing import Any

from ..._core._values import Seconds, _millis
from ..._stored._entries import _EntryKind
from ..flow._flow import _Flow
from ..flow._pending import Pending, _entries_of
from ..flow._signals import _Signal
from ._joins import _first_of


def _start_timer(flow: _Flow, entry: str, span: Seconds) -> Pending[None]:
    if flow.must_start(entry):
        flow.history.start(entry, {"timerMillis": _millis(span)})
    flow.host.note_timer(entry, span)
    return Pending(flow, entry)


def _next_sleep(flow: _Flow, span: Seconds) -> str:
    flow.names.note_pause()
    return flow.names.next(_EntryKind.SLEEP, effect=_millis(span))


async def _sleep(flow: _Flow, span: Seconds) -> None:
    timer = _next_sleep(flow, span)
    is_late = _is_late_timer(flow, timer)
    await flow.settle_before(_EntryKind.START.entry(timer))
    (await flow.get(_start_timer(flow, timer, span))).get()
    _check_place_of_timer(flow, timer, is_late)


async def _comes_in_time(flow: _Flow, pending: _Signal, span: Seconds) -> bool:
    """Waits for a signal, and returns False if the time is over first."""
    timer = flow.names.next(_EntryKind.TIMER, pending._name)
    first = flow.names.next(_EntryKind.FIRST, pending._name)
    is_late = _is_late_timer(flow, timer)
    await flow.settle_before(_EntryKind.START.entry(timer))
    both: list[Pending[Any]] = [pending, _start_timer(flow, timer, span)]
    if is_late and timer in flow.history and first not in flow.history:
        # The decision would cross the border, and a wrong version stores nothing.
        flow.history.meet_wait(_entries_of(both))
        _check_place_of_timer(flow, timer, True)
    if await _first_of(flow, first, both) is pending:
        return True
    _check_place_of_timer(flow, timer, is_late)
    return False


def _is_late_timer(flow: _Flow, timer: str) -> bool:
    """Knows no place among branches, which may start their timers and children in any order within a turn."""
    return not flow.has_branches and flow.history.is_late_timer(timer, flow.signals.has_new_marks())


def _check_place_of_timer(flow: _Flow, timer: str, is_late: bool) -> None:
    """Stops the run if a timer without a name has taken the place of one that the code has lost."""
    if is_late and flow.history.is_at_end():
        raise flow.run.wrong_version(
            f"the handler asks for '{timer}' at a later point than an earlier run did; keep each sleep"
            " and time-out for older tasks (task.version tells them apart), and retry this task")
