"""Tests both clients against the peer in MESH_URL, also through proxies that lose answers. SEED replays a run."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import datetime
import inspect
import os
import random
import threading
import time
import unittest
import uuid
from dataclasses import dataclass
from typing import Any, AsyncIterator

import mesh
from lossy_proxy import LossyProxy
from timing import PATIENCE, scaled

URL = os.environ.get("MESH_URL", "").split(",")[0]
SEED = int(os.environ.get("SEED", random.randrange(10 ** 9)))
KEYS = ["a", "a/b", "a//b/", "..", ".", "*", "a b+c&d=e?#%2F", "ä€😀", "a\n\nb;\\", "k" * 1024]
VALUES = [0, "", "1", "two\n\nlines\u2028", None, b"\xff\x00", {"a": [1.5, 2 ** 70]}, {"warning": "x"}, "x" * 70_000]


@dataclass
class Point:
    x: int
    y: int = 0


async def done(call: Any) -> Any:
    """Lets one test serve both clients, like the next three functions."""
    return await call if inspect.isawaitable(call) else call


async def listed(items: Any) -> list[Any]:
    return [it async for it in items] if inspect.isasyncgen(items) else list(items)


async def following(items: Any) -> Any:
    return await items.__anext__() if inspect.isasyncgen(items) else next(items)


@contextlib.asynccontextmanager
async def locked(client: Any, name: str, **options: Any) -> AsyncIterator[mesh.Lock]:
    async with contextlib.AsyncExitStack() as stack:
        enter = stack.enter_context if isinstance(client, mesh.Client) else stack.enter_async_context
        yield await done(enter(client.lock(name, **options)))


async def until(condition: Any) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "the condition has not come true"
        await asyncio.sleep(0.02)


@unittest.skipUnless(URL, "needs a peer in MESH_URL")
class Plain(unittest.IsolatedAsyncioTestCase):
    client_class: Any = mesh.Client

    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.name = "c" + uuid.uuid4().hex
        self.direct = mesh.Client(URL)
        self.addCleanup(self.direct.close)
        self.client = self.connect(URL)

    def connect(self, *urls: str, **options: Any) -> Any:
        client = self.client_class(urls, **options)
        self.addCleanup(client._close_all_idle)
        return client

    def proxy(self, loss: float = 0, seed: int = SEED) -> LossyProxy:
        proxy = LossyProxy(URL, seed, loss)
        self.addCleanup(proxy.close)
        return proxy

    def waiters(self) -> list[Any]:
        return self.direct.request("GET", "/v1/locks/" + self.name)["waiting"]

    async def test_memory_and_its_watch_follow_a_dict_while_answers_are_lost(self) -> None:
        draw, proxies = random.Random(SEED), [self.proxy(0.2), self.proxy(0.2, SEED + 1)]
        memory = self.connect(*[it.url for it in proxies]).memory(self.name)
        model: dict[str, Any] = {f"old/{it}": it for it in range(128)}  # more than a page
        self.direct.memory(self.name).commit(put=model)
        watch = self.connect(self.proxy(0.2).url, self.proxy(0.01).url).memory(self.name).watch(timeout=PATIENCE)
        with self.subTest(seed=SEED):
            first = [await following(watch) for _ in range(129)]
            self.assertEqual([*sorted(model.items()), ("", None)], [(it.key, it.value) for it in first])
            revision = first[-1].revision
            for _ in range(40):
                expected = await self.write(draw, memory, model)
                seen = {}
                for _ in expected:
                    change = await following(watch)
                    self.assertGreater(change.revision, revision)
                    revision, seen[change.key] = change.revision, (change.type, change.value)
                self.assertEqual(expected, seen)
                if draw.random() < 0.2:
                    watch = memory.watch(since=revision, timeout=PATIENCE)
            for prefix in ("", "a", "old/1"):
                self.assertEqual(sorted(it for it in model.items() if it[0].startswith(prefix)),
                                 [(it.key, it.value) for it in await listed(memory.entries(prefix))])
            self.assertTrue(any(it.cuts for it in proxies))

    async def write(self, draw: random.Random, memory: Any, model: dict[str, Any]) -> dict[str, Any]:
        """Makes a random write in the memory and in the model. Returns the changes that a watch must report."""
        (key, other), value, is_current = draw.sample(KEYS, 2), draw.choice(VALUES), draw.random() < 0.7
        entry = await done(memory.get(key))
        self.assertEqual(model.get(key, "absent"), entry.value if entry else "absent")
        version = (entry.version if entry else 0) + (not is_current)
        call, succeeds, puts, deleted = draw.choice([
            (lambda: memory.put(key, value), True, {key: value}, None),
            (lambda: memory.put(key, value, if_version=version), is_current, {key: value}, None),
            (lambda: memory.add("sum", 3), True, {"sum": model.get("sum", 0) + 3}, None),
            (lambda: memory.update("sum", lambda it: -it, default=0), True, {"sum": -model.get("sum", 0)}, None),
            (lambda: memory.delete(key), True, {}, key),
            (lambda: memory.commit(put={key: value}, delete=[other], if_versions={key: version}),
             is_current, {key: value}, other)])
        try:
            await done(call())
            self.assertTrue(succeeds)
        except mesh.VersionMismatch:
            self.assertFalse(succeeds)
        except mesh.OutcomeUnknown:
            pass  # the proxy loses only answers, so the peer has had the write
        changes = {name: ("put", it) for name, it in puts.items() if succeeds}
        model.update(puts if succeeds else {})
        if succeeds and deleted in model:
            del model[deleted]
            changes[deleted] = ("delete", None)
        return changes

    async def test_tasks_and_signals_count_once_and_lists_page_while_answers_are_lost(self) -> None:
        draw, client = random.Random(SEED), self.connect(self.proxy(0.3).url, self.proxy(0.1).url)
        self.addCleanup(self.direct.request, "DELETE", "/v1/groups/" + self.name)
        model = collections.defaultdict(list)
        for colour in draw.choices(["red", "a=b &ü"], k=20):
            task = await done(client.start(self.name, tags={"colour": colour}, group=self.name))
            model[colour].append(task.id)
        for colour, ids in model.items():
            found = await listed(client.tasks(kind=self.name, tags={"colour": colour}, limit=3))
            self.assertCountEqual(ids, [it["id"] for it in found], f"seed {SEED}")
        for number in range(15):
            await done(task.signal(mesh.Signal("count", int), number))
        entries = self.direct.request("GET", f"/v1/tasks/{task.id}/history")["entries"]
        self.assertEqual([*range(15)], [it["value"] for it in entries if it["name"].startswith("signal:")], SEED)

    async def test_a_handle_has_the_types_of_its_kind(self) -> None:
        def handler(task: mesh.Task) -> Any:
            task.publish(task.payload)
            task.set_key_state({"x": 5})
            task.step("say", task.emit, "hello")
            request = task.request("move")
            request.reply({"x": request.value})
            return task.signal("end")

        worker = mesh.Worker(self.direct, concurrency=1, lease_process=False)
        worker.handle(self.name)(handler)
        with worker:
            task = await done(self.client.start(mesh.Kind(self.name, Point, Point), Point(1, 2), key=self.name))
            self.assertEqual(Point(7), await done(task.ask(mesh.Signal("move", int, reply=Point), 7, timeout=PATIENCE)))
            self.assertEqual(Point(1, 2), await done(task.state(Point)))
            await done(task.signal(mesh.Signal("end", Point), Point(3)))
            self.assertEqual(Point(3), await done(task.result(PATIENCE)))
        self.assertEqual(["hello", ""], [it.text for it in await listed(task.stream())])
        self.assertEqual(Point(5), (await done(self.client.key(self.name, Point)))["state"])

    async def test_errors_say_why_a_task_waits_and_which_file_is_missing(self) -> None:
        later = self.direct.submit("echo", notBefore="1h")
        with self.assertRaisesRegex(TimeoutError, r"is still queued \(it starts at"):
            await done(self.client.result(later, 0.1))
        with self.assertRaisesRegex(FileNotFoundError, "no file 'missing.pem'"):
            self.connect("https://127.0.0.1", ca="missing.pem")

    async def test_schedules_large_values_and_warnings(self) -> None:
        client, name, large = self.client, self.name, "ä" * 400_000
        with self.assertLogs("mesh", "WARNING") as logs:
            echo = await done(client.start("echo", large, colour="red"))
        self.assertIn("colour", logs.output[0])
        self.assertTrue(large == await done(echo.result(PATIENCE)))
        await done(client.schedule(name, "@yearly", mesh.Kind("echo"), Point(1)))
        await done(client.pause_schedule(name))
        self.assertEqual([True], [it["paused"] for it in await listed(client.schedules()) if it["name"] == name])
        await done(client.resume_schedule(name))
        self.assertFalse((await done(client.get_schedule(name)))["paused"])
        run = await done(client.run_schedule(name))
        self.assertEqual(Point(1), await done(client.result(run, PATIENCE, type=Point)))
        self.assertEqual([True, False], [await done(client.remove_schedule(name)) for _ in range(2)])

    async def test_a_paused_schedule_is_filled_in(self) -> None:
        client, name = self.client, self.name
        await done(client.schedule(name, "@yearly", "echo", 7, overlap="skip", paused=True))
        self.assertTrue((await done(client.get_schedule(name)))["paused"])
        start = datetime.datetime(2020, 1, 1, tzinfo=datetime.timezone.utc)
        tasks = await done(client.backfill_schedule(name, start, "2021-06-01T00:00:00Z", allow_overlap=True))
        self.assertEqual([f"{name}:{year}-01-01T00:00:00Z" for year in (2020, 2021)], tasks)
        self.assertEqual(7, await done(client.result(tasks[0], PATIENCE)))
        await done(client.remove_schedule(name))

    async def test_a_watch_restarts_times_out_and_gives_up(self) -> None:
        (dead := self.proxy()).close()
        memory = self.connect(dead.url, URL).memory(self.name, Point)
        await done(memory.put("a", Point(1), ttl=60))  # moves on, because nothing was sent
        watch = memory.watch(since=10 ** 17, timeout=PATIENCE)
        events = [await following(watch) for _ in range(3)]
        self.assertEqual([("restart", None), ("put", Point(1)), ("ready", None)], [(i.type, i.value) for i in events])
        self.assertEqual(events[1].expires.isoformat(), (await done(memory.get("a"))).expires.isoformat())
        with self.assertRaisesRegex(TimeoutError, f"since={events[2].revision}"):
            await following(memory.watch(since=events[2].revision, timeout=scaled(0.1)))
        with self.assertRaisesRegex(mesh.MeshError, "keeps failing"):
            await following(self.connect(dead.url, patience=0.1).memory().watch())

    async def test_locks_exclude_share_and_fence(self) -> None:
        client = self.connect(self.proxy(0.3).url, URL)
        async with locked(client, self.name + "/x") as first:
            with self.assertRaises(TimeoutError):
                async with locked(client, self.name + "/x", timeout=0, shared=True):
                    pass
        self.assertFalse(first.is_held)
        for share in ({"shared": True}, {"permits": 2}):
            async with locked(client, self.name + "/x", timeout=0, **share) as one:
                async with locked(client, self.name + "/x", timeout=0, **share) as two:
                    self.assertTrue(first.token < one.token < two.token)

    async def test_a_lock_is_renewed_and_says_when_it_is_lost(self) -> None:
        proxy, lost = self.proxy(), threading.Event()
        async with locked(self.client, self.name + "-kept", lease=scaled(2)) as kept:
            with self.assertRaises(mesh.LockLost), self.assertLogs("mesh", "WARNING"):
                async with locked(self.connect(proxy.url), self.name, lease=scaled(2), on_lost=lost.set) as cut_off:
                    proxy.is_frozen = True
                    async with locked(self.client, self.name, timeout=PATIENCE):
                        self.assertEqual((False, True), (cut_off.is_held, kept.is_held))
                    await until(lost.is_set)
                    proxy.is_frozen = False


class Async(Plain):
    client_class = mesh.AsyncClient

    async def test_hundreds_of_waits_need_no_threads_and_can_be_cancelled(self) -> None:
        task = await self.client.start(self.name, tenant=self.name)
        self.assertIn(self.name, [it["tenant"] for it in await self.client.tenants()])
        threads, sockets, path = threading.active_count(), set(), f"/v1/tasks/{task.id}?wait=60s"
        waits = [asyncio.ensure_future(self.client.request("GET", path, waiting=sockets)) for _ in range(200)]
        await until(lambda: len(sockets) == 200)
        self.assertLessEqual(threading.active_count(), threads)
        used = list(sockets)
        for wait in waits[:50]:
            wait.cancel()
        await until(lambda: sum(it.fileno() < 0 for it in used) == 50)
        await task.cancel()
        self.assertEqual(150 * ["cancelled"], [it["status"] for it in await asyncio.gather(*waits[50:])])
        self.assertTrue(all(it.cancelled() for it in waits[:50]))

    async def test_a_cancel_at_any_moment_leaves_the_client_usable(self) -> None:
        memory = self.client.memory(self.name)
        await memory.commit(put={"a": 1, "b": 2})
        for turns in range(30):
            await self.client.close()
            call = asyncio.ensure_future(memory.get("a"))
            for _ in range(turns):
                await asyncio.sleep(0)
            was_open = call.cancel()
            self.assertEqual(2, (await memory.get("b")).value)
            self.assertEqual(was_open, call.cancelled())

    async def test_a_cancelled_waiter_leaves_the_line(self) -> None:
        async with self.client.lock(self.name):
            waiter = asyncio.ensure_future(self.client.lock(self.name).__aenter__())
            await until(self.waiters)
            waiter.cancel()
            await asyncio.wait([waiter])
            self.assertEqual([], self.waiters())

    async def test_concurrent_updates_all_count(self) -> None:
        memory = self.client.memory(self.name, Point)
        await asyncio.gather(*[memory.update("p", lambda it: Point(it.x + 1), default=Point(0)) for _ in range(8)])
        self.assertEqual(Point(8), (await memory.get("p")).value)

    async def test_an_update_keeps_the_fields_that_its_type_does_not_know(self) -> None:
        plain = self.client.memory(self.name)
        await plain.put("p", {"x": 1, "new": [1]})
        await self.client.memory(self.name, Point).update("p", lambda it: Point(it.x + 1), default=Point(0))
        self.assertEqual(b'{"x":2,"y":0,"new":[1]}', (await plain.get("p")).data)
        await plain.put("all", [{"x": 1, "new": "a"}, {"x": 2, "new": "b"}])
        await self.client.memory(self.name, list[Point]).update("all", lambda it: [Point(3), it[1]], default=[])
        self.assertEqual([{"x": 3, "y": 0}, {"x": 2, "y": 0, "new": "b"}], (await plain.get("all")).value)

    async def test_a_silent_peer_is_left_and_a_client_serves_several_loops(self) -> None:
        proxy = self.proxy()
        proxy.is_frozen, client = True, self.connect(proxy.url, URL)
        health = client.request("GET", "/v1/health", timeout=scaled(0.2))
        self.assertIn("version", await asyncio.to_thread(asyncio.run, health))
        self.assertIn("keys", await client.blocked_keys())


if __name__ == "__main__":
    unittest.main()
