"""Lists all recorded workflows. As a program, it works for the recorder at a URL.

The recordings need the modules recorded_*.py with their handlers and classes as they are, so only add new ones.
A handler that must differ between its runs asks for task.attempt, which a replay takes from the recorded claim.
"""

from __future__ import annotations

import sys
import urllib.request
from typing import Callable

import mesh
from recorded_branches import Branches
from recorded_calls import Calls, Handlers, Users
from recorded_values import Values
from recorded_workflows import Workflows


def handlers_of(group: str, witness: Callable[[str], object], is_new_code: bool) -> Handlers:
    """group: "agent", "model" or "exact" for the kinds with that prefix, which not every Python can run; or empty"""
    if group == "agent":
        from recorded_agents import Agents
        from recorded_exact_agents import ExactAgents
        return [it for part in (Agents, ExactAgents) for it in part(witness, is_new_code).handlers()]
    if group == "exact":
        from recorded_exact import ExactKinds
        from recorded_exact_async import AsyncExactKinds
        return [it for part in (ExactKinds, AsyncExactKinds) for it in part(witness, is_new_code).handlers()]
    if group == "model":
        from recorded_models import Models
        return Models(witness, is_new_code).handlers()
    return [it for part in (Workflows, Calls, Values, Branches) for it in part(witness, is_new_code).handlers()]


def interceptors_of(kind: str) -> list[mesh.Interceptor]:
    return [Users()] if kind == "contexts" else []


def work_at(url: str) -> None:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    worker = mesh.Worker(mesh.Client(url), name="python", lease_process=False)
    intercepted = mesh.Worker(mesh.Client(url, interceptors=[Users()]), name="intercepted", lease_process=False)
    for group in ("", "model", "agent", "exact"):
        for kind, handler in handlers_of(group, lambda step: opener.open(f"{url}/work/{step}").close(), False):
            (intercepted if interceptors_of(getattr(kind, "name", kind)) else worker).handle(kind)(handler)
    with intercepted:
        worker.run()


if __name__ == "__main__":
    work_at(sys.argv[1])
