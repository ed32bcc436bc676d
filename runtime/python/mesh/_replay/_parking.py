"""Lets a run outlast its waits. See "Cached histories" in docs/internals/histories.md."""

from __future__ import annotations

from typing import Callable

from .._codec._losses import _log_once
from .._core._errors import MeshError
from .._core._values import Json
from .._stored._entries import _EntryKind
from .._stored._entry_values import _CacheNote
from .calls._endings import _Endings
from .history._history import _History
from .host._cache import _CachedClaim
from .host._kept import _Home, _Stay
from .host._run import _storing


def _cache_history(home: _Home, history: _History, is_parked: bool = False) -> Json:
    """Caches what a run has read, and returns the request that tells the mesh. Call it before the report leaves."""
    home.cache.put(history.run.id, history.run.token, history.read)
    return _storing(_EntryKind.CACHED.entry(), _CacheNote(len(history.read.all), is_parked).encode()).body


class _Parking:
    """Sends the report of a wait, and then parks the run inside that wait until a claim resumes it.

    A parked run has its end, so each call raises as after any wait. Such a call, by a branch that something outside
    the task has woken, evicts the run.

    on_resume: does what else a run does at its start
    """

    LONGEST_STAY = 600  # seconds
    MIN_UNDOING = 16  # the bound for the runs that undo many calls, also without keep_alive

    def __init__(self, endings: _Endings, home: _Home, bound: int, on_resume: Callable[[], None]) -> None:
        self.has_reported = False  # whether the end of the run has left already
        self._endings = endings
        self._flow = endings.flow
        self._run = endings.flow.run
        self._home = home
        self._bound = bound
        self._on_resume = on_resume
        self._stay: _Stay | None = None
        self._is_disturbed = False
        self._refused: tuple[Json, MeshError] | None = None

    async def outlast(self, end: Json) -> None:
        """Returns when a claim has resumed the run. Raises _Left if the run is not kept, or is evicted."""
        run, history = self._run, self._flow.history
        left = run.leave(end)
        bound = max(self._bound, self.MIN_UNDOING) if run.undoes_many else self._bound
        if run.end is not end or not (bound and self._may_park()):
            raise left
        run.on_late_call = self._disturb
        await self._prepare_report(end)
        self._stay = stay = _Stay(run, len(history.read.all))
        if run.is_lost or self._is_disturbed or not self._home.kept.park(stay, bound):
            raise left
        self.has_reported = run.is_parked = True
        try:
            requests = self._endings.with_try_note(history.unsent.take_rest(end), end)
            if await self._report(stay, {**end, "steps": requests}):
                await stay.bell.wait(self.LONGEST_STAY)
        except BaseException:  # the event loop shuts down
            self._is_disturbed = True
            raise
        finally:
            self._home.kept.evict(stay)
            if stay.is_resumed and self._is_disturbed:
                run.is_lost = True  # gives the new claim back
        if not stay.is_resumed or run.is_lost:
            raise left
        await self._resume()

    def _may_park(self) -> bool:
        flow = self._flow
        if flow.history.unsent.has_chunks_outside_steps:
            warn = _log_once if self._run.mode.is_exact else flow.values.warn
            if self._bound and not self._home.min_kept:
                warn("the handler emits outside steps, so its runs are not kept alive; emit inside a step")
            return False
        run, home = self._run, self._home
        return not run.is_forked() and flow.host.may_park() and home.stays_known(run) and home.may_park(run)

    def _disturb(self) -> None:
        self._is_disturbed = True
        if self._stay:
            self._home.kept.evict(self._stay)

    async def _prepare_report(self, end: Json) -> None:
        history, unsent = self._flow.history, self._flow.history.unsent
        await self._endings.before_report(end)
        history.add_tags()
        history.add_state()
        await unsent.close()
        await unsent.make_room_for(end)

    async def _report(self, stay: _Stay, report: Json) -> bool:
        """Returns whether the mesh has confirmed the report. The next claim may come before that answer."""
        home, run = self._home, self._run
        try:
            note = _cache_history(home, self._flow.history, is_parked=True)
            await run.report_end({**report, "steps": [*report["steps"], note]})
        except MeshError as error:
            self._refused = report, error
            return False
        except BaseException:
            run.is_lost = True
            raise
        home.kept.unless_resumed(stay, home.vacate)
        return True

    async def _resume(self) -> None:
        flow, run = self._flow, self._run
        self.has_reported, self._stay, self._refused = False, None, None
        run.end = run.on_late_call = None
        self._home.cache.take(run.id)
        flow.resume()
        await flow.history.read_changes(_CachedClaim.of(run.claimed))
        self._on_resume()

    def finish(self) -> Json | None:
        """Ends a run that has reported its wait, and is unwound. Returns the report if that is invalid."""
        if not self._refused or (self._stay and self._stay.is_resumed):
            return None
        report, error = self._refused
        if error.status not in (400, 413):
            raise error
        return report  # the worker then fails the task with the mesh's reason
