"""The kit's rules for tasks that wait for a fix. See docs/internals/histories.md."""

from __future__ import annotations

from .._core._values import Json
from ._endings import _EndingLedger
from ._record import _Record


class _FixLedger(_EndingLedger):
    """A ledger in which a marked task stays open after a defect."""

    FIRST_PAUSE_MILLIS = 1_000
    LONGEST_PAUSE_MILLIS = 30_000

    defective: _Record | None = None  # has begun to wait, and the test has yet to hear of that

    def end_run(self, task: _Record, end: Json) -> None:
        if not (end.get("wrongVersion") and self._lets_wait(task, end["error"])):
            super().end_run(task, end)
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
        if not task.fix_mark().waits or task.put_off_stop:
            return False
        task.defective_since = task.defective_since or self.now
        pause = min(max(self.now - task.defective_since, self.FIRST_PAUSE_MILLIS), self.LONGEST_PAUSE_MILLIS)
        task.error, task.token, task.not_before, self.defective = error, 0, self.now + pause, task
        return True
