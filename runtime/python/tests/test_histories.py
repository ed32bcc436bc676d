"""Runs the suite in runtime/conformance/histories, which docs/histories.md defines, without a peer."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import hashlib
import inspect
import itertools
import json
import logging
import re
import unittest
import uuid
from pathlib import Path
from typing import Any, Callable, Iterator, NamedTuple

import internals
import mesh

Json = dict[str, Any]

SUITE = Path(__file__).parents[2] / "conformance/histories"
STYLES = ("plain", "async", "gather")  # the last has async work, and asyncio.gather() for all()
TIMED_OUT = "timed out"
PADDING = " " * 262_144
EXACT = mesh.Kind("program", str, str, retries=2, backoff=(60, 60), exact=True)
UNTRACED = ("note:types", "note:policy", "note:failure", "note:stack")
logging.getLogger("mesh").setLevel(logging.ERROR)


class Declined(Exception):
    """The failure of a step. Its field shows whether later runs get the same."""

    def __init__(self, code: int) -> None:
        self.code = code


def text_of_failure(error: Exception) -> str:
    """Returns the text of a failure that a program may catch; empty for any other exception."""
    if isinstance(error, Declined):
        return f"declined {error.code}"
    if isinstance(error, mesh.PermanentFailure) and str(error).startswith("declined"):
        return str(error)
    if isinstance(error, mesh.OutcomeUnknown):
        return "declined or done " + str(error).split("'")[1]
    if isinstance(error, mesh.NotCompleted) and error.superseded_by:
        return "superseded " + error.superseded_by
    return {mesh.Cancelled: "cancelled", mesh.NotCompleted: "not completed"}.get(type(error), "")


def text_of(result: Any) -> str:
    if isinstance(result, mesh.Verdict):
        return result.status
    if isinstance(result, (mesh.Request, mesh.AsyncRequest)):
        return text_of(result.value)
    return "over" if result is None else str(result["text"] if isinstance(result, dict) else result).rstrip(" ")


def padded_id(op: Json) -> str:
    return str(op["id"]) + (PADDING if op.get("large") else "")


def name_and_id(statement: str) -> tuple[str, Json]:
    """Returns the name of a statement's call, and the keyword with its id if it has one."""
    name, has_id, text = statement.partition("~")
    id_type = int if re.fullmatch(r"-?\d+", text) else uuid.UUID if re.fullmatch(r"[\da-f-]{36}", text) else str
    return name, {"id": id_type(text)} if has_id else {}


def statements(ops: list[Json]) -> Iterator[Json]:
    for op in ops:
        yield op
        yield from statements(op.get("body", []) + op.get("other", []))


class Interpreter:
    """One run of a handler that carries out a program. Its result is all that it has seen."""

    def __init__(self, task: Any, world: Run, style: str) -> None:
        self.style = style
        self.task = task
        self.world = world
        self.seen: list[str] = []
        self.latest = ""  # the last outcome that is no version
        self.winner = ""  # from the last caught failure
        self.was: Any = None  # of the latest undo
        self.started: dict[str, mesh.Pending[Any]] = {}
        self.requests: dict[str, mesh.Request] = {}  # by the statement that has taken them

    async def run(self, program: list[Json]) -> str:
        part = text_of(self.task.payload)
        await self.block(program if part == "root" else next(
            it.get("body", []) for it in statements(program) if it["id"] == part))
        return ",".join(self.seen)

    async def block(self, ops: list[Json]) -> None:
        for op in ops:
            await getattr(self, "do_" + op["op"].lower())(op)

    def see(self, outcome: str) -> str:
        self.seen.append(outcome)
        self.latest = outcome
        return outcome

    @contextlib.contextmanager
    def guarded(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            if text := text_of_failure(error):
                self.see(text)
            raise

    async def value(self, call: Callable[[], Any]) -> Any:
        with self.guarded():
            it = call()
            return await it if inspect.isawaitable(it) else it

    def getter(self, item: Any) -> Callable[[], Any]:
        return item.get if self.style == "plain" else lambda: item

    async def call(self, call: Callable[[], Any]) -> str:
        return self.see(text_of(await self.value(call)))

    def item(self, op: Json) -> mesh.Pending[Any]:
        if op["op"] == "GET":
            return self.started[op["name"]]
        with self.guarded():
            self.started[op["id"]] = self.start(op)
        return self.started[op["id"]]

    def start(self, op: Json) -> mesh.Pending[Any]:
        name, options = name_and_id(op["id"])
        span, flag = 60 * op.get("minutes", 0), op.get("flag")
        if "other" in op:
            options["undo"] = self.undo_of(op)
        if op["op"] == "STEP":
            if op.get("retries") != -1:
                options.update(retries=op.get("retries", 0), backoff=(span, span))
            # Here the plain work of an async handler runs on the event loop, where it cannot wait for a checkpoint.
            is_async = self.style == "gather" or (self.style == "async" and flag == "RESUMABLE")
            work = self.async_step if is_async else self.step
            return self.task.start(name, work, op, final_failure=flag == "FINAL", at_most_once=flag == "ONCE",
                                   **options)
        if op["op"] == "CHILD":
            return self.task.child(name, "program", padded_id(op), detached=flag == "DETACHED", **options)
        if op["op"] == "VOTE":
            return self.task.start_vote(name, op["id"], ["ada", "bob", "eve"], needed=2, within=span, **options)
        return self.task.timer(name, span, **options) if op["op"] == "TIMER" else self.task.next_request(op["name"])

    def undo_of(self, op: Json) -> Callable[[Any], Any]:
        async def undo(was: Any) -> None:
            self.was = was
            await self.block(op["other"])

        return (lambda was: internals._finish(undo(was))) if self.style == "plain" else undo

    async def async_step(self, op: Json) -> Any:
        self.begin(op)
        if op.get("flag") == "RESUMABLE":
            await self.task.save_checkpoint(self.task.checkpoint(0) + 1)
        return self.outcome(op)

    def step(self, op: Json) -> Any:
        self.begin(op)
        if op.get("flag") == "RESUMABLE":
            self.task.save_checkpoint(self.task.checkpoint(0) + 1)
        return self.outcome(op)

    def begin(self, op: Json) -> None:
        self.world.trace.append("work " + op["id"])
        for number in range(op.get("emits", 0)):
            self.task.emit(f"{op['id']}.{number + 1}")
        if op.get("flag") == "ASKS":
            self.world.trace.append(f"key {self.task.idempotency_key()} try {self.task.try_number()}")

    def outcome(self, op: Json) -> Any:
        code, flag = self.world.given.get("fails", {}).get(op["id"]), op.get("flag")
        if code and flag == "RETRY_AFTER":
            raise mesh.RetryAfter("busy", 60 * code)
        if code:
            raise mesh.PermanentFailure(f"declined {code}") if flag == "PERMANENT" else Declined(code)
        return op["id"] if flag == "RESUMABLE" else {"text": padded_id(op), "size": 1}

    async def do_get(self, op: Json) -> None:
        await self.call(self.getter(self.item(op)))

    do_step = do_child = do_timer = do_vote = do_get

    async def do_signal(self, op: Json) -> None:
        self.requests[op["id"]] = await self.value(self.getter(self.item(op)))
        self.see(text_of(self.requests[op["id"]]))

    async def do_reply(self, op: Json) -> None:
        await self.value(lambda: self.requests[op["name"]].reply(op["id"]))
        self.see("replied")

    async def do_emit(self, op: Json) -> None:
        self.task.emit(op["id"])

    async def do_tag(self, op: Json) -> None:
        self.task.tag(op["name"], op["id"])

    async def do_start(self, op: Json) -> None:
        self.item(op["body"][0])

    async def do_sleep(self, op: Json) -> None:
        await self.call(lambda: self.task.sleep(60 * op.get("minutes", 0)))

    async def do_signal_within(self, op: Json) -> str:
        try:
            return await self.call(lambda: self.task.signal(op["name"], 60 * op.get("minutes", 0)))
        except TimeoutError:
            return self.see(TIMED_OUT)

    async def do_drain(self, op: Json) -> None:
        while await self.do_signal_within(op) != TIMED_OUT:
            pass

    async def do_all(self, op: Json) -> None:
        items = [self.item(it) for it in op["body"]]
        is_gather = self.style == "gather" and not self.world.given.get("exact")  # which has branches in an exact run
        results = await self.value(lambda: asyncio.gather(*items) if is_gather else self.task.all(items))
        self.see("+".join(map(text_of, results)))

    async def do_first(self, op: Json) -> None:
        items = [self.item(it) for it in op["body"]]
        winner = await self.value(lambda: self.task.first(op["id"], items))
        self.see(str(items.index(winner)))
        await self.call(self.getter(winner))

    async def do_try(self, op: Json) -> None:
        try:
            await self.block(op.get("body", []))
        except Exception as error:
            if not text_of_failure(error):
                raise
            self.winner = getattr(error, "superseded_by", "")
            await self.block(op.get("other", []))
            if op.get("flag") == "RETHROWS":
                raise

    async def do_uncancellable(self, op: Json) -> None:
        with self.task.uncancellable():
            await self.block(op.get("body", []))

    async def do_version(self, op: Json) -> None:
        latest = self.latest
        try:
            is_new = await self.call(lambda: json.dumps(self.task.version(op["name"]))) == "true"
        finally:
            self.latest = latest
        await self.block(op.get("body" if is_new else "other", []))

    async def do_if(self, op: Json) -> None:
        await self.block(op.get("other" if len(self.latest) % 2 else "body", []))

    async def do_publish(self, op: Json) -> None:
        self.task.publish(len(self.seen))

    async def do_draw(self, op: Json) -> None:
        drawn = await self.value(getattr(self.task, op["name"]))
        self.see(f"{round(drawn.timestamp() * 1000):019}" if op["name"] == "now"
                 else str(drawn) if op["name"] == "uuid" else f"{drawn:.17f}")

    async def do_key_state(self, op: Json) -> None:
        self.see(self.task.key_state("none", type=str))

    async def do_set_key_state(self, op: Json) -> None:
        self.task.set_key_state(op.get("name"))

    async def do_give_up(self, op: Json) -> None:
        self.task.give_up(self.started[op["name"]])

    async def do_cancel(self, op: Json) -> None:
        await self.value(self.started[op["name"]].cancel)

    async def do_send(self, op: Json) -> None:
        await self.value(lambda: self.started[op["name"]].signal("go", op["id"]))

    async def do_unwind(self, op: Json) -> None:
        await self.value(self.task.unwind)

    async def do_was(self, op: Json) -> None:
        self.world.trace.append(f"was {self.was.key} {text_of(self.was.result or 'none')}")

    async def do_child_id(self, op: Json) -> None:
        name, options = name_and_id(op["name"])
        await self.call(lambda: self.task.child_id(name, **options))

    async def do_result_of(self, op: Json) -> None:
        await self.call(lambda: self.task.result_of(op["name"]))

    async def do_winner(self, op: Json) -> None:
        await self.call(lambda: self.task.winner("program", self.winner))

    async def do_attempt(self, op: Json) -> None:
        assert self.task.attempt == 1

    async def do_branches(self, op: Json) -> None:
        await asyncio.gather(*(self.block([it]) for it in op["body"]))

    async def do_continue(self, op: Json) -> None:
        await self.call(lambda: self.task.continue_as_new(padded_id(op)))

    async def do_fail(self, op: Json) -> None:
        raise mesh.PermanentFailure("gives up")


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
        return f"child {name} {task['kind']} {task['payload']} {'detached' if request['detached'] else 'attached'}"
    value = "?" if re.match(r"mesh\.(now|uuid|random)", name) else request["value"]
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


class Run(internals._Run):
    """A run on a mesh in memory, in which nothing else happens."""

    def __init__(self, given: Json) -> None:
        self.trace: list[str] = []
        client = Values(given.get("values", {}), self.trace)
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
            return await Interpreter(task, self, style).run(program)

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
