"""Durable workflows and jobs on a mesh. This program needs a peer, such as that of `mesh up`, and no other package.

    import mesh

    ORDER = mesh.Kind.workflow("order", int, str)
    RECEIPT = mesh.Kind.job("receipt", str, None, retries=5)
    APPROVED = mesh.Signal("approved", str)
    worker = mesh.Worker()  # the peers in MESH_URL, or http://127.0.0.1:7070

    def charge(cents: int, key: str) -> str:  # stands for a bank, which drops a repeated key
        return f"paid {cents} cents"

    @worker.handle(ORDER)
    def order(task: mesh.Task, cents: int) -> str:
        payment = task.step("charge", lambda: charge(cents, task.idempotency_key()))
        approver = task.signal(APPROVED)  # may take days
        task.child("receipt", RECEIPT, payment).get()
        return f"{payment}, approved by {approver}"

    @worker.handle(RECEIPT)
    def receipt(job: mesh.Job, text: str) -> None:
        print("mailing", text, "with the key", job.idempotency_key())

    with worker:  # a service calls worker.run()
        placed = worker.client.start(ORDER, 1200)
        placed.signal(APPROVED, "Ada")
        print(placed.result())  # paid 1200 cents, approved by Ada

After a crash or a wait, a workflow's handler runs again from its top, and its finished steps return their stored
results. So I/O, clocks and chance belong in steps. A job is ordinary code, and its whole handler is one step.
A step may run twice, so give its idempotency key to each system that it changes.

Begin with Kind, Client, Worker, Task and Job. AsyncClient and AsyncTask serve asyncio, and mesh.testing runs workflows
without a peer. Workflows and jobs need Python 3.10 or later; the rest also runs on 3.9.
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
