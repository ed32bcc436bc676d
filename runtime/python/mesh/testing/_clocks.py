"""Shows a replay a later time."""

from __future__ import annotations

import contextlib
import contextvars
import time
from typing import Iterator

_LATER = 90_061  # seconds: a day, an hour, a minute and a second
_shift = contextvars.ContextVar("shift", default=0)


@contextlib.contextmanager
def _later_clock() -> Iterator[None]:
    """Moves time.time() and the kit's now(), but only for the caller's context."""
    clock, token = time.time, _shift.set(_LATER)
    time.time = lambda: clock() + _shift.get()
    try:
        yield
    finally:
        time.time = clock
        _shift.reset(token)
