"""Tasks and durable workflows of a mesh, for Python 3.9 and later. It needs no other package.

    worker = mesh.Worker(mesh.Client("http://127.0.0.1:7070"))

    @worker.handle("order", sticky_cancel=True)
    def order(task: mesh.Task) -> str:
        receipt = task.step("charge", charge, task.payload)
        task.signal("approved")
        return task.step("ship", ship, receipt, retries=5)

    worker.run()

Whatever a handler has seen and acted on is stored with its task, and every later run sees the same.

The modules stand in floors, from the ground up. A module imports only those that are listed before it.

    values    _errors _values _blocks _hints _classes _json_forms _additions _losses _defaults _simple _typed
    packing   _tagger _packing _state_parts _unknown_fields _kinds
    stored    _entries _library_objects _freezer _thawer _old_releases _failures
    http      _routes _modes _interceptors _connections _transport _headers
    client    _large _streams _key_order _task_calls _schedules _passes _handles _watches _memory _locks _client
    run       _background _waiting _leases _reports _run _cache _kept
    replay    _rules _late _unsent _history _notes _stacks _run_values _fingerprints _namesakes _names
    calls     _pending _signals _variables _tries _steps _checkpoints _caught _cancellation _key_state _branches
    children  _votes _children
    flow      _turns _flow _parking _execution
    handler   _replies _step_calls _base_task _task
    async     _start_order _loop_host _awaiting _async_task
    worker    _batches _handlers _claims _slots _evictions _worker

Begin with Client, Worker and Task. _Flow has the rules of a replay, _Turns those of waits, and _Execution ends a run.
They follow docs/histories.md, like the Java package dev.mesh.task.replay. _Driver and _LoopHost apply the same rules
to async handlers. _EntryKind lists the entries of a history, _HandlerRules says what a Kind changes, and
_old_releases has what serves only older releases.

A run is one coroutine, too. A plain handler's thread drives it to its end without a loop, and each wait blocks. For an
async handler, it is a task on the event loop, and each wait suspends. _Run.may_suspend() tells the two apart.
A wait for an event ends the run, unless _Parking keeps it alive for the task's next claim.

Each value goes through _pack, which reads it back with _Converter, and stores what the JSON lacks as _additions.

Each call of the clients is one coroutine, which _call offers both plain and async. _Peers repeats a
request at the next peer, and _Connection speaks HTTP. The test kit in mesh.testing stands on top of all floors,
and so do the spans in mesh.opentelemetry and the adapter in mesh.openai_agents.

Stored failures and pickles name a class by its module, so public classes and exceptions stay in their modules.

The build joins the modules of runtime/python/mesh into a single file mesh.py. So their names share one
namespace, and a leading underscore means private to the library. List a new module above and in single-file.xml,
import its names with `from ._module import name`, and use each top-level name once. tests/test_layout.py checks that.
"""

from __future__ import annotations

from ._clients._client import AsyncClient, Client
from ._clients._handles import AsyncHandle, Handle
from ._clients._locks import Lock, LockLost
from ._clients._memory import AsyncMemory, Change, Entry, Memory, VersionMismatch
from ._clients._passes import Pass
from ._codec._kinds import Kind, Signal
from ._core._errors import Cancelled, MeshError, NoReply, NotCompleted, PermanentFailure, RetryAfter, WrongVersion
from ._core._values import Json as Json, Seconds as Seconds, T as T
from ._http._interceptors import Interceptor, NewTask, TaskRun
from ._http._streams import StreamEvent
from ._http._transport import OutcomeUnknown
from ._replay.calls._async_task import AsyncRequest, AsyncTask
from ._replay.calls._awaiting import AsyncPending
from ._replay.calls._replies import Request
from ._replay.calls._task import Handler as Handler, Task, Work as Work
from ._replay.calls._votes import Verdict
from ._replay.flow._pending import Pending
from ._replay.host._leases import _LeaseProcess as _LeaseProcess
from ._workers._worker import Worker

__all__ = ["AsyncClient", "AsyncHandle", "AsyncMemory", "AsyncPending", "AsyncRequest", "AsyncTask", "Cancelled",
           "Change", "Client", "Entry", "Handle", "Interceptor", "Kind", "Lock", "LockLost", "Memory", "MeshError",
           "NewTask", "NoReply", "NotCompleted", "OutcomeUnknown", "Pass", "Pending", "PermanentFailure", "Request",
           "RetryAfter", "Signal", "StreamEvent", "Task", "TaskRun", "Verdict", "VersionMismatch", "Worker",
           "WrongVersion"]
