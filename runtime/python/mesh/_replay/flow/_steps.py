"""Runs and retries steps."""

from __future__ import annotations

import asyncio
import contextvars
import functools
import itertools
import json
import queue
import threading
from typing import Any, Callable

from ..._codec._additions import _changes_value, _split_additions
from ..._core._errors import Cancelled, PermanentFailure, RetryAfter, WrongVersion, _describe, _Left
from ..._core._modes import _finish
from ..._core._values import _millis
from ..._core._waiting import _outcome_of
from ..._http._transport import OutcomeUnknown
from ..._stored._entries import _EntryKind, _idempotency_key
from ..._stored._entry_values import _Announcement
from ..._stored._failures import _thaw
from ..._stored._library_objects import _read_http_bodies
from ..history._history import _Entry, _History
from ..history._rules import _HandlerRules
from ..history._stacks import _Stacks
from ..host._run import _Run
from ._graces import _Graces
from ._lost import _LostTries
from ._pending import Pending, _Effect
from ._tries import _current_try, _Failure, _GivenUp, _Step, _Try
from ._try_note import _TryNote


class _Steps:
    """Runs and retries the steps of one run. Other threads only do work, and hand in its results."""

    MAX_PARALLEL = 32

    def __init__(self, run: _Run, history: _History, rules: _HandlerRules) -> None:
        self.run = run
        self.history = history
        self.stacks = _Stacks(history)
        self.all: list[_Step] = []
        self.effects: list[_Effect[Any]] = []  # the steps, and in an exact kind the owned children, in their order
        self.lost = _LostTries(history)
        self.try_note = _TryNote(run, rules)
        self.blocking: _Step | None = None  # works on the handler's thread, in a wait that a cancel ends
        self.running: dict[_Step, None] = {}
        self.goes_ahead = False  # whether the only running step is repeatable, and needs no commit before its work
        self.paused: dict[_Step, None] = {}  # until the timer of a retry is over
        self.on_end: Callable[[], None] | None = None  # is called on any thread when a try has ended
        self.rules = rules
        self.has_listeners: Callable[[], object] = bool
        self._graces = _Graces(rules.undo_grace_millis)
        self._on_loop: dict[_Step, asyncio.Task[None]] = {}
        self._begun: set[_Step] = set()  # the running steps whose end is sure to come
        self._abandoned: set[_Step] = set()  # whose work on the loop is cancelled
        self._ending = threading.Lock()  # gives results the same order here and in the mesh
        self._queued: dict[_Step, None] = {}
        self._failed: list[_Step] = []  # whose failure is in no entry
        self._done: queue.SimpleQueue[tuple[_Step, bytes | BaseException] | None] = queue.SimpleQueue()
        if run.mode.is_exact:
            run.on_stopping, run.cancels_once = self._wake_for_cancel, True

    def _wake_for_cancel(self) -> None:
        if step := self.blocking:
            self._graces.stop(step)
        self._done.put(None)
        if on_end := self.on_end:
            on_end()

    def add(self, step: _Step) -> None:
        history = self.history
        self.all.append(step)
        self.effects.append(step)
        if not history.first_fresh:  # no earlier run has left anything to meet
            self._queued[step] = None
            return
        history.meet(step.name)
        while (start := _EntryKind.START.entry(step.retry_timer(1))) in history:
            step.retried += 1
            step.forgiven += history.position(start) < history.position(_EntryKind.RETRIED.entry())
            history.meet(step.retry_timer())
        while step.unseen_entry(1) in history:
            step.unseen += 1
            step.dropped += not history.entries[step.unseen_entry()].value
            history.meet(step.unseen_entry())
        if self.run.mode.is_exact:
            self.lost.meet(step)
        self._restore(step)

    def _restore(self, step: _Step) -> None:
        """Gives a step the failure that the history has for it, or else lets it wait for its start."""
        if supplied := self.supplied_failure(step):
            step.failure = supplied
        elif step.unseen and (unseen := self._unseen_failure(step)):
            error, position = self.thaw(step.name, unseen.value), unseen.position
            if step.is_at_most_once and isinstance(error, OutcomeUnknown):  # that entry dates from the step's start
                position = max(position, self.history.first_fresh)
            step.failure = _Failure(position, error, unseen.value)
        self._enqueue(step)

    def supplied_failure(self, effect: _Effect[Any]) -> _Failure | None:
        if not (message := self.history.text(entry := _EntryKind.SUPPLIED.entry(effect._name))):
            return None
        frozen = effect._flow.values.freeze(PermanentFailure(message), f"the failure of '{effect._name}'")
        return _Failure(self.history.position(entry), _thaw(frozen), frozen)

    def key_of(self, step: _Step) -> str:
        """Returns the idempotency key of a step; empty below feature level 4."""
        announced, seed = self.history.text(_EntryKind.ANNOUNCED.entry(step.name)), self.run.claimed.get("seed")
        return _Announcement.parse(announced).key if announced or not seed else _idempotency_key(seed, step.name)

    def thaw(self, name: str, frozen: bytes) -> Exception:
        try:
            return _thaw(frozen)
        except Exception as error:
            raise self.run.wrong_version(
                f"an earlier run has got a {json.loads(frozen).get('type')} from '{name}', which this"
                f" code cannot create again ({_describe(error):.300}); keep that class, import its module"
                " at the start, and retry this task") from None

    def working(self) -> list[str]:
        return [it.name for it in self.running]

    def begun(self) -> list[str]:
        """Leaves out the steps that a failed report has kept from beginning, as their calls may follow a lost child."""
        return [it.name for it in self.running if it in self._begun]

    def is_settled(self, step: _Step) -> bool:
        return step.name in self.history or _EntryKind.FAILED.entry(step.name) in self.history

    def is_open(self, effect: _Effect[Any]) -> bool:
        """Returns whether a call has no outcome of any sort."""
        history, name = self.history, effect._name
        return not (name in history or _EntryKind.FAILED.entry(name) in history
                    or (effect.failure if isinstance(effect, _Step) else history.text(_EntryKind.ENDED.entry(name))))

    def must_finish(self, step: _Step) -> bool:
        return step.is_shielded and not step.is_given_up and self.is_open(step)

    def is_unknown(self, effect: _Effect[Any]) -> bool:
        """Returns whether a child was terminated, or nobody knows the outcome of a step that starts at most once."""
        history, name = self.history, effect._name
        if not isinstance(effect, _Step):
            return _EntryKind.UNKNOWN.entry(name) in history
        if effect.is_at_most_once and (failed := history.entries.get(_EntryKind.FAILED.entry(name))):
            return isinstance(self.thaw(name, failed.value), OutcomeUnknown)
        return effect.is_at_most_once and isinstance(effect.failure and effect.failure.error, OutcomeUnknown)

    def get_stuck(self, why: str, error: BaseException | None = None) -> _Left:
        """Fails the task for good and without an ending. Returns what to raise."""
        self.run.thrown = error
        self.drop_unseen_failures(lambda failure: False)
        return self.run.fail_for_good(why)

    def _unseen_failure(self, step: _Step) -> _Entry | None:
        entry = self.history.entries.get(step.unseen_entry())
        forgiven_up_to = -1 if step.is_at_most_once else self.history.position(_EntryKind.RETRIED.entry())
        holds = entry and entry.value and entry.position > forgiven_up_to
        return entry if holds and not self.is_settled(step) else None

    def _store_unseen(self, step: _Step, frozen: bytes) -> None:
        step.unseen += 1
        self.history.store(step.unseen_entry(), frozen, step.failure.took_millis if frozen and step.failure else 0)

    def store_unseen_failures(self, with_seen: bool = False) -> None:
        """Stores the failures that the handler has not got, so that no wait lets their steps run again."""
        for step in self._failed:
            if (with_seen or not step.is_seen) and step.failure and not isinstance(step.failure.error, Cancelled):
                self._store_unseen(step, step.failure.frozen)
        self._failed.clear()

    def drop_unseen_failures(self, stays: Callable[[Exception], bool]) -> None:
        """Lets the next attempt run each step again whose failure the handler has not acted on.

        stays: says which permanent failures hold until a manual retry
        """
        for step in self.all:
            failure, kept = step.failure, b""
            if failure and step.has_permanent_failure() and not self.is_settled(step):
                kept = failure.frozen if stays(failure.error) else b""
            counts_try = failure and step.knows_try_number and not (kept or self.is_settled(step))
            if not step.is_at_most_once and (counts_try or bool(kept) != bool(self._unseen_failure(step))):
                self._store_unseen(step, kept)

    def keep_final_failures(self, but: list[_Step]) -> None:
        for step in self.all:
            if step.failure and step.has_permanent_failure() and not (
                    step in but or self.is_settled(step) or self._unseen_failure(step)):
                self._store_unseen(step, step.failure.frozen)

    def want(self, step: _Step) -> None:
        step.is_wanted, step.is_given_up = True, False
        if step not in self._queued:
            self._enqueue(step)

    def _enqueue(self, step: _Step) -> None:
        if not (step.is_given_up or step in self.running or step in self.paused or step.failure
                or self.is_settled(step)):
            is_due = step.retried == 0 or step.retry_timer() in self.history
            (self._queued if is_due else self.paused)[step] = None

    def give_up(self, step: _Step) -> None:
        """Keeps a step from starting, and from being retried."""
        step.is_wanted, step.is_given_up = False, True
        self._queued.pop(step, None)
        self.paused.pop(step, None)

    def abandon(self, step: _Step, has_grace: bool = False) -> None:
        """Gives a step up, and cancels its work on the event loop."""
        self.give_up(step)
        if step.is_at_most_once and self.run.mode.is_exact:  # a cancel would leave its outcome unknown
            return
        if step in self._on_loop and has_grace and self._graces.covers(step):
            self._graces.stop(step)
        elif step in self._on_loop and self.run.cancel_work(self._on_loop[step]):
            self._abandoned.add(step)

    def cancel(self, step: _Step) -> None:
        self.give_up(step)
        step.is_cancelled = True
        if step in self.running:
            step.interrupt()
        elif self.is_open(step):
            self._fail(step, step.stopped())

    def interrupt(self) -> None:
        self.goes_ahead = False
        for step in self.running:
            if step not in self._abandoned:
                self._graces.stop(step)
            else:
                step.interrupt()

    def stop_unfinished(self, position: int, spares_shielded: bool = False) -> None:
        """Lets each step without an outcome fail with the cancel, after a settling."""
        for step in self.all:
            if self.is_open(step) and not (step in self.running or step.ignores_cancel or (
                    spares_shielded and step.is_shielded and not step.is_given_up)):
                self.give_up(step)
                step.is_stopped = True
                step.failure = _Failure(position, Cancelled(f"step '{step.name}' was stopped"), b"")

    def give_up_all(self, position: int) -> None:
        """Stops the steps without an outcome for an unwind(), after which the task needs no earlier call."""
        self.stop_unfinished(position)
        for effect in self.effects:
            effect.is_wanted = False

    def put_back(self, step: _Step) -> None:
        """Keeps a step that was taken from beginning."""
        self._record(step, _GivenUp())

    def is_idle(self) -> bool:
        return not (self.running or self._queued)

    def are_all_steps(self, awaited: list[Pending[Any]]) -> bool:
        """Returns whether a list has only steps, and each one that works, is due or is paused."""
        unfinished = {*self.running, *self._queued, *self.paused}
        return all(isinstance(it, _Step) for it in awaited) and unfinished.issubset(awaited)

    def has_ends(self) -> bool:
        return not self._done.empty()

    def has_due(self, may_start: Callable[[_Step], bool]) -> bool:
        for step in [it for it in self.paused if it.retry_timer() in self.history] if self.paused else ():
            del self.paused[step]
            self._enqueue(step)
        return any(map(may_start, self._queued))

    def take_due(self, may_start: Callable[[_Step], bool]) -> list[_Step]:
        if not self.has_due(may_start):
            return []
        due = list(itertools.islice(filter(may_start, self._queued), self.MAX_PARALLEL - len(self.running)))
        for step in due:
            del self._queued[step]
            self.running[step] = None
        return due

    def announce(self, due: list[_Step]) -> None:
        for step in due:
            entry = _EntryKind.ANNOUNCED.entry(step.name)
            if (step.undo or step.is_at_most_once) and entry not in self.history:
                announcement = _Announcement(self.key_of(step), bool(step.undo), step.is_at_most_once)
                self.history.store(entry, announcement.encode())

    def mark_starts(self, due: list[_Step]) -> None:
        for step in due:
            if step.is_at_most_once:  # a later run finds this, unless the real outcome follows
                unknown = OutcomeUnknown(f"step '{step.name}' has begun, but its outcome is unknown; check whether it"
                                         " has had its effect")
                self._store_unseen(step, step._flow.values.freeze(unknown, f"the failure of step '{step.name}'"))

    def start(self, due: list[_Step], is_all_awaited: bool) -> None:
        """Starts steps that are confirmed. The only one that anything waits for works on this thread."""
        self.run.has_run_step = True
        self.run.check_goes_on()
        if len(self.running) == 1 and not self.paused and is_all_awaited:
            self._attempt(due[0])
            self._begun.add(due[0])
            return
        for step in due:
            try:
                if step.is_async and step.may_use_loop:
                    self._attempt_on_loop(_Try(step))
                else:
                    self.run.spawn(functools.partial(contextvars.copy_context().run, self._attempt, step))
            except RuntimeError as error:  # no failure of the step, so the handler must not catch it
                raise self.run.leave({"error": f"step '{step.name}' has no thread: {error}"}) from None
            self._begun.add(step)

    def _attempt(self, step: _Step) -> None:
        current = _Try(step)
        try:
            result = current.call()
            if current.rest:
                self.run.go_on_loop(functools.partial(self._attempt_on_loop, current))
            else:
                data = self._write(step, result)
                self._hand_in(current, data, self.run.upload(step.subject(), data, step.may_end_late))
                if step.may_end_late:
                    _finish(self.history.unsent.late.send_if_lost())
        except BaseException as error:
            if self.run.mode.is_exact:
                _read_http_bodies(error)
            self._end_failed(current, error)

    def _attempt_on_loop(self, current: _Try) -> None:
        """Starts async work on the caller's event loop. A time-out ends the try at once, and cancels the work."""
        async def attempt() -> None:
            try:
                with current.timed(time_out):
                    result = await current.call_on_loop()
                if not current.has_timed_out:
                    data = self._write(step, result)
                    self._hand_in(current, data, await self.run.upload_aside(step.subject(), data, step.may_end_late))
                    await self.history.unsent.late.send_if_lost()
            except BaseException as error:  # a SystemExit would stop the loop
                if not current.has_timed_out:
                    self._end_failed(current, error)

        def time_out() -> None:
            self._end_failed(current, current.time_out())
            self.run.cancel_work(task)

        def end_unbegun() -> None:
            if not current.has_timed_out:
                cancel = asyncio.CancelledError()
                self._end(step, _outcome_of(current.close_interceptors, cancel).error or cancel)

        step = current.step
        context = current.rest[1] if current.rest else (step.context or contextvars.copy_context()).copy()
        context.run(_current_try.set, current)
        task = self._on_loop[step] = context.run(self.run.spawn_on_loop, attempt(), not step.is_shielded, end_unbegun)
        step.note_async_work(task)

    def _write(self, step: _Step, result: Any) -> bytes:
        try:
            data = step.write(result)
            if self.rules.is_job:  # no fix could replace a stored result that the task then refuses
                step._flow.values.checked(step._convert(data), self.rules.result_place)
            return data
        except PermanentFailure as error:  # no failure of the work, so the handler must not catch it
            raise self.run.refuse(str(error)) from None

    def _hand_in(self, current: _Try, data: bytes, stored: bytes) -> None:
        step = current.step
        if step.is_interrupted:  # the work has caught its cancel, and may have left a thread behind
            self.lost.follow(current)
        step.fresh = data
        tags = _split_additions(data)[1]
        needs_additions = (bool(tags) and step._hint is not bytes and self.history.admits_workers_of_0_4()
                           and _changes_value(tags))
        unsent = self.history.unsent
        with self._ending:
            if step.may_end_late:
                unsent.late.add(step.name, stored, needs_additions)
            if step.is_repeatable:
                unsent.add_repeatable_result(step.name, stored, self._took(step))
            else:
                unsent.add_result(step.name, stored, step.has_async_handler, needs_additions, self._took(step))
            self._end(step, stored)

    def _took(self, step: _Step) -> int:
        """Returns the milliseconds of the try that ends now; 0 unless the run times its steps."""
        return int(1000 * (self.run.clock() - step.began_at)) if self.run.mode.is_exact else 0

    def _end_failed(self, current: _Try, error: BaseException) -> None:
        self.lost.follow(current)
        self._end(current.step, error)

    def _end(self, step: _Step, outcome: bytes | BaseException) -> None:
        if not isinstance(outcome, bytes):
            step.took_millis = self._took(step)
        self._graces.end(step)
        self._done.put((step, outcome))
        if on_end := self.on_end:
            on_end()

    async def await_work(self, poll: float | None) -> None:
        """Records the ends of steps. With `poll`, blocks only so long, and reads events first."""
        if self._done.empty() and not (self.run.end or self.goes_ahead):
            await self.history.flush()
        try:
            end = self._done.get(timeout=poll)
        except queue.Empty:
            end = None
        count = await self.read_before_ends(poll)
        if end:
            self._record(*end)
        self.record_ends(count)

    async def read_before_ends(self, poll: float | None) -> int | None:
        """Reads the events that come before the ends of steps. Returns for how many ends; None for all."""
        count = None
        if self.has_listeners() and not self.run.end:
            while count != self._done.qsize():  # a read that has begun before an end may lack a signal
                count = self._done.qsize()
                await self.history.refresh()
        elif poll:
            await self.history.refresh()
        return count

    def record_ends(self, count: int | None = None) -> None:
        for _ in range(self._done.qsize() if count is None else count):
            if end := self._done.get():
                self._record(*end)

    def needs_drain(self) -> bool:
        """Returns whether a step works whose end a retry of the task should find."""
        return any(it.is_wanted or it.is_drained for it in self._begun)

    def _record(self, step: _Step, outcome: bytes | BaseException) -> None:
        del self.running[step]
        self.goes_ahead = False
        self._begun.discard(step)
        self._on_loop.pop(step, None)
        is_abandoned = step in self._abandoned
        self._abandoned.discard(step)
        self._graces.end(step)
        is_interrupted = step.is_interrupted or step.has_grace
        step.is_interrupted, step.has_grace, step.async_work = False, False, None
        if isinstance(outcome, _GivenUp) and step.is_at_most_once and self.run.mode.is_exact:
            outcome = Cancelled(f"step '{step.name}' was stopped before it began")
        history, used = self.history, step.retried - step.forgiven
        is_cancelled = step.is_cancelled and not step.is_at_most_once
        self.try_note.note_end(step, outcome, is_cancelled or is_interrupted)
        if isinstance(outcome, bytes):
            history.entries.setdefault(step.name, _Entry(next(history.positions), outcome))
        elif is_cancelled:
            self._fail(step, step.stopped())
        elif is_interrupted or isinstance(outcome, asyncio.CancelledError if is_abandoned else _GivenUp):
            self._restore(step)
        elif not isinstance(outcome, Exception):  # a process that shuts down raises the same, so no undo may follow
            raise self.run.leave({"error": f"{_describe(outcome)} (this has ended the run in step '{step.name}'; stop"
                                           " the worker before its loop, or let the work raise an Exception)"})
        elif used < step.retries and not (isinstance(outcome, (PermanentFailure, WrongVersion))
                                          or step.never_retries(outcome)):
            pause = min(step.backoff[0] * 2 ** min(used, 31), step.backoff[1])
            pause = outcome.seconds if isinstance(outcome, RetryAfter) else pause
            note = ascii(f"{step.name}: {_describe(outcome)}")[1:-1][:200]
            self.stacks.log(f"step '{step.name}' of task '{self.run.id}' is retried", outcome, step.name)
            self.stacks.show(outcome)
            step.retried += 1
            history.start(step.retry_timer(), {"timerMillis": _millis(pause), "note": note})
            self._enqueue(step)
        else:
            self._fail(step, outcome)

    def _fail(self, step: _Step, error: Exception) -> None:
        """The first run gets a copy, too, so that it cannot act on more than later runs see."""
        frozen = step._flow.values.freeze(error, f"the failure of step '{step.name}'")
        self.stacks.keep_frames(error, copy := _thaw(frozen))
        if not self.run.mode.is_exact:
            self.stacks.reveal_frames(copy)
        step.is_final = step.is_final or step.never_retries(error)  # the copy may lack that class
        step.failure = _Failure(next(self.history.positions), copy, frozen, step.took_millis)
        if step.is_at_most_once and step.unseen:
            self._store_unseen(step, frozen)
        else:
            self._failed.append(step)
