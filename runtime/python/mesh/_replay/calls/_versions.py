"""The marks that tell the tasks of older code from newer ones."""

from __future__ import annotations

from ..flow._flow import _Flow
from ..flow._scopes import _shielded


def _has_version(flow: _Flow, mark: str, value: bytes = b"") -> bool:
    history = flow.history
    if mark not in flow.versions:
        flow.cancels.replay(mark, flow.scope)
        history.meet_call(mark)
        if mark not in history and history.is_at_end():
            with _shielded(int(history.run.mode.is_exact)):
                flow.begin_new(mark)
            history.store(mark, value)
        flow.versions[mark] = mark in history
    return flow.versions[mark]
