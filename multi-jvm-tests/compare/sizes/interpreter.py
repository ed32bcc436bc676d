"""The Python worker for the programs of bounds.py. Its arguments are a kind and a mode, and it prints each effect."""

import asyncio
import contextlib
import functools
import os
import sys
import threading
import zlib
from typing import Any

from bounds import Statement

import mesh

KIND, IS_EXACT = sys.argv[1], sys.argv[2] == "exact"
OPTIONS: dict[str, Any] = {"exact": True} if IS_EXACT else {}
ECHO: mesh.Kind[str, str] = mesh.Kind(f"{KIND}-echo", str, str, **OPTIONS)
retried: set[str] = set()


async def get(call: Any) -> Any:
    """Returns the outcome of a call, in a plain handler as in an async one."""
    return await call if isinstance(call, mesh.AsyncPending) else call.get() if isinstance(call, mesh.Pending) else call


def work(effect: str, value: str) -> str:
    os.write(1, f"{effect}\n".encode())
    return value


def refuse(value: str) -> str:
    raise mesh.PermanentFailure(value)


def summary(name: str, values: list[str]) -> str:
    return f"{name}: {len(values)} with the checksum {zlib.crc32(' '.join(values).encode())}"


class Calls:
    """The calls of one statement."""

    def __init__(self, task: Any, statement: Statement) -> None:
        self.task, self.name = task, statement["name"]
        self.values = [str(it).ljust(statement["bytes"] - 2, ".") for it in range(statement["count"])]
        self.numbers = range(len(self.values))

    def step(self, number: int, suffix: str = "", **options: Any) -> Any:
        name = f"{self.name}-{number}{suffix}"
        return self.task.start(name, work, f"{self.task.id} {name}", self.values[number], **options)

    def child(self, number: int, kind: object = ECHO) -> Any:
        return self.task.child(f"{self.name}-{number}", kind, self.values[number])

    def timer(self, number: int, seconds: float = 0.001) -> Any:
        return self.task.timer(f"{self.name}-{number}", seconds)

    def undo(self, number: int, was: Any) -> Any:
        name = f"{self.name}-{number}-back"
        return self.task.step(name, work, f"{self.task.id} {len(was.result)} {name}", "")

    def emit(self) -> None:
        for it in self.values:
            self.task.emit(it)

    async def first(self, number: int, calls: list[Any]) -> int:
        winner = self.task.first(f"{self.name}-{number}", calls)
        return calls.index(await winner if isinstance(self.task, mesh.AsyncTask) else winner)

    async def branch(self, number: int) -> Any:
        return await get(self.step(number)) + await get(self.step(number, "b"))

    async def catch(self, number: int) -> Any:
        try:
            return await get(self.task.step(f"{self.name}-{number}", refuse, self.values[number]))
        except mesh.PermanentFailure as error:
            return str(error)

    async def beat(self, rival: Any) -> list[str]:
        items: list[str] = []
        while await self.first(len(items), [item := self.task.next_signal("item"), rival]) == 0:
            items.append(await get(item))
        return items

    async def run(self, verb: str) -> Any:
        """Returns the values that the handler has got."""
        task, numbers = self.task, self.numbers
        items: list[str] = []
        match verb:
            case "steps":
                return [await get(task.step(self.name, work, f"{task.id} {self.name}-{it}", self.values[it],
                                            **({"id": it} if IS_EXACT else {}))) for it in numbers]
            case "repeatable":
                return [await get(self.step(it, repeatable=True)) for it in numbers]
            case "undos":
                return [await get(self.step(it, undo=functools.partial(self.undo, it))) for it in numbers]
            case "branches" if isinstance(task, mesh.AsyncTask):
                return await asyncio.gather(*map(self.branch, numbers))
            case "parallel" | "branches":
                return await get(task.all(map(self.step, numbers)))
            case "caught":
                return [await self.catch(it) for it in numbers]
            case "children":
                return await get(task.all(map(self.child, numbers)))
            case "attach":
                for it in numbers:
                    self.child(it, f"{KIND}-unserved")
            case "timers" | "sleep":
                await get(task.all(map(self.timer, numbers)))
            case "first":
                return [str(await self.first(0, [*(self.timer(it, 3600) for it in numbers[1:]), self.timer(0)]))]
            case "chunks":
                await get(task.step(self.name, self.emit))
            case "publish":
                task.publish(self.values[0])
            case "queue" | "resend" | "names" | "cancel":
                task.tag("at", self.name)
                await get(task.signal("go"))
            case "take":
                return [await get(task.signal("item")) for _ in numbers]
            case "relay":
                return [await get(task.signal("item"))]
            case "poll":
                with contextlib.suppress(TimeoutError):
                    while True:
                        items.append(await get(task.signal("item", timeout=0)))
            case "beat-step" | "beat-child" | "beat-timer":
                return await self.beat(getattr(self, verb.removeprefix("beat-"))(0))
            case "listen":
                with task.listen("item", items.append):
                    await get(self.timer(0))
            case "unwind":
                await get(task.unwind())
            case "retry":
                if task.id not in retried:
                    retried.add(task.id)
                    raise OSError("the first attempt fails")
            case "afresh":
                return self.values[:1]
            case _:
                raise mesh.PermanentFailure(f"the verb '{verb}' is unknown")
        return items


async def interpret(task: Any, program: Any) -> Any:
    seen = [*program["seen"], f"carried: {len(program['carried'])}"]
    for at, it in enumerate(program["statements"]):
        values = await Calls(task, it).run(it["verb"])
        seen.append(summary(it["name"], values))
        if it["verb"] in ("afresh", "relay"):
            again = [{**it, "count": it["count"] - 1}] if it["verb"] == "relay" and it["count"] > 1 else []
            rest = again + program["statements"][at + 1:]
            await get(task.continue_as_new({"statements": rest, "seen": seen, "carried": values[0]}))
    return seen


def interpret_plainly(task: mesh.Task, program: Any) -> Any:
    try:
        interpret(task, program).send(None)  # plain calls block, so the coroutine never pauses
    except StopIteration as end:
        return end.value


if __name__ == "__main__":
    worker = mesh.Worker(concurrency=8, lease=120)
    worker.handle(ECHO)(lambda task, value: value)
    worker.handle(mesh.Kind(KIND, retries=1, **OPTIONS))(interpret_plainly)
    worker.handle(mesh.Kind(f"{KIND}-async", retries=1, **OPTIONS))(interpret)
    with worker:
        threading.Event().wait()
