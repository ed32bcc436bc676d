"""Knows where in an agent's run the code stands, and gives each step the name that it has in every replay."""

from __future__ import annotations

import collections
import contextlib
import contextvars
import dataclasses
import hashlib
import re
import uuid
from typing import Any, Awaitable, Callable, ContextManager, Iterator, Protocol

import mesh

Stored = dict[str, Any]  # the result of a step

_MAX_NAME = 80  # leaves room for a suffix within the mesh's 100 characters


def digest(value: object) -> str:
    return hashlib.sha256(ascii(value).encode()).hexdigest()[:12]


class Names:
    """The names that one run of a handler has used."""

    def __init__(self) -> None:
        self.inputs: set[str] = set()  # the digests of the inputs of its agents' runs
        self.cache_scope = uuid.uuid4().hex
        self._uses: collections.Counter[str] = collections.Counter()

    def new(self, parent: str, part: str) -> str:
        """Returns PARENT.PART, with a number from its second use on."""
        name = first = ".".join(filter(None, (parent, re.sub(r"[^A-Za-z0-9_-]", "_", part) or "_")))
        while self._uses[name]:
            self._uses[first] += 1
            name = f"{first}-{self._uses[first]}"
        self._uses[name] += 1
        return name if len(name) <= _MAX_NAME else f"{digest(name)}.{name[13 - _MAX_NAME:]}"


@dataclasses.dataclass
class Run:
    """One call of Runner.run() or run_streamed()."""

    name: str
    input: str  # a digest
    emits: bool
    turn: int = 0
    salt: str = ""  # a random text that is stored with the latest response
    calls: list[Any] = dataclasses.field(default_factory=list)  # the tool calls of the latest response

    def part_of(self, call: Any) -> str:
        """Names a tool call by its place in the response, because providers repeat ids and hooks delay calls."""
        for at, it in enumerate(self.calls, 1):
            if it is call:
                return f"{self.turn}-{at}-{call.name}"
        return f"{digest((call.call_id, call.arguments))}-{call.name}"  # a RunState has brought it from another run


class CallObserver(Protocol):
    """Makes the steps of tools and checks for one run of a handler, and may watch what their work does."""

    async def step(self, call: Place, wrapper: Any, function: Any, work: Callable[[Any], Awaitable[Stored]]) -> Stored:
        """Runs work as the step of a call, and returns its result.

        wrapper: the SDK's wrapper of the context. The work gets it, or a copy
        function: the program's function that the work calls, or a tool's invoker
        """


class PlainSteps:
    """The CallObserver of exact runs. It watches nothing, so a step speaks only by its result or its exception."""

    async def step(self, call: Place, wrapper: Any, function: Any, work: Callable[[Any], Awaitable[Stored]]) -> Stored:
        return await call.step(lambda: work(wrapper))


@dataclasses.dataclass(frozen=True)
class Place:
    """The block of durable(), or a run, a tool or a guardrail inside that block."""

    task: mesh.AsyncTask
    names: Names
    observer: CallObserver
    name: str
    model_options: dict[str, Any]
    emits: bool
    run: Run | None = None
    is_call: bool = False
    is_step: bool = False
    key: str = ""  # of a call that has one

    def call(self, part: str) -> Place:
        return dataclasses.replace(self, name=self.names.new(self.name, part), is_call=True, key="")

    async def keyed_call(self, part: str) -> Place:
        """Returns a call whose key follows from the response that has led to it. A resumed run may have none yet."""
        async def draw() -> Stored:
            return {"salt": uuid.uuid4().hex}

        call = self.call(part)
        salt = (self.run and self.run.salt) or (await call.call("key").step(draw))["salt"]
        return dataclasses.replace(call, key=str(uuid.uuid5(uuid.UUID(salt), call.name)))

    async def step(self, work: Callable[[], Awaitable[Stored]], **options: Any) -> Stored:
        stored: Stored = await self.task.step(self.name, _Work(self, work).run, returns=Stored, **options)
        return stored


class _Work:
    """The work of a step. An object keeps the prompt out of the step's fingerprint, so a deploy may change it."""

    def __init__(self, place: Place, work: Callable[[], Awaitable[Stored]]) -> None:
        self._place = dataclasses.replace(place, is_step=True)
        self._work = work

    async def run(self) -> Stored:
        with inside(self._place):
            return await self._work()


_current: contextvars.ContextVar[Place | None] = contextvars.ContextVar("mesh_agent_place", default=None)


@contextlib.contextmanager
def inside(place: Place) -> Iterator[None]:
    before = _current.set(place)
    try:
        yield
    finally:
        _current.reset(before)


def handler_place() -> Place | None:
    """Returns None outside durable() and inside a step, where the SDK works as it does without the mesh."""
    place = _current.get()
    return None if place is None or place.is_step else place


def without_key() -> ContextManager[None]:
    """Keeps the key of a step from the tools of an agent inside that step, which would all get the same one."""
    place = _current.get()
    return inside(dataclasses.replace(place, key="")) if place else contextlib.nullcontext()


def is_in_block() -> bool:
    """Returns whether the code runs inside durable(), as handler code or in a step."""
    return _current.get() is not None


def set_cache_scope(set_scope: Callable[[Any, str | None], None], context: Any, scope_id: str | None) -> None:
    """Gives each run of a handler its own part of the SDK's process-wide cache of interrupted nested runs.

    The cache finds a run by the ids of its tool call, which a replay repeats.
    """
    place = _current.get()
    set_scope(context, scope_id or (place.names.cache_scope if place else None))


class Call:
    """A call of a tool or a guardrail.

    name: unique in the task, and the same in every replay. It suits a step, a child or a vote
    """

    def __init__(self, task: mesh.AsyncTask, name: str, key: str = "") -> None:
        self.task = task
        self.name = name
        self._key = key

    @property
    def key(self) -> str:
        """A UUID for idempotency: the same in each replay and retry of this call, and another one for any other call.

        Raises PermanentFailure in a guardrail of the input, and in an agent that runs inside a step.
        """
        if not self._key:
            raise mesh.PermanentFailure(
                f"'{self.name}' is a guardrail of the input, or runs an agent inside its step, so there is no key for"
                " idempotency; use in_handler, and in a guardrail take the key from task.uuid()")
        return self._key


def current_call() -> Call:
    """Returns the call of the running tool or guardrail. Raises RuntimeError elsewhere."""
    place = _current.get()
    if place is None or not place.is_call:
        raise RuntimeError("no tool or guardrail of a durable agent is running; run the agent inside durable(task)")
    return Call(place.task, place.name, place.key)
