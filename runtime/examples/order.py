"""Two orders, one of them declined: PYTHONPATH=runtime/python python3 runtime/examples/order.py URL"""
import asyncio
import sys
from dataclasses import dataclass

import mesh


@dataclass
class Order:
    item: str
    cents: int


ORDER = mesh.Kind.workflow("order", Order, str)
client = mesh.AsyncClient(sys.argv[1])
worker = mesh.Worker(client)


class Declined(mesh.PermanentFailure):
    """The bank has refused the payment."""


# These two stand for other systems, which would ignore a key that they have seen before.


def request(key: str, text: str) -> None:
    print(text)


def charge(key: str, cents: int) -> str:
    if cents > 10_000:
        raise Declined(f"{cents} cents are too much")
    return f"paid {cents} cents"


@worker.handle(ORDER)
async def fulfil(task: mesh.AsyncTask, order: Order) -> str:
    def send(text: str) -> None:
        request(task.idempotency_key(), text)

    try:
        await task.step("reserve", send, f"reserving the {order.item}",
                        undo=lambda was: task.step("release", send, f"releasing the {order.item}"))
        receipt = await task.step("charge", lambda: charge(task.idempotency_key(), order.cents), retries=3,
                                  undo=lambda was: task.step("refund", send, "refunding any payment"))
    except Declined as why:
        await task.unwind()  # runs both undos, as a cancel does
        return f"not shipped: {why}"
    await task.sleep(0.1)  # time to cancel, which could be days: a waiting order needs no thread
    with task.uncancellable():
        await task.step("ship", send, f"shipping the {order.item}")
    return receipt


async def main() -> None:
    async with client, worker:  # a service awaits worker.serve() instead
        for order in [Order("book", 1_200), Order("piano", 900_000)]:
            placed = await client.start(ORDER, order)
            print(await placed.result(timeout=60))


asyncio.run(main())
