"""The recorded workflows of the adapter for the OpenAI Agents SDK, with exact kinds."""

from __future__ import annotations

import contextlib
from typing import Any

import agents

import mesh
from mesh.openai_agents import as_step, current_call, durable, in_handler
from recorded_agents import CONFIG, Agents, ScriptedModel
from recorded_calls import Handlers, guests
from recorded_exact import exact
from recorded_workflows import Address


class ExactAgents(Agents):
    def handlers(self) -> Handlers:
        return [(exact("agent-exact"), self.buy), (exact("agent-exact-guests"), self.greet),
                (exact("agent-exact-handoff"), self.support)]

    async def buy(self, task: mesh.AsyncTask) -> str:
        async def refund(was: mesh.Undone[Any]) -> None:
            await task.emit(self.work("undo-pay", f"{was.key} {was.result}"))

        @as_step(undo=lambda was: task.step(current_call().name, refund, was))
        @agents.function_tool
        async def pay() -> Address:
            return self.work("pay", Address(str(current_call().key), 1))

        @agents.function_tool(failure_error_function=lambda *_: "declined")
        async def check() -> str:
            raise ValueError("no such card")

        @in_handler
        @agents.function_tool
        async def ask() -> str:
            await task.step(current_call().name, self.work, "mail", None, returns=None)
            return f"{current_call().key} {await task.signal('approved')}"

        agent = agents.Agent("shop", model=ScriptedModel(self.witness, ["pay"], ["check"], ["ask"]),
                             tools=[pay, check, ask])
        with contextlib.closing(agents.SQLiteSession("ada")) as session, durable(task):
            result = await agents.Runner.run(agent, "Buy tea.", session=session, run_config=CONFIG)
        return f"{result.final_output} {result.context_wrapper.usage.total_tokens} {await task.signal('go')}"

    async def greet(self, task: mesh.AsyncTask) -> str:
        """Asks in another order in the second run."""
        @as_step(at_most_once=True)
        @agents.function_tool
        async def find(run: agents.RunContextWrapper[str]) -> str:
            return f"the room of {run.context}"

        agent = agents.Agent("host", model=ScriptedModel(self.witness, ["find"]), tools=[find])
        seen = []
        for guest in guests(task.attempt > 1):
            with durable(task, name=guest, emit=False):
                seen.append((await agents.Runner.run(agent, "Greet.", context=guest, run_config=CONFIG)).final_output)
        return f"{seen} {await task.signal('go')}"
