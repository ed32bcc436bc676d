import { randomUUID } from "node:crypto";
import { type Api, BRIEFLY, POLL } from "../http/api.js";
import { query, route } from "../http/routes.js";
import type { Call } from "../http/transport.js";
import { type Data, field } from "../values/data.js";
import { decode, encode } from "../values/encoding.js";
import type { Schema } from "../values/schema.js";
import { stringifyJson } from "../values/writer.js";
import { NotCompleted } from "../workflow/errors.js";
import type { TaskHeaders } from "../workflow/headers.js";
import { checkOptions, checkSchemas, type Kind, type Signal, signalOf } from "../workflow/kinds.js";
import { type Abortable, checked } from "./arguments.js";
import { blocking } from "./blocking.js";
import { makePass, type Pass, type PassOptions, type SignalPassOptions } from "./passes.js";
import type { Repair, RepairPlan } from "./repairs.js";
import { awaitReply, interceptSignal, signalCall, withSignalHeaders } from "./signals.js";
import { follow, type StreamEvent } from "./streams.js";
import type { HistoryEntry, TaskView } from "./views.js";

export interface SignalOptions extends Abortable {
  /** The task gets one signal for each id. Random by default. */
  readonly id?: string;
  /** The handler gets them with the signal. For `signalOrStart`, they are by default those that the call gives its task. */
  readonly headers?: TaskHeaders;
}

/** A task with the result R. Any process can get one from `client.task(id, kind)`. */
export class TaskHandle<R = unknown> {
  readonly #api: Api;
  readonly #path: string;
  readonly #schema: Schema<R> | undefined;
  readonly #isAs04: boolean;
  readonly #receiver: Pick<Kind, "strict" | "exact"> | undefined;
  readonly #kind: string | undefined;

  static {
    // Plain JavaScript has no compiler that would refuse the names of the other libraries.
    for (const [guess, meant] of Object.entries({ get: "describe", view: "describe", request: "ask" })) {
      const value = (): never => {
        throw new TypeError(`a handle has no ${guess}(); call ${meant}()`);
      };
      Object.defineProperty(this.prototype, guess, { value, writable: true, configurable: true });
    }
  }

  constructor(api: Api, readonly id: string, kind?: Kind<unknown, R>) {
    this.#api = api;
    this.#path = route`/v1/tasks/${id}`;
    this.#isAs04 = api.isAs04 && !kind?.exact;
    this.#kind = kind?.name;
    this.#schema = kind?.result;
    this.#receiver = kind;
  }

  /** Waits for the result. Throws NotCompleted if the task ends without one. */
  async result(options: Abortable = {}): Promise<R> {
    const { signal } = checked("result()", options);
    return this.#blocking(signal, () => awaitResult(this.#api, { id: this.id }, this.#schema, signal));
  }

  #blocking<T>(signal: AbortSignal | undefined, wait: () => Promise<T>): Promise<T> {
    // The wait itself reports a trouble, and may know a task that this request does not.
    return blocking(() => this.#kind ?? this.#api.get<TaskView>(this.#path, signal).then((it) => it.kind, () => ""), wait);
  }

  /** Returns the task as it is now, with its payload and its result as far as the mesh has them. */
  async describe(options: Abortable = {}): Promise<TaskView & { readonly payload?: unknown; readonly result?: R }> {
    const { signal } = checked("describe()", options);
    const { taskHeaders: headers, ...task } = await this.#api.get<TaskView & { taskHeaders?: TaskHeaders }>(this.#path, signal);
    const result = task.status === "completed" ? await this.#api.unpack(task, "result", this.#schema, signal) : undefined;
    return { ...task, ...(headers && { headers }), payload: await this.#api.unpack(task, "payload", undefined, signal), result };
  }

  /** Returns what the handler has published, if anything. */
  async state<T = unknown>(schema?: Schema<T>): Promise<T | undefined> {
    checkSchemas("state()", schema);
    const { state } = await this.#api.get<TaskView>(this.#path);
    return state === undefined ? undefined : decode(`the state of task '${this.id}'`, stringifyJson(state), schema);
  }

  /** Queues a signal behind the others of its name. */
  async signal<T>(name: Signal<T> | string, value: NoInfer<T>, options: SignalOptions = {}): Promise<void> {
    await this.send(name, value, checked("signal()", options, "id", "headers"));
  }

  /** Queues a signal like `signal`, and returns false if it has counted as a repeat of its id. */
  async send<T>(name: Signal<T> | string, value: NoInfer<T>, options: SignalOptions = {}): Promise<boolean> {
    const post = (call: Call) => this.#api.json<{ repeat?: boolean }>({ ...call, headers: { ...call.headers, ...BRIEFLY } });
    const { repeat } = await this.#deliver(signalOf(name), value, checked("send()", options, "id", "headers"), post);
    return !repeat || options.id === undefined; // a random id can only repeat an earlier try of this very call
  }

  /**
   * Queues a request, and waits for its reply. A call with the same id gets the same reply. Throws Rejected or NoReply.
   * If the task fails first, a MeshError has the code "no-reply-yet". Ask with the same id after a retry.
   */
  async ask<T, Reply>(name: Signal<T, Reply> | string, value: NoInfer<T>, options: SignalOptions = {}): Promise<Reply> {
    const { signal } = checked("ask()", options, "id", "headers");
    const request = signalOf(name);
    const reply = await this.#deliver(request, value, options, (call) => this.#blocking(signal, () => awaitReply(this.#api, call, this.#isAs04)));
    return decode(`the reply to '${request.name}'`, reply, request.reply);
  }

  async #deliver<T>(declared: Signal, value: unknown, options: SignalOptions, post: (call: Call) => Promise<T>): Promise<T> {
    const [{ name }, { id = randomUUID(), headers = {}, signal }] = [declared, options];
    const data = await this.#encode(declared, value);
    return interceptSignal(this.#api, { taskId: this.id, name, headers }, async (chosen) => {
      const body = await this.#api.pack(this.id, undefined, data, signal);
      return post(withSignalHeaders({ ...signalCall(this.id, name, { id }), body, signal }, chosen));
    });
  }

  async #encode({ name, value: schema }: Signal, value: unknown): Promise<Data> {
    return encode(`signal '${name}'`, value, schema, this.#api.rules(this.#receiver));
  }

  /** Makes a pass with which a browser follows the stream. */
  async streamPass(options: PassOptions = {}): Promise<Pass> {
    return makePass(this.#api, this.id, checked("streamPass()", options, "ttl", "origin"));
  }

  /**
   * Makes a pass with which a browser queues one signal. With a value of up to 4 KiB, or with a label, the pass is a link
   * with a button. Without both, the page sends its own value.
   */
  async signalPass<T>(name: Signal<T> | string, value?: NoInfer<T>, options: SignalPassOptions = {}): Promise<Pass> {
    const { label } = checked("signalPass()", options, "ttl", "origin", "signalId", "label");
    const declared = signalOf(name);
    const fixed = value === undefined && label === undefined ? {} : field("value", await this.#encode(declared, value));
    return makePass(this.#api, this.id, options, { signal: declared.name, ...fixed });
  }

  /** Follows what the handler emits, up to the event `end`. Goes on at another peer if one fails. */
  stream(options: Abortable & { readonly after?: number } = {}): AsyncGenerator<StreamEvent, void> {
    const { after = 0, signal } = checked("stream()", options, "after");
    return follow(this.#api, this.id, after, signal);
  }

  /** Yields the entries of the history, oldest first. */
  async *history(options: Abortable = {}): AsyncGenerator<HistoryEntry, void> {
    const { signal } = checked("history()", options);
    for (let from: number | undefined = 0; from !== undefined; ) {
      const page: { entries: HistoryEntry[]; next?: number } = await this.#api.get(`${this.#path}/history?from=${from}`, signal);
      yield* page.entries;
      from = page.next;
    }
  }

  /**
   * Cancels the task and its children, also if it has failed. It stays open, with `stopping`, until its work has stopped and is undone.
   * With `ifOpen`, a failed workflow stays as it is, so that it can be retried.
   *
   * A workflow whose kind is not exact instead cleans up as the task ID:cleanup.
   */
  async cancel(options: Abortable & { readonly ifOpen?: boolean } = {}): Promise<void> {
    const { ifOpen, signal } = checked("cancel()", options, "ifOpen");
    await this.#api.send({ method: "DELETE", path: this.#path + query({ ifOpen: ifOpen || undefined }), headers: { prefer: "respond-async" }, signal });
  }

  /** Ends an open or a stuck task and its attached descendants at once. Returns the calls that are not undone. */
  async terminate(options: Abortable & { readonly reason?: string } = {}): Promise<readonly string[]> {
    const { reason = "", ...others } = checked("terminate()", options, "reason");
    return (await this.repair({ action: "terminate", reason }, others)).skips ?? [];
  }

  /** Runs a failed task again, with its history. Throws OutcomeUnknown if the answer is lost. */
  async retry(options: Abortable = {}): Promise<void> {
    await this.#api.json({ method: "POST", path: `${this.#path}/retry`, once: true, ...checked("retry()", options) });
  }

  /** Lets a blocked key go on without this task, its failed head. Throws OutcomeUnknown if the answer is lost. */
  async skip(options: Abortable = {}): Promise<void> {
    await this.#api.send({ method: "POST", path: `${this.#path}/skip`, once: true, ...checked("skip()", options) });
  }

  /** Returns the effects that a repair would have, and changes nothing. */
  async planRepair(repair: Repair, options: Abortable = {}): Promise<RepairPlan> {
    return this.#repair(repair, true, checked("planRepair()", options));
  }

  /** Repairs the task, and returns the effects. Throws OutcomeUnknown if the answer is lost. */
  async repair(repair: Repair, options: Abortable = {}): Promise<RepairPlan> {
    const plan = await this.#repair(repair, false, checked("repair()", options));
    for (const warning of plan.warnings ?? []) this.#api.warn(warning);
    return plan;
  }

  async #repair(repair: Repair, preview: boolean, { signal }: Abortable): Promise<RepairPlan> {
    checkOptions("a repair", repair, ["action", "entry", "copy", "reason", "check", "force", "result", "failure"]);
    const { result, ...others } = repair;
    const hasResult = result !== undefined || ("result" in repair && repair.failure === undefined);
    const supplied = hasResult && field("result", encode("the supplied result", result, undefined, this.#api.rules(this.#receiver)));
    return this.#api.json({ method: "POST", path: `${this.#path}/repairs`, body: JSON.stringify({ ...others, ...supplied, preview }), once: !preview, signal });
  }
}

/** Waits for the result of a task, unless its last known view has the end already. */
export async function awaitResult<R>(api: Api, task: Partial<TaskView> & { id: string }, schema?: Schema<R>, signal?: AbortSignal): Promise<R> {
  const path = route`/v1/tasks/${task.id}` + query({ wait: POLL.wait });
  while (task.status !== "completed") {
    if (task.status === "failed" || task.status === "cancelled" || task.status === "expired") {
      const error = new NotCompleted(`task '${task.id}' has ended as ${task.status}${task.error ? `: ${task.error}` : ""}`);
      if (task.supersededBy) Object.assign(error, { supersededBy: task.supersededBy });
      if (task.failure) Object.assign(error, { errorType: task.failure.type, errorFields: task.failure.fields });
      if (!task.stack) throw error;
      error.stack += `\nThe handler's last error: ${task.stack}`;
      throw Object.defineProperty(error, "taskStack", { value: task.stack });
    }
    task = await api.poll<TaskView>(path, signal);
  }
  return api.unpack(task, "result", schema, signal);
}
