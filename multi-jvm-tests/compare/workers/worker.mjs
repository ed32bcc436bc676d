// The TypeScript library's worker of cost.py.
import process from "node:process";
import { GCProfiler, getHeapStatistics } from "node:v8";
import { Client, kind, Worker } from "mesh-coordinator";
import { z } from "zod";

const Order = z.object({ customer: z.string(), cents: z.int() });
const kindOf = (load, exact) => kind(`typescript-${load}`, { payload: Order, result: Order, exact });

const addCent = async (order) => ({ ...order, cents: order.cents + 1 });

async function workflow(order, task, child) {
  for (let i = 0; i < 5; i++) order = await task.step(`add-${i}`, () => addCent(order));
  return await task.child("child", child, order);
}

async function saga(order, task) {
  let refunded = order;
  const undo = async () => task.publish((refunded = await task.step("refund", () => addCent(refunded))));
  for (let id = 0; id < 5; id++) await task.step("add", () => addCent(order), { id, undo });
  task.listen("quote", (_, request) => request.reply(order));
  await task.until(() => false);
}

// Each allocated byte is either still in the heap, or a collection has freed it.
const collections = new GCProfiler();
let freedBytes = 0;
collections.start();
process.stdin.on("data", () => {
  const usedBytes = getHeapStatistics().used_heap_size;
  const { statistics } = collections.stop();
  collections.start();
  for (const it of statistics) freedBytes += it.beforeGC.heapStatistics.usedHeapSize - it.afterGC.heapStatistics.usedHeapSize;
  process.stdout.write(`allocated=${freedBytes + usedBytes};\n`);
});

const worker = new Worker(new Client(), { concurrency: 8 }).handle(kindOf("saga", true), saga);
for (const [prefix, exact] of [["", false], ["exact-", true]]) {
  const child = kindOf(`${prefix}task`, exact);
  worker.handle(child, addCent).handle(kindOf(`${prefix}workflow`, exact), (order, task) => workflow(order, task, child));
}
worker.start();
