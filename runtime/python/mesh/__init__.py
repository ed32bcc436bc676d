"""Tasks and durable workflows of a mesh, for Python 3.9 and later. It needs no other package.

    worker = mesh.Worker(mesh.Client("http://127.0.0.1:7070"))

    @worker.handle("order", sticky_cancel=True)
    def order(task: mesh.Task) -> str:
        receipt = task.step("charge", charge, task.payload)
        task.signal("approved")
        return task.step("ship", ship, receipt, retries=5)

    worker.run()

Whatever a handler has seen and acted on is stored with its task, and every later run sees the same.

Begin with Client, Worker and Task. README.md shows the order of the packages, and each one's __init__.py says where to
begin in it. Stored failures and pickles name a class by its module, so each class that a program can hold sets its
__module__; see _flat_name.

The build joins the modules of runtime/python/mesh into a single file mesh.py. So their names share one
namespace, and a leading underscore means private to the library. List a new module in single-file.xml, import its
names with `from ._module import name`, and use each top-level name once. tests/test_layout.py checks that.
"""

from __future__ import annotations

from ._clients._client import AsyncClient, Client
from ._clients._handles import AsyncHandle, Handle
from ._clients._locks import Lock, LockLost
from ._clients._memory import AsyncMemory, Change, Entry, Memory, VersionMismatch
from ._clients._passes import Pass
from ._codec._conversions import register_class
from ._codec._kinds import Kind, Signal
from ._core._errors import (
    Cancelled,
    MeshError,
    NoReply,
    NotCompleted,
    PermanentFailure,
    Rejected,
    RetryAfter,
    StepStopped,
    WrongVersion,
)
from ._core._values import Json as Json, Seconds as Seconds, T as T
from ._http._interceptors import Interceptor, NewTask, OutgoingSignal, TaskRun
from ._http._streams import StreamEvent
from ._http._transport import OutcomeUnknown
from ._replay.calls._async_task import AsyncChild, AsyncRequest, AsyncStep, AsyncTask
from ._replay.calls._awaiting import AsyncPending
from ._replay.calls._child_handles import Child
from ._replay.calls._job import Job
from ._replay.calls._listening import Listening
from ._replay.calls._replies import Request
from ._replay.calls._task import Handler as Handler, Task, Work as Work
from ._replay.calls._undos import Undone
from ._replay.calls._votes import Verdict
from ._replay.flow._pending import Pending, Step
from ._replay.host._leases import _LeaseProcess as _LeaseProcess
from ._workers._worker import Worker

__all__ = ["AsyncChild", "AsyncClient", "AsyncHandle", "AsyncMemory", "AsyncPending", "AsyncRequest", "AsyncStep",
           "AsyncTask", "Cancelled", "Change", "Child", "Client", "Entry", "Handle", "Interceptor", "Job", "Kind",
           "Listening", "Lock", "LockLost", "Memory", "MeshError", "NewTask", "NoReply", "NotCompleted",
           "OutcomeUnknown", "OutgoingSignal", "Pass", "Pending", "PermanentFailure", "Rejected", "Request",
           "RetryAfter", "Signal", "Step", "StepStopped", "StreamEvent", "Task", "TaskRun", "Undone", "Verdict",
           "VersionMismatch", "Worker", "WrongVersion", "register_class"]
