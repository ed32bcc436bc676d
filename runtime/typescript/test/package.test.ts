import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import * as main from "../src/index.js";
import type * as spans from "../src/opentelemetry.js";
import type * as testing from "../src/testing/index.js";

test("CommonJS gets the same names, and runs a workflow", async () => {
  const require = createRequire(import.meta.url);
  assert.deepEqual(Object.keys(require("mesh-coordinator") as object).sort(), Object.keys(main));
  const { tracing } = require("mesh-coordinator/opentelemetry") as typeof spans;
  const kit = new (require("mesh-coordinator/testing") as typeof testing).WorkflowKit({ interceptors: [tracing()] });
  kit.worker.handle("double", (it, task) => task.step("add", () => 2 * Number(it)));
  assert.equal(await kit.client.run("double", 21), 42);
});
