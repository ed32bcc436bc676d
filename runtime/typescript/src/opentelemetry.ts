/** The spans and metrics of tasks for OpenTelemetry. Only this entry of the package needs `@opentelemetry/api`. */

import { inspect } from "node:util";
// eslint-disable-next-line @typescript-eslint/ban-ts-comment
// @ts-ignore: a project of `mesh new` compiles these sources, also without this optional package
import { context, createTraceState, isSpanContextValid, type MeterProvider, metrics as globalMeters, ROOT_CONTEXT, type Span, type SpanContext, SpanKind, SpanStatusCode, trace, type TracerProvider } from "@opentelemetry/api";
import { type Interceptor, PermanentFailure, type RunningTask, type RunOutcome, type StartChanges, WrongVersion } from "./index.js";

const SCOPE = "dev.mesh";
const MAX_STATE_LENGTH = 2048;
const STATE_MEMBER = /^[a-z0-9][a-z0-9_*/@-]{0,255}=[ -<>-~]{1,256}$/;
/** The values of `mesh.task.outcome`, as a peer names them. */
const OUTCOMES: Record<RunOutcome, string> = { completed: "success", waiting: "suspended", continued: "continued", lost: "lost" };

/**
 * Returns an interceptor that gives each new task the current span as its parent, and records the spans
 * `run KIND` and `step NAME`. Only a task with a trace has spans.
 *
 * ```ts
 * const client = new Client({ interceptors: [tracing()] });
 * ```
 *
 * @param provider the global one by default
 */
export function tracing(provider?: TracerProvider): Interceptor {
  const runs = new WeakMap<RunningTask, Span>();
  const tracer = () => (provider ?? trace.getTracerProvider()).getTracer(SCOPE);
  return {
    start(task, next) {
      const current = trace.getSpanContext(context.active());
      return next(task.traceparent === undefined && current && isSpanContextValid(current) ? traceOf(current) : undefined);
    },

    async run(task, next) {
      const submitter = submitterOf(task);
      // The worker may have started inside a span, which the task's children must not take for their parent.
      if (!submitter) return context.with(trace.deleteSpan(context.active()), next);
      const attributes = { "mesh.task.id": task.id, "mesh.task.attempt": task.attempt };
      const span = tracer().startSpan(`run ${task.kind}`, { kind: SpanKind.CONSUMER, attributes }, trace.setSpanContext(ROOT_CONTEXT, submitter));
      runs.set(task, span);
      try {
        span.setAttribute("mesh.task.outcome", OUTCOMES[await within(span, next)]);
      } catch (error) {
        span.setAttribute("mesh.task.outcome", outcomeOf(error));
        setError(span, error);
        throw error;
      } finally {
        span.end();
      }
    },

    async step(task, { name, signal }, next) {
      const run = runs.get(task);
      if (!run) return next();
      const span = tracer().startSpan(`step ${name}`, {}, trace.setSpan(ROOT_CONTEXT, run));
      try {
        await endOfTry(signal, () => within(span, next));
      } catch (error) {
        setError(span, error); // the step's outcome stays that of its work
      } finally {
        span.end();
      }
    },
  };
}

/**
 * Returns an interceptor that records the counters `mesh.attempts*` for runs and `mesh.steps*` for tries of steps, with the attribute `kind`.
 *
 * @param provider the global one by default, which may be registered later
 */
export function metrics(provider?: MeterProvider): Interceptor {
  const countRun = counters(provider, "mesh.attempts", "runs of handlers");
  const countStep = counters(provider, "mesh.steps", "tries of steps");
  return {
    async run({ kind }, next) {
      const beganAt = performance.now();
      countRun(kind, await next().then((it) => OUTCOMES[it], outcomeOf), beganAt);
    },

    async step({ kind }, { signal }, next) {
      const beganAt = performance.now();
      countStep(kind, await endOfTry(signal, next).then(() => "success", () => "failure"), beganAt);
    },
  };
}

function counters(given: MeterProvider | undefined, name: string, what: string): (kind: string, outcome: string, beganAt: number) => void {
  const create = (provider: MeterProvider) => {
    const meter = provider.getMeter(SCOPE);
    return {
      provider,
      succeeded: meter.createCounter(`${name}.succeeded`, { description: `The ${what} that returned a result.` }),
      failed: meter.createCounter(`${name}.failed`, { description: `The ${what} that failed.` }),
      seconds: meter.createCounter(name, { unit: "s", description: `The time that ended ${what} have taken.` }),
    };
  };
  const provider = () => given ?? globalMeters.getMeterProvider();
  let current = create(provider());
  return (kind, outcome, beganAt) => {
    if (current.provider !== provider()) current = create(provider());
    // Zeros count, too, because a rate misses the first failure of a series that begins with it.
    current.succeeded.add(Number(outcome === "success"), { kind });
    current.failed.add(Number(outcome === "failure" || outcome === "permanent_failure"), { kind });
    current.seconds.add((performance.now() - beganAt) / 1000, { kind });
  };
}

function outcomeOf(error: unknown): string {
  return error instanceof WrongVersion ? "wrong_version" : error instanceof PermanentFailure ? "permanent_failure" : "failure";
}

/** A try ends with its abort, also if its work never returns. */
function endOfTry(signal: AbortSignal, work: () => Promise<unknown>): Promise<unknown> {
  const aborted = new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error)));
  return Promise.race([work(), aborted]);
}

function within<T>(span: Span, next: () => T): T {
  return context.with(trace.setSpan(context.active(), span), next);
}

function setError(span: Span, error: unknown): void {
  if (!(error instanceof Error)) return void span.setStatus({ code: SpanStatusCode.ERROR, message: inspect(error) });
  const { name, message, stack } = error;
  const type = name === "Error" ? error.constructor.name : name;
  span.setStatus({ code: SpanStatusCode.ERROR, message: `${name}: ${message}` });
  span.setAttribute("error.type", type).recordException({ name: type, message, stack });
}

/** Writes a span by W3C Trace Context. A long state loses members at its end, and a malformed one is left out. */
function traceOf({ traceId, spanId, traceFlags, traceState }: SpanContext): StartChanges {
  const whole: string = traceState?.serialize() ?? "";
  const state = whole.length <= MAX_STATE_LENGTH ? whole : whole.slice(0, Math.max(0, whole.lastIndexOf(",", MAX_STATE_LENGTH)));
  const traceparent = `00-${traceId}-${spanId}-${(traceFlags & 0xff).toString(16).padStart(2, "0")}`.toLowerCase();
  return { traceparent, tracestate: state.split(",").every((it) => STATE_MEMBER.test(it)) ? state : undefined };
}

function submitterOf({ traceparent = "", tracestate }: RunningTask): SpanContext | undefined {
  const [, traceId = "", spanId = "", flags = ""] = traceparent.split("-");
  const span = { traceId, spanId, traceFlags: parseInt(flags, 16), isRemote: true, traceState: tracestate ? createTraceState(tracestate) : undefined };
  return isSpanContextValid(span) ? span : undefined;
}
