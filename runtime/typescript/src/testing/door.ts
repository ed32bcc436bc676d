/** Answers the HTTP routes from memory, so that the real client works unchanged. */

import { Buffer } from "node:buffer";
import type { Repair } from "../client/repairs.js";
import type { Answer, Call, Transport } from "../http/transport.js";
import { LAST_FAILURE, STACK, STATE } from "../replay/host/entries.js";
import { readLastFailure } from "../replay/host/entry-values.js";
import { bytesOf, type Data, dataOf, field, textOf } from "../values/data.js";
import { parseJson } from "../values/json.js";
import { stringifyJson } from "../values/writer.js";
import type { TaskHeaders } from "../workflow/headers.js";
import { repair, whyNoRetry } from "./endings.js";
import type { Ledger } from "./ledger.js";
import { unreadView } from "./mailbox.js";
import { replace, unusedSignals } from "./next-tasks.js";
import { type Fields, TaskRecord } from "./record.js";
import { check, checkModelled, checkName, NotModelled, Refusal, Rejection } from "./refusals.js";
import { checkRoom } from "./room.js";
import type { Scheduler } from "./scheduler.js";
import { startAgain, submit } from "./starts.js";

const STATUSES = ["queued", "awarded", "running", "completed", "failed", "cancelled", "expired"];

/** A request, with the two names in its path. */
interface Asked {
  readonly id: string;
  readonly name: string;
  readonly query: URLSearchParams;
  readonly body: Data;
  readonly signalHeaders: TaskHeaders | undefined;
  readonly signal: AbortSignal | undefined;
}

export class Door implements Transport {
  /** Each with the parameters that are modelled. */
  readonly #routes: Record<string, [route: (asked: Asked) => unknown, parameters?: string]> = {
    "POST /v1/tasks": [(it) => this.#submit(it), "wait tagged withHeaders withStartAgain"],
    "GET /v1/tasks": [(it) => this.#list(it), "kind status tag idPrefix withState newestFirst stuck"],
    "GET /v1/tasks/*": [(it) => this.#get(it), "wait"],
    "DELETE /v1/tasks/*": [(it) => this.#change(it, (task) => this.#cancel(task, it.query)), "ifOpen"],
    "POST /v1/tasks/*/retry": [(it) => this.#change(it, (task) => this.ledger.retry(task))],
    "POST /v1/tasks/*/repairs": [(it) => this.#repair(it)],
    "POST /v1/tasks/*/skip": [(it) => this.#change(it, (task) => this.#skip(task))],
    "POST /v1/tasks/*/signals/*": [(it) => this.#signal(it), "id wait withSignalHeaders"],
    "POST /v1/tasks/*/signals/*/start": [(it) => this.#signalOrStart(it), "id wait withHeaders withSignalHeaders"],
    "GET /v1/tasks/*/stream": [(it) => this.#stream(it), "after wait"],
    "POST /v1/tasks/*/values": [(it) => ({ "mesh.value": this.ledger.upload(bytesOf(it.body)) }), "kind"],
    "GET /v1/tasks/*/values/*": [(it) => this.ledger.download(it.name)],
    "GET /v1/serial-keys/*": [(it) => this.#key(it.id)],
  };

  constructor(private readonly ledger: Ledger, private readonly scheduler: Scheduler) {}

  async send(call: Call): Promise<Answer> {
    call.signal?.throwIfAborted();
    try {
      return answer(200, await this.#route(call));
    } catch (error) {
      if (error instanceof NotModelled && this.scheduler.inside) this.scheduler.inside.fault = error;
      if (!(error instanceof Refusal)) throw error;
      return answer(error.status, { error: error.code, message: error.message, ...error.more });
    }
  }

  /** Answers each line of a batch as a request of its own. */
  async #submitLines(call: Call): Promise<Uint8Array> {
    const lines = textOf(call.body ?? "").trimEnd().split("\n");
    const answers = await Promise.all(lines.map((body) => this.send({ method: call.method, path: call.path, body })));
    return Buffer.from(answers.map((it) => it.body.toString()).join("\n"));
  }

  #route(call: Call): unknown {
    if (call.headers?.["content-type"] === "application/x-ndjson") return this.#submitLines(call);
    const { method, path: target, body = "", signal } = call;
    const [path, search] = target.split("?");
    const query = new URLSearchParams(search);
    for (const [pattern, [route, parameters = ""]] of Object.entries(this.#routes)) {
      const match = new RegExp(`^${pattern.replaceAll("*", "([^/]*)")}$`).exec(`${method} ${path}`);
      if (!match) continue;
      checkModelled("parameter", query.keys(), parameters);
      const [id = "", name = ""] = match.slice(1).map(decodeURIComponent);
      const headers = call.headers?.["mesh-signal-headers"];
      return route({ id, name, query, body, signal, signalHeaders: headers ? (JSON.parse(headers) as TaskHeaders) : undefined });
    }
    throw new NotModelled(`${method} ${path}`);
  }

  async #wait({ query, signal }: Asked, task: TaskRecord, isOver = () => false): Promise<void> {
    if (query.has("wait")) await this.scheduler.runUntil(task, () => !!task.end || !!signal?.aborted || isOver(), signal);
    signal?.throwIfAborted();
  }

  #submit(asked: Asked): Promise<object> {
    const { startAgain: request, ...fields } = JSON.parse(textOf(asked.body)) as Fields & { startAgain?: string };
    const task = new TaskRecord(fields, this.ledger.now);
    const cleanup = this.ledger.tasks.get(task.id)?.cleanup;
    if (request === undefined) submit(this.ledger, task);
    else if (!cleanup || cleanup.end) startAgain(this.ledger, task, request);
    else return this.scheduler.runUntil(cleanup, () => !!cleanup.end).then(() => this.#submit(asked));
    return this.#get({ ...asked, id: task.id });
  }

  async #get(asked: Asked): Promise<object> {
    const found = this.ledger.find(asked.id);
    await this.#wait(asked, found);
    // An exact task stands for its clean-up only until it has ended.
    const task = found.id === asked.id ? found : this.ledger.find(asked.id);
    return { ...view(task), id: asked.id, ...unreadView(task), ...task.context(), ...field("payload", task.payload), ...(task.end === "completed" && field("result", task.result)) };
  }

  #list({ query }: Asked): object[] {
    const { kind, status, idPrefix = "", withState, newestFirst } = Object.fromEntries(query);
    check(status === undefined || STATUSES.includes(status), "status", status, `one of ${STATUSES.join(", ")}`);
    const found = [...this.ledger.tasks.values()]
      .filter((task) => query.getAll("tag").every((tag) => [...task.tags].some((it) => it.join("=") === tag)))
      .filter((it) => it.id.startsWith(idPrefix) && (kind ?? it.kind) === it.kind && (!status || status === statusOf(it)))
      .filter((it) => it.isStuck || query.get("stuck") !== "true")
      .map((it) => view(it, withState === "true"));
    return newestFirst === "true" ? found.reverse() : found;
  }

  #change(asked: Asked, change: (task: TaskRecord) => unknown): Promise<object> {
    change(this.ledger.find(asked.id));
    this.scheduler.informRun();
    return this.#get(asked);
  }

  #cancel(task: TaskRecord, query: URLSearchParams): void {
    if (!task.end || query.get("ifOpen") !== "true") this.ledger.stop(task, "cancelled");
  }

  #repair({ id, body }: Asked): object {
    const plan = repair(this.ledger, this.ledger.find(id), JSON.parse(textOf(body)) as Repair);
    this.scheduler.informRun();
    return plan;
  }

  #skip(task: TaskRecord): void {
    if (task.isStuck) throw new Refusal(`task '${task.id}' is stuck, so its work is neither finished nor undone; retry it, or terminate it`);
    if (task.end !== "failed" || !task.key) throw new Refusal(`task '${task.id}' blocks no key; skip the failed head of a key`);
    this.ledger.releaseKey(task);
  }

  async #signal(asked: Asked): Promise<object> {
    const { id, name, query, body } = asked;
    checkName("the name of a signal", name);
    const [named, sender] = [this.ledger.find(id), `${name}:${query.get("id")}`];
    const task = named.cleanup && !named.signals.has(sender) && (!named.cleanup.end || named.cleanup.signals.has(sender)) ? named.cleanup : named;
    const known = task.signals.get(sender)?.value;
    if (known === undefined) {
      if (!task.end) checkRoom(task, name);
      if (!task.end) task.addSignal({ name, id: String(query.get("id")), value: body, headers: asked.signalHeaders, at: this.ledger.now });
      else if (!query.has("wait")) throw new Refusal(`task '${id}' has ended as ${task.shownEnd}; it takes no more signals`);
    } else if (Buffer.compare(bytesOf(known), bytesOf(body)) !== 0) {
      throw new Refusal(`task '${id}' has the signal '${name}' with another value; send it with a new id`);
    }
    return { id, ...(query.has("wait") && (await this.#reply(asked))), repeat: known !== undefined || undefined };
  }

  /** Returns the task that has a request now, which may be the next one with this id, or a clean-up. */
  #replier(id: string, sender: string): TaskRecord {
    const task = this.ledger.find(id);
    if (this.ledger.isAs04(task)) return task;
    return task.cleanup && !task.replies.has(sender) && [...task.cleanup.senders.values()].includes(sender) ? task.cleanup : task;
  }

  async #reply({ id, name, query, signal }: Asked): Promise<object> {
    const sender = `${name}:${query.get("id")}`;
    const isDone = (it: TaskRecord) => !!it.end || it.replies.has(sender) || ![...it.senders.values()].includes(sender);
    await this.scheduler.runUntil(this.#replier(id, sender), () => !!signal?.aborted || isDone(this.#replier(id, sender)), signal);
    signal?.throwIfAborted();
    const [task, { shownEnd: end }] = [this.#replier(id, sender), this.ledger.find(id)];
    const reply = task.replies.get(sender);
    if (reply instanceof Rejection) throw reply;
    if (reply !== undefined) return { id, ...field("reply", reply) };
    const why = `task '${id}' has not replied to '${name}', and has`;
    const hasPassedKeyOn = (task.hasExactMark || this.ledger.kindOf(task)?.exact) && task.key && !this.ledger.queueOf(task.key).includes(task);
    if (task.awaitsOperator && !whyNoRetry(task) && !hasPassedKeyOn) {
      throw new Refusal(`${why} failed; after a retry, repeat the request with the same id '${query.get("id")}'`, 424, "no-reply-yet");
    }
    if (task.end) throw new Refusal(`${why} ended as ${end}`, 409, "no-reply", { status: end });
    throw new Refusal(`${why} started afresh`, 410, "gone");
  }

  async #signalOrStart(asked: Asked): Promise<object> {
    const { id, name, query } = asked;
    const body = JSON.parse(textOf(asked.body)) as { task: Fields };
    const [old, fresh] = [this.ledger.tasks.get(id), new TaskRecord({ ...body.task, id }, this.ledger.now)];
    check(fresh.fields.serialMode === undefined, "keyMode", fresh.fields.serialMode, "none to a task that a signal starts");
    const sender = `${name}:${query.get("id")}`;
    const last = old?.cleanup ?? old;
    const isUnused = !!last && !this.ledger.isAs04(last) && unusedSignals(last).has(sender);
    const isNew = !last?.signals.has(sender) || (isUnused && last.isClosed);
    if (!old) this.ledger.accept(fresh);
    else if (isNew) {
      if (old.awaitsOperator || old.kind !== fresh.kind || (old.cleanup && !old.cleanup.end)) {
        throw new Refusal(`task '${id}' has failed, cleans up or is of another kind; choose another id`);
      }
      if (old.isStopping) throw new Refusal(`task '${id}' is stopping; send the signal again when the task has ended`);
      if (old.end) replace(this.ledger, old, fresh);
    }
    const task = this.ledger.find(id);
    if (isNew || (isUnused && !task.starting.has(sender))) task.markStarting(sender, fresh.fields, task === fresh);
    const signalHeaders = asked.signalHeaders ?? fresh.fields.taskHeaders;
    return { ...(await this.#signal({ ...asked, signalHeaders, body: dataOf(body, "value") })), existing: task === old };
  }

  async #stream(asked: Asked): Promise<object> {
    const [task, after] = [this.ledger.find(asked.id), Number(asked.query.get("after"))];
    const { events } = task.stream;
    check(after >= 0 && after <= events.length, "after", after, `0 to ${events.length}`);
    await this.#wait(asked, task, () => events.length > after);
    return { events: events.slice(after), gap: false, last: events.length, end: task.shownEnd };
  }

  #key(key: string): object {
    const [head, ...others] = this.ledger.queueOf(key);
    const [state, next] = [this.ledger.states.get(key), others.map((it) => it.id)];
    return { key, head: head?.id, blocked: !!head?.end, waiting: next.length, next, ...(state && field("state", state)) };
  }
}

function statusOf(task: TaskRecord): string {
  return task.shownEnd ?? (task.token ? "running" : "queued");
}

function view(task: TaskRecord, withState = true): object {
  return {
    ...task.summary(),
    status: statusOf(task),
    stopping: task.isStopping || (task.isStopPutOff && !task.end) || undefined,
    stuck: task.isStuck || undefined,
    ...(task.hasDefect && !task.end && { why: `waits for a fix: ${task.error}`, whyCode: "fix" }),
    state: withState && task.text(STATE.entry) ? parseJson(task.text(STATE.entry)) : undefined,
    warnings: task.warnings.length > 0 ? task.warnings : undefined,
    stack: (task.end !== "completed" && task.text(STACK.entry)) || undefined,
    error: task.end === "completed" ? undefined : task.error,
    failure: task.awaitsOperator ? (parseJson(readLastFailure(task.text(LAST_FAILURE.entry)) || "{}") as { error?: object }).error : undefined,
    supersededBy: task.supersededBy,
    progress: task.token ? task.progress : undefined,
  };
}

function answer(status: number, value: unknown): Answer {
  return { status, headers: {}, body: Buffer.from(value instanceof Uint8Array ? value : stringifyJson(value)) };
}
