"""The paths and fields of requests."""

from __future__ import annotations

import json
import re
import urllib.parse
import uuid
from datetime import datetime, timedelta, timezone
from typing import Any, Mapping

from .._codec._kinds import Kind, _warn_of_other_policy
from .._core._values import Json, _duration_text
from .._stored._old_releases import _may_repeat_task_of_0_3

# A name of dots alone, or an encoded slash, backslash, semicolon or control character.
_FRAGILE = re.compile(r"/\.\.?(/|$)|%(2F|5C|3B|7F|[01])")
_TEAM_TOKEN = re.compile(r"mesh_([A-Za-z0-9]+)_[0-9a-fA-F]{64}")
_RANDOM_ID = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")


def _route(collection: str, *names: str) -> str:
    for name in names:
        if not isinstance(name, str) or not name:
            raise ValueError(f"{name!r:.120} is no name for /v1/{collection}; give a text that is not empty")
    return "/".join(["/v1", collection, *(urllib.parse.quote(it, safe="") for it in names)])


def _time_field(value: Any) -> Any:
    """Writes a duration, or a time, as the mesh reads it. The mesh checks a text and any other value."""
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise ValueError(f"the time {value} has no zone; give it one, like datetime.now(timezone.utc)")
        return value.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
    return _duration_text(value) if isinstance(value, (int, float, timedelta)) and type(value) is not bool else value


def _with_time_fields(fields: Any, *names: str) -> Any:
    if not isinstance(fields, Mapping):
        return fields
    return {name: _time_field(it) if name in names else it for name, it in fields.items()}


def _in_camel_case(fields: Json) -> Json:
    """Gives fields and filters that are spelt like Python's other options the names of the HTTP API."""
    names = {"not_before": "notBefore", "after_any": "afterAny", "id_prefix": "idPrefix", "newest_first": "newestFirst",
             "task_headers": "taskHeaders"}
    return {names.get(name, name): it for name, it in fields.items()}


def _path(task_id: str, *more: str) -> str:
    return "/v1/tasks/" + "/".join(urllib.parse.quote(it, safe=":") for it in (task_id, *more))


def _query(**parameters: Any) -> str:
    """Writes the parameters that are not None. A list repeats its parameter."""
    given = {name: json.dumps(it) if isinstance(it, bool) else it for name, it in parameters.items() if it is not None}
    query = urllib.parse.urlencode(given, doseq=True, quote_via=urllib.parse.quote)
    return query and "?" + query


def _tag_value(value: Any) -> Any:
    """Writes the usual types of ids as text."""
    return str(value) if isinstance(value, (int, uuid.UUID)) else value


def _has_tags(task: Json) -> bool:
    """Returns False, too, for a field "tags" of another shape, which the mesh ignores with a warning."""
    tags = task.get("tags")
    return isinstance(tags, dict) and bool(tags) and all(isinstance(it, str) for it in tags.values())


def _task_fields(kind: object, fields: Json) -> Json:
    """Translates the options of Client.submit() into the fields of POST /v1/tasks."""
    if isinstance(kind, Kind):
        _warn_of_other_policy(kind)
    fields = _in_camel_case(fields)
    if fields.pop("again", None):
        raise ValueError("a child, a schedule or a signal cannot have 'again'; leave it out, or use a client's start()")
    task: Json = _with_time_fields(fields, "timeout", "notBefore", "deadline", "serialTtl", "serialWait")
    if isinstance(task.get("backoff"), (tuple, list)) and len(task["backoff"]) == 2:
        task["backoff"] = dict(zip(("first", "longest"), task["backoff"]))
    for name in task.keys() & {"backoff", "limit"}:
        task[name] = _with_time_fields(task[name], "first", "longest", "per")
    if isinstance(task.get("limits"), (tuple, list)):
        task["limits"] = [_with_time_fields(it, "per") for it in task["limits"]]
    # Without a back-off, the mesh takes 0 retries for "as the kind says".
    if task.get("retries") == 0 and task.get("backoff") is None and not _may_repeat_task_of_0_3(kind, task):
        task["backoff"] = {"first": "200ms", "longest": "30s"}
    for option, name in (("key", "serialKey"), ("tenant", "fairTenant")):
        if (value := task.pop(option, None)) is not None:
            task[name] = str(value)  # the mesh would ignore a number
    for option, name in (("key_ttl", "serialTtl"), ("key_wait", "serialWait")):
        if (value := task.pop(option, None)) is not None:
            task[name] = _time_field(value)
    if (weight := task.pop("weight", None)) is not None:
        task["fairWeight"] = weight
    if isinstance(tags := task.get("tags"), Mapping):
        task["tags"] = {name: _tag_value(it) for name, it in tags.items()}
    if headers := task.pop("taskHeaders", None):
        is_dict = isinstance(headers, Mapping)
        task["taskHeaders"] = {name: _tag_value(it) for name, it in headers.items()} if is_dict else headers
    for mode in ("debounce", "singleton"):
        if task.pop(mode, False) and task.setdefault("serialMode", mode) != mode:
            raise ValueError(f"the task has the modes {task['serialMode']} and {mode}; choose one")
    return task


def _id_with_key(task: Json) -> str:
    """Returns the id that the mesh gives to a submitted task: KEY~ID if the task has a key."""
    task_id, key = str(task["id"]), task.get("serialKey")
    return f"{key}~{task_id}" if isinstance(key, str) and not task_id.startswith(key + "~") else task_id


def _team_prefix_of(token: str) -> str:
    """Returns the beginning of the names of a token's team, like "billing."; empty without a team."""
    return f"{match[1]}." if (match := _TEAM_TOKEN.fullmatch(token.strip())) else ""


def _id_with_team(prefix: str, task_id: Any) -> Any:
    """Returns the id that the mesh gives to a new task: the team stands before a UUID. A stored task keeps its id."""
    return prefix + task_id if prefix and isinstance(task_id, str) and _RANDOM_ID.match(task_id) else task_id


def _shows_task(answer: object, asked_id: str) -> bool:
    """Returns whether an answer is about the asked task, whose id may have got a team in front."""
    shown = answer.get("id") if isinstance(answer, dict) else None
    return isinstance(shown, str) and shown in (asked_id, _id_with_team(shown.partition(".")[0] + ".", asked_id))


def _safe_form(target: str) -> str:
    """Moves the names that a proxy would change from a path to the query."""
    path, _, query = target.partition("?")
    if not _FRAGILE.search(path):
        return target
    segments = path.split("/")
    moved = [it for it in segments if it == "*" or _FRAGILE.search("/" + it)]
    parameters = [query, *("segment=" + urllib.parse.quote(it, safe="%*") for it in moved)]
    return "/".join("*" if it in moved else it for it in segments) + "?" + "&".join(filter(None, parameters))


def _asked_id(method: str, path: str, body: Json | bytes | None) -> str | None:
    """Returns the id of the task that the answer to a request must show, if there is one."""
    if method == "POST" and path.partition("?")[0] == "/v1/tasks" and isinstance(body, dict) and body.get("id"):
        return _id_with_key(body)
    match = re.fullmatch(r"/v1/tasks/([^/?]+)(\?.*)?", path) if method == "GET" else None
    return urllib.parse.unquote(match[1]) if match else None
