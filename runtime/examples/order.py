"""Two orders, one of them declined: PYTHONPATH=runtime/python python3 runtime/examples/order.py URL"""
import sys

import mesh

worker = mesh.Worker(mesh.Client(sys.argv[1]))


class Declined(mesh.PermanentFailure):
    """The bank has refused the payment."""


def charge(cents: int) -> str:
    if cents > 10_000:
        raise Declined(f"{cents} cents are too much")
    return f"paid {cents} cents"


@worker.handle("order", sticky_cancel=True)
def order(task: mesh.Task) -> str:
    item = task.payload["item"]
    try:
        task.step("reserve", print, "reserving the", item)
        receipt = task.step("charge", charge, task.payload["cents"], retries=3)
        task.sleep(0.1)  # time to cancel, which could be days: a waiting order needs no thread
    except (Declined, mesh.Cancelled) as why:
        with task.uncancellable():
            task.step("undo", print, "releasing the", item, "and refunding any payment")
        return f"not shipped: {why}"
    with task.uncancellable():
        task.step("ship", print, "shipping the", item)
    return receipt


with worker:  # a service calls worker.run() instead
    for goods, price in [("book", 1_200), ("piano", 900_000)]:
        placed = worker.client.submit("order", {"item": goods, "cents": price})
        print(worker.client.result(placed, timeout=60))
