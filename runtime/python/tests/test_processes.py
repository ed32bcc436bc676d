"""Tests connections, forks and the lease process against a mock of a peer."""

import contextlib
import hashlib
import http.server
import json
import os
import queue
import select
import shutil
import signal
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable
from typing import Any, NamedTuple
from unittest import mock

import internals
import mesh
from timing import PATIENCE, scaled, until

LEASE = scaled(0.4)


def answer(body: Any, status: int = 200) -> bytes:
    text = json.dumps(body).encode()
    return b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(text), text)


class Request(NamedTuple):
    path: str
    port: int
    authorization: str
    body: Any


class Peer(http.server.ThreadingHTTPServer):
    """Shows any task, hands out the tasks in `ready`, and notes the requests."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Routes)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests: list[Request] = []
        self.scripted: list[Callable[[Routes], object]] = []  # answers the next requests
        self.ready: queue.Queue[str] = queue.Queue()
        self.lost: set[str] = set()
        self.claimants: set[str] = set()

    def count(self, path: str) -> int:
        return sum(it.path == path for it in self.requests)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignores the clients that the tests kill."""


class Routes(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Peer

    def do_GET(self) -> None:
        peer, task_id = self.server, self.path.partition("?")[0].split("/")[-1]
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        peer.requests.append(Request(self.path, self.client_address[1], self.headers["Authorization"], body))
        if peer.scripted:
            peer.scripted.pop(0)(self)
        elif self.path == "/v1/work":
            peer.claimants.add(body["worker"])
            tasks = []
            with contextlib.suppress(queue.Empty):
                tasks = [{"id": peer.ready.get(timeout=0.1), "kind": "k", "token": 1, "attempt": 1}]
            self.wfile.write(answer(tasks))
        elif self.command == "POST" and self.path.split("/")[-2] in peer.lost:
            self.wfile.write(answer({}, 409))
        else:
            self.wfile.write(answer({"id": body.get("id", task_id), "status": "completed", "result": task_id}))

    do_POST = do_GET

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.peer = Peer()
        threading.Thread(target=self.peer.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.peer.server_close)
        self.addCleanup(self.peer.shutdown)
        self.client = mesh.Client(self.peer.url)
        self.addCleanup(self.client.close)

    def python(self, source: str) -> "subprocess.Popen[str]":
        process = subprocess.Popen(
            [sys.executable, "-B", "-W", "ignore:This process",  # Python 3.12 warns of a fork with threads
             "-c", "import ctypes, mesh, os, sys, time\nif True:" + source], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": internals.FOLDER, "MESH_URL": self.peer.url})
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process


class Connections(Case):
    def test_a_forked_process_has_connections_of_its_own(self) -> None:
        for fork in ["os.fork", "ctypes.PyDLL(None).fork"]:
            self.peer.requests.clear()
            process = self.python(f"""
                client = mesh.Client()
                client.get("before")
                if {fork}() == 0:
                    client.get("child")
                    os._exit(0)
                os.wait()
                client.get("after")""")
            self.assertEqual(0, process.wait(PATIENCE))
            before, child, after = [it.port for it in self.peer.requests]
            self.assertEqual((True, False), (after == before, child == before))

    def test_a_request_imports_nothing_whose_lock_a_fork_could_inherit(self) -> None:
        process = self.python("""
            before = set(sys.modules)
            mesh.Client().get("a")
            print(sorted(set(sys.modules) - before))""")
        self.assertEqual(("[]\n", ""), process.communicate(timeout=PATIENCE))

    def test_an_answer_about_another_task_is_not_taken(self) -> None:
        other = answer({"id": "other", "status": "completed", "result": "other"})
        asks: list[Callable[[], Any]] = [lambda: self.client.result("mine"), lambda: self.client.get("mine")["id"],
                                         lambda: self.client.submit("k", id="mine")]
        for ask in asks:
            self.peer.scripted.append(lambda it: it.wfile.write(other))
            self.assertEqual("mine", ask())
            self.assertNotEqual(self.peer.requests[-2].port, self.peer.requests[-1].port)

    def test_a_connection_with_a_late_answer_is_not_used_again(self) -> None:
        def interrupt(routes: Routes) -> None:
            signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)

        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        troubles: list[Callable[[Routes], object]] = [
            lambda it: None, interrupt, lambda it: it.wfile.write(b"HTTP/1.1 103 Early Hints\r\n\r\n")]
        for trouble in troubles:
            self.peer.requests.clear()
            self.peer.scripted.append(trouble)
            with contextlib.suppress(KeyboardInterrupt):
                self.client.request("GET", "/first", timeout=scaled(0.3))
            self.assertEqual("second", self.client.request("GET", "/second")["id"])
            self.assertNotEqual(self.peer.requests[0].port, self.peer.requests[-1].port)

    def test_bytes_that_come_unasked_are_no_answer(self) -> None:
        served: queue.Queue[Routes] = queue.Queue()

        def serve(routes: Routes) -> None:
            routes.wfile.write(answer({}))
            served.put(routes)

        self.peer.scripted.append(serve)
        self.client.request("GET", "/first")
        served.get(timeout=PATIENCE).wfile.write(answer({"id": "unasked"}))
        select.select([self.client._idle[0][0][1].sock], [], [], PATIENCE)
        self.assertEqual("second", self.client.request("GET", "/second")["id"])

    def test_a_forked_process_leaves_the_worker_to_its_parent_and_may_start_its_own(self) -> None:
        process = self.python("""
            worker = mesh.Worker(concurrency=1)
            worker.handle("k")(print)
            with worker:
                worker._stopping._cond.acquire()  # as another thread may at the fork
                if os.fork() == 0:
                    with worker:
                        sys.stdin.read()
                    os._exit(0)
                worker._stopping._cond.release()
                sys.exit(os.waitpid(-1, 0)[1])""")
        until(lambda: len(self.peer.claimants) == 2)
        self.assertEqual(("", ""), process.communicate(timeout=PATIENCE))
        self.assertEqual(0, process.returncode)

    def test_a_process_that_a_handler_forks_reports_nothing(self) -> None:
        self.python("""
            worker = mesh.Worker(concurrency=1)
            worker.handle("k")(lambda task: "parent" if os.fork() and os.wait() else "child")
            worker.run()""")
        self.peer.ready.put("a")
        until(lambda: any("result" in it.body for it in self.peer.requests))
        results = [it.body["result"] for it in self.peer.requests if "result" in it.body]
        self.assertEqual(['"parent"'], results)


class Forks(Case):
    def test_sigterm_ends_a_fork_of_a_serving_worker_at_any_time(self) -> None:
        process = self.python("""
            import asyncio, multiprocessing, signal
            worker = mesh.Worker(lease_process=False)
            worker.handle("k")(lambda task: None)
            def fork(pause):
                child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(5,))
                child.start()
                time.sleep(pause)
                child.terminate()
                child.join()
                print(child.exitcode, signal.SIGTERM in signal.pthread_sigmask(signal.SIG_BLOCK, []))
            async def main():
                serving = asyncio.create_task(worker.serve())
                for pause in (0, 0.1):
                    await asyncio.to_thread(fork, pause)
                os.kill(os.getpid(), signal.SIGTERM)
                await serving
            asyncio.run(main())""")
        self.assertEqual(("-15 False\n" * 2, 0), (process.communicate(timeout=PATIENCE)[0], process.returncode))

    def test_sigterm_ends_a_fork_under_run(self) -> None:
        process = self.python("""
            import multiprocessing, signal, threading
            worker = mesh.Worker(lease_process=False)
            worker.handle("k")(lambda task: None)
            def fork():
                while signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
                    time.sleep(0.01)
                child = multiprocessing.get_context("fork").Process(target=time.sleep, args=(5,))
                child.start()
                child.terminate()
                child.join()
                print(child.exitcode)
                worker.stop()
            threading.Thread(target=fork).start()
            worker.run()""")
        self.assertEqual(("-15\n", 0), (process.communicate(timeout=PATIENCE)[0], process.returncode))


class LargeValues(Case):
    def run_of(self, handler: mesh.Handler, **claimed: Any) -> Any:
        claimed = {"id": "t", "kind": "k", "token": 1, "attempt": 1, "notes": True, **claimed}
        run = internals._Run(self.client, claimed, internals._LeaseKeeper(self.client, 1, False), 0)
        return internals.execute(run, handler, False)

    def script(self, *answers: bytes) -> None:
        self.peer.scripted += [lambda it, text=text: it.wfile.write(text) for text in answers]

    def test_a_value_is_read_only_when_it_is_used_and_again_if_it_is_damaged(self) -> None:
        reference = json.dumps({"mesh.value": hashlib.sha256(b"1234").hexdigest() + "-4"})
        self.assertEqual("1", self.run_of(lambda task: 1, payload=reference)["result"])
        self.assertEqual([], self.peer.requests)
        self.script(answer(12), answer(1234))
        self.assertEqual("2468", self.run_of(lambda task: task.payload + task.payload, payload=reference)["result"])
        self.assertEqual(2, len(self.peer.requests))

    def test_a_full_disk_refuses_a_client_at_once_and_fails_an_attempt_after_some_tries(self) -> None:
        self.script(*31 * [answer({"error": "no-room", "message": "full"}, 429)])
        self.assertRaisesRegex(mesh.MeshError, "full", self.client.submit, "k", "a" * 300_000)
        with mock.patch("time.sleep"):
            end = self.run_of(lambda task: "a" * 300_000)
        self.assertEqual(({"error": "the result cannot be stored: full", "steps": []}, []), (end, self.peer.scripted))

    def test_new_calls_name_the_release_that_they_need(self) -> None:
        for call in [lambda task: "a" * 300_000, lambda task: task.emit("a"), lambda task: task.tag("a", "b"),
                     lambda task: task.request("a").reply(), lambda task: task.child("a", "k", tags={"a": "b"}),
                     lambda task: task.vote("a", "?", ["ada"], needed=1, within=1)]:
            end = self.run_of(call, notes=False, steps=[{"name": "signal:a"}])
            self.assertIn("all peers need release 0.4", end["error"])
        self.assertEqual([], self.peer.requests)


def state_of(pid: int) -> str:
    return subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, text=True).stdout.strip()[:1]


@unittest.skipUnless(shutil.which("ps"), "ps is not installed")
class Leases(Case):
    def start_worker(self, before: str = "") -> None:
        """Starts a worker whose task "hog" holds the interpreter's lock until a line comes."""
        self.worker = self.python(f"""
            {before}
            worker = mesh.Worker(mesh.Client(token="secret"), lease={LEASE}, concurrency=3)
            @worker.handle("k")
            def handle(task):
                print(worker._keeper._process.pid if worker._keeper._process else 0, flush=True)
                if task.id == "hog":
                    ctypes.PyDLL(None).read(0, ctypes.create_string_buffer(1), 1)
                while not task.is_lost:
                    time.sleep(0.01)
            worker.run()""")

    def begin(self, task_id: str) -> int:
        """Returns the id of the lease process once a task runs."""
        self.peer.ready.put(task_id)
        assert self.worker.stdout
        return int(self.worker.stdout.readline())

    def await_renewals(self, task_id: str, count: int = 4) -> None:
        path = f"/v1/tasks/{task_id}/progress"
        goal = self.peer.count(path) + count
        until(lambda: self.peer.count(path) >= goal)

    def free_the_lock(self) -> None:
        assert self.worker.stdin
        print(file=self.worker.stdin, flush=True)

    def test_leases_are_renewed_while_a_call_holds_the_lock_but_not_while_the_worker_is_stopped(self) -> None:
        self.start_worker()
        self.begin("neighbour")
        keeper = self.begin("hog")
        self.await_renewals("hog")
        os.kill(keeper, signal.SIGTERM)
        self.await_renewals("neighbour")
        self.assertEqual({"Bearer secret"}, {it.authorization for it in self.peer.requests})
        self.assertNotIn(b"secret", subprocess.check_output(["ps", "-ww", "-o", "args=", "-p", str(keeper)]))

        self.worker.send_signal(signal.SIGSTOP)
        until(lambda: state_of(self.worker.pid) == "T")
        before = len(self.peer.requests)
        self.assertRaises(subprocess.TimeoutExpired, self.worker.wait, 2 * LEASE)
        self.assertLessEqual(len(self.peer.requests), before + 1)  # one may have been on its way
        self.worker.send_signal(signal.SIGCONT)
        self.await_renewals("hog")

    def test_the_lease_process_ends_with_its_parent_although_a_fork_holds_the_pipe(self) -> None:
        self.start_worker("""
            import signal
            def fork_in_c(*_):
                libc = ctypes.PyDLL(None)
                if libc.fork() == 0:
                    libc._exit(libc.read(0, ctypes.create_string_buffer(1), 1))
                print("forked", flush=True)
            signal.signal(signal.SIGUSR1, fork_in_c)""")
        keeper = self.begin("a")
        self.worker.send_signal(signal.SIGUSR1)
        assert self.worker.stdout
        self.worker.stdout.readline()
        self.worker.kill()
        until(lambda: state_of(keeper) in ("", "Z"))

    def test_a_lease_process_that_has_died_is_replaced(self) -> None:
        self.start_worker()
        os.kill(self.begin("neighbour"), signal.SIGKILL)
        assert self.worker.stderr
        self.assertIn("has ended with status -9, and starts again", self.worker.stderr.readline())
        self.begin("hog")
        self.await_renewals("neighbour")

    def test_a_frozen_program_logs_why_it_has_lost_a_lease_and_drops_what_it_has_claimed_meanwhile(self) -> None:
        self.start_worker("sys.frozen = True")
        answered = threading.Event()
        late = answer([{"id": "late", "kind": "k", "token": 1, "attempt": 1}])
        self.peer.scripted.append(lambda it: (answered.wait(PATIENCE), it.wfile.write(late)))
        self.assertEqual(0, self.begin("hog"))
        self.assertRaises(subprocess.TimeoutExpired, self.worker.wait, 2 * LEASE)
        self.peer.lost = {"hog", "late"}
        answered.set()
        self.free_the_lock()
        until(lambda: self.peer.count("/v1/tasks/late/progress"))
        self.worker.terminate()
        begun, log = self.worker.communicate(timeout=PATIENCE)
        self.assertEqual("", begun)
        self.assertRegex(log, "task 'hog' is lost after .* interpreter's lock, .*no Python interpreter.* longer lease")


if __name__ == "__main__":
    unittest.main()
