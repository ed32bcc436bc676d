/** Runs the suite in runtime/conformance/histories, which docs/histories.md defines. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { execute } from "../src/replay/execution.js";
import { Started } from "../src/replay/flow/pending.js";
import { freeze, thaw } from "../src/replay/history/failures.js";
import type { End, Run, StepRequest, WireEntry } from "../src/replay/host/run.js";
import { Cancelled, kind, NotCompleted, type Pending, PermanentFailure, type Request, type Task, TimedOut } from "../src/workflow/index.js";

const SUITE = new URL("../../../conformance/histories/", import.meta.url);
const PADDING = " ".repeat(262_144);

interface Op {
  op: string;
  id: string;
  name: string;
  flag?: string;
  minutes?: number;
  retries?: number;
  emits?: number;
  large?: boolean;
  body?: Op[];
  other?: Op[];
}

interface Given {
  program: string;
  part: string;
  history?: string[];
  notes?: boolean;
  sticky?: boolean;
  values?: Record<string, string>;
  fails?: Record<string, number>;
  trace?: string[];
  end: string;
}

class Declined extends Error {
  constructor(readonly code: number) {
    super();
  }
}

const program = kind<string, string>("program", { errors: [Declined] });

/** Returns the text of a failure that a program may catch; empty for any other error. */
function textOfFailure(error: unknown): string {
  if (error instanceof Declined) return `declined ${error.code}`;
  if (error instanceof PermanentFailure && error.message.startsWith("declined")) return error.message;
  return error instanceof Cancelled ? "cancelled" : error instanceof NotCompleted ? "not completed" : "";
}

function textOf(result: unknown): string {
  if (typeof result !== "object") return `${(result as string | undefined) ?? "over"}`.trimEnd();
  const { status, value, text } = result as Record<string, unknown>;
  return textOf(status ?? value ?? text);
}

const paddedId = (op: Op): string => op.id + (op.large ? PADDING : "");
const spanOf = (op: Op): number => 60_000 * (op.minutes ?? 0);
const statements = (ops: Op[] = []): Op[] => ops.flatMap((it) => [it, ...statements(it.body), ...statements(it.other)]);

class Interpreter {
  readonly seen: string[] = [];
  private latest = "";
  private readonly started = new Map<string, Pending<unknown>>();
  private readonly requests = new Map<string, Request<unknown, unknown>>();

  constructor(private readonly task: Task, private readonly work: (id: string) => number | undefined) {}

  async block(ops: Op[] = []): Promise<void> {
    for (const op of ops) await (this.actions[op.op] ?? this.get)(op);
  }

  private readonly get = (op: Op): Promise<string> => this.see(() => this.item(op));

  private readonly actions: Record<string, (op: Op) => unknown> = {
    SIGNAL: (op) => this.see(async () => this.requests.set(op.id, (await this.item(op)) as Request<unknown, unknown>).get(op.id)),
    REPLY: (op) => this.see(() => this.requests.get(op.name)!.reply(op.id).then(() => "replied")),
    EMIT: (op) => this.task.emit(op.id),
    TAG: (op) => this.task.tag(op.name, op.id),
    START: (op) => this.items(op),
    SLEEP: (op) => this.see(() => this.task.sleep(spanOf(op))),
    SIGNAL_WITHIN: (op) => this.within(op),
    DRAIN: async (op) => {
      while ((await this.within(op)) !== "timed out");
    },
    ALL: async (op) => {
      const items = await this.items(op);
      await this.see(async () => (await this.task.all(items)).map(textOf).join("+"));
    },
    FIRST: async (op) => {
      const items = await this.items(op);
      const winner = await this.see(() => this.task.first(op.id, items));
      await this.see(() => items[Number(winner)]);
    },
    TRY: (op) =>
      this.block(op.body).catch(async (error: unknown) => {
        if (!textOfFailure(error)) throw error;
        await this.block(op.other);
        if (op.flag === "RETHROWS") throw error;
      }),
    UNCANCELLABLE: (op) => this.task.uncancellable(() => this.block(op.body)),
    VERSION: async (op) => {
      const { latest } = this;
      const isNew = await this.see(() => this.task.version(op.name)).finally(() => (this.latest = latest));
      await this.block(isNew === "true" ? op.body : op.other);
    },
    IF: (op) => this.block(this.latest.length % 2 ? op.other : op.body),
    PUBLISH: () => this.task.publish(this.seen.length),
    CONTINUE: (op) => this.see(() => this.task.continueAsNew(paddedId(op))),
    FAIL: () => Promise.reject(new PermanentFailure("gives up")),
  };

  private async guarded<T>(call: () => T): Promise<Awaited<T>> {
    try {
      return await call();
    } catch (error) {
      if (textOfFailure(error)) this.seen.push((this.latest = textOfFailure(error)));
      throw error;
    }
  }

  private async see(call: () => unknown): Promise<string> {
    this.seen.push((this.latest = textOf(await this.guarded(call))));
    return this.latest;
  }

  private within(op: Op): Promise<string> {
    const orTimedOut = (error: Error): unknown => (error instanceof TimedOut ? "timed out" : Promise.reject(error));
    return this.see(() => this.task.signal(op.name, { timeout: spanOf(op) }).catch(orTimedOut));
  }

  private items(op: Op): Promise<Pending<unknown>[]> {
    return this.guarded(() => op.body!.map((it) => this.item(it)));
  }

  private item(op: Op): Pending<unknown> {
    if (op.op === "GET") return this.started.get(op.name)!;
    const pending = this.start(op);
    // The programs see the cancel of a start at once, and a handler only when it awaits.
    if (pending instanceof Started && pending.source instanceof Cancelled) throw pending.source;
    this.started.set(op.id, pending);
    return pending;
  }

  private start(op: Op): Pending<unknown> {
    const { task } = this;
    const span = spanOf(op);
    if (op.op === "STEP") return task.step(op.id, () => this.step(op), { retries: op.retries ?? 0, backoff: { first: span, longest: span } });
    if (op.op === "CHILD") return task.child(op.id, program, paddedId(op), { detached: op.flag === "DETACHED" });
    if (op.op === "VOTE") return task.vote(op.id, { question: op.id, voters: ["ada", "bob", "eve"], needed: 2, within: span });
    if (op.op === "TIMER") return task.timer(op.id, span);
    assert.equal(op.op, "SIGNAL");
    return task.request(op.name);
  }

  private async step(op: Op): Promise<object> {
    const code = this.work(op.id);
    for (let number = 1; number <= (op.emits ?? 0); number++) await this.task.emit(`${op.id}.${number}`);
    if (code) throw op.flag === "PERMANENT" ? new PermanentFailure(`declined ${code}`) : new Declined(code);
    return { text: paddedId(op), size: 1 };
  }
}

const isFailure = (name: string, value: string): boolean => /^(failed|unseen):/.test(name) && value !== "";

function entryOf(line: string): WireEntry {
  const [name = "", value = ""] = line.split(/=(.*)/s);
  if (!isFailure(name, value)) return { name, value };
  const [type, code] = value.split(" ");
  const error =
    type === "declined" ? new Declined(Number(code)) : type === "not" ? new NotCompleted(value) : new PermanentFailure(`declined ${code}`);
  return { name, value: freeze(error, program).entry };
}

function lineOf({ name, value = "", timerMillis, task, detached }: StepRequest): string {
  if (timerMillis !== undefined) return `timer ${name} ${timerMillis}`;
  if (task) return ["child", name, task["kind"], task["payload"], detached ? "detached" : "attached"].map(String).join(" ");
  if (!isFailure(name, value)) return `${name}=${value}`;
  const error = thaw(value, program);
  return `${name}=${textOfFailure(error).replace("declined", error instanceof PermanentFailure ? "permanent" : "declined")}`;
}

function lineOfEnd({ waitFor, continueAsNew, result, wrongVersion, permanent }: End): string {
  if (waitFor) return ["waitFor", ...waitFor].join(" ");
  if (continueAsNew) return ["continueAsNew", continueAsNew.payload, ...continueAsNew.taken.toSorted()].join(" ");
  return result !== undefined ? `result ${result}` : wrongVersion ? "wrongVersion" : permanent ? "permanent" : "error";
}

async function carryOut(given: Given, ops: Op[]): Promise<{ trace: string[]; end: string }> {
  const trace: string[] = [];
  const values = new Map<string, Uint8Array>(Object.entries(given.values ?? {}).map(([name, it]) => [name, Buffer.from(it.replace("*", PADDING))]));
  const steps = given.history?.map(entryOf);
  const run: Run = {
    claimed: { id: "t", kind: "program", token: 1, attempt: 1, payload: JSON.stringify(given.part), notes: given.notes, steps },
    isSerial: true,
    cancelsOnce: !given.sticky,
    // The programs of the suite have no typed kind, and so no policy.
    store: async (requests) => void trace.push(...requests.filter((it) => it.name !== "note:policy").map(lineOf)),
    read: async () => ({}),
    upload: async (data) => {
      const name = `${createHash("sha256").update(data).digest("hex")}-${data.length}`;
      values.set(name, data);
      trace.push(`put ${name}`);
      return name;
    },
    download: async (name) => values.get(name)!,
    later: () => () => {},
    progress: () => {},
    warn: (message) => /^peers of 0.3 ignore|has 0 retries/.test(message) || trace.push(message),
  };
  const report = await execute(run, program, async (part, task) => {
    const interpreter = new Interpreter(task, (id) => {
      trace.push(`work ${id}`);
      return given.fails?.[id];
    });
    await interpreter.block(part === "root" ? ops : statements(ops).find((it) => it.id === part.trimEnd())?.body);
    return interpreter.seen.join(",");
  }).report;
  assert.ok(report);
  await run.store(report.steps);
  return { trace, end: lineOfEnd(report) };
}

const files = readdirSync(SUITE).filter((it) => it.endsWith(".json"));
assert.ok(files.length > 0);
for (const file of files) {
  test(`each run of ${file} has its trace and its end`, async () => {
    const { programs, runs } = JSON.parse(readFileSync(new URL(file, SUITE), "utf8")) as { programs: Record<string, Op[]>; runs: Given[] };
    assert.ok(runs.length > 0);
    for (const [number, given] of runs.entries()) {
      assert.deepEqual({ number, ...(await carryOut(given, programs[given.program]!)) }, { number, trace: given.trace ?? [], end: given.end });
    }
  });
}
