/** The fields of a task, for submissions, schedules and children. */

import { type Duration, durationText, timeText } from "../values/durations.js";
import { InvalidValue } from "../values/errors.js";
import { checkHeaders, type TaskHeaders } from "./headers.js";
import { type Backoff, checkBackoff, checkOptions } from "./kinds.js";

export interface Limit {
  readonly key: string;
  readonly max: number;
  readonly per?: Duration;
}

/** The fields of docs/workflows/tasks.md and docs/workflows/keys.md. */
export interface TaskOptions {
  readonly id?: string;
  readonly retries?: number;
  readonly backoff?: Backoff;
  readonly timeout?: Duration;
  readonly notBefore?: Date | Duration;
  readonly deadline?: Date | Duration;
  readonly priority?: number;
  readonly capabilities?: readonly string[];
  readonly placement?: "auction" | "capability" | "hash";
  readonly after?: readonly string[];
  readonly afterAny?: readonly string[];
  readonly limit?: Limit;
  readonly limits?: readonly Limit[];
  readonly key?: string;
  readonly keyMode?: "debounce" | "singleton";
  readonly keyTtl?: Duration;
  readonly keyWait?: Duration;
  readonly tenant?: string;
  readonly weight?: number;
  readonly group?: string;
  readonly tags?: Readonly<Record<string, string>>;
  /** Travel with the task and on to its children. They need feature level 3. */
  readonly headers?: TaskHeaders;
  readonly agree?: { readonly of: number; readonly matching: number };
  readonly traceparent?: string;
  readonly tracestate?: string;
  readonly notify?: string;
}

const limit = (it: Limit): object => (it.per === undefined ? it : { ...it, per: durationText(it.per) });
const text = (it: unknown): string => {
  if (typeof it === "string") return it;
  throw new InvalidValue(`the key, tenant or tag ${String(it)} is no text; convert it with String()`);
};

/** How each option is written, and its name on the wire if that differs. */
const FIELDS: Record<keyof TaskOptions, { name?: string; write?: (value: never) => unknown }> = {
  id: {},
  retries: {},
  backoff: { write: (it: Backoff) => ({ first: durationText(it.first), longest: durationText(it.longest) }) },
  timeout: { write: durationText },
  notBefore: { write: timeText },
  deadline: { write: timeText },
  priority: {},
  capabilities: {},
  placement: {},
  after: {},
  afterAny: {},
  limit: { write: limit },
  limits: { write: (it: Limit[]) => it.map(limit) },
  key: { name: "serialKey", write: text },
  keyMode: { name: "serialMode" },
  keyTtl: { name: "serialTtl", write: durationText },
  keyWait: { name: "serialWait", write: durationText },
  tenant: { name: "fairTenant", write: text },
  weight: { name: "fairWeight" },
  group: {},
  tags: { write: (it: object) => Object.fromEntries(Object.entries(it).map(([name, tag]) => [name, text(tag)])) },
  headers: { name: "taskHeaders", write: checkHeaders },
  agree: {},
  traceparent: {},
  tracestate: {},
  notify: {},
};

/** Translates options into the fields of POST /v1/tasks, without kind and payload. Throws InvalidValue. */
export function taskFields(options: TaskOptions): Record<string, unknown> {
  if ("again" in options) throw new InvalidValue("a child, a schedule or a signal cannot have 'again'; leave it out, or use a client's start()");
  checkOptions("a task", options, Object.keys(FIELDS));
  if (options.backoff !== undefined) checkBackoff("a task", options.backoff);
  const fields: Record<string, unknown> = {};
  for (const [option, value] of Object.entries(options)) {
    const { name = option, write } = FIELDS[option as keyof TaskOptions];
    if (value !== undefined) fields[name] = write ? write(value as never) : value;
  }
  if (options.headers && Object.keys(options.headers).length === 0) delete fields["taskHeaders"];
  // Without a back-off, the mesh takes 0 retries for "as the kind says".
  if (options.retries === 0) fields["backoff"] ??= { first: "200ms", longest: "30s" };
  return fields;
}

/** Returns the query parameters that keep an older peer from ignoring fields of these tasks. */
export function guardsOf(...tasks: readonly object[]): { tagged?: true; withHeaders?: true; withStartAgain?: true } {
  const has = (field: string): true | undefined => tasks.some((it) => field in it) || undefined;
  return { tagged: has("tags"), withHeaders: has("taskHeaders"), withStartAgain: has("startAgain") };
}
