"""Runs the tasks that are due, one at a time, and skips the time between them."""

from __future__ import annotations

import contextvars
import math
import threading
from typing import Callable, Container, Iterator

from .._core._blocks import _block
from .._core._errors import MeshError
from .._core._values import Json, Seconds, _seconds
from .._replay.host._run import _Run
from ._fixes import _FixLedger
from ._ledger import _conflict
from ._record import _Record, _unmodelled
from ._replays import _Replays

_MAX_WORK = 400_000  # for one wait, in replayed entries
_WORK_OF_A_RUN = 20
_MAX_KEPT = 5  # each kept run lies on the stack
_run_limit = contextvars.ContextVar("run_limit", default=math.inf)  # in real seconds


class _Scheduler:
    """kinds: returns those that have a handler. execute: runs a claimed task, and returns its last report."""

    def __init__(self, ledger: _FixLedger, kinds: Callable[[], Container[str]], execute: Callable[[Json], Json | None],
                 replays_every_step: bool) -> None:
        self.fault: BaseException | None = None  # raised after the run, because a handler could catch it
        self.running: _Record | None = None
        self.run: _Run | None = None  # of that task; execute sets it
        self._ledger = ledger
        self._kinds = kinds
        self._execute = execute
        self._replays_every_step = replays_every_step
        self._replays: _Replays | None = None
        self._began_at = 0.0
        self._work = 0
        self._end = math.inf  # of the test's present wait
        self._is_over: Callable[[], object] = bool
        self._kept: list[_Record] = []
        self._defect: AssertionError | None = None  # raised when all kept runs have ended

    @_block
    def limit_runs(self, timeout: Seconds | None) -> Iterator[None]:
        """Gives each run at least a second, so that a short time-out leaves a test deterministic."""
        outer = _run_limit.set(math.inf if timeout is None else max(_seconds(timeout), 1))
        try:
            yield
        finally:
            _run_limit.reset(outer)

    def _watch(self, limit: float, ended: threading.Event) -> None:
        while not ended.wait(limit):  # after a stall, the run may not have begun at the first look
            self.give_up()

    def give_up(self) -> None:
        """Ends an exact run from another thread. Tests of other kinds may rely on runs that outlast a time-out."""
        if (run := self.run) and self.running and run.mode.is_exact:
            self.fault = AssertionError(
                f"task '{run.id}' still runs at the time-out of result(). The kit's clock stands still during a step,"
                " so no timer ends it; let the step call kit.run_for() and return, or wait longer")
            run.is_lost = True

    def run_until(self, task: _Record | None, is_over: Callable[[], object]) -> None:
        """Without a task, also returns when nothing can go on."""
        if self.running and not is_over():
            raise _unmodelled("a wait of a client while a handler runs")
        self._work = 0
        if not self.running:
            self._end, self._is_over = math.inf, is_over
        while not is_over():
            if not self._turn(math.inf):
                if task:
                    raise AssertionError(f"task '{task.id}' can never go on:\n" + "\n".join(self._explain(task)))
                return

    def run_for(self, millis: int) -> None:
        ledger, end, self._work = self._ledger, self._ledger.now + millis, 0
        if not self.running:
            self._end, self._is_over = end, bool
        while self._turn(end):
            pass
        ledger.skip_to(max(end, ledger.now))
        if (task := self.running) and task.token and 0 < task.policy().timeout_millis <= ledger.now - self._began_at:
            ledger.fail(task, f"the attempt has timed out after {task.policy().timeout_millis} ms")
        self.abort_lost_run()

    def abort_lost_run(self) -> None:
        if self.run and self.running and not self.running.token:
            self.run.is_lost = True
        elif self.run and self.running and self.running.stops_as:
            self.run.note_stopping()

    def _turn(self, end: float) -> bool:
        """Runs a task, or moves the clock no further than `end`. Returns False if it can do neither."""
        ledger = self._ledger
        if task := self._next_due():
            self._run(task)
        elif (time := ledger.next_time()) <= end and time < math.inf:
            ledger.skip_to(time)
            self._work = self._work if end == math.inf else 0
        else:
            return False
        return True

    def _next_due(self) -> _Record | None:
        kinds = () if self.running else self._kinds()
        return next((it for it in self._ledger.open if it.kind in kinds and not self._ledger.obstacle(it)), None)

    def _claim(self, task: _Record, is_replayed: bool = True) -> None:
        self._work += _WORK_OF_A_RUN + is_replayed * len(task.history)
        if self._work > _MAX_WORK:
            raise AssertionError(f"task '{task.id}' runs again and again; test an endless workflow with run_for()")
        self._ledger.claim(task)
        self.running, self._began_at = task, self._ledger.now

    def outlast(self, task: _Record, wait: Json, may_nest: Callable[[_Record], bool]) -> bool:
        """Takes the report of a wait, and runs other tasks inside that wait. Returns whether the task is claimed again.

        So a kept run needs no thread. It ends when the test goes on, or when a run below it on the stack is due.
        """
        if not (task.token and self._takes(task, task.token, wait["steps"], wait)):
            return False
        self._ledger.end_run(task, wait)
        run, self.running = self.run, None
        self._kept.append(task)
        try:
            while len(self._kept) <= _MAX_KEPT and not (
                    task.end or self._ledger.defective or self._defect or self._is_over()):
                if (due := self._next_due()) is task:
                    self._claim(task, is_replayed=not (run and run.undoes_many))
                    return True
                if due in self._kept or (due and not may_nest(due)) or not self._turn(self._end):
                    break
        except BaseException as error:
            self.fault = error
        finally:
            self.run, self.running = run, self._kept.pop()
        return False

    def _explain(self, task: _Record) -> Iterator[str]:
        if not task.end:
            why = self._ledger.obstacle(task) or f"a handler for the kind '{task.kind}'"
            yield f"  task '{task.id}' waits for {why}"
            for other in task.children + task.cleans_after:
                yield from ("  " + it for it in self._explain(other))

    def _run(self, task: _Record) -> None:
        self._claim(task)
        self._replays = replays = _Replays(task) if self._replays_every_step else None
        ended = threading.Event()
        if _run_limit.get() < threading.TIMEOUT_MAX:
            threading.Thread(target=self._watch, args=(_run_limit.get(), ended)).start()
        try:
            while task.token:
                if replays:
                    replays.begin()
                end = self._execute({**task.summary(), "token": task.token, "notes": True, "level": 5,
                                     "seed": task.seed, **task.attempts(), "steps": task.page()})
                if end and self.run and self._takes(task, self.run.token, end.get("steps", []), end):
                    self._ledger.end_run(task, end)
                if self.fault:
                    if not task.end:
                        self._ledger.fail(task, str(self.fault), is_permanent=True)
                    raise self.fault
        finally:
            ended.set()
            defective = self._ledger.defective
            self.running = self.fault = self._ledger.defective = None
        self._raise_defect(defective)

    def _raise_defect(self, task: _Record | None) -> None:
        if task:
            self._defect = AssertionError(f"task '{task.id}' waits for a fix: {task.error}")
            self._defect.__cause__ = self.run.thrown if self.run else None
        if self._defect and not self._kept:
            defect, self._defect = self._defect, None
            raise defect

    def report(self, task: _Record, body: Json) -> Json:
        if not self._takes(task, body["token"], body["steps"], None):
            raise _conflict("the run is over")
        return {"stopping": True} if task.stops_as else {}

    def holds(self, task: _Record, token: int) -> bool:
        return task.token == token and not self.fault and not (self._replays and self._replays.is_due)

    def _takes(self, task: _Record, token: int, requests: list[Json], end: Json | None) -> bool:
        """Stores a report, and returns whether its run still holds the task."""
        if self.holds(task, token):
            try:
                self._ledger.carry_out(task, self._replays.follow(requests, end) if self._replays else requests)
            except MeshError as error:
                self._ledger.refuse(task, str(error))
            except (AssertionError, NotImplementedError) as error:
                self.fault = error
        elif task is self.running:
            self._ledger.take_late_results(task, requests)
        return self.holds(task, token)
