import { setTimeout } from "node:timers/promises";
import { kind, type TaskContext } from "mesh-coordinator";
import { z } from "zod";

const Order = z.object({ customer: z.string(), parcels: z.int() });
type Order = z.infer<typeof Order>;

export const ORDER = kind.workflow<Order, string>("order", { payload: Order });

export async function fulfil(order: Order, task: TaskContext): Promise<string> {
  const receipt = await task.step("charge", (step) => charge(step.idempotencyKey, order.customer));
  for (let parcel = 1; parcel <= order.parcels; parcel++) {
    await task.step("pack", (step) => pack(step.idempotencyKey, parcel), { id: parcel });
  }
  return `shipped with ${receipt}`;
}

// These two stand for other systems, which would ignore a key that they have seen before.

function charge(key: string, customer: string): string {
  console.log(`charging ${customer} with key ${key}`);
  return `a receipt for ${customer}`;
}

async function pack(key: string, parcel: number): Promise<void> {
  console.log(`packing parcel ${parcel} with key ${key}`);
  await setTimeout(1000);
}
