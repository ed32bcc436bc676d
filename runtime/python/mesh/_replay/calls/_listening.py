"""Opens listeners, and waits for a condition that they change. _Mailbox decides when they run."""

from __future__ import annotations

import contextvars
import inspect
from typing import Any, Callable

from ..._codec._kinds import Signal
from ..._core._errors import _flat_name
from ..._core._values import Seconds
from ..._core._waiting import _Outcome, _outcome_of
from ..._stored._entries import _EntryKind
from ..flow._flow import _Flow
from ..flow._mailbox import _Listener
from ..flow._pending import Pending
from ..flow._signals import _Signal
from ..flow._tries import _awaited_value_of
from ..flow._turns import _Wait
from ._timers import _check_place_of_timer, _is_late_timer, _start_timer
from ._undos import _refuse_inside_undo


class Listening:
    """An open listener. The end of its `with` block or of the handler closes it, too."""

    __module__ = _flat_name(__name__)

    def __init__(self, flow: _Flow, listener: _Listener) -> None:
        self._flow = flow
        self._listener = listener

    def close(self) -> None:
        """Leaves all later signals in the mailbox. A second call does nothing."""
        flow, name = self._flow, self._listener.next._name
        if flow.mailbox.listeners.get(name) is self._listener and not flow.run.end:
            flow.check_call()
            del flow.mailbox.listeners[name]

    def __enter__(self) -> Listening:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


def _next_signal(flow: _Flow, kind: type[_Signal], name: Signal[Any] | str) -> _Signal:
    if isinstance(name, Signal):
        return kind(flow, flow.signals, name.name, name.value, name.reply)
    return kind(flow, flow.signals, flow.names.checked(name))


def _listen(flow: _Flow, kind: type[_Signal], name: Signal[Any] | str, function: Callable[[Any], object]) -> Listening:
    async def call(signal: _Signal) -> _Outcome:
        outcome = flow.call_back(function, (await flow.result_of(signal)).get())
        if outcome.error is None and inspect.isawaitable(returned := outcome.get()):
            if not flow.run.is_async:
                raise refuse()
            await _awaited_value_of(returned)
        return outcome

    def refuse() -> BaseException:
        return flow.run.refuse(f"{name!r} has the listener {function!r:.120}; give it a function with one parameter,"
                               " which may be async only in an async handler")

    flow.check_call()
    flow.run.require_exact_run("listen()")
    _refuse_inside_undo(flow, "listen()")
    if not callable(function) or (inspect.iscoroutinefunction(function) and not flow.run.is_async):
        raise refuse()
    flow.mailbox.add(listener := _Listener(lambda: _next_signal(flow, kind, name), call))
    return Listening(flow, listener)


class _Condition:
    """The condition of one until(). An exception of it ends the wait, too, and comes from that call."""

    def __init__(self, flow: _Flow, test: Callable[[], object]) -> None:
        self.outcome = _Outcome(False)
        self._flow = flow
        self._test = test
        self._context = contextvars.copy_context()

    def ends_wait(self) -> bool:
        self._flow.mailbox.is_testing = True
        self.outcome = _outcome_of(self._context.run, self._holds)
        self._flow.mailbox.is_testing = False
        if self.outcome.error is not None or self.outcome.get():
            return True
        for listener in self._flow.mailbox.listeners.values():
            listener.next._ask()
        return False

    def _holds(self) -> bool:
        if not callable(self._test) or inspect.isawaitable(value := self._test()):
            raise self._flow.run.refuse(f"until() has the condition {self._test!r:.120}; give it a plain function,"
                                        " like lambda: is_paid")
        return bool(value)


async def _until(flow: _Flow, test: Callable[[], object], timeout: Seconds | None) -> bool:
    flow.run.require_exact_run("until()")
    flow.mailbox.refuse_inside_listener("until()")
    _refuse_inside_undo(flow, "until()")
    call, timer = flow.names.next(_EntryKind.UNTIL), flow.names.next(_EntryKind.TIMER, "mesh.until")
    condition = _Condition(flow, test)
    if condition.ends_wait():
        return bool(condition.outcome.get())
    flow.cancels.check_may_start()
    is_late, sources = _is_late_timer(flow, timer), list[Pending[Any]]()
    if timeout is not None:
        await flow.settle_before(_EntryKind.START.entry(timer))
        sources.append(_start_timer(flow, timer, timeout))
    wait = _Wait(call, sources, flow.scope)
    wait.holds = condition.ends_wait
    await flow.host.wait(wait)
    flow.unhandled = None
    if condition.outcome.get():
        return True
    flow.history.reach(flow.history.position(timer))
    flow.note_outcome(timer)
    _check_place_of_timer(flow, timer, is_late)
    return False
