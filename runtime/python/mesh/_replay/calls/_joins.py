"""The waits for all of several outcomes, or for the first."""

from __future__ import annotations

from typing import Any

from ..._core._waiting import _Outcome, _outcome_of
from ..._stored._entries import _EntryKind, _kind_of
from ..._stored._entry_values import _WaitNote
from ..._stored._old_releases import _Feature
from ..flow._flow import _Flow
from ..flow._pending import Pending, _Effect
from ..flow._signals import _Signal
from ..flow._tries import _Step
from ..flow._turns import _Wait
from ..history._history import _OLD_WAY


async def _all_results(flow: _Flow, call: str, awaited: list[Pending[Any]]) -> _Outcome:
    await _await_all(flow, call, awaited)
    for pending in awaited:
        if (failure := _outcome_of(flow.raise_failure, pending)).error is not None:
            return failure
    return _Outcome([(await flow.result_of(it)).get() for it in awaited])


async def _all_outcomes(flow: _Flow, call: str, awaited: list[Pending[Any]]) -> list[_Outcome]:
    await _await_all(flow, call, awaited)
    failures = [_outcome_of(flow.raise_failure, it) for it in awaited]
    return [await flow.result_of(it) if failure.error is None else failure
            for it, failure in zip(awaited, failures)]


async def _await_all(flow: _Flow, call: str, awaited: list[Pending[Any]]) -> None:
    for pending in awaited:
        flow.cancels.check_may_await(pending)
    for pending in awaited:
        if not flow.run.mode.is_exact:
            pending._take()
        if isinstance(pending, _Step):
            flow.steps.want(pending)
    if awaited:
        await _wait_in_ranks(flow, _Wait(call, awaited, flow.scope, needs_all=True))
        flow.unhandled = None
    for pending in awaited:
        pending._take()
        is_unknown = flow.run.mode.is_exact and isinstance(pending, _Effect) and flow.steps.is_unknown(pending)
        if not is_unknown or _EntryKind.SUPPLIED.entry(pending._entry()) in flow.history:
            flow.failure_of(pending)  # an unknown outcome counts as got only if it is raised


async def _wait_in_ranks(flow: _Flow, wait: _Wait) -> None:
    """Lets the signals of one name stand for the next ones of that name, without taking any."""
    ranks: dict[str, int] = {}
    for signal in dict.fromkeys(wait.signals):
        signal._rank = ranks[signal._name] = ranks.get(signal._name, -1) + 1
        signal._ask()
    try:
        await flow.host.wait(wait)
    finally:
        for signal in wait.signals:
            signal._rank = 0


async def _first_of(flow: _Flow, entry: str, awaited: list[Pending[Any]]) -> Pending[Any]:
    flow.cancels.check_may_start()
    if entry in flow.history:
        await flow.host.wait(_Wait(entry, awaited, flow.scope))
        flow.history.meet_call(entry)
    else:
        await _decide_race(flow, entry, awaited)
    stored = flow.history.text(entry)
    if flow.signals.is_aside(stored) and (earliest := flow.turns.earliest(awaited, flow.scope)):
        stored = awaited[earliest[1]]._entry()  # the mesh has chosen the stored one unread
    winner = next((it for it in awaited if it._entry() == stored), None)
    if winner is None:
        raise flow.run.wrong_version(f"in an earlier run, '{stored}' came first at '{entry}',"
                                     f" where the handler no longer waits for it; {_OLD_WAY}")
    winner._take()
    for it in awaited:
        if isinstance(it, _Step) and it.is_given_up:
            flow.steps.want(it)  # as the run did that has waited here
        if isinstance(it, _Effect):
            it.is_wanted = it is winner
    if isinstance(winner, _Effect) and _kind_of(stored) is _EntryKind.CHILD and (
            _EntryKind.STOP.entry(stored) in flow.names.used and flow.run.has(_Feature.STANDING_WORK)):
        winner.is_wanted, winner._is_cancelled_winner = False, True
    flow.cancels.known.add(winner)
    flow.note_outcome(stored)
    return winner


async def _decide_race(flow: _Flow, entry: str, awaited: list[Pending[Any]]) -> None:
    await flow.host.wait(_Wait(entry, awaited, flow.scope))
    flow.unhandled = None
    position, index = flow.turns.earliest(awaited, flow.scope) or (-1, 0)
    flow.history.reach(position)
    winner = awaited[index]._entry()
    flow.history.store(entry, winner.encode())
    signals = [it._entry() for it in awaited if isinstance(it, _Signal)]
    if _kind_of(winner).is_timer and signals:
        flow.timed_out = _WaitNote(awaited=[winner, *signals], lapsed=entry)
