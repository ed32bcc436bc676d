"""Runs workflows without a mesh, with a clock that skips. pytest gets a WorkflowKit as the fixture `mesh_kit`.

The engine and the client are the real ones. _Door answers their requests, _Scheduler runs the tasks,
_Ledger and _Record have the rules of a mesh, and _Replays looks for code that would not survive a crash.
_exports replays the tasks of a real mesh, and _unread checks the values that such a replay has not come to.
The dry replay is in mesh._checks, and _new_process repeats it.
"""

from ._exports import ReplayResult
from ._kit import WorkflowKit, both_ways

__all__ = ["ReplayResult", "WorkflowKit", "both_ways"]
