"""Tests real classes of well-known libraries. A test is skipped where its library is missing."""

from __future__ import annotations

import dataclasses
import email.message
import http.client
import importlib.util
import json
import os
import subprocess
import sys
import unittest
import urllib.error
import uuid
from decimal import Decimal
from pathlib import Path
from typing import Any, Callable

import internals
import mesh
from test_values import Kit


def needs(module: str) -> Callable[[Any], Any]:
    return unittest.skipUnless(importlib.util.find_spec(module), f"{module} is not installed")


if importlib.util.find_spec("pydantic_core"):
    import pydantic

    @dataclasses.dataclass
    class Parcel:
        id: uuid.UUID = dataclasses.field(default_factory=uuid.uuid4)

    class Line(pydantic.BaseModel):
        id: uuid.UUID = pydantic.Field(default_factory=uuid.uuid4)

    class Cart(pydantic.BaseModel):
        lines: list[Line]
        parcel: Parcel
        labels: set[str] = set()

    class Patch(pydantic.BaseModel, frozen=True):
        full_name: str = pydantic.Field("", alias="fullName")
        count: int = pydantic.Field(1, gt=0)
        site: pydantic.HttpUrl = pydantic.HttpUrl("https://example.org/")

        @pydantic.field_validator("full_name")
        @classmethod
        def check(cls, name: str) -> str:
            if name == "nobody":
                raise ValueError("give a name")
            if name == "?":
                raise importlib.import_module("pydantic_core").PydanticCustomError("odd", "is {it}", {"it": name})
            return name

    class NewPatch(Patch):
        frozen: bool = False

    class Declined(Exception):
        def __init__(self, line: Line) -> None:
            self.line = line

    class Login(pydantic.BaseModel):
        password: pydantic.SecretStr
        pin: str = pydantic.Field("", exclude=True)


class Libraries(Kit):
    def caught(self, work: Callable[[], object]) -> Any:
        """Returns the exception that a replay gets from a step, which has the class and the message of the original."""
        runs = []

        def handler(task: mesh.Task) -> None:
            try:
                task.step("work", work)
            except Exception as error:
                runs.append(error)
            task.sleep(1)

        task = self.start(handler)
        task.result()
        with self.assertRaises(Exception) as original:
            work()
        expected = type(original.exception), str(original.exception)
        self.assertEqual([expected] * 2, [(type(it), str(it)) for it in runs])
        self.stored = self.history(task)["failed:work"]
        return runs[-1]

    def test_the_answers_and_errors_of_real_clients_arrive_and_replay_in_a_new_process(self) -> None:
        done = subprocess.run([sys.executable, Path(__file__).with_name("real_clients.py")], capture_output=True,
                              env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, text=True, timeout=300)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    @needs("pydantic_core")
    def test_a_validation_error_of_pydantic(self) -> None:
        for work in (lambda: Patch(count=0), lambda: Patch(fullName="?"), lambda: Patch(fullName="nobody", site="x"),
                     lambda: Patch.model_validate_json("[]"), lambda: Patch.model_validate_json("{")):
            self.assertTrue(self.caught(work).errors()[0]["msg"])
        as_in_0_4 = {name: it for name, it in json.loads(self.stored).items() if name != "whole"}
        self.assertIs(ValueError, type(internals._thaw(json.dumps(as_in_0_4).encode())))

    @needs("pydantic_core")
    def test_the_error_of_a_child_keeps_its_model(self) -> None:
        def child(task: mesh.Task) -> None:
            raise Declined(Line(id=uuid.UUID(int=7)))

        def parent(task: mesh.Task) -> Any:
            try:
                task.child("ask", kind).get()
            except Declined as error:
                return error.line.id.int

        self.kit.worker.handle(kind := mesh.Kind("ask", exact=True, retries=0))(child)
        self.assertEqual(7, self.start(parent, exact=True).result())

    @needs("pydantic_core")
    def test_a_defect_in_a_validator_sets_no_signal_aside(self) -> None:
        class Paid(pydantic.BaseModel):
            cents: int

            @pydantic.field_validator("cents")
            @classmethod
            def check(cls, cents: int) -> int:
                assert cents > limits["least"]
                return cents

        limits: dict[str, int] = {}
        kind = mesh.Kind.workflow("order")
        self.kit.worker.handle(kind)(lambda task: task.signal(mesh.Signal("paid", Paid)).cents)
        task = self.client.start(kind)
        for cents in ("many", -1, 42):
            task.signal("paid", {"cents": cents})
        self.assertRaisesRegex(AssertionError, "waits for a fix: .*'signal:paid:2'.*KeyError", task.result)
        limits["least"] = 0
        self.assertEqual(42, task.result())

    @needs("requests")
    def test_an_error_of_requests_has_its_response_and_no_credentials(self) -> None:
        import requests
        response = requests.Response()
        response.status_code, response._content = 429, b'{"why":"busy"}'
        response.headers.update({"Retry-After": "3", "Set-Cookie": "secret"})
        response.request = requests.Request("GET", "https://example.org/", {"Authorization": "secret"}).prepare()
        error = self.caught(response.raise_for_status)
        self.assertEqual((429, "3", {"why": "busy"}, "GET"), (
            error.response.status_code, error.response.headers["retry-after"], error.response.json(),
            error.request.method))
        self.assertNotIn(b"secret", self.stored)

    @needs("httpx")
    def test_an_error_of_httpx_has_its_response_and_no_credentials(self) -> None:
        import httpx
        request = httpx.Request("POST", "https://example.org/a", headers={"Authorization": "secret"})
        error = self.caught(httpx.Response(402, json={"why": "card"}, request=request).raise_for_status)
        self.assertEqual((402, {"why": "card"}, "/a"),
                         (error.response.status_code, error.response.json(), error.request.url.path))
        self.assertNotIn(b"secret", self.stored)

    def test_an_error_of_urllib_has_its_headers(self) -> None:
        def fetch() -> None:
            headers: email.message.Message = http.client.HTTPMessage()
            headers["Retry-After"] = "3"
            raise urllib.error.HTTPError("https://example.org/", 503, "busy", headers, None)

        error = self.caught(fetch)
        self.assertEqual((503, "3"), (error.code, error.headers["retry-after"]))

    @needs("pydantic_core")
    def test_a_model_knows_which_fields_were_set(self) -> None:
        task = self.start(lambda task, it: it.model_dump(exclude_unset=True), Patch(fullName="Ada"), Patch, strict=True)
        self.assertEqual({"full_name": "Ada"}, task.result())

    @needs("pydantic_core")
    def test_additions_do_not_get_past_the_validation_of_a_model(self) -> None:
        data = internals._with_additions(b'{"count":1}', {"fields": {"count": {"json": "-5", "tags": {}}}})
        self.assertEqual(1, internals._read_as(data, Patch).count)

    @needs("pydantic_core")
    def test_the_secrets_of_a_model_are_not_stored_and_give_warnings(self) -> None:
        task = self.start(lambda task: task.step("login", lambda: Login(password="x", pin="1"), returns=Login).pin)
        self.assertEqual("", task.result())
        self.assertEqual(["value.password", "value.pin"], [it.split()[6] for it in task.get()["warnings"][:2]])

    @needs("pydantic_core")
    def test_a_model_has_the_same_defaults_and_order_in_each_run(self) -> None:
        runs, letters = [], list("abcdefghijklmnop")

        def handler(task: mesh.Task, cart: Cart) -> None:
            runs.append(cart)
            task.sleep(1)

        self.start(handler, {"lines": [{}, {}], "parcel": {}, "labels": letters[::-1]}, Cart, strict=True).result()
        self.assertEqual(runs[0], runs[1])
        self.assertEqual((letters, letters), (list(runs[1].labels), json.loads(internals._write(runs[1]))["labels"]))

    @needs("pydantic_core")
    def test_an_old_model_keeps_the_fields_of_a_new_one(self) -> None:
        self.start(lambda task: task.set_key_state(NewPatch(frozen=True)), key="k").result()
        self.start(lambda task: task.set_key_state(task.key_state(Patch()).model_copy(update={"count": 2})),
                   key="k").result()
        state = self.client.key("k", NewPatch)["state"]
        self.assertEqual({"count": 2, "frozen": True}, state.model_dump(exclude_unset=True))

    @needs("pydantic_core")
    def test_a_row_inside_a_model_keeps_its_decimal(self) -> None:
        row = pydantic.RootModel[dict[str, Any]]
        task = self.start(lambda task: str(task.step("a", row, {"price": Decimal("10.50")}).root["price"] * 2))
        self.assertEqual("21.00", task.result())


if __name__ == "__main__":
    unittest.main()
