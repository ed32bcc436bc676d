"""A run's copy of its history."""

from __future__ import annotations

import itertools
import re
from typing import TYPE_CHECKING, Any, Iterable, NamedTuple

from ._errors import MeshError
from ._outbox import _BY_HANDLER, _Outbox, _shows_steps
from ._pending import Pending, _Signal
from ._run import _Request, _request, _Run, _storing
from ._values import Json, _bytes_of

if TYPE_CHECKING:
    from ._steps import _Step

_OLD_WAY = "let older tasks take their old way (task.version tells them apart), and retry this task"
_OF_A_CALL = re.compile(r"(taken|first|version|reply|cancelled):|start:(?!retry:)")
_TIMERS = ("sleep:", "timer:", "retry:")


class _Entry(NamedTuple):
    position: int
    value: bytes


class _History:
    """A run's copy of its task's history, and how far the run has replayed it."""

    def __init__(self, run: _Run) -> None:
        self.run = run
        self.outbox = _Outbox(run)
        self.entries: dict[str, _Entry] = {}
        self.positions = itertools.count()
        self.unreplayed: dict[str, None] = {}  # what this run has yet to meet, oldest first
        self.open_steps: dict[str, None] = {}  # the same for the steps that an earlier run was in
        self.wait_ahead: set[str] = set()
        # The signals that an earlier run has taken at another point, with the position of the last mark.
        self._moved: dict[str, int] = {}
        self._late: dict[str, int] = {}  # the reached position at the last late timer, by the timer's prefix
        self.awaited: list[str] = []  # by the latest wait, unless the history shows a later call
        self.last_call = ""
        self.state: bytes | None = None
        self.tags: dict[str, str] = {}  # set by the handler, and not yet requested
        self._reached = -1
        self._read = 0

    def __contains__(self, name: str) -> bool:
        return name in self.entries

    def position(self, name: str) -> int:
        """Returns the position of an entry; -1 if there is none."""
        return self.entries[name].position if name in self.entries else -1

    def text(self, name: str) -> str:
        return self.entries[name].value.decode(errors="replace") if name in self.entries else ""

    # -- reading

    def load(self) -> None:
        self._read_on(self.run.claimed)
        for name in self.entries:
            if _BY_HANDLER.match(name) or name.startswith((*_TIMERS, "run:", "child:")):
                self.unreplayed[name] = None
        self.run.is_begun_stored = any(map(_shows_steps, self.entries))
        for word in self.text("note:").split():
            if word.startswith("start:"):
                self.open_steps[word.removeprefix("start:")] = None
            elif not word.startswith("first:"):
                self.wait_ahead.add(word)

    def refresh(self) -> None:
        """Reads the events that have happened during this run."""
        self._read_on({"moreSteps": True})

    def _read_on(self, page: Json) -> None:
        while True:
            for step in page.get("steps", ()):
                name = step["name"]
                if name not in self or name.startswith("ended:") or name == "retried:":
                    self.entries[name] = _Entry(next(self.positions), _bytes_of(step, "value"))
                elif name.startswith("start:"):
                    self.entries[name] = _Entry(self.position(name), _bytes_of(step, "value"))
                self._read += 1
            if not page.get("moreSteps"):
                return
            try:
                page = self.run.ask("GET", f"?token={self.run.token}&from={self._read}")
            except MeshError as error:
                raise self.run.refuse(str(error)) from error

    # -- replaying

    def is_replayed(self) -> bool:
        return not (self.unreplayed or self.open_steps or self._moved)

    def left_out(self, what: str) -> str:
        """Says that the handler does something although the history is not replayed."""
        if missing := next(iter(self.unreplayed or self.open_steps), "").removeprefix("start:"):
            return f"the handler {what}, but has left out '{missing}' of an earlier run; {_OLD_WAY}"
        return (f"the handler {what}, but takes the signal '{next(iter(self._moved))}' at another point than"
                f" an earlier run did; {_OLD_WAY}")

    def meet(self, name: str) -> None:
        """Notes that the handler has come across the entries of a step, a timer or a child."""
        for entry in (name, "start:" + name, "failed:" + name):
            self.unreplayed.pop(entry, None)
        self.open_steps.pop(name, None)

    def meet_call(self, name: str) -> None:
        self.meet(name)
        self.reach(self.position(name))
        self._moved = {signal: at for signal, at in self._moved.items()
                       if at >= self.position(name) or name.startswith((f"start:timer:{signal}:", f"first:{signal}:"))}

    def meet_mark(self, signal: str, mark: str) -> None:
        """Notes that the handler has taken a signal, whose mark the history may have."""
        oldest = next(iter(self.unreplayed), mark)
        # A failure is stored before the marks, and that of a predecessor needs no earlier call.
        is_ahead = self.position(oldest) < self.position(mark) and not oldest.startswith("failed:after:")
        is_moved = (mark in self.unreplayed and "upgraded:" not in self
                    and (signal in self._moved or self._is_behind(mark) or is_ahead))
        reached = self._reached
        self.meet_call(mark)
        if is_moved:
            self._reached = reached  # the calls before the mark are still in their places
            self._moved[signal] = self.position(mark)

    def meet_wait(self, awaited: list[Pending[Any]]) -> None:
        if self.wait_ahead and any(it._entry() in self.wait_ahead for it in awaited):
            self.wait_ahead.clear()
            self.reach(next(self.positions))
            signals = {it._name for it in awaited if isinstance(it, _Signal)}
            self._moved = {signal: at for signal, at in self._moved.items() if signal in signals}

    def reach(self, position: int) -> None:
        self._reached = max(self._reached, position)

    def _is_behind(self, name: str) -> bool:
        """Returns whether the handler has seen something that happened after an entry was stored."""
        return name in self and self.position(name) < self._reached

    def is_late_timer(self, timer: str, is_after_new_signal: bool) -> bool:
        """Returns whether an earlier run has started this timer, or the like one just before, at an earlier point."""
        start, series = "start:" + timer, timer.rpartition(":")[0]
        is_late = start in self and (self._is_behind(start) or (is_after_new_signal and "upgraded:" not in self)
                                     or self._late.get(series) == self._reached)
        if is_late:
            self._late[series] = self._reached
        return is_late

    # -- writing

    def store(self, name: str, value: bytes = b"") -> None:
        self._add(_storing(name, value), value)

    def start(self, name: str, fields: Json, size: int = 0) -> None:
        """Starts a timer or a child."""
        self._add(_request("start:" + name, {"name": name, **fields}, size), b"")

    def _add(self, request: _Request, value: bytes) -> None:
        self.outbox.add(request)
        self.entries[request.entry] = _Entry(next(self.positions), value)
        if _OF_A_CALL.match(request.entry):
            self.last_call, self.awaited = request.entry, []

    def note_of(self, working: Iterable[_Step]) -> _Request:
        words = [*("start:" + it.name for it in working), *self.awaited]
        return _storing("note:", " ".join(words).encode())

    def note(self, working: Iterable[_Step]) -> None:
        if self.run.takes_notes:
            self.outbox.add(self.note_of(working))

    def flush(self) -> None:
        """Returns when the mesh has all requests."""
        self.add_state()
        self.outbox.flush()

    def add_tags(self) -> None:
        """Adds the latest value of each tag, but none that a replay has only passed through."""
        if self.tags and self.is_replayed():
            tags, self.tags = self.tags, {}
            for name, value in sorted(tags.items()):
                self.outbox.add(_storing("note:tag:" + name, value.encode()))

    def add_state(self) -> None:
        """Adds the latest state, but none that a replay has only passed through."""
        if self.state and self.is_replayed() and self.text("state:").encode() != self.state:
            self.store("state:", self.state)
