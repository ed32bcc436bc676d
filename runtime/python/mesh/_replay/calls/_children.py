"""Starts children, unless an earlier run has started them."""

from __future__ import annotations

from typing import Any, NamedTuple

from ..._codec._kinds import _WINNER_KIND, Kind
from ..._codec._packing import _Place
from ..._core._errors import PermanentFailure, WrongVersion, _describe
from ..._core._values import _MAX_VALUE_BYTES, Json, _dump, _field
from ..._http._headers import _with_checked_headers
from ..._http._interceptors import NewTask, _Around
from ..._http._large import _LONGEST_REFERENCE, _needs_reference
from ..._http._routes import _has_tags, _id_with_key, _task_fields
from ..._stored._entries import _EntryKind
from ..._stored._entry_values import _Announcement, _StartedChild
from ..._stored._old_releases import _Feature
from ..flow._flow import _Flow
from ..flow._names import _CallId
from ..flow._scopes import _id_or_inherited
from ..flow._variables import _context_without_steps
from ..history._history import _OLD_WAY
from ..host._run import _Run
from ._child_handles import _ChildHandle
from ._step_calls import _check_undo
from ._undos import _give_undo, _Undo
from ._votes import _VOTE_KIND


class _ChildStart(NamedTuple):
    is_detached: bool
    payload: bytes
    is_on_loop: bool
    task_id: str | None


def _start_child(flow: _Flow, name: str, kind: Kind[Any, Any] | str, payload: Any, is_detached: bool,
                 fields: Json, call_id: _CallId, undo: _Undo | None = None,
                 handle: type[_ChildHandle[Any]] = _ChildHandle, hint: Any = Any,
                 task_id: str | None = None) -> _ChildHandle[Any]:
    """hint: the type of the result, unless the kind has one"""
    entry = flow.names.of_child(name, getattr(kind, "name", kind), payload, call_id)
    _check_undo(flow, entry, undo)
    if undo and is_detached:
        raise flow.run.refuse(f"child '{name}' is detached, and has an undo; choose one of the two")
    place = _Place(f"the payload of child '{name}'", getattr(kind, "payload", Any),
                   only_declared=getattr(kind, "exact", False))
    if flow.run.on_call:
        flow.run.on_call(entry, payload)
    is_started = _EntryKind.START.entry(entry) in flow.history
    data = b"" if is_started else flow.values.write(payload, place, getattr(kind, "strict", False))
    try:
        fields = _task_fields(kind, fields)
    except (TypeError, ValueError) as error:
        raise flow.run.refuse(f"child '{name}' is invalid: {error}") from None
    flow.run.encode(f"a field of child '{name}'", fields, _dump, _MAX_VALUE_BYTES)
    is_job = isinstance(kind, Kind) and kind._is_job and flow.run.has(_Feature.SETTLED_CHILDREN)
    kind, hint = (kind.name, kind.result) if isinstance(kind, Kind) else (kind, hint)
    if task_id is not None:
        _choose_id(flow, entry, task_id, fields)
    if flow.must_start(entry):
        _intercept_child(flow, entry, {**fields, "kind": kind},
                         _ChildStart(is_detached, data, flow.is_handler(), task_id))
        if undo and flow.run.mode.is_exact:
            flow.history.store(_EntryKind.ANNOUNCED.entry(entry), _Announcement(has_undo=True, is_job=is_job).encode())
    else:
        earlier = _StartedChild.parse(flow.history.text(_EntryKind.START.entry(entry)))
        if earlier.check != kind:
            raise flow.run.wrong_version(
                f"the handler asks for a task of kind '{kind}' as '{entry}', but an earlier run"
                f" has started task '{earlier.id}' there, with the kind '{earlier.check}'; {_OLD_WAY}")
    started = handle(flow, entry, hint)
    _give_undo(flow, started, undo)
    started.call_id, started.is_shielded = call_id, flow.scope.is_shielded
    if flow.run.mode.has_exact_kind and not is_detached:
        flow.steps.effects.append(started)
    return started


def _choose_id(flow: _Flow, entry: str, task_id: str, fields: Json) -> None:
    flow.run.require_exact_run(f"a task_id for '{entry}'")
    if not (isinstance(task_id, str) and task_id):
        raise flow.run.refuse(f"'{entry}' has the task_id {task_id!r:.120}; give it a text that is not empty")
    flow.child_ids[entry] = _id_with_key({**fields, "id": task_id})


async def _child_id(flow: _Flow, name: str, call_id: _CallId) -> str:
    name = flow.names.latest_use(_EntryKind.CHILD, name, _id_or_inherited(call_id))
    child = _EntryKind.CHILD.entry(f"{name}")
    start = _EntryKind.START.entry(child)
    if child not in flow.names.used or start not in flow.history:
        raise flow.run.refuse(f"the handler asks for the id of child '{name}'; start that child first")
    return await flow.id_of_child(child)


def _intercept_child(flow: _Flow, entry: str, task: Json, start: _ChildStart) -> None:
    """An interceptor's exception ends the run, because a later run could not repeat it for the handler."""
    if not flow.interceptors.starts or task["kind"] in (_VOTE_KIND, _WINNER_KIND):
        return _request_child(flow, entry, task, start)
    new = NewTask(flow.child_ids.get(entry) or f"{flow.run.id}:{_EntryKind.CHILD.subject(entry)}", task)

    def request() -> None:
        with _Around(flow.interceptors.starts, new):
            _request_child(flow, entry, new._applied_to(task), start)

    try:
        _context_without_steps().run(request)
    except Exception as error:
        flow.steps.stacks.log(f"an interceptor has refused task '{new.id}'", error)
        why = f"an interceptor has refused '{entry}': {_describe(error)}"
        if isinstance(error, WrongVersion):
            raise flow.run.wrong_version(why) from error
        raise flow.run.leave({"error": why, "permanent": isinstance(error, PermanentFailure)}) from error


def _request_child(flow: _Flow, entry: str, task: Json, start: _ChildStart) -> None:
    run, history, is_shielded = flow.run, flow.history, flow.scope.is_shielded
    task, what = _checked_child(run, entry, task), f"the payload of '{entry}'"
    payload = start.payload
    is_put_off = _needs_reference(payload) and start.is_on_loop
    data = b" " * _LONGEST_REFERENCE if is_put_off else run.upload(what, payload)
    task = {**task, **_field("payload", data)}
    if is_put_off:
        history.unsent.uploads.append(lambda: task.update(_field("payload", run.upload(what, payload))))
    if is_shielded:
        history.mark_uncancellable(entry)
    size = len(data) + len(_dump(task.get("tags")))
    size += sum(len(_dump(task[it])) for it in ("taskHeaders", "tracestate") if it in task)
    # The mesh has one word for all children that a cancel of their parent spares.
    request = {"task": task, "check": task["kind"], "detached": start.is_detached or is_shielded}
    if is_shielded and not start.is_detached and run.has_fix_mark and run.has(_Feature.FIX_MARKS):
        request["owned"] = True
    history.start(entry, {**request, "taskId": start.task_id} if start.task_id else request, size)


def _checked_child(run: _Run, entry: str, task: Json) -> Json:
    if _has_tags(task):
        run.require(_Feature.NOTES, f"'{entry}' has tags")
    if task.get("taskHeaders") and not run.has(_Feature.HEADERS):
        raise run.refuse(f"'{entry}' has headers, for which all peers need release 0.5; finish the upgrade, and"
                         " retry this task")
    try:
        return _with_checked_headers(task)
    except ValueError as error:
        raise run.refuse(f"'{entry}' is invalid: {error}") from None
