"""Tests Pydantic models whose aliases and hooks take part in reading."""

from __future__ import annotations

import importlib.util
import unittest
import uuid
from typing import Any, Optional

import mesh
from test_key_states import States

if not importlib.util.find_spec("pydantic_core"):
    raise unittest.SkipTest("Pydantic is not installed")

from pydantic import AliasChoices, AliasPath, BaseModel, Field, PrivateAttr, field_validator, model_validator


class Aliased(BaseModel):
    cents: int = Field(validation_alias=AliasChoices("balance", "cents"))


class ByPath(BaseModel):
    cents: int = Field(validation_alias=AliasChoices(AliasPath("balance"), "cents"))


class Migrated(BaseModel):
    cents: int

    @model_validator(mode="before")
    @classmethod
    def migrate(cls, given: Any) -> Any:
        return {"cents": given["balance"]} if "balance" in given else given


class Hooked(BaseModel):
    before: str
    after: Optional[str] = None
    post: str = ""
    checked: Optional[str] = Field(None, validate_default=True)
    _id: uuid.UUID = PrivateAttr(default_factory=uuid.uuid4)
    _nonce: str = ""
    _secret: str = ""

    @model_validator(mode="before")
    @classmethod
    def fill_before(cls, given: Any) -> Any:
        return {"before": uuid.uuid4().hex, **given}

    @model_validator(mode="after")
    def fill_after(self) -> Hooked:
        self.after = self.after or uuid.uuid4().hex
        return self

    @field_validator("checked")
    @classmethod
    def fill_field(cls, given: Optional[str]) -> str:
        return given or uuid.uuid4().hex

    def model_post_init(self, _: Any) -> None:
        self.post, self._nonce, self._secret = self.post or uuid.uuid4().hex, uuid.uuid4().hex, "hunter2"


class Draft(BaseModel):
    text: str = ""


class Upload(BaseModel):
    data: bytes


class Sku(str):
    pass


class Hooks(States):
    def test_an_old_name_never_hides_an_update(self) -> None:
        for model in (Aliased, ByPath, Migrated):
            self.update({"balance": 100, "frozen": True}, model, lambda it: type(it)(cents=it.cents - 30),
                        strict=True).result()
            self.assertEqual({"cents": 70, "frozen": True}, self.state(), model)

    def test_a_consumed_field_makes_no_copy_uncertain(self) -> None:
        for model in (Aliased, Migrated):
            self.update([{"balance": 100}], list[model], lambda it: [type(it[0])(cents=70)], strict=True).result()
            self.assertEqual([{"cents": 70}], self.state())

    def test_every_run_sees_what_a_hook_has_generated(self) -> None:
        runs = []

        def handler(task: mesh.Task, models: list[Hooked]) -> None:
            runs.append(models)
            task.sleep(1)

        task = self.start(handler, [{}, {"after": None}], list[Hooked], strict=True)
        task.result()
        self.assertEqual([runs[0]] * 2, runs)
        self.assertNotIn("warnings", task.get())
        self.assertNotIn("hunter2", repr(self.history(task)))

    def test_the_record_of_unset_fields_leaves_a_task_to_workers_of_release_0_4(self) -> None:
        task = self.start(lambda task: len(task.step("a", Draft).model_fields_set))
        self.assertEqual(0, task.result())
        self.assertNotIn("mesh.additions", self.history(task))

    def test_a_part_without_json_is_named(self) -> None:
        for value, path in (([Upload(data=b"\xff")], r"value\[\*].data"), ({"rate": float("inf")}, "value.rate")):
            self.assertRaisesRegex(ValueError, path, self.client.submit, mesh.Kind("send", type(value)), value)

    def test_a_subclass_of_str_is_a_key(self) -> None:
        task = self.start(lambda task, it: [type(key).__name__ for key in it], {"a": 1}, dict[Sku, int])
        self.assertEqual(["Sku"], task.result())
