"""Runs the judge's programs with the public API. A plain handler runs the same coroutines, and they never suspend."""

import asyncio
import contextvars
import inspect
import logging
import uuid
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

import mesh

TENANT = contextvars.ContextVar("tenant", default="nobody")
BACKOFF = (0.05, 0.05)


class Declined(Exception):
    pass


class Tenants(mesh.Interceptor):
    def run(self, task):
        token = "tenant" in task.headers and TENANT.set(task.headers["tenant"])
        try:
            yield
        finally:
            if token:
                TENANT.reset(token)


class Unfit:
    """A value that no declared type can hold."""


def kind(name, is_promoted=False):
    """See Policy.java."""
    policy, options = name.split("-")[2], {"backoff": BACKOFF, "timeout": "1h"}
    if policy in ("exact", "counted", "counted_job"):
        options["retries"] = 1
    if policy.endswith("job"):
        return mesh.Kind.job(name, dict, str, do_not_retry=[Declined], **options)
    options.update({"undo_grace": 1.5} if "-grace" in name else {}, keep_alive=100 * name.endswith("-kept"))
    waits = policy in ("workflow", "counted") or (is_promoted and policy == "plain")
    if waits and "-grace" in name:
        return mesh.Kind.workflow(name, dict, str, **options)
    return mesh.Kind(name, dict, str, exact=True, wait_for_fix=waits, **options)


def clock(dialect):
    return mesh.Kind.job(f"judge-{dialect}-clock", datetime, datetime)


def signal(name):
    return mesh.Signal(name, str, reply=str)


def register(worker, dialect, outside, is_promoted=False):
    async def handle(task, frame):
        interpreter = Interpreter(task, frame, outside, dialect == "async_python")
        return await (interpreter.book() if task.kind.endswith("job") else interpreter.handle())

    def handle_plainly(task, frame):
        return finish(handle(task, frame))

    worker.handle(clock(dialect))(lambda job, time: time + timedelta(seconds=1))
    workflows = [policy + options for policy in ("exact", "plain", "workflow", "counted")
                 for options in ("", "-kept", "-grace", "-grace-kept")]
    for name in (*workflows, "job", "counted_job"):
        worker.handle(kind(f"judge-{dialect}-{name}", is_promoted))(handle_plainly if dialect == "python" else handle)


def finish(coroutine):
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise AssertionError("plain code has suspended")


def describe(error):
    if isinstance(error, mesh.Cancelled):
        return "cancelled"
    documented = mesh.StepStopped, mesh.OutcomeUnknown, mesh.NotCompleted, TimeoutError
    return "failed" if isinstance(error, documented) or "drawn" in str(error) else f"?{error!r}"


@dataclass(frozen=True)
class Scope:
    """See Scope.java."""
    id: str = ""
    undone: object = None
    inherits_id: bool = True
    lane: str = ""
    signal: str = ""
    heard: list = field(default_factory=list)

    def turn(self, turn):
        return replace(self, id=f"{self.id}i{turn}", inherits_id=False)


class Call:
    """One call of a node."""

    def __init__(self, frame, node, scope):
        self.node, self.scope, self.sort, self.name = node, scope, node["call"], node["name"]
        self.label = self.name + scope.id
        self.at = f"{frame['at']}/{self.label}"
        self.own_id = frame["setup"]["play"] + self.at.replace("/", "")
        self.id = {} if scope.inherits_id else {"id": scope.id}
        self.signal = scope.signal if self.sort == "until" else node["on"] + scope.lane if "on" in node else self.label
        self.payload = {"at": self.at, "key": frame["key"], "setup": frame["setup"], "body": node.get("body", [])}
        self.seconds = node.get("ticks", 1) * frame["setup"]["tick"] / 1000
        self.pending = None


class Interpreter:
    def __init__(self, task, frame, outside, is_async):
        self.task, self.frame, self.outside, self.setup = task, frame, outside, frame["setup"]
        self.is_async = is_async
        self.code = outside.deployed.get(self.setup["play"], [])
        self.origin = {"play": self.setup["play"], "run": str(uuid.uuid4())}
        self.with_undo = []
        self.result_of_run = frame["at"]
        self.note("begin", frame["at"], "", task=task.id, kind=task.kind, code=self.code)

    async def book(self):
        """Runs a job."""
        job, frame = self.task, self.frame

        async def work():
            self.raise_if(frame, "typo_in_work", frame["at"])
            await self.order(frame["at"], job.idempotency_key(), None, blocks=not self.is_async)

        await self.tell(frame["at"], work())
        return Unfit() if self.has_bug(frame, "unfit_result") else frame["at"]

    async def handle(self):
        task, frame = self.task, self.frame

        async def body():
            if frame.get("bare"):
                await self.order(frame["at"], task.id, None, blocks=True)  # rule 5 allows no other wait
            if "takes" in frame:
                self.hear(frame["takes"], await self.wait(task.signal(signal(frame["takes"]))))
            await self.run(frame, "body", Scope(undone=frame.get("undone")))

        if "customer" in task.headers:
            TENANT.set(task.headers["customer"])
        await self.tell(frame["at"], body())
        return self.result_of_run

    async def run(self, parent, block, scope):
        for node in parent.get(block, []):
            await self.meet_bug(node, Call(self.frame, node, scope).at)
            call = self.enter(node, scope)
            await self.tell(call.at, getattr(self, "do_" + call.sort, self.start_and_finish)(call))

    async def wait(self, value):
        return await value if self.is_async and inspect.isawaitable(value) else value

    def callback(self, function):
        return function if self.is_async else lambda value: finish(function(value))

    def lacks(self, call):
        return ("removed" if "new" in self.code else "added") in call.node

    # ---- bad code, see Bug.java

    def has_bug(self, node, bug):
        return "bad" in self.code and node.get("bug") == bug

    def raise_if(self, node, bug, at):
        if self.has_bug(node, bug):
            raise NameError("drawn typo at " + at)

    async def meet_bug(self, node, at):
        self.raise_if(node, "typo", at)
        if self.has_bug(node, "unfit_result") and node["call"] != "step" and "job" not in node.get("policy", ""):
            self.result_of_run = Unfit()
        if self.has_bug(node, "stray_step") or (
                self.has_bug(node, "stray_version") and self.task.version("stray" + node["name"])):
            await self.wait(self.task.step("stray" + at.replace("/", ""), self.raise_if, node, node["bug"], at))

    # ---- the world

    def note(self, note, at, value, **more):
        self.outside.write({**self.origin, "note": note, "at": at, "value": value, **more})

    def enter(self, node, scope):
        call = Call(self.frame, node, scope)
        self.note("enter", call.at, TENANT.get(), signal=call.signal)
        return call

    async def tell(self, at, coroutine):
        try:
            outcome = await coroutine
        except Exception as error:
            self.note("told", at, "!" + describe(error))
            raise
        self.note("told", at, "ok" if outcome is None else str(outcome).strip().lower())

    def hear(self, name, value):
        self.note("heard", self.frame["at"], value, signal=name, by=self.task.headers_of(name).get("by", ""))
        return value

    async def order(self, at, key, undone, blocks):
        request = {**self.origin, "at": at, "value": TENANT.get(), "key": key, "undone": undone}
        coming = self.outside.order(request, lambda: self.task.is_lost)
        answer = coming.result() if blocks else await asyncio.wrap_future(coming)
        if answer == "later":
            raise mesh.RetryAfter("drawn later", self.setup["tick"] / 500)
        if answer != "ok":
            failure = {"refused": mesh.PermanentFailure, "declined": Declined}.get(answer, OSError)
            raise failure(f"drawn {answer} at {at}")

    # ---- the calls that can race

    async def start_and_finish(self, call):
        if call.sort in ("step", "vote") and not {"meanwhile", "then"} & call.node.keys() and not self.setup["handles"]:
            return await self.wait(getattr(self, call.sort)(call, getattr(self.task, call.sort)))
        self.start(call)
        await self.run(call.node, "meanwhile", call.scope)
        return await self.finish(await self.told(call))

    async def start_all(self, node, scope):
        return [await self.told(self.start(self.enter(it, scope))) for it in node.get("of", [])]

    async def told(self, call):
        if "tells" in call.node:
            await self.wait(call.pending.signal("a", call.at))
            self.note("told", call.at + "itell", "ok")
        return call

    def start(self, call):
        task = self.task
        call.pending = {
            "step": lambda: self.step(call, task.step if self.is_async else task.start),
            "child": lambda: self.child(call),
            "timer": lambda: task.timer(call.name, call.seconds, **call.id),
            "signal": lambda: task.next_signal(signal(call.signal)),
            "request": lambda: task.next_request(signal(call.signal)),
            "vote": lambda: self.vote(call, task.vote if self.is_async else task.start_vote),
        }[call.sort]()
        if "undo" in call.node:
            self.with_undo.append(call)
        return call

    async def result(self, pending):
        return await pending if self.is_async else pending.get()

    async def get(self, call):
        value = await self.result(call.pending)
        if call.sort == "request":
            return await self.serve(call, value)
        return self.hear(call.signal, value) if call.sort == "signal" else value

    async def finish(self, call):
        then = call.node.get("then", "")
        if then.startswith("cancel"):
            await self.wait(call.pending.cancel())
        elif then == "give_up":
            self.task.give_up(call.pending)
        return {"leave": "left", "cancel": "lost", "give_up": "lost"}.get(then) or await self.get(call)

    def vote(self, call, start):
        return start(call.name, "Go on?", ["nobody"], needed=1, within=1, **call.id)

    def step(self, call, start):
        task, node = self.task, call.node
        blocks = not self.is_async or "deaf" in node or self.outside.is_kit

        async def work():
            if "resumes" in node:
                emitted = task.emit(call.at)
                blocks or await emitted
                saved = task.save_checkpoint(task.checkpoint(0) + task.try_number())
                blocks or await saved
                task.heartbeat()
            self.raise_if(node, "typo_in_work", call.at)
            await self.order(call.at, task.idempotency_key(), "releases" in node and call.scope.undone, blocks)
            return Unfit() if self.has_bug(node, "unfit_result") else call.at + " " * 300_000 * ("large" in node)

        seconds = self.setup["timeout"] / 1000
        options = {"timeout" if node["timeout"] == "try" else "heartbeat_timeout": seconds} if "timeout" in node else {}
        if "guard" in node:
            options[node["guard"]] = True
        if "retries" in node:
            options.update(retries=node["retries"], backoff=BACKOFF)
        return start(call.name, (lambda: finish(work())) if blocks else work, do_not_retry=[Declined],
                     **options, **call.id, **self.undo(call))

    def undo(self, call):
        tenant = TENANT.get()

        async def undo(was):
            result = was.result.strip() if was.has_result else ""
            undone = {"at": call.at, "tenant": tenant, "key": was.key, "result": result}
            await self.run(call.node, "undo", Scope(call.scope.id, undone))

        return {"undo": self.callback(undo)} if "undo" in call.node and not self.lacks(call) else {}

    def dialect_of(self, child):
        dialects = self.setup["dialects"]
        return dialects[child["dialect"]] if dialects and "dialect" in child else self.task.kind.split("-")[1]

    def child(self, call):
        node, key = call.node, self.frame["key"] + "k"
        payload = {**call.payload, "key": key, "undone": call.scope.undone, "bare": "bare" in node,
                   "deaf": "deaf" in node, "bug": node.get("bug", "")}
        fields = {"keyed": ("key", key), "own_id": ("task_id", call.own_id), "detached": ("detached", True),
                  "follows": ("after", [self.setup["play"] + "p"]), "retries": ("retries", node.get("retries")),
                  "expires": ("deadline", f"{self.setup['deadline']}ms")}
        headers = {"tenant" if "tenant" in self.task.headers else "customer": TENANT.get()}
        _, _, policy, *options = self.task.kind.split("-")
        policy = node.get("policy", policy)
        name = "-".join(["judge", self.dialect_of(node), policy, *([] if policy.endswith("job") else options)])
        taken = {"task_id": self.setup["root"]} if self.has_bug(node, "taken_id") else {}
        return self.task.child(call.name, kind(name), payload, task_headers=headers, **call.id, **self.undo(call),
                               **taken, **dict(it for option, it in fields.items() if option in node))

    async def do_first(self, race):
        async def take_winner():
            pending = [it.pending for it in calls]
            return calls.pop(pending.index(await self.wait(self.task.first(race.name, pending))))

        calls = await self.start_all(race.node, race.scope)
        winner = await take_winner()
        if "again" in race.node and winner.sort == "timer" and calls:
            winner = await take_winner()
        for loser in calls:
            self.note("told", loser.at + "irace", "lost")
        is_blind = "blind" in race.node and winner.sort in ("step", "child")
        await self.tell(winner.at, self.wait("won") if is_blind else self.get(winner))
        for loser in calls:
            if "then" in loser.node:
                await self.tell(loser.at, self.finish(loser))
        return winner.at

    async def do_all(self, call):
        calls = []
        for turn in range(call.node.get("times", 1)):
            calls += await self.start_all(call.node, call.scope.turn(turn))
        await self.wait(self.task.all([it.pending for it in calls]))
        for it in calls:
            await self.tell(it.at, self.get(it))

    async def do_winner(self, call):
        task, fields = self.task, {"id": call.label, "key": call.own_id, "singleton": True}
        rival = task.child("rival", kind(task.kind), call.payload, detached=True, **fields)
        assert await self.wait(task.child_id("rival", id=call.label)) == await self.wait(rival.id())
        try:
            return await self.result(task.child("own", kind(task.kind), call.payload, **fields))
        except mesh.NotCompleted as error:
            if not error.superseded_by:
                raise
            return await self.wait(task.winner(kind(task.kind), error.superseded_by))

    # ---- signals

    async def do_signal(self, call):
        seconds = call.seconds if "ticks" in call.node else None
        try:
            if self.is_async and "native" in call.node and seconds:
                return self.hear(call.signal, await asyncio.wait_for(self.task.signal(signal(call.signal)), seconds))
            return self.hear(call.signal, await self.wait(self.task.signal(signal(call.signal), seconds)))
        except (TimeoutError, asyncio.TimeoutError):
            return "timeout"

    async def do_request(self, call):
        return await self.serve(call, await self.wait(self.task.request(signal(call.signal))))

    async def serve(self, call, asked):
        self.hear(call.signal, asked.value)
        await self.run(call.node, "meanwhile", call.scope)
        await self.answer(call, asked)
        return asked.value

    async def answer(self, call, asked):
        if way := call.node.get("answer"):
            answer = "re " + asked.value if way == "reply" else "rejected"
            await self.wait(asked.reply(answer) if way == "reply" else asked.reject("drawn"))
            self.note("answered", self.frame["at"], answer, to=asked.value)

    async def do_listen(self, call):
        scope = replace(call.scope, signal=call.signal, heard=[])

        async def on_signal(value):
            scope.heard.append(self.hear(call.signal, value))
            await self.run(call.node, "with", replace(scope.turn(len(scope.heard) - 1), lane=call.label))

        async def on_request(asked):
            await on_signal(asked.value)
            await self.answer(call, asked)

        if self.lacks(call):
            listening = None
        elif "answer" in call.node:
            listening = self.task.listen_for_requests(signal(call.signal), self.callback(on_request))
        else:
            listening = self.task.listen(signal(call.signal), self.callback(on_signal))
        try:
            await self.run(call.node, "body", scope)
        finally:
            if listening and "stays_open" not in call.node:
                listening.close()

    async def do_until(self, call):
        seconds = call.seconds if "ticks" in call.node else None
        return await self.wait(self.task.until(lambda: len(call.scope.heard) >= call.node.get("times", 1), seconds))

    # ---- the other calls

    async def do_sleep(self, call):
        seconds = call.seconds + self.lacks(call) * self.setup["tick"] / 1000
        is_native = self.is_async and "native" in call.node and call.seconds
        await self.wait(asyncio.sleep(seconds) if is_native else self.task.sleep(seconds))

    async def do_uncancellable(self, call):
        with self.task.uncancellable():
            await self.run(call.node, "body", call.scope)

    async def do_unwind(self, call):
        await self.wait(self.task.unwind())

    async def do_drop_undos(self, call):
        back = call.node.get("handle", 0)
        if self.lacks(call) or back > len(self.with_undo):
            return "none"
        if not back:
            self.task.drop_undos()
            return "all"
        self.task.drop_undos(self.with_undo[-back].pending)
        return self.with_undo[-back].at

    async def do_continue_as_new(self, call):
        await self.wait(self.task.continue_as_new(call.payload))

    async def do_result_of(self, call):
        return await self.wait(self.task.result_of(self.setup["play"] + "p"))

    def target(self, call):
        return self.setup["root"] if "at_root" in call.node else call.own_id

    async def do_signal_task(self, call):
        return await self.wait(self.task.signal_task(call.name, self.target(call), "a", call.at, **call.id))

    async def do_cancel_task(self, call):
        return await self.wait(self.task.cancel_task(call.name, self.target(call), **call.id))

    async def do_signal_or_start(self, call):
        await self.wait(self.task.signal_or_start(call.name, call.own_id, "a", call.at, kind=kind(self.task.kind),
                                                  payload={**call.payload, "takes": "a"}, **call.id))

    async def do_key_state(self, call):
        self.task.set_key_state(f"{self.task.key_state('')} {call.at}")

    async def do_chance(self, call):
        now = await self.wait(self.task.now())
        if "dialect" in call.node:
            now -= timedelta(microseconds=now.microsecond % 1000)  # TypeScript holds no more
            later = await self.result(self.task.child(call.label, clock(self.dialect_of(call.node)), now))
            if later != now + timedelta(seconds=1):
                raise mesh.PermanentFailure(f"{now} has become {later}")
        return [now, await self.wait(self.task.uuid()), await self.wait(self.task.random())]

    async def do_version(self, call):
        if not self.lacks(call) and self.task.version(call.name):
            await self.run(call.node, "body", call.scope)

    async def do_retire_version(self, call):
        (self.task.version if self.lacks(call) else self.task.retire_version)(call.name)

    async def do_show(self, call):
        task = self.task
        task.tag("shown", "yes")
        task.untag("shown")
        task.warn("drawn warning")
        task.logger(logging.getLogger("judge")).debug("replaying: %s", task.is_replaying)
        await self.wait(task.emit(call.at))
        await self.wait(task.progress(call.at))
        task.publish(call.at)

    # ---- the language

    async def do_loop(self, call):
        turns = [("body", call.scope.turn(it)) for it in range(call.node.get("times", 1))]
        await self.run_blocks(call, turns, "parallel" in call.node)

    async def do_branches(self, call):
        await self.run_blocks(call, [("body", call.scope), ("beside", call.scope)], True)

    async def run_blocks(self, call, blocks, is_parallel):
        if is_parallel and self.is_async:
            await asyncio.gather(*[self.run(call.node, block, replace(scope, lane=f"{call.label}b{index}"))
                                   for index, (block, scope) in enumerate(blocks)],
                                 return_exceptions="settled" in call.node)
        else:
            for block, scope in blocks:
                await self.run(call.node, block, scope)

    async def do_try(self, call):
        try:
            await self.run(call.node, "body", call.scope)
        except Exception:
            await self.run(call.node, "catch", call.scope)
            if "catch" not in call.node or "rethrows" in call.node:
                raise
        finally:
            await self.run(call.node, "finally", call.scope)

    async def do_throw(self, call):
        raise OSError("drawn slip at " + call.at) if "temporary" in call.node else mesh.PermanentFailure("drawn throw")

    async def do_tenant(self, call):
        outer = TENANT.get()
        TENANT.set(call.name)
        try:
            await self.run(call.node, "body", call.scope)
        finally:
            TENANT.set(outer)
