import { randomUUID } from "node:crypto";
import { type Data, field, MAX_VALUE_BYTES } from "../../values/data.js";
import { type Duration, millis } from "../../values/durations.js";
import { encode, type Soon } from "../../values/encoding.js";
import { InvalidValue } from "../../values/errors.js";
import type { Schema } from "../../values/schema.js";
import { PermanentFailure, TimedOut } from "../../workflow/errors.js";
import type { TaskHeaders } from "../../workflow/headers.js";
import { checkName, checkOptions, checkRange, checkSchemas, type Kind, kindOf, type Signal, signalOf } from "../../workflow/kinds.js";
import { checkPolicy } from "../../workflow/policies.js";
import type { Child, ChildOptions, Pending, Request, ResumableStep, StepOptions, TaskContext, Verdict, Vote } from "../../workflow/task.js";
import { type Flow, VOTE, WINNER } from "../flow/flow.js";
import { type Door, Started } from "../flow/pending.js";
import { nextLoop } from "../flow/turns.js";
import { AllWait, FirstWait, MAX_AWAITED } from "../flow/waits.js";
import { NextSignal, signalEntry, Source, Step } from "../history/sources.js";
import { ignore, RunEnded } from "../host/host.js";
import { scopes } from "../host/scope.js";
import { planOf } from "./steps.js";

const MAX_STATE_BYTES = 32 * 1024;

/** Reads the result of `now`, which is plain JSON at every feature level. */
const INSTANT: Schema<Date> = {
  "~standard": { version: 1, vendor: "mesh-coordinator", validate: (it) => ({ value: new Date(it as string) }) },
};

interface Within {
  readonly timeout: Duration;
}

/** The calls of a handler. They check and translate their arguments; `TaskContext` says what they mean. */
export class Calls implements TaskContext {
  readonly id: string;
  readonly kind: string;
  token: number;
  readonly key: string | undefined;
  readonly tenant: string | undefined;
  readonly traceparent: string | undefined;
  tags: Readonly<Record<string, string>>;
  readonly headers: TaskHeaders;
  readonly #door: Door;
  readonly #flow: Flow;
  readonly #loss: AbortController;

  constructor(door: Door, loss: AbortController) {
    const { claimed } = door.flow.host.run;
    this.#door = door;
    this.#flow = door.flow;
    this.#loss = loss;
    this.id = door.flow.history.text("cancel:") || claimed.id;
    this.kind = claimed.kind;
    this.token = claimed.token;
    this.key = claimed.serialKey;
    this.tenant = claimed.fairTenant;
    this.traceparent = claimed.traceparent;
    this.tags = claimed.tags ?? {};
    this.headers = door.flow.host.headers;
    door.flow.host.onResume = () => {
      const { token, tags = {} } = door.flow.host.run.claimed;
      [this.token, this.tags] = [token, tags];
    };
  }

  get attempt(): number {
    this.#flow.host.hasAskedForAttempt = true;
    this.#flow.history.openSteps.clear(); // the handler may take another way in each attempt
    return this.#flow.host.run.claimed.attempt;
  }

  get abortSignal(): AbortSignal {
    return this.#loss.signal;
  }

  step<T>(name: string, work: (step: ResumableStep) => T | PromiseLike<T>, options: StepOptions<T> = {}): Pending<T> {
    const { interception } = this.#flow;
    return this.#step(name, interception && typeof work === "function" ? interception.step(work) : work, options);
  }

  /** Starts a step that no interceptor sees. */
  #step<T>(name: string, work: (step: ResumableStep) => unknown, options: StepOptions<T> = {}): Pending<T> {
    return this.#door.start(() => {
      const { cancels, names, steps } = this.#flow;
      const plan = planOf(this.#flow, `step '${checkName(name)}'`, work, options);
      cancels.checkMayStart();
      const step = new Step(names.named("", name, options.args), options.result, plan);
      steps.add(step);
      return step;
    });
  }

  now(): Pending<Date> {
    return this.#step(this.#unnamed("mesh.now."), () => this.#flow.host.run.now?.() ?? new Date(), { result: INSTANT });
  }

  uuid(): Pending<string> {
    return this.#step(this.#unnamed("mesh.uuid."), () => randomUUID());
  }

  random(): Pending<number> {
    return this.#step(this.#unnamed("mesh.random."), () => Math.random());
  }

  #unnamed(prefix: string): string {
    return this.#door.call(() => this.#flow.unnamed(prefix)) ?? prefix;
  }

  child<P, R>(name: string, kind: Kind<P, R> | string, payload: P, options: ChildOptions = {}): Child<R> {
    const door = this.#door;
    const child = door.start<R>(() => {
      const its = kindOf(kind);
      const { detached = false, ...fields } = options;
      const { host, names, values } = this.#flow;
      const entry = names.named("child:", name, [its.name, payload], values.rules.isStrict);
      checkPolicy(kind, (it) => host.run.warn(it));
      const rules = { admitsMisfit: true, isStrict: values.rules.isStrict || its.strict === true };
      const data = (): Soon<Data> => values.write(`the payload of child '${name}'`, payload, its.payload, rules);
      this.#flow.startChild(entry, its.name, fields, data, detached);
      return new Source(entry, its.result);
    });
    const id = (): Promise<string> => door.promise(() => door.turns.chore(() => this.#flow.childId(door.sourceOf(child).entry)));
    return Object.assign(child, { id });
  }

  vote(name: string, vote: Vote): Child<Verdict> {
    const payload = this.#door.call(() => {
      const what = `vote '${name}'`;
      this.#flow.host.requireNotes(`the handler asks for the ${what}`);
      checkOptions(what, vote, ["question", "voters", "needed", "within"]);
      const { question, voters, needed, within } = vote;
      if (typeof voters !== "object" || new Set(voters).size !== voters.length) {
        throw new InvalidValue(`${what} has the voters '${String(voters)}'; give an array that names each voter once`);
      }
      checkRange(`the needed approvals of ${what}`, needed, 1, voters.length);
      return { question, voters, needed, withinMillis: checkRange(`the time of ${what} in ms`, millis(within), 1, Infinity) };
    });
    return this.child<unknown, Verdict>(name, VOTE, payload);
  }

  winner<P, R>(kind: Kind<P, R> | string, id: string): Child<R> {
    const follower = this.#door.call((): Kind<unknown, R> => {
      if (typeof id !== "string" || !id) throw new InvalidValue(`the winner '${String(id)}' is no id of a task; pass the error's supersededBy`);
      if (!this.#flow.host.isAtLevel3) {
        throw new InvalidValue(`the handler waits for the winner '${id}', for which all peers need release 0.5; finish the upgrade, and retry this task`);
      }
      return { ...kindOf<unknown, R>(WINNER), result: kindOf(kind).result };
    });
    return this.child(WINNER, follower ?? WINNER, id);
  }

  sleep(span: Duration): Pending<void> {
    return this.#door.start(() => this.#flow.startUnnamedTimer("sleep:", millis(span)));
  }

  timer(name: string, span: Duration): Pending<void> {
    return this.#door.start(() => {
      const { names } = this.#flow;
      names.countWait();
      return this.#flow.startTimer(names.named("timer:", name), millis(span));
    });
  }

  signal<T>(signal: Signal<T> | string): Pending<T>;
  signal<T>(signal: Signal<T> | string, options: Within): Promise<T>;
  signal<T>(signal: Signal<T> | string, options?: Within): Promise<T> {
    return this.#take(() => this.#next(signalOf(signal)), options);
  }

  request<T, R>(signal: Signal<T, R> | string): Pending<Request<T, R>>;
  request<T, R>(signal: Signal<T, R> | string, options: Within): Promise<Request<T, R>>;
  request<T, R>(signal: Signal<T, R> | string, options?: Within): Promise<Request<T, R>> {
    return this.#take(() => {
      const declared = signalOf(signal);
      const next = this.#next(declared);
      next.wrap = (value) => ({ value, reply: (it: R) => this.#reply(next.entry, it, declared.reply) });
      return next;
    }, options);
  }

  #next(signal: Signal): NextSignal {
    this.#flow.names.countWait();
    return new NextSignal(checkName(signal.name), signal.value, this.#flow.signalsTaken);
  }

  #take<T>(create: () => NextSignal, options: Within | undefined): Promise<T> {
    const [door, flow] = [this.#door, this.#flow];
    if (options === undefined) return door.start(create);
    return door.promise(() => {
      flow.host.branches.noteStart();
      const next = create();
      if (next.schema) flow.host.run.noteSchema?.(next.name, next.schema);
      checkOptions(`the wait for '${next.signal}'`, options, ["timeout"]);
      const call = flow.nextName(`first:${next.signal}:`);
      const timer = flow.startUnnamedTimer(`timer:${next.signal}:`, millis(options.timeout));
      return door.turns.wait(new FirstWait(flow, call, [next, timer])).then((winner) => {
        if (winner === 1) throw new TimedOut(`the signal '${next.signal}' has not come in time`);
        return door.promise(() => door.get<T>(next));
      });
    });
  }

  #reply(signal: string, value: unknown, schema: Schema<unknown> | undefined): Promise<void> {
    return this.#door.promise(() => {
      const { history, values } = this.#flow;
      const { turns } = this.#door;
      if (!this.#flow.beginReply(signal)) return turns.chore(() => undefined);
      const data = values.write(`the reply to '${signal}'`, value, schema, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
      history.store(`reply:${signal}`, data);
      return turns.chore(() => history.flush());
    });
  }

  resultOf<T>(id: string, schema?: Schema<T>): Pending<T> {
    return this.#door.start(() => {
      const { history } = this.#flow;
      const entry = `after:${id}`;
      if (!history.has(entry) && !history.has(`ended:${entry}`)) {
        throw new InvalidValue(`the handler asks for the result of task '${id}', which its task has not waited for; name it in 'after'`);
      }
      history.meet(entry);
      return new Source(entry, schema);
    });
  }

  all<const T extends readonly Pending<unknown>[]>(pending: T): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
    const [door, flow] = [this.#door, this.#flow];
    return door.promise(() => {
      const sources = Array.from(pending, (it) => door.sourceOf(it));
      const wait = new AllWait(flow, flow.nextName("all:"), sources, async () => {
        const results = [];
        for (const source of sources) results.push(await flow.resultOf(source));
        return results as { -readonly [K in keyof T]: Awaited<T[K]> };
      });
      if (wait.isBarred()) flow.cancels.checkMayStart();
      for (const source of sources) {
        door.turns.checkNoRival(source);
        flow.take(source);
        if (source instanceof Step) flow.steps.want(source);
      }
      return door.turns.wait(wait);
    });
  }

  first(name: string, pending: readonly Pending<unknown>[]): Promise<number>;
  first<K extends string>(name: string, pending: Readonly<Record<K, Pending<unknown>>>): Promise<K>;
  async first(name: string, pending: object): Promise<unknown> {
    const door = this.#door;
    const winner = await door.promise(() => {
      checkName(name);
      const sources = Object.values(pending).map((it) => door.sourceOf(it));
      checkRange(`the number of outcomes at '${name}'`, sources.length, 1, MAX_AWAITED);
      return door.turns.wait(new FirstWait(this.#flow, this.#flow.names.named("first:", name), sources));
    });
    return Array.isArray(pending) ? winner : Object.keys(pending)[winner];
  }

  giveUp(step: Pending<unknown>): void {
    this.#door.call(() => {
      const source = step instanceof Started && step.door === this.#door && this.#door.sourceOf(step);
      if (!(source instanceof Step)) throw new InvalidValue("the handler gives up something that is no step of this run; pass the result of task.step");
      this.#flow.steps.giveUp(source);
    });
  }

  uncancellable<T>(block: () => T | PromiseLike<T>): Promise<T> {
    return this.#door.promise(() => {
      const { history, host, mismatch } = this.#flow;
      // Other code may succeed, so nothing is compensated.
      if (mismatch && history.isReplayed) throw host.wrongVersion(mismatch.message);
      if (typeof block !== "function") throw new InvalidValue("uncancellable has no function; pass () => task.step(...)");
      return scopes.run({ owner: host, isShielded: true }, async () => await block());
    });
  }

  version(name: string): boolean {
    return this.#door.call(() => this.#flow.version(`version:${checkName(name)}`)) ?? false;
  }

  async continueAsNew(payload?: unknown): Promise<never> {
    const door = this.#door;
    const { cancels, history, host, keyState, kind, signalsTaken, values } = this.#flow;
    const { data } = await door.promise(() => {
      const encoded = values.write("the new payload", payload, kind.payload, { admitsMisfit: true });
      if (encoded instanceof Promise) encoded.catch(ignore); // the refusal has ended the run
      cancels.replay("continueAsNew:");
      return door.turns.awaitStarted(cancels.isShielded).then(() => ({ data: encoded }));
    });
    return door.promise(() => {
      this.#flow.beginNew("continueAsNew:");
      if (history.has("cancel:")) throw cancels.cancel();
      return door.turns.chore(async () => {
        await new Promise((resolve) => nextLoop(resolve)); // Node reports unhandled rejections before that
        for (const error of host.unhandled.values()) throw error;
        await keyState.finish(cancels);
        const taken = [...signalsTaken].map(([name, number]) => signalEntry(name, number));
        throw host.leave({ continueAsNew: { ...field("payload", await host.upload("the new payload", data)), taken } });
      });
    });
  }

  publish(state: unknown): void {
    this.#door.call(() => {
      if (state === undefined) throw new InvalidValue("the published state is undefined; publish null for none");
      // The peers show this state as JSON of their own, without tags. No handler reads it, so a lost type fails no task.
      const rules = { ...this.#flow.values.rules, isStrict: false, keepsTypes: false, maxBytes: MAX_STATE_BYTES };
      this.#flow.history.state = encode("the published state", state, undefined, rules);
    });
  }

  tag(name: string, value: string): void {
    this.#door.call(() => {
      this.#flow.host.requireNotes(`the handler sets the tag '${checkName(name)}'`);
      if (typeof value !== "string" || !/^\P{Surrogate}{1,200}$/u.test(value)) {
        throw new InvalidValue(`the tag '${name}' has the value '${String(value).slice(0, 220)}'; give it a text of 1 to 200 characters`);
      }
      this.#flow.history.tags.set(name, value);
    });
  }

  keyState<T>(schema?: Schema<T>): Promise<T | undefined> {
    return this.#door.promise(() => {
      checkSchemas("keyState", schema);
      return this.#door.turns.chore(this.#flow.keyState.reader(schema));
    });
  }

  setKeyState<T>(state: T | undefined, schema?: Schema<T>): void {
    this.#door.call(() => this.#flow.keyState.set(state, schema, this.#flow.cancels));
  }

  emit(chunk: string | Uint8Array): Promise<void> {
    const { host, steps } = this.#flow;
    if (host.scope?.step) return host.scope.step.emit(chunk);
    if (!host.isOver && this.#door.turns.isOutOfTurn) {
      const why = "a callback emits while the handler waits, and its step is unknown; use the 'emit' that the step's work gets";
      host.refuse(why);
      return this.#rejection(new PermanentFailure(why));
    }
    host.branches.addCall();
    const room = steps.emit("", chunk);
    if (!host.isOver) return this.#door.turns.chore(() => room);
    return host.scope ? this.#door.park() : this.#rejection(new RunEnded("a callback emits after the end of its run; let this error leave the callback"));
  }

  /** Rejects the call of a callback, which may hold up a queue that all tasks share. A dropped rejection belongs to this run. */
  #rejection(reason: Error): Promise<never> {
    return scopes.run({ owner: this.#flow.host }, () => Promise.reject(reason));
  }

  warn(warning: string): void {
    if (!this.#flow.host.isOver) this.#flow.values.warnings.add(String(warning));
  }

  progress(note: string): void {
    const { host } = this.#flow;
    if (!host.isOver) scopes.run(undefined, () => host.run.progress(note));
  }
}
