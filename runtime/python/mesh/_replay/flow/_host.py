"""Carries out the waits of a plain handler."""

from __future__ import annotations

import contextlib
import contextvars
from typing import Any, Awaitable, Callable, ContextManager

from ..._core._errors import _Left
from ..._core._modes import _finish
from ..._core._values import Seconds, T
from ._mailbox import _Hearing, _Mailbox
from ._pending import Pending
from ._scopes import _current_scope
from ._tries import _Step
from ._turns import _Wait


class _Host:
    """Does what takes time for a plain handler, by blocking its thread. A subclass does it for an async one."""

    FIRST_POLL = 0.02
    LONGEST_POLL = 0.5

    def __init__(self, mailbox: _Mailbox) -> None:
        self.mailbox = mailbox
        self.turns = mailbox.turns

    async def wait(self, wait: _Wait) -> None:
        """Returns when a wait has had its turn, or its condition holds."""
        turns, mailbox, poll = self.turns, self.mailbox, self.FIRST_POLL
        mailbox.check_unheard(wait)
        turns.open.append(wait)
        try:
            while True:
                while (wait.signals or mailbox.listeners) and (hearing := await mailbox.sort()):
                    self._hear(hearing, wait)
                    if wait.holds and wait.holds():
                        return
                    poll = self.FIRST_POLL
                if turns.is_simple(wait):
                    if turns.position_of(wait.sources[0], wait.scope) is not None:
                        return turns.finish_simple(wait)
                elif turns.choose():
                    return turns.finish(wait)
                await turns.advance(self, poll, mailbox.listened())
                poll = min(2 * poll, self.LONGEST_POLL)
        finally:
            turns.open.clear()

    def _hear(self, hearing: _Hearing, wait: _Wait) -> None:
        turns, mailbox = self.turns, self.mailbox
        for step in wait.sources[:1]:
            if isinstance(step, _Step) and step.context is None:  # its tries must not see the listener's variables
                step.context = contextvars.copy_context()
        mailbox.paused, turns.open = turns.open, []
        error = hearing.scope.call(_finish, mailbox.hear(hearing))
        _current_scope.set(wait.scope._replace(heard=hearing.scope.heard))  # the handler inherits this mark
        turns.open, mailbox.paused = mailbox.paused, []
        if error is not None:
            raise mailbox.fail(hearing, error)
        turns.steps.run.check_goes_on()

    async def perform(self, request: Awaitable[T]) -> T:
        """Awaits a request that a call of the handler makes."""
        return await request

    def holding_cancels(self) -> ContextManager[None]:
        """Returns a block that keeps the cancels of asyncio away from its caller."""
        return contextlib.nullcontext()

    async def leave_alone(self, leave: Callable[[], Awaitable[_Left]]) -> _Left:
        """Continues as new, once the other branches have ended as they do after a return."""
        return await leave()

    async def unwind_alone(self, unwind: Callable[[], Awaitable[None]]) -> None:
        """Stops the other branches, and does the work of an unwind()."""
        await unwind()

    def note_timer(self, entry: str, span: Seconds) -> None:
        """Learns that the handler asks for a timer, also in a replay."""

    def note_outcome(self, entry: str) -> None:
        """Learns that the handler gets the outcome of a call."""

    def may_park(self) -> bool:
        """Returns whether all of the handler stands still while the run waits."""
        return True

    def resume(self) -> None:
        """Learns that a parked run goes on with another claim."""

    def release(self) -> None:
        """Breaks the host's reference cycles after the end of the run."""

    async def start(self, due: list[_Step], awaited: list[Pending[Any]]) -> None:
        turns, steps = self.turns, self.turns.steps
        if awaited == due and len(steps.running) == 1 and not (
                turns.open[0].scope.is_shielded or steps.history.has_cancel):
            steps.blocking = due[0]
        try:
            if due := await turns.confirm(due):
                steps.start(due, awaited == due)
        finally:
            steps.blocking = None

    async def await_work(self, poll: float | None) -> None:
        await self.turns.steps.await_work(poll)
