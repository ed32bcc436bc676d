// Handles orders like the class OrderHandler: node orders.mjs BOOKS URL...
import { appendFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { Cancelled, Client, PermanentFailure, Worker, kind, signal } from "mesh-coordinator";

const ANSWER_MILLIS = 10;
const [books, ...urls] = process.argv.slice(2);

function callsOf(task, { cents, covered }) {
  async function book(effect, amount) {
    appendFileSync(books, `${task.id} ${effect} ${amount} typescript\n`);
    await setTimeout(ANSWER_MILLIS);
  }
  async function charge() {
    await book(covered ? "charge" : "decline", cents);
    if (!covered) throw new PermanentFailure("the bank has declined the charge");
  }
  return { charge, step: (effect, amount, options) => task.step(effect, () => book(effect, amount), options) };
}

async function order({ items, cents, covered }, task) {
  const { charge, step } = callsOf(task, { cents, covered });
  try {
    await step("reserve", items);
    await task.step("charge", charge);
    await task.signal("approved");
  } catch (error) {
    if (error instanceof Cancelled) {
      await task.uncancellable(async () => {
        await step("refund", cents);
        await step("release", items);
      });
    }
    if (!(error instanceof PermanentFailure)) throw error;
    await task.sleep(100);
    await step("release", items);
    return "declined";
  }
  await step("ship", items);
  return "shipped";
}

async function exactOrder({ items, cents, covered }, task) {
  const { charge, step } = callsOf(task, { cents, covered });
  await step("reserve", items, { undo: () => step("release", items) });
  try {
    await task.step("charge", charge, { undo: () => covered && step("refund", cents) });
  } catch (error) {
    if (!(error instanceof PermanentFailure)) throw error;
    await task.sleep(100);
    await task.unwind();
    return "declined";
  }
  let isShipped = false;
  task.listen(signal("approved"), async () => {
    await step("ship", items);
    isShipped = true;
  });
  await task.until(() => isShipped);
  return "shipped";
}

await new Worker(new Client({ urls }), { concurrency: 4, lease: "5s" })
  .handle("typescript-order", order)
  .handle(kind("exact-typescript-order", { exact: true }), exactOrder)
  .run();
