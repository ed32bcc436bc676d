"""Replays exports with the test kit."""

from __future__ import annotations

import base64
import json
import tempfile
import unittest
from pathlib import Path
from typing import Any

import mesh
from mesh.testing import WorkflowKit
from recorded_workflows import Workflows

RECORDINGS = Path(__file__).parents[2] / "conformance/recordings"
ORDER = mesh.Kind("order", int, str)


def task(task_id: str, history: dict[str, str], signals: tuple[str, ...] = (), payload: str = "1") -> dict[str, Any]:
    claim = {"id": task_id, "kind": "order", "payload": payload, "attempt": 1, "token": 1, "notes": True, "level": 3,
             "steps": [{"name": name, "value": it} for name, it in history.items()]}
    return {"claim": claim, "begun": bool(history), "signals": signals}


WAITING = task("waiting", {"begun:": "", "pay": "1", "note:": "signal:go"}, ("go",))
WOKEN = task("woken", {"begun:": "", "pay": "1", "note:": "signal:go", "signal:go": "1"})


class Exports(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.file = Path(folder.name) / "open.jsonl"
        self.effects: list[str] = []

    def write(self, *lines: dict[str, Any]) -> Path:
        end = {"tasks": sum("claim" in it for it in lines)}
        self.file.write_text("".join(json.dumps(it) + "\n" for it in ({"meshExport": 1}, *lines, end)))
        return self.file

    def kits(self, step: str, signal: str) -> list[WorkflowKit]:
        def plain(task: mesh.Task, cents: int) -> str:
            task.step(step, lambda: self.effects.append(step))
            task.signal(signal)
            task.step("ship", lambda: self.effects.append("ship"))
            return "shipped"

        async def awaiting(task: mesh.AsyncTask, cents: int) -> str:
            await task.step(step, lambda: self.effects.append(step))
            await task.signal(signal)
            await task.step("ship", lambda: self.effects.append("ship"))
            return "shipped"

        kits = [WorkflowKit(), WorkflowKit()]
        kits[0].worker.handle(ORDER)(plain)
        kits[1].worker.handle(ORDER)(awaiting)
        return kits

    def test_the_same_code_stops_no_task_and_runs_no_step(self) -> None:
        for kit in self.kits("pay", "go"):
            self.assertEqual(3, kit.replay(self.write(WAITING, WOKEN, task("new", {}))).passed)
        self.assertEqual([], self.effects)

    def test_each_task_that_would_stop_is_named(self) -> None:
        for kits, reason in ((self.kits("charge", "go"), "(?s)2 of 2.*'waiting'.*left out 'pay'.*'woken'"),
                             (self.kits("pay", "ok"), "(?s)1 of 2.*'waiting'.*waits for the signal 'go'"),
                             ([WorkflowKit()], "(?s)2 of 2.*no handler")):
            for kit in kits:
                self.assertRaisesRegex(AssertionError, reason, kit.replay, self.write(WAITING, WOKEN))
        self.assertEqual([], self.effects)

    def test_a_failed_task_passes_if_it_fails_as_before(self) -> None:
        def decline() -> None:
            raise mesh.PermanentFailure("declined")

        def saga(task: mesh.Task) -> None:
            try:
                task.step("pay", decline)
            finally:
                task.step(names[0], int)
                task.tag("state", names[1])

        kit, names = WorkflowKit(), ["release", "released"]
        kit.worker.handle(ORDER)(saga)
        self.assertRaises(mesh.NotCompleted, kit.client.run, ORDER, 1, id="t")
        history = {**{name: it.decode() for name, it in kit._ledger.tasks["t"].history.items()}, "retried:": ""}
        self.assertEqual(1, kit.replay(self.write(task("t", {**history, "note:stack": ""}))).unchecked)
        self.assertEqual(1, kit.replay(self.write(task("t", history))).passed)
        for names[:], why in ((["release"], "IndexError"), (["undo", "undone"], "left out 'release'")):
            self.assertRaisesRegex(AssertionError, why, kit.replay, self.file)

    def test_of_a_task_that_has_not_begun_only_the_payload_is_read(self) -> None:
        def works_at_once(task: mesh.Task, cents: int) -> str:
            self.effects.append("handler")
            return ""

        kit = WorkflowKit()
        kit.worker.handle(ORDER)(works_at_once)
        file = self.write(task("good", {}), task("bad", {}, payload='"text"'))
        self.assertRaisesRegex(AssertionError, "(?s)1 of 2.*'bad'.*payload", kit.replay, file)
        self.assertEqual([], self.effects)

    def test_values_that_the_handler_reads_after_its_wait_are_checked_or_reported(self) -> None:
        ship, number = mesh.Kind("ship", int, int), mesh.Signal("n", int)

        def plain(task: mesh.Task) -> str:
            started = [task.start("pay", lambda: 1, returns=int), task.child("ship", ship, 1), task.next_signal(number)]
            task.signal("go")
            return f"{task.all(started)} {task.payload}"

        async def awaiting(task: mesh.AsyncTask) -> str:
            started = [task.start("pay", lambda: 1, returns=int), task.child("ship", ship, 1), task.next_signal(number)]
            await task.signal("go")
            return f"{await task.all(started)} {task.payload}"

        fitting = {"pay": "1", "start:child:ship": "t:ship ship attached", "child:ship": "1",
                   "signal:n": "1", "signal:n:2": "1"}
        for handler in plain, awaiting:
            kit = WorkflowKit()
            kit.worker.handle(ORDER)(handler)
            self.assertEqual(1, kit.replay(self.write(task("t", fitting))).passed)
            for entry in "pay", "child:ship", "signal:n", "signal:n:2":
                file = self.write(task("t", {**fitting, entry: '"x"'}))
                self.assertRaisesRegex(AssertionError, f"(?s)1 of 1.*cannot use.*'{entry}'", kit.replay, file)
            file = self.write(task("t", fitting, payload='"x"'))
            self.assertRaisesRegex(AssertionError, "cannot use its payload", kit.replay, file)
            for unknown in {"signal:other": "1"}, {"key:": "1"}, {"note:checkpoints": '{"scan":"1"}'}:
                result = kit.replay(self.write(task("t", {**fitting, **unknown})))
                self.assertEqual((0, 1), (result.passed, result.unchecked))
            result = kit.replay(self.write({**task("t", {"version:v2": ""}), "begun": False}))
            self.assertRegex(result.report, "(?s)0 of 1.*'version:v2'.*not called")

    def test_the_version_of_a_task_that_a_signal_has_just_woken_is_open(self) -> None:
        kit = WorkflowKit()
        kit.worker.handle(ORDER)(lambda task: f"{task.step('pay', int)} {task.version('v2')} {task.signal('go')}")
        result = kit.replay(self.write(WAITING, WOKEN, task("open", {"pay": "1", "signal:go": "1"})))
        self.assertRegex(result.report, "(?s)2 of 3.*'open'.*may just have woken it")

    def test_no_recorded_history_stops_or_runs_a_step(self) -> None:
        recorded = json.loads((RECORDINGS / "dc99c2f7/python.json").read_bytes())
        kit, lines = WorkflowKit(), []
        for kind, handler in Workflows(self.effects.append, True).handlers():
            kit.worker.handle(kind)(handler)
        runs = [it for it in recorded["runs"] if it["works"] or "error" not in it["end"]]
        for run in runs:
            lines += [{"large": name, "base64": base64.b64encode(it.replace("*", " " * 262_144).encode()).decode()}
                      for name, it in recorded["values"].items() if name in json.dumps(run["claim"])]
            lines.append({"claim": run["claim"], "begun": True, "signals": []})
        result = kit.replay(self.write(*lines))
        self.assertEqual(len(runs), result.passed + result.unchecked)
        self.assertEqual([], self.effects)

    def test_blank_lines_may_follow_the_end(self) -> None:
        self.file.write_text('{"meshExport":1}\n{"tasks":0}\n\n \r\n')
        self.assertEqual(0, WorkflowKit().replay(self.file).passed)

    def test_a_file_may_have_a_mark_or_be_utf_16_but_in_no_other_encoding(self) -> None:
        text = '{"meshExport":1,"note":"süß"}\r\n{"tasks":0}\r\n'
        for encoding in ("utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"):
            self.file.write_bytes(text.encode(encoding))
            self.assertEqual(0, WorkflowKit().replay(self.file).passed)
        self.file.write_bytes(text.encode("cp1252"))
        self.assertRaisesRegex(ValueError, "no whole export", WorkflowKit().replay, self.file)

    def test_other_files_are_refused(self) -> None:
        for text in ("", "{}", '{"meshExport":1}\n{"claim":', '{"meshExport":1}\n', '{"meshExport":1}\n{"tasks":1}',
                     '{"meshExport":1}\n{"tasks":0}\n\n{}'):
            self.file.write_text(text)
            self.assertRaisesRegex(ValueError, "no whole export", WorkflowKit().replay, self.file)


if __name__ == "__main__":
    unittest.main()
