"""Durable runs of the OpenAI Agents SDK. This package needs openai-agents.

    @worker.handle(SUPPORT)
    async def support(task: mesh.AsyncTask, question: str) -> str:
        with durable(task):
            return str((await Runner.run(agent, question)).final_output)

The SDK's loop is handler code, so a replay builds the conversation again from the results of the steps.
_durable chooses the adapter: _exact, or the frozen _release05. Both use the other modules.
"""

from __future__ import annotations

from ._calls import Call, current_call
from ._durable import durable
from ._marks import as_step, in_handler
from ._old_failures import ModelFailure

__all__ = ["Call", "ModelFailure", "as_step", "current_call", "durable", "in_handler"]
