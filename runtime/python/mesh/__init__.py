"""Tasks and durable workflows of a mesh, for Python 3.9 and later. It needs no other package.

    worker = mesh.Worker(mesh.Client("http://127.0.0.1:7070"))

    @worker.handle("order", sticky_cancel=True)
    def order(task: mesh.Task) -> str:
        receipt = task.step("charge", charge, task.payload)
        task.signal("approved")
        return task.step("ship", ship, receipt, retries=5)

    worker.run()

Whatever a handler has seen and acted on is stored with its task, and every later run sees the same.

Begin with Client, Worker and Task. _Flow has the rules of a replay, _Steps runs and retries steps,
_Cancellation delivers a cancel, _UnsentRequests sends what _History adds, and _Execution ends a run. They follow
docs/histories.md, like the Java package dev.mesh.task.replay. _Freezer and _Thawer copy failures,
and _LeaseKeeper starts a process that renews leases.

Each call of the clients is one coroutine, which _call offers both plain and async. _Peers repeats a
request at the next peer, and _Connection speaks HTTP.

The build joins the modules of runtime/python/mesh into a single file mesh.py. So their names share one
namespace, and a leading underscore means private to the library. List a new module in single-file.xml,
import its names with `from ._module import name`, and use each top-level name once; test_layout.py checks that.
`python3 -m unittest discover -s tests` in runtime/python runs the tests; most need a peer in MESH_URL.
"""

from __future__ import annotations

from ._async_task import AsyncRequest, AsyncTask
from ._awaiting import AsyncPending
from ._client import AsyncClient, Client
from ._errors import Cancelled, MeshError, NoReply, NotCompleted, PermanentFailure, WrongVersion
from ._handles import AsyncHandle, Handle
from ._kinds import Kind, Signal
from ._leases import _LeaseProcess as _LeaseProcess
from ._locks import Lock, LockLost
from ._memory import AsyncMemory, Change, Entry, Memory, VersionMismatch
from ._pending import Pending
from ._replies import Request
from ._streams import StreamEvent
from ._task import Handler as Handler, Task, Work as Work
from ._transport import OutcomeUnknown
from ._values import Json as Json, Seconds as Seconds, T as T
from ._votes import Verdict
from ._worker import Worker

__all__ = ["AsyncClient", "AsyncHandle", "AsyncMemory", "AsyncPending", "AsyncRequest", "AsyncTask", "Cancelled",
           "Change", "Client", "Entry", "Handle", "Kind", "Lock", "LockLost", "Memory", "MeshError", "NoReply",
           "NotCompleted", "OutcomeUnknown", "Pending", "PermanentFailure", "Request", "Signal", "StreamEvent",
           "Task", "Verdict", "VersionMismatch", "Worker", "WrongVersion"]
