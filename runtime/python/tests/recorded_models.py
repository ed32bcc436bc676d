"""The recorded workflows that need Pydantic."""

from __future__ import annotations

import uuid
from typing import Any

import pydantic

import mesh
from recorded_calls import Handlers
from recorded_workflows import Workflows, kind


class Ticket(pydantic.BaseModel):
    topic: str
    id: uuid.UUID = pydantic.Field(default_factory=uuid.uuid4)
    code: str = ""

    @pydantic.model_validator(mode="after")
    def fill_code(self) -> Ticket:
        self.code = self.code or uuid.uuid4().hex
        return self


class Customer(pydantic.BaseModel):
    town: str

    @pydantic.model_validator(mode="before")
    @classmethod
    def rename_city(cls, given: Any) -> Any:
        return {"town": given.get("city"), **given}


class Models(Workflows):
    def handlers(self) -> Handlers:
        return [(mesh.Kind("model-defaults", Ticket, str), self.defaults), (kind("model-newer"), self.newer),
                (kind("model-older"), self.older)]

    def defaults(self, task: mesh.Task, ticket: Ticket) -> str:
        return self.end(task, task.step("show", lambda: repr(ticket)) == repr(ticket))

    def newer(self, task: mesh.Task) -> str:
        task.set_key_state({"city": "Oslo", "floor": 3})
        return "set"

    def older(self, task: mesh.Task) -> str:
        customer: Customer = task.key_state(Customer)
        task.set_key_state(Customer(town="Bergen"))
        return customer.town
