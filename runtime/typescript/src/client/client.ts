import { AsyncResource } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { type Api, BRIEFLY, POLL } from "../http/api.js";
import { query, route } from "../http/routes.js";
import { idWithTeam } from "../http/teams.js";
import { type Call, hasCode, unless } from "../http/transport.js";
import { ignore } from "../replay/host/host.js";
import { type Data, dataOf, field, needsReference, textOf } from "../values/data.js";
import { type Duration, timeText } from "../values/durations.js";
import { decode, encode, isSameValue } from "../values/encoding.js";
import { InvalidValue } from "../values/errors.js";
import { bytes, type Schema } from "../values/schema.js";
import { withoutTags } from "../values/tags.js";
import type { TaskHeaders } from "../workflow/headers.js";
import { checkName, checkSchemas, type Kind, kindOf, type Signal, signalOf } from "../workflow/kinds.js";
import { guardsOf, taskFields, type TaskOptions } from "../workflow/options.js";
import { checkPolicy } from "../workflow/policies.js";
import { type Abortable, checked } from "./arguments.js";
import { blocking } from "./blocking.js";
import { type ClientOptions, connect } from "./connect.js";
import { awaitResult, type SignalOptions, TaskHandle } from "./handle.js";
import { KeyOrder, type Submission } from "./key-order.js";
import { acquire, type Lock, type LockOptions } from "./lock.js";
import { Memory } from "./memory.js";
import { Schedules } from "./schedules.js";
import { awaitReply, interceptSignal, signalCall, withSignalHeaders } from "./signals.js";
import type { BlockedKeys, DecisionView, KeyView, ListedKey, TaskStatus, TaskView, TenantView } from "./views.js";

/** An abort ends only the call. The task goes on. */
export interface StartOptions extends TaskOptions, Abortable {
  /** Starts a new task if the one with this id has ended. Needs `id`. A text is a request id, such as a step's idempotency key: all calls with it start at most one task. */
  readonly again?: boolean | string;
}

export interface TaskFilter extends Abortable {
  readonly kind?: Kind | string;
  readonly status?: TaskStatus;
  readonly tags?: Readonly<Record<string, string>>;
  readonly group?: string;
  readonly idPrefix?: string;
  /** The earliest submission: a time, or a duration before now. */
  readonly since?: Date | Duration;
  readonly until?: Date | Duration;
  readonly newestFirst?: boolean;
  /** Lists only stuck tasks. Goes with `idPrefix` and `pageSize`. */
  readonly stuck?: boolean;
  /** Adds the published states. */
  readonly withState?: boolean;
  readonly pageSize?: number;
}

export interface KeyFilter extends Abortable {
  readonly prefix?: string;
  /** Lists only keys with states, by their sizes and not by their names. */
  readonly largestFirst?: boolean;
  readonly pageSize?: number;
}

/** The fields of a submission, without its payload. */
type NewTask = Record<string, unknown> & { readonly id: string; readonly kind: string; readonly taskHeaders?: TaskHeaders };

/** Returns a task's whole id, so that a repeated request adds no second task, and a peer of 0.3 cannot ignore the key. */
function idOf({ id = randomUUID(), key }: TaskOptions, teamPrefix: string): string {
  if (typeof id !== "string") throw new InvalidValue(`the id ${String(id)} is no text; convert it with String()`);
  taskFields({ key }); // refuses a key that is no text
  if (key === undefined) return idWithTeam(teamPrefix, id);
  return id.startsWith(`${key}~`) ? id : `${checkName(key)}~${id}`;
}

/** Returns the field with the request id that all tries of one call share. */
function requestOf(id: string | undefined, again: StartOptions["again"] = false): { startAgain?: string } {
  if (again !== false && id === undefined) throw new InvalidValue("a task has 'again' but no id, so each call would start another task; give it an id");
  if (typeof again === "boolean") return again ? { startAgain: randomUUID() } : {};
  if (typeof again !== "string" || !again) throw new InvalidValue(`again is '${String(again)}'; give true, or a request id as text`);
  return { startAgain: again };
}

/** Internal: gives a worker the routes of its client. */
export let apiOf: (client: Client) => Api;

/**
 * The calls of a program that uses a mesh.
 *
 * ```ts
 * const order = kind.workflow<Order, string>("order");
 * const client = new Client("http://127.0.0.1:7071,http://127.0.0.1:7072");
 * const placed = await client.start(order, { item: "book" }, { id: "order-17" }); // with an id, it is safe to repeat
 * await placed.signal(approved, "by Bob");
 * console.log(await placed.result());
 * ```
 *
 * A failed request moves on to the next peer, and counts once. A refusal is a MeshError. A client needs no closing.
 */
export class Client {
  readonly schedules: Schedules;
  readonly #api: Api;
  readonly #order: KeyOrder;

  static {
    apiOf = (client) => client.#api;
  }

  constructor(options: ClientOptions | URL | string | readonly string[] = {}) {
    if (arguments.length > 1) throw new InvalidValue("a client takes one argument; write new Client({ urls, token })");
    this.#api = connect(options);
    this.#order = new KeyOrder(this.#api);
    this.schedules = new Schedules(this.#api);
  }

  /** Returns once a majority has stored the task. A task that is started again under its id runs again only with `again`. Tasks of a key keep the order of the calls. */
  async start<P, R>(kind: Kind<P, R> | string, payload: NoInfer<P>, options: StartOptions = {}): Promise<TaskHandle<R>> {
    return this.task((await this.#submit(this.#kindToSubmit(kind), payload, options)).id, kind);
  }

  /** Starts a task and waits for its result, in one request if the task is quick and has no key. Throws NotCompleted. */
  async run<P, R>(kind: Kind<P, R> | string, payload: NoInfer<P>, options: StartOptions = {}): Promise<R> {
    const declared = this.#kindToSubmit(kind);
    const submitted = this.#submit(declared, payload, options, POLL);
    const wait = async (): Promise<R> => awaitResult(this.#api, await submitted, declared.result, options.signal);
    submitted.catch(ignore); // the wait gets that failure
    return blocking(() => declared.name, wait);
  }

  /** Queues a signal, and first starts its task unless that is open. */
  async signalOrStart<P, R, T>(
    kind: Kind<P, R> | string,
    payload: NoInfer<P>,
    taskOptions: TaskOptions & { readonly id: string },
    name: Signal<T> | string,
    value: NoInfer<T>,
    options: SignalOptions = {},
  ): Promise<TaskHandle<R>> {
    return this.task((await this.#signalOrStart("signalOrStart", kind, payload, taskOptions, name, value, options)).taskId, kind);
  }

  /** Sends a request like `signalOrStart`, and waits for its reply like a handle's `ask`. */
  async askOrStart<P, T, Reply>(
    kind: Kind<P> | string,
    payload: NoInfer<P>,
    taskOptions: TaskOptions & { readonly id: string },
    name: Signal<T, Reply> | string,
    value: NoInfer<T>,
    options: SignalOptions = {},
  ): Promise<Reply> {
    // The wait is a request of its own, so that it holds up neither an interceptor nor the other tasks of a key.
    const { repetition } = await this.#signalOrStart("askOrStart", kind, payload, taskOptions, name, value, options);
    const [its, request] = [kindOf(kind), signalOf(name)];
    const reply = await blocking(() => its.name, () => awaitReply(this.#api, repetition, this.#api.isAs04 && !its.exact));
    return decode(`the reply to '${request.name}'`, reply, request.reply);
  }

  /** Also returns a call that repeats the signal, and starts no task. */
  async #signalOrStart(
    what: string,
    kind: Kind | string,
    payload: unknown,
    taskOptions: TaskOptions,
    given: Signal | string,
    value: unknown,
    options: SignalOptions,
  ): Promise<{ taskId: string; repetition: Call }> {
    if (!taskOptions?.id) throw new InvalidValue(`${what}() has no id of a task; write ${what}(kind, payload, { id: 'cart-ada' }, signal, value)`);
    const { id = randomUUID(), headers, signal } = checked(`${what}()`, options, "id", "headers");
    const [api, { name, value: schema }] = [this.#api, signalOf(given)];
    const taskId = idOf(taskOptions, api.teamPrefix);
    const its = this.#kindToSubmit(kind);
    const encoded = encode(`signal '${name}'`, value, schema, api.rules(its));
    const values = Promise.all([this.#encodePayload(its, payload), encoded]);
    let repetition!: Call;
    await this.#begin(its, taskId, taskOptions, values, signal, (task, [own, data]) => {
      const post = async (chosen: TaskHeaders): Promise<unknown> => {
        const stored = { ...task, ...field("payload", await api.pack(taskId, task.kind, own, signal)) };
        const packed = await api.pack(taskId, task.kind, data, signal);
        const call = signalCall(taskId, name, { id, withHeaders: guardsOf(task).withHeaders }, "/start");
        const body = JSON.stringify({ task: stored, ...field("value", packed) });
        repetition = withSignalHeaders({ ...signalCall(taskId, name, { id }), body: packed, signal }, chosen, task.taskHeaders);
        return api.json(withSignalHeaders({ ...call, headers: BRIEFLY, body, signal }, chosen, task.taskHeaders));
      };
      const send = async (): Promise<unknown> => interceptSignal(api, { taskId, name, headers: headers ?? task.taskHeaders ?? {} }, post);
      // The queue of a key would call the interceptors in the context of another caller.
      return { send: api.interceptors?.has("signal") ? AsyncResource.bind(send) : send };
    });
    return { taskId, repetition };
  }

  #kindToSubmit<P, R>(given: Kind<P, R> | string): Kind<P, R> {
    const declared = kindOf(given);
    checkPolicy(given, this.#api.warn);
    return declared;
  }

  /** Returns the key whose earlier calls a call waits for. In release 0.4, no call waited for another. */
  #orderingKey(kind: Kind, { key }: TaskOptions): string | undefined {
    return this.#api.isAs04 && !kind.exact ? undefined : key;
  }

  /** A task with a key is submitted without a wait for its end, which would hold up the later ones. */
  async #submit(kind: Kind, payload: unknown, { signal, again, ...options }: StartOptions, poll?: typeof POLL): Promise<Pick<TaskView, "id">> {
    checked("a task", { signal });
    const id = idOf(options, this.#api.teamPrefix);
    const request = requestOf(options.id, again);
    const isAlone = this.#orderingKey(kind, options) === undefined;
    const answer = await this.#begin(kind, id, options, this.#encodePayload(kind, payload), signal, (fields, data) => {
      const task = { ...fields, ...request };
      const line = isAlone || needsReference(data) ? undefined : JSON.stringify({ ...task, ...field("payload", data) });
      return { line, task, send: () => this.#post(kind, task, data, signal, isAlone ? poll : undefined) };
    });
    return (answer as TaskView | undefined) ?? { id };
  }

  /**
   * Sends a new task through the interceptors. Returns the mesh's answer if the task has no key.
   * A task with a key takes its place at once, so that an interceptor that waits cannot change the order.
   */
  async #begin<V>(
    kind: Kind,
    id: string,
    options: TaskOptions,
    values: Promise<V>,
    signal: AbortSignal | undefined,
    submissionOf: (task: NewTask, values: V) => Submission,
  ): Promise<unknown> {
    values.catch(ignore); // an interceptor may refuse the task before anything awaits them
    const own = { ...taskFields(options), id, kind: kind.name };
    const send = async (task: NewTask | Promise<NewTask>): Promise<unknown> => {
      const prepare = async (): Promise<Submission> => submissionOf(await task, await values);
      const key = this.#orderingKey(kind, options);
      return key === undefined ? (await prepare()).send() : this.#order.add(key, prepare, signal);
    };
    const { interceptors } = this.#api;
    if (!interceptors?.has("start")) return send(own);
    let [admit, refuse]: [(task: NewTask) => void, (reason: unknown) => void] = [ignore, ignore];
    const admitted = new Promise<NewTask>((...ends) => ([admit, refuse] = ends));
    const sent = send(admitted);
    for (const it of [admitted, sent]) it.catch(ignore); // the caller gets the failure through the interceptors
    const started = interceptors.start(id, kind.name, options, (changes) => {
      admit({ ...own, tracestate: undefined, ...taskFields(changes) });
      return sent;
    });
    started.catch(refuse);
    return started;
  }

  async #post(kind: Kind, task: NewTask, data: Data, signal: AbortSignal | undefined, poll?: typeof POLL): Promise<TaskView> {
    const api = this.#api;
    const path = "/v1/tasks" + query({ wait: poll?.wait, ...guardsOf(task) });
    const post = (packed: Data): Promise<TaskView> =>
      api.json({ method: "POST", path, body: JSON.stringify({ ...task, ...field("payload", packed) }), signal, timeoutMillis: poll?.timeoutMillis });
    try {
      return await post(await api.pack(task.id, kind.name, data, signal));
    } catch (error) {
      const stored = hasCode(error, "conflict") && (await this.#storedForm(task.id, data, kind, signal));
      if (!stored) throw error;
      return post(stored);
    }
  }

  /** Returns the other bytes in which a task may have an equal payload: the mesh compares bytes, and not values. */
  async #storedForm(id: string, data: Data, kind: Kind, signal?: AbortSignal): Promise<Data | undefined> {
    if (kind.payload === bytes) return undefined;
    const known = await this.#api.get<TaskView>(route`/v1/tasks/${id}`, signal).catch(unless("not-found", "gone"));
    const stored = dataOf(known ?? {}, "payload");
    if (stored.length > 0) return (await isSameValue(await this.#api.resolve(id, stored, signal), data, kind.payload)) ? stored : undefined;
    // An ended task may have dropped its payload. Release 0.4 has written that without tags.
    return withoutTags(textOf(data)) === data || needsReference(data) ? undefined : withoutTags(textOf(data));
  }

  async #encodePayload(kind: Kind, payload: unknown): Promise<Data> {
    return encode(`the payload of '${kind.name}'`, payload, kind.payload, this.#api.rules(kind));
  }

  /** Returns the handle of a task, without a request. The kind gives the result its type. */
  task<R = unknown>(id: string, kind?: Kind<unknown, R> | string): TaskHandle<R> {
    if (typeof id === "object" && typeof kind === "string") throw new TypeError(`task() has got the id '${kind}' in the second place; write task(id, kind)`);
    return new TaskHandle(this.#api, id, typeof kind === "object" ? kind : undefined);
  }

  /** Yields the tasks that match all filters, and reads each page when it is needed. */
  tasks(filter: TaskFilter = {}): AsyncGenerator<TaskView, void> {
    checked("tasks()", filter, "kind", "status", "tags", "group", "idPrefix", "since", "until", "newestFirst", "stuck", "withState", "pageSize");
    const { kind, tags = {}, since, until, pageSize, signal, ...plain } = filter;
    const tag = Object.entries(tags).map(([name, value]) => `${name}=${value}`);
    const parameters = { ...plain, kind: kind && kindOf(kind).name, tag, since: timeText(since), until: timeText(until), limit: pageSize };
    return this.#api.list("/v1/tasks", query(parameters), signal);
  }

  /** Returns the state, the head and the queue of a key, without waiting for its tasks. */
  async key<T = unknown>(key: string, schema?: Schema<T>): Promise<KeyView<T>> {
    checkSchemas("key()", schema);
    const found = await this.#api.get<KeyView<string>>(route`/v1/serial-keys/${key}`);
    const data = dataOf(found, "state");
    return { ...found, state: data.length > 0 ? await decode(`the state of key '${key}'`, data, schema) : undefined };
  }

  /** Yields the keys that have a state or a head, and reads each page when it is needed. */
  async *keys(filter: KeyFilter = {}): AsyncGenerator<ListedKey, void> {
    const { prefix, largestFirst, pageSize, signal } = checked("keys()", filter, "prefix", "largestFirst", "pageSize");
    let page: { keys: ListedKey[]; after?: string } | undefined;
    do {
      page = await this.#api.get<NonNullable<typeof page>>("/v1/serial-keys" + query({ prefix, largestFirst, limit: pageSize, after: page?.after }), signal);
      yield* page.keys;
    } while (page.after !== undefined);
  }

  /** Deletes the state of a key. The mesh refuses that while the key has a head, or if `keys` would show another `stateVersion`. */
  async deleteKeyState(key: string, version: number): Promise<void> {
    await this.#api.send({ method: "DELETE", path: route`/v1/serial-keys/${key}/state` + query({ version }) });
  }

  /** Returns the keys whose head has failed. */
  blockedKeys(): Promise<BlockedKeys> {
    return this.#api.get("/v1/blocked-keys");
  }

  /** Returns the tenants with the most open tasks. */
  async tenants(): Promise<TenantView[]> {
    return (await this.#api.get<{ tenants: TenantView[] }>("/v1/tenants")).tenants;
  }

  /** Returns all decisions, or those that wait for a voter. */
  async decisions(options: Abortable & { readonly voter?: string } = {}): Promise<DecisionView[]> {
    const { voter, signal } = checked("decisions()", options, "voter");
    return this.#api.get("/v1/decisions" + query({ voter }), signal);
  }

  /** Votes on a decision. The voter is the token's name by default. */
  async vote(decision: string, approve: boolean, options: Abortable & { readonly voter?: string } = {}): Promise<DecisionView> {
    const { voter, signal } = checked("vote()", options, "voter");
    const once = voter === undefined; // without a named token, each peer would vote under its own name
    return this.#api.json({ method: "POST", path: route`/v1/decisions/${decision}/votes`, body: JSON.stringify({ voter, approve }), signal, once });
  }

  /** Returns a namespace of the shared memory. With a team's token, "default" stands for TEAM.default. */
  memory<T = unknown>(namespace = "default", schema?: Schema<T>): Memory<T> {
    return new Memory(this.#api, namespace === "default" ? this.#api.teamPrefix + namespace : namespace, schema);
  }

  /** Waits for a lock. Waiters get it in the order of their requests. */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return (await acquire(this.#api, name, options, true))!;
  }

  /** Takes a lock, unless others hold it. */
  tryLock(name: string, options: LockOptions = {}): Promise<Lock | undefined> {
    return acquire(this.#api, name, options, false);
  }
}
