// Two orders, one of them declined. In a project that has installed the package: node order.mjs URL
import { Client, kind, PermanentFailure, Worker } from "mesh-coordinator";

/** The bank has refused the payment. */
class Declined extends PermanentFailure {}

function charge(cents) {
  if (cents > 10_000) throw new Declined(`${cents} cents are too much`);
  return `paid ${cents} cents`;
}

const order = kind("order", { errors: [Declined], exact: true });
const client = new Client(process.argv[2]);

const worker = new Worker(client).handle(order, async ({ item, cents }, task) => {
  let receipt;
  try {
    await task.step("reserve", () => console.log("reserving the", item), {
      undo: () => task.step("release", () => console.log("releasing the", item)),
    });
    receipt = await task.step("charge", () => charge(cents), {
      retries: 3,
      undo: () => task.step("refund", () => console.log("refunding any payment")),
    });
  } catch (why) {
    if (!(why instanceof Declined)) throw why;
    await task.unwind(); // runs both undos, as a cancel does
    return `not shipped: ${why.message}`;
  }
  await task.sleep("100ms"); // time to cancel, which could be days: a waiting order needs no slot
  await task.uncancellable(() => task.step("ship", () => console.log("shipping the", item)));
  return receipt;
});

worker.start(); // a service awaits worker.run() instead
for (const goods of [{ item: "book", cents: 1_200 }, { item: "piano", cents: 900_000 }]) {
  console.log(await client.run(order, goods, { signal: AbortSignal.timeout(60_000) }));
}
await worker.stop();
