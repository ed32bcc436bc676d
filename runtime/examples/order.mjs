// Two orders, one of them declined. In a project that has installed the package: node order.mjs URL
import { Client, kind, PermanentFailure, Worker } from "mesh-coordinator";

/** The bank has refused the payment. */
class Declined extends PermanentFailure {}

// These two stand for other systems, which would ignore a key that they have seen before.

function request(key, text) {
  console.log(text);
}

function charge(key, cents) {
  if (cents > 10_000) throw new Declined(`${cents} cents are too much`);
  return `paid ${cents} cents`;
}

const order = kind.workflow("order", { errors: [Declined] });
const client = new Client(process.argv[2]);

const worker = new Worker(client).handle(order, async ({ item, cents }, task) => {
  let receipt;
  try {
    await task.step("reserve", (step) => request(step.idempotencyKey, `reserving the ${item}`), {
      undo: () => task.step("release", (step) => request(step.idempotencyKey, `releasing the ${item}`)),
    });
    receipt = await task.step("charge", (step) => charge(step.idempotencyKey, cents), {
      retries: 3,
      undo: () => task.step("refund", (step) => request(step.idempotencyKey, "refunding any payment")),
    });
  } catch (why) {
    if (!(why instanceof Declined)) throw why;
    await task.unwind(); // runs both undos, as a cancel does
    return `not shipped: ${why.message}`;
  }
  await task.sleep("100ms"); // time to cancel, which could be days: a waiting order needs no slot
  await task.uncancellable(() => task.step("ship", (step) => request(step.idempotencyKey, `shipping the ${item}`)));
  return receipt;
});

worker.start(); // a service awaits worker.run() instead
for (const goods of [{ item: "book", cents: 1_200 }, { item: "piano", cents: 900_000 }]) {
  console.log(await client.run(order, goods, { signal: AbortSignal.timeout(60_000) }));
}
await worker.stop();
