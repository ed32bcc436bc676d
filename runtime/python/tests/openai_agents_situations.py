"""Ordinary uses of the SDK, which run with and without the mesh. Each returns all that its program has seen."""

from __future__ import annotations

import asyncio
import dataclasses
import json
import zlib
from pathlib import Path
from typing import Any

import agents
import mcp.types
import openai
from agents import Agent, Runner, function_tool
from agents.mcp import MCPServer

from mesh.openai_agents import as_step, in_handler
from openai_agents_cases import Number, plain, streamed
from scripted_openai import Answer


def follow_plan(who: str, request: Any) -> Answer:
    """Reads the turns from the model's name. The last answer is a checksum, so it shows any difference of a request."""
    name, turns = json.loads(request["model"])
    done = {it.get("call_id") for it in request["input"]}
    for number, turn in enumerate(turns):
        if isinstance(turn, int):
            return Answer(status=turn)
        if f"{name}_{number}_0" not in done:
            return Answer(calls=[(f"{name}_{number}_{at}", it, {"input": f"{name}{number}{at}"})
                                 for at, it in enumerate(turn.split())])
    checksum = zlib.crc32(json.dumps({**request, "prompt_cache_key": None}, sort_keys=True).encode())
    return Answer(json.dumps({"response": {"n": checksum}}), salt=f"_{checksum}")


@dataclasses.dataclass
class Question:
    input: str


class Library(MCPServer):
    """Has a second tool once the first has been called. It needs a thread, which only a step has."""

    name = "library"
    connect = cleanup = list_prompts = get_prompt = None

    def __init__(self, effects: list[str]) -> None:
        super().__init__()
        self.effects = effects

    async def list_tools(self, run_context: Any = None, agent: Any = None) -> Any:
        names = ["search", "read"] if await asyncio.to_thread(bool, self.effects) else ["search"]
        return [mcp.types.Tool(name=it, inputSchema={"type": "object"}) for it in names]

    async def call_tool(self, tool_name: str, arguments: Any, meta: Any = None) -> Any:
        await asyncio.to_thread(self.effects.append, tool_name)
        return mcp.types.CallToolResult(content=[{"type": "text", "text": tool_name},
                                                 {"type": "image", "data": "AQID", "mimeType": "image/png"}])


class Situations:
    """One use of one method whose name begins with "with_"."""

    def __init__(self, client: openai.AsyncOpenAI, file: Path, is_streamed: bool) -> None:
        self.client, self.file, self.run = client, file, streamed if is_streamed else plain
        self.effects: list[str] = []

    def agent(self, name: str, *turns: str | int, **fields: Any) -> Agent[Any]:
        return Agent(name, model=agents.OpenAIResponsesModel(json.dumps([name, turns]), self.client), **fields)

    def tool(self, name: str, output: Any = "done", **options: Any) -> Any:
        def call(input: str) -> Any:
            self.effects.append(f"{name} {input}")
            if isinstance(output, Exception):
                raise output
            return output

        return function_tool(call, name_override=name, **options)

    async def seen(self, agent: Agent[Any], text: Any = "Hello", **options: Any) -> Any:
        result = await self.run(agent, text, **options)
        return [result.final_output, result.last_agent is agent, result.context_wrapper.usage.total_tokens,
                [(it.type, agent == it.agent, getattr(it, "output", None)) for it in result.new_items]]

    async def with_parallel_tools_and_files(self) -> Any:
        tools = [self.tool("count", Number(3)), self.tool("fail", KeyError("lamp")), agents.FileSearchTool(["store"]),
                 self.tool("draw", agents.ToolOutputImage(image_url="data:image/png;base64,AQID")),
                 self.tool("hidden", is_enabled=lambda *_: False)]
        text = [{"role": "user", "content": [{"type": "input_file", "filename": "a.pdf", "file_data": "AQID"}]}]
        return await self.seen(self.agent("ann", "count fail draw count", tools=tools, output_type=Number), text)

    async def with_a_forced_tool(self) -> Any:
        return [await self.seen(self.agent("ann", "count", tools=[self.tool("count", Number(3))], tool_use_behavior=it,
                                           model_settings=agents.ModelSettings(tool_choice="required")))
                for it in ("run_llm_again", "stop_on_first_tool")]

    async def with_state_hooks_and_handoffs(self) -> Any:
        @in_handler
        @function_tool
        async def note(context: agents.RunContextWrapper[Any], input: str) -> None:
            context.context.append(input)

        class Notes(agents.RunHooks[Any]):
            async def on_handoff(self, context: Any, from_agent: Any, to_agent: Any) -> None:
                notes.append(to_agent is bob)

        notes: list[Any] = []
        bob = self.agent("bob", "note pay", "transfer_to_ann", tools=[note, self.tool("pay")])
        ann = self.agent("ann", "transfer_to_bob", instructions=lambda context, _: str(context.context), handoffs=[
            agents.handoff(bob, input_type=Question, on_handoff=lambda _, it: notes.append(it))])
        bob.handoffs.append(ann)
        return await self.seen(ann, context=notes, hooks=Notes()), notes

    async def with_parallel_agents_and_a_judge(self) -> Any:
        with agents.trace("translations"):
            drafts = await asyncio.gather(*[self.seen(self.agent("ann"), it) for it in "ab"])
            config = agents.RunConfig(model_provider=agents.OpenAIProvider(openai_client=self.client))
            return await self.seen(Agent("judge", model='["judge", []]'), str(drafts), run_config=config,
                                   previous_response_id="resp_1")

    async def with_agents_as_tools(self) -> Any:
        bob, eve = (self.agent(it, "pay", tools=[self.tool("pay")]) for it in ("bob", "eve"))
        tools = [bob.as_tool(None, None, on_stream=id), in_handler(eve.as_tool(None, None, parameters=Question))]
        return await self.seen(self.agent("ann", "bob eve", tools=tools))

    async def with_guardrails(self) -> Any:
        async def judge(context: Any, agent: Any, text: Any) -> Any:
            verdict = await Runner.run(self.agent("judge", output_type=Number), text)
            return agents.GuardrailFunctionOutput(verdict.final_output, "Hello" not in str(text))

        def censor(data: Any) -> Any:
            self.effects.append("censor")
            return agents.ToolGuardrailFunctionOutput.reject_content(f"not {data.output}")

        tool = self.tool("read", tool_output_guardrails=[agents.ToolOutputGuardrail(censor)])
        agent = self.agent("ann", "read", tools=[tool], input_guardrails=[agents.InputGuardrail(judge)])
        try:
            await self.run(agent, run_config=agents.RunConfig(output_guardrails=[agents.OutputGuardrail(judge)]))
        except agents.OutputGuardrailTripwireTriggered as error:
            return error.guardrail_result.output

    async def with_approvals(self, uses_json: bool = False) -> Any:
        eve = self.agent("eve", "look", "pay", tools=[self.tool("look"), self.tool("pay", needs_approval=True)])
        bob = self.agent("bob", "ship", "eve", tools=[
            eve.as_tool(None, None), self.tool("ship", needs_approval=lambda *_: asyncio.to_thread(bool, 1))])
        result = await self.run(ann := self.agent("ann", "transfer_to_bob", handoffs=[agents.handoff(bob)]))
        while result.interruptions:
            state = result.to_state()
            if uses_json:
                state = await agents.RunState.from_string(ann, state.to_string())
            state.approve(state.get_interruptions()[0])
            result = await (plain if uses_json else self.run)(ann, state)
        return result.final_output

    async def with_approvals_from_json(self) -> Any:
        return await self.with_approvals(uses_json=True)

    async def with_an_mcp_server(self) -> Any:
        return await self.seen(self.agent("ann", "search", "read", mcp_servers=[Library(self.effects)]))

    async def with_a_session(self) -> Any:
        session, agent = agents.SQLiteSession("chat", self.file), self.agent("ann", "look", tools=[self.tool("look")])
        return [await self.seen(agent, it, session=session) for it in ("Where?", "And when?")]

    async def with_failures(self) -> Any:
        seen, broken = [], as_step(retries=0)(self.tool("fail", KeyError("lamp"), failure_error_function=None))
        for turn in (400, 413, "unknown", "fail", "look"):
            try:
                await self.run(self.agent("ann", turn, tools=[broken, self.tool("look")]), max_turns=1)
            except openai.APIStatusError as error:
                seen.append((type(error), error.code, error.response.status_code))
            except agents.AgentsException as error:
                seen.append(repr(error))
        return seen

    async def with_events(self) -> Any:
        result = Runner.run_streamed(self.agent("ann", "look", tools=[self.tool("look")]), "Hello")
        events = [getattr(it, "data", it) async for it in result.stream_events()]
        return ("".join(it.delta for it in events if it.type == "response.output_text.delta"),
                [it.name for it in events if it.type == "run_item_stream_event"])


NAMES = [it for it in vars(Situations) if it.startswith("with_")]
