"""The engine, which replays a handler as docs/internals/histories.md says.

Its rooms are host, history, flow, calls and loop, and each uses only those before it. This folder stands on top:
_Handler puts a run together, _ExactEndings ends it, _Execution makes its report, and _Batch runs the next tasks of
its key.

A run is one coroutine. A plain handler's thread drives it to its end without a loop, and each wait blocks. For an
async handler, it is a task on the event loop, and each wait suspends. _Run.may_suspend() tells the two apart.
A wait for an event ends the run, unless _Parking keeps it alive for the task's next claim.
"""
