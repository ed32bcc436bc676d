"""The real times of the tests. On a slow machine, MESH_TEST_TIME_FACTOR lengthens their waits and leases."""

from __future__ import annotations

import contextlib
import math
import os
import time
from typing import Callable, Iterator
from unittest import mock

import internals

_FACTOR = float(os.environ.get("MESH_TEST_TIME_FACTOR") or 1)
if not 1 <= _FACTOR < math.inf:
    raise ValueError(f"MESH_TEST_TIME_FACTOR is {_FACTOR}; set it to a number of at least 1")


def scaled(seconds: float) -> float:
    return seconds * _FACTOR


PATIENCE = scaled(60)  # for a wait that only a failing test uses up


def seed_count(usual: int) -> int:
    """Returns how many cases a test draws. MESH_SIM_FACTOR multiplies that number."""
    return usual * int(os.environ.get("MESH_SIM_FACTOR") or 1)


def until(condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "the condition has not come true"
        time.sleep(0.01)


@contextlib.contextmanager
def held_timeouts() -> Iterator[Callable[[], None]]:
    """Stops the clock of the steps' time-outs, and yields a function that fires those of all tries so far.

    A try looks at that clock once in each span of its time-out, so give it a short one.
    """
    def fire() -> None:
        clock.return_value += 3600

    clock, create = mock.Mock(return_value=0), internals._Deadline.__init__
    with mock.patch.object(internals._Deadline, "__init__", lambda it, whole, beat, _: create(it, whole, beat, clock)):
        yield fire
