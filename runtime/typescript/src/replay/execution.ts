/**
 * The start and the end of a run, by the rules of docs/histories.md.
 *
 * A handler's calls are in calls.ts, the border of the replay in flow.ts, the order of concurrent waits in turns.ts,
 * the names of calls in names.ts, the work of steps in steps.ts, the interceptors in interception.ts,
 * the reports in unsent-requests.ts, and the way from one claim to the next in keeping.ts.
 */

import { Guesses } from "../release05/index.js";
import { type Data, dataOf, field, needsReference, sizeOf } from "../values/data.js";
import { encode, soon } from "../values/encoding.js";
import { messageOf } from "../values/errors.js";
import { Cancelled, describe, isOutcomeUnknown, PermanentFailure, RetryAfter, withCauses, WrongVersion } from "../workflow/errors.js";
import type { Kind } from "../workflow/kinds.js";
import { policyOf } from "../workflow/policies.js";
import type { ContextHandler } from "../workflow/task.js";
import { Calls } from "./calls/calls.js";
import { Flow } from "./flow/flow.js";
import { Door } from "./flow/pending.js";
import type { Plugins } from "./flow/plugins.js";
import { nextLoop, Turns } from "./flow/turns.js";
import { PAYLOAD } from "./history/defaults.js";
import { freeze } from "./history/failures.js";
import { Step } from "./history/sources.js";
import { stackOf } from "./history/stacks.js";
import { BY_HANDLER, storing } from "./history/unsent-requests.js";
import { Host, ignore, LEFT } from "./host/host.js";
import type { End, Execution, Report, Run } from "./host/run.js";
import { scopes, watchRejections } from "./host/scope.js";
import { type Keepable, Keeping } from "./keeping.js";

const MAX_ERROR = 2000;
const MAX_FAILURE_BYTES = 8 * 1024;
const warnedOfLevel1 = new WeakSet<Kind>();

/** Calls a handler once, or resumes its kept run. Turns what it returns or throws into the run's last report. */
export function execute<P, R>(run: Run, kind: Kind<P, R>, handler: ContextHandler<P, R>): Execution {
  watchRejections();
  return run.waiting?.resume(run) ?? new HandlerRun(run, kind, handler as ContextHandler, new Guesses()).keeping.stint;
}

class HandlerRun implements Keepable {
  readonly keeping: Keeping;
  readonly ended: Promise<void>;
  thrown: unknown;
  failedStep: string | undefined;
  private readonly host: Host;
  private readonly flow: Flow;
  private readonly turns: Turns;
  private readonly loss = new AbortController();
  /** Resolves when the handler has ended, or has got a promise that stays pending. */
  private resting: Promise<unknown> | undefined;
  private hasUndone = false;
  private isInHandler = false;
  /** Whether the handler had an open wait at the end of the run. */
  private wasAwaited = false;

  constructor(run: Run, private readonly kind: Kind, private readonly handler: ContextHandler, plugins: Plugins) {
    const host = (this.host = new Host(run, plugins.branches));
    this.flow = new Flow(host, kind, plugins);
    this.turns = new Turns(this.flow, (end) => this.keeping.wait(end));
    this.keeping = new Keeping(this.flow, this);
    host.onLoss = (reason) => {
      scopes.run({ owner: host }, () => this.loss.abort(reason));
      this.flow.steps.abort(() => reason, true);
      this.flow.history.requests.late.sendIfLost();
    };
    this.ended = this.execute().then((report) => this.keeping.stint.end(report));
  }

  get keyState(): Data | undefined {
    return this.flow.keyState.next ?? this.flow.history.entries.get("key:")?.value;
  }

  get hasUnknownStep(): boolean {
    return this.host.hasRunStep && !this.host.isBegunStored;
  }

  get isBegunStored(): boolean {
    return this.host.isBegunStored;
  }

  get hasSparedWork(): boolean {
    return this.flow.steps.hasSparedWork;
  }

  get isIdle(): boolean {
    return this.flow.steps.isIdle && !this.flow.interception && (this.wasAwaited || !this.isInHandler);
  }

  abort(reason: Error = new Cancelled("the run was cancelled, has timed out or has lost its lease")): void {
    this.host.lose(reason);
  }

  abortAll(reason: Error): void {
    this.host.lose(reason);
    this.flow.steps.abort(() => reason, false);
  }

  unwind(): boolean {
    return this.turns.unwind();
  }

  async idle(): Promise<void> {
    await this.flow.steps.idle();
    await this.flow.interception?.ended;
    if (!this.wasAwaited) await this.resting;
  }

  private async execute(): Promise<Report | undefined> {
    const { host } = this;
    const { history, interception, steps } = this.flow;
    let own: End | undefined;
    try {
      await this.keeping.begin();
      this.flow.names.load();
      this.flow.values.defaults.load();
      if (!host.takesNotes) this.warnOfLevel1();
      const completed = interception ? interception.run(() => this.complete(), this.loss.signal) : this.complete();
      own = await completed.catch((error: unknown) => this.fail(error));
      host.leave(own);
    } catch (error) {
      if (error !== LEFT) host.leave({ error: describe(error) });
    }
    if (host.end?.error !== undefined && host.end !== own && this.drainsAfterEnd) await this.drainAfterEnd(host.end);
    host.isDrained = true;
    this.keeping.rest();
    if (interception?.failure && interception.failure.end === host.end) ({ end: own, thrown: this.thrown } = interception.failure);
    steps.abort(() => new Cancelled("the run has ended without this step"), host.loss !== undefined);
    if (host.end) this.addLastRequests(host.end, host.end === own);
    const rest = await history.requests.close(host.end);
    this.leaveHandler();
    if (host.loss) return undefined;
    const error = host.end?.error?.slice(0, MAX_ERROR).replace(/\p{Surrogate}/gu, "?");
    return { ...host.end, ...(error !== undefined && { error: error || "an error without a message" }), steps: this.keeping.withCache(host.end, rest) };
  }

  /** Release 0.4 aborted the steps at once, but it had neither interceptors nor steps that start at most once. */
  private get drainsAfterEnd(): boolean {
    return !this.host.isAs04 || this.flow.interception !== undefined || this.flow.steps.working.some((it) => it.plan.isAtMostOnce);
  }

  /** Treats the steps as after an error of the handler. */
  private async drainAfterEnd(end: End): Promise<void> {
    const { host, flow: { steps } } = this;
    await steps.drainAfterEnd().catch(ignore); // the first failure stays the end
    if (host.takesNotes && host.hasRunStep && !(host.loss || end.permanent || end.wrongVersion)) steps.keepFinalFailures();
  }

  private leaveHandler(): void {
    this.wasAwaited = this.turns.isAwaited;
    if (this.isInHandler || this.wasAwaited || this.turns.hasParked) this.flow.observer.noteSuspended(this.turns.unwind);
  }

  private warnOfLevel1(): void {
    if (warnedOfLevel1.has(this.kind)) return;
    warnedOfLevel1.add(this.kind);
    this.host.run.warn(
      `peers of 0.3 ignore the retries, the time-out and the retention of the kind '${this.kind.name}';` +
        " give each task its own retries and time-out until the upgrade is finished",
    );
  }

  private async complete(): Promise<End> {
    const { flow, host, turns } = this;
    let result: Data = "";
    try {
      result = await this.encoded(await this.callHandler());
    } catch (error) {
      if (!this.isCancel(error)) throw error;
    }
    if ([...flow.steps.all].some((it) => it.isWanted && !it.isSeen)) await turns.run(turns.awaitStarted(false));
    await new Promise((resolve) => nextLoop(resolve)); // Node reports unhandled rejections before that
    for (const error of host.unhandled.values()) if (!this.isCancel(error)) throw error;
    host.checkGoesOn();
    flow.checkReplayed("has ended");
    if (flow.history.has("key:")) await flow.keyState.finish(flow.cancels);
    const stored = needsReference(result) ? await host.upload("the result", result) : result;
    if (!flow.history.has("cancel:")) flow.observer.noteOpenWaits(turns.openWaits);
    return field("result", stored);
  }

  private isCancel(error: unknown): boolean {
    return this.flow.history.has("cancel:") && withCauses(error).some((it) => it instanceof Cancelled);
  }

  private async callHandler(): Promise<unknown> {
    const { flow, host, handler } = this;
    const data = host.download("the payload", dataOf(host.run.claimed, "payload"));
    const payload = await soon(data, (it) => flow.values.read("the payload", PAYLOAD, it, this.kind.payload));
    host.checkGoesOn();
    const door = new Door(flow, this.turns);
    this.resting = new Promise<void>((resolve) => (door.onPark = resolve));
    host.branches.beginTurn();
    this.isInHandler = true;
    const running = scopes.run({ owner: host }, async () => await handler(payload, new Calls(door, this.loss)));
    const leave = (): void => {
      this.isInHandler = false;
      door.onPark();
    };
    running.then(leave, leave);
    return this.turns.run(running);
  }

  private async encoded(result: unknown): Promise<Data> {
    try {
      return await encode("the result", result, this.kind.result, this.flow.values.rules);
    } catch (error) {
      throw new PermanentFailure(messageOf(error));
    }
  }

  private async fail(error: unknown): Promise<End> {
    const { host } = this;
    host.checkGoesOn();
    this.thrown = error;
    if (this.flow.history.isReplayed) host.run.noteFailureAtEnd?.();
    await this.flow.steps.drain();
    const chain = withCauses(error);
    const sources = chain.flatMap((it) => this.flow.failedSources.get(it) ?? []);
    const steps = sources.filter((it) => it instanceof Step);
    this.failedStep = steps[0]?.name;
    const end = this.endAfter(error, chain, steps);
    const isRetried = host.takesNotes && !end.permanent && !end.wrongVersion;
    this.flow.steps.dropUnseenFailures((it) => isRetried && !chain.includes(it));
    if (isRetried && !host.isAs04) this.warnOfZeroRetries(steps);
    if (isRetried && this.kind.retries > 0 && chain.some((it) => it instanceof RetryAfter)) {
      this.flow.values.warnings.add("a RetryAfter has ended the handler, but the task's retries follow only its back-off; throw that error in a step with enough retries");
    }
    // Every later attempt would get the child's failure, too, unless the attempt's number leads to another child.
    const hasDeadChild = sources.some((it) => it.entry.startsWith("child:")) && !host.hasAskedForAttempt;
    if (isRetried && hasDeadChild && host.isAtLevel3 && !host.isAs04) this.flow.history.requests.add(storing("note:last"));
    // The state of the key may lack an effect, and a permanent failure would pass that key on.
    if (end.permanent && host.isAtLevel3 && host.run.claimed.serialKey && chain.some(isOutcomeUnknown)) {
      this.flow.history.requests.add(storing("note:last"));
      return { ...end, permanent: false };
    }
    return end;
  }

  private warnOfZeroRetries(failed: readonly Step[]): void {
    const step = failed.find((it) => it.plan.hasOwnZero);
    if (!step || this.kind.retries === 0) return;
    this.flow.values.warnings.add(`step '${step.name}' has 0 retries, but each retry of its task runs it again; give it 'finalFailure' or 'atMostOnce'`);
  }

  private endAfter(error: unknown, chain: unknown[], steps: readonly Step[]): End {
    const { history, mismatch, stored } = this.flow;
    const again = [...stored].filter(([, it]) => chain.includes(it)).map(([name]) => name);
    // Other code has caught this failure, and gone on.
    if (again.length > 0 && !history.isReplayed) return { error: history.leftOut("fails"), wrongVersion: true };
    if (error instanceof WrongVersion || (mismatch && chain.includes(mismatch))) return { error: messageOf(error), wrongVersion: true };
    if (error instanceof PermanentFailure) return { error: messageOf(error), permanent: true };
    return { error: describe(error), permanent: steps.some((it) => it.plan.isFinal) || (again.length > 0 && !this.undo(again)) };
  }

  /** Removes stored failures that end the attempt, if the handler has done nothing since but pause. */
  private undo(names: string[]): boolean {
    const { history, marks } = this.flow;
    const positionOf = (name: string): number => history.position(`failed:${name}`);
    const step = names.reduce((oldest, it) => (positionOf(it) < positionOf(oldest) ? it : oldest));
    const since = [...history.entries.keys()].filter(
      (it) => history.position(it) >= positionOf(step) && BY_HANDLER.test(it) && !/^start:(sleep|timer):/.test(it),
    );
    if (!this.host.takesNotes || marks.size > 0 || !since.every((it) => /^failed:[^:]*$/.test(it))) return false;
    for (const name of since) history.entries.delete(name);
    history.requests.add(storing("note:undo", step));
    history.awaited = [step];
    return (this.hasUndone = true);
  }

  private addLastRequests(end: End, isOwnEnd: boolean): void {
    const { host } = this;
    const { history, lapsed, steps } = this.flow;
    const { next: nextKeyState, isEarly } = this.flow.keyState;
    const isError = end.error !== undefined;
    // If the last call has timed out, the mesh decides whether a signal has come after all.
    const isWithdrawn =
      isOwnEnd && !end.wrongVersion && host.takesNotes && lapsed[0] === history.lastCall && history.requests.withdraw(history.lastCall);
    if (!isError && !end.waitFor) this.flow.observer.noteSuccess(this.flow.signalsTaken.keys());
    if (isError) history.noteStack(isOwnEnd ? stackOf(this.thrown) : "");
    history.addTags();
    history.addState();
    if (nextKeyState !== undefined && !isError && !end.waitFor) {
      history.requests.add(storing("note:key", nextKeyState));
      if (host.isAtLevel3 && this.flow.cancels.isSeen) history.requests.add(storing("note:counts", isEarly ? "early" : ""));
    }
    if (isError && !end.wrongVersion && host.takesNotes) this.addFailureNotes(isOwnEnd);
    if (isWithdrawn) history.requests.add(storing("note:", lapsed.join(" ")));
    else if (isError && (host.hasRunStep || this.hasUndone)) history.note(steps.working);
  }

  /** Adds the kind's retries, and for a task that may be a child its error. */
  private addFailureNotes(isThrown: boolean): void {
    const { requests } = this.flow.history;
    const { id, serialKey, token } = this.host.run.claimed;
    requests.add(storing("note:policy", policyOf(this.kind)));
    if (!isThrown || !(id.includes(":") || serialKey)) return;
    const note = `${token} ${freeze(this.thrown, this.kind, this.host.isAtLevel3).entry}`;
    if (sizeOf(note) <= MAX_FAILURE_BYTES) requests.add(storing("note:failure", note));
  }
}
