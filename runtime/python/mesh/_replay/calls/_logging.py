"""Keeps a replay from repeating the handler's log lines."""

from __future__ import annotations

from typing import Any, Callable


class _QuietLogger:
    """Hands out the logger's own methods outside a replay, so each line names its true caller."""

    WRITERS = frozenset(("trace", "debug", "info", "success", "msg", "warn", "warning", "error", "exception",
                         "critical", "fatal", "log"))
    MAKERS = frozenset(("getChild", "bind", "unbind", "new", "opt"))  # of logging, structlog and loguru

    def __init__(self, logger: object, is_replaying: Callable[[], bool]) -> None:
        self._logger = logger
        self._is_replaying = is_replaying

    def __getattr__(self, name: str) -> Any:
        found = getattr(object.__getattribute__(self, "_logger"), name)  # a copy asks before it has a logger
        if name in self.MAKERS:
            return lambda *args, **keywords: _QuietLogger(found(*args, **keywords), self._is_replaying)
        if name in self.WRITERS and self._is_replaying():
            return lambda *args, **keywords: None
        return found
