"""Tests that a listener has a scope of its own, and that no bound hides a signal or a timer."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import unittest
from typing import Any
from unittest import mock

import internals
import mesh
from test_endings import DECLINED
from test_handlers import fail
from test_undos import TENANT, Case, PeerCase, got
from timing import PATIENCE, until


class InKit(Case):
    def test_a_listener_inherits_no_shield_unless_its_history_says_so(self) -> None:
        async def order(task: Any) -> None:
            task.listen("add", lambda it: [task.child("item", "unhandled")])
            with task.uncancellable():
                await got(task.signal("paid"))

        for level, status in ((4, "queued"), (5, "cancelled")):
            with self.at_level(level):
                self.start(order)
                self.task.signal("add")
                self.await_end()
            self.task.cancel()
            self.check("queued", "")
            self.assertEqual(status, self.kit.client.get(f"{self.task.id}:item")["status"])

    def test_the_cancel_of_a_listener_lets_the_shielded_flow_drive_its_child(self) -> None:
        async def pay(task: Any) -> None:
            await got(self.book(task, await got(task.signal("card"))))

        async def order(task: Any) -> None:
            task.listen("add", self.styled(lambda it: got(task.signal("never"))))
            with task.uncancellable():
                child = task.child("pay", kind)
                await got(task.sleep(1))
                await got(child.signal("card", "visa"))

        kind = self.deploy(pay, "pay")
        self.start(order)
        self.task.signal("add")
        self.await_end()
        self.task.cancel()
        self.check("cancelled", "+visa")

    def test_an_undo_takes_a_signal_between_two_calls_of_its_listener(self) -> None:
        async def order(task: Any) -> list[int]:
            heard: list[int] = []
            task.listen("news", heard.append)
            await got(task.step("ship", str, undo=lambda was: task.signal("news")))
            await got(task.until(lambda: heard))
            await got(task.unwind())
            await got(task.until(lambda: heard[1:]))
            return heard

        self.start(order)
        for number in range(3):
            self.task.signal("news", number)
        self.assertEqual([0, 2], self.task.result())

    def test_a_failed_listener_warns_only_of_a_skipped_clean_up(self) -> None:
        async def order(task: Any) -> None:
            try:
                with task.listen("add", lambda it: fail(DECLINED)):
                    await got(task.signal("never"))
            finally:
                if cleans_up:
                    with task.uncancellable():
                        await got(self.book(task, "free"))

        for cleans_up in (False, True):
            self.start(order)
            self.task.signal("add")
            self.check("failed", "", "a listener of 'add' has failed" if cleans_up else "^$")

    def test_a_retry_does_not_see_the_variables_of_a_listener(self) -> None:
        async def order(task: Any) -> None:
            task.listen("add", TENANT.set)
            await got(task.step("pay", lambda: self.effects.append(TENANT.get()) or self.effects[1], retries=1))

        self.start(order)
        self.task.signal("add", "south")
        self.check("completed", "nobody nobody")

    def test_a_signal_behind_the_cancel_does_not_beat_the_last_time_out(self) -> None:
        async def order(task: Any) -> None:
            with contextlib.suppress(TimeoutError):
                await got(task.signal("late", 1))
            self.task.cancel()
            self.task.signal("late", id="once")

        self.kit.checks = False
        self.start(order)
        self.check("completed", "", "1 unread signals")

    def test_the_last_of_1000_listeners_wakes_its_task(self) -> None:
        async def order(task: Any) -> list[int]:
            heard: list[int] = []
            for number in range(1000):
                task.listen(f"guest-{number}", heard.append)
            await got(task.until(lambda: heard))
            return heard

        self.start(order)
        self.task.signal("guest-999", 7)
        self.assertEqual([7], self.task.result())

    @mock.patch("mesh.testing._ledger._MAX_ENTRIES", 20)
    def test_requests_leave_room_for_a_signal(self) -> None:
        async def order(task: Any) -> None:
            task.listen_for_requests("price", lambda asked: asked.reply(3))
            await got(self.book(task, await got(task.signal("delivered"))))

        self.start(order)
        self.assertRaisesRegex(mesh.MeshError, "has no room", lambda: [self.task.ask("price") for _ in range(20)])
        self.task.signal("delivered", "mail")
        self.check("completed", "+mail")


class AsyncInKit(InKit):
    is_async = True

    def test_each_of_many_branches_gets_its_signal_or_its_time_out(self) -> None:
        async def ask(task: Any, guest: int) -> Any:
            with contextlib.suppress(asyncio.TimeoutError):
                return await asyncio.wait_for(task.signal(f"guest-{guest}"), 5)

        async def invite(task: Any) -> list[Any]:
            return await asyncio.gather(*[ask(task, it) for it in range(150)])

        for level, warning in ((5, "^$"), (4, "more than 100 events")):
            with self.at_level(level):
                self.start(invite)
                self.task.signal("guest-149", "yes")
                self.check("completed", "", warning)
            self.assertEqual([None] * 149 + ["yes"], self.task.result())


class AtPeer(PeerCase):
    def test_a_read_from_before_the_end_of_the_last_step_does_not_count(self) -> None:
        async def read_and_stall(history: Any) -> None:
            await refresh(history)
            if not has_read.is_set():
                self.client.signal(history.run.id, "item", 7)
                has_read.set()
                until(runs[0]._flow.steps.has_ends)

        async def order(task: Any) -> list[int]:
            items: list[int] = []
            runs.append(task)
            task.listen("item", items.append)
            await got(task.step("work", has_read.wait, PATIENCE))
            return items

        runs, has_read, refresh = [], threading.Event(), internals._History.refresh
        with mock.patch.object(internals._History, "refresh", read_and_stall):
            self.start(order)
            self.assertEqual(([7], 1), (self.task.result(PATIENCE), len(runs)))

    def test_a_worker_declares_its_kind_before_any_task(self) -> None:
        kind = self.deploy(got)
        until(lambda: (kind.name, "option exact") in self.worker._declared)
        task = self.client.start(kind, not_before=3600)
        self.addCleanup(task.cancel)
        for scan in (b"1", b"2"):
            self.client.request("POST", f"/v1/tasks/{task.id}/signals/scan", scan)
        self.assertEqual(2, task.get()["unreadCount"])


class AsyncAtPeer(AtPeer):
    is_async = True


if __name__ == "__main__":
    unittest.main()
