"""Tests what old code, or code in another language, does to a key's state."""

from __future__ import annotations

import copy
import dataclasses
import json
import random
import uuid
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable, Union
from unittest import mock

import internals
import mesh
from test_drawn_values import COUNT, FIRST
from test_values import Fee, Kit, Payment, Refund


@dataclasses.dataclass
class Item:
    sku: str


@dataclasses.dataclass
class Shelf:
    items: list[Item]
    left: Item
    right: Item
    named: dict[str, Item]


@dataclasses.dataclass(frozen=True)
class Line:
    sku: str
    count: int = 1


@dataclasses.dataclass
class Cart:
    named: dict[str, Line]
    listed: list[Line]
    main: Line
    unique: set[Line]


@dataclasses.dataclass
class Bill:
    paid: Union[Item, Fee]


@dataclasses.dataclass(frozen=True)
class Label:
    name: str


@dataclasses.dataclass
class Gift(Payment):
    pass


class States(Kit):
    def update(self, stored: Any, hint: Any, change: Callable[[Any], Any], strict: bool = False,
               exact: bool = False) -> mesh.Handle[Any]:
        self.key = uuid.uuid4().hex
        self.start(lambda task: task.set_key_state(stored), key=self.key, strict=True).result()
        task = self.start(lambda task: task.set_key_state(change(task.key_state(type=hint))), key=self.key,
                          strict=strict, exact=exact)
        self.kit.run_for(0)
        return task

    def stored(self) -> str:
        return self.start(lambda task: task.key_state(type=bytes).hex(), key=self.key).result()

    def state(self) -> Any:
        return json.loads(bytes.fromhex(self.stored()))


def shelf(*skus: str) -> dict[str, Any]:
    left, right, named, *items = ({"sku": it, "to": at} for at, it in enumerate(skus))
    return {"items": items, "left": left, "right": right, "named": {"a": named}}


def shuffle(state: Any, seed: int, item: Callable[..., Any], fields: Callable[[Any], Any]) -> Any:
    """Moves, changes, adds and removes items. It does the same to a Shelf and to plain JSON, which is the oracle."""
    draw, top = random.Random(seed), fields(state)
    for _ in range(4):
        places = [(top, "left"), (top, "right"), *((top["named"], it) for it in top["named"]),
                  *((top["items"], at) for at in range(len(top["items"])))]
        (one, here), (other, there) = draw.sample(places, 2)
        move = draw.randrange(4)
        if move == 0:
            one[here], other[there] = other[there], one[here]
        elif move == 1:
            fields(one[here])["sku"] = draw.choice("xy")
        elif move == 2 and seed % 2:
            top["items"].append(item(sku=draw.choice("xy")))
        elif move == 2 and top["items"]:
            top["items"].pop(draw.randrange(len(top["items"])))
    return state


def rework(state: Any, seed: int, line: Callable[..., Any], changed: Callable[..., Any], fields: Any) -> bool:
    """Puts changed copies and new lines into a Cart or its JSON. Returns whether that is an ordinary change."""
    draw, top = random.Random(seed), fields(state)
    named = top["named"]
    (one, here), (other, there) = draw.sample([(top, "main"), (top["listed"], 0), *((named, it) for it in named)], 2)
    move, copied = draw.choice(["update", "remove", "move", "rekey", "swap", "replace"]), changed(one[here], count=7)
    if move in ("remove", "move", "rekey") and one is not top:
        del one[here]
    if move == "swap":
        one[here] = changed(other[there], count=8)
    if move in ("move", "swap"):
        other[there] = copied
    elif move == "rekey" and one is not top:
        named["new"] = copied
    elif move in ("update", "replace"):
        one[here] = copied if move == "update" else line(sku="new", count=1)
    return move == "remove" or (move == "update" and one is not top["listed"])


class UnknownFields(States):
    def test_follow_drawn_copies_or_give_a_warning(self) -> None:
        for seed in range(FIRST, FIRST + COUNT):
            draw = random.Random(seed)
            a, b, c, d, e = ({"sku": it, "count": draw.choice([1, 2]), "to": at} for at, it in enumerate("abcde"))
            twins = [{"sku": "f", "count": 1, "to": it} for it in range(draw.choice([0, 1, 1, 2]))]
            before = {"named": {"a": a, "b": b, "c": c}, "listed": [d], "main": e, "unique": twins}
            expected = copy.deepcopy(before)
            is_ordinary = rework(expected, seed, dict, lambda it, **new: {**it, **new}, lambda it: it)

            def change(cart: Cart, seed: int = seed) -> Cart:
                cart = copy.deepcopy(cart) if seed % 2 else cart
                rework(cart, seed, Line, dataclasses.replace, vars)
                return cart

            if "warnings" in self.update(before, Cart, change).get():
                self.assertFalse(is_ordinary and len(twins) < 2, seed)
            else:
                self.assertEqual(expected, self.state(), seed)

    def test_a_place_does_not_decide_against_an_object_that_is_as_similar(self) -> None:
        before = {"a": {"cents": 1, "to": 1}, "b": {"cents": 2, "to": 2}}
        for after, is_certain in (({"a": 2, "b": 1}, False), ({"a": 3}, False), ({"a": 2, "b": 2}, True)):
            task = self.update(before, dict[str, Fee], lambda _, after=after: {it: Fee(after[it]) for it in after})
            self.assertEqual(is_certain, "warnings" not in task.get(), after)

    def test_a_copy_of_an_object_that_stays_gives_a_warning(self) -> None:
        before = {it: {"sku": it, "count": 1, "to": it} for it in "ab"}
        for change in (lambda it: {"a": Line("b"), "b": Line("b")},
                       lambda it: {"old": it["a"], "a": Line("a", 2), "b": it["b"]}):
            self.assertIn("value.a.to is unknown", self.update(before, dict[str, Line], change).get()["warnings"][0])

    def test_those_of_a_key_give_a_warning(self) -> None:
        task = self.update({'{"name":"a","at":1}': 1}, dict[Label, int], lambda it: it)
        self.assertIn("a key of value has a field", task.get()["warnings"][0])

    def test_follow_their_objects_through_drawn_changes(self) -> None:
        for seed in range(FIRST, FIRST + COUNT):
            before = shelf(*random.Random(seed).choices("xy", k=6))
            task = self.update(before, Shelf, lambda it, seed=seed: shuffle(it, seed, Item, vars), strict=True,
                               exact=seed % 4 < 2)
            self.assertEqual(shuffle(copy.deepcopy(before), seed, dict, lambda it: it), self.state(), seed)
            self.assertNotIn("warnings", task.get())

    def test_follow_unchanged_copies(self) -> None:
        def change(it: Shelf) -> Shelf:
            return Shelf([Item("e")], Item("b"), Item("a"), {"b": Item("c")})

        self.update(before := shelf(*"abcde"), Shelf, change, strict=True).result()
        self.assertEqual({"items": before["items"][1:], "left": before["right"], "right": before["left"],
                          "named": {"b": before["named"]["a"]}}, self.state())
        self.update(before := shelf(*"aaaaa"), Shelf, copy.deepcopy, strict=True).result()
        self.assertEqual(before, self.state())

    def test_leave_with_a_replaced_class(self) -> None:
        self.update({"paid": {"sku": "a", "fee": 1}}, Bill, lambda it: Bill(Fee(1)), strict=True).result()
        self.assertEqual({"paid": {"cents": 1}}, self.state())

    def test_the_fields_of_another_subclass_leave_even_if_the_state_is_not_read(self) -> None:
        for state in (Refund(1, "broken"), Gift(2)):
            self.start(lambda task, *, state=state: task.set_key_state(state), key="k", strict=True).result()
        self.assertEqual([{"cents": 2}, Gift(2)], [self.client.key("k", it)["state"] for it in (Any, Payment)])

    def test_stay_with_the_members_of_a_set(self) -> None:
        before = [{"at": 1, "name": "b"}, {"at": 2, "name": "a"}]
        self.update(before, set[Label], lambda it: it - {Label("a")}, strict=True).result()
        self.assertEqual(before[:1], self.state())

    def test_an_uncertain_copy_warns_or_is_a_wrong_version(self) -> None:
        for path, field, new, after in (("value.left.to", "left", Item("z"), {"sku": "z", "to": 0}),
                                        ("value.items[*].to", "items", [Item("d")], [{"sku": "d"}])):
            def change(it: Shelf, fields: Any = ((field, new),)) -> Shelf:
                return dataclasses.replace(it, **dict(fields))

            task = self.update(before := shelf(*"abcdd"), Shelf, change)
            self.assertEqual({**before, field: after}, self.state())
            self.assertIn(path + " is unknown", task.get()["warnings"][0])
            with mock.patch.object(self.kit._ledger, "fail", wraps=self.kit._ledger.fail) as fail:
                task = self.update(before, Shelf, change, strict=True)
            self.assertIn(path + " is unknown", task.get()["error"])
            fail.assert_called_once_with(mock.ANY, mock.ANY, False, may_retry=False)  # the kit's wrong version
            self.assertEqual(before, self.client.key(self.key)["state"])

    def test_a_reader_without_a_type_is_warned_of_kept_classes(self) -> None:
        self.update({"cents": 1, "rate": Decimal("1.10")}, Payment, lambda it: Payment(2)).result()
        task = self.start(lambda task: task.key_state(), key=self.key)
        task.result()
        self.assertIn("is read as plain JSON", task.get()["warnings"][0])


class ByIdentity(States):
    def test_a_drawn_copy_is_a_wrong_version_or_loses_nothing(self) -> None:
        a, b, c, d = ({"sku": it, "count": 1, "to": it} for it in "abcd")
        before, refused = {"named": {"a": a, "b": b}, "listed": [c], "main": d, "unique": [], "top": 1}, set()
        for seed in range(FIRST, FIRST + COUNT):
            def change(cart: Cart, seed: int = seed) -> Cart:
                rework(cart, seed, Line, dataclasses.replace, vars)
                return dataclasses.replace(cart)

            rework(expected := copy.deepcopy(before), seed, dict, lambda it, **new: {**it, **new}, lambda it: it)
            refused.add(is_refused := "a copy may lose it" in str(self.update(before, Cart, change, exact=True).get()))
            self.assertEqual(before if is_refused else expected, self.client.key(self.key)["state"], seed)
        self.assertEqual({True, False}, refused)

    def test_any_other_write_is_a_wrong_version_unless_the_state_was_removed(self) -> None:
        for states, is_refused in (([[Item("a")]], True), ([[{"sku": "a"}]], True), ([[], [Item("a")]], True),
                                   ([[], None, [Item("a")]], False), ([[]], False)):
            def handler(task: mesh.Task, *, states: Any = states) -> None:
                task.key_state(type=list[Item])
                for state in states:
                    task.set_key_state(state)

            self.update([{"sku": "a", "to": 1}], list[Item], lambda it: it, exact=True).result()
            task = self.start(handler, key=self.key, exact=True)
            self.kit.run_for(0)
            self.assertEqual(is_refused, "value[*].to is unknown" in task.get().get("error", ""), states)

    def test_an_unchanged_state_of_another_language_stays(self) -> None:
        self.update(stored := b'[{"sku":"a","to":1}] \t \t', list[Item], lambda it: it, exact=True).result()
        self.assertEqual(stored.hex(), self.stored())


class OtherLanguages(States):
    STATE = b'{"cents":1,"rate":10.50,"id":9007199254740993}'

    def test_a_change_warns_of_their_types_and_keeps_the_digits(self) -> None:
        task = self.update(self.STATE + b" \t \t", Payment, lambda it: Payment(2))
        self.assertIn("another language's library", task.get()["warnings"][0])
        self.assertEqual(self.STATE.replace(b":1,", b":2,"), bytes.fromhex(self.stored()).rstrip())
        task = self.update(self.STATE + b" \t \t", Payment, lambda it: Payment(2), strict=True)
        self.assertRaisesRegex(mesh.NotCompleted, "another language's library", task.result)

    def test_an_unchanged_state_and_a_line_break_lose_nothing(self) -> None:
        self.update(self.STATE + b" \t \t", Payment, lambda it: it, strict=True).result()
        self.assertEqual(self.STATE + b" \t \t", bytes.fromhex(self.stored()))
        self.update(self.STATE + b"\n", Payment, lambda it: Payment(2), strict=True).result()

    def test_the_times_of_java_are_read(self) -> None:
        for data, value in ((b"1767323045.123456000", datetime(2026, 1, 2, 3, 4, 5, 123456, timezone.utc)),
                            (b"[2027,1,2]", date(2027, 1, 2)), (b"90.000000000", timedelta(seconds=90)),
                            (b"[2027,1,2,3,4,5,6000]", datetime(2027, 1, 2, 3, 4, 5, 6))):
            self.assertEqual(value, internals._read_as(data, type(value)))
        self.assertEqual(Decimal("1.5"), internals._read_as(b"1.5", Union[datetime, Decimal]))
