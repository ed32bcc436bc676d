"""The bounds of the ledger and the engines, and the programs that are drawn around them."""

import random
from collections.abc import Iterator
from dataclasses import dataclass
from typing import TypedDict

KIB, MIB = 1 << 10, 1 << 20
MODES = ("typed", "exact")
EXACT_VERBS = {"listen", "repeatable", "undos"}
# Each of these ends the handler's run. One stands at the '|' of a use.
BREAKS = ("sleep", "retry", "afresh")
DRAINS = tuple(f"queue | {it}" for it in ("take", "poll", "beat-step", "beat-child", "beat-timer", "listen"))
STEPS = ("steps |", "parallel |", "branches |", "caught |", "repeatable |", "undos | unwind", "undos | cancel")
VALUES = ("steps |", "children |", "queue | take", "afresh |", "undos | unwind")
NEIGHBOURS = ("steps", "parallel", "children", "timers", "caught", "chunks", "names", "sleep", "afresh")


class Statement(TypedDict):
    """Does something `count` times, with values whose JSON has `bytes`. The README lists the verbs."""

    verb: str
    name: str
    count: int
    bytes: int


@dataclass(frozen=True)
class Bound:
    """A number of items, or of their bytes, at which the product takes another path."""

    name: str
    number: int
    uses: tuple[str, ...]
    values: int = 0  # how many values share the bytes; 0 if the bound counts items
    may_fail: bool = False

    @property
    def is_costly(self) -> bool:
        return self.number > (MIB if self.values else 128)

    def draw_sizes(self, chance: random.Random) -> list[int]:
        at = self.number // (self.values or 1)
        if self.is_costly:  # names and neighbours count, too
            return [at - at // 100, at + 1] + ([] if self.may_fail else [2 * at + at // 10])
        return [at - 1, at, at + 1, chance.randint(3 * at, 4 * at)]


BOUNDS = {
    "signals": (
        Bound("window of signals", 32, (*DRAINS, "queue | relay")),  # SignalWindows
        Bound("shortest backlog", 64, ("queue | queue poll", "queue | afresh poll", "queue | cancel")),
        Bound("names in a backlog", 100, ("names queue | poll",)),
        Bound("ids in a history", 32, ("queue take | resend poll",)),  # Signals
        Bound("searched entries", 1000, DRAINS),
        Bound("bytes of signals", 4 * MIB, DRAINS, values=80),
    ),
    "calls": (
        Bound("segment of a history", 16, ("steps |", "timers |", "children |")),  # DataRows
        Bound("steps at a time", 32, STEPS),
        Bound("children in a turn", 64, ("children |", "| attach sleep cancel")),  # Children
        Bound("entries of a wait", 100, ("timers |", "children |", "branches |")),
        Bound("outcomes in a first", 100, ("first |",), may_fail=True),
        Bound("lot of background work", 250, ("children |",)),  # LedgerBounds
        Bound("note of fingerprints", 290, ("steps |",)),
        Bound("steps that a task shows", 2000, ("parallel |",)),
    ),
    "values": (
        Bound("inline row", KIB, VALUES, values=1),  # TaskRowCodec
        Bound("cached history", 4 * KIB, (*VALUES, "chunks |"), values=1),
        Bound("published state", 32 * KIB, ("publish |",), values=1, may_fail=True),
        Bound("chunk", 64 * KIB + 2, ("chunks |",), values=1, may_fail=True),  # a chunk has no quotes
        Bound("unsent requests", 128 * KIB, ("parallel |", "repeatable |", "children |", "chunks |"), values=16),
        Bound("value in one piece", 256 * KIB, VALUES, values=1),
        Bound("bytes of a history", 4 * MIB, ("steps |",), values=32),
        Bound("results of children", 4 * MIB, ("children |",), values=32),
        Bound("largest value", 16 * MIB, ("steps |",), values=1, may_fail=True),
    ),
    "longest": (
        Bound("signals of a task", 12_500, ("queue | take",), may_fail=True),
        Bound("entries of a history", 25_000, ("parallel |",), may_fail=True),
    ),
}


def draw_programs(bound: Bound, mode: str) -> Iterator[tuple[str, list[Statement]]]:
    """Yields named programs. Unless the bound is costly, each use meets each size, and the largest each break."""
    chance = random.Random(f"{bound.name} {mode}")
    uses = [it for it in bound.uses if mode == "exact" or not EXACT_VERBS & set(it.split())]
    sizes = bound.draw_sizes(chance)
    for size in sizes:
        load = (bound.values, size) if bound.values else (size, 8)
        for use in [chance.choice(uses)] if bound.is_costly else uses:
            for end in BREAKS if size == sizes[-1] and not bound.is_costly else [chance.choice(BREAKS)]:
                parts = [(end, 1, 8) if it == "|" else (it, *load) for it in use.split()]
                for at in (len(parts), 0):
                    parts.insert(at, (chance.choice(NEIGHBOURS), chance.randint(1, 3), 8))
                yield f"{bound.name} > {use.replace('|', end)} > {size}", [
                    Statement(verb=verb, name=f"{verb}{at}", count=count, bytes=length)
                    for at, (verb, count, length) in enumerate(parts)]
