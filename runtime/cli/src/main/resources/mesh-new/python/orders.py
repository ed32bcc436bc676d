import os
import time
from dataclasses import dataclass

import mesh


@dataclass
class Order:
    customer: str
    parcels: int


ORDER = mesh.Kind.workflow("order", Order, str)
worker = mesh.Worker()  # asks the peers in MESH_URL, or else port 7070


@worker.handle(ORDER)
def fulfil(task: mesh.Task, order: Order) -> str:
    receipt = task.step("charge", lambda: charge(task.idempotency_key(), order.customer))
    for parcel in range(1, order.parcels + 1):
        task.step("pack", lambda it: pack(task.idempotency_key(), it), parcel, id=parcel)
    return f"shipped with {receipt}"


# These two stand for other systems, which would ignore a key that they have seen before.


def charge(key: str, customer: str) -> str:
    print("charging", customer, "with key", key, flush=True)
    return f"a receipt for {customer}"


def pack(key: str, parcel: int) -> None:
    print("packing parcel", parcel, "with key", key, flush=True)
    time.sleep(1)


if __name__ == "__main__":
    print("Waiting for orders. Crash me with: kill -9", os.getpid(), flush=True)
    worker.run()
