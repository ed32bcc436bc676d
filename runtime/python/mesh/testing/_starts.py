"""Accepts submitted tasks, also under the ids of ended ones."""

from __future__ import annotations

from .._core._values import Json
from ._ledger import _conflict, _Ledger
from ._record import _check_name, _Record, _require
from ._scheduler import _Scheduler

_NOT_COMPARED = dict.fromkeys(("notBefore", "deadline", "taskHeaders", "traceparent", "tracestate"))


class _Starts:
    def __init__(self, ledger: _Ledger, scheduler: _Scheduler) -> None:
        self._ledger = ledger
        self._scheduler = scheduler
        self._requests: dict[tuple[str, str], Json] = {}  # what each request with `again` has asked for

    def submit(self, body: Json) -> str:
        """Returns the id of the task."""
        request = body.pop("startAgain", None)
        task = _Record(body, self._ledger.now)
        if request is None:
            self._accept(task)
        elif asked := self._requests.get((task.id, request)):
            if _differ(asked, task.fields):
                raise _conflict(f"the request '{request}' has asked for another task '{task.id}' before; choose"
                                " another request id")
        else:
            _check_name("the request id", request)
            _require(not task.mode, "serialMode", task.mode, "none to a task with 'again'")
            if (old := self._ledger.tasks.get(task.id)) and (cleanup := old.cleanup):
                self._scheduler.run_until(cleanup, lambda: cleanup.end)
            if (old := self._ledger.tasks.get(task.id)) and old.end:
                self._replace(old, _Record(body, self._ledger.now))
            self._accept(task)
            self._requests[task.id, request] = task.fields
        return task.id

    def _accept(self, task: _Record) -> None:
        known = self._ledger.tasks.get(task.id) or self._ledger.accept(task)
        if _differ(known.fields, task.fields):
            raise _conflict(f"task '{task.id}' exists with other content; choose another id")

    def _replace(self, old: _Record, new: _Record) -> None:
        if obstacle := self._obstacle(old, new.kind):
            raise _conflict(f"task '{old.id}' {obstacle}")
        earlier = self._ledger.replace(old, new)
        earlier.stream.events, new.stream.events = old.stream.events, []
        if earlier.end == "failed":  # nothing may retry it
            earlier.end = "cancelled"

    def _obstacle(self, old: _Record, kind: str) -> str:
        if old.kind != kind:
            return f"is of the kind '{old.kind}', not '{kind}'; choose another id"
        if old.is_stuck():
            return "is stuck; retry or terminate it first"
        if old.key and old in self._ledger.keys.queues[old.key]:
            return "blocks its key; retry or skip it first"
        if old.cleanup and old.cleanup.awaits_retry():
            return "has a failed clean-up; retry that first"
        if old.awaits_retry() and old.parent and not old.parent.has_ended_for_good():
            return f"is a failed child of task '{old.parent.id}', which may still need it; choose another id"
        return ""


def _differ(one: Json, other: Json) -> bool:
    return {**one, **_NOT_COMPARED} != {**other, **_NOT_COMPARED}
