"""Answers the HTTP routes from memory, so that the real client and the real engine work unchanged."""

from __future__ import annotations

import copy
import hashlib
import json
import re
import urllib.parse
from typing import Any, Callable

from .._core._errors import MeshError
from .._core._values import Json, _bytes_of, _field
from .._http._headers import _SIGNAL_HEADERS
from .._http._transport import _Answer, _Call
from .._stored._entries import _EntryKind
from .._stored._entry_values import _FailureNote
from ._endings import _EndingLedger
from ._ledger import _conflict
from ._mailbox import _Mailbox, _redeliver, _with_unread
from ._record import _check_modelled, _duration, _Record, _require, _unmodelled
from ._scheduler import _Scheduler
from ._starts import _Starts

_STATUSES = ("queued", "awarded", "running", "completed", "failed", "cancelled", "expired")


class _Door:
    """Each route gets the query, the body, and the names in its path. The query also has the headers of a signal."""

    def __init__(self, ledger: _EndingLedger, scheduler: _Scheduler, is_exact_kind: Callable[[str], bool]) -> None:
        mailbox = _Mailbox(ledger, scheduler, is_exact_kind)
        self._ledger = ledger
        self._scheduler = scheduler
        self._starts = _Starts(ledger, scheduler)
        self._values: dict[str, bytes] = {}
        self._routes: dict[str, tuple[Callable[..., Any], str]] = {  # with the parameters that are modelled
            "POST /v1/tasks": (self._submit, "wait tagged withHeaders withStartAgain"),
            "GET /v1/tasks": (self._list, "kind status tag idPrefix withState newestFirst"),
            "GET /v1/tasks/*": (self._get, "wait"),
            "DELETE /v1/tasks/*": (self._cancel, "ifOpen"),
            "POST /v1/tasks/*/retry": (self._retry, ""),
            "POST /v1/tasks/*/repairs": (self._repair, ""),
            "POST /v1/tasks/*/skip": (self._skip, ""),
            "POST /v1/tasks/*/signals/*": (mailbox.signal, "id wait withSignalHeaders"),
            "POST /v1/tasks/*/signals/*/start": (mailbox.signal_or_start, "id wait withHeaders withSignalHeaders"),
            "GET /v1/tasks/*/stream": (self._stream, "after wait"),
            "POST /v1/tasks/*/values": (self._upload, "kind"),
            "GET /v1/tasks/*/values/*": (lambda query, body, task_id, name: self._values[name], ""),
            "GET /v1/serial-keys/*": (self._key, ""),
            "POST /v1/tasks/*/steps": (lambda query, body, task_id: scheduler.report(ledger.find(task_id), body), ""),
            "GET /v1/tasks/*/steps": (self._history, "token from"),
        }

    def answer(self, call: _Call) -> _Answer:
        try:
            return self._route(call)
        except MeshError as error:
            if error.code == "no-reply-yet" and error.code in call.refusals:
                return _Answer(error.status, {"error": error.code, "message": str(error)}, None)
            raise
        except NotImplementedError as error:
            if self._scheduler.running:
                self._scheduler.fault = error
            raise

    def _route(self, call: _Call) -> _Answer:
        path, _, text = call.path.partition("?")
        query = {name: it if name == "tag" else it[0] for name, it in urllib.parse.parse_qs(text, True).items()}
        body = json.loads(json.dumps(call.body)) if isinstance(call.body, dict) else call.body
        for pattern, (route, parameters) in self._routes.items():
            if match := re.fullmatch(pattern.replace("*", "([^/]*)"), f"{call.method} {path}"):
                _check_modelled("parameter", query, parameters)
                query.update(it for it in call.headers.items() if it[0] == _SIGNAL_HEADERS)
                value = copy.deepcopy(route(query, body, *map(urllib.parse.unquote, match.groups())))
                return value if isinstance(value, _Answer) else _Answer(200, value, None)
        raise _unmodelled(f"{call.method} {path}")

    def _wait(self, query: Json, task: _Record, is_over: Callable[[], object] = bool) -> None:
        if _duration("wait", query.get("wait", "0s")):
            self._scheduler.run_until(task, lambda: task.end or is_over())

    def _view(self, task: _Record) -> Json:
        status = task.status()
        view = {**task.summary(), "status": status}
        if task.token and task.progress:
            view["progress"] = task.progress
        if _EntryKind.STATE.entry() in task.history:
            view["state"] = json.loads(task.history[_EntryKind.STATE.entry()])
        if warnings := task.warnings():
            view["warnings"] = warnings
        if status != "completed" and (stack := task.history.get(_EntryKind.STACK.entry())):
            view["stack"] = stack.decode()
        if (task.stops_as or task.put_off_stop) and not task.end:
            view["stopping"] = True
        if task.defective_since and status == "queued":
            view.update(whyCode="fix", why=f"waits for a fix: {task.error}")
        if task.is_stuck():
            view["stuck"] = True
        cause = _FailureNote.parse(task.history.get(_EntryKind.LAST_FAILURE.entry(), b"")).frozen
        if status == "failed" and (failure := json.loads(cause or "{}").get("error")):
            view["failure"] = failure
        if task.superseded_by:
            view["supersededBy"] = task.superseded_by
        if status == "completed":
            view.update(_field("result", task.result))
        elif task.error:
            view["error"] = task.error
        return view

    def _submit(self, query: Json, body: Json) -> Json:
        return self._get(query, None, self._starts.submit(body))

    def _get(self, query: Json, body: None, task_id: str) -> Json:
        if (own := self._ledger.find_addressed(task_id)).id != task_id:
            self._wait(query, own)
            status = "completed" if own.end and not own.is_stuck() else own.status()
            return {**self._view(own), "id": task_id, "status": status}
        self._wait(query, own)
        return _with_unread(self._view(own), own)

    def _list(self, query: Json, body: None) -> list[Json]:
        _require(query.get("status") in (None, *_STATUSES), "status", query.get("status"), f"one of {_STATUSES}")
        hidden = ("payload", "result") if query.get("withState") == "true" else ("payload", "result", "state")
        views = [self._view(task) for task in self._ledger.tasks.values()
                 if task.id.startswith(query.get("idPrefix", ""))
                 and set(query.get("tag", ())) <= {"=".join(it) for it in task.tags.items()}]
        found = [{name: it for name, it in view.items() if not name.startswith(hidden)}
                 for view in views if all(query.get(it, view[it]) == view[it] for it in ("kind", "status"))]
        return found[::-1] if query.get("newestFirst") == "true" else found

    def _cancel(self, query: Json, body: None, task_id: str) -> Json:
        task = self._ledger.find(task_id)
        if not (task.end and query.get("ifOpen") == "true"):
            self._ledger.stop(task, "cancelled")
        self._scheduler.abort_lost_run()
        return self._view(task)

    def _retry(self, query: Json, body: None, task_id: str) -> Json:
        self._ledger.retry(task := self._ledger.find_addressed(task_id))
        return self._view(task)

    def _repair(self, query: Json, body: Json, task_id: str) -> Json:
        _check_modelled("repair", ["preview" if body.get("preview") else body["action"]], "terminate supply redeliver")
        task = self._ledger.find(task_id)
        if body["action"] == "redeliver":
            _redeliver(task, body.get("entry", ""))
            return {}
        if body["action"] == "supply":
            _require(body.get("entry"), "the entry", None, "the name of a call")
            self._ledger.supply(task, body["entry"], _bytes_of(body, "result"), body.get("failure", ""))
            return {}
        plan = self._ledger.terminate(task)
        self._scheduler.abort_lost_run()
        return plan

    def _skip(self, query: Json, body: None, task_id: str) -> Json:
        task = self._ledger.find(task_id)
        if not task.awaits_retry() or not task.key:
            raise _conflict(f"task '{task_id}' blocks no key; skip the failed head of a key")
        if task.is_stuck():
            raise _conflict(f"task '{task_id}' is stuck; retry or terminate it")
        self._ledger.release_key(task)
        return self._view(task)

    def _stream(self, query: Json, body: None, task_id: str) -> Json:
        task, after = self._ledger.find(task_id), int(query.get("after", 0))
        events = task.stream.events
        _require(0 <= after <= len(events), "after", after, f"0 to {len(events)}")
        self._wait(query, task, lambda: len(events) > after)
        end = {"end": task.status()} if task.end else {}
        return {"events": events[after:], "gap": False, "last": len(events), **end}

    def _upload(self, query: Json, value: bytes, task_id: str) -> Json:
        name = f"{hashlib.sha256(value).hexdigest()}-{len(value)}"
        self._values[name] = value
        return {"mesh.value": name}

    def _key(self, query: Json, body: None, key: str) -> Json:
        queue, state = self._ledger.keys.queues[key], self._ledger.keys.states.get(key)
        view = {"key": key, "waiting": len(queue[1:]), "next": [it.id for it in queue[1:]],
                "blocked": bool(queue and queue[0].end)}
        return {**view, **({"head": queue[0].id} if queue else {}), **(_field("state", state) if state else {})}

    def _history(self, query: Json, body: None, task_id: str) -> Json:
        task = self._ledger.find(task_id)
        if not self._scheduler.holds(task, int(query["token"])):
            raise _conflict("the run is over")
        return {"steps": task.page(int(query["from"]))}
