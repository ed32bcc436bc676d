"""The Python worker of cost.py. Its arguments are 'python' or 'python-async', and the compiled meter.c."""

import ctypes
import sys
from dataclasses import dataclass
from typing import Any

import mesh


@dataclass
class Order:
    customer: str
    cents: int


def kind_of(load: str) -> mesh.Kind[Order, Order]:
    return mesh.Kind(f"{sys.argv[1]}-{load}", Order, Order, exact=load not in ("task", "workflow"))


CHILDREN = {kind_of(f"{it}workflow").name: kind_of(f"{it}task") for it in ("", "exact-")}


def add_cent(order: Order) -> Order:
    return Order(order.customer, order.cents + 1)


async def add_cent_async(order: Order) -> Order:
    return add_cent(order)


def single(task: mesh.Task, order: Order) -> Order:
    return add_cent(order)


async def single_async(task: mesh.AsyncTask, order: Order) -> Order:
    return add_cent(order)


def workflow(task: mesh.Task, order: Order) -> Order:
    for number in range(5):
        order = task.step(f"add-{number}", add_cent, order)
    return task.child("child", CHILDREN[task.kind], order).get()


async def workflow_async(task: mesh.AsyncTask, order: Order) -> Order:
    for number in range(5):
        order = await task.step(f"add-{number}", add_cent_async, order)
    return await task.child("child", CHILDREN[task.kind], order)


def saga(task: mesh.Task, order: Order) -> Order:
    def refund(was: object) -> None:
        nonlocal order
        task.publish(order := task.step("refund", add_cent, order))

    for number in range(5):
        task.step("add", add_cent, order, id=number, undo=refund)
    task.listen_for_requests("quote", lambda request: request.reply(order))
    task.until(lambda: False)
    return order


async def saga_async(task: mesh.AsyncTask, order: Order) -> Order:
    async def refund(was: object) -> None:
        nonlocal order
        task.publish(order := await task.step("refund", add_cent_async, order))

    for number in range(5):
        await task.step("add", add_cent_async, order, id=number, undo=refund)
    task.listen_for_requests("quote", lambda request: request.reply(order))
    await task.until(lambda: False)
    return order


if __name__ == "__main__":
    meter = ctypes.PyDLL(sys.argv[2])
    meter.install()
    worker = mesh.Worker(concurrency=8)
    handlers: Any = (single, workflow, saga) if sys.argv[1] == "python" else (single_async, workflow_async, saga_async)
    for prefix in ("", "exact-"):
        worker.handle(kind_of(f"{prefix}task"))(handlers[0])
        worker.handle(kind_of(f"{prefix}workflow"))(handlers[1])
    worker.handle(kind_of("saga"))(handlers[2])
    with worker:
        for _ in sys.stdin:
            print(f"allocated={ctypes.c_size_t.in_dll(meter, 'allocated').value};", flush=True)
