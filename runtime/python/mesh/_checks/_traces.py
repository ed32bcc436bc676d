"""The calls and the end of a run, and how those of a replay differ."""

from __future__ import annotations

import itertools
import os
from typing import Callable, Collection, NamedTuple

from .._core._values import Json, _bytes_of
from .._http._large import _needs_reference
from .._stored._entries import _EntryKind
from ._inputs import _Inputs, _inputs_of

_Exempt = Collection[tuple[str, str]]  # the name of a call, with the path of an input, or "" for all
_WORLD = "rule 1 (only steps touch the world)"
_MEMORY = "rule 2 (a step speaks only by its result)"
_WAITS = "rule 5 (outside steps, wait only for your task)"
_MAX_EXCERPT = 200


class _TracedCall(NamedTuple):
    entry: str
    inputs: _Inputs


class _Trace:
    """The steps and children of one run, in the order of their calls, and its last report."""

    def __init__(self, exempt: _Exempt = ()) -> None:
        self.calls: list[_TracedCall] = []
        self.end: Json = {}
        self._exempt = exempt

    def note(self, entry: str, given: object) -> None:
        name, inputs = _EntryKind.CHILD.subject(entry).partition("~")[0], _inputs_of(given)
        for call, start in self._exempt:
            if name == call or name.removeprefix(f"{call}.").isdigit():
                inputs = {path: it for path, it in inputs.items() if start and not f"{path}.".startswith(f"{start}.")}
        self.calls.append(_TracedCall(entry, inputs))

    def difference(self, replay: _Trace, second_replay: Callable[[], _Trace]) -> str:
        """Returns the first difference, with its rule; empty if none is certain."""
        has_halted = replay.end.get("waitFor") == []
        for index, (mine, its) in enumerate(itertools.zip_longest(self.calls, replay.calls)):
            if (not mine and "waitFor" in self.end) or (not its and has_halted):
                return ""  # a new event lets the replay go further, or it lacks a value
            if not (mine and its and mine.entry == its.entry):
                return (f"{_WORLD}, {_MEMORY} or {_WAITS}: as call {index + 1}, the handler {self._move(index)},"
                        f" but in a replay it {replay._move(index)}")
            if found := _other_input(index, mine, its, second_replay):
                return found
        if has_halted or "waitFor" in self.end or _end_in_words(self.end) == _end_in_words(replay.end):
            return ""
        first, again = _excerpts(_end_in_words(self.end), _end_in_words(replay.end))
        return f"{_WORLD} or {_MEMORY}: the handler {first}, but in a replay it {again}"

    def _move(self, index: int) -> str:
        if index < len(self.calls):
            return f"called '{self.calls[index].entry}'"
        return _end_in_words(self.end)[:_MAX_EXCERPT]


def _other_input(index: int, mine: _TracedCall, its: _TracedCall, second_replay: Callable[[], _Trace]) -> str:
    """A step may rightly change a counter or a list, so such data counts only if two replays disagree about it."""
    for path, first in mine.inputs.items():
        again = its.inputs.get(path)
        if not again or again.text == first.text or again.is_shared_with(first):
            continue
        if first.holders:
            third = next((it.inputs.get(path) for it in second_replay().calls[index:index + 1]), None)
            if not third or third.text == again.text or third.is_shared_with(again):
                continue
        rules = _WORLD if first.holders else f"{_WORLD} or {_MEMORY}"
        before, after = _excerpts(first.text, again.text)
        return f"{rules}: the input '{path}' of '{mine.entry}' was {before}, but in a replay it was {after}"
    return ""


def _end_in_words(end: Json) -> str:
    if "error" in end:
        return f"failed ({end['error']})"
    if "waitFor" in end:
        return f"waited for {sorted(end['waitFor'])}"
    states = "".join([f" and left the state {_value_in_words(it, 'value')}" for it in end.get("steps", ())
                      if it["name"] == _EntryKind.NEXT_KEY_STATE.entry()][-1:])
    if "continueAsNew" in end:
        return f"continued with {_value_in_words(end['continueAsNew'], 'payload')}{states}"
    return f"returned {_value_in_words(end, 'result')}{states}"


def _value_in_words(fields: Json, name: str) -> str:
    data = _bytes_of(fields, name)  # a large value is a reference in a run, and whole in a replay
    return "a large value" if _needs_reference(data) else data.decode(errors="backslashreplace").strip() or "nothing"


def _excerpts(*texts: str) -> list[str]:
    """Cuts long texts down to the place where they differ."""
    start = max(0, len(os.path.commonprefix(texts)) - _MAX_EXCERPT // 2)
    stop = start + _MAX_EXCERPT
    return ["..." * bool(start) + it[start:stop] + "..." * (len(it) > stop) for it in texts]
