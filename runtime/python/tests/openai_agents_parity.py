"""Tests that a durable run and its replay show a program what the plain SDK shows it, at the peer of MESH_URL."""

from __future__ import annotations

import asyncio
import contextlib
import decimal
from typing import Any
from unittest import mock

import agents
import pydantic
from agents import Runner, function_tool

import mesh
from mesh.openai_agents import current_call, in_handler
from mesh.openai_agents._release05 import _seams, _tools
from openai_agents_cases import Case, calling, outputs_in, plain, streamed
from scripted_openai import Answer


class Quote(pydantic.BaseModel):
    price: decimal.Decimal


class Approvals(Case):
    async def approving(self, task: mesh.AsyncTask, run: Any, agent: Any) -> Any:
        result = await run(agent)
        while result.interruptions:
            self.addCleanup(id, result)  # stays in the SDK's cache, as it does until a garbage collection
            await task.sleep(0.01)
            (state := result.to_state()).approve(result.interruptions[0])
            result = await run(agent, state)
        return result

    def test_approvals_inside_an_agent_as_a_tool(self) -> None:
        for run in (plain, streamed):
            self.ran.clear()
            tools = [self.tool("look"), self.tool("pay", needs_approval=True)]
            inner = [self.agent(it, calling("look"), Answer(calls=[(f"call_{it}", "pay", {})]), tools=tools)
                     for it in ("bob", "eve")]
            agent = self.agent("ann", calling("bob", "eve", input="Hi"), tools=[it.as_tool(None, None) for it in inner])
            answer = self.run_handler(lambda task, run=run, it=agent: self.approving(task, run, it))
            self.assertEqual(("look pay look pay", ["look", "look", "pay", "pay"]), (answer, self.ran))

    def test_the_need_for_an_approval_is_a_step(self) -> None:
        async def is_over_limit(*_: Any) -> bool:
            return bool(self.ran)

        agent = self.agent("ann", calling("pay"), Answer(calls=[("call_2", "pay", {})]),
                           tools=[self.tool("pay", needs_approval=is_over_limit)])
        self.assertEqual("pay pay", self.run_handler(lambda task: self.approving(task, plain, agent)))
        self.assertEqual((2, 3), (len(self.ran), len(self.requests)))

    def test_a_state_from_json_makes_steps(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            state = await agents.RunState.from_string(agent, (await plain(agent)).to_state().to_string())
            state.approve(state.get_interruptions()[0])
            return await Runner.run(agent, state)

        agent = self.agent("ann", calling("pay"), tools=[self.tool("pay", needs_approval=True)])
        self.assertEqual(("pay", ["pay"], 2), (self.run_handler(body), self.ran, len(self.requests)))


class Objects(Case):
    def test_hooks_and_results_have_the_objects_of_the_program(self) -> None:
        class Notes(agents.RunHooks[Any]):
            async def on_tool_start(self, context: Any, agent: Any, tool: Any) -> None:
                seen.append(agent is bob and context.agent is bob and tool is pay)

        async def body(task: mesh.AsyncTask) -> Any:
            result = await plain(ann, hooks=Notes())
            return [result.last_agent is bob, result.input_guardrail_results[0].guardrail is guard]

        seen: list[bool] = []
        guard = agents.InputGuardrail(lambda *_: agents.GuardrailFunctionOutput(None, False), "guard")
        bob = self.agent("bob", Answer(calls=[("call_pay", "pay", {})]), tools=[pay := self.tool("pay")])
        ann = self.agent("ann", calling("transfer_to_bob"), handoffs=[bob], input_guardrails=[guard])
        self.assertEqual(([True, True], [True, True]), (self.run_handler(body), seen))

    def test_a_hook_changes_the_agent(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            class Revokes(agents.RunHooks[Any]):
                async def on_tool_end(self, *_: Any) -> None:
                    agent.instructions, agent.tools, agent.model = "Stop.", [], cheap

            return await plain(agent := template.clone(), hooks=Revokes())

        template, cheap = self.agent("ann", calling("pay"), tools=[self.tool("pay")]), self.agent("cheap").model
        self.assertEqual("pay", self.run_handler(body))
        self.assertEqual([("cheap", "Stop.", [])],
                         [(who, it.get("instructions"), it["tools"]) for who, it in self.requests[1:]])

    def extract(self, output: Any) -> Any:
        async def price(result: Any) -> str:
            return repr(result.new_items[1].output.price)

        inner = self.agent("bob", calling("quote"), tools=[self.tool("quote", lambda: asyncio.sleep(0, output))])
        agent = self.agent("ann", calling("ask", input="Hi"),
                           tools=[inner.as_tool("ask", None, custom_output_extractor=price)])
        return self.run_handler(lambda _: plain(agent))

    def test_an_extractor_gets_the_object_of_a_tool(self) -> None:
        self.assertEqual("Decimal('1.50')", self.extract(Quote(price=decimal.Decimal("1.50"))))

    def test_a_field_of_an_object_that_cannot_be_stored_fails_the_task(self) -> None:
        local = pydantic.create_model("Local", price=(int, 1))
        self.assertRaisesRegex(mesh.NotCompleted, "has no 'price'.*top of a module", self.extract, local())

    def test_an_sdk_that_lacks_a_seam_is_refused(self) -> None:
        with mock.patch.object(_seams, "_is_installed", False), mock.patch.dict(vars(agents.tool)):
            del agents.tool.invoke_function_tool
            self.assertRaisesRegex(RuntimeError, "invoke_function_tool", _seams.install)


class NewerSdks(Case):
    def bypass_seam(self) -> None:
        """Installs the adapter into an SDK whose loop calls tools through a function of its own."""
        async def invoke(*, function_tool: Any, context: Any, arguments: str) -> Any:
            return await function_tool.on_invoke_tool(context, arguments)

        _seams.install()
        self.addCleanup(mock.patch.stopall)
        mock.patch("agents.run_internal.tool_execution.invoke_function_tool", invoke).start()
        mock.patch.dict(vars(_tools)).start()
        with mock.patch.multiple(_seams, _is_installed=False, _FUNCTIONS={}, _GUARDRAILS=()):
            _seams.install()

    def test_tools_that_would_be_no_steps_are_refused_before_the_model_hears_of_them(self) -> None:
        self.bypass_seam()
        for run in (plain, streamed):
            bob = self.agent("bob", calling("pay"), tools=[self.tool("pay")])
            for first in (bob, self.agent("ann", calling("transfer_to_bob"), handoffs=[agents.handoff(bob)]),
                          self.agent("cy", calling("ask", input="Pay"), tools=[bob.as_tool("ask", "")])):
                with self.assertRaisesRegex(mesh.NotCompleted, "would call the tool 'pay' outside a step"):
                    self.run_handler(lambda _, run=run, first=first: run(first))
        self.assertEqual(([], ["ann", "cy"] * 2), (self.ran, [who for who, _ in self.requests]))

    def test_agents_without_functions_need_no_seam(self) -> None:
        self.bypass_seam()
        agent = self.agent("ann", calling("ask", input="Hi"), tools=[self.agent("bob").as_tool("ask", "")])
        self.assertEqual(("Hi", 3), (self.run_handler(lambda _: plain(agent)), len(self.requests)))

    def test_another_class_of_tools_with_a_function_is_refused(self) -> None:
        agent = self.agent("ann", tools=[type("CustomTool", (), {"name": "pay", "on_invoke_tool": print})()])
        self.assertRaisesRegex(mesh.NotCompleted, "'pay' is a CustomTool", self.run_handler, lambda _: plain(agent))


class Changes(Case):
    def compare(self, make: Any, *tools: Any, **options: Any) -> None:
        """Calls the tools in parallel, and compares the effects, the outputs and the context with the plain SDK's."""
        async def body(_: Any = None) -> None:
            context, output = make(), None
            with contextlib.suppress(agents.UserError, agents.ToolTimeoutError):
                output = (await plain(agent, context=context, **options)).final_output
            seen.append(repr((self.ran, output, {key: it for key, it in context.items() if key != "lock"})))

        seen: list[str] = []
        for run in (lambda: asyncio.run(body()), lambda: self.run_handler(body)):
            self.ran.clear()
            agent = self.agent("ann", calling(*[it.name for it in tools]),
                               tools=list({it.name: it for it in tools}.values()))
            run()
        self.assertEqual(seen[:1] * 3, seen)

    def test_parallel_tools_see_the_changes_of_each_other(self) -> None:
        @function_tool
        async def book(context: agents.RunContextWrapper[Any]) -> str:
            async with context.context["lock"]:
                if not context.context["seats"]:
                    return "sold out"
                await asyncio.sleep(0)
                self.ran.append(context.context["seats"].pop())
                context.context["sold"] += 1
                return "booked"

        self.compare(lambda: {"lock": asyncio.Lock(), "seats": ["a", "b"], "sold": 0}, book, book, book)

    def test_hooks_change_the_data_of_parallel_tools(self) -> None:
        class Counts(agents.RunHooks[Any]):
            async def on_tool_start(self, context: Any, *_: Any) -> None:
                context.context["log"].append({"paid": 0})

            async def on_tool_end(self, context: Any, agent: Any, tool: Any, *_: Any) -> None:
                context.context["n"] += 10
                context.context["ends"].append(tool.name)

        @function_tool
        async def pay(context: agents.RunContextWrapper[Any]) -> None:
            context.context["n"] += 1
            context.context["log"][-1]["paid"] += 1

        self.compare(lambda: {"n": 0, "log": [], "ends": []}, self.tool("look"), pay, pay, hooks=Counts())

    def test_a_tool_that_fails_or_times_out_keeps_its_changes(self) -> None:
        async def fail(context: agents.RunContextWrapper[Any]) -> None:
            context.context["reserved"] = [Quote(price=decimal.Decimal("1.50"))]
            raise KeyError("no funds")

        async def hang(context: agents.RunContextWrapper[Any]) -> None:
            context.context["reserved"] = True
            await asyncio.Event().wait()

        for tool in (function_tool(fail, failure_error_function=None), function_tool(hang, timeout=0.05),
                     function_tool(hang, timeout=0.05, timeout_behavior="raise_exception")):
            with self.subTest(tool=tool.name, behavior=tool.timeout_behavior):
                self.compare(dict, tool)


class Usages(Case):
    def test_usage_that_a_step_adds_is_replayed(self) -> None:
        @function_tool
        async def spend(context: agents.RunContextWrapper[Any]) -> int:
            context.usage.add(agents.Usage(requests=1, input_tokens=900, output_tokens=100, total_tokens=1000))
            return context.usage.total_tokens

        async def body(task: mesh.AsyncTask) -> Any:
            usages.append((await plain(agent)).context_wrapper.usage)

        usages: list[agents.Usage] = []
        agent = self.agent("ann", calling("spend", "spend"), tools=[spend])
        self.run_handler(body)
        self.assertEqual(["1007", "1007"], outputs_in(self.requests[1][1]))
        self.assertEqual([(4, 2014, 4)] * 2,
                         [(it.requests, it.total_tokens, len(it.request_usage_entries)) for it in usages])


class Calls(Case):
    def test_an_unknown_outcome_reaches_the_handler(self) -> None:
        async def lose() -> None:
            raise mesh.OutcomeUnknown("the answer is lost")

        async def once() -> None:
            await current_call().task.step(current_call().name, lose, at_most_once=True)

        async def body(task: mesh.AsyncTask) -> Any:
            try:
                return await plain(agent)
            except mesh.OutcomeUnknown:
                return "unknown"

        for tool in (in_handler(self.tool("pay", once)), self.tool("pay", lose)):
            self.ran.clear()
            agent = self.agent("ann", calling("pay"), tools=[tool])
            self.assertEqual("unknown", self.run_handler(body))
        self.assertEqual((["pay"], 2), (self.ran, len(self.requests)))

    def test_a_key_stays_in_retries_and_replays_and_differs_otherwise(self) -> None:
        async def pay() -> None:
            keys.append(current_call().key)
            if len(keys) == 1:
                raise ConnectionError("the bank is away")

        async def wait() -> None:
            replayed.add(current_call().key)

        async def body(task: mesh.AsyncTask) -> Any:
            result = await plain(agent)
            if task.payload is None:
                await task.sleep(0.01)
                await task.continue_as_new("again")
            return result

        keys: list[str] = []
        replayed: set[str] = set()
        turn = calling("pay", "wait")
        agent = self.agent("ann", turn, Answer("done"), turn, tools=[self.tool("pay", pay, failure_error_function=None),
                                                                     in_handler(self.tool("wait", wait))])
        self.retries = 1
        self.run_handler(body)
        self.assertEqual((3, keys[0], 2, 4), (len(keys), keys[1], len(replayed), len({*keys, *replayed})))

    def test_the_tools_of_an_agent_inside_a_step_share_no_key(self) -> None:
        async def pay() -> str:
            return current_call().key

        inner = self.agent("bob", calling("pay", "pay"), tools=[self.tool("pay", pay)])
        agent = self.agent("ann", calling("ask"), tools=[self.tool("ask", lambda: plain(inner))])
        self.assertRaisesRegex(mesh.NotCompleted, "no key for idempotency", self.run_handler, lambda _: plain(agent))

    def test_a_deploy_that_changes_the_validation_swaps_no_results(self) -> None:
        def before(amount: int) -> str:
            self.ran.append("paid")
            return f"paid {amount}"

        def after(amount: int | str) -> str:
            return "paid again"

        async def body(task: mesh.AsyncTask) -> Any:
            tool = function_tool(after if self.ran else before, name_override="pay",
                                 failure_error_function=lambda *_: "invalid")
            result = await plain(agent.clone(tools=[tool]))
            return [it.output for it in result.new_items if it.type == "tool_call_output_item"]

        agent = self.agent("ann", Answer(calls=[("a", "pay", {"amount": "all"}), ("b", "pay", {"amount": 2})]))
        self.assertEqual(["invalid", "paid 2"], self.run_handler(body))
