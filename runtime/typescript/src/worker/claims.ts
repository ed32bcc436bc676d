import { hostname } from "node:os";
import { setImmediate } from "node:timers/promises";
import type { TaskView } from "../client/views.js";
import type { Api } from "../http/api.js";
import { backoffMillis, pause } from "../http/peers.js";
import { route } from "../http/routes.js";
import { hasCode } from "../http/transport.js";
import type { Claimed } from "../replay/host/run.js";
import type { WaitingTasks } from "../replay/host/waiting-tasks.js";
import { Session } from "../session/session.js";
import { messageOf } from "../values/errors.js";
import type { Compat } from "../workflow/compat.js";
import { MeshError, OutcomeUnknown } from "../workflow/errors.js";
import { Declarations } from "./declarations.js";
import { ProcessorLoad } from "./load.js";
import { type Host, type Registered, RemoteRun } from "./remote-run.js";
import { Reports } from "./reports.js";
import { CHECK_MILLIS, Runs } from "./runs.js";

const MAX_CLAIM = 100;
const STRAY_SEARCH_MILLIS = 5_000;
const LOAD = new ProcessorLoad();

export interface Settings {
  readonly name: string | undefined;
  readonly capabilities: readonly string[] | undefined;
  readonly concurrency: number;
  readonly leaseMillis: number;
  readonly graceMillis: number;
  readonly cacheBytes: number;
  readonly checksRuns: boolean;
  readonly others: Host["others"];
  readonly compat: Compat | undefined;
  readonly handlers: ReadonlyMap<string, Registered>;
}

/**
 * A pool of slots from its start to its stop. One claim is under way at a time, for all free slots, so claims grow with the load.
 *
 * A claim without an answer may have got tasks. So its session is retired: no claim waits under it any more, and it is
 * closed after its last run, which gives those strays back. While a long run delays that, the worker looks for them.
 */
export class Claims {
  /** Settles when the worker has stopped. */
  readonly ended: Promise<void>;
  readonly #runs: Runs;
  readonly #host: Host;
  readonly #stopped = new AbortController();
  readonly #retired = new Set<Session>();
  readonly #declarations: Declarations;
  #asking = new AbortController();
  #session: Session | undefined;
  /** Undefined if the token has a name, which the mesh then uses. */
  #name: string | undefined;
  #isStopping = false;
  #wasAccepted = false;
  #searchedAt = -Infinity;

  constructor(private readonly api: Api, private readonly settings: Settings, waiting: WaitingTasks, private readonly instance: string) {
    const { signal } = this.#stopped;
    this.#name = settings.name ?? `${hostname().replace(/[^\w.-]/g, "-").slice(0, 60)}-${instance}`;
    // Parked runs get no slot in a jam, so the mesh will soon give their tasks to other workers.
    this.#runs = new Runs(api, settings.concurrency, () => settings.handlers.forEach((_, kind) => waiting.evictKind(kind)));
    const block: Host["block"] = (run, kind) => (settings.handlers.has(kind) ? this.#runs.block(run, kind) : () => undefined);
    this.#host = { api, signal, block, waiting, reports: new Reports(api, signal), isAs04: settings.compat === "0.4", checksRuns: settings.checksRuns, others: settings.others };
    this.#declarations = new Declarations(api, settings.handlers, settings.compat);
    this.ended = this.#claimAll().finally(() => this.#shutDown());
    void this.#supervise();
  }

  stop(): void {
    this.#isStopping = true;
    this.replaceClaim();
  }

  replaceClaim(): void {
    this.#asking.abort();
    this.#asking = new AbortController();
    this.#runs.wake();
  }

  async #claimAll(): Promise<void> {
    for (let failures = 0, shown = ""; ; ) {
      await setImmediate(); // lets the runs that end together free their slots
      if (this.#isStopping) return;
      const { signal } = this.#asking;
      try {
        if (this.#runs.room <= 0 && this.#runs.spareRoom <= 0) {
          await this.#runs.changed();
          continue;
        }
        await this.#claim(signal);
        if (shown) this.api.warn("the worker can claim tasks again");
        [failures, shown, this.#wasAccepted] = [0, "", true];
      } catch (error) {
        if (signal.aborted) continue;
        if (!this.#wasAccepted && hasCode(error, "invalid", "unauthorized", "forbidden", "untrusted")) throw error;
        if (shown !== messageOf(error)) this.api.warn(`the worker cannot claim tasks, and tries again: ${messageOf(error)}`);
        shown = messageOf(error);
        await pause(backoffMillis(++failures), signal);
      }
    }
  }

  async #claim(signal: AbortSignal): Promise<void> {
    await this.#declarations.send(signal);
    if (this.#session && (!this.#session.isAlive || this.#runs.doubted.has(this.#session))) this.#retire();
    const session = (this.#session ??= await this.#openSession(signal));
    try {
      const tasks = await this.#ask(session, this.#demand(), signal);
      if (this.#declarations.noteClaim(tasks)) await this.#declareForClaimed(session);
      for (const task of tasks) this.#start(task, session);
    } catch (error) {
      if (!(error instanceof MeshError) || error instanceof OutcomeUnknown || hasCode(error, "conflict", "not-found", "")) this.#retire();
      const mayHaveNamedToken = hasCode(error, "forbidden") && !this.#wasAccepted && this.#name !== this.settings.name;
      if (!mayHaveNamedToken) throw error;
      this.#name = undefined;
      await this.#claim(signal);
    }
  }

  /** A claim for spare slots waits briefly, because it leaves kinds out. */
  #demand(): object {
    const { room, spareRoom } = this.#runs;
    if (room > 0 || spareRoom <= 0) return { max: Math.max(1, Math.min(room, MAX_CLAIM)), wait: "10s" };
    const kinds = [...this.settings.handlers.keys()].filter((it) => this.#runs.mayTakeSpare(it));
    return { kinds, max: Math.min(spareRoom, MAX_CLAIM), wait: "500ms" };
  }

  async #ask(session: Session, fields: object, signal: AbortSignal): Promise<Claimed[]> {
    const { handlers, capabilities, concurrency } = this.settings;
    const body = JSON.stringify({ worker: this.#name, kinds: [...handlers.keys()], capabilities, session: session.id, ...fields });
    const headers = { "mesh-session": "kept", "mesh-load": `${LOAD.header(concurrency)}, instance=${this.instance}` };
    const tasks = await this.api.json<Claimed[]>({ method: "POST", path: "/v1/work", headers, body, signal, once: true, patienceMillis: 0 });
    session.checkAlive();
    return tasks;
  }

  #start(task: Claimed, session: Session): void {
    void this.#runs.follow(new RemoteRun(task, session, this.#host, this.settings.handlers.get(task.kind)!));
  }

  /** Sends the declarations that the tasks of a claim wait for. After a failure, those tasks are strays. */
  async #declareForClaimed(session: Session): Promise<void> {
    try {
      await this.#declarations.send(session.lost);
      session.checkAlive();
    } catch (error) {
      this.#retire();
      throw error;
    }
  }

  async #openSession(signal: AbortSignal): Promise<Session> {
    const session = await Session.open(this.api, `worker ${this.#name ?? process.pid}`, this.settings.leaseMillis, signal, 0);
    session.lost.addEventListener("abort", () => {
      const runs = this.#runs.of(session);
      if (runs.length > 0) this.api.warn(`the worker aborts ${runs.length} of its runs: ${messageOf(session.lost.reason)}`);
      for (const run of runs) run.execution.abortAll(session.lost.reason as Error);
      if (session === this.#session) this.replaceClaim();
    });
    return session;
  }

  #retire(): void {
    if (this.#session) this.#retired.add(this.#session);
    this.#session = undefined;
  }

  async #supervise(): Promise<void> {
    const { signal } = this.#stopped;
    for (; !signal.aborted; await pause(CHECK_MILLIS, signal)) {
      for (const session of this.#retired) {
        if (!session.lost.aborted && this.#runs.of(session).length > 0) continue;
        this.#retired.delete(session);
        void session.close();
      }
      // If the mesh stays out of reach, the loss of the session aborts the runs.
      await this.#runs.check(signal).then(() => this.#findStrays(signal)).catch(() => undefined);
    }
  }

  /** Asks by id for the tasks that have this worker's name and no run. The session that holds such a task gets it again. */
  async #findStrays(signal: AbortSignal): Promise<void> {
    if (this.#retired.size === 0 || performance.now() - this.#searchedAt < STRAY_SEARCH_MILLIS) return;
    this.#searchedAt = performance.now();
    const held: TaskView[] = [];
    for (const status of ["awarded", "running"]) {
      for await (const task of this.api.list<TaskView>("/v1/tasks", `?status=${status}&limit=500`, signal)) held.push(task);
    }
    const hasRun = (task: TaskView): boolean => [...this.#runs.unreported].some((it) => it.claimed.id === task.id);
    const name = this.#name ?? held.find(hasRun)?.peer;
    for (const task of held.filter((it) => it.peer === name && this.settings.handlers.has(it.kind))) {
      for (const session of this.#retired) {
        if (!hasRun(task)) await this.#settleStray(task.id, session, signal);
      }
    }
  }

  /** Gives a stray back, because the waiting claim counts on all free slots. Peers of 0.3 take no task back, so their strays run. */
  async #settleStray(id: string, session: Session, signal: AbortSignal): Promise<void> {
    for (const task of await this.#ask(session, { task: id }, signal)) {
      const body = JSON.stringify({ token: task.token });
      if (task.notes) await this.api.send({ method: "POST", path: route`/v1/tasks/${id}/return`, body, signal, patienceMillis: 0 });
      else if (!this.#isStopping && this.#runs.room > 0) this.#start(task, session);
    }
  }

  async #shutDown(): Promise<void> {
    this.#isStopping = true;
    this.#retire();
    await this.#runs.drain(this.settings.graceMillis);
    this.#stopped.abort();
    await Promise.all([...this.#retired].map((it) => it.close()));
  }
}
