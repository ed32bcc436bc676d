"""The exceptions of the frozen adapter.

They are always loaded, because a parent or a client reads them from the history of a task that it has not run.
"""

from __future__ import annotations

import sys

import agents

import mesh


class ModelFailure(Exception):
    """A call of a model that the provider has refused, or that has used up its retries. Exact runs never raise it."""

    __module__ = "mesh.openai_agents"
    status = 0  # of HTTP; 0 without an answer
    code = ""  # the provider's, like "context_length_exceeded"


class _Refused(ModelFailure, mesh.PermanentFailure):
    """A request that no retry can help."""


class _Throttled(ModelFailure, mesh.RetryAfter):
    """An answer that names the time of the next try."""


class InvalidAnswer(ModelFailure, mesh.RetryAfter, agents.ModelBehaviorError):
    """An answer that the SDK would refuse."""


class _Cancelled(mesh.Cancelled, agents.AgentsException):
    pass


class _WrongVersion(mesh.WrongVersion, agents.AgentsException):
    pass


class _OutcomeUnknown(mesh.OutcomeUnknown, mesh.PermanentFailure, agents.AgentsException):
    """Is permanent, because a retry of the tool's step could repeat the effect."""


class _PermanentFailure(mesh.PermanentFailure, agents.AgentsException):
    pass


class NotRepeatable(Exception):
    """A change that a replay cannot make. The message continues "the step has changed"."""


# Histories name these classes by their modules in release 0.5.
for _module, _classes in (("_provider", [_Refused, _Throttled, InvalidAnswer]), ("_changes", [NotRepeatable]),
                          ("_tools", [_Cancelled, _WrongVersion, _OutcomeUnknown, _PermanentFailure])):
    sys.modules[f"mesh.openai_agents.{_module}"] = sys.modules[__name__]
    for _class in _classes:
        _class.__module__ = f"mesh.openai_agents.{_module}"
