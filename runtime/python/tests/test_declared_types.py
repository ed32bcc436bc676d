"""Tests that an exact kind stores nothing beyond a declared type."""

from __future__ import annotations

import collections
import dataclasses
import importlib.util
import unittest
from datetime import datetime, timezone
from typing import Any, Optional, Union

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
    cents: int = Field(validation_alias="amountCents")
    paid_at: datetime = Field(validation_alias=AliasPath("events", 1, "at"), serialization_alias="paidAt")
    currency: str = Field("USD", validation_alias=AliasChoices("unit", "code"))


class Receipt(BaseModel):
    cents: int = Field(serialization_alias="amountCents")
    answers: list[Answer] = Field(alias="Answers")


@pydantic.dataclasses.dataclass
class Fee:
    cents: int = Field(alias="amountCents")


class Month(BaseModel):
    receipts: dict[str, Receipt]


@dataclasses.dataclass
class Folder:
    inner: list[Self]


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

    def test_a_model_may_be_dumped_by_other_aliases_than_it_reads(self) -> None:
        answer = Answer.model_validate({"amountCents": 5, "events": [{}, {"at": NOON}], "code": "EUR"})
        month = Month(receipts={"a": (receipt := Receipt(cents=5, Answers=[answer]))})
        for hint, value in ((Answer, answer), (Optional[Receipt], receipt), (list[Month], [month]),
                            (Fee, Fee(amountCents=5))):
            self.check_step(hint, value)
        task = self.start(lambda task: receipt, None, Any, Receipt, exact=True)
        self.assertEqual(receipt, task.result())
        self.assertEqual(receipt.model_dump(mode="json", by_alias=True), self.client.task(task.id).result())

    def test_an_annotation_need_not_name_the_class_of_its_value(self) -> None:
        for hint, value in ((Self, Folder([])), (Optional[Self], ADA), (Folder, Folder([Folder([])])),
                            (LiteralString, "a"), (TypeGuard[str], True), (JsonValue, {"a": [1, {"b": None}, 1.5]}),
                            (AwareDatetime, NOON), (list[AwareDatetime], [NOON])):
            self.check_step(hint, value)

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
