/** Runs the suite in runtime/conformance/histories, which docs/internals/histories.md defines. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { execute } from "../src/replay/execution.js";
import { Started } from "../src/replay/flow/pending.js";
import { freeze, thaw, unknownOutcome } from "../src/replay/history/failures.js";
import type { OtherTasks } from "../src/replay/host/other-tasks.js";
import type { WireEntry } from "../src/replay/host/pages.js";
import type { End, Run, StepRequest } from "../src/replay/host/run.js";
import { Encoded } from "../src/values/encoding.js";
import { Cancelled, kind, MeshError, NotCompleted, OutcomeUnknown, PermanentFailure, RetryAfter, signal, StepStopped, TimedOut } from "../src/workflow/index.js";
import type { ChildHandle, ExactRequest, Pending, RunningStep, SagaContext, Schema, Signal } from "../src/workflow/index.js";

const SUITE = new URL("../../../conformance/histories/", import.meta.url);
const PADDING = " ".repeat(262_144);
const UNTRACED = ["note:types", "note:policy", "note:failure", "note:stack", "note:fix", "note:decided", "note:try"];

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
  arrives?: string[];
  exact?: boolean;
  cleanup?: boolean;
  level?: number;
  seed?: string;
  failures?: number;
  ownRetries?: number;
  warns?: boolean;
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
const exactProgram = kind<string, string>("program", { errors: [Declined], retries: 2, backoff: { first: "1m", longest: "1m" }, exact: true });

const TEXT: Schema<string> = {
  "~standard": { version: 1, vendor: "suite", validate: (value) => (typeof value === "string" ? { value } : { issues: [{ message: "is no text" }] }) },
};
const OPTIONS_OF_FLAGS: Record<string, object> = { NOT_RETRIED: { doNotRetry: [Declined] }, BEATS: { heartbeatTimeout: "1h" }, OWN_ID: { taskId: "own" } };

/** Returns the text of a failure that a program may catch; empty for any other error. */
function textOfFailure(error: unknown): string {
  if (error instanceof Declined) return `declined ${error.code}`;
  if (error instanceof PermanentFailure && error.message.startsWith("declined")) return error.message;
  if (error instanceof OutcomeUnknown) return `declined or done ${error.message.split("'")[1]}`;
  if (error instanceof NotCompleted && error.supersededBy) return `superseded ${error.supersededBy}`;
  if (error instanceof StepStopped) return "stopped";
  return error instanceof Cancelled ? "cancelled" : error instanceof NotCompleted ? "not completed" : "";
}

function textOf(result: unknown): string {
  if (typeof result !== "object") return `${(result as string | undefined) ?? "over"}`.trimEnd();
  const { status, value, text } = result as Record<string, unknown>;
  return textOf(status ?? value ?? text);
}

/** Returns the name of a statement's call, and the option with its id if it has one. */
function nameAndId(op: Op): [string, { id?: string | number }] {
  const [name = "", id] = op.id.split(/~(.*)/s);
  return [name, id === undefined ? {} : { id: /^-?\d+$/.test(id) ? Number(id) : id }];
}

const paddedId = (op: Op): string => op.id + (op.large ? PADDING : "");
const spanOf = (op: Op): number => 60_000 * (op.minutes ?? 0);
const statements = (ops: Op[] = []): Op[] => ops.flatMap((it) => [it, ...statements(it.body), ...statements(it.other)]);

class Interpreter {
  readonly seen: string[] = [];
  private latest = "";
  private winner = "";
  private was = (): string => "";
  private readonly started = new Map<string, Pending<unknown>>();
  private readonly requests = new Map<string, ExactRequest<unknown, unknown>>();
  private readonly listeners = new Map<string, { close(): void }>();

  constructor(private readonly task: SagaContext, private readonly given: Given, private readonly trace: string[]) {}

  async block(ops: Op[] = []): Promise<void> {
    for (const op of ops) await (this.actions[op.op] ?? this.get)(op);
  }

  private readonly get = (op: Op): Promise<string> => this.see(() => this.item(op));

  private readonly actions: Record<string, (op: Op) => unknown> = {
    SIGNAL: (op) => this.see(async () => this.requests.set(op.id, (await this.item(op)) as ExactRequest<unknown, unknown>).get(op.id)),
    REPLY: (op) => this.see(() => this.requests.get(op.name)!.reply(op.id).then(() => "replied")),
    REJECT: (op) => this.see(() => this.requests.get(op.name)!.reject(op.id).then(() => "rejected")),
    SENDER: (op) => this.see(() => this.requests.get(op.name)!.headers["user"] ?? "nobody"),
    LAST_SENDER: (op) => this.see(() => this.task.headersOf(op.name)["user"] ?? "nobody"),
    LISTEN: (op) => this.listeners.set(op.id, this.task.listen(this.signalOf(op), (_, request) => this.hear(op, request))),
    CLOSE: (op) => this.listeners.get(op.name)!.close(),
    UNTIL: (op) => this.see(() => this.task.until(() => this.seen.includes(op.name), op.minutes ? { timeout: spanOf(op) } : {})),
    SIGNAL_TASK: (op) => this.see(() => this.task.signalTask(op.id, op.name, "go", op.id)),
    CANCEL_TASK: (op) => this.see(() => this.task.cancelTask(op.id, op.name)),
    SIGNAL_OR_START: (op) => this.see(() => this.task.signalOrStart(op.id, program, op.id, { id: op.name }, "go", op.id)),
    REPLAYING: () => this.see(() => this.task.isReplaying),
    RETIRE: (op) => this.task.retireVersion(op.name),
    UNTAG: (op) => this.task.untag(op.name),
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
        this.winner = (error as NotCompleted).supersededBy ?? "";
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
    DRAW: (op) => this.see(() => this.draw(op.name)),
    KEY_STATE: () => this.see(async () => (await this.task.keyState()) ?? "none"),
    SET_KEY_STATE: (op) => this.task.setKeyState(op.name),
    GIVE_UP: (op) => this.task.giveUp(this.started.get(op.name)!),
    CANCEL: (op) => this.guarded(() => this.child(op).cancel()),
    SEND: (op) => this.guarded(() => this.child(op).signal("go", op.id)),
    UNWIND: () => this.task.unwind(),
    DROP_UNDOS: () => this.task.dropUndos(),
    DROP_UNDO: (op) => this.task.dropUndos(this.started.get(op.name)!),
    WAS: () => this.trace.push(this.was()),
    CHILD_ID: (op) => this.see(() => this.child(op).id()),
    RESULT_OF: (op) => this.see(() => this.task.resultOf(op.name)),
    WINNER: () => this.see(() => this.task.winner(program, this.winner)),
    ATTEMPT: () => this.task.attempt,
    BRANCHES: (op) => Promise.all(op.body!.map((it) => this.block([it]))),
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

  private async draw(call: string): Promise<string> {
    if (call === "now") return `${(await this.task.now()).getTime()}`.padStart(19, "0");
    return call === "uuid" ? this.task.uuid() : (await this.task.random()).toFixed(17);
  }

  private signalOf(op: Op): Signal {
    return signal<unknown>(op.name, this.given.exact ? { value: TEXT } : {});
  }

  private async hear(op: Op, request: ExactRequest<unknown, unknown>): Promise<void> {
    this.requests.set(op.id, request);
    await this.see(() => request);
    await this.block(op.body);
  }

  private within(op: Op): Promise<string> {
    const orTimedOut = (error: Error): unknown => (error instanceof TimedOut ? "timed out" : Promise.reject(error));
    return this.see(() => this.task.signal(this.signalOf(op), { timeout: spanOf(op) }).catch(orTimedOut));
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

  private child(op: Op): ChildHandle<unknown> {
    return this.started.get(op.name) as ChildHandle<unknown>;
  }

  private undo(op: Op, was: { key: string; result?: unknown }): Promise<void> {
    this.was = () => `was ${was.key} ${textOf(was.result ?? "none")}`;
    return this.block(op.other);
  }

  private start(op: Op): Pending<unknown> {
    const { task } = this;
    const span = spanOf(op);
    const [name, id] = nameAndId(op);
    const undo = op.other ? { undo: this.undo.bind(this, op) } : {};
    const options = { ...id, ...undo, ...OPTIONS_OF_FLAGS[op.flag ?? ""] };
    if (op.op === "STEP") {
      const retries = op.retries === -1 ? {} : { retries: op.retries ?? 0, backoff: { first: span, longest: span } };
      return task.step(name, (step) => this.step(op, step), { ...options, ...retries, finalFailure: op.flag === "FINAL", atMostOnce: op.flag === "ONCE" });
    }
    if (op.op === "CHILD") return task.child(name, program, paddedId(op), { ...options, detached: op.flag === "DETACHED" });
    if (op.op === "VOTE") return task.vote(name, { question: op.id, voters: ["ada", "bob", "eve"], needed: 2, within: span }, id);
    if (op.op === "TIMER") return task.timer(name, span, id);
    assert.equal(op.op, "SIGNAL");
    return task.request(this.signalOf(op));
  }

  private async step(op: Op, step: RunningStep): Promise<unknown> {
    this.trace.push(`work ${op.id}`);
    for (let number = 1; number <= (op.emits ?? 0); number++) await this.task.emit(`${op.id}.${number}`);
    if (op.flag === "BEATS") step.heartbeat();
    if (op.flag === "ASKS") this.trace.push(`key ${step.idempotencyKey} try ${step.tryNumber}`);
    if (op.flag === "RESUMABLE") await step.checkpoint.save(((await step.checkpoint.load<number>()) ?? 0) + 1);
    const code = this.given.fails?.[op.id];
    if (code && op.flag === "RETRY_AFTER") throw new RetryAfter("busy", 60_000 * code);
    if (code) throw op.flag === "PERMANENT" ? new PermanentFailure(`declined ${code}`) : new Declined(code);
    return op.flag === "RESUMABLE" ? op.id : { text: paddedId(op), size: 1 };
  }
}

const isFailure = (name: string, value: string): boolean => /^(failed|unseen|cause):/.test(name) && value !== "";

function storedFailure(text: string): string {
  const [type, last = ""] = text.split(/ (?=\S+$)/);
  const stored = (error: Error): string => freeze(error, program).entry;
  if (type === "declined") return stored(new Declined(Number(last)));
  if (type === "permanent") return stored(new PermanentFailure(`declined ${last}`));
  if (type === "stopped") return stored(new StepStopped(text));
  if (type === "declined or done") return unknownOutcome(last);
  return stored(Object.assign(new NotCompleted(text), type === "superseded" ? { supersededBy: last } : {}));
}

function entryOf(line: string): WireEntry {
  const [name = "", value = ""] = line.split(/=(.*)/s);
  return { name, value: isFailure(name, value) ? storedFailure(value) : value };
}

function lineOf({ name, value = "", timerMillis, task, detached, taskId }: StepRequest): string {
  if (timerMillis !== undefined) return `timer ${name} ${timerMillis}`;
  if (task) return ["child", name, task["kind"], task["payload"], detached ? "detached" : "attached", ...(taskId ? [taskId] : [])].map(String).join(" ");
  if (/^mesh\.(now|uuid|random)|^aside:/.test(name)) return `${name}=?`;
  if (name === "unwind:") return `${name}=${value.split(" ")[0]}`;
  if (!isFailure(name, value)) return `${name}=${value}`;
  const error = thaw(value, program);
  return `${name}=${textOfFailure(error).replace("declined", error instanceof PermanentFailure ? "permanent" : "declined")}`;
}

function lineOfEnd({ waitFor, continueAsNew, result, wrongVersion, permanent }: End): string {
  if (waitFor) return ["waitFor", ...waitFor].join(" ");
  if (continueAsNew) return ["continueAsNew", continueAsNew.payload, ...continueAsNew.taken.toSorted()].join(" ");
  return result !== undefined ? `result ${result}` : wrongVersion ? "wrongVersion" : permanent ? "permanent" : "error";
}

function otherTasks(trace: string[]): OtherTasks {
  const send = async (verb: string, taskId: string, id: string): Promise<boolean> => {
    trace.push(`${verb} ${taskId} ${id}`);
    if (taskId === "down") throw new MeshError("refused", 503, "unavailable");
    if (taskId === "ended" && verb === "start") throw new MeshError("refused", 409, "conflict");
    return taskId !== "missing" && taskId !== "ended";
  };
  return {
    encodeSignal: () => new Encoded(() => ""),
    encodePayload: () => new Encoded(() => ""),
    isOpen: async () => false,
    signal: (taskId, _name, _value, { id }) => send("signal", taskId, id),
    signalOrStart: (_kind, _payload, task, _name, _value, { id }) => send("start", task.id, id),
    cancel: async (taskId) => void trace.push(`cancel ${taskId}`),
  };
}

async function carryOut(given: Given, ops: Op[]): Promise<{ trace: string[]; end: string }> {
  const trace: string[] = [];
  const values = new Map<string, Uint8Array>(Object.entries(given.values ?? {}).map(([name, it]) => [name, Buffer.from(it.replace("*", PADDING))]));
  const { history = [], arrives = [], level, seed, failures, ownRetries, notes = level !== undefined } = given;
  const id = given.cleanup ? "t:cleanup" : "t";
  const serialKey = history.some((it) => it.startsWith("key:")) ? "k" : undefined;
  const untraced = given.warns ? [...UNTRACED, "note:warnings"] : UNTRACED;
  const isTraced = (name: string): boolean => (name === "note:calls" ? [...history, ...trace].includes("mesh.exact=true") : !untraced.includes(name));
  const run: Run = {
    claimed: { id, kind: "program", token: 1, attempt: 1, payload: JSON.stringify(given.part), notes, level, seed, failures, ownRetries, serialKey, steps: history.map(entryOf) },
    isSerial: true,
    isUntyped: !given.sticky,
    store: async (requests) => requests.forEach((it) => isTraced(it.name) && trace.push(lineOf(it))),
    read: async (from) => ({ steps: [...history, ...arrives].slice(from).map(entryOf) }),
    upload: async (data) => {
      const name = `${createHash("sha256").update(data).digest("hex")}-${data.length}`;
      values.set(name, data);
      trace.push(`put ${name}`);
      return name;
    },
    download: async (name) => values.get(name)!,
    others: otherTasks(trace),
    later: () => () => {},
    progress: () => {},
    warn: (message) => given.warns || /^peers of 0.3 ignore|has 0 retries|has no promise hooks|needs feature level 4, so/.test(message) || trace.push(message),
  };
  const report = await execute(run, given.exact ? exactProgram : program, async (part, task) => {
    const interpreter = new Interpreter(task, given, trace);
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
  const { programs, runs } = JSON.parse(readFileSync(new URL(file, SUITE), "utf8")) as { programs: Record<string, Op[]>; runs: Given[] };
  assert.ok(runs.length > 0);
  for (const [number, given] of runs.entries()) {
    const isExact = given.exact && [...(given.history ?? []), ...(given.trace ?? [])].includes("mesh.exact=true");
    test(`${isExact ? "exact " : ""}run ${number} of ${file} has its trace and its end`, async () => {
      assert.deepEqual(await carryOut(given, programs[given.program]!), { trace: given.trace ?? [], end: given.end });
    });
  }
}
