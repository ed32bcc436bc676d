"""The names of the calls of an agent, and the call that is running."""

from __future__ import annotations

import collections
import contextlib
import contextvars
import hashlib
import re
from typing import Any, Iterator

import mesh

from .._core._errors import _refusal

Stored = dict[str, Any]  # the result of a step

_MAX_NAME = 80  # leaves room for a suffix within the mesh's 100 characters


def digest(value: object) -> str:
    return hashlib.sha256(ascii(value).encode()).hexdigest()[:12]


class CallNames:
    """The names that one run of a handler has used."""

    def __init__(self) -> None:
        self._uses: collections.Counter[str] = collections.Counter()

    def new(self, parent: str, part: str) -> str:
        """Returns PARENT.PART, with a number from its second use on."""
        name = first = ".".join(filter(None, (parent, re.sub(r"[^A-Za-z0-9_-]", "_", part) or "_")))
        while self._uses[name]:
            self._uses[first] += 1
            name = f"{first}-{self._uses[first]}"
        self._uses[name] += 1
        return name if len(name) <= _MAX_NAME else f"{digest(name)}.{name[13 - _MAX_NAME:]}"


class Call:
    """A call of a tool or a guardrail.

    name: unique in the task, and the same in every replay. It suits a step, a child or a vote
    """

    def __init__(self, task: mesh.AsyncTask, name: str, key: str = "") -> None:
        self.task = task
        self.name = name
        self._key = key

    @property
    def key(self) -> str:
        """A UUID for idempotency: the same in each replay and retry of this call, and another one for any other call.

        Raises PermanentFailure in a guardrail of the input, and in an agent that runs inside a step.
        """
        if not self._key:
            raise _refusal(
                f"'{self.name}' is a guardrail of the input, or runs an agent inside its step, so there is no key for"
                " idempotency; use in_handler, and in a guardrail take the key from task.uuid()")
        return self._key


_running: contextvars.ContextVar[Call | None] = contextvars.ContextVar("mesh_agent_call", default=None)


@contextlib.contextmanager
def running(call: Call | None) -> Iterator[None]:
    before = _running.set(call)
    try:
        yield
    finally:
        _running.reset(before)


def current_call() -> Call:
    """Returns the call of the running tool or guardrail. Raises RuntimeError elsewhere."""
    if not (call := _running.get()):
        raise RuntimeError("no tool or guardrail of a durable agent is running; run the agent inside durable(task)")
    return call
