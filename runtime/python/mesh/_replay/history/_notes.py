"""The library's own notes on a task: its warnings, its generated defaults, the order of its sets, and its clock."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import threading

from ..._codec._additions import _ADDITIONS_STEP
from ..._codec._losses import _log_once
from ..._core._values import Json, _dump
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _encode_warnings, _parse_warnings
from ..._stored._old_releases import _Feature
from ..host._run import _storing
from ._history import _History


class _Warnings:
    """Logs warnings, and shows them with the task. Thread-safe."""

    MAX_BYTES = 4 * 1024
    MAX_LINE = 500
    OVERFLOW = "more warnings did not fit here; see the worker's log"

    def __init__(self, history: _History) -> None:
        self._history = history
        self._lines: list[str] | None = None
        self._lock = threading.Lock()

    def add(self, warning: str) -> None:
        history, entry = self._history, _EntryKind.WARNINGS.entry()
        line = " ".join(warning.split()).encode(errors="replace").decode()[:self.MAX_LINE]
        _log_once(f"a task of kind '{history.run.claimed['kind']}': {line}")
        with self._lock:
            lines = self._lines = self._lines or _parse_warnings(history.text(entry))
            if history.run.has(_Feature.WARNINGS) and line not in lines and self.OVERFLOW not in lines:
                fits = len(_encode_warnings([*lines, line, self.OVERFLOW])) <= self.MAX_BYTES
                lines.append(line if fits else self.OVERFLOW)
                if len(note := _encode_warnings(lines)) <= self.MAX_BYTES:  # another library may have filled it
                    history.unsent.add_note(_storing(entry, note))


class _Choices:
    """Keeps what a run has chosen, so that later runs choose the same. Thread-safe.

    The note TYPES has "ordersSets", "keepsClock" and "defaults". Defaults that do not fit there go into steps named
    mesh.defaults.N. A default is known by the place of its value and by its path, so a deploy may add some anywhere.
    """

    MAX_NOTE_BYTES = 2 * 1024
    STEPS = "mesh.defaults."

    def __init__(self, history: _History) -> None:
        self._history = history
        self._lock = threading.Lock()
        self._note: Json = {}
        self._defaults: dict[str, Json] = {}
        self._unstored: dict[str, Json] = {}
        self._orders_sets: bool | None = None

    async def load(self) -> None:
        history = self._history
        if not history.entries:
            return
        history.meet(_ADDITIONS_STEP)
        if note := history.text(_EntryKind.TYPES.entry()):
            with contextlib.suppress(ValueError, TypeError):  # the note of another library
                self._note = dict(json.loads(note))
        stored = [self._note.get("defaults", {})]
        for step in itertools.takewhile(history.__contains__, map(self._step, itertools.count(1))):
            history.meet(step)
            data = await history.run.aside(history.run.download, "the generated defaults", history.entries[step].value)
            stored.append(json.loads(data))
        for place, defaults in (it for places in stored for it in places.items()):
            self._defaults.setdefault(place, {}).update(defaults)

    def _step(self, number: int) -> str:
        return f"{self.STEPS}{number}"

    def defaults_of(self, place: str) -> Json:
        return self._defaults.get(place, {})

    def keep_defaults(self, place: str, defaults: Json) -> None:
        with self._lock:
            self._defaults[place] = {**self.defaults_of(place), **defaults}
            noted = {**self._note.get("defaults", {}), place: self._defaults[place]}
            if self._has_room(defaults=noted, keepsClock=True):
                self._add_to_note("defaults", noted)
            else:
                self._unstored[place] = self._defaults[place]

    def bar_old_workers(self) -> None:
        """Keeps workers of release 0.4, which would generate other defaults, from the task's steps and waits."""
        if self._defaults and self._history.admits_workers_of_0_4() and self._history.is_replayed():
            self._history.store(_ADDITIONS_STEP, b"true")

    def store_rest(self) -> None:
        """Stores the defaults that the note had no room for. Call it only when the history is replayed."""
        if not self._unstored:
            return
        with self._lock:
            unstored, self._unstored = self._unstored, {}
        for place, defaults in unstored.items():
            step = next(it for it in map(self._step, itertools.count(1)) if it not in self._history)
            self._history.store(step, self._history.run.upload("the generated defaults", _dump({place: defaults})))

    def orders_sets(self) -> bool:
        """Returns whether the handler gets its sets in the library's order.

        With a fixed PYTHONHASHSEED, release 0.4 gave each run the same order, and its tasks keep that one.
        """
        history = self._history
        with self._lock:
            if self._orders_sets is None:
                is_first = history.run.has(_Feature.ADDITIONS) and history.is_at_end()
                if is_first and "ordersSets" not in self._note:
                    self._add_to_note("ordersSets", True)
                self._orders_sets = "ordersSets" in self._note or not os.environ.get("PYTHONHASHSEED", "").isdigit()
            return self._orders_sets

    def keeps_clock(self) -> bool:
        """Returns whether the loop's clock goes on in the last undos. Undos that release 0.6 has begun start at 0."""
        history = self._history
        with self._lock:
            is_first = history.run.has(_Feature.CLOCK_OF_UNDOS) and history.is_at_end()
            if is_first and "keepsClock" not in self._note and self._has_room(keepsClock=True):
                self._add_to_note("keepsClock", True)
            return "keepsClock" in self._note

    def _has_room(self, **parts: object) -> bool:
        return len(_dump({**self._note, "ordersSets": True, **parts})) <= self.MAX_NOTE_BYTES

    def _add_to_note(self, name: str, value: object) -> None:
        self._note[name] = value
        self._history.unsent.add_note(_storing(_EntryKind.TYPES.entry(), _dump(self._note)))
