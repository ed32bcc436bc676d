"""The rules of a replay."""

from __future__ import annotations

import contextlib
import itertools
import threading
from typing import Any, Awaitable, Callable, Coroutine, Iterable

from ..._codec._unknown_fields import _PartMatcher
from ..._core._errors import WrongVersion, _Left, _log, _text_of
from ..._core._modes import _finish
from ..._core._values import Json, T
from ..._core._waiting import _awaited_outcome, _Outcome, _outcome_of
from ..._http._interceptors import TaskRun, _Interceptors
from ..._http._large import _reference_in
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _StartedChild, _WaitNote
from ..history._history import _History
from ..history._rules import _HandlerRules
from ..history._run_values import _RunValues
from ._cancellation import _Cancellation
from ._caught import _CaughtFailures
from ._host import _Host
from ._mailbox import _Mailbox
from ._names import _CallNaming
from ._pending import Pending, _Effect
from ._scopes import _current_scope, _Scope, _shielded
from ._settling import _Settling
from ._signals import _Signals
from ._steps import _Steps
from ._tries import _current_try, _Step, _Try
from ._turns import _Turns, _Wait

_STOPPED: Json = {"waitFor": []}  # only takes the handler out of its calls; _ExactEndings goes on from there
_GIVEN_BACK: Json = {"waitFor": []}  # the run sends its requests, and leaves the task to the next run


class _Flow:
    """The law of a history: a handler sees what it has seen before, and does something new only when
    it has come across everything that it has done before.

    begin_new() is the border between the replay and new work. A `call` names a call in the same way in every run.
    A call that may wait is a coroutine, which only the host of an async handler suspends. It returns a step's failure
    as an _Outcome, because a coroutine cannot raise StopIteration.

    The other rules are in its parts: the place of a replay in _History, waits in _Turns, retries in _Steps, marks in
    _Signals, names in _CallNaming, stored failures in _CaughtFailures, cancels in _Cancellation, and values in
    _RunValues. _Mailbox serves listeners, and _Settling waits for all work. The room `calls` has the rules of each
    family of calls, and _Endings those of the ways out.
    """

    def __init__(self, history: _History, rules: _HandlerRules, payload_type: Any, interceptors: _Interceptors,
                 naming: type[_CallNaming], cancellation: type[_Cancellation],
                 match_parts: _PartMatcher | None) -> None:
        self.run = run = history.run
        self.rules = rules
        self.payload_type = payload_type
        self.interceptors = interceptors
        self.task_run = TaskRun(run.claimed) if interceptors.all else None
        self.history = history
        self.values = _RunValues(self.history, rules, match_parts)
        self.steps = _Steps(run, self.history, rules)
        self.signals = _Signals(self.history)
        self.names = naming(self.history, rules, self.values.warn)
        self.failures = _CaughtFailures(run, self.history, self.steps, rules, self.values)
        self.cancels = cancellation(self.history, self.steps)
        self.turns = _Turns(self.steps, self.signals, self.cancels, self.cross_border, self._settle_for_cancel,
                            self.values.warn)
        self.mailbox = _Mailbox(self.turns, self.signals, self.cancels, self.cross_border)
        self.store_key_state: Callable[[], object] = bool  # at each border of an exact run
        self.use_plain_host()
        self.on_claim: list[Callable[[Json], None]] = []  # each gets the claim with which a parked run goes on
        self.call_numbers = itertools.count()
        self.has_branches = False  # whether several asyncio tasks make calls
        self.fired_timers: list[str] = []  # the entries of the timers of asyncio that are over
        self.stays_retryable = False  # whether the border stores only outcomes that a manual retry voids
        self.has_result = False  # whether the handler has returned, so that its calls come too late
        self.knows_attempt = False
        self.may_drain = True  # not while the event loop shuts down
        self.unhandled: WrongVersion | None = None  # raised by the latest wait
        self.timed_out: _WaitNote | None = None  # the latest wait for signals that has timed out
        self.versions: dict[str, bool] = {}  # the answers that the handler has got, by their marks
        self.child_ids: dict[str, str] = {}  # those that the handler has chosen, by the entries of the children
        self.undoable: list[_Effect[Any]] = []  # the calls with an undo since the handler has last dropped all
        self.calls_of_undo: list[_Effect[Any]] = []  # the steps and all children of the running undo
        self.dropped: list[_Effect[Any]] = []  # the calls whose entries STANDS the next border stores
        self.on_unreplayed: Callable[[], object] = bool  # may end the run at the border, in place of a wrong version
        self._put_off: _Settling | None = None
        self._thread = None if run.is_async else threading.current_thread()
        self._is_in_call = False

    def use_plain_host(self) -> None:
        """Sets all that an async handler replaces."""
        run = self.run
        self.host = _Host(self.mailbox)
        self.is_handler: Callable[[], bool] = lambda: False  # whether the caller is a branch of an async handler
        self.note_call: Callable[[], None] = lambda: None
        self.call_as_handler: Callable[[Callable[[], Coroutine[Any, Any, Any]]], Awaitable[_Outcome]] = (
            lambda code: _awaited_outcome(code()))
        self.wrap_request: Callable[[Any], Any] = lambda it: it
        self.refuse_caller: Callable[[], _Left] = lambda: run.refuse(
            "the handler uses its steps on another thread, or inside a step; use one step after the other,"
            " or let start() run them in parallel. An async handler takes a mesh.AsyncTask")

    def close(self) -> None:
        """Breaks the reference cycles of a run that has ended, which spares the garbage collector most of its work."""
        self.steps.all.clear()
        self.steps.effects.clear()
        self.undoable.clear()
        self.store_key_state, self.run.on_stopping = bool, None
        self.cancels.known.clear()
        self.on_claim.clear()
        self.turns.close()
        self.mailbox.close()
        self.host.release()

    def resume(self) -> None:
        """Lets a parked run go on with its new claim."""
        self.history.unsent.reopen()
        self.host.resume()
        if self.task_run:
            self.task_run.attempt = self.run.claimed["attempt"]
        for take in self.on_claim:
            take(self.run.claimed)

    # -- the calls of the handler

    @property
    def scope(self) -> _Scope:
        """The scope of the caller."""
        return _current_scope.get()

    def call(self, pending: Iterable[Pending[Any]] = ()) -> _Flow:
        """Begins a call that does not wait. Use it in a `with`, whose end is that of the call."""
        self.check_call(pending)
        return self

    def __enter__(self) -> _Flow:
        self._is_in_call = True
        return self

    def __exit__(self, *error: object) -> None:
        self._is_in_call = False

    def check_call(self, pending: Iterable[Pending[Any]] = ()) -> None:
        if self.has_result and threading.current_thread() is not self._thread:
            _log.warning("a call of task '%s' comes after the handler has returned, and has no effect; let the handler"
                         " wait for each asyncio task or thread that it starts", self.run.id)
            if self.is_own_caller():
                self.note_call()  # cancels the branch, which must not fail a task that still waits for its steps
        if self.mailbox.is_testing:
            raise self.run.refuse("the condition of until() makes a call of its task; let it only read variables")
        if self._is_in_call or not self.is_own_caller():
            raise self.refuse_caller()
        self.mailbox.note_call()
        self.note_call()
        self.run.check_goes_on()
        if pending:
            self.check_own(pending)
        if self.knows_attempt:  # the handler may take another way in each attempt
            self.history.open_steps.clear()

    def call_back(self, code: Callable[[T], object], value: T) -> _Outcome:
        """Runs code of the handler from inside one of its calls."""
        was_in_call, self._is_in_call = self._is_in_call, False
        outcome = _outcome_of(code, value)
        self._is_in_call = was_in_call
        return outcome

    def check_own(self, pending: Iterable[Pending[Any]]) -> None:
        if not all(isinstance(it, Pending) and it._flow is self for it in pending):
            raise self.run.refuse("the handler waits for something that is no Pending of this run;"
                                  " use start(), child(), timer() or next_signal() in each run")

    def check_may_compensate(self) -> None:
        self.mailbox.note_call()
        if self.unhandled and self.history.is_replayed():  # other code may succeed
            raise self.run.wrong_version(_text_of(self.unhandled))

    def block(self, call: Callable[..., Coroutine[Any, Any, T]], *args: Any) -> T:
        """Makes a call that may wait for a plain handler."""
        with self.call():
            return _finish(call(*args))

    def is_own_caller(self) -> bool:
        if (current := _current_try.get()) and current.step._flow is self:
            return False
        return threading.current_thread() is self._thread or self.is_handler()

    def own_try(self, what: str) -> _Try:
        """Returns the try whose work is the caller, or fails the task. what: the thing that only a step may use"""
        current = _current_try.get()
        if not (current and current.step._flow is self):
            raise self.run.refuse(f"the handler uses {what} outside a step; use it in the step's work, and start"
                                  " a thread of that work with contextvars.copy_context().run")
        return current

    # -- the end of the handler

    async def await_end(self, effects: Iterable[_Effect[Any]]) -> _Outcome:
        """Waits for the started calls of a handler that has returned."""
        self.has_result = True
        self.run.check_goes_on()
        if self.knows_attempt:
            self.history.open_steps.clear()
        return await self.await_started(effects)

    async def drain(self) -> None:
        """Records the ends of the steps of an attempt that has failed in any way, so that a retry finds them."""
        run = self.run
        while self.may_drain and self.steps.needs_drain() and not (run.is_lost or run.is_forked()):
            with contextlib.suppress(_Left):  # the trouble of one step must not abandon the others
                await self.host.await_work(None)

    async def await_started(self, effects: Iterable[_Effect[Any]]) -> _Outcome:
        """Gets the calls that have not lost, and returns the first failure."""
        with _shielded(int(self.cancels.is_sticking())):  # after a sticky cancel, these are calls of the clean-up
            for it in list(effects):
                if it.is_wanted and not it.is_seen and (end := await self._await_success(it)).error is not None:
                    return end
        return _Outcome(None)

    # -- settling

    def _settling(self, is_for_return: bool = False) -> _Settling:
        return _Settling(self.host, lambda: self.check_replayed(None), is_for_return, self.mailbox.is_unshielded())

    async def settle(self, is_for_return: bool = False) -> None:
        if self.history.is_replayed():  # or else an earlier run has gone on from this settling
            await self._settling(is_for_return).finish()

    async def settle_before(self, call: str) -> None:
        """Settles for a new call that will get the cancel, so that an async handler need not run again for that."""
        if self.cancels.needs_settling(self.scope) and not (call in self.history or self.cancels.is_unwinding):
            await self.host.perform(self._settle_for_cancel(call))

    async def _settle_for_cancel(self, call: str, may_wait: bool = True) -> None:
        if self.history.is_replayed() and not self.knows_attempt:
            self.history.check_knows_wait_ahead(call)
        self.cross_border(call)
        if not (may_wait or self._settling().is_over()):
            self._put_off = self._settling()
            raise self.run.leave(_STOPPED)
        await self.settle()

    async def settle_and_hand_over(self) -> _Left:
        """Settles for a call that could not wait, and gets the cancel in the next run. Returns what to raise."""
        if self._put_off:
            await self._put_off.finish()
        while self.steps.running:
            await self.host.await_work(None)
        return await self.turns.hand_over()

    # -- the border between the replay and new work

    def must_start(self, entry: str) -> bool:
        """Returns whether no earlier run has started a timer or a child, so that this run must."""
        start = _EntryKind.START.entry(entry)
        self.cancels.check_may_start()
        self.cancels.replay(start, self.scope)
        self.history.meet(entry)
        self.history.meet_call(start)
        if start in self.history or entry in self.history:
            return False
        self.begin_new(start)
        return True

    def must_store(self, entry: str) -> bool:
        """Returns whether no earlier run has stored the entry of a call, so that this run must."""
        self.cancels.check_may_start()
        self.cancels.replay(entry, self.scope)
        self.history.meet_call(entry)
        if entry in self.history:
            return False
        self.begin_new(entry)
        return True

    def begin_new(self, call: str) -> None:
        if self.cancels.needs_settling(self.scope):
            _finish(self._settle_for_cancel(call, may_wait=not self.run.is_async))
        self.cross_border(call)
        self.cancels.deliver(call, self.scope)

    def cross_border(self, call: str) -> None:
        self.history.add_exact_mark()
        self.values.choices.bar_old_workers()
        self.check_replayed(call)
        self.history.wait_ahead.clear()

    def check_replayed(self, call: str | None) -> None:
        """Stops the run unless it has met the whole history. Then stores what it has seen. call: None at the end"""
        if not self.history.is_replayed():
            if self.history.is_at_ending():
                raise self.run.leave(_STOPPED)
            self.on_unreplayed()
            what = "has ended" if call is None else f"asks for '{_EntryKind.START.subject(call)}'"
            raise self.run.wrong_version(self.history.left_out(what))
        self.names.store_note()
        self.store_key_state()
        self.history.add_tags()
        self.values.choices.store_rest()
        if self.stays_retryable:
            self.steps.store_unseen_failures(with_seen=True)
            return
        self.failures.store()
        self.steps.store_unseen_failures()
        self.signals.store_marks()
        if self.dropped:
            self.history.add_exact_mark()
            for effect in sorted(self.dropped, key=lambda it: it._order):
                self.history.store(_EntryKind.STANDS.entry(effect._name))
            self.dropped.clear()
        self.steps.lost.start_timers()

    def store_stop(self, effect: _Effect[Any]) -> bool:
        """Makes the call that cancels a step or a child. Returns False if the handler has done that before."""
        if (entry := _EntryKind.STOP.entry(effect._name)) in self.names.used:
            return False
        if self.must_store(entry):
            self.history.store(entry)
        self.names.used.add(entry)
        return True

    async def cancel_step(self, step: _Step) -> None:
        self.run.require_exact_run(f"the cancel of step '{step.name}'")
        await self.settle_before(_EntryKind.STOP.entry(step.name))
        if self.store_stop(step):
            self.steps.cancel(step)

    # -- outcomes

    def note_outcome(self, entry: str) -> None:
        self.names.note_outcome(entry)
        self.host.note_outcome(entry)

    def failure_of(self, pending: Pending[Any]) -> Exception | None:
        self.cancels.known.add(pending)
        self.note_outcome(pending._entry())
        return self.failures.catch(pending)

    def raise_failure(self, pending: Pending[Any]) -> None:
        if isinstance(pending, _Effect):
            pending.is_told = True
        if (error := self.failure_of(pending)) is None:
            return
        if isinstance(error, WrongVersion):
            self.unhandled = error
        raise error

    async def result_of(self, pending: Pending[Any]) -> _Outcome:
        stored = self.history.entries[pending._entry()].value
        if _reference_in(stored):
            return await self.host.perform(self.run.aside(_outcome_of, pending._read, stored))
        return _outcome_of(pending._read, stored)

    async def id_of_child(self, entry: str) -> str:
        if entry in self.child_ids:
            return self.child_ids[entry]
        if not self.history.text(start := _EntryKind.START.entry(entry)):
            await self.host.perform(self.history.flush())
            await self.host.perform(self.history.refresh())
        return _StartedChild.parse(started).id if (started := self.history.text(start)) else ""

    async def _await_success(self, pending: Pending[Any]) -> _Outcome:
        if isinstance(pending, _Step) and pending.ignores_cancel and not self.scope.is_shielded:
            with _shielded():
                return await self._await_success(pending)
        self.cancels.check_may_await(pending)
        await self.host.wait(_Wait(pending._call(), [pending], self.scope))
        self.unhandled = None
        if (position := self.turns.position_of(pending, self.scope)) is not None:
            self.history.reach(position)
        pending._take()
        return _outcome_of(self.raise_failure, pending)

    async def get(self, pending: Pending[Any]) -> _Outcome:
        failure = await self._await_success(pending)
        return await self.result_of(pending) if failure.error is None else failure
