"""The recorded workflows for the calls that release 0.5 has added, and for calls with one name."""

from __future__ import annotations

import contextvars
import functools
from dataclasses import dataclass
from typing import Any, Callable, Iterator

import mesh
from recorded_workflows import BRIEF, LONG, Address, Declined, Workflows, kind, outcome

Handlers = list[tuple[Any, Callable[..., Any]]]

REFRESH = kind("refresh")
USER = contextvars.ContextVar("user", default="nobody")
CONNECTION = contextvars.ContextVar[Any]("connection", default=None)


@dataclass(frozen=True)
class Guest:
    name: str


class Users(mesh.Interceptor):
    def run(self, task: mesh.TaskRun) -> Iterator[None]:
        USER.set("ada")
        yield

    def step(self, task: mesh.TaskRun, name: str) -> Iterator[None]:
        yield


def guests(is_reversed: bool) -> list[str]:
    return sorted(["ada", "bob"], reverse=is_reversed)


def counting(host: str) -> Callable[[], str]:
    """Returns work whose captures do not count, because it assigns one."""
    tries = 0

    def work() -> str:
        nonlocal tries
        tries += 1
        return host

    return work


class Calls(Workflows):
    def handlers(self) -> Handlers:
        return [(mesh.Kind("calls", str, str, keep_alive=1), self.calls), (kind("crashed"), self.crashed),
                (REFRESH, self.refresh), (kind("winner"), self.winner), (kind("payout"), self.payout),
                (kind("refused", 1), self.refused), (kind("contexts"), self.contexts),
                (kind("namesakes"), self.namesakes), (kind("rounds"), self.rounds),
                (mesh.Kind("strict-rounds", str, str, strict=True), self.strict_rounds)]

    def calls(self, task: mesh.Task) -> str:
        def load() -> int:
            for floor in range(task.checkpoint(Address("Oslo", 0)).floor, 2):
                self.witness(f"floor-{floor}")
                task.save_checkpoint(Address("Oslo", floor + 1))
            return 2

        def busy() -> str:
            if task.checkpoint(False):
                return self.work("busy", "served")
            task.save_checkpoint(True)
            raise mesh.RetryAfter("too many requests", BRIEF)

        seen: list[object] = [dict(task.headers), task.now().isoformat(), task.uuid(), task.random()]
        task.give_up(task.start("needless", self.work, "needless", None))
        seen += [task.step("load", load), task.step("once", self.work, "once", "sent", at_most_once=True),
                 outcome(task.start("final", self.fail, "final", Declined(7), final_failure=True).get),
                 task.step("busy", busy, retries=1, backoff=(LONG, LONG))]
        return self.end(task, seen)

    def crashed(self, task: mesh.Task) -> str:
        try:
            return task.step("crash", self.work, "crash", "sent", at_most_once=True, returns=str)
        except mesh.OutcomeUnknown:
            return self.end(task, self.step(task, "ask"))

    def refresh(self, task: mesh.Task, word: str) -> str:
        return f"{word} {task.signal('go')}"

    def winner(self, task: mesh.Task) -> str:
        try:
            return task.child("refresh", REFRESH, "second", key="shop", singleton=True).get()
        except mesh.NotCompleted as lost:
            return task.winner(REFRESH, lost.superseded_by)

    def payout(self, task: mesh.Task) -> str:
        paid = self.step(task, "pay")
        try:
            return self.end(task, paid)
        except mesh.Cancelled:
            with task.uncancellable():
                task.set_key_state([paid, task.signal("undo")])
            raise

    def refused(self, task: mesh.Task) -> str:
        try:
            task.refuse("this cannot work")
        except Exception:
            return "caught"

    def contexts(self, task: mesh.Task) -> str:
        def connect() -> None:
            CONNECTION.set("open")
            USER.set("bob")

        task.step("connect", connect)
        return task.step("query", lambda: f"{USER.get()} {CONNECTION.get()}", returns=str)

    def namesakes(self, task: mesh.Task) -> str:
        def calls_for(name: str) -> list[object]:
            return [name, task.step("text", self.work, "text", name),
                    task.step("frozen", lambda it: it.name, Guest(name)),
                    task.step("partial", functools.partial(str.upper, name)),
                    task.step("dict", lambda it: it["name"], {"name": name}),
                    task.step("record", lambda it: it.town, Address(name, 1)),
                    task.step("captured", lambda: name), task.step("default", lambda it=name: it)]

        names = guests(task.attempt > 1)
        seen: list[object] = [calls_for(it) for it in names]
        seen += [task.step("nonlocal", counting(it)) for it in names]
        pending: list[str] = []
        for name in [*names, "eve"]:  # the list tells no calls apart, because it changes between them
            pending[:] = [name]
            seen.append(task.step("changing", lambda it: it[0], pending))
        seen.append(task.step("fresh", lambda it: it, f"credential {task.attempt}"))
        return self.end(task, [*seen, task.all([task.child("child", "echo", it) for it in names])])

    def rounds(self, task: mesh.Task) -> str:
        return self.poll(task, guests(task.attempt % 2 == 0))

    def strict_rounds(self, task: mesh.Task) -> str:
        return self.poll(task, guests(task.attempt > 3))

    def poll(self, task: mesh.Task, hosts: list[str]) -> str:
        seen = []
        for host in hosts:
            seen.append([host, task.step("poll", self.work, "poll", host, returns=str)])
            task.sleep(BRIEF)
        return self.end(task, seen)
