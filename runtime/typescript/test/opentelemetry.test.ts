/** The spans of tasks, with OpenTelemetry's own SDK. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { context, createTraceState, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { BasicTracerProvider, InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-base";
import { Client, kind, PermanentFailure, Worker, WrongVersion } from "../src/index.js";
import { tracing } from "../src/opentelemetry.js";
import { WorkflowKit } from "../src/testing/index.js";
import { atPeer, unique, url } from "./peer.js";

const exporter = new InMemorySpanExporter();
trace.setGlobalTracerProvider(new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }));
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

test("a task keeps the trace that it names, and has no spans without a trace", async () => {
  const kit = new WorkflowKit({ interceptors: [tracing()] });
  kit.worker.handle("job", (_, task) => task.step("a", () => task.traceparent ?? "none"));
  const traceparent = `00-${"c".repeat(32)}-${"d".repeat(16)}-01`;
  const spans = await spansOf(async () => assert.equal(await kit.client.run("job", 0, { traceparent }), traceparent));
  assert.equal(spans.find((it) => it.name === "run job")?.parentSpanContext?.spanId, "d".repeat(16));
  exporter.reset();
  assert.deepEqual([await kit.client.run("job", 0), exporter.getFinishedSpans()], ["none", []]);
});
