"""Knows where in an agent's run the code stands, and gives each step the name that it has in every replay."""

from __future__ import annotations

import contextlib
import contextvars
import dataclasses
import uuid
from typing import Any, Awaitable, Callable, ContextManager, Iterator, Protocol

import mesh

from .._calls import Call, CallNames, Stored as Stored, digest as digest, running


class Names(CallNames):
    def __init__(self) -> None:
        super().__init__()
        self.inputs: set[str] = set()  # the digests of the inputs of its agents' runs
        self.cache_scope = uuid.uuid4().hex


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
        with running(Call(place.task, place.name, place.key) if place.is_call else None):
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
