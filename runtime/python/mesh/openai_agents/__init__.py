"""Durable runs of the OpenAI Agents SDK. This package needs openai-agents.

    @worker.handle(SUPPORT)
    async def support(task: mesh.AsyncTask, question: str) -> str:
        with durable(task):
            return str((await Runner.run(agent, question)).final_output)

The SDK's loop is handler code, so a replay builds the conversation again from the results of the steps. _runner begins
a run, and _seams leads its calls of models (_models), tools (_tools) and checks (_guardrails) into steps. _places names
these steps, _provider makes one try at the provider, and _outputs stores a tool's result. The frozen package
_release05 stores what a step has changed in the run's data, unless the run is exact.
"""

from __future__ import annotations

from ._release05._places import Call, current_call
from ._release05._provider import ModelFailure
from ._release05._runner import durable
from ._release05._tools import in_handler

__all__ = ["Call", "ModelFailure", "current_call", "durable", "in_handler"]
