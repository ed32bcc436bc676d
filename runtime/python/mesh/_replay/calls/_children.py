"""Asks the mesh for new children."""

from __future__ import annotations

from ..._codec._kinds import _WINNER_KIND
from ..._core._errors import PermanentFailure, WrongVersion, _describe
from ..._core._values import Json, _dump, _field
from ..._http._headers import _with_checked_headers
from ..._http._interceptors import NewTask, _Around, _Interceptors
from ..._http._large import _LONGEST_REFERENCE, _needs_reference
from ..._http._routes import _has_tags
from ..._stored._entries import _EntryKind
from ..._stored._old_releases import _Feature
from ..flow._cancellation import _Cancellation
from ..flow._variables import _context_without_steps
from ..history._history import _History
from ..history._stacks import _Stacks
from ._votes import _VOTE_KIND


class _Children:
    """Starts the children that no earlier run has started."""

    def __init__(self, history: _History, cancels: _Cancellation, stacks: _Stacks, interceptors: _Interceptors) -> None:
        self._run = history.run
        self._history = history
        self._cancels = cancels
        self._stacks = stacks
        self._parts = interceptors.starts

    def start(self, entry: str, task: Json, is_detached: bool, payload: bytes, is_on_loop: bool) -> None:
        """An interceptor's exception ends the run, because a later run could not repeat it for the handler."""
        if not self._parts or task["kind"] in (_VOTE_KIND, _WINNER_KIND):
            return self._request(entry, task, is_detached, payload, is_on_loop)
        new = NewTask(f"{self._run.id}:{_EntryKind.CHILD.subject(entry)}", task)

        def request() -> None:
            with _Around(self._parts, new):
                self._request(entry, new._applied_to(task), is_detached, payload, is_on_loop)

        try:
            _context_without_steps().run(request)
        except Exception as error:
            self._stacks.log(f"an interceptor has refused task '{new.id}'", error)
            why = f"an interceptor has refused '{entry}': {_describe(error)}"
            if isinstance(error, WrongVersion):
                raise self._run.wrong_version(why) from error
            raise self._run.leave({"error": why, "permanent": isinstance(error, PermanentFailure)}) from error

    def _request(self, entry: str, task: Json, is_detached: bool, payload: bytes, is_on_loop: bool) -> None:
        run, history, is_shielded = self._run, self._history, self._cancels.shields > 0
        task, what = self._checked(entry, task), f"the payload of '{entry}'"
        is_put_off = _needs_reference(payload) and is_on_loop
        data = b" " * _LONGEST_REFERENCE if is_put_off else run.upload(what, payload)
        task = {**task, **_field("payload", data)}
        if is_put_off:
            history.unsent.uploads.append(lambda: task.update(_field("payload", run.upload(what, payload))))
        if is_shielded:
            history.mark_uncancellable(entry)
        size = len(data) + len(_dump(task.get("tags")))
        size += sum(len(_dump(task[it])) for it in ("taskHeaders", "tracestate") if it in task)
        history.start(entry, {"task": task, "check": task["kind"], "detached": is_detached or is_shielded}, size)

    def _checked(self, entry: str, task: Json) -> Json:
        run = self._run
        if _has_tags(task):
            run.require(_Feature.NOTES, f"'{entry}' has tags")
        if task.get("taskHeaders") and not run.has(_Feature.HEADERS):
            raise run.refuse(f"'{entry}' has headers, for which all peers need release 0.5; finish the upgrade, and"
                             " retry this task")
        try:
            return _with_checked_headers(task)
        except ValueError as error:
            raise run.refuse(f"'{entry}' is invalid: {error}") from None
