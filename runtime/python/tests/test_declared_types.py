"""Tests that an exact kind stores nothing beyond a declared type."""

from __future__ import annotations

import collections
import dataclasses
import importlib.util
import unittest
from datetime import datetime, timezone
from decimal import Decimal
from typing import Any, Final, Generic, Optional, TypeVar, Union

import internals
import mesh
from test_values import Kit, Payment, Refund

if not importlib.util.find_spec("pydantic_core"):
    raise unittest.SkipTest("Pydantic is not installed")

import pydantic.dataclasses
from pydantic import (
    AliasChoices,
    AliasPath,
    AwareDatetime,
    BaseModel,
    Field,
    JsonValue,
    RootModel,
    SecretStr,
    field_serializer,
)
from typing_extensions import LiteralString, Self, TypeGuard

T = TypeVar("T")


class User(BaseModel):
    name: str


class Account(User):
    password: str = "secret"


class Order(BaseModel):
    user: User
    paid: Payment


class Card(BaseModel):
    number: str
    pin: str = Field("", exclude=True)
    _cache: str = ""

    @field_serializer("number")
    def mask(self, number: str) -> str:
        return number[-2:]


class Login(BaseModel):
    token: SecretStr


@dataclasses.dataclass(frozen=True)
class Team:
    users: list[Optional[User]]


class Answer(BaseModel):
    cents: int = Field(validation_alias=AliasPath("amounts", 0))


class Payout(BaseModel):
    cents: int = Field(0, serialization_alias="amountCents")


class Month(BaseModel):
    payouts: list[Payout]


@pydantic.dataclasses.dataclass
class Fee:
    cents: int = Field(0, alias="amountCents")


class Mended(BaseModel):
    cents: int = Field(0, serialization_alias="amountCents", validation_alias=AliasChoices("cents", "amountCents"))


@dataclasses.dataclass
class Folder:
    inner: list[Self]
    parent: Final[Optional[Self]] = None


@dataclasses.dataclass
class Part(Generic[T]):
    value: T
    parts: list[Self]
    next: Optional[Self]


ADA = Account(name="Ada")
NOON = datetime(2030, 1, 1, 12, tzinfo=timezone.utc)


class DeclaredTypes(Kit):
    def test_a_richer_value_is_projected_without_notes_or_warnings(self) -> None:
        card = Card(number="secret42", pin="secret")
        card._cache = "secret"
        for at, (hint, value, stored) in enumerate([
                (User, ADA, b'{"name":"Ada"}'), (User, ADA.model_dump(), b'{"name":"Ada"}'),
                (Team, Team([ADA]), b'{"users":[{"name":"Ada"}]}'), (Card, card, b'{"number":"42"}'),
                (Team, {"users": [ADA]}, b'{"users":[{"name":"Ada"}]}'),
                (RootModel[list[User]], RootModel[list[User]]([ADA]), b'[{"name":"Ada"}]'),
                (Order, Order(user=ADA, paid=Refund(1, "secret")), b'{"user":{"name":"Ada"},"paid":{"cents":1}}'),
                (dict[str, User], collections.defaultdict(list, a=ADA), b'{"a":{"name":"Ada"}}')]):
            def handler(task: mesh.Task, *, hint: Any = hint, value: Any = value) -> Any:
                task.key_state(type=hint)
                task.set_key_state(value)
                task.step("load", lambda: value, returns=hint)
                task.signal("go")
                return value

            with self.subTest(hint=hint):
                self.kit.worker.handle(kind := mesh.Kind(f"k{at}", hint, hint, exact=True))(handler)
                task = self.client.start(kind, value, key=kind.name)
                task.signal(mesh.Signal("go", hint), value)
                task.result()
                found = [internals._bytes_of(task.get(), it) for it in ("payload", "result")]
                found += [it for name, it in self.history(task).items() if name == "load" or name.startswith("signal:")]
                self.assertEqual([stored] * 5, [*found, self.client.key(kind.name, bytes)["state"]])
                self.assertNotIn("warnings", task.get())

    def test_another_subclass_needs_a_union(self) -> None:
        refund, remedy = Refund(1, "broken"), r"a union like Payment \| Refund"
        self.assertRaisesRegex(ValueError, remedy, self.client.submit, mesh.Kind("k", Payment, exact=True), refund)
        task = self.start(lambda task: [refund], None, Any, list[Payment], exact=True)
        self.assertRaisesRegex(mesh.NotCompleted, remedy, task.result)
        both = list[Union[Payment, Refund, User, Account]]
        self.assertEqual([refund, ADA], self.start(lambda task: [refund, ADA], None, Any, both, exact=True).result())

    def check_step(self, hint: Any, value: Any) -> None:
        def handler(task: mesh.Task) -> None:
            seen.append(task.step("load", work))
            task.sleep(1)

        def work() -> Any:
            return value

        seen: list[Any] = []
        work.__annotations__["return"] = hint
        with self.subTest(hint=hint):
            self.start(handler, None, Any, Any, exact=True).result()
            self.assertEqual([value, value], seen[:2])

    def test_a_field_that_is_not_read_as_it_is_written_is_refused_by_name(self) -> None:
        for hint, value, field, key in ((Answer, Answer.model_validate({"amounts": [5]}), "Answer.cents", "cents"),
                                        (Optional[Payout], Payout(cents=5), "Payout.cents", "amountCents"),
                                        (Month, Month(payouts=[Payout(cents=5)]), "Payout.cents", "amountCents"),
                                        (Fee, Fee(amountCents=5), "Fee.cents", "cents")):
            def handler(task: mesh.Task, *, hint: Any = hint, value: Any = value) -> None:
                task.child("pay", mesh.Kind("pay", hint, exact=True), value)

            with self.subTest(hint=hint):
                remedy = f"{field} is written as '{key}'.*AliasChoices"
                self.assertRaisesRegex(ValueError, remedy, self.client.submit, mesh.Kind("k", hint, exact=True), value)
                task = self.start(handler, None, Any, Any, exact=True)
                self.assertRaisesRegex(mesh.NotCompleted, remedy, task.result)
        task = self.start(lambda task: task.step("load", lambda: value, returns=Fee), None, Any, Any, exact=True)
        self.assertRaisesRegex(mesh.NotCompleted, remedy, task.result)
        self.check_step(Mended, Mended(cents=5))

    def test_an_annotation_need_not_name_the_class_of_its_value(self) -> None:
        for hint, value in ((Self, Folder([])), (Optional[Self], ADA), (Folder, Folder([Folder([])])),
                            (LiteralString, "a"), (TypeGuard[str], True), (JsonValue, {"a": [1, {"b": None}, 1.5]}),
                            (AwareDatetime, NOON), (list[AwareDatetime], [NOON])):
            self.check_step(hint, value)

    def test_self_in_a_field_is_its_class(self) -> None:
        leaf = {"value": "2", "parts": [], "next": None}
        for hint, plain, meant in ((Folder, {"inner": [{"inner": []}]}, Folder([Folder([])])),
                                   (Part[Decimal], {"value": "1", "parts": [leaf], "next": leaf},
                                    Part(Decimal(1), [part := Part(Decimal(2), [], None)], part))):
            with self.subTest(hint=hint):
                kind = mesh.Kind(type(meant).__name__, hint, hint, exact=True)
                self.kit.worker.handle(kind)(lambda _, it: it)
                self.assertEqual(meant, self.client.task(self.client.start(kind.name, plain).id, kind).result())
                self.assertEqual(meant, self.client.run(kind, meant))

    def test_a_masked_secret_is_refused(self) -> None:
        kind = mesh.Kind("k", Login, exact=True)
        self.assertRaisesRegex(ValueError, "value.token", self.client.submit, kind, Login(token="secret"))

    def test_a_caught_exception_keeps_its_models(self) -> None:
        def decline() -> None:
            raise ValueError([ADA])

        def handler(task: mesh.Task) -> Any:
            try:
                return task.step("pay", decline, retries=0)
            except ValueError as error:
                task.sleep(1)
                return error.args == ([ADA],)

        self.assertIs(True, self.start(handler, None, Any, Any, exact=True).result())
