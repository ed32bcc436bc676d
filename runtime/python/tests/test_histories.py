"""Runs the suite in runtime/conformance/histories, which docs/internals/histories.md defines, without a peer."""

from __future__ import annotations

import functools
import hashlib
import itertools
import json
import logging
import re
import unittest
from pathlib import Path
from typing import Any, Callable, NamedTuple

import internals
import mesh
from history_interpreter import PADDING, Declined, Interpreter, Json, statements, text_of_failure

SUITE = Path(__file__).parents[2] / "conformance/histories"
STYLES = ("plain", "async", "gather")  # the last has async work, and asyncio.gather() for all()
EXACT = mesh.Kind("program", str, str, retries=2, backoff=(60, 60), exact=True)
UNTRACED = ("note:types", "note:policy", "note:failure", "note:stack", "note:fix", "note:decided", "note:try")
logging.getLogger("mesh").setLevel(logging.ERROR)


def is_failure(name: str, value: str) -> bool:
    return name.startswith(("failed:", "unseen:", "cause:")) and value != ""


def failure_of(text: str) -> Exception:
    kind, _, last = text.rpartition(" ")
    if kind == "declined":
        return Declined(int(last))
    if kind == "permanent":
        return mesh.PermanentFailure("declined " + last)
    if kind == "declined or done":
        return mesh.OutcomeUnknown(f"step '{last}'")
    if text == "stopped":
        return mesh.StepStopped(text)
    error = mesh.NotCompleted(text)
    if kind == "superseded":
        error.superseded_by = last
    return error


@functools.cache
def stored_failure(text: str) -> str:
    return internals._freeze(failure_of(text)).decode()


def entry_of(line: str) -> Json:
    name, value = line.split("=", 1)
    return {"name": name, "value": stored_failure(value) if is_failure(name, value) else value}


def line_of(request: Json) -> str:
    name = request["name"]
    if "timerMillis" in request:
        return f"timer {name} {request['timerMillis']}"
    if task := request.get("task"):
        tie = "detached" if request["detached"] else "attached"
        return f"child {name} {task['kind']} {task['payload']} {tie} {request.get('taskId', '')}".rstrip()
    value = "?" if re.match(r"mesh\.(now|uuid|random)|aside:", name) else request["value"]
    if name == "unwind:":
        value = value.split()[0]
    if is_failure(name, value):
        error = internals._thaw(value.encode())
        value = text_of_failure(error)
        value = value.replace("declined", "permanent") if isinstance(error, mesh.PermanentFailure) else value
    return f"{name}={value}"


def line_of_end(end: Json) -> str:
    if "waitFor" in end:
        return " ".join(["waitFor", *end["waitFor"]])
    if again := end.get("continueAsNew"):
        return " ".join(["continueAsNew", again["payload"], *sorted(again["taken"])])
    if "result" in end:
        return f"result {end['result']}"
    return next((it for it in ("wrongVersion", "permanent") if end.get(it)), "error")


class Outcome(NamedTuple):
    trace: list[str]
    end: str


class Values(mesh.Client):
    """Serves the routes of large values from memory."""

    def __init__(self, values: dict[str, str], trace: list[str]) -> None:
        self.values = {name: it.replace("*", PADDING).encode() for name, it in values.items()}
        self.trace = trace

    def _repeat(self, call: Any, patience: float | None = None) -> Any:
        if call.method == "GET":
            return internals._Answer(200, self.values[call.path.rpartition("/")[2]], None)
        name = f"{hashlib.sha256(call.body).hexdigest()}-{len(call.body)}"
        self.values[name] = call.body
        self.trace.append("put " + name)
        return internals._Answer(200, {"mesh.value": name}, None)


class OtherTasks(Values):
    """Also answers the calls that a run makes to other tasks."""

    def signal(self, task_id: str, *args: Any, id: str, verb: str = "signal", **options: Any) -> None:
        self.trace.append(f"{verb} {task_id} {id}")
        if status := {"missing": 404, "ended": 409, "down": 503}.get(task_id):
            raise mesh.MeshError("refused", status)

    signal_or_start = functools.partialmethod(signal, verb="start")

    def cancel(self, task_id: str, **options: Any) -> None:
        self.trace.append("cancel " + task_id)

    def request(self, *args: Any) -> Json:
        raise mesh.MeshError("no such task", 404)


class Run(internals._Run):
    """A run on a mesh in memory, in which nothing else happens."""

    def __init__(self, given: Json) -> None:
        self.trace: list[str] = []
        client = OtherTasks(given.get("values", {}), self.trace)
        claimed = {"id": "t:cleanup" if given.get("cleanup") else "t",
                   "kind": "program", "token": 1, "attempt": 1, "payload": json.dumps(given["part"]),
                   "notes": given.get("notes", "level" in given),
                   "steps": [entry_of(it) for it in given.get("history", [])],
                   **{it: given[it] for it in ("level", "seed", "failures", "ownRetries") if it in given}}
        if any(it.startswith("key:") for it in given.get("history", [])):
            claimed["serialKey"] = "k"
        super().__init__(client, claimed, internals._LeaseKeeper(client, 1, False), 0)
        self.given = given

    async def ask(self, method: str, query: str = "", body: Json | None = None) -> Json:
        history = self.given.get("history", [])
        if body is None:
            entries = history + self.given.get("arrives", [])
            return {"steps": [entry_of(it) for it in entries[int(query.rpartition("from=")[2]):]]}
        for request in body["steps"]:
            if request["name"] == "note:warnings" and self.given.get("warns"):
                continue
            is_exact = "mesh.exact=true" in history + self.trace
            if request["name"] not in UNTRACED and (is_exact or request["name"] != "note:calls"):
                self.trace.append(line_of(request))
        return {}

    def spawn(self, work: Callable[[], None]) -> None:
        work()

    def later(self, seconds: float, action: Callable[[], None]) -> None:
        """Lets nothing leave by itself."""

    def carry_out(self, program: list[Json], style: str) -> Outcome:
        async def handler(task: Any) -> str:
            return await Interpreter(task, self.given, self.trace, style).run(program)

        def plain(task: mesh.Task) -> Any:
            try:
                handler(task).send(None)  # it never suspends
            except StopIteration as end:
                return end.value

        # On the event loop, a later step would overtake an upload.
        self.HAS_PARALLEL_STEPS = not any(it.get("large") for it in statements(program))
        kind = EXACT if self.given.get("exact") else None
        is_sticky = self.given.get("sticky", bool(kind))
        end = internals.execute(self, plain if style == "plain" else handler, is_sticky, kind)
        assert end is not None, "nothing stops a run of the suite"
        internals._finish(self.ask("POST", body=end))
        return Outcome(self.trace, line_of_end(end))


class Suite(unittest.TestCase):
    def test_each_exact_run_has_its_trace_and_its_end(self) -> None:
        self.check(are_exact=True)

    def test_each_other_run_has_its_trace_and_its_end(self) -> None:
        self.check(are_exact=False)

    def check(self, are_exact: bool) -> None:
        paths = sorted(SUITE.glob("*.json"))
        self.assertTrue(paths, f"{SUITE} has no files")
        for path in paths:
            file = json.loads(path.read_text())
            self.assertTrue(file["runs"], path.name)
            for (number, run), style in itertools.product(enumerate(file["runs"]), STYLES):
                program = file["programs"][run["program"]]
                is_exact = "mesh.exact=true" in run.get("history", []) + run.get("trace", []) and bool(run.get("exact"))
                if is_exact != are_exact:
                    continue
                if style == "plain" and any(it["op"] == "BRANCHES" for it in statements(program)):
                    continue
                with self.subTest(file=path.name, run=number, style=style):
                    self.assertEqual(Outcome(run.get("trace", []), run["end"]), Run(run).carry_out(program, style))

    def test_warns_of_a_failure_in_place_of_a_result_that_is_not_kept(self) -> None:
        file = json.loads((SUITE / "unkept-result.json").read_text())
        [run] = [it for it in file["runs"] if not it.get("sticky")]
        with self.assertLogs("mesh", "WARNING") as logs:
            Run(run).carry_out(file["programs"][run["program"]], next(iter(STYLES)))
        self.assertIn("a failure for a task that has completed", str(logs.output))


if __name__ == "__main__":
    unittest.main()
