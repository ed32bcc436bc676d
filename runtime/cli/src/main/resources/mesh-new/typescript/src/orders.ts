import { setTimeout } from "node:timers/promises";
import { kind, type TaskContext } from "mesh-coordinator";
import { z } from "zod";

const Order = z.object({ customer: z.string(), parcels: z.int() });
type Order = z.infer<typeof Order>;

export const ORDER = kind.workflow<Order, string>("order", { payload: Order });

export async function fulfil(order: Order, task: TaskContext): Promise<string> {
  const receipt = await task.step("charge", () => charge(order.customer));
  for (let parcel = 1; parcel <= order.parcels; parcel++) {
    await task.step("pack", () => pack(parcel), { id: parcel });
  }
  return `shipped with ${receipt}`;
}

function charge(customer: string): string {
  console.log(`charging ${customer}`);
  return `a receipt for ${customer}`;
}

async function pack(parcel: number): Promise<void> {
  console.log(`packing parcel ${parcel}`);
  await setTimeout(1000);
}
