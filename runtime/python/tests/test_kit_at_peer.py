"""Runs drawn workflows in the test kit and at the peer of MESH_URL, and compares all that a user can see.

MESH_SEEDS=FIRST,COUNT draws other workflows.
"""

from __future__ import annotations

import collections
import concurrent.futures
import logging
import os
import random
import time
import unittest
import uuid
from typing import Any, Callable, Union

import mesh
from mesh.testing import WorkflowKit
from timing import PATIENCE, seed_count

FIRST, COUNT = map(int, os.environ.get("MESH_SEEDS", f"0,{seed_count(10)}").split(","))
ANYWHERE = ["step", "all", "sleep", "lapse", "first", "tag", "emit", "large", "flaky", "undo", "child", "child"]
AT_THE_ROOT = ["signal", "ask", "vote", "state", "afresh"]
EXACT_ANYWHERE = ["book", "book", "order", "revoke", "unwind"]
EXACT_AT_THE_ROOT = ["listen", "hear"]
QUICKLY: dict[str, Any] = {"retries": 1, "backoff": {"first": "1ms", "longest": "1ms"}}
AnyKind = Union[str, mesh.Kind[Any, Any]]  # the name of an untyped kind, or an exact kind
Program = list[Any]  # each statement has a verb, a name, a number from 0 to 3, and the program of a child


def draw(chance: random.Random, is_exact: bool, depth: int = 0) -> Program:
    verbs = [ANYWHERE + 2 * AT_THE_ROOT, ANYWHERE, ANYWHERE[:-2]][depth]
    if is_exact:
        verbs = verbs + 2 * (EXACT_ANYWHERE if depth else EXACT_ANYWHERE + 2 * EXACT_AT_THE_ROOT)
    verbs = chance.choices(verbs, k=7 - 3 * depth)
    verbs = " ".join(verbs).replace("afresh", "signal afresh signal").split()
    endings = [[], [], ["fail"], [] if depth else ["park"]]
    verbs += chance.choice(endings + ([["jam", "fail"], ["jam", "park"]] if is_exact and not depth else []))
    return [[verb, f"{verb}{at}", chance.randrange(4), draw(chance, is_exact, depth + 1) if verb == "child" else []]
            for at, verb in enumerate(verbs)]


class Interpreter:
    """The handler of all programs. What they do does not depend on the speed of the mesh."""

    def __init__(self) -> None:
        self.effects: dict[str, list[str]] = collections.defaultdict(list)  # by the id of the root

    def handle(self, task: mesh.Task) -> list[Any]:
        seen = task.payload.get("seen", [])
        for at, (verb, name, number, body) in enumerate(task.payload["program"]):
            if verb == "afresh":
                task.continue_as_new({**task.payload, "program": task.payload["program"][at + 1:], "seen": seen})
            of_children = (OSError, mesh.PermanentFailure) if verb in ("child", "order") else ()  # if they are exact
            try:
                seen.append(self.statements(task, name, number, body)[verb]())
            except (LookupError, TimeoutError, mesh.NotCompleted, *of_children) as error:
                seen.append(repr(error))
            task.publish(seen)
        return seen

    def work(self, task: mesh.Task, name: str, failures: int = 0, error: type[Exception] = LookupError) -> int:
        effects, effect = self.effects[task.payload["root"]], f"{task.payload['path']}/{name}"
        effects.append(effect)
        task.emit(f"try {effects.count(effect)}")
        if effects.count(effect) <= failures:
            raise error(name)
        return effects.count(effect)

    def statements(self, task: mesh.Task, name: str, number: int, body: Program) -> dict[str, Callable[[], Any]]:
        def start(step: str, *how: Any, retries: int = 0, **options: Any) -> mesh.Pending[int]:
            return task.start(step, self.work, task, step, *how, retries=retries, backoff=(0.001, 0.001), **options)

        def child(program: Program, **fields: Any) -> mesh.Pending[Any]:
            payload = {"root": task.payload["root"], "path": f"{task.payload['path']}/{name}", "program": program}
            return task.child(name, task.kind, payload, **fields, **QUICKLY)

        def undo() -> int:
            try:
                return start(name, number % 2, OSError).get()
            except OSError:
                task.sleep(0.001)
                raise

        def state() -> Any:
            if task.key and number:
                return task.set_key_state(task.key_state(0) + number)
            return child([["state", name, 1, []]], key=task.payload["root"]).get()

        def park() -> None:
            try:
                if number:
                    child([["park", name, number - 1, []]])
                task.request("parked").reply(number and f"{task.id}:{name}")
                task.signal("never")
            except mesh.Cancelled:
                with task.uncancellable():
                    task.sleep(0.001 * (4 - number))
                    start("release").get()
                raise

        return {
            "step": lambda: start(name, number, retries=2).get(),
            "all": lambda: task.all([start(f"{name}-{it}", it, retries=1) for it in range(number)]),
            "sleep": lambda: task.sleep(number / 1000),
            "lapse": lambda: task.signal("never", timeout=number / 1000),
            "first": lambda: task.first(name, [task.timer(name, 3600), child([["sleep", name, 3, []]])]).get(),
            "tag": lambda: task.tag(f"t{number}", name),
            "emit": lambda: task.emit(name),
            "large": lambda: len(task.step(name, lambda: "x" * (256 * 1024 - 3 + number))),
            "flaky": lambda: start(name, number % 3, OSError).get(),
            "fail": lambda: start(name, 9, mesh.PermanentFailure if number % 2 else OSError).get(),
            "child": lambda: child(body).get(),
            "signal": lambda: task.signal("told", timeout=3600 if number else None),
            "ask": lambda: (request := task.request("ask")).reply([request.value, start(name).get()]),
            "vote": lambda: task.vote(name, "?", ["ada", "bob"], needed=1 + number % 2, within=3600).status,
            "undo": undo, "state": state, "park": park,
            **exact_statements(task, name, number, start, child),
        }


def exact_statements(task: mesh.Task, name: str, number: int, start: Callable[..., mesh.Pending[int]],
                     child: Callable[..., Any]) -> dict[str, Callable[[], Any]]:
    heard: list[int] = []

    def refund(call: str, *how: Any) -> Callable[[Any], int]:
        return lambda was: start(f"refund-{call}-{was.has_result}", *how).get()

    def revoke() -> Any:
        held = child([["book", name, 0, []], ["hold", task.id, 0, []]], undo=refund(name))
        task.signal("held")
        if number < 2:
            held.cancel()
        else:
            held.signal("go", number)
        return held.get()

    def hear(value: int) -> None:
        heard.append(value + start(f"{name}-{value}", undo=refund(f"{name}-{value}")).get())

    def answer(request: mesh.Request) -> None:
        hear(request.value)
        if request.value == 1:
            request.reject("not this one")
        else:
            request.reply(heard)

    def listen(listening: mesh.Listening) -> list[int]:
        task.until(lambda: len(heard) > number)
        listening.close()
        return heard

    return {
        "book": lambda: start(name, number // 3, undo=refund(name)).get(),
        "jam": lambda: start(name, undo=refund(name, 1, mesh.PermanentFailure)).get(),  # stuck until a retry
        "order": lambda: child([["book", name, 0, []], ["step" if number else "fail", "last", 1, []]],
                               undo=refund(name)).get(),
        "hold": lambda: [task.signal_task("tell", name, "held"), task.signal("go")],  # its name is the parent's id
        "hear": lambda: listen(task.listen(name, hear)),
        "listen": lambda: listen(task.listen_for_requests(name, answer)),
        "revoke": revoke, "unwind": task.unwind,
    }


def outcome(call: Callable[..., Any], *args: Any, **options: Any) -> Any:
    try:
        return call(*args, **options)
    except mesh.Rejected as error:
        return error.reason
    except (mesh.MeshError, mesh.NoReply) as error:
        return [type(error).__name__, error.status]
    except mesh.NotCompleted as error:
        return str(error)


def play(seed: int, kind: AnyKind, client: mesh.Client, handler: Interpreter, vote: Callable[..., None]) -> list[Any]:
    """Runs the workflow of a seed, and returns what its caller sees."""
    kind_name = kind if isinstance(kind, str) else kind.name
    chance, root = random.Random(seed), f"{kind_name}-{seed}"
    program = draw(chance, is_exact=isinstance(kind, mesh.Kind))
    task = client.submit(kind, {"root": root, "path": "", "program": program}, id=root, tags={"root": root},
                         key=chance.choice([None, root]), retries=20, backoff=QUICKLY["backoff"])
    seen: list[Any] = [program]
    for verb, name, number, _ in program:  # early, so that they wait in the history
        if verb == "signal":
            client.signal(task, "told", name, id=name)
        elif verb == "hear":
            for value in range(number + 1):
                client.signal(task, name, value, id=f"v{value}")
    for verb, name, number, _ in program:
        if verb == "ask":
            seen += [outcome(client.ask, task, "ask", it, id=name, timeout=PATIENCE) for it in (name, name)]
        elif verb == "listen":
            seen += [outcome(client.ask, task, name, it, timeout=PATIENCE) for it in range(number + 1)]
        elif verb == "vote":
            vote(f"{task}:{name}", {"ada": bool(number % 2), "bob": number > 1})
        elif verb == "park":
            parked = task
            while parked:
                parked = client.ask(parked, "parked", timeout=PATIENCE)
            client.cancel(task)
            seen += [outcome(client.result, task + ":cleanup", PATIENCE), handler.effects[root][-1 - number:]]
    seen += [outcome(client.result, task, PATIENCE), client.get(task).get("stuck"),
             outcome(client.retry, task), outcome(client.result, task, PATIENCE),
             outcome(client.signal, task, "late"), outcome(client.ask, task, "later", timeout=PATIENCE)]
    shown: list[mesh.StreamEvent] = []
    for event in client.stream(task, timeout=PATIENCE):
        shown = [it for it in shown if not event.withdraws(it)] + [event]
    family = [[it.get(name) for name in ("id", "status", "tags", "state")]
              for it in client.tasks(kind=kind_name, idPrefix=task, tags={"root": root}, with_state=True)
              if it["id"] == task or "serialKey" not in client.get(it["id"])]  # keyed children have other ids
    key = client.key(root)
    return [*seen, sorted((it.step, it.text) for it in shown if it.type == "chunk"), sorted(family),
            sorted(handler.effects[root]), [it for it in handler.effects[root] if "refund" in it],
            [key.get(it) for it in ("state", "blocked", "head")]]


def play_in_kit(seed: int, kind: AnyKind, replay_every_step: bool) -> list[Any]:
    kit, handler = WorkflowKit(replay_every_step=replay_every_step), Interpreter()
    kit.worker.handle(kind, sticky_cancel=True)(handler.handle)

    def vote(task: str, votes: dict[str, bool]) -> None:
        kit.run_for(60)
        for voter, approves in votes.items():
            kit.vote(task, voter, approves)

    return play(seed, kind, kit.client, handler, vote)


@unittest.skipUnless("MESH_URL" in os.environ, "needs a peer in MESH_URL")
class KitAtPeer(unittest.TestCase):
    maxDiff = None

    def test_the_kit_does_what_a_peer_does(self) -> None:
        self.compare("drawn-" + uuid.uuid4().hex[:8])

    def test_the_kit_does_what_a_peer_does_for_an_exact_kind(self) -> None:
        self.compare(mesh.Kind("drawn-" + uuid.uuid4().hex[:8], exact=True))

    def compare(self, kind: AnyKind) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        client, handler = mesh.Client(), Interpreter()
        self.addCleanup(client.close)
        worker, seeds = mesh.Worker(client, sticky_cancel=True), range(FIRST, FIRST + COUNT)
        worker.handle(kind)(handler.handle)

        def vote(task: str, votes: dict[str, bool]) -> None:
            end = time.monotonic() + PATIENCE
            while "state" not in (view := outcome(client.get, task)):
                self.assertLess(time.monotonic(), end, view)
                time.sleep(0.05)
            for voter, approves in votes.items():
                client.request("POST", f"/v1/decisions/{view['state']['decision']}/votes",
                               {"voter": voter, "approve": approves})

        with worker, concurrent.futures.ThreadPoolExecutor(15) as pool:
            expected = {it: pool.submit(play, it, kind, client, handler, vote) for it in seeds}
        for seed in seeds:
            with self.subTest(seed=seed):
                self.assertEqual(expected[seed].result(), play_in_kit(seed, kind, False))
                self.assertEqual(expected[seed].result(), play_in_kit(seed, kind, True))


if __name__ == "__main__":
    unittest.main()
