"""The four modes of a run."""

from __future__ import annotations

import enum


class _RunMode(enum.Enum):
    """The rules that a run follows. _Handler decides them once, and _Run.mode answers each question about them."""

    UNTYPED = "untyped"  # the handler is registered by a plain name
    TYPED = "typed"  # by a Kind that is not exact
    EXACT = "exact"
    OLDER_TASK = "older task"  # of an exact kind, but begun before that kind or the mesh allowed exact runs

    def __init__(self, text: str) -> None:
        self.is_exact = text == "exact"
        self.has_exact_kind = text in ("exact", "older task")
