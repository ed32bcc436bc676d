"""Resumes a RunState that was read from JSON. Such a state holds the program's own agents, which make no steps."""

from __future__ import annotations

from typing import Any

import agents

from ..._core._errors import _refusal
from ._views import View


def has_views(input: Any) -> bool:
    return not isinstance(input, agents.RunState) or all(isinstance(it.agent, View) for it in input.get_interruptions())


async def with_views(agent: Any, state: Any) -> Any:
    """Reads a state again, now with the view of its agent. A context that is no mapping stays the same object."""
    contexts: list[Any] = []

    def keep(context: Any) -> dict[str, Any]:
        contexts.append(context)
        return {}

    stored = state.to_json(context_serializer=keep, include_tracing_api_key=True)
    state = await agents.RunState.from_json(agent, stored, context_override=contexts[0] if contexts else None)
    if not has_views(state):
        raise _refusal(f"the run of '{agent.name}' has a state from JSON, whose calls would be no steps"
                       f" with openai-agents {agents.__version__}; pass result.to_state() itself")
    return state
