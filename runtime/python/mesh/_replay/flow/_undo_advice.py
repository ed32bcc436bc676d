"""Tells an operator how to end a task that is stuck in an undo."""

from __future__ import annotations

from typing import Any

from ..._core._errors import _with_causes
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _StartedChild
from ._flow import _Flow
from ._pending import _Effect
from ._tries import _Step

_RETRY_ADVICE = "fix the cause, and retry this task"


def _undo_advice(flow: _Flow, error: BaseException) -> str:
    """error: the exception of the running undo"""
    got, chain = flow.failures.got(), _with_causes(error)
    failed = [it for it in flow.calls_of_undo if it._name in got]
    sources = [it for it in failed if any(cause is got[it._name] for cause in chain)]
    if blamed := sources or [it for it in failed[-1:] if it._name not in flow.failures.stored]:
        return _remedy_for(flow, blamed[0])
    return f"{_RETRY_ADVICE}; if the cause is the stored outcome of a call, run this task again from that call"


def _remedy_for(flow: _Flow, failed: _Effect[Any]) -> str:
    history, entry = flow.history, failed._name
    name = entry if (brief := _EntryKind.CHILD.subject(entry)) in flow.names.used else brief
    rerun = f"run this task again from '{name}'"
    has_begun = _EntryKind.ANNOUNCED.entry(entry) in history
    runs_once = (isinstance(failed, _Step) and failed.is_at_most_once and has_begun) or any(
        it.entry(entry) in history for it in (_EntryKind.UNKNOWN, _EntryKind.SUPPLIED))
    if entry in flow.failures.stored or _EntryKind.REFUSED.entry(entry) in history:  # a retry would only replay that
        return (f"if '{name}' has had no effect, fix the cause, and {rerun}; otherwise terminate this task, and undo"
                " the rest by hand" if runs_once else f"fix the cause, and {rerun}")
    if runs_once:
        return f"'{name}' does not run again, so see that its work is done, and supply its result"
    if started := history.text(_EntryKind.START.entry(entry)):
        return (f"fix the cause, and retry its child {_StartedChild.parse(started).id} and then this task; if that"
                f" child cannot go on, {rerun}")
    return _RETRY_ADVICE
