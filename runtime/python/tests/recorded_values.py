"""The recorded workflows for classes in values, generated defaults, the order of sets, and unknown fields."""

from __future__ import annotations

import uuid
from dataclasses import dataclass, field, replace
from decimal import Decimal
from typing import Any

import mesh
from recorded_calls import Handlers
from recorded_workflows import TIME, Address, Workflows, kind


@dataclass
class Ticket:
    topic: str
    id: str = field(default_factory=lambda: uuid.uuid4().hex)


@dataclass
class Item:
    name: str
    count: int


@dataclass
class Cart:
    items: list[Item]
    saved: dict[str, Item]
    gift: Item


class Values(Workflows):
    def handlers(self) -> Handlers:
        return [(kind("rows"), self.rows), (mesh.Kind("defaults", Ticket, str), self.defaults),
                (kind("sets"), self.sets), (kind("cart-newer"), self.newer_cart),
                (mesh.Kind("cart-older", str, str, only_state=True), self.older_cart)]

    def rows(self, task: mesh.Task) -> str:
        row = {"price": Decimal("10.50"), "time": TIME, "id": uuid.UUID(int=7), "address": Address("Oslo", 1)}
        return self.end(task, [task.step("row", self.work, "row", row, returns=dict[str, Any]),
                               task.step("keys", self.work, "keys", {1: "one"}, returns=dict[int, str])])

    def defaults(self, task: mesh.Task, first: Ticket) -> str:
        def is_kept(ticket: Ticket) -> bool:
            return task.step(ticket.topic, lambda: ticket.id, returns=str) == ticket.id

        return self.end(task, [is_kept(first), is_kept(task.signal(mesh.Signal("ticket", Ticket)))])

    def sets(self, task: mesh.Task) -> str:
        return self.end(task, list(task.step("load", self.work, "load", set("workflows"), returns=set[str])))

    def newer_cart(self, task: mesh.Task) -> str:
        tea, jam, oil, pen = ({"name": name, "count": at, "discount": 10 * at}
                              for at, name in enumerate(["tea", "jam", "oil", "pen"], 1))
        task.set_key_state({"items": [tea, jam], "saved": {"later": oil}, "gift": pen, "coupon": "spring"})
        return "set"

    def older_cart(self, task: mesh.Task, change: str) -> str:
        cart: Cart = task.key_state(Cart)
        tea, jam = cart.items
        if change == "moved":
            tea.count = 9
        changes: dict[str, Any] = {
            "moved": {"items": [jam, cart.gift], "gift": tea},
            "copied": {"items": [replace(jam), replace(tea)]},
            "keyed": {"saved": {"later": replace(cart.saved["later"], count=9)}},
            "field": {"gift": replace(cart.gift, count=9)},
            "listed": {"items": [replace(tea, count=9), jam]},
            "removed": {"items": [jam]}}
        task.set_key_state(replace(cart, **changes[change]))
        return change
