"""Kills a worker ten times in a long conversation, at the peer of MESH_URL. MESH_SEED replays a seed."""

from __future__ import annotations

import asyncio
import collections
import json
import multiprocessing
import os
import random
import re
import time
import unittest
import uuid
from typing import Any

import mesh
import openai_agents_program as program
from scripted_openai import Answer, Provider
from timing import PATIENCE, seed_count

TURNS = seed_count(40)
RUN = TURNS // 4  # the turns of one run of the agent
RETRY_AFTER = 0.2


class Script:
    """Draws the conversation and its faults. Notes the requests of the plain run, and checks the others by them."""

    def __init__(self, seed: int) -> None:
        draw = random.Random(seed)
        self.streams = draw.sample([False, True, False, True], 4)
        self.answers = [self.draw_answer(draw, it) for it in range(TURNS)]
        with_calls = [it for it in range(TURNS) if self.answers[it].calls and it % 20 != 10]
        waits = draw.sample(with_calls, 3)
        for turn in waits:
            self.answers[turn].calls.insert(0, (f"wait_{turn}", "approve", {"call": f"t{turn}-wait"}))
        faults = ["429", "429", "503", "cut", "cut", *["kill"] * 5]
        turns = draw.sample([it for it in with_calls if it != waits[0]], len(faults) + 4)
        self.faults = {f"t{turn}": fault for turn, fault in zip(turns, faults, strict=False)}
        self.faults.update({f"t{it}-0": "kill" for it in [*turns[len(faults):], waits[0]]})
        self.plain: dict[str, Any] = {}
        self.log: list[tuple[str, float]] = []
        self.differing: list[str] = []
        self.worker: Any = None

    @staticmethod
    def draw_answer(draw: random.Random, turn: int) -> Answer:
        if turn % RUN == RUN - 1:
            return Answer(json.dumps({"response": {"turns": turn + 1}}), salt=f"_t{turn}")
        if turn % 20 == 10:
            calls = [(f"hand_{turn}", f"transfer_to_{'ann' if turn // 20 % 2 else 'bob'}", {})]
            return Answer(f"Over, t{turn}.", calls, salt=f"_t{turn}")
        prefix = f"call_{turn}" if draw.random() < 0.04 else "call"  # the SDK sends only the last call with an id
        calls = [(f"{prefix}_{at}", draw.choice(["look_up", "look_up", "fail"]),
                  {"call": f"t{turn}-{at}", "form": draw.randrange(5)}) for at in range(draw.choice([1, 1, 2, 3]))]
        return Answer(f"Grüße from t{turn}." if draw.random() < 0.04 else "", calls, salt=f"_t{turn}")

    def __call__(self, who: str, request: Any) -> Answer:
        if "tool" in request:
            call, answer = request["tool"], Answer()
        else:
            turn = max((int(it) + 1 for it in re.findall(r"\bt(\d+)\b", json.dumps(request))), default=0)
            call, answer = f"t{turn}", self.answers[turn]
        if who == "plain":
            self.plain[call] = request
            return answer
        if request != self.plain.get(call):
            self.differing.append(call)
        is_first = call not in dict(self.log)
        self.log.append((call, time.monotonic()))
        return self.with_fault(answer, self.faults.get(call, "") if is_first else "")

    def with_fault(self, answer: Answer, fault: str) -> Answer:
        if fault.isdigit():
            return Answer(status=int(fault), headers={"Retry-After": str(RETRY_AFTER)} if fault == "429" else {})
        if fault == "kill" and not answer.salt:  # in a tool
            self.worker.kill()
        elif fault:
            return Answer(answer.text, answer.calls, cut=lambda _: fault == "kill" and self.worker.kill())
        return answer


def end_lease(client: mesh.Client, task: str) -> None:
    """Takes a task from its dead worker at once, as the end of the lease would later."""
    if (view := client.get(task))["status"] == "running":
        client.request("POST", f"/v1/tasks/{task}/return", {"token": view["token"]})


class Kills(unittest.TestCase):
    is_exact = False

    def test_no_finished_call_is_made_again(self) -> None:
        seed = int(os.environ.get("MESH_SEED", random.randrange(10**6)))
        with self.subTest(seed=seed):
            script, client = Script(seed), mesh.Client()
            server = Provider(script)
            server.frames_streams = self.is_exact
            self.addCleanup(server.stop)

            async def approved(call: str) -> str:
                return f"yes to {call}"

            expected = asyncio.run(program.converse(program.first_agent(f"{server.url}/plain", approved),
                                                    script.streams))
            self.assertEqual([it for runs in range(1, 5) for it in (runs * RUN, 7 * RUN)], expected)
            task = client.submit(kind := f"agent-{uuid.uuid4().hex}", script.streams)
            self.assertEqual(10, self.drive(script, client, task, (f"{server.url}/mesh", kind, self.is_exact)))
            self.assertEqual(expected, client.result(task))
            self.assertEqual([], client.get(task).get("warnings", []))
            self.check_calls(script)
            self.check_stream(script, list(client.stream(task, timeout=PATIENCE)))
            self.check_history(list(client.history(task)))

    def drive(self, script: Script, client: mesh.Client, task: str, arguments: tuple[str, str, bool]) -> int:
        """Replaces dead workers, and sends a signal once the task waits without a slot. Returns the deaths."""
        forks = multiprocessing.get_context("forkserver")
        forks.set_forkserver_preload([program.__name__, "openai.resources"])  # these take seconds to import
        deaths, deadline, signalled = -1, time.monotonic() + 5 * PATIENCE, {None}
        try:
            while (status := client.get(task)["status"]) not in ("completed", "failed"):
                self.assertLess(time.monotonic(), deadline, client.get(task))
                if not (script.worker and script.worker.is_alive()):
                    end_lease(client, task)
                    script.worker, deaths = forks.Process(target=program.work, args=arguments), deaths + 1
                    script.worker.start()
                if status != "running" and (call := client.state(task)) not in signalled:
                    client.signal(task, call, f"yes to {call}")
                    signalled.add(call)
                script.worker.join(0.1)
            self.assertEqual("completed", status, client.get(task))
        finally:
            script.worker.kill()
            script.worker.join()
        return deaths

    def check_calls(self, script: Script) -> None:
        self.assertEqual([], script.differing)
        counts = collections.Counter(call for call, _ in script.log)
        self.assertEqual(set(script.plain), set(counts))
        for call, count in counts.items():
            turn, is_tool, _ = call.partition("-")
            if is_tool and call not in script.faults and f"{turn}-0" in script.faults:  # it may have been under way
                self.assertLessEqual(count, 2, call)
            else:
                self.assertEqual(1 + (call in script.faults), count, call)
            if script.faults.get(call) == "429":
                first, second = (at for it, at in script.log if it == call)
                self.assertGreaterEqual(second - first, RETRY_AFTER - 0.01)

    def check_stream(self, script: Script, events: list[mesh.StreamEvent]) -> None:
        shown = [it for at, it in enumerate(events) if not any(later.withdraws(it) for later in events[at:])]
        self.assertEqual("".join(it.text for it in script.answers), "".join(it.text for it in shown))

    def check_history(self, entries: list[Any]) -> None:
        texts = [json.dumps(it) for it in entries]
        whole = "".join(texts)
        self.assertIn(f"Over, t{TURNS - 10}.", whole)
        for secret in (program.KEY, program.INSTRUCTIONS, "Go on."):
            self.assertNotIn(secret, whole)
        if TURNS >= 200:  # the halves of a shorter conversation differ by chance
            first_half = next(at for at, it in enumerate(texts) if f"t{TURNS // 2}-0" in it)
            self.assertLess(len("".join(texts[first_half:])), 1.3 * len("".join(texts[:first_half])))
        self.assertLess(len(whole), 2_000 * TURNS)


class ExactKills(Kills):
    is_exact = True
