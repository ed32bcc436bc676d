"""Tests the books of keys. Each story runs in the test kit, and at the peer that MESH_URL names."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import itertools
import logging
import os
import time
import unittest
import uuid
from datetime import date
from typing import Any, Callable, Iterator
from unittest import mock

import internals
import mesh
from test_async import Mesh
from timing import PATIENCE

try:
    from mesh.testing import WorkflowKit
except ImportError:  # the single file has no kit
    WorkflowKit = None

needs_peer = unittest.skipUnless(os.environ.get("MESH_URL"), "needs MESH_URL")


class OutOfStock(Exception):
    pass


@dataclasses.dataclass
class Stock:
    counted: date
    note: str = ""


def park(task: mesh.Task) -> None:
    task.publish("parked")
    task.signal("go")


def pay(task: mesh.Task) -> str:
    with task.uncancellable():
        park(task)
        task.set_key_state("paid")
    return "receipt"


@contextlib.contextmanager
def after_cancel(task: mesh.Task) -> Iterator[None]:
    with contextlib.suppress(mesh.Cancelled):
        task.sleep("1d")
    yield


def outcome(call: Callable[[], Any]) -> Any:
    try:
        return call()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


class Stories:
    """Is mixed into a TestCase that has a client, a worker, and a way to let time pass."""

    client: mesh.Client
    worker: mesh.Worker

    def begin(self) -> None:
        self.key = uuid.uuid4().hex
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)

    def handle(self, handler: Any, payload: Any = Any, result: Any = Any) -> mesh.Kind[Any, Any]:
        kind = mesh.Kind(uuid.uuid4().hex, payload, result, retries=0)
        self.worker.handle(kind)(handler)
        return kind

    def until(self, condition: Callable[[], Any]) -> Any:
        end = time.monotonic() + PATIENCE
        while not (found := condition()):
            self.assertLess(time.monotonic(), end)
            self.pass_time()
        return found

    def parked(self, task_id: str) -> None:
        self.until(lambda: self.client.state(task_id) == "parked")

    def state(self) -> Any:
        return self.client.key(self.key)["state"]

    def cleaned_up(self, handler: Callable[[mesh.Task], Any]) -> tuple[Any, str]:
        """Returns the state and the warnings after a cancel that has come while the handler was parked."""
        self.key = uuid.uuid4().hex
        task_id = self.client.submit(self.handle(lambda task, _: handler(task)), key=self.key)
        self.parked(task_id)
        self.client.cancel(task_id)
        self.client.signal(task_id, "go")
        self.client.result(task_id + ":cleanup", PATIENCE)
        return self.state(), "".join(self.client.get(task_id + ":cleanup").get("warnings", []))

    def test_the_state_of_a_clean_up_matches_its_effects(self) -> None:
        def sets_it_again(task: mesh.Task) -> None:
            pay(task)
            with after_cancel(task):
                task.set_key_state("undone")

        def compensates(task: mesh.Task) -> None:
            pay(task)
            with after_cancel(task), task.uncancellable():
                task.step("refund", int)

        def hopes(task: mesh.Task) -> None:
            with task.uncancellable():
                park(task)
            task.set_key_state("hoped")
            task.sleep("1d")

        self.assertEqual(("paid", ""), self.cleaned_up(pay))
        self.assertEqual(("paid", ""), self.cleaned_up(lambda task: [pay(task), task.sleep("1d")]))
        self.assertEqual(("paid", ""), self.cleaned_up(lambda task: [pay(task), task.set_key_state(1), task.sleep(9)]))
        self.assertEqual(("undone", ""), self.cleaned_up(sets_it_again))
        self.assertEqual((None, ""), self.cleaned_up(hopes))
        self.assertRegex(str(self.cleaned_up(compensates)), r"^\(None, .*set the state again after the cancel")

    def test_a_step_inside_uncancellable_outlasts_a_cancel_and_runs_once(self) -> None:
        def transfer(task: Any) -> None:
            paid.append(task.id)
            self.client.cancel(task.id)

        def plain(task: mesh.Task, receipt: Any) -> Any:
            def work() -> Any:
                transfer(task)
                if is_once:  # a refused report must not end the work
                    task.save_checkpoint(1)
                    task.emit("sent")
                    task.save_checkpoint(2)
                return receipt

            with task.uncancellable():
                got = task.step("pay", work, at_most_once=is_once)
                task.set_key_state("paid")
            return got

        async def awaiting(task: mesh.AsyncTask, receipt: Any) -> Any:
            async def work() -> Any:
                transfer(task)
                if is_once:
                    await task.save_checkpoint(1)
                    await task.emit("sent")
                    await asyncio.sleep(0.05)  # a cancel of the coroutine would come here
                return receipt

            with task.uncancellable():
                got = await task.step("pay", work, at_most_once=is_once)
                task.set_key_state("paid")
            return got

        for handler, is_once, receipt in itertools.product((plain, awaiting), (False, True), ("r", "r" * 600_000)):
            with self.subTest(handler=handler.__name__, is_once=is_once, size=len(receipt)):
                paid, self.key = [], uuid.uuid4().hex
                task_id = self.client.submit(self.handle(handler), receipt, key=self.key)
                self.until(lambda task_id=task_id: self.client.get(task_id)["status"] == "cancelled")
                self.assertTrue(receipt == self.client.result(task_id + ":cleanup", 20))
                self.assertEqual(([task_id], "paid"), (paid, self.state()))

    def test_an_unknown_outcome_blocks_the_key_and_uses_no_retry(self) -> None:
        def transfer(error: str) -> None:
            raise mesh.OutcomeUnknown(error) if error != "declined" else ValueError(error)

        def handler(task: mesh.Task, error: str) -> None:
            try:
                task.step("pay", transfer, error, at_most_once=True)
            except mesh.OutcomeUnknown as unknown:
                if error == "wrapped":
                    raise mesh.PermanentFailure("ask the bank") from unknown
                raise

        kind = self.handle(handler)
        for error in ("unknown", "wrapped", "declined"):
            task_id = self.client.submit(kind, error, key=self.key + error, retries=3)
            self.assertRaises(mesh.NotCompleted, self.client.result, task_id, PATIENCE)
            self.assertEqual((error != "declined", 1),
                             (self.client.key(self.key + error)["blocked"], self.client.get(task_id)["attempt"]))

    def test_an_async_handler_keeps_the_state_from_inside_uncancellable(self) -> None:
        async def handler(task: mesh.AsyncTask, _: Any) -> None:
            with task.uncancellable():
                task.publish("parked")
                await task.signal("go")
                task.set_key_state("paid")
            await task.sleep("1d")

        self.parked(task_id := self.client.submit(self.handle(handler), key=self.key))
        self.client.cancel(task_id)
        self.client.signal(task_id, "go")
        self.client.result(task_id + ":cleanup", PATIENCE)
        self.assertEqual("paid", self.state())

    def test_a_parent_gets_the_result_of_a_keyed_child_that_has_outrun_its_cancel(self) -> None:
        child = self.handle(lambda task, _: pay(task))
        parent = self.client.submit(self.handle(lambda task, _: outcome(task.child("c", child, key=self.key).get)))
        self.parked(head := self.until(lambda: self.client.key(self.key).get("head")))
        self.client.cancel(parent)
        self.until(lambda: self.client.key(self.key).get("head") == head + ":cleanup")
        self.client.signal(head, "go")
        self.assertEqual(("receipt", "paid"), (self.client.result(parent + ":cleanup", PATIENCE), self.state()))

    def test_a_parent_gets_the_result_of_a_plain_child_that_has_outrun_its_cancel(self) -> None:
        def send(task: mesh.Task, _: Any) -> str:
            with task.uncancellable():
                park(task)
            return "receipt"

        def handler(task: mesh.Task, _: Any) -> Any:
            started = task.child("c", child)
            task.publish("parked")
            return outcome(started.get)

        child = self.handle(send)
        self.parked(parent := self.client.submit(self.handle(handler)))
        self.parked(parent + ":c")
        self.client.cancel(parent)
        self.until(lambda: self.client.get(parent + ":c")["status"] == "cancelled")
        self.client.signal(parent + ":c", "go")
        self.assertEqual("receipt", self.client.result(parent + ":cleanup", PATIENCE))

    def test_a_refused_continuation_is_no_empty_result(self) -> None:
        def send(task: mesh.Task, continues: Any) -> bytes:
            with task.uncancellable():
                park(task)
                if continues:
                    task.continue_as_new(False)
            return b""

        def handler(task: mesh.Task, continues: Any) -> str:
            started = task.child("c", child, continues)
            task.publish("parked")
            try:
                started.get()
            except mesh.Cancelled:
                return "cancelled"
            return "done"

        child = self.handle(send)
        for continues, expected in ((False, "done"), (True, "cancelled")):
            self.parked(parent := self.client.submit(self.handle(handler), continues))
            self.parked(parent + ":c")
            self.client.cancel(parent)
            self.assertRaises(mesh.NotCompleted, self.client.result, parent + ":c", PATIENCE)
            self.client.signal(parent + ":c", "go")
            self.assertEqual(expected, self.client.result(parent + ":cleanup", PATIENCE))

    def test_a_failure_for_good_runs_only_uncancellable_steps_and_warns_of_their_state(self) -> None:
        effects: list[str] = []

        def refund() -> None:
            effects.append("refund")
            if len(effects) == 1:
                raise OSError("busy")

        def plain(task: mesh.Task, _: Any) -> None:
            task.start("ship", effects.append, "ship")
            with task.uncancellable():
                task.start("refund", refund, retries=1)
                task.set_key_state("refunded")
            raise mesh.PermanentFailure("sold out")

        async def awaiting(task: mesh.AsyncTask, _: Any) -> None:
            with task.uncancellable():
                task.start("refund", refund, retries=1)
                task.set_key_state("refunded")
            raise mesh.PermanentFailure("sold out")

        for handler in (plain, awaiting):
            effects.clear()
            task_id = self.client.submit(self.handle(handler), key=self.key)
            self.assertRaisesRegex(mesh.NotCompleted, "sold out", self.client.result, task_id, PATIENCE)
            self.assertEqual(["refund", "refund"], effects)
            self.assertRegex(str(self.client.get(task_id)["warnings"]), "is not stored.* exact")

    def test_a_child_with_the_key_of_its_parent_runs_after_it_unless_it_is_awaited(self) -> None:
        child = self.handle(lambda task, _: task.set_key_state(task.key_state() + ", child"))

        def handler(task: mesh.Task, how: list[bool]) -> Any:
            task.set_key_state("parent")
            started = task.child("next", child, key=self.key, detached=how[0])
            return outcome(started.get) if how[1] else None

        parent = self.handle(handler)
        for detached in (False, True):
            self.assertRegex(self.client.run(parent, [detached, True], key=self.key), "ancestors holds .* deadlock")
            self.client.run(parent, [detached, False], key=self.key)
            self.until(lambda: self.state() == "parent, child")

    def test_of_two_tasks_that_wait_for_the_keys_of_each_other_one_child_fails(self) -> None:
        child, a, b = self.handle(lambda task, _: "done"), self.key + "-a", self.key + "-b"
        parent = self.handle(lambda task, key: park(task) or outcome(task.child("c", child, key=key).get))
        both = [self.client.submit(parent, b, key=a), self.client.submit(parent, a, key=b)]
        for it in both:
            self.parked(it)
        for it in both:
            self.client.signal(it, "go")
        self.assertRegex(self.client.result(both[0], PATIENCE), "wait for each other, which is a deadlock")
        self.assertEqual("done", self.client.result(both[1], PATIENCE))

    def test_a_bound_for_the_wait_for_a_key_holds_only_while_the_parent_is_open(self) -> None:
        holder = self.client.submit(self.handle(lambda task, _: park(task)), key=self.key)
        child = self.handle(lambda task, _: task.set_key_state("ran"))

        def handler(task: mesh.Task, waits: bool) -> Any:
            started = task.child("late", child, key=self.key, key_wait=0.3)
            return outcome(started.get) if waits else None

        self.client.run(parent := self.handle(handler), False, key=self.key + "-parent")
        self.assertRegex(self.client.run(parent, True, key=self.key + "-parent"), "has waited 300 ms for the key")
        self.client.signal(holder, "go")
        self.until(lambda: self.state() == "ran")

    def awaiting_winner(self, sync: mesh.Kind[Any, Any], **fields: Any) -> mesh.Kind[Any, Any]:
        def handler(task: mesh.Task, payload: Any) -> Any:
            try:
                return task.child("sync", sync, payload, key=self.key, **fields).get()
            except mesh.NotCompleted as error:
                task.sleep(0.001)  # a later run gets the stored failure
                task.publish("parked")
                winner = error.superseded_by
                return str(outcome(lambda: task.winner(sync, winner)))
        return self.handle(handler)

    def won(self, work: Callable[[mesh.Task], Any], key: str | None = None) -> str:
        sync = self.handle(lambda task, _: park(task) or work(task), Any, Stock)
        winner = self.client.submit(sync, key=self.key, singleton=True)
        self.parked(parent := self.client.submit(self.awaiting_winner(sync, singleton=True), key=key))
        self.client.signal(winner, "go")
        return str(self.client.result(parent, PATIENCE))

    def test_the_parent_of_a_singleton_gets_the_typed_result_or_the_exception_of_the_winner(self) -> None:
        def fail(_: mesh.Task) -> None:
            raise OutOfStock("no books")

        for stock in (Stock(date(2020, 1, 2)), Stock(date(2020, 1, 2), "x" * 300_000)):
            self.assertEqual(str(stock), self.won(lambda _, it=stock: it))
        self.assertEqual("OutOfStock: no books", self.won(fail))

    def test_a_wait_for_a_winner_that_needs_the_key_of_the_parent_ends_as_a_deadlock(self) -> None:
        child, own = self.handle(lambda task, _: None), self.key + "-parent"
        self.assertIn("deadlock", self.won(lambda task: task.child("back", child, key=own).get(), own))

    def test_an_async_parent_follows_a_debounce_to_the_task_that_runs_or_is_cancelled(self) -> None:
        sync, later = self.handle(lambda task, version: version), dict(key=self.key, debounce=True, not_before="1h")

        async def handler(task: mesh.AsyncTask, _: Any) -> Any:
            try:
                return await task.child("sync", sync, 1, **later)
            except mesh.NotCompleted as error:
                task.publish("parked")
                return await task.winner(sync, error.superseded_by)

        for is_cancelled in (False, True):
            first, parent = self.client.submit(sync, 0, **later), self.client.submit(self.handle(handler))
            self.until(lambda it=first: self.client.get(it).get("supersededBy"))
            with self.assertRaises(mesh.NotCompleted) as caught:
                self.client.result(first, PATIENCE)
            self.assertTrue(caught.exception.superseded_by)
            self.client.submit(sync, 2, **later)
            self.parked(parent)
            last = [self.client.submit(sync, it, **later) for it in (3, 4)][-1]
            if is_cancelled:
                self.client.cancel(last)
                self.assertRaisesRegex(mesh.NotCompleted, f"'{last}' has ended as cancelled", self.client.result,
                                       parent, 30)
            else:
                self.client.submit(sync, 5, key=self.key, debounce=True)
                self.assertEqual(5, self.client.result(parent, PATIENCE))

    def test_the_wait_for_an_unknown_winner_fails(self) -> None:
        parent = self.handle(lambda task, task_id: outcome(lambda: task.winner("sync", task_id)))
        self.assertRegex(self.client.run(parent, "no~such"), "NotCompleted.*the winner cannot be read.*no~such")
        self.assertRaisesRegex(mesh.NotCompleted, "'' is no id", self.client.run, parent, "")


@unittest.skipUnless(WorkflowKit, "needs the package")
class InKit(Stories, unittest.TestCase):
    REPLAYS = False

    def setUp(self) -> None:
        self.begin()
        self.kit = WorkflowKit(replay_every_step=self.REPLAYS)
        self.client, self.worker = self.kit.client, self.kit.worker

    def pass_time(self) -> None:
        self.kit.run_for(0.01)

    def test_a_long_queue_fails_no_child(self) -> None:
        slow = self.handle(lambda task, _: task.sleep("1h") or "done")
        self.client.submit(slow, key="busy")
        parent = self.handle(lambda task, _: task.child("c", slow, key="busy").get())
        self.assertEqual("done", self.client.run(parent, key="own"))


class InKitWithReplays(InKit):
    REPLAYS = True


@needs_peer
class AtPeer(Stories, unittest.TestCase):
    def setUp(self) -> None:
        self.begin()
        self.client = mesh.Client()
        self.addCleanup(self.client.close)

    def handle(self, handler: Any, payload: Any = Any, result: Any = Any) -> mesh.Kind[Any, Any]:
        self.worker = mesh.Worker(self.client, lease_process=False)
        kind = super().handle(handler, payload, result)
        self.addCleanup(self.worker.start().stop)
        return kind

    def pass_time(self) -> None:
        time.sleep(0.02)

    def test_a_client_lists_keys_by_name_and_by_size_and_deletes_a_state_of_the_listed_version(self) -> None:
        def listed(**order: Any) -> dict[str, Any]:
            return {it["key"][-1]: it for it in self.client.keys(prefix=self.key, limit=2, **order)}

        fill = self.handle(lambda task, size: task.set_key_state("x" * size))
        for name, size in {"a": 10, "b": 30, "c": 20}.items():
            self.client.run(fill, size, key=self.key + name)
        version = listed()["b"]["stateVersion"]
        self.assertRaises(mesh.MeshError, self.client.delete_key_state, self.key + "b", version + 1)
        self.assertEqual(["abc", "bca"], ["".join(listed()), "".join(listed(largest_first=True))])
        self.client.delete_key_state(self.key + "b", version)
        self.assertEqual("ac", "".join(listed()))

    def gathered(self, calls: Callable[[mesh.AsyncClient], list[Any]], before: Any = None) -> list[Any]:
        """Returns the outcomes of calls that do not wait for each other. `before` sees each try of a request."""
        async def run() -> list[Any]:
            async with mesh.AsyncClient() as client:
                async def send(call: Any) -> Any:
                    await before(call)
                    return await mesh.AsyncClient._try(client, call)
                with mock.patch.object(client, "_try", send) if before else contextlib.nullcontext():
                    return await asyncio.gather(*calls(client), return_exceptions=True)
        return asyncio.run(run())

    def test_tasks_of_one_key_keep_the_order_of_their_calls(self) -> None:
        ran: list[int] = []
        save = self.handle(lambda task, payload: ran.append(payload[0]))

        def call(client: mesh.AsyncClient, n: int) -> Any:
            payload = [n, "x" * (1 if n % 5 else 600_000)]
            if n % 4 == 3:
                return client.signal_or_start(f"s{n}", "go", kind=save, payload=payload, key=self.key)
            return (client.run if n % 4 == 1 else client.submit)(save, payload, key=self.key)

        outcomes = self.gathered(lambda client: [call(client, n) for n in range(12)])
        self.assertEqual([], [it for it in outcomes if isinstance(it, Exception)])
        self.until(lambda: len(ran) == 12)
        self.assertEqual(list(range(12)), ran)

    def test_small_tasks_share_requests_and_wait_for_a_repeated_one_and_other_keys_do_not_wait(self) -> None:
        ran: list[Any] = []
        posts: list[str] = []
        save, payloads = self.handle(lambda task, it: ran.append(it)), ["x" * 600_000, *range(50)]

        async def before(call: Any) -> None:
            if "/values" not in call.path:
                posts.append(call.path)
            elif not ran:
                raise mesh.MeshError("no answer")

        self.gathered(lambda client: [*(client.submit(save, it, key=self.key) for it in payloads),
                                      client.submit(save, "other", key=self.key + "-other")], before)
        self.until(lambda: len(ran) == 52)
        self.assertEqual((["other", *payloads], 3), (ran, len(posts)))

    def test_a_refused_or_cancelled_call_leaves_the_others_alone_but_none_overtakes_a_repetition(self) -> None:
        async def before(call: Any) -> None:
            if "/values" in call.path:
                await asyncio.sleep(0)
                raise mesh.MeshError("full", 429, "no-room")

        async def cancelled(client: mesh.AsyncClient) -> Any:
            asyncio.get_running_loop().call_soon(asyncio.current_task().cancel)
            return await client.submit("echo", key=self.key)

        def submit(client: mesh.AsyncClient, payload: Any = None, **fields: Any) -> Any:
            return client.submit("echo", payload, key=self.key, **fields)

        outcomes = self.gathered(lambda it: [cancelled(it), submit(it), submit(it, retries=1000), cancelled(it),
                                             submit(it), submit(it, "x" * 600_000), submit(it)], before)
        self.assertEqual(["CancelledError", "str", "MeshError", "CancelledError", "str", "MeshError", "MeshError"],
                         [type(it).__name__ for it in outcomes])
        self.assertRegex(f"{outcomes[2]}|{outcomes[-1]}", r"1000.*\|the task was not sent")
        self.assertEqual({}, internals._submissions)


class BelowLevel3(unittest.TestCase):
    def test_a_clean_up_sends_its_latest_state_and_does_not_say_that_it_counts(self) -> None:
        def handler(task: mesh.Task) -> None:
            with after_cancel(task):
                task.set_key_state(1)

        for kind, expected in ((None, ["note:key"]), (mesh.Kind("k"), ["note:key", "note:counts"])):
            peer = Mesh(**{"key:": "", "cancel:": "t"})
            peer.kind = kind
            names = [it["name"] for it in peer.finish(handler)["steps"]]
            self.assertEqual(expected, [it for it in names if it in ("note:key", "note:counts")])

    def test_a_wait_for_a_winner_fails(self) -> None:
        self.assertIn("all peers need release 0.5", Mesh().finish(lambda task: task.winner("sync", "k~1"))["error"])


if __name__ == "__main__":
    unittest.main()
