"""Carries out the programs of the suite of histories, which docs/internals/histories.md defines."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import re
import uuid
from typing import Any, Awaitable, Callable, Iterator

import internals
import mesh

Json = dict[str, Any]

TIMED_OUT = "timed out"
PADDING = " " * 262_144


class Declined(Exception):
    """The failure of a step. Its field shows whether later runs get the same."""

    def __init__(self, code: int) -> None:
        self.code = code


OPTIONS_OF_FLAGS: dict[str, Json] = {
    "NOT_RETRIED": {"do_not_retry": (Declined,)}, "BEATS": {"heartbeat_timeout": 3600}, "OWN_ID": {"task_id": "own"}}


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
    texts = {mesh.Cancelled: "cancelled", mesh.NotCompleted: "not completed", mesh.StepStopped: "stopped"}
    return texts.get(type(error), "")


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

    def __init__(self, task: Any, given: Json, trace: list[str], style: str) -> None:
        self.style = style
        self.task = task
        self.given = given
        self.trace = trace
        self.seen: list[str] = []
        self.latest = ""  # the last outcome that is no version
        self.winner = ""  # from the last caught failure
        self.was: Any = None  # of the latest undo
        self.started: dict[str, mesh.Pending[Any]] = {}
        self.requests: dict[str, mesh.Request] = {}  # by the statement that has taken them
        self.listeners: dict[str, Any] = {}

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
        options.update(OPTIONS_OF_FLAGS.get(flag, {}))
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
        if op["op"] == "TIMER":
            return self.task.timer(name, span, **options)
        return self.task.next_request(self.signal_of(op))

    def signal_of(self, op: Json) -> Any:
        return mesh.Signal(op["name"], str) if self.given.get("exact") else op["name"]

    def in_style(self, code: Callable[[Any], Awaitable[None]]) -> Callable[[Any], Any]:
        return (lambda it: internals._finish(code(it))) if self.style == "plain" else code

    def undo_of(self, op: Json) -> Callable[[Any], Any]:
        async def undo(was: Any) -> None:
            self.was = was
            await self.block(op["other"])

        return self.in_style(undo)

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
        self.trace.append("work " + op["id"])
        for number in range(op.get("emits", 0)):
            self.task.emit(f"{op['id']}.{number + 1}")
        if op.get("flag") == "BEATS":
            self.task.heartbeat()
        if op.get("flag") == "ASKS":
            self.trace.append(f"key {self.task.idempotency_key()} try {self.task.try_number()}")

    def outcome(self, op: Json) -> Any:
        code, flag = self.given.get("fails", {}).get(op["id"]), op.get("flag")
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

    async def do_reject(self, op: Json) -> None:
        await self.value(lambda: self.requests[op["name"]].reject(op["id"]))
        self.see("rejected")

    async def do_sender(self, op: Json) -> None:
        self.see(self.requests[op["name"]].headers.get("user", "nobody"))

    async def do_last_sender(self, op: Json) -> None:
        self.see(self.task.headers_of(self.signal_of(op)).get("user", "nobody"))

    async def do_listen(self, op: Json) -> None:
        async def hear(request: mesh.Request) -> None:
            self.requests[op["id"]] = request
            self.see(text_of(request))
            await self.block(op.get("body", []))

        self.listeners[op["id"]] = self.task.listen_for_requests(self.signal_of(op), self.in_style(hear))

    async def do_close(self, op: Json) -> None:
        self.listeners[op["name"]].close()

    async def do_until(self, op: Json) -> None:
        timeout = 60 * op["minutes"] if "minutes" in op else None
        self.see(json.dumps(await self.value(lambda: self.task.until(lambda: op["name"] in self.seen, timeout))))

    async def do_signal_task(self, op: Json) -> None:
        self.see(json.dumps(await self.value(lambda: self.task.signal_task(op["id"], op["name"], "go", op["id"]))))

    async def do_cancel_task(self, op: Json) -> None:
        self.see(json.dumps(await self.value(lambda: self.task.cancel_task(op["id"], op["name"]))))

    async def do_signal_or_start(self, op: Json) -> None:
        name = op["id"]
        await self.value(lambda: self.task.signal_or_start(name, op["name"], "go", name, kind="program", payload=name))
        self.see("true")

    async def do_replaying(self, op: Json) -> None:
        self.see(json.dumps(self.task.is_replaying))

    async def do_retire(self, op: Json) -> None:
        self.task.retire_version(op["name"])

    async def do_untag(self, op: Json) -> None:
        self.task.untag(op["name"])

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
            return await self.call(lambda: self.task.signal(self.signal_of(op), 60 * op.get("minutes", 0)))
        except TimeoutError:
            return self.see(TIMED_OUT)

    async def do_drain(self, op: Json) -> None:
        while await self.do_signal_within(op) != TIMED_OUT:
            pass

    async def do_all(self, op: Json) -> None:
        items = [self.item(it) for it in op["body"]]
        is_gather = self.style == "gather" and not self.given.get("exact")  # which has branches in an exact run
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

    async def do_drop_undos(self, op: Json) -> None:
        self.task.drop_undos()

    async def do_drop_undo(self, op: Json) -> None:
        self.task.drop_undos(self.started[op["name"]])

    async def do_was(self, op: Json) -> None:
        self.trace.append(f"was {self.was.key} {text_of(self.was.result or 'none')}")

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
