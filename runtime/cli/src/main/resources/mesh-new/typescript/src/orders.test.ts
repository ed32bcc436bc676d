import assert from "node:assert/strict";
import { test } from "node:test";
import { WorkflowKit } from "mesh-coordinator/testing";
import { fulfil, ORDER } from "./orders.js";

await test("ships an order", async () => {
  // Runs twice: straight through, and with a replay after each step.
  await WorkflowKit.bothWays(async (kit) => {
    kit.worker.handle(ORDER, fulfil);
    const order = await kit.client.start(ORDER, { customer: "Ada", parcels: 1 });
    assert.equal(await order.result(), "shipped with a receipt for Ada");
    await assert.rejects(kit.client.start(ORDER, { customer: "Bob", parcels: 1.5 }), /parcels/);
  });
});
