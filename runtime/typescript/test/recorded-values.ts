/** The recorded workflows for types in values, generated defaults, and unknown fields. */

import { randomUUID } from "node:crypto";
import * as v from "valibot";
import { z } from "zod";
import { kind, type Schema, signal, type Worker } from "../src/index.js";
import { end, named, working } from "./recorded-calls.js";
import type { Witness } from "./recorded-workflows.js";

export function registerValues(worker: Worker, witness: Witness): void {
  worker.handle(named("rows"), async (_, task) => {
    const row = { time: new Date(7), sizes: new Map([[1, "one"]]), tags: new Set("ba"), cents: 5n, data: Buffer.of(255), ratio: NaN };
    const { time, sizes, tags, cents, data, ratio } = await task.step("row", working(witness, "row", row));
    return end(task, time.getTime(), sizes.get(1), [...tags.keys()], typeof cents, data.toString("hex"), String(ratio));
  });

  // The day is the same in all readings of one run, so only its form shows that it is generated.
  let days = 0;
  const today = (): string => new Date(days * 86_400_000).toISOString();
  const Ticket = z.object({ topic: z.string(), id: z.string().default(() => randomUUID()), day: z.string().default(today) });
  worker.handle(kind("defaults", { payload: Ticket }), async (first, task) => {
    days++;
    const isKept = async ({ topic, id, day }: typeof first): Promise<boolean> => (await task.step(topic, () => id + day)) === id + day;
    return end(task, await isKept(first), await isKept(await task.signal(signal("ticket", { value: Ticket }))));
  });
}

const Item = z.object({ name: z.string(), count: z.number() });
const Cart = z.object({ items: z.array(Item), saved: z.map(z.string(), Item), gift: Item });
const [tea, jam, oil, pen] = ["tea", "jam", "oil", "pen"].map((name, at) => ({ name, count: at + 1, discount: 10 * (at + 1) }));

const SHAPES: Record<string, Schema<object>> = {
  zod: z.object({
    payment: z.union([z.object({ by: z.literal("card") }), z.object({ by: z.literal("cash") })]),
    saved: z.record(z.string(), Item),
  }),
  valibot: v.object({
    payment: v.union([v.object({ by: v.literal("card") }), v.object({ by: v.literal("cash") })]),
    saved: v.record(v.string(), v.object({ name: v.string(), count: v.number() })),
  }),
};

export function registerStates(worker: Worker): void {
  worker.handle(named("cart-newer"), (_, task) => task.setKeyState({ items: [tea, jam], saved: new Map([["later", oil]]), gift: pen, coupon: "spring" }));
  worker.handle(kind<string, void>("cart-older", { onlyState: true }), async (change, task) => {
    const cart = (await task.keyState(Cart))!;
    const [first, second] = [cart.items[0]!, cart.items[1]!];
    if (change === "moved") first.count = 9;
    const changes: Record<string, Partial<typeof cart>> = {
      moved: { items: [second, cart.gift], gift: first },
      copied: { items: [{ ...second }, { ...first }] },
      keyed: { saved: new Map([["later", { name: "oil", count: 9 }]]) },
      field: { gift: { ...cart.gift, count: 9 } },
      listed: { items: [{ ...first, count: 9 }, second] },
      removed: { items: [second] },
    };
    task.setKeyState({ ...cart, ...changes[change] }, Cart);
  });

  // A strict kind stops unless the library recognizes the union and the record.
  worker.handle(named("shapes-newer"), (_, task) => task.setKeyState({ payment: { by: "card", expires: 2030 }, saved: { later: oil } }));
  worker.handle(kind<string, void>("shapes-older", { strict: true }), async (library, task) => {
    await task.keyState(SHAPES[library]);
    task.setKeyState({ payment: { by: "cash" }, saved: { later: { name: "oil", count: 9 } } }, SHAPES[library]);
  });
}
