"""Tests streams, replies, large values, tags and votes at a running peer, which MESH_URL names."""

from __future__ import annotations

import asyncio
import contextvars
import random
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterable

import mesh
from test_mesh import Case, client
from timing import PATIENCE, until

KIB = 1024
MIB = 1024 * KIB


def shown(events: Iterable[mesh.StreamEvent]) -> dict[str, bytes]:
    """Returns what a reader shows for each step in the end."""
    chunks: list[mesh.StreamEvent] = []
    for event in events:
        chunks = [*chunks, event] if event.type == "chunk" else [it for it in chunks if not event.withdraws(it)]
    return {step: b"".join(it.data for it in chunks if it.step == step) for step in {it.step for it in chunks}}


def events_of(task_id: str, after: int = 0) -> list[mesh.StreamEvent]:
    return list(client.stream(task_id, after=after, timeout=PATIENCE))


class Streams(Case):
    def test_each_chunk_arrives_while_its_step_works_and_a_reader_can_resume(self) -> None:
        words, read = ["größe\n\n", "null", " 😀"], threading.Semaphore(0)

        def speak(task: mesh.Task) -> None:
            for word in words:
                task.emit(word)
                assert read.acquire(timeout=PATIENCE)
            self.fail_once("speak")

        task_id, events = self.submit(), []
        self.assertRaisesRegex(TimeoutError, "after=0", next, client.stream(task_id, timeout=0))
        self.start(lambda task: task.step("speak", speak, task, retries=1, backoff=(0, 0)))
        for event in client.stream(task_id, timeout=PATIENCE / 2):
            events.append(event)
            if event.type == "chunk":
                read.release()
        self.assertEqual([*words, "reset", *words, "completed"], [it.text or it.status or it.type for it in events])
        self.assertEqual({"speak": "".join(words).encode()}, shown(events))
        self.assertEqual([" 😀", ""], [it.text for it in events_of(task_id, events[-3].number)])

    def test_a_reader_ends_with_the_last_try_of_each_step(self) -> None:
        def tries_of(seed: int, step: str) -> list[list[bytes]]:
            draw = random.Random(f"{seed} {step}")
            return [[draw.randbytes(draw.choice([1, 1, 9, 300, 64 * KIB])) for _ in range(draw.randint(1, 12))]
                    for _ in range(draw.randint(1, 3))]

        def speak(task: mesh.Task, step: str) -> None:
            chunks, *later = tries_of(task.payload, step)[self.calls[task.id, step]:]
            self.count((task.id, step))
            for chunk in chunks:
                task.emit(chunk)
            assert not later

        def handler(task: mesh.Task) -> None:
            task.emit("begin ")
            task.all(task.start(it, speak, task, it, retries=task.payload % 3, backoff=(0, 0)) for it in "abc")
            task.sleep(0)
            task.emit("end")

        self.start(handler)
        for seed, task_id in [(it, self.submit(it, retries=9)) for it in range(6)]:
            last_tries = {it: b"".join(tries_of(seed, it)[-1]) for it in "abc"}
            self.assertTrue(shown(events_of(task_id)) == {"": b"begin end", **last_tries}, f"seed {seed}")

    def test_a_late_reader_learns_of_the_gap(self) -> None:
        self.start(lambda task: [task.emit(f"{it:65536}") for it in range(70)])
        client.result(task_id := self.submit(), PATIENCE)
        gap, *chunks, _ = events_of(task_id)
        self.assertEqual(("gap", list(range(gap.number, 70))), (gap.type, [int(it.text) for it in chunks]))

    def test_a_step_that_emits_without_a_pause_holds_no_other_back(self) -> None:
        done = threading.Event()

        def chatter(task: mesh.Task) -> None:
            while not done.is_set():
                task.emit("a")

        def handler(task: mesh.Task) -> int:
            task.start("chatter", chatter, task)
            total = sum(task.step(it, int, it) for it in "123")
            task.step("done", done.set)
            return total

        self.assertEqual(6, self.outcome(handler))

    def test_coroutines_and_their_threads_emit_for_their_step_until_it_ends(self) -> None:
        contexts = []

        async def speak(task: mesh.Task) -> None:
            task.emit("a")
            await asyncio.to_thread(task.emit, "b")
            contexts.append(contextvars.copy_context())

        async def handler(task: mesh.AsyncTask) -> None:
            await task.step("speak", speak, task)
            self.assertRaisesRegex(RuntimeError, "has ended", contexts[0].run, task.emit, "late")
            await asyncio.to_thread(task.emit, "c")

        self.start(handler)
        self.assertEqual({"speak": b"ab", "": b"c"}, shown(events_of(self.submit())))


class Replies(Case):
    @staticmethod
    def add_up(task: mesh.Task) -> int:
        total: int = task.payload
        for _ in range(3):
            request = task.request("add")
            if request.value is None:
                return total
            total += request.value
            request.reply(total)
        task.continue_as_new(total)

    def test_each_request_counts_once_and_keeps_its_reply(self) -> None:
        task_id = self.submit(0)
        self.assertRaisesRegex(TimeoutError, "id='r1'", client.ask, task_id, "add", 1, id="r1", timeout=0)
        self.start(self.add_up)
        replies = [client.ask(task_id, "add", it, id=f"r{it}", timeout=PATIENCE) for it in (1, 2, 2, 3, 4, 3, 5)]
        self.assertEqual([1, 3, 3, 6, 10, 6, 15], replies)
        for _ in ("ends the task", "comes too late"):
            with self.assertRaises(mesh.NoReply) as caught:
                client.ask(task_id, "add", timeout=PATIENCE)
            self.assertEqual("completed", caught.exception.status)
        self.assertEqual(15, client.ask(task_id, "add", 5, id="r5"))

    def test_replies_in_another_order_reach_their_callers_while_the_handler_works(self) -> None:
        values, answered = [None, "7", {"a": "größe"}, b"\xff" * 256 * KIB], threading.Event()

        def handler(task: mesh.Task) -> bool:
            for request in reversed(task.all(task.next_request("echo") for _ in values)):
                request.reply(request.value)
            return answered.wait(PATIENCE)

        self.start(handler)
        task_id = self.submit()
        with ThreadPoolExecutor(len(values)) as pool:
            replies = pool.map(lambda it: client.ask(task_id, "echo", it, timeout=PATIENCE), values)
            self.assertTrue(values == list(replies))
        answered.set()
        self.assertTrue(client.result(task_id, PATIENCE))

    def test_a_signal_starts_its_task_unless_that_is_open(self) -> None:
        self.start(self.add_up)
        for start, fields in ((100, {}), (200, {}), (300, {"key": self.kind})):
            for at, value in enumerate((1, 1, 2, None)):
                task_id = client.signal_or_start(self.kind, "add", value, kind=self.kind, payload=start + at,
                                                 id=f"{start}-{value}", **fields)
            self.assertEqual(start + 3, client.result(task_id, PATIENCE))


class LargeValues(Case):
    def test_values_pass_through_every_place(self) -> None:
        def handler(task: mesh.Task) -> Any:
            if task.id.endswith(":echo"):
                return task.payload
            if task.payload is None:
                task.continue_as_new(task.signal("value"))
            return task.child("echo", self.kind, task.step("copy", self.count, task.id, task.payload)).get()

        self.start(handler)
        for value in ["a" * (256 * KIB - 2), "b" * (256 * KIB - 1), ["ö\n"] * 100_000, {"mesh.value": 64 * "0" + "-9"}]:
            client.signal(task_id := self.submit(), "value", value)
            self.assertTrue(client.result(task_id, PATIENCE) == value, f"{value!r:.20}")
            self.assertEqual(1, self.calls[task_id])

    def test_a_value_has_up_to_16_mib(self) -> None:
        value = random.Random(1).randbytes(16 * MIB)
        self.assertTrue(self.outcome(lambda task: task.raw_payload[::-1], value) == value[::-1])
        self.assertRaisesRegex(mesh.MeshError, "16777217 bytes", self.submit, value + b"!")

    def test_no_reader_sees_a_reference(self) -> None:
        value = "a" * 300_000
        before = self.submit(value.encode(), key=self.kind)
        self.assertTrue(client.get(before)["payload"] == value)
        self.assertTrue(client.request("GET", "/v1/tasks/" + before)["payload"] == value)
        after = self.submit(after=[before])
        self.start(lambda task: task.raw_payload or len(task.result_of(before)))
        self.assertEqual(len(value), client.result(after, PATIENCE))
        self.assertTrue(client.get(before)["result"] == value)

    def test_a_clean_up_reads_the_values_of_its_task(self) -> None:
        def handler(task: mesh.Task) -> Any:
            booked = task.step("book", lambda: "b" * 300_000)
            try:
                task.signal("never")
            except mesh.Cancelled:
                return len(booked + task.payload)

        self.start(handler)
        self.await_wait(task_id := self.submit("a" * 400_000))
        client.cancel(task_id)
        self.assertEqual(700_000, client.result(task_id + ":cleanup", PATIENCE))


class Tags(Case):
    def test_lists_find_given_inherited_and_added_tags_across_pages(self) -> None:
        def handler(task: mesh.Task) -> None:
            task.tag("phase", "new")
            task.child("a", "echo", tags={"own": 7}).get()
            task.tag("phase", "paid")
            task.publish(task.tags["shop"])

        def found(**tags: Any) -> list[str]:
            return [it["id"] for it in client.tasks(tags={"shop": shop, **tags}, limit=2)]

        shop = f"{self.kind} a=b&c+%20/ö"
        self.start(handler)
        orders = [self.submit(tags={"shop": shop}) for _ in range(3)]
        for order in orders:
            client.result(order, PATIENCE)
        self.assertCountEqual(orders, found(phase="paid"))
        self.assertCountEqual([it + ":a" for it in orders], found(phase="new", own=7))
        self.assertEqual((6, []), (len(found()), found(phase="lost")))
        self.assertEqual(3 * [shop], [it["state"] for it in client.tasks(kind=self.kind, with_state=True, limit=1)])


class Votes(Case):
    def test_a_vote_is_approved_or_rejected_or_expires(self) -> None:
        def handler(task: mesh.Task) -> Any:
            verdict = task.vote("refund", "Refund 420 €?", ["ada", "bob", "eve"], needed=2, within=task.payload)
            return [bool(verdict), verdict.status, verdict.votes]

        self.start(handler)
        unanswered = self.submit(1)
        for status, votes in {"approved": {"ada": True, "bob": False, "eve": True},
                              "rejected": {"ada": False, "bob": False}}.items():
            self.await_wait(task_id := self.submit(3600))
            until(lambda vote=task_id + ":refund": "state" in client.get(vote))
            decision = client.get(task_id + ":refund")["state"]["decision"]
            for voter, approves in votes.items():
                self.assertIn(decision, [it["id"] for it in client.decisions(voter=voter)])
                client.vote(decision, approves, voter=voter)
            self.assertEqual([status == "approved", status, votes], client.result(task_id, PATIENCE))
        self.assertEqual([False, "expired", {}], client.result(unanswered, PATIENCE))


class Mistakes(Case):
    def test_a_call_that_cannot_work_fails_its_task_at_once(self) -> None:
        pool = ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown)
        wrong: dict[str, mesh.Handler] = {
            "65537 bytes": lambda task: task.step("a", task.emit, bytes(64 * KIB + 1)),
            "its step is unknown": lambda task: task.step("a", pool.submit, task.emit, "a"),
            "262145 bytes": lambda task: task.request("a").reply(bytes(256 * KIB + 1)),
            "twice": lambda task: [it.reply() for it in 2 * [task.request("a")]],
            "inside a step": lambda task: task.step("a", task.request("a").reply),
            "16777217 bytes": lambda task: bytes(16 * MIB + 1),
            "1 to 200 characters": lambda task: task.tag("a", ""),
            "the name 'a b'": lambda task: task.tag("a b", "c"),
            "17 tags": lambda task: [task.tag(f"t{it}", it) for it in range(17)],
            "needs 2 of": lambda task: task.vote("a", "?", ["ada", "ada"], needed=2, within=1),
            "a list of names": lambda task: task.vote("a", "?", "ada", needed=1, within=1),
            "'soon' is no duration": lambda task: task.vote("a", "?", ["ada"], needed=1, within="soon"),
        }
        self.start(lambda task: wrong[task.payload](task))
        for at, reason in enumerate(wrong):
            refused = client.signal_or_start(f"{self.kind}-{at}", "a", kind=self.kind, payload=reason, retries=5)
            self.assert_fails(reason, refused)
            self.assertEqual(1, client.get(refused)["attempt"], reason)

    def test_a_time_out_that_is_no_duration_is_refused_with_the_remedy(self) -> None:
        self.assertRaisesRegex(TypeError, "'30' is no duration", client.ask, self.submit(), "a", timeout="30")


if __name__ == "__main__":
    unittest.main()
