#!/usr/bin/env python3
"""Records the histories that the Java, Python and TypeScript workers of a release write.

    record.py FOLDER [LANGUAGE...]    uses a checkout of the release that is already built

Each worker runs its language's recorded workflows at a real peer, through a proxy that takes notes.
The result is the folder COMMIT beside this script; docs/internals/histories.md describes its files.
Needs git, a JDK and npm, and a Python with openai-agents, such as the one that .ci/lint installs.
"""

from __future__ import annotations

import contextlib
import http.client
import importlib.util
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Callable, Iterator
from urllib.parse import unquote

Json = dict[str, Any]

HERE = Path(__file__).resolve().parent
RUNTIME = HERE.parents[1]
JAVA_SOURCES = RUNTIME.parent / "multi-jvm-tests/src/test/java/dev/mesh/recorded"
PADDING = " " * 262_144
PATIENCE_SECONDS = 120
ENDS = ("result", "resultBase64", "error", "permanent", "wrongVersion", "waitFor", "continueAsNew")
EFFECT = re.compile(r"(reply|rejected|heard|aside|announced|undone|unwind|stop|send|note:untag):.*"
                    r"|note:(key|counts|settled)|note:chunk:\d+:.+")
OWN = re.compile(r"note:calls|note:types|unwind:|cancelled:|(?!mesh\.(now|uuid|random)\.)[^:]+")


def wait_for(what: str, read: Callable[[], Any]) -> Any:
    end = time.monotonic() + PATIENCE_SECONDS
    while not (found := read()):
        if time.monotonic() > end:
            raise TimeoutError(f"{what} has not come within {PATIENCE_SECONDS} s")
        time.sleep(0.05)
    return found


class Peer:
    def __init__(self, port: int) -> None:
        self.port = port

    def send(self, method: str, path: str, body: bytes, headers: dict[str, str]) -> tuple[int, Any, bytes]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            return answer.status, answer.getheaders(), answer.read()

    def read(self, method: str, path: str, body: Any = None, more_headers: dict[str, str] | None = None) -> bytes:
        data = b"" if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", "Mesh-Values": "references", **(more_headers or {})}
        status, _, answer = self.send(method, path, data, headers)
        if status >= 300:
            raise RuntimeError(f"{method} {path} is answered with {status}: {answer!r}")
        return answer

    def call(self, method: str, path: str, body: Any = None) -> Any:
        return json.loads(self.read(method, path, body))

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError, RuntimeError):
            return bool(self.call("GET", "/v1/ready") and self.call("GET", "/v1/upgrade")["level"] >= 4)
        return False


class Notes:
    """The runs so far. Each claim begins one, and so does each history at which a step began to work."""

    def __init__(self, peer: Peer) -> None:
        self.peer = peer
        self.runs: list[Json] = []
        self.values: dict[str, str] = {}
        self.stored: set[tuple[str, str]] = set()  # the entries that match OWN, each after the id of its task

    def open_runs(self, task_id: str) -> list[Json]:
        return [it for it in self.runs if it["claim"]["id"] == task_id and "end" not in it]

    def history(self, claim: Json) -> list[Json]:
        page = self.peer.call("GET", f"/v1/tasks/{claim['id']}/steps?token={claim['token']}&from=0")
        assert not page.get("moreSteps"), f"the history of {claim['id']} has several pages; shorten it"
        return list(page["steps"])

    def claim(self, claim: Json) -> None:
        """Notes a real claim with its whole history, also if the worker has cached a part."""
        if any(it["name"] == "note:cached" for it in claim.get("steps", [])):
            claim["steps"] = self.history(claim)
        self.begin(claim, own=[it["name"] for it in claim.get("steps", []) if (claim["id"], it["name"]) in self.stored])

    def begin(self, claim: Json, **fields: Any) -> None:
        assert not claim.get("moreSteps"), f"the history of {claim['id']} has several pages; shorten it"
        for name in re.findall(r"[0-9a-f]{64}-\d+", json.dumps(claim)):
            value = self.peer.read("GET", f"/v1/tasks/{claim['id']}/values/{name}")
            self.values[name] = value.decode().replace(PADDING, "*")
        self.runs.append({"claim": claim, **fields, "works": [], "requests": []})

    def report(self, task_id: str, report: Json) -> None:
        for run in self.open_runs(task_id):
            if run["claim"]["token"] != report["token"]:
                continue
            self.stored.update((task_id, it["name"]) for it in report.get("steps", []) if OWN.fullmatch(it["name"]))
            run["requests"] += [it for it in report.get("steps", [])
                                if "task" in it or "timerMillis" in it or EFFECT.fullmatch(it["name"])]
            if end := {name: report[name] for name in ENDS if report.get(name) not in (None, False)}:
                run["end"] = end

    def work(self, step: str) -> None:
        """Notes the history that a crash would leave now.

        The step "slow" first lets "quick" end. The step "once" leaves no history, because a crash changes its outcome.
        A step with an undo leaves a history without the note, because a lost try would get a timer that this run lacks.
        """
        claim = self.runs[-1]["claim"]
        if step == "crash":
            return self.crash(claim)
        if step == "slow":
            wait_for("the step 'quick'", lambda: any(it["name"] == "quick" for it in self.history(claim)))
        if step != "once" and (steps := self.history(claim)) != claim.get("steps", []):
            names = {it["name"] for it in steps}
            working = [word for it in steps if it["name"] == "note:" for word in it.get("value", "").split()]
            if any(it.startswith("start:") and it.replace("start:", "announced:") in names for it in working):
                steps = [it for it in steps if it["name"] != "note:"]
            self.begin({**claim, "steps": steps})
        for run in self.open_runs(claim["id"]):
            run["works"].append(step)

    def crash(self, claim: Json) -> None:
        """Takes a task from its worker in the middle of a step, and forgets its runs so far."""
        self.forget(claim["id"])
        self.peer.read("POST", f"/v1/tasks/{claim['id']}/return", {"token": claim["token"]})
        # Until the next claim, the mesh would still take the step's result.
        wait_for("the next claim", lambda: self.runs[-1]["claim"]["id"] == claim["id"])

    def forget(self, task_id: str) -> None:
        self.runs = [it for it in self.runs if it["claim"]["id"] != task_id]
        self.stored = {it for it in self.stored if it[0] != task_id}

    def text(self) -> str:
        assert all("end" in it for it in self.runs), "a run has not ended; record again"
        runs = ",\n".join("    " + json.dumps(it, ensure_ascii=False) for it in self.runs)
        return f'{{\n  "values": {json.dumps(self.values)},\n  "runs": [\n{runs}\n  ]\n}}\n'


class Proxy(BaseHTTPRequestHandler):
    """Passes a worker's requests on. A step asks for /work/NAME when it begins."""

    protocol_version = "HTTP/1.1"
    notes: Notes

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the worker and the peer are killed during a claim
            super().handle()

    def pass_on(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path = self.path.partition("?")[0]
        if path.startswith("/work/"):
            self.notes.work(path.removeprefix("/work/"))
            return self.answer(200, [], b"")
        if path in ("/v1/work", "/v1/work/reports"):
            reports = json.loads(body)
            for it in reports.get("running", []) + reports.get("results", []):
                self.notes.report(it["id"], it)
        elif body and (route := re.fullmatch(r"/v1/tasks/(.+)/(steps|result)", unquote(path))):
            self.notes.report(route[1], json.loads(body))
        # Without Mesh-Types, values travel in their stored form.
        headers = {name: it for name, it in self.headers.items() if name.lower() not in ("host", "mesh-types")}
        status, answer_headers, answer = self.notes.peer.send(self.command, self.path, body, headers)
        for claim in json.loads(answer) if path == "/v1/work" and status == 200 else ():
            self.notes.claim(claim)
        self.answer(status, answer_headers, answer)

    do_GET = do_POST = do_PUT = do_DELETE = pass_on

    def answer(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Caller:
    """Leads one workflow after the other to its end. It acts only while the workflow waits."""

    def __init__(self, notes: Notes) -> None:
        self.notes = notes
        self.call = notes.peer.call

    def play_04(self) -> None:
        self.run("order", {"customer": "Ada", "cents": 4200}, ("address", {"town": "Tromsø", "floor": 3}), "go")
        self.run("failures", "", "go")
        self.run("flaky", "", "go")
        self.run("races", "", "fast", "go")
        self.run("special", "", "go")
        self.run("chat", "", ("ask", "one"), ("ask", "two"), "go")
        self.run("counter", 0, ("add", 1), ("add", 2), ("add", 3), ("add", 4))
        self.run("large", "payload" + PADDING, ("more", "signal" + PADDING), "go")
        for number in (1, 2):
            self.run("account", 100 * number, "go", id=f"ada~{number}", serialKey="ada")
        self.run("plain", "", "go", "go", afterAny=["flaky", "failures:declined"])
        self.vote()
        for kind in ("booking", "plain"):
            self.cancel(kind, id=kind + "-cancelled", afterAny=["flaky", "failures:declined"])

    def play_05(self, language: str) -> None:
        self.run("calls", "", "go", taskHeaders={"user": "ada"})
        for kind in ("crashed", "rows", "namesakes", "rounds", "strict-rounds"):
            self.run(kind, "", "go")
        self.winner()
        self.cancel("payout", id="till~payout", serialKey="till")
        self.run("defaults", {"topic": "payload"}, ("ticket", {"topic": "signal"}), "go")
        for change in ("moved", "copied", "keyed", "field", "listed", "removed"):
            self.change_state("cart", change)
        self.run("agent", "", "approved", "go")
        self.run("agent-state", "", "go")
        {"java": self.play_java, "python": self.play_python, "typescript": self.play_typescript}[language]()

    def play_java(self) -> None:
        for kind in ("sets", "contexts", "agent-questions", "agent-failures"):
            self.run(kind, "", "go")
        self.await_result(self.submit("agent-broken", ""), "failed")
        self.change_state("twins", "rotated")

    def play_python(self) -> None:
        for kind in ("sets", "branches", "time-outs", "expiry", "shielded", "blocked"):
            self.run(kind, "", "go")
        for kind in ("contexts", "stray"):
            self.run(kind, "")
        for kind in ("forgotten", "refused"):
            self.await_result(self.submit(kind, ""), "failed")
        self.run("model-defaults", {"topic": "payload"}, "go")
        self.change_state("model", "renamed")

    def play_typescript(self) -> None:
        for library in ("zod", "valibot"):
            self.change_state("shapes", library)
        self.run("branches", "", "go")
        self.await_wait(self.submit("permit", ""), "signal:go")
        self.run("mutex", "", "go")
        self.signal("permit", "go", "now")
        self.await_result("permit")

    def change_state(self, kind: str, change: str) -> None:
        """Lets newer code write the state of a key, and older code change that state."""
        for age in ("newer", "older"):
            self.run(f"{kind}-{age}", change, id=f"{change}~{age}", serialKey=change)

    def winner(self) -> None:
        first = self.submit("refresh", "first", id="shop~first", serialKey="shop", serialMode="singleton")
        self.await_wait(first, "signal:go")
        self.await_wait(self.submit("winner", ""), "child:mesh.winner")
        self.signal(first, "go", "now")
        self.await_result("winner")

    def submit(self, kind: str, payload: Any, **fields: Any) -> str:
        task = {"id": kind, "kind": kind, "payload": json.dumps(payload), **fields}
        return str(self.call("POST", "/v1/tasks", task)["id"])

    def run(self, kind: str, payload: Any, *signals: str | tuple[str, Any], **fields: Any) -> None:
        task_id = self.submit(kind, payload, **fields)
        for it in signals:
            self.signal(task_id, *(it if isinstance(it, tuple) else (it, "now")))
        self.await_result(task_id)

    def await_wait(self, task_id: str, entry: str) -> None:
        def is_waiting() -> bool:
            runs = [it for it in self.notes.runs if it["claim"]["id"] == task_id]
            awaited = runs[-1].get("end", {}).get("waitFor", []) if runs else []
            history = [it["name"] for it in self.call("GET", f"/v1/tasks/{task_id}/history")["entries"]]
            task = self.call("GET", f"/v1/tasks/{task_id}")
            assert task["status"] != "failed", task
            return task["status"] == "queued" and any(it.startswith(entry) and it not in history for it in awaited)

        wait_for(f"the wait of '{task_id}' for '{entry}'", is_waiting)

    def signal(self, task_id: str, name: str, value: Any) -> None:
        self.await_wait(task_id, "signal:" + name)
        self.send(task_id, name, value)

    def send(self, task_id: str, name: str, value: Any) -> None:
        self.call("POST", f"/v1/tasks/{task_id}/signals/{name}?id=s{len(self.notes.runs)}", value)

    def await_result(self, task_id: str, status: str = "completed") -> None:
        task = self.call("GET", f"/v1/tasks/{task_id}?wait=60s")
        assert task["status"] == status, task

    def decisions(self) -> Any:
        with contextlib.suppress(RuntimeError):  # the peer answers 503 while it creates the group of the decisions
            return self.call("GET", "/v1/decisions?voter=ada")

    def vote(self) -> None:
        self.submit("refund", "")
        for name, approves in (("approved", True), ("rejected", False)):
            self.await_wait("refund", "child:" + name)
            decision = wait_for("a decision", self.decisions)[0]["id"]
            for voter in ("ada", "bob"):
                self.call("POST", f"/v1/decisions/{decision}/votes", {"voter": voter, "approve": approves})
        self.signal("refund", "go", "now")
        self.await_result("refund")

    def cancel(self, kind: str, **fields: Any) -> None:
        task_id = self.submit(kind, "", **fields)
        self.await_wait(task_id, "signal:go")
        self.call("DELETE", f"/v1/tasks/{task_id}")
        self.signal(task_id + ":cleanup", "undo", "now")
        self.await_result(task_id + ":cleanup")


class ExactCaller(Caller):
    """Leads the workflows of exact kinds. Its signals have a header, and no id."""

    def play_06(self, language: str) -> None:
        for prefix in ("exact-", "exact-async-") if language == "python" else ("exact-",):
            self.run(prefix + "ids", "", "go")
            self.run(prefix + "calls", "", "go", tags={"stage": "new"})
            self.play_endings(prefix)
            self.play_crashes(prefix + "crashed")
            self.play_races(prefix + "races")
            self.play_mailboxes(prefix)
            self.keep_last_run(self.submit(prefix + "others", prefix + "other"), "go")  # a replay reaches no mesh
        if branches := {"python": "exact-async-branches", "typescript": "exact-branches"}.get(language):
            self.run(branches, "", ("add", 1), "undo", "go")
        self.run("agent-exact", "", "approved", "go")
        self.stop(self.submit("agent-exact", "", id="agent-exact-cancelled"), "approved")
        self.run("agent-exact-guests", "", "go")
        if language == "python":
            self.run("agent-exact-handoff", "", "approved", "go")

    def play_endings(self, prefix: str) -> None:
        def saga(plan: str, kind: str = "saga") -> str:
            return self.submit(prefix + kind, plan, id=plan, serialKey=prefix + plan)

        for plan in ("return", "unwind"):
            self.signal(task_id := saga(plan), "go", "now")
            self.await_result(task_id)
        self.await_result(saga("fail"), "failed")
        self.await_result(saga("throw", "flaky"), "failed")
        self.stop(saga("cancel"), "go", "undo")
        self.stop(saga("shield"), "go", "go")
        self.free(saga("stuck"), "retry")

    def play_crashes(self, kind: str) -> None:
        self.await_result(self.submit(kind, "again"), "failed")
        supply = {"action": "supply", "entry": "pay", "result": '"by hand"'}
        self.free(self.submit(kind, "once", id=kind + "-once"), "repairs", supply)

    def play_races(self, kind: str) -> None:
        self.await_wait(self.submit(kind, ""), "signal:go")
        offers = [f"{kind}:offer~{it}" for it in range(4)]
        for offer in offers:
            self.await_wait(offer, "signal:go")
        self.signal(kind, "go", "now")
        self.await_wait(kind, "signal:go:2")
        self.signal(offers[2], "go", "too late")
        self.await_result(offers[2])
        self.signal(kind, "go", "now")
        self.await_result(kind)

    def play_mailboxes(self, prefix: str) -> None:
        def basket(task_id: str, *signals: tuple[str, Any]) -> str:
            self.submit(prefix + "basket", "", id=task_id)
            for name, value in signals:
                self.await_wait(task_id, "signal:go")
                self.send(task_id, name, value)
            return task_id

        full = basket(prefix + "basket", ("add", "many"), ("add", 1), ("put", -1), ("put", 2), ("go", "now"))
        for number in (3, 4):
            self.signal(full, "add", number)
        self.await_result(full)
        self.stop(basket(prefix + "basket-cancelled", ("put", 1)), "go")
        self.run(prefix + "tally", "", ("put", "many"), ("put", 1), ("add", "many"), ("add", 2), ("put", 3), ("add", 4))

        self.await_wait(drain := self.submit(prefix + "drain", ""), "signal:go")
        for number in range(80):
            self.send(drain, "add", number)
        self.send(drain, "go", "second life")
        self.keep_last_run(drain, "end")  # 0.6 misses signals here, and only its stored choices bind later releases

    def send(self, task_id: str, name: str, value: Any) -> None:
        headers = {"Mesh-Signal-Headers": '{"user":"bob"}'}
        self.notes.peer.read("POST", f"/v1/tasks/{task_id}/signals/{name}", value, headers)

    def keep_last_run(self, task_id: str, signal: str) -> None:
        self.await_wait(task_id, "signal:" + signal)
        self.notes.forget(task_id)
        self.send(task_id, signal, "now")
        self.await_result(task_id)

    def stop(self, task_id: str, awaited: str, *signals: str) -> None:
        """Cancels a task at its wait for a signal, and sends the signals that its ending needs."""
        self.await_wait(task_id, "signal:" + awaited)
        runs = len(self.notes.runs)
        self.notes.peer.read("DELETE", f"/v1/tasks/{task_id}", None, {"Prefer": "respond-async"})
        wait_for(f"the run of '{task_id}' after its cancel", lambda: len(self.notes.runs) > runs)
        for name in signals:
            self.signal(task_id, name, "now")
        self.await_result(task_id, "cancelled")

    def free(self, task_id: str, route: str, body: Json | None = None) -> None:
        """Lets a stuck task finish its undos."""
        wait_for(f"the failure of '{task_id}'", lambda: self.call("GET", f"/v1/tasks/{task_id}").get("stuck"))
        self.call("POST", f"/v1/tasks/{task_id}/{route}", body)
        self.await_result(task_id, "failed")
        assert not self.call("GET", f"/v1/tasks/{task_id}").get("stuck"), f"'{task_id}' is still stuck"


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as it:
        return int(it.getsockname()[1])


@contextlib.contextmanager
def running(command: list[Any], folder: Path, log: Path) -> Iterator[None]:
    with log.open("w") as out, subprocess.Popen(command, cwd=folder, stdout=out, stderr=out,
                                                env={**os.environ, "MESH_SKIP_BUILD": "1"}) as process:
        try:
            yield
        finally:
            process.kill()


def prepare_java(checkout: Path, work: Path) -> list[Any]:
    version = re.findall("<langchain4j.version>(.+?)<", (checkout / "pom.xml").read_text())[0]
    sdk = list(Path.home().glob(f".m2/repository/dev/langchain4j/*/{version}*/*.jar"))
    if not sdk:
        sys.exit(f"~/.m2 lacks LangChain4j {version}; build '{checkout}' with Maven's default repository")
    path = os.pathsep.join(map(str, [work, checkout / "runtime/cli/target/lib/*",
                                     checkout / "runtime/langchain4j/target/classes", *sdk]))
    subprocess.run(["javac", "-encoding", "UTF-8", "-proc:none", "-parameters", "-cp", path, "-d", work,
                    *JAVA_SOURCES.glob("Recorded*.java")], check=True)
    return ["java", "-cp", path, "dev.mesh.recorded.RecordedWorker"]


def prepare_python(checkout: Path, work: Path) -> list[Any]:
    if not importlib.util.find_spec("agents"):
        sys.exit(f"{sys.executable} lacks openai-agents; run .ci/lint, and use target/lint/python/bin/python")
    shutil.copytree(checkout / "runtime/python/mesh", work / "mesh")
    for source in RUNTIME.glob("python/tests/recorded_*.py"):
        shutil.copy(source, work)
    return [sys.executable, "-B", "recorded_worker.py"]


def prepare_typescript(checkout: Path, work: Path) -> list[Any]:
    package = work / "typescript"
    shutil.copytree(checkout / "runtime/typescript", package, ignore=shutil.ignore_patterns("test", "dist", "node_*"))
    (package / "test").mkdir()
    for source in RUNTIME.glob("typescript/test/recorded-*.ts"):
        shutil.copy(source, package / "test")
    subprocess.run(["npm", "install", "--silent", "--prefer-offline", "--no-audit"], cwd=package, check=True)
    script = "import('./typescript/dist/test/recorded-worker.js').then((it) => it.workAt(process.argv[1]))"
    return ["node", "-e", script]


# Each function joins today's workflows with the release's library, and returns the worker's command.
LANGUAGES = {"java": prepare_java, "python": prepare_python, "typescript": prepare_typescript}


def record(checkout: Path, work: Path, language: str) -> str:
    worker = LANGUAGES[language](checkout, work)
    notes = Notes(Peer(free_port()))
    peer = [checkout / "runtime/bin/mesh", "up", "--name=peer", f"--data={work / language}-data",
            f"--port={free_port()}", f"--http={notes.peer.port}"]
    with ThreadingHTTPServer(("127.0.0.1", 0), type("NotingProxy", (Proxy,), {"notes": notes})) as proxy, \
            running(peer, work, work / f"{language}-peer.log"):
        proxy.socket.listen(socket.SOMAXCONN)  # the Java worker connects for all its kinds at once
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        wait_for("the start of the peer", notes.peer.is_ready)
        with running([*worker, f"http://127.0.0.1:{proxy.server_port}"], work, work / f"{language}.log"):
            caller = Caller(notes)
            caller.play_04()
            caller.play_05(language)
            ExactCaller(notes).play_06(language)
        proxy.shutdown()
    # Stored failures have stack traces, which may be cut in the middle of a path.
    return re.sub(r"file:///(?!worker)[\w/.-]*", "file:///worker", notes.text().replace(str(work), "/worker"))


def main(arguments: list[str]) -> None:
    languages = arguments[1:] or list(LANGUAGES)
    if not (arguments and set(languages) <= set(LANGUAGES)
            and list(Path(arguments[0]).glob("runtime/cli/target/lib/mesh-client-*.jar"))):
        sys.exit("usage: record.py FOLDER [java] [python] [typescript],"
                 " with a checkout in which 'mvn -DskipTests package' has run")
    checkout = Path(arguments[0]).resolve()
    if subprocess.run(["git", "-C", checkout, "diff", "--quiet", "HEAD"]).returncode:
        sys.exit(f"'{checkout}' differs from its commit; commit the changes, or undo them")
    target = HERE / subprocess.check_output(["git", "-C", checkout, "rev-parse", "HEAD"], text=True)[:8]
    for language in languages:
        if (file := target / f"{language}.json").exists():
            sys.exit(f"{file} exists; delete it if you mean to replace it")
    work = Path(tempfile.mkdtemp()).resolve()
    print(f"the logs are in {work}", file=sys.stderr)
    texts = {language: record(checkout, work, language) for language in languages}
    target.mkdir(exist_ok=True)
    for language, text in texts.items():
        (target / f"{language}.json").write_text(text, encoding="utf-8")
    shutil.rmtree(work)
    print(f"wrote {target}; run the tests of all three languages, and commit it")


if __name__ == "__main__":
    main(sys.argv[1:])
