/** The spans and metrics of tasks, with OpenTelemetry's own SDK. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { context, createTraceState, metrics as globalMeters, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { AggregationTemporality, InMemoryMetricExporter, MeterProvider, PeriodicExportingMetricReader } from "@opentelemetry/sdk-metrics";
import { InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { Client, kind, PermanentFailure, Worker, WrongVersion } from "../src/index.js";
import { metrics, tracing } from "../src/opentelemetry.js";
import { WorkflowKit } from "../src/testing/index.js";
import { atPeer, unique, url } from "./peer.js";

const exporter = new InMemorySpanExporter();
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
const tracer = trace.getTracer("test");

/** Makes a call inside the span "request", whose trace has a state. Returns the spans that have ended meanwhile. */
async function spansOf(call: () => Promise<unknown>): Promise<ReadableSpan[]> {
  exporter.reset();
  const remote = { traceId: "a".repeat(32), spanId: "b".repeat(16), traceFlags: 1, traceState: createTraceState("shop=1") };
  await tracer.startActiveSpan("request", {}, trace.setSpanContext(context.active(), remote), (span) => call().finally(() => span.end()));
  return exporter.getFinishedSpans();
}

function linesOf(spans: ReadableSpan[]): string[] {
  const parentOf = (span: ReadableSpan) => spans.find((it) => it.spanContext().spanId === span.parentSpanContext?.spanId)?.name;
  const lineOf = (it: ReadableSpan) => [it.name, "<", parentOf(it), it.attributes["mesh.task.outcome"], it.status.code === SpanStatusCode.ERROR && it.status.message];
  return spans.filter((it) => it.name !== "request").map((it) => lineOf(it).filter(Boolean).join(" ")).sort();
}

async function checkWorkflow(client: Client, worker: Worker, start = (): unknown => undefined): Promise<void> {
  const suffix = unique();
  let tries = 0;
  worker.handle(`ship${suffix}`, () => "shipped").handle(`order${suffix}`, async (_, task) => {
    await task.step("pay", () => (++tries < 2 ? Promise.reject(new Error("busy")) : tracer.startSpan("bank").end()), { backoff: { first: 200, longest: 200 } });
    return task.child("ship", `ship${suffix}`, 0);
  });
  start();
  const spans = await spansOf(() => client.run(`order${suffix}`, 0, { id: suffix }));
  assert.deepEqual([...new Set(linesOf(spans).map((it) => it.replaceAll(suffix, "")))], [
    "bank < step pay",
    "run order < request success",
    "run order < request suspended",
    "run ship < run order success",
    "step pay < run order",
    "step pay < run order Error: busy",
  ]);
  const run = spans.find((it) => it.name.startsWith("run order"))!;
  assert.deepEqual([run.kind, run.instrumentationScope.name], [SpanKind.CONSUMER, "dev.mesh"]);
  assert.deepEqual(run.attributes, { "mesh.task.id": suffix, "mesh.task.attempt": 1, "mesh.task.outcome": "suspended" });
  for (const it of spans) assert.equal(it.spanContext().traceState?.serialize(), "shop=1");
}

test("runs, steps and children hang below the caller's span, and a wait is no error", async () => {
  const kit = new WorkflowKit({ interceptors: [tracing()] });
  await checkWorkflow(kit.client, kit.worker);
});

test("the trace travels through a peer", atPeer, async (t) => {
  const client = new Client({ urls: url, interceptors: [tracing()], log: () => undefined });
  const worker = new Worker(client, { grace: 0 });
  t.after(() => worker.stop());
  await checkWorkflow(client, worker, () => worker.start());
});

test("a failed run has its outcome, and a step's span ends with its time-out", async () => {
  const kit = new WorkflowKit({ interceptors: [tracing()] });
  kit.worker.handle(kind("job", { retries: 0 }), (how, task) => {
    if (how === "hang") return task.step("a", () => new Promise(() => undefined), { timeout: 1 });
    throw new (how === "old" ? WrongVersion : PermanentFailure)("no");
  });
  const spans = await spansOf(() => Promise.allSettled(["hang", "old", "bad"].map((it) => kit.client.run("job", it))));
  assert.deepEqual(linesOf(spans), [
    "run job < request failure TimedOut: step 'a' has taken more than 1 ms",
    "run job < request permanent_failure PermanentFailure: no",
    "run job < request wrong_version WrongVersion: no",
    "step a < run job TimedOut: step 'a' has taken more than 1 ms",
  ]);
});

test("spans carry the class and the stack of an error, also after undos", async () => {
  class Declined extends Error {}
  const kit = new WorkflowKit({ interceptors: [tracing()] });
  kit.worker.handle(kind("job", { retries: 0, exact: true }), async (_, task) => {
    await task.step("book", () => 1, { undo: () => task.sleep(1) });
    await task.step("pay", () => Promise.reject(new Declined("no")), { retries: 0 }).catch(() => undefined);
    throw new RangeError("no");
  });
  const spans = await spansOf(() => assert.rejects(kit.client.run("job", 0)));
  const events = spans.flatMap((it) => it.events.map(({ attributes }) => [it.name, it.attributes["mesh.task.outcome"], it.attributes["error.type"], String(attributes?.["exception.stacktrace"]).includes("opentelemetry.test")].join()));
  assert.deepEqual([...new Set(events)], ["step pay,,Declined,true", "run job,failure,RangeError,true"]);
});

test("metrics count runs and tries, but no waits or replayed steps, with a provider that comes later", async () => {
  const kit = new WorkflowKit({ interceptors: [metrics()] });
  kit.worker.handle(kind("job", { retries: 0 }), async (hangs, task) => {
    await task.step("a", () => 1);
    await task.sleep(1);
    if (hangs) await task.step("b", () => new Promise(() => undefined), { timeout: 1 });
  });
  await kit.client.run("job", false);
  const exported = new InMemoryMetricExporter(AggregationTemporality.CUMULATIVE);
  const provider = new MeterProvider({ readers: [new PeriodicExportingMetricReader({ exporter: exported })] });
  globalMeters.setGlobalMeterProvider(provider);
  await kit.client.run("job", false);
  await assert.rejects(kit.client.run("job", true));
  await provider.shutdown();
  const lines = exported.getMetrics().at(-1)!.scopeMetrics[0]!.metrics.flatMap(({ descriptor: { name, unit }, dataPoints }) =>
    dataPoints.map((it) => [name, it.attributes["kind"], unit === "s" ? Number(it.value) > 0 : Number(it.value)].join(" ")));
  assert.deepEqual(lines.sort(), ["mesh.attempts job true", "mesh.attempts.failed job 1", "mesh.attempts.succeeded job 1", "mesh.steps job true", "mesh.steps.failed job 1", "mesh.steps.succeeded job 2"]);
});

test("a task keeps the trace that it names, and has no spans without a trace", async () => {
  const kit = new WorkflowKit({ interceptors: [tracing()] });
  kit.worker.handle("job", (_, task) => task.step("a", () => task.traceparent ?? "none"));
  const traceparent = `00-${"c".repeat(32)}-${"d".repeat(16)}-01`;
  const spans = await spansOf(async () => assert.equal(await kit.client.run("job", 0, { traceparent }), traceparent));
  assert.equal(spans.find((it) => it.name === "run job")?.parentSpanContext?.spanId, "d".repeat(16));
  exporter.reset();
  assert.deepEqual([await kit.client.run("job", 0), exporter.getFinishedSpans()], ["none", []]);
});
