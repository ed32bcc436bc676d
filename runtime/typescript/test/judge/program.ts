/** The judge's programs, whose words Call.java, Option.java and Block.java explain. */

import { AsyncLocalStorage } from "node:async_hooks";
import { z } from "zod";
import { type Interceptor, type Kind, kind, type Schema, signal } from "../../src/index.js";

export type Block = "with" | "body" | "beside" | "of" | "meanwhile" | "catch" | "finally" | "undo";
type Flag = "keyed" | "follows" | "expires" | "detached" | "own_id" | "bare" | "tells" | "releases" | "resumes" | "large" | "deaf" | "stays_open"
  | "parallel" | "settled" | "again" | "blind" | "rethrows" | "temporary" | "at_root" | "added" | "removed";

export interface Node extends Partial<Record<Block, Node[]>>, Partial<Record<Flag, true>>,
  Partial<Record<"then" | "guard" | "timeout" | "on" | "answer" | "policy" | "bug", string>>,
  Partial<Record<"dialect" | "retries" | "ticks" | "times" | "handle", number>> {
  call: string;
  name: string;
}

export interface Frame {
  at: string;
  key: string;
  setup: { play: string; root: string; dialects: string[]; tick: number; timeout: number; deadline: number };
  body?: Node[];
  bare?: boolean;
  deaf?: boolean;
  bug?: string;
  takes?: string;
  undone?: object | null;
}

/** See Scope.java. */
export interface Scope {
  id: string;
  inheritsId: boolean;
  lane: string;
  undone: object | null;
  signal: string;
  heard: string[];
}

export const scopeOf = (id: string, undone: object | null = null): Scope => ({ id, inheritsId: true, lane: "", undone, signal: "", heard: [] });
export const turnOf = (scope: Scope, turn: number): Scope => ({ ...scope, id: `${scope.id}i${turn}`, inheritsId: false });
export const millis = (count: number) => `${count}ms` as const;

/** Describes one call of a node. */
export function callOf({ at: frame, key, setup }: Frame, node: Node, scope: Scope) {
  const label = node.name + scope.id;
  const at = `${frame}/${label}`;
  return {
    node, scope, label, at,
    ownId: setup.play + at.replaceAll("/", ""),
    id: scope.inheritsId ? {} : { id: scope.id },
    signal: node.call === "until" ? scope.signal : node.on ? node.on + scope.lane : label,
    payload: { at, key, setup, body: node.body ?? [] },
    span: millis((node.ticks ?? 1) * setup.tick),
  };
}
export type Call = ReturnType<typeof callOf>;

export class Declined extends Error {}

/** Returns a value that cannot be stored. */
export const unfit = () => ({ Unfit: new WeakMap() }) as unknown as string;

const text: Schema<string> = {
  "~standard": { version: 1, vendor: "judge", validate: (value) => (typeof value === "string" ? { value } : { issues: [{ message: "no text" }] }) },
};
export const backoff = { first: "50ms", longest: "50ms" } as const;
export const signalOf = (name: string) => signal(name, { value: text, reply: text });

/** See Policy.java. */
const policyOf = (name: string) => ({ backoff, timeout: "1h" as const, errors: [Declined], ...(/-exact|-counted/.test(name) && { retries: 1 }) });
export const jobOf = (name: string) => kind.job<Frame, string>(name, { ...policyOf(name), doNotRetry: [Declined] });

export function workflowOf(name: string, isPromoted = false) {
  const hasGrace = name.includes("-grace");
  const waitForFix = /-workflow|-counted/.test(name) || (isPromoted && name.includes("-plain"));
  const options = { ...policyOf(name), keepAlive: name.endsWith("-kept") ? 100 : 0, ...(hasGrace && { undoGrace: millis(1500) }) };
  return waitForFix && hasGrace ? kind.workflow<Frame, string>(name, options) : kind<Frame, string>(name, { ...options, exact: true, waitForFix });
}
/** Java writes an Instant as seconds. */
const instant = z.date().or(z.number().transform((it) => new Date(Math.round(it * 1000))));
export const clockOf = (dialect = "typescript") => kind.job(`judge-${dialect}-clock`, { payload: instant, result: instant });
export const kindOf = (name: string): Kind<Frame, string> => (name.endsWith("job") ? jobOf(name) : workflowOf(name));

export const tenants = new AsyncLocalStorage<string>();
export const tenant = () => tenants.getStore() ?? "nobody";
export const interceptors: Interceptor[] = [{ run: ({ headers }, next) => (headers["tenant"] ? tenants.run(headers["tenant"], next) : next()) }];
