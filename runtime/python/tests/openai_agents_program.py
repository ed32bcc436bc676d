"""The agents of the long run, for a worker and for a plain run without the mesh."""

from __future__ import annotations

import dataclasses
import decimal
import json
import logging
import urllib.request
from typing import Any, Awaitable, Callable

import agents
import openai
from openai._models import construct_type
from openai.types.responses import ResponseStreamEvent

import mesh
from mesh.openai_agents import current_call, durable, in_handler

KEY = "sk-never-in-a-history"
INSTRUCTIONS = "Never store these instructions."

agents.set_trace_processors([])
agents.set_tracing_disabled(True)
logging.getLogger("openai.agents").disabled = True
# Builds the client's schemas once, so that each forked worker is spared a second.
construct_type(value={"type": "response.created", "response": {}}, type_=ResponseStreamEvent)


@dataclasses.dataclass
class Price:
    amount: decimal.Decimal
    tags: tuple[str, ...]


@dataclasses.dataclass
class Report:
    turns: int


def first_agent(url: str, approval: Callable[[str], Awaitable[str]]) -> agents.Agent[Any]:
    def log(call: str) -> None:
        urllib.request.urlopen(f"{url}/tool", json.dumps({"tool": call}).encode(), 60).close()

    @agents.function_tool
    def look_up(call: str, form: int) -> Any:
        log(call)
        return [call, {"z": call, "a": [1.0, None]}, Price(decimal.Decimal("1.50"), (call,)), (call, b"\xff"),
                agents.ToolOutputText(text=call)][form]

    @agents.function_tool
    def fail(call: str) -> str:
        log(call)
        raise KeyError(call)

    @agents.function_tool
    async def approve(call: str) -> str:
        return await approval(call)

    client = openai.AsyncOpenAI(base_url=f"{url}/v1", api_key=KEY)
    models = agents.OpenAIResponsesModel("scripted", client), agents.OpenAIChatCompletionsModel("scripted", client)
    ann, bob = (agents.Agent[Any](name, instructions=INSTRUCTIONS, model=model, output_type=Report,
                                  tools=[look_up, fail, in_handler(approve)])
                for name, model in zip(("ann", "bob"), models, strict=True))
    ann.handoffs, bob.handoffs = [bob], [agents.handoff(ann)]
    return ann


async def converse(agent: agents.Agent[Any], streams: list[bool]) -> list[int]:
    """Makes a run for each entry of `streams`. Returns the turns and the tokens of each."""
    text, reports = "Go on.", []
    for is_streamed in streams:
        result: Any
        if is_streamed:
            result = agents.Runner.run_streamed(agent, text, max_turns=200)
            async for _ in result.stream_events():
                pass
        else:
            result = await agents.Runner.run(agent, text, max_turns=200)
        agent, text = result.last_agent, f"Go on. The last turn was t{result.final_output.turns - 1}."
        reports += [result.final_output.turns, result.context_wrapper.usage.total_tokens]
    return reports


async def signalled(call: str) -> str:
    task = current_call().task
    task.publish(call)
    return str(await task.signal(call))


def work(url: str, kind: str, is_exact: bool) -> None:
    logging.disable()
    worker, agent = mesh.Worker(), first_agent(url, signalled)

    @worker.handle(mesh.Kind(kind, list[bool], list[int], retries=20, backoff=(0.01, 0.01), strict=True,
                             exact=is_exact))
    async def handle(task: mesh.AsyncTask, streams: list[bool]) -> list[int]:
        with durable(task, backoff=(0.01, 0.01)):
            return await converse(agent, streams)

    worker.run()
