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
    receipt = task.step("charge", charge, order.customer)
    for parcel in range(1, order.parcels + 1):
        task.step("pack", pack, parcel, id=parcel)
    return f"shipped with {receipt}"


def charge(customer: str) -> str:
    print("charging", customer, flush=True)
    return f"a receipt for {customer}"


def pack(parcel: int) -> None:
    print("packing parcel", parcel, flush=True)
    time.sleep(1)


if __name__ == "__main__":
    print("Waiting for orders. Crash me with: kill -9", os.getpid(), flush=True)
    worker.run()
