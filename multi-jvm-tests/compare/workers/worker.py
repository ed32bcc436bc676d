"""The Python worker of cost.py. Its arguments are 'python' or 'python-async', and the compiled meter.c."""

import ctypes
import os
import sys
from dataclasses import dataclass
from typing import Any

import mesh


@dataclass
class Order:
    customer: str
    cents: int


OPTIONS: dict[str, Any] = {"exact": True} if os.environ["EXACT"] else {}
TASK: mesh.Kind[Order, Order] = mesh.Kind(f"{sys.argv[1]}-task", Order, Order, **OPTIONS)
WORKFLOW: mesh.Kind[Order, Order] = mesh.Kind(f"{sys.argv[1]}-workflow", Order, Order, **OPTIONS)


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
    return task.child("child", TASK, order).get()


async def workflow_async(task: mesh.AsyncTask, order: Order) -> Order:
    for number in range(5):
        order = await task.step(f"add-{number}", add_cent_async, order)
    return await task.child("child", TASK, order)


if __name__ == "__main__":
    meter = ctypes.PyDLL(sys.argv[2])
    meter.install()
    worker = mesh.Worker(concurrency=8)
    if sys.argv[1] == "python":
        worker.handle(TASK)(single)
        worker.handle(WORKFLOW)(workflow)
    else:
        worker.handle(TASK)(single_async)
        worker.handle(WORKFLOW)(workflow_async)
    with worker:
        for _ in sys.stdin:
            print(f"allocated={ctypes.c_size_t.in_dll(meter, 'allocated').value};", flush=True)
