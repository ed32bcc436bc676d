"""Tests what ordinary programs and their tests do: late imports, main programs, mocks and async fixtures."""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import importlib.util
import itertools
import json
import logging
import os
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import internals
import mesh
from mesh.testing import WorkflowKit, both_ways
from timing import PATIENCE


def setUpModule() -> None:
    logging.disable()


def tearDownModule() -> None:
    logging.disable(logging.NOTSET)


def exact(name: str = "it", result: Any = Any) -> mesh.Kind[Any, Any]:
    return mesh.Kind(name, Any, result, exact=True, retries=0)


ORDERS = '''
import dataclasses, mesh, pathlib, pickle, sys
from mesh.testing import WorkflowKit, _new_process
worker = mesh.Worker()

class Declined(Exception): ...

@dataclasses.dataclass
class Card:
    number: int

def charge():
    import smtplib
    raise Declined(Card(1)) from smtplib.SMTPDataError(554, "no")

@worker.handle(mesh.Kind("order", exact=True))
async def order(task):
    cards = await task.step("cards", lambda: [Card(2)], returns=list)
    try:
        await task.step("charge", charge, retries=0)
    except Declined as error:
        return [cards[0].number, error.args[0].number, repr(error.__cause__), error.__cause__.smtp_code]

def main():
    if (file := pathlib.Path("recordings")).exists():
        sys.argv[1:] = f"{__name__}:worker", file
        _new_process._main()
    kit = WorkflowKit()
    kit.use(worker)
    kit.client.run("order")
    file.write_bytes(pickle.dumps(list(kit._recordings.values())))

if __name__ == "__main__":
    main()
'''


class ClassNames(unittest.TestCase):
    def test_a_file_may_be_the_main_program_in_one_process_and_imported_in_the_next(self) -> None:
        for starts in itertools.permutations((["orders.py"], ["-c", "import orders; orders.main()"])):
            with self.subTest(starts), tempfile.TemporaryDirectory() as folder:
                Path(folder, "orders.py").write_text(ORDERS)
                for start in starts:
                    subprocess.run([sys.executable, *start], cwd=folder, check=True, timeout=PATIENCE,
                                   env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))})
                self.assertEqual([1, []], json.loads(Path(folder, "recordings.json").read_text())[:2])

    def test_only_a_cause_of_an_installed_module_gets_a_stand_in(self) -> None:
        def cause(name: str) -> Any:
            objects = [{"class": "builtins:ValueError", "slots": {"__cause__": ["object", 1]}}, {"class": name}]
            return internals._thaw(json.dumps({"objects": objects}).encode()).__cause__

        self.assertRaisesRegex(mesh.WrongVersion, "'code' of a stored wave:Error", getattr, cause("wave:Error"), "code")
        self.assertNotIn("wave", sys.modules)
        for gone in ("removed_module:Error", "json.removed:Error", "json:Removed"):
            self.assertRaises(LookupError, cause, gone)


@unittest.skipUnless(importlib.util.find_spec("openai"), "openai is not installed")
class Answers(unittest.TestCase):
    def setUp(self) -> None:
        self.model = importlib.import_module("openai.types").CompletionUsage
        self.answer, self.kit = self.model.model_construct(total_tokens=3), WorkflowKit()
        self.kind = exact(result=list[self.model])
        self.kit.worker.handle(self.kind)(lambda task: [task.step("ask", lambda: self.answer, returns=self.model)])

    def test_an_answer_that_lacks_a_field_reaches_the_caller(self) -> None:
        self.assertEqual([{"total_tokens": 3}], [it.to_dict() for it in self.kit.client.run(self.kind)])

    def test_such_an_answer_may_lie_in_a_model_of_the_user(self) -> None:
        bill = importlib.import_module("pydantic").create_model("Bill", usages=(list[self.model], ...))
        self.kit.worker.handle(kind := exact("bill", bill))(lambda task: bill(usages=[self.answer]))
        self.assertEqual({"total_tokens": 3}, self.kit.client.run(kind).usages[0].to_dict())

    def test_such_an_answer_waits_for_level_5(self) -> None:
        with mock.patch.object(internals._Run, "has", lambda _, it: it is not internals._Feature.CLIENT_OBJECTS):
            self.assertRaisesRegex(mesh.NotCompleted, "cannot be read", self.kit.client.run, self.kind)

    def test_a_note_does_not_get_past_the_validation_of_another_model(self) -> None:
        model = importlib.import_module("pydantic").create_model("Own", count=(int, ...), __config__={"extra": "allow"})
        self.assertRaises(ValueError, internals._read_as, internals._with_additions(b"{}", {"built": "Own"}), model)


@dataclasses.dataclass
class Receipt:
    number: str


class Bank:
    def charge(self, customer: str) -> list[Receipt]:
        return [Receipt("real")]

    async def charge_async(self, customer: str) -> list[Receipt]:
        return [Receipt("real")]


class Mocks(unittest.TestCase):
    def result_of(self, work: Any) -> str:
        def test(kit: WorkflowKit) -> None:
            kit.worker.handle(exact())(lambda task: repr(task.step("charge", work, customer="ada", id=1)))
            seen.add(kit.client.run(exact()))

        seen: set[str] = set()
        both_ways(test)
        return " or ".join(seen)

    def test_each_usual_mock_gives_its_objects(self) -> None:
        ways: list[Any] = [{}, {"autospec": True}, {"spec": True}, {"new_callable": mock.Mock}]
        for name, way in itertools.product(("charge", "charge_async"), ways):
            with self.subTest(name, **way), mock.patch.object(Bank, name, return_value=[Receipt("a")], **way):
                self.assertEqual("[Receipt(number='a')]", self.result_of(getattr(Bank(), name)))
        self.assertEqual("[Receipt(number='real')]", self.result_of(functools.partial(mock.Mock(wraps=Bank().charge))))
        for value in (Receipt("a"), (1, 2), b"\xff", "1", None, {1: 1.5}):
            self.assertEqual(repr(value), self.result_of(mock.Mock(return_value=value)))

    def test_a_mock_without_a_return_value_gives_none(self) -> None:
        for work in (mock.MagicMock(), mock.AsyncMock(), lambda customer: mock.Mock().send(customer),
                     mock.create_autospec(Bank)().charge):
            self.assertEqual("None", self.result_of(work))

    def test_refuses_what_a_worker_could_not_store(self) -> None:
        self.assertRaisesRegex(mesh.NotCompleted, "a real object", self.result_of, lambda customer: mock.Mock(number=1))
        self.assertRaisesRegex(mesh.NotCompleted, "returns=", self.result_of, lambda customer: Receipt("a"))

    def test_a_patch_may_begin_and_end_while_a_task_is_open(self) -> None:
        kit = WorkflowKit()

        @kit.worker.handle(exact())
        def subscribe(task: mesh.Task) -> list[str]:
            return [task.sleep(10) or task.step("charge", Bank().charge, "ada", id=it)[0].number for it in range(3)]

        started = kit.client.start(exact())
        kit.run_for(15)
        with mock.patch.object(Bank, "charge", return_value=[Receipt("a")]):
            kit.run_for(10)
        self.assertEqual(["real", "a", "real"], started.result())


class AsyncTests(unittest.TestCase):
    def test_steps_use_the_connections_of_the_test(self) -> None:
        async def test(kit: WorkflowKit) -> None:
            (reader, first), (_, writer) = [await asyncio.open_connection(sock=it) for it in socket.socketpair()]
            database = sqlite3.connect(":memory:")

            async def echo(task: mesh.AsyncTask) -> str:
                await task.emit("chunk")
                await kit.async_client.signal(task.id, "go")
                writer.write(b"a")
                return (await reader.read(1)).decode()

            @kit.worker.handle(exact())
            async def child(task: mesh.AsyncTask) -> Any:
                await task.sleep(5)
                return [await task.step("async", echo, task), await task.step("lambda", lambda: echo(task), timeout=60),
                        await task.step("plain", lambda: database.execute("select 1").fetchone()[0])]

            kit.worker.handle(exact("parent"))(lambda task: database.commit() or task.child("child", exact()).get())
            early = await kit.async_client.start(exact())
            await asyncio.to_thread(kit.run_for, 10)  # its plain step runs on that thread
            with self.assertRaisesRegex(mesh.NotCompleted, "SQLite objects"):
                await early.result()
            waits = [kit.async_client.run(it, wait=PATIENCE) for it in (exact(), exact("parent"), exact())]
            self.assertEqual([["a", "a", 1]] * 3, await asyncio.gather(*waits))
            for it in (first, writer, database):
                it.close()

        both_ways(test)

    def test_a_blocking_call_inside_an_async_test_uses_the_loop_in_the_background(self) -> None:
        async def test(kit: WorkflowKit) -> None:
            @kit.worker.handle(exact())
            async def handle(task: mesh.AsyncTask) -> Any:
                return await task.step("a", asyncio.sleep, 0, "done")

            self.assertEqual(["done"] * 2, [await kit.async_client.run(exact()), kit.client.run(exact())])
            (thread := threading.Thread(target=kit.client.run, args=[exact()], daemon=True)).start()
            thread.join(PATIENCE)
            self.assertFalse(thread.is_alive())

        with mock.patch("mesh.testing._async_tests._PATIENCE", 0.01):
            both_ways(test)

    def test_the_cancel_of_a_wait_ends_a_step_that_hangs(self) -> None:
        async def test(kit: WorkflowKit) -> None:
            @kit.worker.handle(exact())
            async def handle(task: mesh.AsyncTask) -> None:
                await task.step("hang", lambda: wait.cancel() and asyncio.Event().wait())

            wait = asyncio.ensure_future(kit.async_client.run(exact(), id="t"))
            await asyncio.wait([wait], timeout=PATIENCE)
            self.assertEqual((True, "failed"), (wait.cancelled(), (await kit.async_client.get("t"))["status"]))

        with mock.patch("mesh.testing._async_tests._PATIENCE", 0.01):
            both_ways(test)

    def test_accepts_each_timing_of_parallel_branches(self) -> None:
        async def answer(rounds: int) -> None:
            for _ in range(rounds):
                await asyncio.sleep(0)

        async def order(task: mesh.AsyncTask, timing: list[int]) -> None:
            async def branch(item: int) -> None:
                await task.step("reserve", answer, timing[item], id=item)
                await task.step("ship", answer, 0, id=item)
            await asyncio.gather(*map(branch, range(3)))

        async def test(kit: WorkflowKit) -> None:
            kit.worker.handle(exact())(order)
            for timing in itertools.product(range(3), repeat=3):
                await kit.async_client.run(exact(), list(timing))

        both_ways(test)


if __name__ == "__main__":
    unittest.main()
