"""The workflows of recorded_exact.py with async handlers, and one with branches."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Any, Awaitable, Callable

import mesh
from recorded_calls import Handlers
from recorded_exact import ADD, CHILD, GO, PUT, exact, failure_in, ids_in, load_row, shaky
from recorded_workflows import BRIEF, LONG, Address, Declined, Workflows


class AsyncExactKinds(Workflows):
    def handlers(self) -> Handlers:
        handlers = (self.ids, self.calls, self.saga, self.crashed, self.races, self.basket, self.tally,
                    self.drain, self.others, self.branches)
        return [(exact("exact-async-flaky", 1), self.saga),
                *((exact(f"exact-async-{it.__name__}"), it) for it in handlers)]

    async def keyed(self, task: mesh.AsyncTask, name: str) -> str:
        return self.work(name, f"{name} {task.idempotency_key()}")

    def undo(self, task: mesh.AsyncTask, name: str) -> Callable[[mesh.Undone[str]], Awaitable[None]]:
        async def work(was: mesh.Undone[str]) -> None:
            await task.emit(str([await self.keyed(task, f"undo-{name}"), was.key, was.has_result, was.result]))

        return lambda was: task.step(f"undo-{name}", work, was)

    async def undoable(self, task: mesh.AsyncTask, name: str, **options: Any) -> str:
        return await task.step(name, self.keyed, task, name, undo=self.undo(task, name), **options)

    async def ids(self, task: mesh.AsyncTask) -> str:
        seen: list[object] = [await task.step("mail", self.keyed, task, "mail", id=it) for it in ids_in(task.attempt)]
        await task.timer("grace", BRIEF, id="")
        ship = task.child("ship", CHILD, "seven", id=7)
        seen += [await ship, await ship.id(), await task.child("own", CHILD, "own", task_id=f"{task.id}-own")]
        vote = await task.vote("vote", "Ship?", ["ada"], needed=1, within=BRIEF, id=7)
        return f"{seen} {vote.status} {await task.signal(GO)}"

    async def calls(self, task: mesh.AsyncTask) -> str:
        seen: list[object] = [task.is_replaying, await task.now(), await task.uuid(), await task.random()]
        task.retire_version("old")
        seen.append(task.version("new"))
        seen += [await task.step("find", Address, "Oslo", it, id=it, returns=Address, repeatable=True)
                 for it in (1, 2, 3)]
        seen.append(await task.step("row", load_row))
        seen.append(await task.step("retried", shaky, task, retries=1, backoff=(BRIEF, BRIEF), heartbeat_timeout=LONG))
        with failure_in(seen):
            await task.step("refused", shaky, task, retries=1, do_not_retry=[Declined])
        with failure_in(seen):
            await task.child("declined", CHILD, "decline")
        await task.signal(GO)
        task.untag("stage")
        return f"{seen} {task.is_replaying}"

    async def saga(self, task: mesh.AsyncTask, plan: str) -> str:
        """Makes three calls with undos, and then ends as the payload says."""
        async def recall(was: mesh.Undone[str]) -> None:
            await self.undo(task, "ship")(was)
            if plan == "stuck":
                await task.step("restock", shaky, task)
            elif plan == "cancel":
                await task.signal("undo")

        await self.undoable(task, "reserve", id=7)
        await task.child("ship", CHILD, "parcel", undo=recall)
        task.set_key_state(await self.undoable(task, "charge"))
        if plan in ("stuck", "throw"):
            raise Declined(2) if plan == "throw" else mesh.PermanentFailure("out of stock")
        if plan == "fail":
            await task.step("pack", shaky, task, undo=self.undo(task, "pack"))
        elif plan == "unwind":
            await task.unwind()
        elif plan == "shield":
            with task.uncancellable():
                await task.signal(GO)
                await self.undoable(task, "seal")
        try:
            return await task.signal(GO)
        except mesh.Cancelled:
            with task.uncancellable():
                await task.step("warn", self.keyed, task, "warn")
            return await self.undoable(task, "forbidden")

    async def crashed(self, task: mesh.AsyncTask, plan: str) -> str:
        await task.step("pay", self.keyed, task, "crash" if task.attempt == 1 else "pay",
                  at_most_once=plan == "once", undo=self.undo(task, "pay"))
        raise mesh.PermanentFailure("out of stock")

    async def races(self, task: mesh.AsyncTask) -> str:
        """Returns with one loser that has completed, and one that is still open."""
        seen: list[object] = []
        needless = task.step("needless", self.keyed, task, "needless", undo=self.undo(task, "needless"))
        await needless.cancel()
        with failure_in(seen):
            await needless
        offers = [task.child("offer", CHILD, "wait", id=it, undo=self.undo(task, "offer")) for it in range(4)]
        await task.signal(GO)
        await offers[1].signal(GO, "from the parent")
        best = await task.first("best", offers)
        seen.append(await best)
        await offers[0].cancel()
        with failure_in(seen):
            await offers[0]
        soon = task.timer("soon", BRIEF)
        seen.append(await task.first("best", [task.next_signal(ADD), soon]) is soon)
        return f"{seen} {await task.signal(GO)}"

    async def basket(self, task: mesh.AsyncTask) -> str:
        async def put(request: mesh.AsyncRequest) -> None:
            if request.value < 0:
                await request.reject("negative")
            else:
                seen.append(await self.undoable(task, "put", id=request.value))
                await task.sleep(BRIEF)
                await request.reply(Address(request.headers["user"], request.value))

        seen: list[object] = []
        with task.listen(ADD, lambda it: seen.append([it, dict(task.headers_of(ADD))])):
            task.listen_for_requests(PUT, put)
            is_full = await task.until(lambda: bool(seen), timeout=BRIEF)
            await task.signal(GO)
            await task.until(lambda: len(seen) == 3)
        return f"{is_full} {seen} {await task.signal(ADD)}"

    async def tally(self, task: mesh.AsyncTask, before: str) -> str:
        request = await task.request(PUT)
        await request.reply(Address(await self.undoable(task, "count"), request.value))
        seen = f"{before}{await task.signal(ADD, LONG)}"
        return seen if before else await task.continue_as_new(seen)

    async def drain(self, task: mesh.AsyncTask, life: str) -> str:
        if not life:
            await task.continue_as_new(await task.signal(GO))
        seen = []
        with contextlib.suppress(TimeoutError):
            while True:
                seen.append(await task.signal(ADD, 0))
        return f"{seen} {await task.signal('end')}"

    async def others(self, task: mesh.AsyncTask, other: str) -> str:
        await task.signal_or_start("start", other, ADD, 1, kind="unhandled")
        seen = [[await task.signal_task("tell", it, ADD, 2, id=it), await task.cancel_task("stop", it, id=it)]
                for it in (other, "missing")]
        return f"{seen} {await task.signal(GO)}"

    async def branches(self, task: mesh.AsyncTask) -> str:
        """One branch unwinds, and so stops the other."""
        async def sleep() -> None:
            seen.append(await self.undoable(task, "reserve"))
            with failure_in(seen):
                await task.step("pay", shaky, task)
            try:
                await asyncio.sleep(LONG)
            except mesh.Cancelled:
                with task.uncancellable():
                    seen.append(await task.step("warn", self.keyed, task, "warn"))

        async def unwind() -> None:
            await task.signal("undo")
            await task.unwind()

        seen: list[object] = []
        task.listen(ADD, seen.append)
        await asyncio.gather(sleep(), unwind())
        try:
            await asyncio.wait_for(task.signal("never"), BRIEF)
        except asyncio.TimeoutError:
            seen.append("timed out")
        return f"{seen} {await task.signal(GO)}"
