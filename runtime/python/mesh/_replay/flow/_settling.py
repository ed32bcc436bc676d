"""Learns the true outcome of all that a run has started. See "Settling" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Callable

from ..._stored._entries import _EntryKind, _kind_of
from ._host import _Host
from ._pending import _Effect
from ._tries import _Step


class _Settling:
    """One settling. No branch of the handler gets a turn during it.

    cross_border: does the first two steps of the border
    is_for_return: whether only the lost tries of steps with an undo count
    skips_shielded: whether it leaves out the calls inside uncancellable(), which a paused flow may have to drive
    """

    def __init__(self, host: _Host, cross_border: Callable[[], None], is_for_return: bool,
                 skips_shielded: bool) -> None:
        self._host = host
        self._turns = host.turns
        self._steps = host.turns.steps
        self._history = self._steps.history
        self._cross_border = cross_border
        self._is_for_return = is_for_return
        self._skips_shielded = skips_shielded
        self._effects = [it for it in self._steps.effects if not (skips_shielded and it.is_shielded)]

    def is_over(self) -> bool:
        """Returns whether finish() has nothing to wait for."""
        lost = self._steps.lost
        return not (any(map(self._awaited_of, self._effects))
                    or any(lost.lacks_timer(it) or lost.works_here(it) for it in self._watched()))

    async def finish(self) -> None:
        """Raises _Left if the run ends with a wait, or if the task is stuck."""
        steps, poll = self._steps, self._host.FIRST_POLL
        steps.interrupt()
        if any(map(steps.lost.lacks_timer, self._watched())):
            self._cross_border()
            steps.lost.start_timers(of_all=not self._is_for_return)
        while not self.is_over():
            await self._advance(poll)
            poll = min(2 * poll, self._host.LONGEST_POLL)
        self._history.pass_settling({it._name for it in self._effects})
        for step in filter(steps.lost.may_act, self._watched()):
            step._flow.values.warn(f"a try of step '{step.name}' was lost or has timed out, and its outcome is still"
                                   f" unknown after {steps.lost.PATIENCE} s; check that it has no effect any more")
        self._check_outcomes()

    def _watched(self) -> list[_Step]:
        return [it for it in self._effects if isinstance(it, _Step) and (it.undo or not self._is_for_return)]

    def _awaited_of(self, effect: _Effect[object]) -> list[str]:
        """Returns the entries of one call that are still to come."""
        steps = self._steps
        if not isinstance(effect, _Step):
            return [effect._name] if steps.is_open(effect) else []
        timers = steps.lost.open_timers(effect) if effect.lost and (effect.undo or not self._is_for_return) else []
        return [effect.name, *timers] if effect in steps.running or steps.must_finish(effect) else timers

    async def _advance(self, poll: float) -> None:
        steps = self._steps
        awaited = [entry for it in self._effects for entry in self._awaited_of(it)]
        if due := await self._turns.take_due(lambda it: it.is_shielded):
            self._cross_border()
            self._turns.announce(due, awaited)
            await self._host.start(due, [])
        if steps.running or any(map(steps.lost.works_here, self._watched())):
            await self._host.await_work(poll if steps.paused or self._skips_shielded or not steps.running else None)
        elif awaited:
            self._cross_border()
            retries = {it.name: it.retry_timer() for it in steps.paused}
            children = [it for it in awaited if _kind_of(it) is _EntryKind.CHILD]
            # It needs them all, and the end of each listed one would cost a replay.
            unlisted = set(children[:-1] if len(children) >= self._turns.MANY_CALLS else ())
            await self._turns.wait_for([retries.get(it, it) for it in awaited if it not in unlisted])
        steps.run.check_goes_on()

    def _check_outcomes(self) -> None:
        awaited = {it for wait in self._turns.open if self._turns.can_end(wait) for it in wait.sources}
        for effect in self._effects:
            if not (effect.is_told or effect in awaited) and self._steps.is_unknown(effect) and (
                    _EntryKind.SUPPLIED.entry(effect._name) not in self._history):
                raise self._steps.get_stuck(f"the outcome of '{effect._name}' is unknown; check whether it has had its"
                                            " effect, and supply that outcome, or terminate this task")
