"""The workflows whose histories are in runtime/conformance/recordings. Each result shows all that its handler has seen.

The recordings need these handlers, this module's name and its classes as they are, so only add new ones.
record.py runs this file with a release, so it uses only the public API.
"""

from __future__ import annotations

import asyncio
import enum
from dataclasses import dataclass
from datetime import datetime, timezone
from decimal import Decimal
from typing import Any, Callable, NoReturn, Optional, TypeVar

import mesh

T = TypeVar("T")

TIME = datetime(2030, 1, 2, 3, 4, 5, 678_000, timezone.utc)
BRIEF, LONG = 0.1, 3600
PADDING = " " * 262_144


class Card(enum.Enum):
    DEBIT = "debit"
    CREDIT = "credit"


@dataclass
class Order:
    customer: str
    cents: int


@dataclass
class Address:
    town: str
    floor: int


@dataclass
class Receipt:
    number: int
    sum: Decimal
    time: datetime
    card: Card
    note: Optional[str]


@dataclass
class Account:
    deposits: list[int]


class Declined(Exception):
    def __init__(self, code: int) -> None:
        super().__init__("declined", code)
        self.details = (Card.CREDIT, TIME, Decimal("0.10"), Address("Oslo", code), {"tries": [1, 2]})
        self.__cause__ = OSError("the bank is closed")


def kind(name: str, retries: int = 0) -> mesh.Kind[str, str]:
    return mesh.Kind(name, str, str, retries=retries)


CHILD = kind("child")


def outcome(get: Callable[[], object]) -> object:
    try:
        return get()
    except Declined as error:
        return error.args, error.details, repr(error.__cause__)
    except mesh.PermanentFailure as error:
        return f"permanent: {error}"
    except mesh.NotCompleted:
        return "not completed"


class Workflows:
    """witness: is told when a step begins to work
    is_new_code: whether the handlers have a version that the recorded ones have lacked
    """

    def __init__(self, witness: Callable[[str], object], is_new_code: bool) -> None:
        self.witness = witness
        self.is_new_code = is_new_code

    def handlers(self) -> list[tuple[mesh.Kind[Any, Any] | str, Callable[..., Any]]]:
        return [(mesh.Kind("order", Order, str), self.order), (CHILD, self.child), (kind("failures"), self.failures),
                (kind("flaky", 1), self.flaky), (kind("races"), self.races), (kind("special"), self.awaiting),
                (kind("chat"), self.chat), (mesh.Kind("counter", int, int), self.counter), (kind("large"), self.large),
                (mesh.Kind("account", int, Account), self.account), (kind("refund"), self.refund),
                (kind("booking"), self.booking), ("plain", self.plain)]

    def work(self, step: str, result: T) -> T:
        self.witness(step)
        return result

    def fail(self, step: str, error: Exception) -> NoReturn:
        self.witness(step)
        raise error

    def step(self, task: mesh.Task, name: str) -> str:
        return task.step(name, self.work, name, name + " is done", returns=str)

    def end(self, task: mesh.Task, seen: object) -> str:
        """Waits once more, so that the last run takes all that it has seen from the history."""
        task.signal("go")
        return f"{seen} {self.step(task, 'last')}"

    def order(self, task: mesh.Task, order: Order) -> str:
        seen: list[object] = [order, task.version("first"), self.is_new_code and task.version("second")]
        receipt = Receipt(2**63 - 1, Decimal("42.10"), TIME, Card.DEBIT, None)
        seen.append(task.step("charge", self.work, "charge", receipt, returns=Receipt))
        seen.append(task.step("label", self.work, "label", b"\x00\xff", returns=bytes))
        seen.append(task.step("mail", self.work, "mail", None, returns=None))
        for floor in (1, 2):
            seen.append(task.step("find", self.work, "find", [Address("Oslo", floor)], returns=list[Address]))
            task.sleep(BRIEF)
        task.tag("stage", "paid")
        task.publish(order)
        seen.append(task.signal(mesh.Signal("address", Address), LONG))
        try:
            seen.append(task.signal("coupon", BRIEF))
        except TimeoutError:
            seen.append("timed out")
        return self.end(task, seen)

    def child(self, task: mesh.Task, word: str) -> str:
        if word == "decline":
            raise Declined(3)
        return self.step(task, "inner") + word

    def failures(self, task: mesh.Task) -> str:
        seen = [outcome(task.start("pay", self.fail, "pay", Declined(1), retries=1, backoff=(BRIEF, BRIEF)).get),
                outcome(task.start("check", self.fail, "check", mesh.PermanentFailure("no such card")).get),
                outcome(task.child("declined", CHILD, "decline").get),
                outcome(task.child("accepted", CHILD, "accept").get),
                outcome(task.child("dependent", "echo", after=["failures:declined"]).get)]
        late = task.start("late", self.fail, "late", Declined(2))
        task.first("unread", [late])
        task.sleep(BRIEF)
        return self.end(task, [*seen, outcome(late.get)])

    def flaky(self, task: mesh.Task) -> str:
        """Fails its first attempt in a step."""
        def shaky() -> str:
            return self.fail("shaky", Declined(4)) if attempt == 1 else self.work("shaky", "steady")

        attempt = task.attempt
        return self.end(task, [self.step(task, "before"), task.step("shaky", shaky, retries=0)])

    def races(self, task: mesh.Task) -> str:
        soon = task.timer("soon", BRIEF)
        seen: list[object] = [task.first("timed", [task.next_signal("never"), soon]) is soon]
        fast = task.next_signal("fast")
        seen += [task.first("signalled", [task.timer("far", LONG), fast]) is fast, fast.get()]
        seen.append(task.all(task.start(it, self.work, it, it[0], returns=str) for it in ("quick", "slow")))
        return self.end(task, seen)

    async def awaiting(self, task: mesh.AsyncTask) -> str:
        def step(name: str) -> mesh.AsyncPending[str]:
            return task.step(name, self.work, name, name + " is done", returns=str)

        seen: list[object] = [await step("before"), await asyncio.gather(step("quick"), step("slow"))]
        try:
            await task.step("pay", self.fail, "pay", Declined(6))
        except Declined as error:
            seen.append(error.details)
        await task.sleep(BRIEF)
        return f"{seen} {await task.signal('go')} {await step('last')}"

    def chat(self, task: mesh.Task) -> str:
        def say(word: str) -> None:
            self.witness("say")
            task.emit("you said ")
            task.emit(word)

        seen = []
        task.emit("hello")
        for turn in (1, 2):
            asked = task.request(mesh.Signal("ask", str, reply=Address))
            task.step("say", say, asked.value)
            asked.reply(Address(asked.value, turn))
            seen.append(asked.value)
        return self.end(task, seen)

    def counter(self, task: mesh.Task, start: int) -> int:
        total = start
        for _ in range(2):
            task.publish(total)
            total += task.signal(mesh.Signal("add", int))
            self.step(task, "count")
        return total if start else task.continue_as_new(total)

    def large(self, task: mesh.Task, payload: str) -> str:
        texts = [payload, task.step("load", self.work, "load", "step" + PADDING, returns=str),
                 task.child("child", CHILD, "child" + PADDING).get(), task.signal(mesh.Signal("more", str))]
        return self.end(task, [(it.strip(), len(it)) for it in texts]) + PADDING

    def account(self, task: mesh.Task, cents: int) -> Account:
        account: Account = task.key_state(Account([]))
        account.deposits.append(task.step("book", self.work, "book", cents, returns=int))
        task.set_key_state(account)
        task.signal("go")
        return account

    def refund(self, task: mesh.Task) -> str:
        verdicts = [task.vote(name, "Refund?", ["ada", "bob", "eve"], needed=2, within=within)
                    for name, within in (("approved", LONG), ("rejected", LONG), ("expired", BRIEF))]
        return self.end(task, [(it.status, it.decision, it.votes) for it in verdicts])

    def booking(self, task: mesh.Task) -> str:
        seen = [self.step(task, "reserve")]
        try:
            return self.end(task, seen)
        except mesh.Cancelled:
            with task.uncancellable():
                seen += [self.step(task, "warn"), task.signal("undo"), task.child("child", CHILD, "release").get()]
        try:
            return self.step(task, "forbidden")
        except mesh.Cancelled:
            return f"{task.id} {seen}"

    def plain(self, task: mesh.Task) -> list[object]:
        seen = [task.result_of("flaky"), outcome(lambda: task.result_of("failures:declined")),
                task.step("json", self.work, "json", {"pair": (1, 2.5), "none": None}),
                str(outcome(task.start("pay", self.fail, "pay", Declined(5)).get)),
                task.child("child", "child", "untyped").get()]
        try:
            seen += [task.signal("go"), task.signal("go")]
        except mesh.Cancelled:
            seen += [self.step(task, "warn"), task.signal("undo")]
        return [*seen, self.step(task, "last")]
