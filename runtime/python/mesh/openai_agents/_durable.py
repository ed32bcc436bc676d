"""Chooses the adapter for a run of a handler."""

from __future__ import annotations

import threading
from typing import ContextManager

import agents

import mesh

from .._codec._kinds import _DEFAULT_RETRIES
from ._exact import _runner

_lock = threading.Lock()  # workers may have several loops


def durable(task: mesh.AsyncTask, *, name: str = "", emit: bool = True, retries: int = _DEFAULT_RETRIES,
            backoff: tuple[mesh.Seconds, mesh.Seconds] = (1, 60),
            timeout: mesh.Seconds | None = None) -> ContextManager[None]:
    """Returns a block in which Runner.run() and run_streamed() make a step of each model call, tool and guardrail.

    name: stands in front of the names of these steps
    emit: whether the agent's text goes to the task's stream; that of a nested agent never does
    retries, backoff, timeout: those of each call of a model, as for a step. Unless you name the retries, a task
        that waits for a fix outlasts an outage of the provider
    """
    if not isinstance(task, mesh.AsyncTask):
        raise TypeError(f"an agent cannot run in a {type(task).__name__}; use an async handler and its mesh.AsyncTask")
    if not hasattr(agents, "ToolTimeoutError"):
        raise RuntimeError(f"openai-agents {agents.__version__} is too old for durable runs; install 0.10.5 or later")
    options = {"retries": retries, "backoff": backoff, "timeout": timeout}
    with _lock:
        if task._flow.run.mode.is_exact:
            is_final = retries is not _DEFAULT_RETRIES or not task._flow.run.waits_for_fix
            return _runner.block(task, name, emit, {**options, "final_failure": is_final})
        from ._release05._runner import block
        return block(task, name, emit, options)
