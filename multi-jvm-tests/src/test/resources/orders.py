"""Handles orders like the class OrderHandler: python3 orders.py BOOKS URL..."""
import sys
import time
from typing import Any

import mesh

ANSWER_SECONDS = 0.01

worker = mesh.Worker(mesh.Client(sys.argv[2:]), concurrency=4, lease=5)


def book(task: mesh.Task, effect: str, amount: int) -> None:
    with open(sys.argv[1], "a", encoding="utf-8") as books:
        books.write(f"{task.id} {effect} {amount} python\n")
    time.sleep(ANSWER_SECONDS)


def charge(task: mesh.Task) -> None:
    covered = task.payload["covered"]
    book(task, "charge" if covered else "decline", task.payload["cents"])
    if not covered:
        raise mesh.PermanentFailure("the bank has declined the charge")


@worker.handle("python-order")
def order(task: mesh.Task) -> str:
    def step(effect: str, field: str) -> None:
        task.step(effect, book, task, effect, task.payload[field])

    try:
        step("reserve", "items")
        task.step("charge", charge, task)
        task.signal("approved")
    except mesh.PermanentFailure:
        task.sleep(0.1)
        step("release", "items")
        return "declined"
    except mesh.Cancelled:
        step("refund", "cents")
        step("release", "items")
        raise
    step("ship", "items")
    return "shipped"


def exact_order(task: mesh.Task, payload: dict[str, Any]) -> str:
    shipped: list[bool] = []

    def step(effect: str, field: str) -> None:
        task.step(effect, book, task, effect, payload[field])

    def ship(approved: bool) -> None:
        step("ship", "items")
        shipped.append(approved)

    task.step("reserve", book, task, "reserve", payload["items"], undo=lambda was: step("release", "items"))
    try:
        task.step("charge", charge, task, undo=lambda was: step("refund", "cents") if payload["covered"] else None)
    except mesh.PermanentFailure:
        task.sleep(0.1)
        task.unwind()
        return "declined"
    task.listen(mesh.Signal("approved", bool), ship)
    task.until(lambda: bool(shipped))
    return "shipped"


if sys.version_info >= (3, 10):
    worker.handle(mesh.Kind("exact-python-order", dict[str, Any], str, exact=True))(exact_order)
worker.run()
