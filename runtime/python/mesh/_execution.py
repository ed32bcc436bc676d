"""The start and the end of a run."""

from __future__ import annotations

import contextlib
from typing import Any, Callable

from ._entries import _EntryKind, _kind_of, _starts_pause
from ._errors import Cancelled, PermanentFailure, WrongVersion, _describe, _Left, _log, _text_of, _with_causes
from ._failures import _freeze
from ._flow import _Flow
from ._old_releases import _Feature, _warn_of_ignored_policy
from ._packing import _Place
from ._run import _storing
from ._steps import _value_of
from ._values import Json, _field


class _Execution:
    """Calls a handler once, and turns what it returns or raises into the run's last report."""

    MAX_FAILURE_BYTES = 8 * 1024

    def __init__(self, flow: _Flow) -> None:
        self.flow = flow
        self.run = flow.run
        self.history = flow.history
        self._has_undone = False
        self._kind = flow.rules.policy if flow.run.has(_Feature.POLICIES) else None
        self._thrown: BaseException | None = None

    def execute(self, handler: Callable[[], Any]) -> Json | None:
        """Calls the handler, and returns the report of its end; None if the run is lost."""
        run, unsent, is_own_end = self.run, self.history.unsent, False
        with contextlib.suppress(_Left):
            self.history.load()
            self.flow.values.choices.load()
            self._announce_policy()
            if self.flow.rules.policy and not run.has(_Feature.POLICIES):
                _warn_of_ignored_policy(self.flow.rules.policy)
            run.leave(self._call_handler(handler))
            is_own_end = True
        if run.is_forked():
            return None
        if not is_own_end and not run.is_lost and run.end and "error" in run.end:
            _log.warning("an attempt of task '%s' has failed: %s", run.id, run.end["error"])
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                self._add_last_requests(run.end, is_own_end)
        unsent.close()
        with contextlib.suppress(_Left):
            if run.end and not run.is_lost:
                unsent.make_room_for(run.end)
        return None if run.is_lost else {**(run.end or {}), "steps": unsent.rest()}

    def _announce_policy(self) -> None:
        """Tells the mesh the kind's time-out, or that the kind no longer has the noted one."""
        kind, noted = self._kind, self.history.text(_EntryKind.POLICY.entry())
        if kind and (noted != kind._policy if noted else kind.timeout):
            self.history.unsent.add_policy(_storing(_EntryKind.POLICY.entry(), kind._policy.encode()))

    def _note_failure(self, policy: str) -> None:
        """Adds the kind's retries to a failure, and for a child its exception."""
        run, unsent = self.run, self.history.unsent
        unsent.add(_storing(_EntryKind.POLICY.entry(), policy.encode()))
        if isinstance(self._thrown, Exception) and (":" in run.id or self.history.key_state() is not None):
            for keeps_library_objects in (run.has(_Feature.ADDITIONS), False):
                note = b"%d %s" % (run.token, _freeze(self._thrown, False, keeps_library_objects))
                if len(note) <= self.MAX_FAILURE_BYTES:
                    unsent.add(_storing(_EntryKind.LAST_FAILURE.entry(), note))
                    return

    def _call_handler(self, handler: Callable[[], Any]) -> Json:
        place = _Place("the result", self.flow.rules.policy.result if self.flow.rules.policy else Any)
        try:
            try:
                result = self.flow.values.checked(_value_of(handler(), self.run), place)
            except Exception as error:
                is_cancel = any(isinstance(it, Cancelled) for it in _with_causes(error))
                if not is_cancel or not self.history.is_cleanup():
                    raise
                result = b""
            with self.flow.call():
                self.flow.await_started()
                self.flow.check_replayed("has ended")
            return _field("result", self.run.upload("the result", result))
        except BaseException as error:
            self.run.check_goes_on()
            _log.warning("task '%s' has failed", self.run.id, exc_info=error)
            if self.run.is_forked():
                raise _Left() from error
            self.flow.steps.drain()
            end, self._thrown = self._failed(error), error
            may_keep = self.run.has(_Feature.KEPT_FAILURES) and not (end.get("permanent") or end.get("wrongVersion"))
            chain = list(_with_causes(error))
            self.flow.steps.drop_unseen_failures(lambda failure: may_keep and all(it is not failure for it in chain))
            self.run.check_goes_on()
            return end

    def _failed(self, error: BaseException) -> Json:
        chain = list(_with_causes(error))
        again = [name for name, stored in self.flow.failures.stored.items() if any(it is stored for it in chain)]
        if again and not self.history.is_replayed():  # other code has caught this failure, and gone on
            return {"error": self.history.left_out("fails"), "wrongVersion": True}
        if isinstance(error, WrongVersion) or any(it is self.flow.unhandled for it in chain):
            return {"error": _text_of(error), "wrongVersion": True}
        if isinstance(error, PermanentFailure):
            return {"error": _text_of(error), "permanent": True}
        return {"error": _describe(error), "permanent": bool(again) and not self._undo(again)}

    def _undo(self, names: list[str]) -> bool:
        """Removes stored failures that end the attempt, if the handler has done nothing since but pause."""
        history = self.history
        step = min(names, key=lambda it: history.position(_EntryKind.FAILED.entry(it)))
        failed_at = history.position(_EntryKind.FAILED.entry(step))
        since = [name for name, entry in history.entries.items()
                 if entry.position >= failed_at and _kind_of(name).is_by_handler and not _starts_pause(name)]
        has_only_failed = all(_EntryKind.FAILED.wraps(it, _EntryKind.STEP) for it in since)
        if self.run.has(_Feature.UNDO) and not self.flow.signals.marks and has_only_failed:
            for name in since:
                del history.entries[name]
            history.unsent.add(_storing(_EntryKind.UNDO.entry(), step.encode()))
            history.awaited, self._has_undone = [step], True
        return self._has_undone

    def _add_last_requests(self, end: Json, is_own_end: bool) -> None:
        history, timed_out = self.history, self.flow.timed_out
        # If the last call has timed out, the mesh decides whether a signal has come after all.
        is_withdrawn = (is_own_end and "wrongVersion" not in end and self.run.has(_Feature.LATE_SIGNALS) and timed_out
                        and timed_out.lapsed == history.last_call and history.unsent.withdraw(timed_out.lapsed))
        if self._kind and "error" in end and "wrongVersion" not in end:
            self._note_failure(self._kind._policy)
        history.add_tags()
        history.add_state()
        state = self.flow.next_key_state
        if state is not None and state != history.key_state() and not end.keys() & {"error", "waitFor"}:
            history.unsent.add(_storing(_EntryKind.NEXT_KEY_STATE.entry(), state))
        if timed_out and is_withdrawn:
            history.unsent.add(_storing(_EntryKind.NOTE.entry(), timed_out.encode()))
        elif "error" in end and (self.run.has_run_step or self._has_undone):
            history.note(self.flow.steps.working())  # a failed step is no longer open, so a fix may replace it
