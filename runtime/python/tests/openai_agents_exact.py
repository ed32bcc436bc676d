"""Tests the adapter for exact runs, at the peer of MESH_URL. It shares many cases with the frozen adapter."""

from __future__ import annotations

import asyncio
import contextvars
import json
import tempfile
import unittest
from typing import Any
from unittest import mock

import agents
import openai
from agents.mcp import MCPUtil
from mcp.types import Tool
from openai.types import responses

import internals
import mesh
import openai_agents_cases as cases
import openai_agents_parity as parity
from mesh.openai_agents import as_step, current_call, durable, in_handler
from mesh.testing import WorkflowKit
from openai_agents_cases import calling, plain, streamed
from openai_agents_situations import Library
from scripted_openai import Answer
from test_undos import spy
from timing import until


class Case(cases.Case):
    is_exact = True


class Models(Case):
    test_a_cancel_closes_the_request = (
        cases.Models.test_text_streams_before_its_call_ends_and_a_cancel_closes_the_request)
    test_a_model_of_the_run_config_makes_steps = cases.Models.test_a_model_of_the_run_config_makes_steps

    def test_the_handler_gets_the_error_of_the_provider_in_each_run(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            try:
                await plain(agent)
            except openai.RateLimitError as error:
                self.ran.append(f"{error.code} {error.response.headers['retry-after']}")

        agent = self.agent("ann", *[Answer(status=429, headers={"Retry-After": "0", "x-should-retry": "false"})] * 9)
        self.run_handler(body, retries=2, backoff=(3600, 3600))
        self.assertEqual((["code_429 0"] * 2, 3), (self.ran, len(self.requests)))
        self.assertNotIn(cases.KEY, json.dumps([list(self.client.history(self.task)), self.client.get(self.task)]))

    def test_a_refused_request_fails_the_task_at_once(self) -> None:
        self.retries, agent = 3, self.agent("ann", Answer(status=400))
        self.assertRaisesRegex(mesh.NotCompleted, "BadRequestError", self.run_handler, lambda _: plain(agent))
        self.assertEqual(1, self.client.get(self.task)["attempt"])

    def test_a_workflow_waits_after_an_outage_or_a_wrong_key_but_not_after_a_decision(self) -> None:
        async def handle(task: mesh.AsyncTask, options: Any) -> Any:
            with durable(task, **options):
                return (await plain(agent)).final_output

        for status, count, options, waits in ((500, 11, {}, True), (401, 1, {}, True), (400, 1, {}, False),
                                              (500, 11, {"retries": 10}, False)):
            self.requests.clear()
            kit, failures = WorkflowKit(), [Answer(status=status, headers={"x-should-retry": "false"})] * count
            agent = self.agent("ann", *failures, Answer("ok"))
            kit.worker.handle(kind := mesh.Kind.workflow("agent"))(handle)
            task = kit.client.start(kind, options)
            self.assertRaisesRegex(AssertionError if waits else mesh.NotCompleted, str(status), task.result)
            if waits:
                self.assertEqual("ok", task.result())

    def test_a_workflow_waits_after_the_time_out_of_a_tool(self) -> None:
        async def handle(task: mesh.AsyncTask) -> None:
            with durable(task):
                await plain(agent)

        tool = self.tool("hang", asyncio.Future, timeout=0.01, timeout_behavior="raise_exception")
        kit, agent = WorkflowKit(), self.agent("ann", calling("hang"), tools=[tool])
        kit.worker.handle(kind := mesh.Kind.workflow("agent"))(handle)
        self.assertRaisesRegex(AssertionError, "waits for a fix: ToolTimeoutError", kit.client.run, kind)

    def test_a_reworded_prompt_stops_no_task(self) -> None:
        agent = self.agent("ann")
        self.assertEqual("Helo", self.run_handler(lambda _: plain(agent, "Hello" if self.requests else "Helo")))


class Tools(cases.Tools):
    is_exact = True
    test_a_hook_changes_the_agent = parity.Objects.test_a_hook_changes_the_agent

    def test_a_tool_has_the_retries_the_key_and_the_undo_of_a_step(self) -> None:
        async def pay() -> cases.Number:
            keys.append(current_call().key)
            return cases.Number(1 // (len(keys) - 1))

        def refund(was: mesh.Undone[Any]) -> Any:
            return current_call().task.step(current_call().name, undone.append, (was.key, was.result))

        keys: list[str] = []
        undone: list[Any] = []
        tool = as_step(retries=1, backoff=(0, 0), undo=refund)(self.tool("pay", pay))
        agent = self.agent("ann", calling("pay"), Answer(status=400), tools=[tool])
        self.assertRaises(mesh.NotCompleted, self.run_handler, lambda _: plain(agent))
        self.assertEqual((keys[:1] * 2, [(keys[0], cases.Number(1))]), (keys, undone))

    def test_a_task_that_completes_undoes_the_tools_whose_failures_the_model_was_told(self) -> None:
        async def recover() -> None:
            try:
                raise KeyError("cache")
            except KeyError:
                agents.get_current_span().set_error({"message": "no cache", "data": None})

        def with_undo(tool: Any) -> Any:
            return as_step(undo=lambda was: current_call().task.step(
                current_call().name, undone.append, (tool.name, was.has_result)))(tool)

        def agent() -> Any:
            return self.agent("ann", calling(*[it.name for it in tools]), tools=tools)

        undone: list[Any] = []
        self.retries, server = 2, Library([])
        server.call_tool = fail = mock.AsyncMock(side_effect=OSError("down" * 2000))
        failing = [self.tool("pay", fail), self.tool("hang", asyncio.Future, timeout=0.01),
                   self.tool("late", asyncio.Future, timeout=0.01, timeout_error_function=lambda *_: "too late"),
                   MCPUtil.to_function_tool(Tool(name="remote", inputSchema={}), server, False)]
        tools = [with_undo(it) for it in (*failing, self.tool("recover", recover))]
        told, ann = asyncio.run(plain(agent())).final_output, agent()
        fail.reset_mock()
        self.assertEqual((told, 2), (self.run_handler(lambda _: plain(ann)), fail.call_count))
        self.assertCountEqual([(it.name, False) for it in failing], undone)

    def test_the_undo_of_a_plain_tool_waits_for_its_thread_and_has_its_context(self) -> None:
        def pay() -> None:
            task = current_call().task
            self.client.cancel(task.id)
            task.progress("learns of the cancel")
            until(lambda: task.is_lost and looks.call_count > 3)
            self.ran.append("pay")

        async def body(task: mesh.AsyncTask) -> None:
            tenant.set("north")
            await plain(agent)

        tenant = contextvars.ContextVar("tenant", default="nobody")
        undo = as_step(undo=lambda was: current_call().task.step("refund", lambda: self.ran.append(tenant.get())))
        agent = self.agent("ann", calling("pay"), tools=[undo(agents.function_tool(pay))])
        with spy(internals._Settling, "_advance") as looks:
            self.assertRaisesRegex(mesh.NotCompleted, "cancelled", self.run_handler, body)
        self.assertEqual(["pay", "north"], self.ran)

    def test_a_tool_that_starts_at_most_once_is_not_repeated_after_a_crash(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            try:
                return await streamed(agent)
            except mesh.OutcomeUnknown:
                return "unknown"

        tool = as_step(at_most_once=True)(self.tool("pay", mock.AsyncMock(side_effect=SystemExit)))
        inner = self.agent("bob", calling("pay"), tools=[tool])
        self.retries, agent = 1, self.agent("ann", calling("bob", input="Hi"), tools=[inner.as_tool(None, None)])
        self.assertEqual(("unknown", ["pay"]), (self.run_handler(body), self.ran))

    def test_options_that_cannot_hold_are_refused(self) -> None:
        tool = as_step(at_most_once=True)(self.tool("pay"))
        self.assertRaisesRegex(TypeError, "no option 'once'", as_step, once=True)
        self.assertRaisesRegex(TypeError, "both", in_handler, tool)
        agent = self.agent("ann", calling("pay"), tools=[tool])
        self.assertRaisesRegex(mesh.NotCompleted, "inside a step", self.run_handler,
                               lambda task: task.step("all", plain, agent))
        self.is_exact = False
        self.assertRaisesRegex(mesh.NotCompleted, "exact=True", self.run_handler, lambda _: plain(agent))
        self.assertEqual([], self.ran)

    def test_a_shell_and_an_editor_make_steps(self) -> None:
        def note(request: Any) -> Any:
            self.ran.append(type(request).__name__)
            return "ok" if isinstance(request, agents.ShellCommandRequest) else agents.ApplyPatchResult(output="ok")

        common = {"id": "item", "status": "completed"}
        calls = [responses.ResponseFunctionShellToolCall(type="shell_call", call_id="a", action={"commands": ["ls"]},
                                                         **common),
                 responses.ResponseApplyPatchToolCall(type="apply_patch_call", call_id="b", **common,
                                                      operation={"type": "delete_file", "path": "a"})]
        agent = self.agent("ann", tools=[agents.ShellTool(note), agents.ApplyPatchTool(mock.Mock(delete_file=note))])
        agent.model.get_response = mock.AsyncMock(side_effect=[agents.ModelResponse(it, agents.Usage(), None)
                                                               for it in (calls, [])])
        self.run_handler(lambda _: plain(agent))
        self.assertCountEqual(["ShellCommandRequest", "ApplyPatchOperation"], self.ran)
        self.assertEqual(2, json.dumps(agent.model.get_response.call_args.kwargs["input"]).count('"ok"'))

    def test_the_kit_finds_a_tool_that_changes_memory(self) -> None:
        @agents.function_tool
        def log_in(context: agents.RunContextWrapper[Any]) -> None:
            context.context["user"] = "Ada"

        async def handle(task: mesh.AsyncTask) -> None:
            with durable(task):
                await plain(agent, context={"user": "nobody"})

        agent = self.agent("ann", calling("log_in"), tools=[log_in], instructions=lambda it, _: it.context["user"])
        kit, kind = WorkflowKit(), mesh.Kind("ask", exact=True)
        kit.worker.handle(kind)(handle)
        self.assertRaisesRegex(AssertionError, "rule 2.*'instructions'.*'Ada'.*'nobody'", kit.client.run, kind)


class Runs(cases.Runs):
    is_exact = True
    test_the_recipe_of_the_manual = None  # it has a kind of its own
    test_runs_that_change_places_are_a_wrong_version = None  # only the frozen adapter compares prompts

    def test_features_that_cannot_be_durable_fail_the_task(self) -> None:
        async def stream_from_json(task: mesh.AsyncTask) -> Any:
            await streamed(agent, await agents.RunState.from_json(agent, (await plain(agent)).to_state().to_json()))

        agent = self.agent("ann", calling("pay"), tools=[self.tool("pay", needs_approval=True)])
        self.assertRaisesRegex(mesh.NotCompleted, "state from JSON", self.run_handler, stream_from_json)
        agent = self.agent("ann", tools=[agents.ComputerTool(mock.Mock())])
        self.assertRaisesRegex(mesh.NotCompleted, "ComputerTool", self.run_handler, lambda _: plain(agent))

    def test_a_tool_that_the_sdk_finds_without_its_view_does_not_run(self) -> None:
        agent = self.agent("ann", calling("pay"), tools=[self.tool("pay")])
        with mock.patch("mesh.openai_agents._exact._agents.view_of_tool", lambda it: it):
            self.assertRaisesRegex(mesh.NotCompleted, "'pay' outside a step", self.run_handler, lambda _: plain(agent))
        self.assertEqual([], self.ran)

    def test_a_session_gets_its_items_once_despite_a_crash(self) -> None:
        class Crashing(agents.SQLiteSession):
            async def add_items(self, items: Any) -> None:
                await super().add_items(items)
                added.extend(it["role"] for it in items)
                if added == ["user"]:
                    raise SystemExit

        added: list[str] = []
        self.retries, agent = 1, self.agent("ann")
        with tempfile.TemporaryDirectory() as folder:
            self.run_handler(lambda _: plain(agent, session=Crashing("chat", f"{folder}/chat")))
        self.assertEqual(["user", "assistant"], added)


class Approvals(parity.Approvals):
    is_exact = True


class Calls(parity.Calls):
    is_exact = True


if __name__ == "__main__":
    unittest.main()
