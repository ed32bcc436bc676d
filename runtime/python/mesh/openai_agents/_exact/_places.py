"""Knows where in an agent's run the code stands, and names each step by its run, its turn and its position."""

from __future__ import annotations

import contextlib
import contextvars
import dataclasses
import inspect
import uuid
from typing import Any, Awaitable, Callable, Iterator

import mesh

from .._calls import Call, CallNames, Stored, running


@dataclasses.dataclass
class Block:
    """One use of durable()."""

    task: mesh.AsyncTask
    names: CallNames
    model_options: dict[str, Any]
    emits: bool
    view_of_agent: Callable[[Any], Any]
    views: dict[int, Any] = dataclasses.field(default_factory=dict)  # by the ids of their originals


@dataclasses.dataclass
class Run:
    """One call of Runner.run() or run_streamed()."""

    emits: bool = False
    depth: int = 0  # 1 for an agent of the handler itself; 0 outside any run
    turn: int = 0
    key: str = ""  # of the step of the latest response
    calls: list[Any] = dataclasses.field(default_factory=list)  # the function calls of the latest response
    tool_lists: dict[int, list[str]] = dataclasses.field(default_factory=dict)  # the latest, by the ids of MCP servers

    def part_of(self, call: Any) -> str:
        """Names a call by its position, because providers repeat ids. A RunState brings calls without a position."""
        position = next((at for at, it in enumerate(self.calls, 1) if it is call), 0)
        return f"{self.turn}-{position}-{call.name}"


@dataclasses.dataclass(frozen=True)
class Place:
    """A block, or a run or a call inside that block."""

    block: Block
    name: str
    run: Run

    def part(self, name: str) -> Place:
        return Place(self.block, self.block.names.new(self.name, name), self.run)

    @contextlib.contextmanager
    def entered(self, key: str | None = None) -> Iterator[None]:
        """key: makes this place the current_call(); empty for a call without a key"""
        before = current_place.set(self)
        try:
            with running(None if key is None else Call(self.block.task, self.name, key)):
                yield
        finally:
            current_place.reset(before)

    async def step(self, work: Callable[[], Awaitable[Stored]], **options: Any) -> Stored:
        """options: those of a step, and checked_inputs, which the test kit compares with those of a replay"""
        async def run(checked_inputs: object = None) -> Stored:
            with self.entered(self.block.task.idempotency_key()):
                return await work()

        stored: Stored = await self.block.task.step(self.name, run, returns=Stored, **options)
        return stored

    async def key_for_handler(self) -> str:
        """Derives the key of a call that is no step from the response that has led to it, if the run has one."""
        task = self.block.task
        base = self.run.key or await task.step(self.part("key").name, task.idempotency_key)
        return str(uuid.uuid5(uuid.UUID(base), self.name))


current_place: contextvars.ContextVar[Place | None] = contextvars.ContextVar("mesh_exact_place", default=None)


def handler_place() -> Place | None:
    """Returns None outside durable() and inside a step, where a view makes no steps."""
    place = current_place.get()
    return place if place and place.block.task._flow.is_handler() else None


async def awaited(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


async def call_in_step(name: str, function: Callable[..., Any], /, *args: Any, **keywords: Any) -> Any:
    """Calls a function of the program as the step TURN-NAME."""
    async def work() -> Stored:
        return {"result": await awaited(function(*args, **keywords))}

    place = handler_place()
    return (await (place.part(f"{place.run.turn}-{name}").step(work) if place else work()))["result"]
