import type { Api } from "../http/api.js";
import { backoffMillis, pause } from "../http/peers.js";
import { query, route } from "../http/routes.js";
import { unless } from "../http/transport.js";
import { matchByResemblance } from "../release05/index.js";
import { type Data, dataOf, field } from "../values/data.js";
import { type Duration, timeText } from "../values/durations.js";
import { decode, encode } from "../values/encoding.js";
import { InvalidValue } from "../values/errors.js";
import { Origins } from "../values/origins.js";
import type { Schema } from "../values/schema.js";
import type { Soon } from "../values/soon.js";
import { keepUnknownFields } from "../values/unknown-fields.js";
import { MeshError } from "../workflow/errors.js";
import { checkOptions, checkRange, checkSchemas } from "../workflow/kinds.js";
import { type Abortable, checked } from "./arguments.js";
import { changesOf } from "./watch.js";

const MAX_UPDATE_TRIES = 100;

export interface Entry<T> {
  readonly key: string;
  readonly value: T;
  readonly version: number;
  readonly expires?: Date;
}

/** An event of a watch. To resume behind one that has a `revision`, give that as `since`. */
export type Change<T> = { readonly revision?: number } & (
  | ({ readonly type: "put" } & Entry<T>)
  | { readonly type: "delete" | "expire"; readonly key: string }
  /** All existing entries are listed. */
  | { readonly type: "ready" }
  /** The mesh no longer has the missed changes. Forget all entries; a new listing follows. */
  | { readonly type: "restart" }
);

export interface ReadOptions extends Abortable {
  /** Reads the nearest replica, which needs no majority and may be behind. */
  readonly stale?: boolean;
}

interface Lifetime {
  readonly ttl?: Duration;
  /** The session whose end removes the entry, such as that of a lock. */
  readonly session?: string;
}

interface Condition extends Abortable {
  /** The version that the key must have, or 0 if it must not exist. Otherwise the MeshError has the code `mismatch`. */
  readonly ifVersion?: number;
}

export interface WriteOptions extends Condition, Lifetime {}

export interface Transaction<T> extends Abortable {
  readonly ifVersions?: Readonly<Record<string, number>>;
  readonly put?: readonly ({ readonly key: string; readonly value: T } & Lifetime)[];
  readonly delete?: readonly string[];
}

interface WireEntry {
  readonly key: string;
  readonly version: number;
  readonly expires?: string;
}

/**
 * One namespace of the memory that all peers share. Values are JSON, unless the schema is `bytes`.
 *
 * A write never counts twice: it goes to another peer only if it surely had no effect, and else throws OutcomeUnknown.
 */
export class Memory<T = unknown> {
  readonly #api: Api;
  readonly #path: string;
  readonly #schema: Schema<T> | undefined;

  constructor(api: Api, readonly namespace: string, schema?: Schema<T>) {
    checkSchemas(`namespace '${namespace}'`, schema);
    this.#api = api;
    this.#path = route`/v1/memory/${namespace}`;
    this.#schema = schema;
  }

  async get(key: string, options: ReadOptions = {}): Promise<Entry<T> | undefined> {
    const found = await this.#read(key, checked("get()", options, "stale"));
    return found && this.#entry(found, found.data);
  }

  async #read(key: string, { stale, signal }: ReadOptions): Promise<(WireEntry & { data: Data }) | undefined> {
    const path = this.#pathOf(key) + query({ consistency: stale ? "stale" : undefined });
    const answer = await this.#api.send({ method: "GET", path, signal }).catch(unless("not-found"));
    if (!answer) return undefined;
    const version = Number(/\d+/.exec(String(answer.headers.etag))?.[0]);
    if (!version) throw new MeshError("the answer has no version in its ETag; let the proxy pass this header on", answer.status);
    return { key, version, expires: answer.headers["mesh-expires"]?.toString(), data: answer.body };
  }

  /** Writes a value, and returns its version. */
  async put(key: string, value: T, options: WriteOptions = {}): Promise<number> {
    checked("put()", options, "ifVersion", "ttl", "session");
    return this.#put(key, await this.#encode(key, value), options);
  }

  async #put(key: string, data: Data, options: WriteOptions): Promise<number> {
    const path = this.#pathOf(key) + query({ ttl: timeText(options.ttl), session: options.session });
    return (await this.#write<WireEntry>("PUT", path, options, data)).version;
  }

  /** Deletes a key, and returns whether it existed. */
  async delete(key: string, options: Condition = {}): Promise<boolean> {
    return Boolean(await this.#write("DELETE", this.#pathOf(key), checked("delete()", options, "ifVersion")).catch(unless("not-found")));
  }

  /** Adds to a counter, and returns the sum; an unsafe integer as a bigint. A missing key counts as 0. */
  async add(key: string, amount: number | bigint, options: Abortable = {}): Promise<number | bigint> {
    if (typeof amount !== "bigint") checkRange(`the amount for '${key}'`, amount, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    return (await this.#write<{ value: number | bigint }>("PUT", this.#pathOf(key) + query({ add: amount }), checked("add()", options))).value;
  }

  /** Changes a value by compare-and-set, and returns the new value. If another writer was faster, `change` runs again. */
  async update(key: string, change: (old: T | undefined) => T | PromiseLike<T>, options: Abortable & Lifetime = {}): Promise<T> {
    const { signal } = checked("update()", options, "ttl", "session");
    for (let tries = 0; tries < MAX_UPDATE_TRIES; tries++) {
      const old = await this.#read(key, { signal });
      const [value, origins] = [old && (await this.#entry(old, old.data)).value, new Origins()];
      origins.addStored(value);
      const next = await change(value);
      const own = { trace: origins.trace(next), data: await this.#encode(key, next), schema: this.#schema };
      const data = await keepUnknownFields(`a value in '${this.namespace}'`, old?.data ?? "", own, matchByResemblance, this.#api.rules());
      if (await this.#put(key, data, { ...options, ifVersion: old?.version ?? 0 }).catch(unless("mismatch"))) return next;
      await pause(backoffMillis(tries) / 10, signal);
    }
    throw new MeshError(`too many others change '${key}' at the same time; try again`, 429, "too-much");
  }

  /** Makes all writes at once if all keys have their versions, and returns the version of each new value. */
  async commit(transaction: Transaction<T>): Promise<Record<string, number>> {
    const { ifVersions = {}, put = [], delete: deleted = [], signal } = checked("a transaction", transaction, "ifVersions", "put", "delete");
    if (Symbol.iterator in ifVersions) throw new InvalidValue("ifVersions is a collection; write it like { colour: 7 }");
    const compare = Object.entries(ifVersions).map(([key, version]) => ({ key, version }));
    const write: object[] = deleted.map((key) => ({ key, delete: true }));
    for (const it of put) {
      checkOptions("a write", it, ["key", "value", "ttl", "session"]);
      write.push({ key: it.key, ttl: timeText(it.ttl), session: it.session, ...field("value", await this.#encode(it.key, it.value)) });
    }
    return (await this.#write<{ versions: Record<string, number> }>("POST", this.#path, { signal }, JSON.stringify({ compare, write }))).versions;
  }

  /** Yields the entries in the order of their keys' bytes. */
  async *entries(options: ReadOptions & { readonly prefix?: string; readonly pageSize?: number } = {}): AsyncGenerator<Entry<T>, void> {
    const { prefix, pageSize = 1000, stale, signal } = checked("entries()", options, "prefix", "pageSize", "stale");
    let page: { entries: WireEntry[]; after?: string } = { entries: [] };
    do {
      page = await this.#api.get(this.#path + query({ prefix, limit: pageSize, after: page.after, consistency: stale ? "stale" : undefined }), signal);
      for (const it of page.entries) yield await this.#entry(it);
    } while (page.after !== undefined);
  }

  /**
   * Yields the existing entries, `ready`, and then the changes; with `since`, only the changes after that revision.
   * Quick changes of one key are merged. After a broken connection, the watch goes on without a gap or a repeat.
   */
  async *watch(options: Abortable & { readonly prefix?: string; readonly since?: number } = {}): AsyncGenerator<Change<T>, void> {
    const { prefix, since, signal } = checked("watch()", options, "prefix", "since");
    for await (const change of changesOf(this.#api, this.#path, prefix, since, signal)) {
      const { type, key, revision } = change;
      if (type === "put") yield { type, revision, ...(await this.#entry(change)) };
      else yield type === "delete" || type === "expire" ? { type, key, revision } : { type, revision };
    }
  }

  #pathOf(key: string): string {
    return route`/v1/memory/${this.namespace}/${key}`;
  }

  #write<A>(method: "PUT" | "POST" | "DELETE", path: string, { ifVersion, signal }: Condition, body?: Data): Promise<A> {
    const headers = ifVersion === undefined ? undefined : { "if-match": `"${ifVersion}"` };
    return this.#api.json({ method, path, headers, body, signal, once: true });
  }

  #encode(key: string, value: T): Soon<Data> {
    if (value === undefined) throw new InvalidValue(`the value of '${key}' is undefined; use null, or delete the key`);
    return encode(`the value of '${key}'`, value, this.#schema, this.#api.rules());
  }

  async #entry(entry: WireEntry, data = dataOf(entry, "value")): Promise<Entry<T>> {
    const { key, version, expires } = entry;
    return { key, value: await decode(`the value of '${key}'`, data, this.#schema), version, ...(expires && { expires: new Date(expires) }) };
  }
}
