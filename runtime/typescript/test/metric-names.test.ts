/** The manual names each counter as Prometheus gets it. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { AggregationTemporality, InMemoryMetricExporter, MeterProvider, PeriodicExportingMetricReader } from "@opentelemetry/sdk-metrics";
import { metrics } from "../src/opentelemetry.js";
import { WorkflowKit } from "../src/testing/index.js";

test("the manual has the name of each counter with its unit, and without as in Node's exporter", async () => {
  const exporter = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const provider = new MeterProvider({ readers: [new PeriodicExportingMetricReader({ exporter })] });
  const kit = new WorkflowKit({ interceptors: [metrics(provider)] });
  kit.worker.handle("job", (_, task) => task.step("a", () => 1));
  await kit.client.run("job", 0);
  await provider.shutdown();
  const names = exporter.getMetrics().at(-1)!.scopeMetrics[0]!.metrics.flatMap(({ descriptor: { name, unit } }) =>
    (unit === "s" ? [name, `${name}.seconds`] : [name]).map((it) => `${it.replaceAll(".", "_")}_total`));
  const manual = readFileSync(new URL("../../../docs/operate/monitoring.md", import.meta.url), "utf8");
  assert.equal(names.length, 8);
  assert.deepEqual(names.filter((it) => !manual.includes(`\`${it}\``)), []);
});
