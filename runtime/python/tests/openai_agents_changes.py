"""Tests that a replay repeats what a step has changed in its run, or that the task fails, at the peer of MESH_URL."""

from __future__ import annotations

import asyncio
import collections
import contextvars
import dataclasses
import decimal
import functools
import io
import itertools
import sys
import threading
import types
import uuid
from typing import Any, Callable
from unittest import mock

import agents
import pydantic
from agents import function_tool

import internals
import mesh
from mesh.openai_agents import durable
from mesh.openai_agents._release05 import _changes, _data
from openai_agents_cases import Case, Number, calling, plain, streamed
from scripted_openai import Answer
from timing import until

CACHE: dict[str, Any] = {}
STOCK = {"books": 10}
NOTES: contextvars.ContextVar[list[str]] = contextvars.ContextVar("notes")


class Order(pydantic.BaseModel, validate_assignment=True):
    price: decimal.Decimal = decimal.Decimal(0)
    lines: list[Number] = []


class Basket:
    def __init__(self, inner: Any = None) -> None:
        self.items: list[Any] = []
        self.inner, self.lock = inner, threading.Lock()

    def add(self) -> None:
        with self.lock:
            self.items.append("book")


class SlottedBasket:
    __slots__ = ("items", "last")


@dataclasses.dataclass
class Gift:
    order: Order


class Service(Basket):
    def __deepcopy__(self, memo: Any) -> Service:
        return self


@dataclasses.dataclass
class Shop:
    order: Order = dataclasses.field(default_factory=Order)
    basket: Basket = dataclasses.field(default_factory=Basket)
    slotted: SlottedBasket = dataclasses.field(default_factory=SlottedBasket)
    seen: set[str] = dataclasses.field(default_factory=lambda: {"old"})
    recent: Any = dataclasses.field(default_factory=lambda: collections.deque([1, 2], 2))
    counts: dict[Any, Any] = dataclasses.field(default_factory=lambda: {"a": 1, "b": 2, "c": 3})
    extras: Any = dataclasses.field(default_factory=collections.UserDict)


class Contexts(Case):
    def changed(self, make: Callable[[], Any], show: Callable[[Any], Any], *changes: Callable[[Any], Any]) -> Any:
        """Makes the changes in parallel tools, and returns what both the first run and the replay see."""
        def tool(at: int) -> Any:
            def change(context: agents.RunContextWrapper[Any]) -> None:
                self.ran.append("changed")
                changes[at](context.context)

            return function_tool(change, name_override=f"t{at}", failure_error_function=None)

        async def body(task: mesh.AsyncTask) -> None:
            await plain(agent, context=(context := make()))
            shown.append(show(context))

        self.ran.clear()
        shown: list[Any] = []
        tools = [tool(at) for at in range(len(changes))]
        agent = self.agent("ann", calling(*[it.name for it in tools]), tools=tools)
        self.run_handler(body)
        self.assertEqual((len(changes), [shown[0]] * 2), (len(self.ran), shown))
        return shown[0]

    def test_changes_of_all_kinds_of_data_are_replayed(self) -> None:
        def change(shop: Shop) -> None:
            shop.order.price = decimal.Decimal("1.50")
            shop.order.lines.append(line := Number(1))
            shop.basket.add()
            shop.slotted.items, shop.slotted.last = [shop.basket, (1, "a"), {2: {3}}], line
            shop.seen ^= {"old", "new"}
            shop.recent.append(3)
            shop.counts["a"] = shop.counts.pop("a") + shop.counts.pop("b")
            shop.extras["gift"] = Gift(shop.order)

        def show(shop: Shop) -> Any:
            return (repr((shop.order, shop.basket.items, shop.slotted.items[1:], shop.seen, shop.recent, shop.counts)),
                    shop.slotted.items[0] is shop.basket, shop.slotted.last is shop.order.lines[0],
                    shop.extras["gift"].order is shop.order)

        change(expected := Shop())
        self.assertEqual(show(expected), self.changed(Shop, show, change))

    def test_parallel_tools_append_and_set_different_keys(self) -> None:
        def change(name: str) -> Any:
            return lambda it: (it["log"].append(name), it.update({name: 1, "paid": True}))

        found = self.changed(lambda: {"log": []}, lambda it: it, change("a"), change("b"))
        self.assertEqual({"log": ["a", "b"], "a": 1, "b": 1, "paid": True}, {**found, "log": sorted(found["log"])})

    def test_a_change_that_cannot_be_repeated_fails_the_task(self) -> None:
        for why, make, change in (("'context.b' with a Basket", dict, lambda it: it.update(b=Basket())),
                                  ("'context', a count", itertools.count, next),
                                  ("'context', a generator", lambda: (it for it in "ab"), next),
                                  ("'context.0', a StringIO", lambda: [io.StringIO()], lambda it: it[0].write("a"))):
            with self.assertRaisesRegex(mesh.NotCompleted, f"{why}.*has already run.*each effect into"):
                self.changed(make, repr, change)

    def test_the_cause_of_such_a_failure_keeps_the_name_that_release_0_5_has_stored(self) -> None:
        name = "mesh.openai_agents._changes:NotRepeatable"
        self.assertEqual(name, internals._class_name(_changes.NotRepeatable))
        self.assertIs(_changes.NotRepeatable, internals._find_class(name))

    def test_a_replay_leaves_data_that_outlast_the_run(self) -> None:
        def sell(context: agents.RunContextWrapper[Any]) -> None:
            context.context["stock"]["books"] -= 1

        async def body(task: mesh.AsyncTask) -> None:
            await plain(agent, context={"stock": STOCK})
            await task.step("other", STOCK.update, {"books": STOCK["books"] - 5})

        agent = self.agent("ann", calling("sell"), tools=[function_tool(sell)])
        self.run_handler(body)
        self.assertEqual({"books": 4}, STOCK)

    def test_a_service_is_shared(self) -> None:
        service = Service()
        self.assertEqual(["book"], self.changed(lambda: Basket(service), lambda it: it.inner.items,
                                                lambda it: it.inner.add()))


class SharedCaches(Case):
    """Tools fill a cache and a cart. The cache is emptied before the replay, which must restore only the cart."""

    def setUp(self) -> None:
        def order(context: agents.RunContextWrapper[Any]) -> None:
            cache, cart = context.context
            cache["hits"].append(self.hit)
            cart.append(cache.setdefault("tea", {"cents": 300}))

        super().setUp()
        self.hit: object = 1
        self.seller = self.agent("ann", calling("order", "order"), Answer(calls=[("again", "order", {})]),
                                 tools=[function_tool(order)])

    async def sell(self, cache: dict[str, Any], task: mesh.AsyncTask) -> Any:
        with durable(task):
            await plain(self.seller, context=(cache, cart := []))
        await task.step("expire", cache.clear)
        await task.sleep(0.01)
        return [cart, list(cache)]

    def check(self, handler: Any) -> None:
        kind, worker = mesh.Kind(f"agent-{uuid.uuid4().hex}", retries=0), mesh.Worker(grace=0, lease_process=False)
        worker.handle(kind)(handler)
        with worker:
            self.assertEqual([[{"cents": 300}] * 3, []], self.result(self.client.submit(kind)))

    def in_branch(self, cache: dict[str, Any]) -> Any:
        async def handle(task: mesh.AsyncTask) -> Any:
            return await asyncio.create_task(self.sell(cache, task))

        return handle

    def installed(self, source: str, cache: str) -> Any:
        async def handle(task: mesh.AsyncTask) -> Any:
            return await self.sell(eval(cache, vars(module)), task)

        module = sys.modules["pricing"] = types.ModuleType("pricing")
        self.addCleanup(sys.modules.pop, "pricing")
        module.__file__ = "/lib/site-packages/pricing.py"
        exec(source, vars(module))
        return handle

    def test_of_a_handler_whose_branch_runs_the_agent(self) -> None:
        self.check(self.in_branch({"hits": []}))

    def test_in_a_bound_argument_of_the_handler(self) -> None:
        self.check(functools.partial(self.sell, {"hits": []}))

    def test_whose_changes_release_0_5_has_stored(self) -> None:
        cache: dict[str, Any] = {"hits": []}
        is_shared = _data.Program.is_shared
        with mock.patch.object(_data.Program, "is_shared", lambda *it: not cache and is_shared(*it)):
            self.check(self.in_branch(cache))

    def test_of_an_installed_class(self) -> None:
        self.check(self.installed("class Prices: cache = {'hits': []}", "Prices.cache"))

    def test_of_an_installed_module_with_a_value_that_cannot_be_stored(self) -> None:
        self.hit = threading.Lock()
        self.check(self.installed("CACHE = {'hits': []}", "CACHE"))


class Overlaps(Case):
    def test_a_crash_between_parallel_steps_fails_the_task_only_after_a_change(self) -> None:
        async def slow(context: agents.RunContextWrapper[Any]) -> str:
            self.ran.append("slow")
            if self.ran.count("slow") == 1:
                context.context.extend(changes)
                await asyncio.Event().wait()
            return "slow"

        for changes in ([], ["reserved"]):
            self.ran.clear()
            agent = self.agent("ann", calling("slow", "fast"), tools=[function_tool(slow), self.tool("fast")])
            self.retries = 1
            task = self.start(lambda _, it=agent: plain(it, context=[]))
            until(lambda task=task: any(it["name"] == "ann.1-2-fast" for it in self.client.history(task)))
            until(lambda: "slow" in self.ran)
            self.restart()
            if changes:
                self.assertRaisesRegex(mesh.NotCompleted, "were never stored", self.result, task)
            else:
                self.assertEqual("slow fast", self.result(task))
            self.assertEqual(["fast", "slow", "slow"][:3 - len(changes)], sorted(self.ran))

    def test_a_retry_in_a_later_run_sees_the_changes_of_a_finished_step(self) -> None:
        async def note(context: agents.RunContextWrapper[Any]) -> None:
            context.context.append("noted")

        async def send(context: agents.RunContextWrapper[Any]) -> None:
            self.ran.append("tried")
            if len(self.ran) == 1:
                raise mesh.RetryAfter("away", 1.5)
            context.context.append(f"sent {context.context}")

        async def body(task: mesh.AsyncTask) -> Any:
            runs.append(task.attempt)
            await plain(agent, context=(log := []))
            return log

        runs: list[int] = []
        self.retries = 1
        agent = self.agent("ann", calling("send", "note"),
                           tools=[function_tool(note), function_tool(send, failure_error_function=None)])
        self.assertEqual((["noted", "sent ['noted']"], 3), (self.run_handler(body), len(runs)))

    def test_a_cancelled_call_that_has_changed_its_data_fails_the_task(self) -> None:
        async def body(task: mesh.AsyncTask) -> None:
            run = asyncio.ensure_future(plain(agent, context=[]))
            await task.signal("stop")
            run.cancel()
            await asyncio.wait([run])
            await task.signal("never")

        async def hang(context: agents.RunContextWrapper[Any]) -> None:
            context.context.append("reserved")
            self.ran.append("reserved")
            await asyncio.Event().wait()

        agent = self.agent("ann", calling("hang"), tools=[function_tool(hang)])
        task = self.start(body)
        until(lambda: self.ran)
        self.client.signal(task, "stop")
        self.assertRaisesRegex(mesh.NotCompleted, "has cancelled its call", self.result, task)


class Closures(Case):
    def test_changes_of_the_variables_of_a_run_are_replayed(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            cart, total, basket, cache = [], 0, Basket(), CACHE
            append = cart.append

            def note(item: str) -> None:
                append(item)

            def add(context: agents.RunContextWrapper[Any]) -> None:
                nonlocal total
                total += 1
                note("book" if context.context is cart else "another cart")
                cache["client"] = threading.Lock()
                calls.append(threading.Lock())

            def guard(*_: Any) -> agents.GuardrailFunctionOutput:
                note("checked")
                return agents.GuardrailFunctionOutput(None, False)

            await run(agent.clone(tools=[function_tool(add), function_tool(basket.add, name_override="put")],
                                  output_guardrails=[agents.OutputGuardrail(guard)]), context=cart)
            return [cart, total, basket.items]

        for run in (plain, streamed):  # noqa: B007
            calls: list[Any] = []
            agent = self.agent("ann", calling("add", "put"), Answer(calls=[("again", "add", {})]))
            self.assertEqual([["book", "book", "checked"], 2, ["book"]], self.run_handler(body))
            self.assertEqual((2, ["client"]), (len(calls), list(CACHE)))

    def test_changes_of_bound_and_default_arguments_are_replayed(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            async def put(basket: Basket, *_: Any) -> None:
                basket.add()

            async def put_into(*_: Any, basket: Basket = Basket()) -> None:  # noqa: B008
                basket.add()

            baskets = [Basket(), Basket(), put_into.__kwdefaults__["basket"]]
            functions = functools.partial(put, baskets[0]), functools.partial(put_into, basket=baskets[1]), put_into
            await plain(agent.clone(tools=[agents.FunctionTool(name, "", {}, it)
                                           for name, it in zip("abc", functions, strict=True)]))
            return [it.items for it in baskets]

        agent = self.agent("ann", calling(*"abc"))
        self.assertEqual([["book"]] * 3, self.run_handler(body))

    def test_a_change_through_a_context_variable_fails_the_task(self) -> None:
        async def body(task: mesh.AsyncTask) -> Any:
            NOTES.set([])
            return await plain(agent)

        tool = function_tool(lambda: NOTES.get().append(""), name_override="t")
        agent = self.agent("ann", calling("t"), tools=[tool])
        self.assertRaisesRegex(mesh.NotCompleted, "the ContextVar 'notes'", self.run_handler, body)

    def test_a_step_that_changes_its_agent_fails_the_task(self) -> None:
        def revoke(context: agents.RunContextWrapper[Any]) -> None:
            context.agent.instructions = "Stop."

        for names in (["revoke"], ["revoke", "look"]):
            agent = self.agent("ann", calling(*names), tools=[function_tool(revoke), self.tool("look")])
            with self.assertRaisesRegex(mesh.NotCompleted, "'instructions' of the agent 'ann'.*has already run"):
                self.run_handler(lambda _, it=agent: plain(it.clone()))
