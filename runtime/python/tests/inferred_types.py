"""Only checked, never run: the inferred types of calls fit the programs of each release."""

import asyncio
from typing import Any, assert_type

import mesh

PRICE: mesh.Kind[str, int] = mesh.Kind("price", str, int)


def measure(text: str) -> int:
    return len(text)


def total(calls: list[mesh.Pending[int]]) -> int:
    return sum(it.get() for it in calls)


async def total_later(calls: list[mesh.AsyncPending[int]]) -> int:
    return sum([await it for it in calls])


def mixes_calls(task: mesh.Task) -> int:
    children = [task.child(it, PRICE, it) for it in "ab"]
    children.append(task.start("c", measure, "c"))
    steps = [task.start(it, measure, it) for it in "de"]
    steps += [task.next_signal("f"), task.child("g", PRICE, "g")]
    named = {"h": task.child("h", "untyped")}
    named["late"] = task.timer("late", 1)
    vote = task.start_vote("i", "?", ["ada"], needed=1, within=1)
    vote = task.first("j", [vote, *named.values()])
    mixed = [task.start("k", measure, "k"), task.child("l", PRICE, "l")]
    assert_type(task.all(children), list[int])
    assert_type(steps[0].get(), int)
    return total(children) + total(steps) + total(mixed) + steps.index(task.first("m", steps))


async def mixes_async_calls(task: mesh.AsyncTask) -> int:
    children = [task.child(it, PRICE, it) for it in "ab"]
    children.append(task.step("c", measure, "c"))
    steps = [task.start(it, measure, it) for it in "de"]
    steps.remove(await task.first("f", steps))
    votes = [task.vote("g", "?", ["ada"], needed=1, within=1)]
    votes.append(task.next_signal("h"))
    assert_type(await asyncio.gather(steps[0], children[0]), tuple[int, int])
    return await total_later(children) + await total_later(steps)


# Release 0.6 has added the handles.

def uses_handles(task: mesh.Task) -> str:
    child: mesh.Child[int] = task.child("a", PRICE, "a")
    steps: list[mesh.Step[int]] = [task.start("b", measure, "b")]
    task.child("c", PRICE, "c").signal("go", 1)
    task.start("d", measure, "d").cancel()
    winner = task.first("e", [child, *steps])
    if isinstance(winner, mesh.Child):
        return winner.id()
    if isinstance(winner, mesh.Step):
        winner.cancel()
    return str(winner.get())


async def uses_async_handles(task: mesh.AsyncTask, call: mesh.AsyncPending[Any]) -> str:
    child: mesh.AsyncChild[int] = task.child("a", PRICE, "a")
    step: mesh.AsyncStep[int] = task.step("b", measure, "b")
    await asyncio.gather(child.signal("go"), child.cancel(), step.cancel())
    if isinstance(call, mesh.AsyncStep):
        await call.cancel()
    return await task.child("c", PRICE, "c").id()


# Release 0.7 has added the presets.

assert_type(mesh.Kind.workflow("a", str, list[int], undo_grace=0), mesh.Kind[str, list[int]])
assert_type(mesh.Kind.job("b", str, None, retries=3), mesh.Kind[str, None])
assert_type(mesh.Kind.job("c"), mesh.Kind[Any, Any])
