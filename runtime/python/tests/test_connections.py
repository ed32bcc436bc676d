"""Tests how both clients read untidy answers, and which writes they repeat, against a mock of a peer."""

from __future__ import annotations

import asyncio
import contextlib
import socketserver
import threading
import unittest
import uuid
from typing import Any

import mesh
from test_client import URL, done, following, listed
from timing import PATIENCE

CHUNKED = b"HTTP/1.1 200 OK\r\ntransfer-ENCODING: chunked\r\n\r\n"


def answer(status: int, body: bytes) -> bytes:
    return b"HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body)


def events(*parts: str) -> bytes:
    return answer(200, "".join("event: %s\ndata: {%s}\n\n" % tuple(it.split(" ", 1)) for it in parts).encode())


def marked(whole: bytes) -> bytes:
    return whole.replace(b"\r\n", b"\r\nMesh-Stale: true\r\n", 1)


PAID = answer(200, b'{"id":"a","kind":"pay","status":"completed","result":"7"}')
OLD_FAILURE = marked(answer(200, b'{"id":"a","kind":"pay","status":"failed"}'))
OLD_OPEN = marked(answer(200, b'{"id":"a","kind":"pay","status":"queued"}'))


class Plain(unittest.IsolatedAsyncioTestCase):
    client_class: Any = mesh.Client

    def client_for(self, *answers: bytes) -> Any:
        """Returns a client that gets these answers in small pieces, each on a connection of its own."""
        script, lines = list(answers), []

        class Scripted(socketserver.StreamRequestHandler):
            disable_nagle_algorithm = True

            def handle(self) -> None:
                lines.append(self.request.recv(1 << 16).partition(b" HTTP")[0].decode())
                data = script.pop(0)
                with contextlib.suppress(OSError):
                    for at in range(0, len(data), 3):
                        self.wfile.write(data[at:at + 3])

        asyncio.get_running_loop().set_debug(False)
        server = socketserver.TCPServer(("127.0.0.1", 0), Scripted)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        client, self.lines = self.client_class(f"http://127.0.0.1:{server.server_address[1]}", patience=10), lines
        self.addCleanup(client._close_all_idle)
        return client

    async def test_reads_chunks_and_bodies_without_a_length(self) -> None:
        for whole in (CHUNKED + b"1;a=b\r\n1\r\nA\r\n2        \n\r\n0\r\nA: b\r\n\r\n", b"HTTP/1.0 200 OK\r\n\r\n12"):
            self.assertEqual(12, await done(self.client_for(whole).request("GET", "/")))

    async def test_a_broken_answer_is_none(self) -> None:
        for broken in (b"", b"SSH-2.0\r\n\r\n", answer(200, b"34")[:-1], CHUNKED + b"1\r\n3\r\n", CHUNKED + b"-1\r\n",
                       b"HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n3"):
            self.assertEqual(12, await done(self.client_for(broken, answer(200, b"12")).request("GET", "/")), broken)

    async def test_a_write_is_repeated_only_if_it_has_had_no_effect(self) -> None:
        added = answer(200, b'{"value":1}')
        for unknown in (b"", answer(502, b"<html>"), answer(503, b'{"outcomeKnown":false}')):
            with self.assertRaises(mesh.OutcomeUnknown):
                await done(self.client_for(unknown, added).memory().add("a"))
        for refusal in (answer(429, b"{}"), answer(503, b'{"outcomeKnown":true}'), answer(405, b"{}")):
            self.assertEqual(1, await done(self.client_for(refusal, added).memory("n").add("a/b")))
        self.assertEqual(["POST /v1/memory/n/*?add=1&segment=a%2Fb&method=PUT", "PUT /v1/memory/n/a%2Fb?add=1"],
                         self.lines)  # a peer of 0.3 gets the plain form

    async def test_a_watch_drops_a_broken_listing_and_a_change_that_was_listed(self) -> None:
        watch = self.client_for(
            events('put "key":"gone","version":1'),
            events('put "key":"a","version":4', 'ready "revision":3', 'error "error":"unavailable","message":"bye"'),
            events('put "key":"a","version":4,"revision":4', 'delete "key":"a","revision":5'),
            answer(401, b'{"message":"revoked"}')).memory().watch()
        seen = [await following(watch) for _ in range(3)]
        self.assertEqual([("put", "a"), ("ready", ""), ("delete", "a")], [(it.type, it.key) for it in seen])
        with self.assertRaisesRegex(mesh.MeshError, "revoked"):
            await following(watch)
        self.assertEqual(["", "", "3", "5"], [it.partition("since=")[2] for it in self.lines])

    def client_of_both(self, first: Any, second: Any) -> Any:
        return self.client_class([it._peers[0].geturl() for it in (first, second)], patience=0)

    async def test_a_watch_tries_the_peers_in_turn_while_they_are_cut_off(self) -> None:
        stale = answer(200, b": stale\n\n")
        ready = answer(200, b'event: ready\ndata: {"revision":3}\n\n: stale\n\n')
        watch = self.client_of_both(
            self.client_for(ready, stale),
            self.client_for(stale, events('put "key":"a","version":4,"revision":4')),
        ).memory().watch()
        with self.assertLogs("mesh", "WARNING") as log:
            self.assertEqual(["ready", "put"], [(await following(watch)).type for _ in range(2)])
        self.assertEqual(1, len(log.output))
        self.assertEqual(["3", "3"], [it.partition("since=")[2] for it in self.lines])

    async def test_a_read_finds_the_fresh_answer_and_stays_with_its_peer(self) -> None:
        for old in (OLD_FAILURE, marked(answer(410, b'{"error":"gone"}'))):
            client = self.client_of_both(self.client_for(old), self.client_for(PAID, PAID))
            with self.assertLogs("mesh", "WARNING"):
                self.assertEqual(7, await done(client.result("a")))
            self.assertEqual("completed", (await done(client.get("a")))["status"])

    async def test_a_fresh_refusal_beats_a_stale_answer(self) -> None:
        client = self.client_of_both(self.client_for(OLD_FAILURE), self.client_for(answer(410, b'{"error":"gone"}')))
        with self.assertLogs("mesh", "WARNING"), self.assertRaisesRegex(mesh.MeshError, "410"):
            await done(client.get("a"))

    async def test_a_stale_answer_is_the_last_resort(self) -> None:
        for no_more in (OLD_OPEN, b"", answer(503, b"{}"), answer(404, b"<html>")):
            client = self.client_of_both(self.client_for(OLD_FAILURE), self.client_for(no_more))
            with self.assertLogs("mesh", "WARNING"):
                self.assertEqual("failed", (await done(client.get("a")))["status"])
            self.assertEqual(1, len(self.lines))

    async def test_a_read_that_asks_for_a_stale_answer_stays(self) -> None:
        client = self.client_of_both(self.client_for(marked(answer(200, b'{"entries":[]}'))), self.client_for())
        self.assertEqual([], await listed(client.memory().entries(stale=True)))
        self.assertEqual([], self.lines)

    @unittest.skipUnless(URL, "needs a peer in MESH_URL")
    async def test_a_step_gets_a_fresh_answer_or_an_error(self) -> None:
        mixed = self.client_of_both(self.client_for(OLD_FAILURE), self.client_for(PAID))
        cut_off = self.client_of_both(self.client_for(*[OLD_FAILURE] * 2), self.client_for(*[OLD_OPEN] * 2))
        healing = self.client_of_both(self.client_for(PAID, OLD_OPEN, PAID), self.client_for(OLD_OPEN))

        async def read() -> list[Any]:
            with self.assertRaises(mesh.MeshError) as refusal:
                await done(cut_off.get("a"))
            return [(await done(mixed.get("a")))["status"], refusal.exception.code, await done(healing.result("a"))]

        async def handler(task: Any, payload: None) -> Any:
            return await task.step("read", read)

        client, kind = mesh.Client(URL), "c" + uuid.uuid4().hex
        self.addCleanup(client.close)
        worker = mesh.Worker(client, lease_process=False)
        worker.handle(kind)(handler)
        with self.assertLogs("mesh", "WARNING"), worker:
            seen = await asyncio.to_thread(client.run, kind, wait=PATIENCE, retries=0)
        self.assertEqual(["completed", "read-only", 7], seen)

    async def test_bad_input_is_not_sent(self) -> None:
        client = self.client_for()
        for call in (lambda: client.request("GET", "/a b"), lambda: client.memory().get(""),
                     lambda: client.memory().put("a", 1, if_version="1"), lambda: self.client_class(token="a\nb"),
                     lambda: client.lock("a", shared=True, permits=2)):
            with self.assertRaises(ValueError):
                await done(call())


class Async(Plain):
    client_class = mesh.AsyncClient


if __name__ == "__main__":
    unittest.main()
