"""Takes the calls of the SDK's Runner, also those of Agent.as_tool()."""

from __future__ import annotations

from typing import Any

import agents
from agents.run import AgentRunner, get_default_agent_runner, set_default_agent_runner


class ChainedRunner(AgentRunner):
    """A default runner that hands each run to the earlier one. So both adapters can work in one process."""

    def __init__(self, earlier: AgentRunner) -> None:
        self.earlier = earlier

    @classmethod
    def install(cls) -> None:
        """Adds a runner of this class unless the chain has one. Is not thread-safe."""
        runner = first = get_default_agent_runner()
        while isinstance(runner, ChainedRunner):
            if isinstance(runner, cls):
                return
            runner = runner.earlier
        set_default_agent_runner(cls(first))

    def run_sync(self, starting_agent: Any, input: Any, **options: Any) -> agents.RunResult:
        return self.earlier.run_sync(starting_agent, input, **options)
