/** Runs the judge's programs with the public API. */

import {
  type ChildHandle, type ExactRequest, NotCompleted, type Pending, PermanentFailure, type RunningStep, type SagaContext, TimedOut, type Undone, type Worker,
} from "../../src/index.js";
import {
  backoff, type Block, type Call, callOf, clockOf, Declined, type Frame, jobOf, kindOf, millis, type Node, type Scope, scopeOf, signalOf, tenant,
  tenants, turnOf, unfit, workflowOf,
} from "./program.js";
import { type Outside, Witness } from "./witness.js";

type Started = Call & { pending: Pending<unknown> };
type Asked = ExactRequest<string, string>;

export function register(worker: Worker, outside: Outside, isPromoted = false): Worker {
  for (const policy of ["exact", "plain", "workflow", "counted"]) {
    for (const options of ["", "-kept", "-grace", "-grace-kept"]) {
      worker.handle(workflowOf(`judge-typescript-${policy}${options}`, isPromoted), (frame, task) => {
        const handle = () => new Interpreter(task, frame, outside).handle();
        return task.headers["customer"] ? tenants.run(task.headers["customer"], handle) : handle();
      });
    }
  }
  for (const policy of ["job", "counted_job"]) {
    worker.handle(jobOf(`judge-typescript-${policy}`), async (frame, job) => {
      const run = new Witness(job, frame, outside);
      await run.tell(frame.at, () => {
        run.throwIf(frame, "typo_in_work", frame.at);
        return run.order(frame.at, job.idempotencyKey, null, frame.deaf ? undefined : job.signal);
      });
      return run.hasBug(frame, "unfit_result") ? unfit() : frame.at;
    });
  }
  return worker.handle(clockOf(), (time) => new Date(time.getTime() + 1000));
}

class Interpreter extends Witness {
  readonly #withUndo: Started[] = [];
  #state?: string;
  #hasUnfitResult = false;

  constructor(private readonly task: SagaContext, frame: Frame, outside: Outside) {
    super(task, frame, outside);
  }

  async handle(): Promise<string> {
    const { task, frame } = this;
    await this.tell(frame.at, async () => {
      if (frame.bare) await this.order(frame.at, task.id, null);
      if (frame.takes) this.#hear(frame.takes, await task.signal(signalOf(frame.takes)));
      await this.#run(frame.body, scopeOf("", frame.undone));
    });
    return this.#hasUnfitResult ? unfit() : frame.at;
  }

  async #run(nodes: Node[] | undefined, scope: Scope): Promise<void> {
    for (const node of nodes ?? []) {
      const { at } = callOf(this.frame, node, scope);
      this.throwIf(node, "typo", at);
      this.#hasUnfitResult ||= this.hasBug(node, "unfit_result") && node.call !== "step" && !node.policy?.endsWith("job");
      if (this.hasBug(node, "stray_step") || (this.hasBug(node, "stray_version") && this.task.version(`stray${node.name}`))) {
        await this.task.step(`stray${at.replaceAll("/", "")}`, () => this.throwIf(node, node.bug!, at));
      }
      const call = this.#enter(node, scope);
      await this.tell(call.at, () => this.#call(call));
    }
  }

  async #call(call: Call): Promise<unknown> {
    const { task, frame: { setup } } = this;
    const { node, scope, at, id } = call;
    const target = node.at_root ? setup.root : call.ownId;
    const body = () => this.#run(node.body, scope);
    switch (node.call) {
      case "signal": return this.#signal(call);
      case "request": return this.#get(this.#start(call));
      case "first": return this.#first(call);
      case "all": return this.#all(call);
      case "winner": return this.#winner(call);
      case "listen": return this.#listen(call);
      case "until": return task.until(() => scope.heard.length >= (node.times ?? 1), node.ticks === undefined ? {} : { timeout: call.span });
      case "sleep": return task.sleep(millis(((node.ticks ?? 1) + Number(this.lacks(node))) * setup.tick));
      case "uncancellable": return task.uncancellable(body);
      case "unwind": return task.unwind();
      case "drop_undos": return this.#dropUndos(node);
      case "continue_as_new": return task.continueAsNew(call.payload);
      case "result_of": return task.resultOf(`${setup.play}p`);
      case "signal_task": return task.signalTask(node.name, target, "a", at, id);
      case "cancel_task": return task.cancelTask(node.name, target, id);
      case "signal_or_start": return task.signalOrStart(node.name, kindOf(task.kind), { ...call.payload, takes: "a" }, { id: target }, "a", at, id);
      case "key_state": return this.#addToState(at);
      case "chance": return [await this.#now(call), await task.uuid(), await task.random()];
      case "version": return !this.lacks(node) && task.version(node.name) && body();
      case "retire_version": return this.lacks(node) ? task.version(node.name) : task.retireVersion(node.name);
      case "show": return this.#show(at);
      case "loop": return this.#runBlocks(call, Array.from({ length: node.times ?? 1 }, (_, turn) => ["body", turnOf(scope, turn)]));
      case "branches": return this.#runBlocks(call, [["body", scope], ["beside", scope]]);
      case "try": return this.#attempt(call);
      case "throw": throw node.temporary ? new Error(`drawn slip at ${at}`) : new PermanentFailure("drawn throw");
      case "tenant": return tenants.run(node.name, body);
      default: return this.#startAndFinish(call);
    }
  }

  // ---- the world

  #enter(node: Node, scope: Scope): Call {
    const call = callOf(this.frame, node, scope);
    this.note("enter", call.at, tenant(), { signal: call.signal });
    return call;
  }

  #hear(signal: string, value: string): string {
    this.note("heard", this.frame.at, value, { signal, by: this.task.headersOf(signal)["by"] });
    return value;
  }

  // ---- the calls that can race

  async #startAndFinish(call: Call): Promise<unknown> {
    const started = this.#start(call);
    await this.#run(call.node.meanwhile, call.scope);
    return this.#finish(await this.#told(started));
  }

  async #told(call: Started): Promise<Started> {
    if (call.node.tells) {
      await (call.pending as ChildHandle<string>).signal("a", call.at);
      this.note("told", `${call.at}itell`, "ok");
    }
    return call;
  }

  #start(call: Call): Started {
    const { task } = this;
    const starts: Record<string, () => Pending<unknown>> = {
      step: () => this.#step(call),
      child: () => this.#child(call),
      timer: () => task.timer(call.node.name, call.span, call.id),
      signal: () => task.signal(signalOf(call.signal)),
      request: () => task.request(signalOf(call.signal)),
      vote: () => task.vote(call.node.name, { question: "Go on?", voters: ["nobody"], needed: 1, within: "1s" }, call.id),
    };
    const started = { ...call, pending: starts[call.node.call]!() };
    if (call.node.undo) this.#withUndo.push(started);
    return started;
  }

  #dropUndos(node: Node): string {
    if (this.lacks(node)) return "none";
    if (!node.handle) {
      this.task.dropUndos();
      return "all";
    }
    const call = this.#withUndo.at(-node.handle);
    if (call) this.task.dropUndos(call.pending as ChildHandle<string>);
    return call?.at ?? "none";
  }

  async #get({ node, scope, signal, pending }: Started): Promise<unknown> {
    const value = await pending;
    if (node.call !== "request") return node.call === "signal" ? this.#hear(signal, value as string) : value;
    const heard = this.#hear(signal, (value as Asked).value);
    await this.#run(node.meanwhile, scope);
    await this.#answer(node, value as Asked);
    return heard;
  }

  async #finish(call: Started): Promise<unknown> {
    const { then = "get" } = call.node;
    if (then.startsWith("cancel")) await (call.pending as ChildHandle<string>).cancel();
    if (then === "give_up") this.task.giveUp(call.pending);
    return then.endsWith("get") ? this.#get(call) : then === "leave" ? "left" : "lost";
  }

  #step(call: Call): Pending<string> {
    const { node, at } = call;
    const timeout = millis(this.frame.setup.timeout);
    const work = async (step: RunningStep) => {
      if (node.resumes) {
        await step.emit(step.name);
        await step.checkpoint.save(((await step.checkpoint.load<number>()) ?? 0) + step.tryNumber);
        step.heartbeat();
      }
      this.throwIf(node, "typo_in_work", at);
      await this.order(at, step.idempotencyKey, node.releases ? call.scope.undone : null, node.deaf ? undefined : step.signal);
      return this.hasBug(node, "unfit_result") ? unfit() : at + " ".repeat(node.large ? 300_000 : 0);
    };
    return this.task.step(node.name, work, {
      ...call.id,
      ...this.#undo(call),
      ...(node.retries !== undefined && { retries: node.retries, backoff }),
      ...(node.timeout && (node.timeout === "try" ? { timeout } : { heartbeatTimeout: timeout })),
      ...{ at_most_once: { atMostOnce: true }, final_failure: { finalFailure: true }, repeatable: { repeatable: true } }[node.guard ?? ""],
      args: at,
      doNotRetry: [Declined],
    });
  }

  #undo({ node, scope, at }: Call) {
    const known = { at, tenant: tenant() };
    const undo = (was: Undone<string | undefined>) =>
      this.#run(node.undo, scopeOf(scope.id, { ...known, key: was.key, result: was.hasResult ? was.result?.trim() : "" }));
    return node.undo && !this.lacks(node) ? { undo } : {};
  }

  #child(call: Call): Pending<string> {
    const { task, frame: { setup } } = this;
    const { node } = call;
    const key = `${this.frame.key}k`;
    const payload = { ...call.payload, key, undone: call.scope.undone, bare: !!node.bare, deaf: !!node.deaf, bug: node.bug ?? "" };
    const [, dialect, policy, ...options] = task.kind.split("-");
    const parts = ["judge", setup.dialects[node.dialect ?? -1] ?? dialect, node.policy ?? policy, ...(node.policy?.endsWith("job") ? [] : options)];
    return task.child(node.name, kindOf(parts.join("-")), payload, {
      ...call.id,
      ...this.#undo(call),
      headers: { [task.headers["tenant"] ? "tenant" : "customer"]: tenant() },
      detached: node.detached,
      retries: node.retries,
      key: node.keyed && key,
      taskId: this.hasBug(node, "taken_id") ? setup.root : node.own_id && call.ownId,
      after: node.follows && [`${setup.play}p`],
      deadline: node.expires && millis(setup.deadline),
    });
  }

  #startAll(node: Node, scope: Scope): Promise<Started[]> {
    return Promise.all((node.of ?? []).map((it) => this.#told(this.#start(this.#enter(it, scope)))));
  }

  async #first({ node, scope }: Call): Promise<string> {
    const calls = await this.#startAll(node, scope);
    const takeWinner = async () => calls.splice(await this.task.first(node.name, calls.map((it) => it.pending)), 1)[0]!;
    let winner = await takeWinner();
    if (node.again && winner.node.call === "timer" && calls.length > 0) winner = await takeWinner();
    for (const loser of calls) this.note("told", `${loser.at}irace`, "lost");
    await this.tell(winner.at, () => (node.blind && ["step", "child"].includes(winner.node.call) ? "won" : this.#get(winner)));
    for (const loser of calls) if (loser.node.then) await this.tell(loser.at, () => this.#finish(loser));
    return winner.at;
  }

  async #all({ node, scope }: Call): Promise<void> {
    const calls = (await Promise.all(Array.from({ length: node.times ?? 1 }, (_, turn) => this.#startAll(node, turnOf(scope, turn))))).flat();
    await this.task.all(calls.map((it) => it.pending));
    for (const call of calls) await this.tell(call.at, () => this.#get(call));
  }

  async #winner({ label, ownId, payload }: Call): Promise<string> {
    const { task } = this;
    const options = { id: label, key: ownId, keyMode: "singleton" } as const;
    await task.child("rival", kindOf(task.kind), payload, { ...options, detached: true }).id();
    try {
      return await task.child("own", kindOf(task.kind), payload, options);
    } catch (error) {
      if (error instanceof NotCompleted && error.supersededBy) return task.winner(kindOf(task.kind), error.supersededBy);
      throw error;
    }
  }

  // ---- signals

  async #signal(call: Call): Promise<unknown> {
    if (call.node.ticks === undefined) return this.#get(this.#start(call));
    try {
      return this.#hear(call.signal, await this.task.signal(signalOf(call.signal), { timeout: call.span }));
    } catch (error) {
      if (error instanceof TimedOut) return "timeout";
      throw error;
    }
  }

  async #answer(node: Node, asked: Asked): Promise<void> {
    if (!node.answer) return;
    const answer = node.answer === "reply" ? `re ${asked.value}` : "rejected";
    await (node.answer === "reply" ? asked.reply(answer) : asked.reject("drawn"));
    this.note("answered", this.frame.at, answer, { to: asked.value });
  }

  async #listen({ node, scope: outer, signal, label }: Call): Promise<void> {
    const scope: Scope = { ...outer, signal, heard: [] };
    const listening = this.lacks(node) ? undefined : this.task.listen(signalOf(signal), async (value, asked) => {
      await this.#run(node.with, { ...turnOf(scope, scope.heard.push(this.#hear(signal, value)) - 1), lane: label });
      await this.#answer(node, asked);
    });
    try {
      await this.#run(node.body, scope);
    } finally {
      if (!node.stays_open) listening?.close();
    }
  }

  // ---- the rest

  /** Keeps the state in a field, because another branch may change it during the read. */
  async #addToState(at: string): Promise<void> {
    const read = await this.task.keyState<string>();
    this.task.setKeyState((this.#state = `${this.#state ?? read ?? ""} ${at}`));
  }

  async #now({ node, label }: Call): Promise<Date> {
    const now = await this.task.now();
    if (node.dialect === undefined) return now;
    const later = await this.task.child(label, clockOf(this.frame.setup.dialects[node.dialect]), now);
    if (later.getTime() !== now.getTime() + 1000) throw new PermanentFailure(`${now.toISOString()} has become ${later.toISOString()}`);
    return now;
  }

  async #show(at: string): Promise<void> {
    const { task } = this;
    task.tag("shown", "yes");
    task.untag("shown");
    task.warn("drawn warning");
    task.progress(at);
    task.logger(console).assert(true, `replaying: ${task.isReplaying}`);
    await task.emit(at);
    task.publish(at);
  }

  async #runBlocks({ node, label }: Call, blocks: [Block, Scope][]): Promise<void> {
    if (node.parallel || node.call === "branches") {
      const branches = blocks.map(([block, scope], index) => this.#run(node[block], { ...scope, lane: `${label}b${index}` }));
      await (node.settled ? Promise.allSettled(branches) : Promise.all(branches));
    } else {
      for (const [block, scope] of blocks) await this.#run(node[block], scope);
    }
  }

  async #attempt({ node, scope }: Call): Promise<void> {
    try {
      await this.#run(node.body, scope);
    } catch (error) {
      await this.#run(node.catch, scope);
      if (!node.catch || node.rethrows) throw error;
    } finally {
      await this.#run(node.finally, scope);
    }
  }
}
