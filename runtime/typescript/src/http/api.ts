import { createHash } from "node:crypto";
import { type Data, dataOf, needsReference, referenceIn, referenceTo } from "../values/data.js";
import { decode, type Rules } from "../values/encoding.js";
import { parseJson } from "../values/json.js";
import { isNewToLog } from "../values/losses.js";
import type { Schema } from "../values/schema.js";
import { chosenCompat } from "../workflow/compat.js";
import { MeshError } from "../workflow/errors.js";
import type { Interceptors } from "../workflow/interceptors.js";
import { query, route } from "./routes.js";
import { type Answer, type Call, refusalOf, type Transport, unless } from "./transport.js";
import { joinTypeFields } from "./type-fields.js";

/** The parameter `wait` of a long poll, and the time for its answer. */
export const POLL = { wait: "20s", timeoutMillis: 30_000 };

/** Asks for an answer without the task's history. Peers of 0.4 ignore that. */
export const BRIEFLY = { prefer: "return=minimal" };

/** A large value waits for its turn at the peer. */
const TRANSFER_MILLIS = 120_000;

/** The subject of a message about a run, for a structured log. */
export interface LogFields {
  readonly task: string;
  readonly kind: string;
  readonly step?: string;
}

export type Log = (message: string, error?: unknown, fields?: LogFields) => void;

/** What all routes share: refusals, JSON, warnings, pages and large values. */
export class Api {
  readonly isAs04 = chosenCompat() === "0.4";

  constructor(readonly transport: Transport, readonly warn: Log, public interceptors?: Interceptors, readonly teamPrefix = "") {}

  async send(call: Call): Promise<Answer> {
    return accepted(await this.transport.send(call));
  }

  async json<T>(call: Call): Promise<T> {
    return this.read(await this.transport.send(call));
  }

  get<T>(path: string, signal?: AbortSignal): Promise<T> {
    return this.json({ method: "GET", path, signal });
  }

  /** Makes one request of a wait. */
  poll<T>(path: string, signal?: AbortSignal): Promise<T> {
    return this.json({ method: "GET", path, signal, timeoutMillis: POLL.timeoutMillis, isWait: true });
  }

  /** Returns the JSON of an answer, and shows its warning. Throws a refusal. */
  read<T>(answer: Answer): T {
    const text = accepted(answer).body.toString();
    let value: { warning?: string } | null;
    try {
      value = parseJson(text) as typeof value;
    } catch (cause) {
      throw new MeshError(`the answer '${text.slice(0, 80)}' is not JSON; check the address and any proxy`, answer.status, "", { cause });
    }
    if (text.includes('Types"')) joinTypeFields(value);
    if (value?.warning) this.warn(value.warning);
    return value as T;
  }

  /** Yields the items of a list whose header Link names the next page. */
  async *list<T>(path: string, firstQuery: string, signal?: AbortSignal): AsyncGenerator<T, void> {
    for (let next: string | undefined = firstQuery; next !== undefined; ) {
      const answer = await this.transport.send({ method: "GET", path: path + next, signal });
      yield* this.read<T[]>(answer);
      next = /(\?[^>]*)>; *rel="next"/.exec(String(answer.headers.link))?.[1];
    }
  }

  /** Returns the rules for the values that a client sends to a kind. A client can only log a loss. */
  rules({ strict = false, exact = false }: { readonly strict?: boolean; readonly exact?: boolean } = {}): Rules {
    return { isStrict: strict || exact, projects: exact, keepsTypes: true, isAs04: this.isAs04, warn: (it) => isNewToLog(this, it) && this.warn(it) };
  }

  /** Stores a large value for a task, and returns its name. A new task needs its kind. */
  async upload(task: string, kind: string | undefined, body: Data, signal?: AbortSignal): Promise<string> {
    const path = route`/v1/tasks/${task}/values` + query({ kind });
    return (await this.json<{ "mesh.value": string }>({ method: "POST", path, body, signal, timeoutMillis: TRANSFER_MILLIS }))["mesh.value"];
  }

  async download(task: string, name: string, signal?: AbortSignal): Promise<Uint8Array> {
    const { body } = await this.send({ method: "GET", path: route`/v1/tasks/${task}/values/${name}`, signal, timeoutMillis: TRANSFER_MILLIS });
    if (name === `${createHash("sha256").update(body).digest("hex")}-${body.length}`) return body;
    throw new MeshError(`a value of task '${task}' has arrived damaged, with ${body.length} bytes; read it again`);
  }

  /** Returns small data as it is, and else its reference. A peer of 0.3 gets all data as it is. */
  async pack(task: string, kind: string | undefined, data: Data, signal?: AbortSignal): Promise<Data> {
    const name = needsReference(data) && (await this.upload(task, kind, data, signal).catch(unless("no-route")));
    return name ? referenceTo(name) : data;
  }

  /** Decodes a field of a task, which may be a reference. */
  async unpack<T>(task: { readonly id: string }, field: string, schema?: Schema<T>, signal?: AbortSignal): Promise<T> {
    return decode(`the ${field} of task '${task.id}'`, await this.resolve(task.id, dataOf(task, field), signal), schema);
  }

  /** Returns the value behind a reference, and any other data as it is. */
  async resolve(task: string, data: Data, signal?: AbortSignal): Promise<Data> {
    const name = referenceIn(data);
    return (name ? await this.download(task, name, signal).catch(unless("no-route")) : undefined) ?? data;
  }
}

function accepted(answer: Answer): Answer {
  if (answer.status >= 300) throw refusalOf(answer);
  return answer;
}
