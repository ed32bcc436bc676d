"""The recorded workflows of the adapter for the OpenAI Agents SDK."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, AsyncIterator, Callable

import agents
from openai.types import responses

import mesh
from mesh.openai_agents import current_call, durable, in_handler
from recorded_calls import Handlers
from recorded_workflows import Address, Workflows, kind

CONFIG = agents.RunConfig(tracing_disabled=True)
PRICES: dict[str, int] = {}


class Pool:
    """Stands for a client, which is no data."""

    def __init__(self) -> None:
        self.uses = 0

    def __deepcopy__(self, memo: object) -> Pool:
        return self


class Till:
    def __init__(self) -> None:
        self.cents = 0


@dataclass
class Shop:
    caches: list[dict[str, int]]
    cart: list[Address] = field(default_factory=list)
    labels: set[str] = field(default_factory=set)
    till: Till = field(default_factory=Till)
    pool: Pool = field(default_factory=Pool)


class ScriptedModel(agents.Model):
    """Calls the tools of one turn after the other, and then answers with all their results."""

    def __init__(self, witness: Callable[[str], object], *turns: list[str]) -> None:
        self.witness = witness
        self.turns = turns

    def answer(self, items: list[Any]) -> list[Any]:
        self.witness("model")
        results = {it["call_id"]: it["output"] for it in items if it.get("type") == "function_call_output"}
        if turn := next((it for it in self.turns if it[0] not in results), None):
            return [responses.ResponseFunctionToolCall(type="function_call", call_id=it, name=it, arguments="{}")
                    for it in turn]
        text = responses.ResponseOutputText(type="output_text", text=str(results), annotations=[])
        return [responses.ResponseOutputMessage(type="message", id="answer", role="assistant", status="completed",
                                                content=[text])]

    async def get_response(self, system_instructions: Any, input: Any, *_: Any, **__: Any) -> agents.ModelResponse:
        usage = agents.Usage(requests=1, input_tokens=3, output_tokens=2, total_tokens=5)
        return agents.ModelResponse(self.answer(input), usage, "response")

    async def stream_response(self, system_instructions: Any, input: Any, *_: Any, **__: Any) -> AsyncIterator[Any]:
        output = self.answer(input)
        if output[0].type == "message":
            yield responses.ResponseTextDeltaEvent.construct(type="response.output_text.delta",
                                                             delta=output[0].content[0].text)
        yield responses.ResponseCompletedEvent.construct(
            type="response.completed", response=responses.Response.construct(id="response", output=output))


class Agents(Workflows):
    def __init__(self, witness: Callable[[str], object], is_new_code: bool) -> None:
        super().__init__(witness, is_new_code)
        self.prices: dict[str, int] = {}

    def handlers(self) -> Handlers:
        return [(kind("agent"), self.support), (kind("agent-state"), self.shop)]

    async def support(self, task: mesh.AsyncTask) -> str:
        @agents.function_tool
        async def find() -> Address:
            return self.work("find", Address("Oslo", 1))

        @in_handler
        @agents.function_tool
        async def refund() -> str:
            call = current_call()
            key = await task.step(call.name, lambda: str(call.key))
            return f"{call.name} {await task.signal('approved')} {key == str(call.key)}"

        @agents.output_guardrail
        async def polite(context: Any, agent: Any, output: Any) -> agents.GuardrailFunctionOutput:
            return agents.GuardrailFunctionOutput(self.work("polite", "checked"), False)

        billing = agents.Agent("billing", model=ScriptedModel(self.witness, ["refund"]), tools=[refund],
                               output_guardrails=[polite])
        support = agents.Agent("support", model=ScriptedModel(self.witness, ["find"], ["transfer_to_billing"]),
                               tools=[find], handoffs=[billing])
        with durable(task):
            result = agents.Runner.run_streamed(support, "Refund order 7.", run_config=CONFIG)
            seen = [it.new_agent.name async for it in result.stream_events() if it.type == "agent_updated_stream_event"]
        seen += [result.final_output, result.output_guardrail_results[0].output.output_info]
        return f"{seen} {await task.signal('go')}"

    async def shop(self, task: mesh.AsyncTask) -> str:
        """A replay restores the changes to the run's own data, and leaves shared objects alone."""
        shop, added = Shop([PRICES, self.prices]), 0
        for cache in shop.caches:
            cache["tea"] = task.attempt

        @agents.function_tool
        async def add(run: agents.RunContextWrapper[Shop]) -> str:
            nonlocal added
            added += 1
            run.context.cart.append(Address("Oslo", 1))
            run.context.pool.uses += 1
            run.usage.add(agents.Usage(requests=1, total_tokens=100))
            for it in run.context.caches:
                it["tea"] = 100
            return self.work("add", "added")

        @agents.function_tool(failure_error_function=lambda *_: "declined")
        async def pay(run: agents.RunContextWrapper[Shop]) -> str:
            run.context.till.cents += 42
            self.fail("pay", ValueError("no such card"))

        def labelling(label: str) -> agents.FunctionTool:
            async def work(run: agents.RunContextWrapper[Shop]) -> str:
                run.context.labels.add(label)
                return label

            return agents.function_tool(work, name_override=label)

        agent = agents.Agent("shop", model=ScriptedModel(self.witness, ["add"], ["pay"], ["gift", "urgent"]),
                             tools=[add, pay, labelling("gift"), labelling("urgent")])
        with durable(task, name="first"):
            result = await agents.Runner.run(agent, "Buy tea.", context=shop, run_config=CONFIG)
        await task.signal("go")
        return str([result.final_output, result.context_wrapper.usage.total_tokens, added, shop.cart,
                    sorted(shop.labels), shop.till.cents, shop.pool.uses, shop.caches])
