"""Tests the library against a running peer, which MESH_URL names."""

import asyncio
import contextlib
import logging
import os
import socket
import subprocess
import sys
import threading
import time
import unittest
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from decimal import Decimal
from pathlib import Path

import internals
import mesh
from timing import PATIENCE, scaled, until

EXAMPLES = Path(__file__).parents[2] / "examples"
if not (URL := os.environ.get("MESH_URL")):
    raise unittest.SkipTest("MESH_URL names no peer")
client = mesh.Client(URL)
logging.getLogger("mesh").setLevel(logging.ERROR)


class Declined(Exception):
    def __init__(self, code, *, amount):
        super().__init__(f"declined with {code}")
        self.code = code
        self.amount = amount


def fail(error):
    raise error


class Case(unittest.TestCase):
    def setUp(self):
        self.kind = f"python-{uuid.uuid4().hex[:12]}"
        self.calls = Counter()

    def start(self, handler, own_client=client, **options):
        options.setdefault("lease_process", "lease" in options)  # its start costs more than most tests
        worker = mesh.Worker(own_client, **{"concurrency": 2, "name": uuid.uuid4().hex, **options})
        worker.handle(self.kind)(handler)
        self.addCleanup(worker.start().stop)
        return worker

    def submit(self, payload=None, **fields):
        return client.submit(self.kind, payload, backoff={"first": "1ms", "longest": "1ms"}, **fields)

    def outcome(self, handler, payload=None, **fields):
        self.start(handler)
        return client.result(self.submit(payload, **fields), PATIENCE)

    def count(self, name, result=None):
        self.calls[name] += 1
        return result

    def fail_once(self, name):
        self.count(name)
        return fail(OSError("not yet")) if self.calls[name] == 1 else name

    def await_wait(self, task_id):
        until(lambda: (it := client.get(task_id))["status"] == "queued" and it["attempt"] > 0)

    def assert_fails(self, reason, task_id):
        with self.assertRaisesRegex(mesh.NotCompleted, reason):
            client.result(task_id, PATIENCE)


class Steps(Case):
    def test_a_result_that_cannot_be_stored_is_no_failure_to_compensate(self):
        def handler(task):
            try:
                task.step("charge", object)
            except Exception:
                task.step("release", self.count, "release")

        self.start(handler)
        self.assert_fails("step 'charge' has run, but its result is not JSON", self.submit())
        self.assertEqual({}, self.calls)

    def test_values_keep_their_types(self):
        self.start(lambda task: task.payload)
        for value in [None, "7", 7, "", "größe", {"a": [1.5, True]}, b"\xff\x00"]:
            self.assertEqual(value, client.result(self.submit(value), PATIENCE))

    def test_a_finished_step_does_not_run_again_and_looks_the_same_in_every_run(self):
        def handler(task):
            self.count(repr(task.step("a", self.count, "a", (1, 2))))
            task.sleep(0.01)
            return task.step("b", self.fail_once, "b")

        self.assertEqual("b", self.outcome(handler, retries=1))
        self.assertEqual({"a": 1, "b": 2, "[1, 2]": 3}, self.calls)

    def test_a_handler_may_be_async(self):
        async def handler(task):
            await asyncio.sleep(0)
            first = await task.step("count", self.count, "count", 1)
            await task.sleep(0.01)
            return first + await task.step("later", asyncio.sleep, 0, 2)
        self.assertEqual(3, self.outcome(handler))
        self.assertEqual(1, self.calls["count"])

    def test_names_of_dots_go_in_the_query(self):
        self.assertEqual("/v1/tasks/*/signals/*?id=1&segment=..&segment=.",
                         internals._safe_form("/v1/tasks/../signals/.?id=1"))
        task_id = self.submit()
        client.signal(task_id, "..", "dots")
        self.start(lambda task: task.signal(".."))
        self.assertEqual("dots", client.result(task_id, PATIENCE))

    def test_a_step_waits_for_its_future_or_coroutine(self) -> None:
        async def flaky() -> object:
            return await asyncio.to_thread(self.fail_once, "flaky")

        async def in_a_loop(task: mesh.Task) -> object:
            return task.step("c", asyncio.sleep, 0, "slept")

        def handler(task: mesh.Task) -> object:
            with ThreadPoolExecutor() as pool:
                return [task.step("a", pool.submit, abs, -1), task.step("b", flaky, retries=1, backoff=(0, 0)),
                        asyncio.run(in_a_loop(task))]

        self.assertEqual([1, "flaky", "slept"], self.outcome(handler))

    def test_a_result_is_stored_while_the_handler_computes(self) -> None:
        def handler(task: mesh.Task) -> None:
            for name in "ab":
                task.step(name, int)
                path = f"/v1/tasks/{task.id}/steps?token={task.token}&from=0"
                until(lambda n=name, p=path: any(it["name"] == n for it in client.request("GET", p)["steps"]))

        self.outcome(handler, retries=0)

    def test_a_step_has_retries_of_its_own(self):
        def handler(task):
            task.step("flaky", self.fail_once, "flaky", retries=1, backoff=(0, 0))
            task.step("down", lambda: fail(self.count("down", OSError("🔌"))), retries=2, backoff=(0, 0))

        self.start(handler)
        self.assert_fails("OSError: 🔌", self.submit(retries=0))
        self.assertEqual({"flaky": 2, "down": 3}, self.calls)

    def test_a_permanent_failure_is_not_retried(self):
        self.start(lambda it: it.step("a", lambda: fail(self.count("a", mesh.PermanentFailure("no"))), retries=3))
        self.assert_fails("failed: no$", self.submit(retries=3))
        self.assertEqual({"a": 1}, self.calls)

    def test_every_run_catches_the_same_failure(self):
        def handler(task):
            try:
                task.step("charge", lambda: fail(self.count("charge", Declined(51, amount=Decimal("1.50")))))
            except Declined as error:
                self.count((str(error), error.code, error.amount))
            try:
                task.step("read", open, "/no/such/file")
            except FileNotFoundError as error:
                self.count((error.errno, error.filename))
            task.sleep(0.01)

        self.outcome(handler)
        self.assertEqual({"charge": 1, ("declined with 51", 51, Decimal("1.50")): 2, (2, "/no/such/file"): 2},
                         self.calls)

    def test_a_failure_of_nearly_256_kib_is_stored(self):
        text = 'ü"' * 62_000

        def handler(task):
            try:
                task.step("charge", lambda: fail(self.count("charge", Declined(51, amount=text))))
            except Declined as error:
                self.count(error.amount == text)
            task.sleep(0.01)

        self.outcome(handler)
        self.assertEqual({"charge": 1, True: 2}, self.calls)

    def test_a_compensation_is_retried_and_then_the_caught_failure_ends_the_task(self):
        def handler(task):
            try:
                task.step("charge", lambda: fail(self.count("charge", KeyError("card"))))
            except KeyError:
                task.step("release", self.fail_once, "release")
                raise

        self.start(handler)
        order = self.submit(retries=9)
        self.assert_fails("KeyError: 'card'", order)
        self.assertEqual({"charge": 1, "release": 2}, self.calls)
        self.assertEqual(2, client.get(order)["attempt"])

    def test_a_history_may_be_larger_than_a_page(self):
        def handler(task):
            parts = [task.step(f"s{i}", self.count, "part", "ü" * 100_000) for i in range(3)]
            task.sleep(0)
            return len("".join(parts))

        self.assertEqual(300_000, self.outcome(handler))
        self.assertEqual({"part": 3}, self.calls)

    def test_what_cannot_work_fails_at_once(self):
        raised = []

        def on_own_thread(task):
            with ThreadPoolExecutor(1) as pool:
                raised.append(type(pool.submit(task.sleep, 1).exception()))

        wrong = {
            "twice": lambda task: [task.step("a", int), task.step("a", int)],
            "inside a step": lambda task: task.step("a", task.step, "b", int),
            "another thread": on_own_thread,
            "out of order": lambda task: task.step("a", task.refuse, "out of order"),
            "not 1 to 100 letters": lambda task: task.step("a:b", int),
            "is not JSON": lambda task: task.step("a", object),
            "more than 16777216": lambda task: task.step("a", lambda: "a" * 2 ** 24),
            "name it in 'after'": lambda task: task.result_of("unknown"),
            "start that child first": lambda task: task.child_id("a"),
            "no field 'retrys'": lambda task: task.child("a", "echo", retrys=1).get(),
            "no field 'prio'": lambda task: [task.child("a", "echo", prio=1), task.step("b", int)],
            "may need its slot": lambda task: client.result(task.id),
        }
        self.start(lambda task: wrong[task.payload](task))
        for reason in wrong:
            refused = self.submit(reason, retries=5)
            self.assert_fails(reason, refused)
            self.assertEqual(1, client.get(refused)["attempt"])
        self.assertEqual([internals._Left], raised)


class Waits(Case):
    def test_steps_and_children_run_in_parallel(self):
        barrier = threading.Barrier(3, timeout=PATIENCE)

        def handler(task):
            children = [task.child(f"c{i}", "echo", i) for i in range(200)]
            steps = task.all(task.start(f"s{i}", barrier.wait) for i in range(3))
            return [sorted(steps), sum(task.all(children))]

        self.assertEqual([[0, 1, 2], 19_900], self.outcome(handler))

    def test_a_parallel_failure_outlasts_a_wait_but_not_the_attempt(self):
        def handler(task):
            return task.all([task.start("a", self.fail_once, "a"), task.timer("t", 0.2)])

        self.start(handler)
        order = self.submit(retries=0)
        self.assert_fails("not yet", order)
        self.assertEqual({"a": 1}, self.calls)
        client.retry(order)
        self.assertEqual(["a", None], client.result(order, PATIENCE))

    def test_the_first_stays_the_first(self):
        release = threading.Event()
        self.addCleanup(release.set)

        def handler(task):
            slow, timer = task.start("slow", release.wait, PATIENCE), task.timer("late", 0.05)
            is_late = task.first("race", [slow, timer]) is timer
            release.set()
            slow.get()
            task.sleep(0)
            return is_late

        self.assertTrue(self.outcome(handler))

    def test_a_failed_child_is_caught_in_every_run(self):
        def handler(task):
            if task.payload == "child":
                raise self.count("child", mesh.PermanentFailure("sold out"))
            try:
                return task.child("stock", self.kind, "child").get()
            except mesh.NotCompleted as error:
                task.sleep(0.01)
                return str(error)

        self.assertIn("sold out", self.outcome(handler))
        self.assertEqual({"child": 1}, self.calls)

    def test_gets_results_that_do_not_fit_into_the_history(self):
        def handler(task):
            if task.payload == "page":
                return "x" * 250_000
            return sum(len(it) for it in task.all([task.child(f"page{it}", self.kind, "page") for it in range(19)]))

        self.assertEqual(19 * 250_000, self.outcome(handler))

    def test_knows_the_id_of_a_child_whose_usual_id_is_taken(self) -> None:
        def handler(task: mesh.Task) -> object:
            child = task.child("c", "echo", "own")
            self.count(task.child_id("c"))
            child.get()
            task.sleep(0.01)
            return task.child_id("c")

        client.submit("echo", "foreign", id=self.kind + ":c")
        child_id = self.outcome(handler, id=self.kind)
        self.assertEqual(("own", [child_id]), (client.result(child_id, PATIENCE), list(self.calls)))

    def test_signals_time_out_and_queue(self):
        def handler(task):
            try:
                return task.signal("item", timeout=0.01)
            except TimeoutError:
                task.publish({"waiting": True})
                return [task.signal("item"), task.signal("item", timeout=PATIENCE)]

        self.start(handler)
        cart = self.submit()
        until(lambda: client.get(cart).get("state") == {"waiting": True})
        for item in ["a", "a", "b"]:
            client.signal(cart, "item", item, id=item)
        self.assertEqual(["a", "b"], client.result(cart, PATIENCE))

    def test_continues_as_new_with_the_signals_that_are_left(self):
        def handler(task):
            total = task.payload + task.signal("add")
            return total if total > 5 else task.continue_as_new(total)

        counter = self.submit(0)
        for number in [1, 2, 3]:
            client.signal(counter, "add", number, id=str(number))
        self.start(handler)
        self.assertEqual(6, client.result(counter, PATIENCE))

    def test_gets_the_results_of_predecessors(self):
        done, dropped = client.submit("echo", [1]), client.submit(self.kind + "-nobody")
        client.cancel(dropped)

        def handler(task):
            self.assertRaises(mesh.NotCompleted, task.result_of, dropped)
            return task.result_of(done)

        self.assertEqual([1], self.outcome(handler, afterAny=[done, dropped]))

    def test_a_cancel_reaches_the_handler_and_its_attached_children(self):
        def handler(task):
            task.step("reserve", self.count, "reserve")
            task.child("kept", self.kind + "-nobody", detached=True)
            try:
                task.child("dropped", self.kind + "-nobody").get()
            finally:
                task.sleep(0.01)
                task.step("release", self.count, task.id)

        self.start(handler)
        order = self.submit()
        self.await_wait(order)
        client.cancel(order)
        client.result(order + ":cleanup", PATIENCE)
        self.assertEqual({"reserve": 1, order: 1}, self.calls)
        self.assert_fails("cancelled", order + ":dropped")
        self.assertEqual("queued", client.get(order + ":kept")["status"])

    def test_only_the_clean_up_runs_after_a_sticky_cancel(self) -> None:
        def handler(task: mesh.Task) -> None:
            try:
                with contextlib.suppress(Exception):
                    task.signal("coupon")
                task.step("charge", self.count, "charge")
            except mesh.Cancelled:
                with task.uncancellable():
                    task.step("release", self.count, "release")

        for of_worker, of_handler, step in [(True, None, "release"), (False, True, "release"), (True, False, "charge")]:
            self.setUp()
            worker = mesh.Worker(client, concurrency=1, sticky_cancel=of_worker)
            worker.handle(self.kind, sticky_cancel=of_handler)(handler)
            with worker:
                self.await_wait(order := self.submit())
                client.cancel(order)
                client.result(order + ":cleanup", PATIENCE)
            self.assertEqual({step: 1}, self.calls)

    def test_a_clean_up_begins_when_the_last_step_has_returned(self) -> None:
        release = threading.Event()

        def handler(task: mesh.Task) -> None:
            try:
                task.all([task.start("charge", lambda: [self.count("charge"), release.wait(PATIENCE)]),
                          task.start("watch", until, lambda: task.is_lost and self.count("lost", True))])
            except mesh.Cancelled:
                with task.uncancellable():
                    task.step("refund", self.count, ("refund", release.is_set()))

        self.start(handler, lease=scaled(1), sticky_cancel=True)
        self.addCleanup(release.set)
        order = self.submit()
        until(lambda: self.calls["charge"])
        client.cancel(order)
        until(lambda: self.calls["lost"])
        self.assertRaises(TimeoutError, client.result, order + ":cleanup", 0.3)
        release.set()
        client.result(order + ":cleanup", 15)  # without word from the worker, the mesh waits for 30 s
        self.assertEqual(1, self.calls["refund", True])

    def test_a_cancel_waits_for_an_uncancellable_block(self):
        def handler(task):
            with task.uncancellable():
                task.step("first", self.count, "first")
                task.sleep(0.3)
                task.step("second", self.count, "second")
            task.signal("never")

        self.start(handler)
        order = self.submit()
        self.await_wait(order)
        client.cancel(order)
        client.result(order + ":cleanup", PATIENCE)
        self.assertEqual({"first": 1, "second": 1}, self.calls)


class Versions(Case):
    def old(self, task):
        task.step("pay", self.count, "pay")
        return task.signal("go")

    def asleep_under_old_code(self):
        worker = self.start(self.old)
        order = self.submit(retries=0)
        self.await_wait(order)
        worker.stop()
        client.signal(order, "go", "shipped")
        return order

    def test_changed_code_leaves_the_task_to_code_that_fits(self):
        order = self.asleep_under_old_code()
        self.start(lambda task: [task.step("check", self.count, "check"), self.old(task)])
        until(lambda: "asks for 'check', but has left out 'pay'" in str(client.get(order)))
        self.start(self.old)
        self.assertEqual("shipped", client.result(order, PATIENCE))
        self.assertEqual({"pay": 1}, self.calls)

    def test_code_that_no_longer_takes_a_signal_does_not_fit(self):
        worker = self.start(lambda task: [task.signal("limit"), self.old(task)])
        order = self.submit()
        client.signal(order, "limit", 1)
        until(lambda: "signal 'go'" in client.get(order).get("why", ""))
        worker.stop()
        client.signal(order, "go", "shipped")
        self.start(self.old)
        until(lambda: "has left out 'taken:signal:limit'" in str(client.get(order)))
        client.cancel(order)

    def test_version_tells_old_tasks_from_new_ones(self):
        order = self.asleep_under_old_code()
        self.start(lambda task: "new" if task.version("check") else self.old(task))
        self.assertEqual("shipped", client.result(order, PATIENCE))
        self.assertEqual("new", client.result(self.submit(), PATIENCE))


class Workers(Case):
    def python(self, *arguments):
        process = subprocess.Popen([sys.executable, "-B", *arguments], stdout=subprocess.PIPE, text=True,
                                   env={**os.environ, "PYTHONPATH": internals.FOLDER})
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_the_example_ships_one_order_and_undoes_the_other(self):
        example = self.python(str(EXAMPLES / "order.py"), URL)
        self.assertEqual(
            ["reserving the book", "shipping the book", "paid 1200 cents", "reserving the piano",
             "refunding any payment", "releasing the piano", "not shipped: 900000 cents are too much"],
            example.communicate(timeout=PATIENCE)[0].splitlines())

    def in_second_step(self, seconds):
        process = self.python("-c", f"""if True:
            import mesh, time
            worker = mesh.Worker(lease={scaled(2)}, concurrency=2)
            slow = lambda: print("slow", flush=True) or time.sleep({seconds})
            worker.handle("{self.kind}")(lambda it: [it.step("a", str, "first"), it.step("b", slow)])
            worker.run()""")
        order = self.submit(retries=0)
        self.assertEqual("slow\n", process.stdout.readline())
        return process, order

    def test_another_worker_goes_on_after_a_kill(self):
        process, order = self.in_second_step(PATIENCE)
        process.kill()
        self.start(lambda it: [it.step("a", str, "again"), it.step("b", str, "second")])
        self.assertEqual(["first", "second"], client.result(order, PATIENCE))

    def test_keeps_its_lease_and_finishes_its_task_after_sigterm(self):
        process, order = self.in_second_step(scaled(3))
        process.terminate()
        self.assertEqual(0, process.wait(12 + scaled(3)))  # sooner than its idle claim would end
        self.assertEqual(("completed", 1), (client.get(order)["status"], client.get(order)["attempt"]))

    def test_a_stop_gives_back_what_outlasts_the_grace(self) -> None:
        release = threading.Event()
        self.addCleanup(release.set)
        worker = self.start(lambda it: it.step("a", lambda: [self.count("a"), release.wait(PATIENCE)]),
                            grace=0, lease=600)
        order = self.submit(retries=0)
        until(lambda: self.calls["a"])
        worker.stop()
        self.start(lambda it: it.step("a", str, "second"))
        self.assertEqual("second", client.result(order, PATIENCE))

    def test_steps_alone_keep_a_lease(self):
        order = self.submit()
        claim = {"worker": "raw", "kinds": [self.kind], "lease": f"{scaled(1500):.0f}ms", "wait": "10s"}
        token = client.request("POST", "/v1/work", claim)[0]["token"]
        store = {"token": token, "steps": [{"name": "a"}]}
        end = time.monotonic() + scaled(3)
        until(lambda: client.request("POST", f"/v1/tasks/{order}/steps", store) == {} and time.monotonic() > end)

    def test_a_handler_that_hangs_gives_up_its_slot(self):
        release = threading.Event()
        self.start(lambda task: release.wait(PATIENCE) if task.attempt == 1 else "second", concurrency=1,
                   lease=scaled(1))
        self.addCleanup(release.set)
        self.assertEqual("second", client.result(self.submit(timeout=scaled(0.5), retries=9), PATIENCE / 2))

    def test_moves_on_to_the_next_address_and_repeats_requests_whose_answers_are_lost(self):
        test = self

        class Lossy(mesh.Client):
            async def _exchange(self, index, target, call):
                answer = await super()._exchange(index, target, call)
                if target.endswith(("/steps", "/reports")) and test.count("stores", True) and test.calls["stores"] % 2:
                    raise ConnectionResetError()
                return answer

        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            lossy = Lossy([f"http://127.0.0.1:{closed.getsockname()[1]}", URL + "/"])
            self.addCleanup(lossy.close)
            worker = self.start(lambda task: [task.step(it, self.count, it, it) for it in "ab"], lossy)
            self.assertEqual(["a", "b"], lossy.result(self.submit(), PATIENCE))
            worker.stop()
        self.assertGreaterEqual(self.calls.pop("stores"), 2)
        self.assertEqual({"a": 1, "b": 1}, self.calls)

    def test_says_when_it_can_claim_tasks_again(self):
        is_back = threading.Event()

        class CutOff(mesh.Client):
            async def _exchange(self, index, target, call):
                if not is_back.is_set():
                    raise ConnectionResetError()
                return await super()._exchange(index, target, call)

        cut_off = CutOff(URL)
        self.addCleanup(cut_off.close)
        with self.assertLogs("mesh", "WARNING") as logs:
            worker = self.start(lambda task: 1, cut_off, concurrency=1)
            until(lambda: "cannot claim tasks" in str(logs.output))
            is_back.set()
            for _ in range(3):
                client.result(self.submit(), PATIENCE)
            worker.stop()
        self.assertEqual(1, logs.output.count("WARNING:mesh:can claim tasks again"), logs.output)

    def test_outlasts_a_brief_refusal_and_starts_again_after_a_stop(self):
        test = self

        class Gateway(mesh.Client):
            async def _exchange(self, index, target, call):
                if target == "/v1/work" and test.calls["runs"] and test.calls["refusals"] < 3:
                    return test.count("refusals", internals._Answer(403, {}, None))
                return await super()._exchange(index, target, call)

        gateway = Gateway(URL)
        self.addCleanup(gateway.close)
        worker = self.start(lambda task: self.count("runs", 1), gateway, concurrency=1)
        for _ in range(2):
            self.assertEqual(1, client.result(self.submit(), PATIENCE))
        self.assertEqual(3, self.calls["refusals"])
        worker.stop()
        with worker:
            self.assertEqual(1, client.result(self.submit(), PATIENCE))

    def test_steps_that_wait_for_tasks_of_their_worker_lend_its_slot(self):
        def below(depth):
            return client.result(self.submit(depth - 1), PATIENCE) if depth else 1

        self.start(lambda task: sum(task.all(task.start(it, below, task.payload) for it in "ab")), concurrency=1)
        self.assertEqual(8, client.result(self.submit(2), PATIENCE))

    def test_a_worker_that_the_mesh_refuses_ends_with_the_reason(self):
        worker = mesh.Worker(client, name="no name", concurrency=1)
        worker.handle(self.kind)(print)
        self.assertRaisesRegex(mesh.MeshError, "no name", worker.run)

    def test_a_wait_for_a_result_ends_in_time(self):
        self.assertRaisesRegex(TimeoutError, "still queued", client.result, self.submit(), 0.01)


class Keys(Case):
    def setUp(self):
        super().setUp()
        self.key = uuid.uuid4().hex

    def state(self):
        return client.key(self.key)["state"]

    @staticmethod
    def append(task):
        task.set_key_state([*task.key_state([]), task.payload])
        return task.key_state()

    def test_the_id_begins_with_the_key(self):
        for given in ["a", f"{self.key}~a"]:
            self.assertEqual(f"{self.key}~a", self.submit(id=given, key=self.key))
        answer = client.request("POST", "/v1/tasks", {"id": "b", "kind": self.kind, "serialKey": self.key}, patience=0)
        self.assertEqual(f"{self.key}~b", answer["id"])
        self.assertEqual({"key": self.key, "state": None, "head": f"{self.key}~a", "blocked": False, "waiting": 1,
                          "next": [f"{self.key}~b"]}, client.key(self.key))
        self.assertRegex(self.submit(key=(number := uuid.uuid4().int)), f"^{number}~")

    def test_tasks_keep_their_order_through_a_retry_and_a_wait(self):
        def handler(task):
            seen = self.append(task)
            if task.payload == 1:
                task.sleep(0.05)
                task.step("deliver", self.fail_once, "deliver")
            return seen

        ids = [self.submit(it, key=self.key, retries=1) for it in (1, 2, 3)]
        self.start(handler)
        self.assertEqual([[1], [1, 2], [1, 2, 3]], [client.result(it, PATIENCE) for it in ids])
        self.assertEqual(2, self.calls["deliver"])

    def test_the_state_commits_only_with_the_result(self):
        def handler(task):
            self.append(task)
            if task.signal("end") == "fail":
                raise mesh.PermanentFailure("declined")

        self.start(handler)
        failed, cancelled, completed = (self.submit(it, key=self.key) for it in "abc")
        self.await_wait(failed)
        client.signal(failed, "end", "fail")
        self.await_wait(cancelled)
        client.cancel(cancelled)
        self.await_wait(completed)
        self.assertIsNone(self.state())
        client.signal(completed, "end")
        client.result(completed, PATIENCE)
        self.assertEqual(["c"], self.state())

    def test_the_state_commits_when_the_task_continues_as_new(self):
        def handler(task):
            seen = self.append(task)
            return seen if task.payload == 2 else task.continue_as_new(2)

        self.assertEqual([1, 2], self.outcome(handler, 1, key=self.key))

    def test_the_state_keeps_its_type_and_none_removes_it(self):
        self.start(lambda task: task.set_key_state(task.payload))
        for value in ["7", 0, "", b"\xff\x00", None]:
            client.result(self.submit(value, key=self.key), PATIENCE)
            self.assertEqual(value, self.state())

    def test_the_state_of_an_idle_key_expires(self):
        self.outcome(self.append, key=self.key, key_ttl=0.1)
        until(lambda: self.state() is None)

    def test_the_largest_state_goes_with_the_largest_result(self):
        def handler(task):
            task.set_key_state(task.raw_payload)
            return task.raw_payload

        self.start(handler)
        for byte in [b"a", b"\xff", b"\x01"]:  # in JSON, the last one takes 6 bytes
            value = byte * 256 * 1024
            result = client.result(self.submit(value, key=self.key), PATIENCE)
            self.assertTrue(result == self.state() == internals._decode(value), byte)

    def test_a_wrong_use_of_the_state_fails_the_task(self):
        uses = {"has no key": lambda task: task.key_state(),
                "submit the task with one": lambda task: task.set_key_state(1),
                "inside a step": lambda task: task.step("a", task.set_key_state, 1),
                "more than 262144": lambda task: task.set_key_state(bytes(256 * 1024 + 1)),
                "is not JSON": lambda task: task.set_key_state(object())}
        self.start(lambda task: uses[task.payload](task))
        for number, reason in enumerate(uses):
            self.assert_fails(reason, self.submit(reason, key=self.key if number > 1 else None))
        self.assertIsNone(self.state())

    def test_a_failed_head_blocks_its_key_until_it_is_skipped(self):
        self.start(lambda task: self.append(task) if task.payload else fail(OSError("down")))
        head, behind = (self.submit(it, key=self.key, retries=0) for it in (0, 1))
        self.assert_fails("down", head)
        key = client.key(self.key)
        self.assertEqual((True, head, [behind]), (key["blocked"], key["head"], key["next"]))
        self.assertRaises(mesh.MeshError, client.skip, behind)
        client.skip(head)
        self.assertEqual([1], client.result(behind, PATIENCE))

    def test_a_debounced_task_replaces_the_one_that_has_not_started(self):
        old, new = (self.submit(it, key=self.key, debounce=True) for it in "ab")
        self.assertEqual((new, old), (client.get(old)["supersededBy"], client.get(new)["replaces"]))
        self.start(self.append)
        self.assertEqual(["b"], client.result(new, PATIENCE))
        self.assert_fails(f"cancelled: task '{new}' runs in its place", old)

    def test_a_singleton_is_dropped_while_another_is_open(self):
        first, second = (self.submit(it, key=self.key, singleton=True) for it in "ab")
        self.assertEqual(first, client.get(second)["supersededBy"])
        self.start(self.append)
        client.result(first, PATIENCE)
        self.assertEqual(["a", "c"], client.result(self.submit("c", key=self.key, singleton=True), PATIENCE))

    def test_a_mode_needs_a_key_and_excludes_the_other(self):
        self.assertRaisesRegex(mesh.MeshError, "need a key", self.submit, debounce=True)
        self.assertRaisesRegex(ValueError, "choose one", self.submit, key=self.key, debounce=True, singleton=True)

    def test_a_child_waits_for_its_key_and_inherits_the_tenant(self):
        def handler(task):
            if task.key:
                return [self.append(task), task.tenant]
            return task.all(task.child(it, self.kind, it, key=self.key, key_wait=timedelta(minutes=1)) for it in "ab")

        self.assertEqual([[["a"], "acme"], [["a", "b"], "acme"]], self.outcome(handler, tenant="acme"))

    def test_a_handler_catches_the_failure_of_a_predecessor_with_a_key(self):
        def handler(task):
            try:
                return task.result_of(task.payload)
            except mesh.NotCompleted:
                return "caught"

        client.cancel(before := self.submit(key=self.key))
        self.assertEqual("caught", self.outcome(handler, before, afterAny=[before]))

    def test_a_task_has_its_tenant_and_its_limits(self):
        limits = [{"key": self.key, "max": 2}, {"key": self.kind, "max": 5}]
        task = client.get(self.submit(tenant="acme", weight=3, limits=limits))
        self.assertEqual(("acme", 3, limits), (task["fairTenant"], task["fairWeight"], task["limits"]))

    def test_the_runs_of_a_schedule_have_its_key(self):
        self.start(lambda task: [self.append(task), task.tenant])
        client.schedule(self.kind, "every 1h", self.kind, "a", key=self.key, tenant="acme")
        self.addCleanup(client.request, "DELETE", f"/v1/schedules/{self.kind}")
        run = client.request("POST", f"/v1/schedules/{self.kind}/run")["task"]
        self.assertEqual([["a"], "acme"], client.result(run, PATIENCE))


class OwnWorkflow(Case):
    def test_a_step_may_ask_its_own_workflow_unless_it_blocks_the_handler(self):
        def handler(task):
            asking = (task.start if task.payload else task.step)("ask", client.ask, task.id, "size", "abc")
            request = task.request("size")
            request.reply(len(request.value))
            return asking.get()

        self.assertEqual(3, self.outcome(handler, True))
        self.assertRaisesRegex(mesh.NotCompleted, "a handler blocks", client.result, self.submit(False), PATIENCE)


if __name__ == "__main__":
    unittest.main()
