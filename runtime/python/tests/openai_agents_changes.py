"""Tests that a replay repeats what a step has changed in its run, or that the task fails, at the peer of MESH_URL."""

from __future__ import annotations

import collections
import dataclasses
import decimal
import threading
from typing import Any, Callable

import agents
import pydantic
from agents import function_tool

import mesh
from openai_agents_cases import Case, Number, calling, plain, streamed
from scripted_openai import Answer

CACHE: dict[str, Any] = {}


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

        def show(shop: Shop) -> Any:
            return (repr((shop.order, shop.basket.items, shop.slotted.items[1:], shop.seen, shop.recent, shop.counts)),
                    shop.slotted.items[0] is shop.basket, shop.slotted.last is shop.order.lines[0])

        change(expected := Shop())
        self.assertEqual(show(expected), self.changed(Shop, show, change))

    def test_parallel_tools_append_and_set_different_keys(self) -> None:
        def change(name: str) -> Any:
            return lambda it: (it["log"].append(name), it.update({name: 1, "paid": True}))

        found = self.changed(lambda: {"log": []}, lambda it: it, change("a"), change("b"))
        self.assertEqual({"log": ["a", "b"], "a": 1, "b": 1, "paid": True}, {**found, "log": sorted(found["log"])})

    def test_a_change_that_cannot_be_repeated_fails_the_task(self) -> None:
        lasting: list[int] = []
        for why, make, changes in (
                ("'context.n', which other code", lambda: {"n": 0}, [lambda it: it.update(n=it["n"] + 1)] * 2),
                ("'context', which other code", lambda: [1, 2], [list.pop] * 2),
                ("'context.b' with a Basket", dict, [lambda it: it.update(b=Basket())]),
                ("outlasts the run", lambda: lasting, [lambda it: it.append(1)])):
            with self.assertRaisesRegex(mesh.NotCompleted, f"{why}.*has already run.*each effect into"):
                self.changed(make, repr, *changes)

    def test_a_service_is_shared(self) -> None:
        service = Service()
        self.assertEqual(["book"], self.changed(lambda: Basket(service), lambda it: it.inner.items,
                                                lambda it: it.inner.add()))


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

    def test_a_step_that_changes_its_agent_fails_the_task(self) -> None:
        def revoke(context: agents.RunContextWrapper[Any]) -> None:
            context.agent.instructions = "Stop."

        for names in (["revoke"], ["revoke", "look"]):
            agent = self.agent("ann", calling(*names), tools=[function_tool(revoke), self.tool("look")])
            with self.assertRaisesRegex(mesh.NotCompleted, "'instructions' of the agent 'ann'.*has already run"):
                self.run_handler(lambda _, it=agent: plain(it.clone()))
