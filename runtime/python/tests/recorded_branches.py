"""The recorded workflows whose handlers use the tasks, locks and time-outs of asyncio."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from typing import AsyncIterator, Awaitable

import mesh
from recorded_calls import Handlers, guests
from recorded_workflows import BRIEF, LONG, Declined, Workflows, kind

# A time-out must not expire by the loop's clock before its call has begun, even on a busy machine.
TIME_OUT = 2


async def echo(text: str) -> str:
    return text


async def timed(awaited: Awaitable[object]) -> object:
    try:
        return await awaited
    except asyncio.TimeoutError:
        return "timed out"


async def within(awaited: Awaitable[object]) -> object:
    """Hides a time-out in context managers. Before Python 3.11, wait_for() has the same history."""
    if sys.version_info < (3, 11):
        return await asyncio.wait_for(awaited, TIME_OUT)

    @contextlib.asynccontextmanager
    async def deadline() -> AsyncIterator[None]:
        async with asyncio.timeout(TIME_OUT):
            yield

    async with contextlib.AsyncExitStack() as stack:
        await stack.enter_async_context(deadline())
        return await awaited


class Branches(Workflows):
    def handlers(self) -> Handlers:
        return [(kind("branches"), self.branches), (kind("time-outs"), self.time_outs), (kind("expiry"), self.expiry),
                (kind("shielded"), self.shielded), (kind("blocked"), self.blocked), (kind("stray"), self.stray),
                (kind("forgotten"), self.forgotten)]

    async def branches(self, task: mesh.AsyncTask) -> str:
        permit, seen = asyncio.Semaphore(1), []

        async def limited(name: str) -> None:
            async with permit:
                seen.append(await task.step("limited", self.work, "limited", name))

        async def after_lookup(name: str) -> str:
            await asyncio.sleep(0.01 * guests(task.attempt > 1).index(name))
            return f"{name} {await task.step('token', echo, name)}"

        async def spinning() -> None:
            for _ in range(50):
                await asyncio.sleep(0)
            seen.append(await task.step("spun", self.work, "spun", "spun"))

        await asyncio.gather(limited("ada"), limited("bob"))
        seen += await asyncio.gather(after_lookup("ada"), after_lookup("bob"))
        done, _ = await asyncio.wait([asyncio.ensure_future(echo(it)) for it in "abcdef"])
        seen.append("".join(it.result() for it in done))
        await asyncio.gather(task.signal("go"), spinning())
        return str(seen)

    async def time_outs(self, task: mesh.AsyncTask) -> str:
        async def answers() -> AsyncIterator[object]:
            yield await timed(within(task.signal("second")))

        seen = [await timed(asyncio.wait_for(task.signal("first"), TIME_OUT)), *[it async for it in answers()]]
        third = asyncio.ensure_future(timed(task.signal("third")))
        await asyncio.wait([third], timeout=TIME_OUT)
        seen.append(third.cancel())
        return f"{seen} {await asyncio.wait_for(task.signal('go'), LONG)}"

    async def expiry(self, task: mesh.AsyncTask) -> str:
        """Times out in a lookup, which the next run finds in a cache."""
        async def quote() -> str:
            if task.attempt == 1:
                await asyncio.sleep(LONG)
            return await task.step("quote", echo, "quoted")

        seen = await timed(asyncio.wait_for(quote(), BRIEF if task.attempt == 1 else LONG))
        return f"{seen} {await task.step('fallback', echo, 'estimated')} {await task.signal('go')}"

    async def shielded(self, task: mesh.AsyncTask) -> str:
        seen = []

        async def release() -> None:
            with task.uncancellable():
                seen.append(await task.signal("go"))
                seen.append(await task.step("release", self.work, "release", "released"))
            await asyncio.sleep(0)
            seen.append("not cancelled")

        branch = asyncio.ensure_future(release())
        await task.step("before", echo, "")
        branch.cancel()
        await asyncio.wait([branch])
        return f"{seen} {branch.cancelled()}"

    async def blocked(self, task: mesh.AsyncTask) -> str:
        """Has a branch whose permit comes from outside, just after the first run could have ended for its wait."""
        permit = asyncio.Semaphore(task.attempt - 1)

        async def limited() -> object:
            asyncio.get_running_loop().call_later(0.02, permit.release)
            async with permit:
                return await task.step("limited", self.work, "limited", "let in")

        return str(await asyncio.gather(task.signal("go"), limited()))

    async def stray(self, task: mesh.AsyncTask) -> str:
        """Has a step that waits for a short lookup, but not for the end of a long one."""
        lookups = [asyncio.ensure_future(asyncio.sleep(it)) for it in (0.05, 30)]

        async def beside() -> list[bool]:
            await task.step("beside", echo, "")
            return [it.cancel() for it in lookups]

        return str(await asyncio.ensure_future(beside()))

    async def forgotten(self, task: mesh.AsyncTask) -> str:
        async def pay() -> None:
            await task.step("pay", echo, "")
            raise Declined(8)

        await asyncio.wait([asyncio.ensure_future(pay())])
        return "paid"
