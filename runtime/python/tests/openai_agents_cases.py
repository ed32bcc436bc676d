"""Tests mesh.openai_agents with the SDK's real client, at the peer of MESH_URL. Most handlers end with a replay."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import io
import json
import logging
import os
import re
import threading
import unittest
import uuid
from pathlib import Path
from typing import Any, Awaitable, Callable
from unittest import mock

import agents
import openai
from agents import Agent, Runner, function_tool

import mesh
from mesh.openai_agents import ModelFailure, current_call, durable, in_handler
from openai_agents_program import KEY
from scripted_openai import Answer, Provider
from timing import PATIENCE, until


@dataclasses.dataclass
class Cart:
    items: list[str]
    lock: Any = dataclasses.field(default_factory=threading.Lock)


@dataclasses.dataclass
class Number:
    n: int


def calling(*tools: str, **arguments: Any) -> Answer:
    return Answer(calls=[(f"call_{at}", it, arguments) for at, it in enumerate(tools)])


def outputs_in(request: Any) -> list[str]:
    return [it["output"] for it in request["input"] if it.get("type") == "function_call_output"]


async def streamed(agent: Agent[Any], text: str = "Hello", **options: Any) -> Any:
    result = Runner.run_streamed(agent, text, **options)
    async for _ in result.stream_events():
        pass
    return result


async def plain(agent: Agent[Any], text: str = "Hello", **options: Any) -> Any:
    return await Runner.run(agent, text, **options)


class Case(unittest.TestCase):
    retries = 0  # of the kind
    is_exact = False

    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        self.requests: list[tuple[str, Any]] = []
        self.scripts: dict[str, list[Answer]] = {}
        self.ran: list[str] = []
        self.server, self.client = Provider(self.answer), mesh.Client()
        self.addCleanup(self.server.stop)

    def answer(self, who: str, request: Any) -> Answer:
        """Follows the agent's script, and then lets it repeat the outputs of its tools, or else its input."""
        self.requests.append((who, request))
        if self.scripts[who]:
            return self.scripts[who].pop(0)
        return Answer(" ".join(outputs_in(request)) or request["input"][0]["content"])

    def agent(self, name: str, *script: Answer, is_chat: bool = False, **fields: Any) -> Agent[Any]:
        self.scripts[name] = list(script)
        client = openai.AsyncOpenAI(base_url=f"{self.server.url}/{name}/v1", api_key=KEY)
        model = (agents.OpenAIChatCompletionsModel if is_chat else agents.OpenAIResponsesModel)("scripted", client)
        return Agent(name, model=model, **fields)

    def tool(self, name: str, work: Callable[[], Awaitable[Any]] | None = None, **options: Any) -> Any:
        async def call() -> Any:
            self.ran.append(name)
            return await work() if work else name

        return function_tool(call, name_override=name, **options)

    def start(self, body: Callable[[mesh.AsyncTask], Awaitable[Any]], **options: Any) -> str:
        kind = mesh.Kind(f"agent-{uuid.uuid4().hex}", retries=self.retries, exact=self.is_exact)

        async def handle(task: mesh.AsyncTask) -> Any:
            with durable(task, **{"backoff": (0.01, 0.01), **options}):
                result = await body(task)
            with task.uncancellable():
                await task.timer("replay", 0.01)
            return getattr(result, "final_output", result)

        self.kind, self.handle = kind, handle
        self.start_worker()
        return self.client.submit(kind)

    def start_worker(self) -> None:
        self.worker = mesh.Worker(grace=0, lease_process=False)
        self.worker.handle(self.kind)(self.handle)
        self.worker.start()
        self.addCleanup(self.worker.stop)

    def cancel(self, task: str) -> None:
        """Cancels a task, and brings forward the renewal by which the worker learns of that."""
        self.client.cancel(task)
        for run in self.worker._runs():
            run.renew()

    def restart(self) -> None:
        self.worker.stop()
        self.start_worker()

    def result(self, task: str) -> Any:
        result = self.client.result(task, timeout=PATIENCE)
        self.assertEqual([], self.client.get(task).get("warnings", []))
        return result

    def run_handler(self, body: Callable[[mesh.AsyncTask], Awaitable[Any]], **options: Any) -> Any:
        self.task = self.start(body, **options)
        return self.result(self.task)

    def shown(self) -> str:
        events = list(self.client.stream(self.task, timeout=PATIENCE))
        return "".join(it.text for it in events if not any(other.withdraws(it) for other in events))


class Models(Case):
    def failure_of(self, agent: Agent[Any]) -> Any:
        async def body(task: mesh.AsyncTask) -> Any:
            try:
                return await streamed(agent)
            except ModelFailure as error:
                return [error.status, error.code]

        failure = self.run_handler(body, retries=2)
        self.assertNotIn(KEY, json.dumps([list(self.client.history(self.task)), self.client.get(self.task)]))
        return [*failure, len(self.requests)]

    def test_a_400_is_not_retried(self) -> None:
        self.assertEqual([400, "code_400", 1], self.failure_of(self.agent("ann", Answer(status=400))))

    def test_only_the_step_retries(self) -> None:
        refusals = [Answer(status=503), *[Answer(status=429, headers={"Retry-After": "0"})] * 20]
        self.assertEqual([429, "code_429", 3], self.failure_of(self.agent("ann", *refusals)))

    def test_an_answer_that_the_sdk_would_refuse_is_asked_for_again(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            try:
                return await run(agent)
            except agents.ModelBehaviorError:
                return "invalid"

        handoff = agents.handoff(Agent("bob"), on_handoff=lambda context, number: None, input_type=Number)
        for run in (plain, streamed):  # noqa: B007
            bad = [Answer("oops"), calling("unknown"), calling("transfer_to_bob")]
            agent = self.agent("ann", *bad, Answer('{"response": {"n": 1}}'), output_type=Number, handoffs=[handoff])
            self.assertEqual({"n": 1}, self.run_handler(body, backoff=(3600, 3600)))
        agent = self.agent("ann", output_type=Number)
        self.assertEqual("invalid", self.run_handler(body, retries=1))

    def test_a_429_sets_the_pause(self) -> None:
        for header in ({"retry-after-ms": "5"}, {"Retry-After": "Wed, 21 Oct 2015 07:28:00 GMT"}):
            agent = self.agent("ann", Answer(status=429, headers=header))
            self.assertEqual("Hello", self.run_handler(lambda _, it=agent: plain(it), backoff=(3600, 3600)))

    def test_a_cut_stream_is_no_answer(self) -> None:
        for is_chat in (False, True):
            agent = self.agent("ann", Answer("a text that is cut off", cut=id), Answer("a whole text"), is_chat=is_chat)
            self.assertEqual("a whole text", self.run_handler(lambda _, it=agent: streamed(it)))
            self.assertEqual("a whole text", self.shown())

    def test_text_streams_before_its_call_ends_and_a_cancel_closes_the_request(self) -> None:
        for is_chat in (False, True):
            closed = threading.Event()
            hang = Answer("a text without an end", cut=lambda route, it=closed: route.rfile.read(1) or it.set())
            agent = self.agent("ann", hang, is_chat=is_chat)
            task = self.start(lambda _, it=agent: streamed(it))
            self.assertEqual("a te", next(self.client.stream(task, timeout=PATIENCE)).text)
            self.cancel(task)
            self.assertTrue(closed.wait(PATIENCE))

    def test_a_model_of_the_run_config_makes_steps(self) -> None:
        config = agents.RunConfig(model=self.agent("ann").model)
        self.assertEqual("Hello", self.run_handler(lambda _: plain(Agent("bob"), run_config=config), emit=False))
        self.assertEqual((1, ""), (len(self.requests), self.shown()))


class Tools(Case):
    def test_tools_wait_for_a_signal_a_vote_and_a_child_beside_a_step(self) -> None:
        async def vote() -> Any:
            call = current_call()
            return bool(await call.task.vote(call.name, "Pay?", [voter], needed=1, within=PATIENCE))

        async def child() -> Any:
            call = current_call()
            return await call.task.child(call.name, "echo", "child")

        voter = uuid.uuid4().hex
        waiting = [self.tool("signal", lambda: current_call().task.signal("go")), self.tool("vote", vote),
                   self.tool("child", child)]
        agent = self.agent("ann", calling("signal", "step", "vote", "child", "step"),
                           tools=[self.tool("step"), *map(in_handler, waiting)])
        self.task = self.start(lambda _: streamed(agent))
        until(lambda: self.client.decisions(voter=voter) and self.client.get(self.task)["status"] != "running")
        self.client.vote(self.client.decisions(voter=voter)[0]["id"], True, voter=voter)
        self.client.signal(self.task, "go", "went")
        self.assertEqual("went step True child step", self.result(self.task))
        self.assertEqual((2, 2), (self.ran.count("step"), len(self.requests)))

    def test_a_cancel_reaches_the_handler_and_not_the_model(self) -> None:
        for run, tools in ((plain, ["wait"]), (streamed, ["wait", "hang"]), (plain, ["hang", "wait"])):
            self.ran.clear()
            told: list[Exception] = []
            wait = self.tool("wait", lambda: current_call().task.signal("never"),
                             failure_error_function=lambda _, error, it=told: it.append(error) or "failed")
            agent = self.agent("ann", calling(*tools),
                               tools=[in_handler(wait), self.tool("hang", lambda: asyncio.Event().wait())])

            async def body(task: mesh.AsyncTask, run: Any = run, agent: Any = agent) -> None:
                try:
                    await run(agent)
                except mesh.Cancelled:
                    with task.uncancellable():
                        await task.step("clean", self.ran.append, "cleaned")
                    raise

            task = self.start(body)
            until(lambda tools=tools: set(tools) <= set(self.ran))
            if "hang" not in tools:  # a tool in the handler may begin before the mesh knows of any step
                until(lambda task=task: self.client.get(task)["status"] == "queued")
            self.cancel(task)
            until(lambda: "cleaned" in self.ran)
            if not self.is_exact:  # there, the function is called, and its text is dropped
                self.assertEqual([], told)
        self.assertEqual(3, len(self.requests))

    def test_a_hook_that_delays_a_call_swaps_no_results(self) -> None:
        class Delays(agents.RunHooks[Any]):
            async def on_tool_start(self, context: Any, agent: Any, tool: Any) -> None:
                for _ in range(5 * (context.tool_call_id == f"call_{len(attempts) % 2}")):
                    await asyncio.sleep(0)

        async def name() -> str:
            return current_call().name

        async def body(task: mesh.AsyncTask) -> Any:
            attempts.append(task.attempt)
            return await plain(agent, hooks=Delays())

        attempts: list[int] = []
        agent = self.agent("ann", calling("name", "name"), tools=[self.tool("name", name)])
        self.assertEqual("ann.1-1-name ann.1-2-name", self.run_handler(body))

    def test_a_tool_times_out_and_another_gives_the_final_output(self) -> None:
        async def cart() -> Any:
            return Cart(["book"], None)

        async def body(task: mesh.AsyncTask) -> Any:
            return (await plain(agent)).final_output.items

        agent = self.agent("ann", calling("hang"), Answer(calls=[("call_cart", "cart", {})]), output_type=list[str],
                           tools=[self.tool("hang", lambda: asyncio.Event().wait(), timeout=0.1),
                                  self.tool("cart", cart)], tool_use_behavior={"stop_at_tool_names": ["cart"]})
        self.assertEqual(["book"], self.run_handler(body))
        self.assertEqual(["Tool 'hang' timed out after 0.1 seconds."], outputs_in(self.requests[1][1]))

    def test_an_approval_resumes_from_the_state(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            result = await plain(agent)
            await task.sleep(0.01)
            (state := result.to_state()).approve(result.interruptions[0])
            return await Runner.run(agent, state)

        agent = self.agent("ann", calling("pay"), tools=[self.tool("pay", needs_approval=True)])
        self.assertEqual(("pay", ["pay"], 2), (self.run_handler(body), self.ran, len(self.requests)))


class Runs(Case):
    def test_an_agent_as_a_tool_makes_steps_and_may_wait(self) -> None:
        for options in ({}, {"on_stream": id}):
            self.requests.clear()
            nap = in_handler(self.tool("nap", lambda: current_call().task.sleep(0.01)))
            inner = self.agent("bob" * 30, calling("nap", "step"), tools=[nap, self.tool("step")])
            agent = self.agent("ann", calling("ask", input="Hi"), tools=[inner.as_tool("ask", None, **options)])
            self.assertEqual("None step", self.run_handler(lambda _, it=agent: streamed(it)))
            self.assertEqual((4, "None step"), (len(self.requests), self.shown()))
        self.assertEqual(2, self.ran.count("step"))

    def test_a_callback_for_the_stream_of_an_agent_as_a_tool_makes_steps(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            async def show(it: Any) -> None:
                if it["event"].type == "run_item_stream_event":
                    await task.step("show", self.ran.append, it["event"].name)

            return await plain(agent.clone(tools=[inner.as_tool("ask", None, on_stream=show)]))

        inner, agent = self.agent("bob"), self.agent("ann", calling("ask", input="Hi"))
        self.assertEqual(("Hi", ["message_output_created"]), (self.run_handler(body), self.ran))

    def test_runs_and_tasks_share_an_agent(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            results = await asyncio.gather(streamed(agent, f"{task.id} a"), streamed(agent, f"{task.id} b"))
            with durable(task):
                return [it.final_output for it in (*results, await plain(results[0].last_agent, f"{task.id} c"))]

        agent = self.agent("ann")
        for task in [self.start(body), *[self.client.submit(self.kind) for _ in range(3)]]:
            self.assertEqual([f"{task} {it}" for it in "abc"], self.result(task))
        self.assertEqual(12, len(self.requests))
        self.assertEqual("outside", asyncio.run(plain(self.agent("bob"), "outside")).final_output)

    def test_runs_that_change_places_are_a_wrong_version(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            try:
                return str(await asyncio.gather(*[plain(agent, it) for it in ("ba" if self.requests else "ab")]))
            except mesh.WrongVersion as error:
                self.ran.append(str(error))
                raise

        agent = self.agent("ann")
        task = self.start(body)
        self.addCleanup(self.client.cancel, task)
        until(lambda: self.ran)
        self.assertIn("begun in another order", self.ran[0])

    def test_guardrails_are_steps(self) -> None:
        async def judge(context: Any, agent: Any, text: str) -> agents.GuardrailFunctionOutput:
            verdict = (await plain(checker, text)).final_output
            return agents.GuardrailFunctionOutput(Cart([verdict], None), verdict == "bad")

        def reject(data: Any) -> agents.ToolGuardrailFunctionOutput:
            self.ran.append("reject")
            return agents.ToolGuardrailFunctionOutput.reject_content("rejected")

        async def body(task: mesh.AsyncTask) -> Any:
            first = await run(agent)
            try:
                await run(agent, "bad")
            except (agents.InputGuardrailTripwireTriggered, agents.OutputGuardrailTripwireTriggered) as error:
                return [first.final_output, error.guardrail_result.output.output_info.items]

        for run in (plain, streamed):  # noqa: B007
            self.requests.clear()
            checker = self.agent("checker")
            pay = self.tool("pay", tool_input_guardrails=[agents.ToolInputGuardrail(reject)])
            agent = self.agent("ann", calling("pay"), tools=[pay], input_guardrails=[agents.InputGuardrail(judge)],
                               output_guardrails=[in_handler(agents.OutputGuardrail(judge, "output"))])
            self.assertEqual(["rejected", ["bad"]], self.run_handler(body))
            asked = [it["input"][0]["content"] for who, it in self.requests if who == "checker"]
            self.assertEqual((1, 1), (asked.count("Hello"), asked.count("rejected")))
        self.assertEqual(["reject", "reject"], self.ran)

    def test_features_that_cannot_be_durable_fail_the_task(self) -> None:
        shell = agents.LocalShellTool(str)
        for why, fields, options in (("session", {}, {"session": mock.Mock()}),
                                     ("conversation_id", {}, {"conversation_id": "conv_1"}),
                                     ("MCP servers", {"mcp_servers": [mock.Mock()]}, {}),
                                     ("LocalShellTool", {"tools": [shell]}, {})):
            agent = self.agent("ann", **fields)
            with self.assertRaisesRegex(mesh.NotCompleted, why):
                self.run_handler(lambda _, it=agent, options=options: plain(it, **options))
        self.assertEqual([], self.requests)

    def test_the_recipe_of_the_manual(self) -> None:
        page = (Path(__file__).parents[2] / "docs/agents/openai-agents.md").read_text(encoding="utf-8")
        recipe = re.findall(r"(?s)```python\n(.*?)```", page)[0]
        self.assertLess(recipe.count("\n"), 40)
        self.scripts["recipe"], printed = [calling("find_order", "refund", "refund", number=7)], io.StringIO()
        settings = {"OPENAI_BASE_URL": f"{self.server.url}/recipe/v1", "OPENAI_API_KEY": KEY}
        with mock.patch.dict(os.environ, settings), contextlib.redirect_stdout(printed):
            exec(recipe, {"__name__": "recipe"})
        expected = "paying back order 7\n" * 2 + "order 7 has cost 12 euros" + " refunded, approved by Ada" * 2
        self.assertEqual(expected, printed.getvalue())
