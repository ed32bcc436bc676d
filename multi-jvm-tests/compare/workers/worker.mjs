// The TypeScript library's worker of cost.py.
import process from "node:process";
import { GCProfiler, getHeapStatistics } from "node:v8";
import { Client, kind, Worker } from "mesh-coordinator";
import { z } from "zod";

const Order = z.object({ customer: z.string(), cents: z.int() });
const OPTIONS = { payload: Order, result: Order, ...(process.env.EXACT && { exact: true }) };
const TASK = kind("typescript-task", OPTIONS);
const WORKFLOW = kind("typescript-workflow", OPTIONS);

const addCent = async (order) => ({ ...order, cents: order.cents + 1 });

async function workflow(order, task) {
  for (let i = 0; i < 5; i++) order = await task.step(`add-${i}`, () => addCent(order));
  return await task.child("child", TASK, order);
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

new Worker(new Client(), { concurrency: 8 }).handle(TASK, addCent).handle(WORKFLOW, workflow).start();
