"""The kit's routes for signals and requests, and its list of unread signals."""

from __future__ import annotations

import json
import uuid
from typing import Callable, Mapping

from .._core._errors import MeshError
from .._core._values import Json, _bytes_of, _field
from .._http._headers import _SIGNAL_HEADERS
from .._http._transport import _Answer
from .._stored._entries import _EntryKind, _signal_entry
from ._endings import _EndingLedger
from ._ledger import _conflict, _excess_of
from ._letters import _Letter, _Rejection, _Sender
from ._record import _check_name, _duration, _Record, _require, _unmodelled
from ._scheduler import _Scheduler

_MAX_LISTED = 20
_SAMPLED = 100  # the first signals of a name, which show whether the handler answers them


class _Mailbox:
    """is_exact_kind: tells whether the handler of a kind is exact"""

    def __init__(self, ledger: _EndingLedger, scheduler: _Scheduler, is_exact_kind: Callable[[str], bool]) -> None:
        self._ledger = ledger
        self._scheduler = scheduler
        self._is_exact_kind = is_exact_kind

    def signal(self, query: Json, value: bytes, task_id: str, name: str) -> _Answer:
        letter = self._letter(query, name, value, {})
        return self._answer(query, task_id, letter, self._deliver(query, task_id, letter))

    def _letter(self, query: Json, name: str, value: bytes, default_headers: Mapping[str, str]) -> _Letter:
        _check_name("the name of a signal", name)
        headers = json.loads(query[_SIGNAL_HEADERS]) if _SIGNAL_HEADERS in query else default_headers
        return _Letter(name, query.get("id", uuid.uuid4().hex), value, headers, self._ledger.now, "id" in query)

    def _deliver(self, query: Json, task_id: str, letter: _Letter) -> Json:
        """Returns the fields that the answer gets."""
        task, sender, name = self._ledger.find_addressed(task_id), letter.sender, letter.name
        if task.cleanup and sender not in task.signals and (not task.cleanup.end or sender in task.cleanup.signals):
            task = task.cleanup
        if letter.has_own_id or task.has_exact_mark() or (not task.has_begun and self._is_exact_kind(task.kind)):
            known = task.signals[sender].value if sender in task.signals else None
        else:
            known = task.history.get(_signal_entry(name, 1))
        if known is None:
            if not task.end:
                _check_room(task, name)
                task.add_signal(letter)
            elif "wait" not in query:
                raise _conflict(f"task '{task_id}' has ended as {task.status()}; it takes no more signals")
            return {}
        if known != letter.value:
            raise _conflict(f"task '{task_id}' has the signal '{name}' with another value; queue it with a new id")
        remedy = f"task '{task_id}' has the signal '{name}' already, so this one counts as a repeat; give each an id"
        return {"repeat": True} if letter.has_own_id else {"repeat": True, "warnings": [remedy]}

    def _answer(self, query: Json, task_id: str, letter: _Letter, fields: Json) -> _Answer:
        answer = self._reply(query, task_id, letter.name) if "wait" in query else _Answer(200, {}, None)
        return answer._replace(value={"id": task_id, **answer.value, **fields})

    def signal_or_start(self, query: Json, body: Json, task_id: str, name: str) -> _Answer:
        old, new = self._ledger.tasks.get(task_id), _Record(body["task"], self._ledger.now)
        _require(not new.mode, "serialMode", new.mode, "none to a task that a signal starts")
        letter = self._letter(query, name, _bytes_of(body, "value"), new.headers)
        sender, last = letter.sender, old and (old.cleanup or old)
        is_new = not last or sender not in last.signals or (
            last.has_ended_for_good() and sender in last.unused_signals() and not self._ledger.acts_as_0_4)
        if not old:
            self._ledger.accept(new)
        elif is_new:
            if old.awaits_retry() or old.kind != new.kind or (old.cleanup and not old.cleanup.end):
                raise _conflict(f"task '{task_id}' has failed, cleans up or is of another kind; choose another id")
            if old.stops_as and not old.end:
                raise _conflict(f"task '{task_id}' is stopping; send the signal again when the task has ended")
            if old.end:
                self._ledger.replace(old, new)
        fields = self._deliver(query, task_id, letter)
        task = self._ledger.tasks[task_id]
        if is_new or (not task.end and sender in task.unused_signals() and sender not in task.starting):
            task.mark_starting(sender, new.fields, is_first=task is new)
        return self._answer(query, task_id, letter, {**fields, "existing": task is old})

    def _replier(self, task_id: str, sender: _Sender) -> _Record:
        """Returns the task that has a request now, which may be the next one with this id, or a clean-up."""
        task = self._ledger.find(task_id)
        cleanup = None if self._ledger.acts_as_0_4 and sender in task.signals else task.cleanup
        return cleanup if cleanup and sender not in task.replies and sender in cleanup.senders.values() else task

    def _reply(self, query: Json, task_id: str, name: str) -> _Answer:
        sender = (name, query["id"])

        def is_over() -> bool:
            it = self._replier(task_id, sender)
            return bool(it.end) or sender in it.replies or sender not in it.senders.values()

        if _duration("wait", query["wait"]):
            self._scheduler.run_until(self._replier(task_id, sender), is_over)
        task, end = self._replier(task_id, sender), self._ledger.find(task_id).status()
        if isinstance(reply := task.replies.get(sender), _Rejection):
            return _Answer(422, reply.view(task_id, name), None)
        if reply is not None:
            return _Answer(200, {"id": task_id, **_field("reply", reply)}, None)
        why = f"task '{task_id}' has not replied to '{name}', and has "
        if self._ledger.may_go_on(task):
            raise MeshError(f"{why}failed; after a retry, repeat the request with the same id '{sender[1]}'", 424,
                            "no-reply-yet")
        if task.end:
            return _Answer(409, {"error": "no-reply", "message": f"{why}ended as {end}", "status": end}, None)
        if sender not in task.senders.values():
            return _Answer(410, {"error": "gone", "message": why + "started afresh"}, None)
        return _Answer(202, {"id": task_id, "status": "queued"}, None)


def _check_room(task: _Record, name: str) -> None:
    """Turns a request away from a full history, so that the task keeps room for its signals and its end."""
    answers = (it.entry(_signal_entry(name, 1 + number))
               for number in range(_SAMPLED) for it in (_EntryKind.REPLY, _EntryKind.REJECTED))
    goes_on = task.has_exact_mark() and not (task.stops_as or _EntryKind.UNWIND.entry() in task.history)
    if goes_on and any(it in task.history for it in answers) and (excess := _excess_of(task, counts_marks=True)):
        raise MeshError(f"task '{task.id}' has no room for the request '{name}', with {excess}; let it continue as new",
                        400, "invalid")


def _unread_in(task: _Record) -> dict[str, _Sender]:
    """Returns the unread signals by their entries, oldest first."""
    return {**task.kept_aside, **{entry: it for entry, it in task.senders.items() if not task.has_taken(entry)}}


def _with_unread(view: Json, task: _Record) -> Json:
    unread = []
    for entry, sender in _unread_in(task).items():
        reply = task.replies.get(sender)
        reason = {"reason": reply.reason} if isinstance(reply, _Rejection) else {}
        unread.append({**task.signals[sender].view(entry), **reason})
    if unread and task.end == "completed" and task.has_exact_mark():
        warning = f"the task has completed with {len(unread)} unread signals; see its field 'unread'"
        view = {**view, "warnings": [*view.get("warnings", ()), warning]}
    return {**view, "unread": unread[:_MAX_LISTED], "unreadCount": len(unread)} if unread else view


def _redeliver(task: _Record, entry: str) -> None:
    """Queues a signal that was set aside again. Any other unread signal only wakes its task."""
    if task.end and ":earlier." in task.id:
        raise _unmodelled("the delivery of an earlier task's signal")
    if task.has_ended_for_good() or not (sender := _unread_in(task).get(entry)):
        raise _conflict(f"task '{task.id}' has ended, or has no unread signal '{entry}'; name an entry of 'unread'")
    if task.token:
        raise _conflict(f"task '{task.id}' cannot deliver '{entry}' again while it is running; try again when it waits")
    if task.replies.pop(sender, None):
        (task.kept_aside if entry in task.kept_aside else task.senders).pop(entry)
        task.add_signal(task.signals[sender])
    task.awaited = []
