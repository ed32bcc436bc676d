/**
 * The start and the end of a run, by the rules of docs/internals/histories.md.
 *
 * The engine's rooms are host, history, flow, calls and endings; the README has their map. Above them, this file puts a run
 * together by its mode and calls the handler, and keeping.ts takes a run from one claim to the next.
 */

import { Cleanups, Guesses, OlderTasks } from "../release05/index.js";
import { type Data, dataOf, field, needsReference } from "../values/data.js";
import { encode } from "../values/encoding.js";
import { messageOf } from "../values/errors.js";
import { isNewToLog } from "../values/losses.js";
import { soon } from "../values/soon.js";
import { refusal } from "../workflow/defects.js";
import { Cancelled, describe } from "../workflow/errors.js";
import type { JobHandler } from "../workflow/job.js";
import { isJob, type Kind } from "../workflow/kinds.js";
import type { SagaHandler } from "../workflow/task.js";
import { Calls } from "./calls/calls.js";
import { asOneStep } from "./calls/jobs.js";
import { ExactEndings } from "./endings/exact-endings.js";
import { fitError, RunReport } from "./endings/run-report.js";
import type { Endings, HandlerCode } from "./flow/endings.js";
import { EXACT_PLUGINS } from "./flow/exact.js";
import { Flow } from "./flow/flow.js";
import { Door } from "./flow/pending.js";
import { Turns } from "./flow/turns.js";
import { PAYLOAD } from "./history/defaults.js";
import { History } from "./history/history.js";
import { CANCEL, EXACT, KEY_STATE } from "./host/entries.js";
import { Host, ignore, LEFT } from "./host/host.js";
import { RunMode } from "./host/run-mode.js";
import type { End, Execution, Report, Run, StepRequest } from "./host/run.js";
import { runIn, watchRejections } from "./host/scope.js";
import { type Keepable, Keeping, readHistory } from "./keeping.js";
import { resting, Stint } from "./stint.js";

const warnedOfLevel1 = new WeakSet<Kind>();

/** Calls a handler once, or resumes its kept run. Turns what it returns or throws into the run's last report. */
export function execute<P, R>(run: Run, kind: Kind<P, R>, handler: SagaHandler<P, R>): Execution {
  watchRejections();
  return run.waiting?.resume(run) ?? begin(new Host(run), kind, handler as SagaHandler);
}

/** Reads the history first, because the history decides by which rules the handler runs. */
function begin(host: Host, kind: Kind, handler: SagaHandler): Execution {
  const history = new History(host);
  const reading = readHistory(host, history);
  const stint = new Stint(resting(host, (reason) => host.lose(reason)));
  reading.then(() => {
    host.checkGoesOn();
    host.mode = modeOf(host.run, history, kind);
    const plugins = host.mode.guesses ? new Guesses() : EXACT_PLUGINS;
    host.branches = plugins.branches;
    const flow = new Flow(host, history, kind, plugins);
    new HandlerRun(flow, isJob(kind) ? asOneStep(flow, handler as unknown as JobHandler) : handler, stint);
  }).catch((error: unknown) => stint.end(host.loss ? undefined : reportOf(host.end ?? { error: describe(error) }, [])));
  return stint;
}

/** Lets a task end by the rules that it has begun with. */
function modeOf(run: Run, history: History, kind: Kind): RunMode {
  if (!kind.exact) return run.isUntyped ? RunMode.UNTYPED : RunMode.TYPED;
  if (history.has(EXACT)) return RunMode.EXACT;
  if ((run.claimed.level ?? 0) >= 4) return history.hasBegun ? RunMode.OLDER_TASK : RunMode.EXACT;
  const warning = `the exact kind '${kind.name}' needs feature level 4, so its tasks follow the rules of 0.5, and ignore the ids of calls; finish the upgrade`;
  if (isNewToLog(kind, warning)) run.warn(warning);
  return RunMode.OLDER_TASK;
}

function endingsOf(mode: RunMode, door: Door, report: RunReport): Endings {
  if (mode === RunMode.EXACT) return new ExactEndings(door, report);
  return mode === RunMode.OLDER_TASK ? new OlderTasks(door, report) : new Cleanups(door, report);
}

function reportOf(end: End | undefined, steps: StepRequest[]): Report {
  return end?.error === undefined ? { steps, ...end } : { steps, ...end, error: fitError(end.error) };
}

class HandlerRun implements Keepable, HandlerCode {
  readonly keeping: Keeping;
  readonly ended: Promise<void>;
  private readonly host: Host;
  private readonly kind: Kind;
  private readonly turns: Turns;
  private readonly report: RunReport;
  private readonly door: Door;
  private readonly loss = new AbortController();
  /** Resolves when the handler has ended, or has got a promise that stays pending. */
  private resting: Promise<unknown> | undefined;
  private isInHandler = false;
  /** Whether the handler had an open wait at the end of the run. */
  private wasAwaited = false;

  constructor(private readonly flow: Flow, private readonly handler: SagaHandler, stint: Stint) {
    const host = (this.host = flow.host);
    this.kind = flow.kind;
    this.turns = new Turns(this.flow, (end) => this.keeping.wait(end));
    this.report = new RunReport(this.flow);
    this.door = new Door(flow, this.turns);
    flow.endings = endingsOf(host.mode, this.door, this.report);
    this.keeping = new Keeping(this.flow, this, stint);
    host.onLoss = (reason) => {
      runIn(host.main, () => this.loss.abort(reason));
      this.flow.steps.tries.abort(() => reason, true);
      this.flow.history.requests.late?.sendIfLost();
    };
    this.ended = this.execute().then((report) => this.keeping.stint.end(report));
  }

  get thrown(): unknown {
    return this.report.shown;
  }

  get failedStep(): string | undefined {
    return this.report.failedStep;
  }

  get keyState(): Data | undefined {
    return this.flow.keyState.next ?? this.flow.history.entries.get(KEY_STATE.entry)?.value;
  }

  get hasUnknownStep(): boolean {
    return this.host.hasRunStep && !this.host.isBegunStored;
  }

  get begunRequest(): StepRequest {
    return this.host.begunRequest;
  }

  get isBegunStored(): boolean {
    return this.host.isBegunStored;
  }

  get hasSparedWork(): boolean {
    return this.flow.steps.tries.hasSparedWork;
  }

  get isIdle(): boolean {
    return this.flow.steps.tries.isIdle && !this.flow.interception && (this.wasAwaited || !this.isInHandler);
  }

  abort(reason?: Error): void {
    this.host.lose(reason);
  }

  abortAll(reason: Error): void {
    this.host.lose(reason);
    this.flow.steps.tries.abort(() => reason, false);
  }

  unwind(): boolean {
    return this.turns.unwind();
  }

  async idle(): Promise<void> {
    await this.flow.steps.tries.idle();
    await this.flow.interception?.ended;
    if (!this.wasAwaited) await this.resting;
  }

  private async execute(): Promise<Report | undefined> {
    const { host } = this;
    const { endings, history, interception, steps } = this.flow;
    let own: End | undefined;
    try {
      this.keeping.announcePolicy();
      this.flow.load();
      if (!host.takesNotes) this.warnOfLevel1();
      const completed = interception ? interception.run(() => this.complete(), this.loss.signal) : this.complete();
      own = await completed.catch((error: unknown) => this.fail(error));
      host.leave(own);
    } catch (error) {
      if (error !== LEFT) host.leave({ error: describe(error) });
    }
    if (host.end?.error !== undefined && host.end !== own && endings.drainsAfterEnd) await this.drainAfterEnd(host.end);
    host.isDrained = true;
    this.keeping.rest();
    if (interception?.failure && interception.failure.end === host.end) ({ end: own, thrown: this.report.thrown } = interception.failure);
    steps.tries.abort(() => new Cancelled("the run has ended without this step"), host.loss !== undefined);
    if (host.end?.error !== undefined && endings.awaitAborted) await endings.awaitAborted();
    if (host.end) this.report.addLastRequests(host.end, host.end === own);
    const rest = await history.requests.close(host.end);
    if (host.parting) await host.run.store(host.parting).catch(ignore); // after a failure, the next run does the same
    this.leaveHandler();
    return host.loss ? undefined : reportOf(host.end, this.keeping.withLastNotes(host.end, rest));
  }

  /** Treats the steps as after an error of the handler. */
  private async drainAfterEnd(end: End): Promise<void> {
    const { host, flow: { steps } } = this;
    await steps.drainAfterEnd().catch(ignore); // the first failure stays the end
    if (host.takesNotes && host.hasRunStep && !(host.loss || end.permanent || (end.wrongVersion && !host.hasRefused))) steps.keepFinalFailures();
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

  /** An interceptor may have turned the handler's error into a final one, for which the task has yet to unwind. */
  private async fail(error: unknown): Promise<End> {
    if (this.flow.interception && this.resting) await this.flow.endings.afterFailure?.(error).catch((stuck: unknown) => (error = stuck));
    if (this.turns.hasParked) this.report.withdrawSiblings(error);
    return this.report.fail(error);
  }

  private async complete(): Promise<End> {
    const { flow, host, turns } = this;
    const result = await flow.endings.run(this);
    host.checkGoesOn();
    flow.checkReplayed("has ended");
    if (flow.sequel) return flow.sequel();
    if (flow.history.has(KEY_STATE.entry)) await flow.endings.finishKeyState();
    const stored = needsReference(result) ? await host.upload("the result", result) : result;
    if (!flow.history.has(CANCEL.entry)) flow.observer.noteOpenWaits(turns.openWaits);
    return field("result", stored);
  }

  async callHandler(): Promise<unknown> {
    const { door, flow, host, handler } = this;
    const data = host.download("the payload", dataOf(host.run.claimed, "payload"));
    const payload = await soon(data, (it) => flow.values.read("the payload", PAYLOAD, it, this.kind.payload));
    host.checkGoesOn();
    this.resting = new Promise<void>((resolve) => (door.onPark = resolve));
    host.branches.beginTurn();
    this.isInHandler = true;
    const running = runIn(host.main, async () => await handler(payload, new Calls(door, this.loss)));
    const leave = (): void => {
      this.isInHandler = false;
      door.onPark();
    };
    running.then(leave, leave);
    return this.turns.run(running).finally(() => (flow.halted ?? this.turns.listeners.failure) && leave());
  }

  async encoded(result: unknown): Promise<Data> {
    try {
      return await encode("the result", result, this.kind.result, this.flow.values.rules);
    } catch (error) {
      throw refusal(messageOf(error));
    }
  }
}
