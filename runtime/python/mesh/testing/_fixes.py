"""The kit's rules for tasks that wait for a fix. See docs/internals/histories.md."""

from __future__ import annotations

from .._core._values import Json
from .._stored._entries import _EntryKind, _kind_of
from ._endings import _EndingLedger
from ._record import _Record


def _roll_back(task: _Record) -> None:
    """Removes the traces of steps that have only failed, the versions in front of them, and a cancel at them."""
    history, note = task.history, task._wait_note()
    traces = {name: entry.split(":")[1] for name in history
              if _kind_of(entry := _EntryKind.START.subject(name)) in (_EntryKind.RETRY, _EntryKind.UNSEEN)}
    is_live = {step: bool(history[name]) if _kind_of(name) is _EntryKind.UNSEEN else True
               for name, step in traces.items()
               if _kind_of(name) is _EntryKind.UNSEEN or _EntryKind.START.subject(name) not in history}

    def has_only_failed(step: str) -> bool:
        kinds = _EntryKind.STEP, _EntryKind.FAILED, _EntryKind.ANNOUNCED, _EntryKind.STOP, _EntryKind.SUPPLIED
        return not (is_live.get(step) or step in note.working or any(it.entry(step) in history for it in kinds))

    for name, step in traces.items():
        if has_only_failed(step):
            del history[name]
    steps = [it for it in note.awaited if _kind_of(it) is _EntryKind.STEP]
    if note.working or (note.awaited and not (steps and all(map(has_only_failed, steps)))):
        return
    history[_EntryKind.NOTE.entry()] = b""

    def is_cancel_at_failed_step(name: str) -> bool:
        return (_kind_of(name) is _EntryKind.CANCELLED and _kind_of(call := history[name].decode()) is _EntryKind.STEP
                and has_only_failed(call))

    acts = [it for it in history if _kind_of(it).is_by_handler and _kind_of(it).is_replayed]
    while acts and (_kind_of(acts[-1]) is _EntryKind.VERSION or is_cancel_at_failed_step(acts[-1])):
        del history[acts.pop()]


class _FixLedger(_EndingLedger):
    """A ledger in which a marked task stays open after a defect."""

    FIRST_PAUSE_MILLIS = 1_000
    LONGEST_PAUSE_MILLIS = 30_000

    defective: _Record | None = None  # has begun to wait, and the test has yet to hear of that

    def end_run(self, task: _Record, end: Json) -> None:
        if not (end.get("wrongVersion") and self._lets_wait(task, end["error"])):
            super().end_run(task, end)
        elif task.has_exact_mark():
            _roll_back(task)
        if self.defective is not task:
            task.defective_since = None

    def refuse(self, task: _Record, error: str) -> None:
        if not self._lets_wait(task, error):
            super().refuse(task, error)

    def fail(self, task: _Record, error: str, is_permanent: bool = False, may_retry: bool = True) -> None:
        is_counted = task.fix_mark().is_counted or task.has_own_retries()
        if is_permanent or is_counted or not (may_retry and self._lets_wait(task, error)):
            super().fail(task, error, is_permanent, may_retry)

    def _lets_wait(self, task: _Record, error: str) -> bool:
        if not task.fix_mark().source or task.put_off_stop:
            return False
        task.defective_since = task.defective_since or self.now
        pause = min(max(self.now - task.defective_since, self.FIRST_PAUSE_MILLIS), self.LONGEST_PAUSE_MILLIS)
        task.error, task.token, task.not_before, self.defective = error, 0, self.now + pause, task
        return True
