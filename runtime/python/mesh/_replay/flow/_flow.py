"""The rules of a replay."""

from __future__ import annotations

import contextlib
import threading
from typing import Any, Callable, Coroutine, Iterable, Iterator

from ..._core._errors import WrongVersion, _Left, _log
from ..._core._modes import _finish
from ..._core._values import Json, Seconds, T, _millis
from ..._core._waiting import _Outcome, _outcome_of
from ..._http._interceptors import TaskRun, _Interceptors
from ..._http._large import _reference_in
from ..._stored._entries import _EntryKind, _kind_of, _WaitNote
from ..._stored._old_releases import _Feature
from ..calls._checkpoints import _Checkpoints
from ..calls._children import _Children
from ..calls._key_state import _KeyState
from ..history._history import _OLD_WAY, _History
from ..history._rules import _HandlerRules
from ..history._run_values import _RunValues
from ..host._run import _Run
from ._cancellation import _Cancellation
from ._caught import _CaughtFailures
from ._names import _CallNames
from ._pending import Pending, _entries_of
from ._signals import _Signal, _Signals
from ._steps import _Steps
from ._tries import _current_try, _Step, _Try
from ._turns import _Host, _Turns, _Wait


class _Flow:
    """The law of a history: a handler sees what it has seen before, and does something new only when
    it has come across everything that it has done before.

    begin_new() is the border between the replay and new work. A `call` names a call in the same way in every run.
    A call that may wait is a coroutine, which only the host of an async handler suspends. It returns a step's failure
    as an _Outcome, because a coroutine cannot raise StopIteration.

    The other rules are in its parts: the place of a replay in _History, waits in _Turns, retries in _Steps, marks in
    _Signals, repeated names in _CallNames and _Namesakes, stored failures in _CaughtFailures, cancels in
    _Cancellation, new children in _Children, and values in _RunValues.
    """

    def __init__(self, run: _Run, rules: _HandlerRules, payload_type: Any, interceptors: _Interceptors) -> None:
        self.run = run
        self.rules = rules
        self.payload_type = payload_type
        self.interceptors = interceptors
        self.task_run = TaskRun(run.claimed) if interceptors.all else None
        self.history = _History(run)
        self.values = _RunValues(self.history, rules.is_strict)
        self.steps = _Steps(run, self.history)
        self.checkpoints = _Checkpoints(self.history, self.values)
        self.signals = _Signals(self.history)
        self.names = _CallNames(self.history, rules.numbers_repeated_names, self.values.warn)
        self.failures = _CaughtFailures(run, self.history, self.steps, rules, self.values)
        self.cancels = _Cancellation(self.history, self.steps, rules.has_sticky_cancel)
        self.children = _Children(self.history, self.cancels, self.steps.stacks, interceptors)
        self.key_state = _KeyState(self.history, self.values, self.cancels)
        self.turns = _Turns(self.steps, self.signals, self.cancels, self.begin_new)
        self.use_plain_host()
        self.on_claim: list[Callable[[Json], None]] = []  # each gets the claim with which a parked run goes on
        self.has_branches = False  # whether several asyncio tasks make calls
        self.has_result = False  # whether the handler has returned, so that its calls come too late
        self.knows_attempt = False
        self.may_drain = True  # not while the event loop shuts down
        self.unhandled: WrongVersion | None = None  # raised by the latest wait
        self.timed_out: _WaitNote | None = None  # the latest wait for signals that has timed out
        self._thread = None if run.is_async else threading.current_thread()
        self._is_in_call = False
        self._versions: dict[str, bool] = {}

    def use_plain_host(self) -> None:
        """Sets all that an async handler replaces."""
        run = self.run
        self.host = _Host(self.turns)
        self.is_handler: Callable[[], bool] = lambda: False  # whether the caller is a branch of an async handler
        self.note_call: Callable[[], None] = lambda: None
        self.wrap_request: Callable[[Any], Any] = lambda it: it
        self.refuse_caller: Callable[[], _Left] = lambda: run.refuse(
            "the handler uses its steps on another thread, or inside a step; use one step after the other,"
            " or let start() run them in parallel. An async handler takes a mesh.AsyncTask")

    def close(self) -> None:
        """Breaks the reference cycles of a run that has ended, which spares the garbage collector most of its work."""
        self.steps.all.clear()
        self.cancels.known.clear()
        self.on_claim.clear()
        self.turns.close()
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
            if self._is_own_caller():
                self.note_call()  # cancels the branch, which must not fail a task that still waits for its steps
        if self._is_in_call or not self._is_own_caller():
            raise self.refuse_caller()
        self.note_call()
        self.run.check_goes_on()
        if pending:
            self.check_own(pending)
        if self.knows_attempt:  # the handler may take another way in each attempt
            self.history.open_steps.clear()

    def check_own(self, pending: Iterable[Pending[Any]]) -> None:
        if not all(isinstance(it, Pending) and it._flow is self for it in pending):
            raise self.run.refuse("the handler waits for something that is no Pending of this run;"
                                  " use start(), child(), timer() or next_signal() in each run")

    def block(self, call: Callable[..., Coroutine[Any, Any, T]], *args: Any) -> T:
        """Makes a call that may wait for a plain handler."""
        with self.call():
            return _finish(call(*args))

    def _is_own_caller(self) -> bool:
        if (current := _current_try.get()) and current.step._flow is self:
            return False
        return threading.current_thread() is self._thread or self.is_handler()

    def wants_fingerprint(self, is_exact: bool) -> bool:
        """Release 0.4 had no fingerprints. It had no exact calls and no branches either, so these always get one."""
        return (self.rules.numbers_repeated_names and self.run.has(_Feature.FINGERPRINTS)
                and (is_exact or self.has_branches or not self.run.acts_as_0_4))

    def next_sleep(self, span: Seconds) -> str:
        self.names.pauses += 1
        return self.names.next(_EntryKind.SLEEP, effect=_millis(span))

    async def sleep(self, span: Seconds) -> None:
        timer = self.next_sleep(span)
        is_late = self._is_late(timer)
        (await self.get(self.start_timer(timer, span))).get()
        self._check_place(timer, is_late)

    async def comes_in_time(self, pending: _Signal, span: Seconds) -> bool:
        """Waits for a signal, and returns False if the time is over first."""
        timer = self.names.next(_EntryKind.TIMER, pending._name)
        first = self.names.next(_EntryKind.FIRST, pending._name)
        is_late = self._is_late(timer)
        both: list[Pending[Any]] = [pending, self.start_timer(timer, span)]
        if is_late and timer in self.history and first not in self.history:
            # The decision would cross the border, and a wrong version stores nothing.
            self.history.meet_wait(_entries_of(both))
            self._check_place(timer, True)
        if await self.first(first, both) is pending:
            return True
        self._check_place(timer, is_late)
        return False

    def _is_late(self, timer: str) -> bool:
        """Knows no place among branches, which may start their timers and children in any order within a turn."""
        return not self.has_branches and self.history.is_late_timer(timer, bool(self.signals.marks))

    def _check_place(self, timer: str, is_late: bool) -> None:
        """Stops the run if a timer without a name has taken the place of one that the code has lost."""
        if is_late and self.history.is_at_end():
            raise self.run.wrong_version(
                f"the handler asks for '{timer}' at a later point than an earlier run did; keep each sleep"
                " and time-out for older tasks (task.version tells them apart), and retry this task")

    def start_timer(self, entry: str, span: Seconds) -> Pending[None]:
        if self._is_new(entry):
            self.history.start(entry, {"timerMillis": _millis(span)})
        return Pending(self, entry)

    def start_child(self, entry: str, task: Json, is_detached: bool, payload: bytes) -> None:
        kind = task["kind"]
        if self._is_new(entry):
            self.children.start(entry, task, is_detached, payload, self.is_handler())
        else:
            child, check, _ = self.history.text(_EntryKind.START.entry(entry)).split(" ")
            if check != kind:
                raise self.run.wrong_version(
                    f"the handler asks for a task of kind '{kind}' as '{entry}', but an earlier run"
                    f" has started task '{child}' there, with the kind '{check}'; {_OLD_WAY}")

    async def child_id(self, name: str) -> str:
        name = self.names.latest_use(_EntryKind.CHILD, name)
        child = _EntryKind.CHILD.entry(f"{name}")
        start = _EntryKind.START.entry(child)
        if child not in self.names.used or start not in self.history:
            raise self.run.refuse(f"the handler asks for the id of child '{name}'; start that child first")
        if not self.history.text(start):
            await self.host.perform(self.history.flush())
            await self.host.perform(self.history.refresh())
        return self.history.text(start).partition(" ")[0]

    def _is_new(self, entry: str) -> bool:
        """Returns whether no earlier run has started a timer or a child, so that this run must."""
        start = _EntryKind.START.entry(entry)
        self.cancels.check_may_start()
        self.cancels.replay(start)
        self.history.meet(entry)
        self.history.meet_call(start)
        if start in self.history or entry in self.history:
            return False
        self.begin_new(start)
        return True

    def version(self, mark: str) -> bool:
        history = self.history
        if mark not in self._versions:
            self.cancels.replay(mark)
            history.meet_call(mark)
            if mark not in history and history.is_at_end():
                self.begin_new(mark)
                history.store(mark)
            self._versions[mark] = mark in history
        return self._versions[mark]

    async def reply(self, signal: str, data: bytes) -> None:
        entry = _EntryKind.REPLY.entry(signal)
        self.run.require(_Feature.NOTES, f"the handler replies to '{signal}'")
        if entry in self.names.used:
            raise self.run.refuse(f"the handler replies to '{signal}' twice; reply once to each request")
        self.cancels.replay(entry)
        self.history.meet(entry)
        is_new = entry not in self.history
        if is_new:
            self.begin_new(entry)
            self.history.add_state()  # the caller may read it right after the reply
            self.history.store(entry, data)
        self.names.used.add(entry)
        if is_new:
            await self.host.perform(self.history.flush())

    def emit(self, data: bytes) -> None:
        """Adds a chunk for the step whose work calls this. Thread-safe."""
        run, current = self.run, _current_try.get()
        if run.is_forked():
            raise RuntimeError("a forked process cannot emit; hand its chunks to the worker's process")
        if run.is_lost and self.is_spared():
            return
        if run.is_lost or run.has_returned or (run.end and not current):
            raise run.left()
        run.require(_Feature.NOTES, "the handler emits a chunk")
        if current and current.step._flow is self:
            with current.lock, self.sparing():
                if current.is_over:
                    raise RuntimeError(f"step '{current.step.name}' has ended; emit before its work returns")
                self.history.unsent.add_chunk(current.step.name, data)
        elif self._is_own_caller() or not self.steps.running:
            self.history.unsent.add_chunk("", data)
        else:
            raise run.refuse("a thread emits while steps work, and its step is unknown; let the step start"
                             " that thread's function with contextvars.copy_context().run")

    def is_spared(self) -> bool:
        """Returns whether the caller is the work of a step that the loss of the run must not abort."""
        current = _current_try.get()
        return bool(current and current.step.may_end_late and current.step.is_at_most_once and not current.is_over)

    @contextlib.contextmanager
    def sparing(self) -> Iterator[None]:
        """Lets such work go on after a refused report."""
        try:
            yield
        except _Left:
            if not (self.run.is_lost and self.is_spared()):
                raise

    def own_try(self) -> _Try:
        """Returns the try whose work uses its checkpoint."""
        current = _current_try.get()
        if not (current and current.step._flow is self):
            raise self.run.refuse("the handler uses a checkpoint outside a step; use it in the step's work, and start a"
                                  " thread of that work with contextvars.copy_context().run")
        return current

    def save_checkpoint(self, value: Any) -> None:
        """Adds the checkpoint of the step whose work calls this. Thread-safe."""
        run, current = self.run, self.own_try()
        if run.is_forked():
            raise RuntimeError("a forked process cannot save a checkpoint; hand it to the worker's process")
        if run.is_lost and self.is_spared():
            return
        if run.is_lost or run.has_returned:
            raise _Left()
        with current.lock, self.sparing():
            if current.is_over:
                raise RuntimeError(f"step '{current.step.name}' has ended; save its checkpoint before its work returns")
            self.checkpoints.save(current.step.name, value)

    async def prepare_continuation(self) -> None:
        """Returns when the task may start afresh. A cancelled task may not."""
        self.cancels.replay(_EntryKind.CONTINUE_AS_NEW.entry())
        (await self._await_started()).get()
        self.begin_new(_EntryKind.CONTINUE_AS_NEW.entry())
        if self.history.is_cleanup:
            raise self.cancels.cancel()

    async def await_end(self) -> _Outcome:
        """Waits for the started steps of a handler that has returned."""
        self.has_result = True
        self.run.check_goes_on()
        if self.knows_attempt:
            self.history.open_steps.clear()
        return await self._await_started()

    async def drain(self) -> None:
        """Records the ends of the steps of an attempt that has failed in any way, so that a retry finds them."""
        run = self.run
        while self.may_drain and self.steps.needs_drain() and not (run.is_lost or run.is_forked()):
            with contextlib.suppress(_Left):  # the trouble of one step must not abandon the others
                await self.host.await_work(None)

    async def _await_started(self) -> _Outcome:
        shield = int(self.cancels.is_sticking())  # after a sticky cancel, these are steps of the clean-up
        self.cancels.shields += shield
        try:
            for step in self.steps.all:
                if step.is_wanted and not step.is_seen and (end := await self._await_success(step)).error is not None:
                    return end
            return _Outcome(None)
        finally:
            self.cancels.shields -= shield

    # -- the border between the replay and new work

    def begin_new(self, call: str) -> None:
        self.values.choices.bar_old_workers()
        self.check_replayed(call)
        self.history.wait_ahead.clear()
        self.cancels.deliver(call)

    def check_replayed(self, call: str | None) -> None:
        """Stops the run unless it has met the whole history. Then stores what it has seen. call: None at the end"""
        if not self.history.is_replayed():
            what = "has ended" if call is None else f"asks for '{_EntryKind.START.subject(call)}'"
            raise self.run.wrong_version(self.history.left_out(what))
        self.names.store_note()
        self.history.add_tags()
        self.values.choices.store_rest()
        self.failures.store()
        self.steps.store_unseen_failures()
        self.signals.store_marks()

    # -- outcomes

    def _failure_of(self, pending: Pending[Any]) -> Exception | None:
        self.cancels.known.add(pending)
        self.names.note_outcome(pending._entry())
        return self.failures.catch(pending)

    def _raise_failure(self, pending: Pending[Any]) -> None:
        if (error := self._failure_of(pending)) is None:
            return
        if isinstance(error, WrongVersion):
            self.unhandled = error
        raise error

    async def _result_of(self, pending: Pending[Any]) -> _Outcome:
        stored = self.history.entries[pending._entry()].value
        if _reference_in(stored):
            return await self.host.perform(self.run.aside(_outcome_of, pending._read, stored))
        return _outcome_of(pending._read, stored)

    async def _await_success(self, pending: Pending[Any]) -> _Outcome:
        self.cancels.check_may_await(pending)
        await self.host.wait(_Wait(pending._entry(), [pending], self.cancels.shields))
        self.unhandled = None
        if (position := self.turns.position_of(pending)) is not None:
            self.history.reach(position)
        pending._take()
        return _outcome_of(self._raise_failure, pending)

    async def get(self, pending: Pending[Any]) -> _Outcome:
        failure = await self._await_success(pending)
        return await self._result_of(pending) if failure.error is None else failure

    async def _await_all(self, call: str, awaited: list[Pending[Any]]) -> None:
        for pending in awaited:
            self.cancels.check_may_await(pending)
        for pending in awaited:
            pending._take()
            if isinstance(pending, _Step):
                self.steps.want(pending)
        if awaited:
            await self.host.wait(_Wait(call, awaited, self.cancels.shields, needs_all=True))
            self.unhandled = None
        for pending in awaited:
            self._failure_of(pending)

    async def outcomes(self, call: str, awaited: list[Pending[Any]]) -> list[_Outcome]:
        await self._await_all(call, awaited)
        failures = [_outcome_of(self._raise_failure, it) for it in awaited]
        return [await self._result_of(it) if failure.error is None else failure
                for it, failure in zip(awaited, failures)]

    async def get_all(self, call: str, awaited: list[Pending[Any]]) -> _Outcome:
        await self._await_all(call, awaited)
        for pending in awaited:
            if (failure := _outcome_of(self._raise_failure, pending)).error is not None:
                return failure
        return _Outcome([(await self._result_of(it)).get() for it in awaited])

    async def first(self, entry: str, awaited: list[Pending[Any]]) -> Pending[Any]:
        self.cancels.check_may_start()
        if entry in self.history:
            await self.host.wait(_Wait(entry, awaited, self.cancels.shields))
            self.history.meet_call(entry)
        else:
            await self._decide(entry, awaited)
        stored = self.history.text(entry)
        winner = next((it for it in awaited if it._entry() == stored), None)
        if winner is None:
            raise self.run.wrong_version(f"in an earlier run, '{stored}' came first at '{entry}',"
                                         f" where the handler no longer waits for it; {_OLD_WAY}")
        winner._take()
        for step in awaited:
            if isinstance(step, _Step):
                if step.is_given_up:
                    self.steps.want(step)  # as the run did that has waited here
                step.is_wanted = step is winner
        self.cancels.known.add(winner)
        self.names.note_outcome(stored)
        return winner

    async def _decide(self, entry: str, awaited: list[Pending[Any]]) -> None:
        await self.host.wait(_Wait(entry, awaited, self.cancels.shields))
        self.unhandled = None
        position, index = self.turns.earliest(awaited) or (-1, 0)
        self.history.reach(position)
        winner = awaited[index]._entry()
        self.history.store(entry, winner.encode())
        signals = [it._entry() for it in awaited if isinstance(it, _Signal)]
        if _kind_of(winner).is_timer and signals:
            self.timed_out = _WaitNote(awaited=[winner, *signals], lapsed=entry)
