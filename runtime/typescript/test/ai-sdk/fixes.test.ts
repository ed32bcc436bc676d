/** The adapter's own retries and refusals are no decisions of a workflow. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { kind } from "../../src/index.js";
import { WorkflowKit } from "../../src/testing/index.js";
import { limit, start, WAYS } from "./kit.js";
import { provider } from "./provider.js";

const workflow = { exact: true, waitForFix: true };

for (const [name, way] of WAYS) {
  test(`${name} waits out an outage, a wrong key, a wrong model and a wrong option`, limit, async (t) => {
    let status = 200;
    let options: object = { nmae: "typo" };
    const { model } = await provider(t, () => ({ status, text: "answer" }));
    const { task } = await start((_, it) => way(it, { model }, options), workflow);
    await assert.rejects(task.result(), /waits for a fix: durable has no option/);
    options = {};
    for (status of [503, 401, 404]) await assert.rejects(task.result(), /waits for a fix/);
    status = 200;
    assert.equal(await task.result(), "answer");
  });

  test(`${name} waits out a wrong key in a child that is not exact, and fails after a refused request`, limit, async (t) => {
    t.mock.method(console, "warn", () => undefined);
    let status = 401;
    const [{ model }, kit] = [await provider(t, () => ({ status })), new WorkflowKit()];
    kit.worker.handle(kind("chat"), (_, it) => way(it, { model })).handle(kind.workflow("order"), (_, it) => it.child("c", "chat", null));
    const task = await kit.client.start("order", null, { id: "t" });
    await assert.rejects(task.result(), /'t:c' waits for a fix/);
    status = 400;
    await assert.rejects(task.result(), { name: "NotCompleted" });
  });

  test(`${name} ends a workflow after a refused request, or after named retries`, limit, async (t) => {
    t.mock.method(console, "warn", () => undefined);
    for (const [status, maxRetries] of [[400], [503, 1]]) {
      const { model } = await provider(t, () => ({ status }));
      const { task } = await start((_, it) => way(it, { model, maxRetries }), workflow);
      await assert.rejects(task.result(), { name: "NotCompleted" });
    }
  });
}
