/** The declarations that clients and handlers share. */

import { inspect } from "node:util";
import { type Duration, millis } from "../values/durations.js";
import { InvalidValue } from "../values/errors.js";
import type { Schema } from "../values/schema.js";
import { PermanentFailure } from "./errors.js";

const KIND_OPTIONS = ["payload", "result", "retries", "backoff", "timeout", "retention", "concurrency", "keepAlive", "onlyState", "errors", "strict", "exact", "doNotRetry", "undoGrace", "waitForFix"];
const NOT_FOR_JOBS = ["onlyState", "keepAlive", "undoGrace"] as const;
const DEFAULT_RETRIES = 10;

// These keys stay with the copy of a kind.
const JOB = Symbol.for("mesh.job");
const NAMES_DEFAULT = Symbol.for("mesh.namesDefaultRetries");

export type ErrorClass = abstract new (...args: never[]) => Error;

/** The pause before the first retry, which each retry doubles, and the longest pause. */
export interface Backoff {
  readonly first: Duration;
  readonly longest: Duration;
}

/** The options of `kind.workflow`, `kind.job` and `kind`. A job takes no `onlyState`, `keepAlive` or `undoGrace`. */
export interface KindOptions<P, R> {
  readonly payload?: Schema<P>;
  readonly result?: Schema<R>;
  /** Of a task, and of each of its steps; 10 by default. */
  readonly retries?: number;
  /** 200 ms and 30 s by default. */
  readonly backoff?: Backoff;
  /** Of one run; none by default. */
  readonly timeout?: Duration;
  /** How long the mesh keeps ended tasks: 1 s to 3,650 days. By default, the time that other workers have named, or else a day. */
  readonly retention?: Duration;
  /** How many of its handlers each worker runs at a time, in slots of their own: 1 to 10,000. By default, kinds share the slots of the worker. */
  readonly concurrency?: number;
  /** How many of its waiting runs each worker keeps alive, so that they go on without a replay: 0 (the default) to 10,000. */
  readonly keepAlive?: number;
  /** Promises that the handler changes nothing but the state of its key. Several tasks of a key then share a commit, and may run again unseen. */
  readonly onlyState?: boolean;
  /** Your classes of errors that steps and children throw, so that `instanceof` knows their stored copies. */
  readonly errors?: readonly ErrorClass[];
  /** The classes of errors that count as a PermanentFailure, in the handler and in each step. Their copies keep their classes. */
  readonly doNotRetry?: readonly ErrorClass[];
  /** Refuses a value that would not arrive as it was. By default, such a value travels with a warning. */
  readonly strict?: boolean;
  /** Knows each call by its name and its `id`, and guesses nothing. Implies `strict`. `kind.workflow` and `kind.job` set this. */
  readonly exact?: boolean;
  /** How long a working try with an undo may go on at a cancel, an ending or `unwind`, before it is aborted with a warning: 0 to 1 hour. Needs `exact`. */
  readonly undoGrace?: Duration;
  /** Lets only a decision undo a task: a permanent or final failure, retries that you have named, a cancel or a deadline. After any other failure, the task stays open and is tried again. Needs `exact`. */
  readonly waitForFix?: boolean;
}

/** A kind of task, with the payload P and the result R. */
export interface Kind<P = unknown, R = unknown> extends KindOptions<P, R> {
  readonly name: string;
  readonly retries: number;
  readonly backoff: Backoff;
}

/** A kind from `kind.workflow`, or one that is declared with `exact: true`. The `task` of its handler is a `SagaContext`. */
export interface ExactKind<P = unknown, R = unknown> extends Kind<P, R> {
  readonly exact: true;
}

/** A kind from `kind.job`. Its handler gets a `Job`. */
export interface JobKind<P = unknown, R = unknown> extends ExactKind<P, R> {
  readonly [JOB]: true;
}

/** A signal with the value T. As a request, it gets the reply R. */
export interface Signal<T = unknown, R = unknown> {
  readonly name: string;
  readonly value?: Schema<T>;
  readonly reply?: Schema<R>;
}

/**
 * Declares a kind of task. Use `kind.workflow` for a handler with steps and waits, whose task waits for a fix after a bug.
 * Use `kind.job` for ordinary code, whose task fails after its retries. `kind` itself presets no option.
 *
 * ```ts
 * const order = kind.workflow<Order, string>("order");
 * const mail = kind.job("mail", { payload: Mail, retries: 3 }); // with a schema
 * worker.handle(order, ({ cents }, task) => task.step("charge", (step) => charge(cents, step.idempotencyKey)));
 * worker.handle(mail, (letter, job) => send(letter, job.idempotencyKey));
 * ```
 */
export function kind<P = unknown, R = unknown>(name: string, options?: KindOptions<P, R> & { readonly exact?: false }): Kind<P, R>; // first, so that `any` is not exact
export function kind<P = unknown, R = unknown>(name: string, options: KindOptions<P, R> & { readonly exact: true }): ExactKind<P, R>;
export function kind<P = unknown, R = unknown>(name: string, options?: KindOptions<P, R>): Kind<P, R>;
export function kind<P = unknown, R = unknown>(name: string, options: KindOptions<P, R> = {}): Kind<P, R> {
  const what = `kind '${name}'`;
  checkOptions(what, options, KIND_OPTIONS);
  checkSchemas(what, options.payload, options.result);
  const { retries = DEFAULT_RETRIES, backoff = { first: 200, longest: 30_000 }, timeout, errors = [] } = options;
  checkRange(`the retries of ${what}`, retries, 0, 100);
  checkBackoff(what, backoff);
  checkClasses(what, options.doNotRetry);
  checkRange(`the first pause of ${what} in ms`, millis(backoff.first), 1, millis(backoff.longest));
  checkRange(`the longest pause of ${what} in ms`, millis(backoff.longest), 1, millis("30d"));
  if (timeout !== undefined) checkRange(`the time-out of ${what} in ms`, millis(timeout), 100, millis("30d"));
  if (options.retention !== undefined) checkRange(`the retention of ${what} in ms`, millis(options.retention), 1_000, millis("3650d"));
  if (options.concurrency !== undefined) checkRange(`the concurrency of ${what}`, options.concurrency, 1, 10_000);
  if (options.keepAlive !== undefined) checkRange(`'keepAlive' of ${what}`, options.keepAlive, 0, 10_000);
  if (new Set(errors.map((it) => `${familyOf(it)} ${it.name}`)).size < new Set(errors).size) {
    throw new InvalidValue(`${what} has two classes of errors with one name; rename one`);
  }
  checkExactOptions(what, options);
  return { ...options, ...(options.exact && { strict: true }), ...(options.retries === DEFAULT_RETRIES && { [NAMES_DEFAULT]: true }), name, retries, backoff };
}

/** Declares a workflow: an exact kind with `waitForFix`, and an `undoGrace` of 30 s. */
kind.workflow = <P = unknown, R = unknown>(name: string, options: Omit<KindOptions<P, R>, "exact"> = {}): ExactKind<P, R> => {
  checkOptions(`workflow '${name}'`, options, optionsWithout("exact"));
  const { waitForFix = true, undoGrace = "30s" } = options;
  return kind(name, { ...options, exact: true, waitForFix, undoGrace });
};

/** Declares a job: an exact kind whose whole handler is one step. That handler runs at most 1 + `retries` times, apart from crashes. */
kind.job = <P = unknown, R = unknown>(name: string, options: Omit<KindOptions<P, R>, "exact" | (typeof NOT_FOR_JOBS)[number]> = {}): JobKind<P, R> => {
  checkOptions(`job '${name}'`, options, optionsWithout("exact", ...NOT_FOR_JOBS));
  return { ...kind(name, { ...options, exact: true }), [JOB]: true };
};

function optionsWithout(...left: string[]): string[] {
  return KIND_OPTIONS.filter((it) => !left.includes(it));
}

function checkExactOptions(what: string, options: KindOptions<unknown, unknown>): void {
  for (const it of ["exact", "waitForFix"] as const) {
    if (options[it] !== undefined && typeof options[it] !== "boolean") throw new InvalidValue(`'${it}' of ${what} is ${inspect(options[it])}; give true or false`);
  }
  if (options.waitForFix && !options.exact) throw new InvalidValue(`${what} has 'waitForFix', but is not exact; declare it with kind.workflow`);
  if (options.exact && options.strict === false) throw new InvalidValue(`${what} is exact, which implies 'strict'; remove { strict: false }`);
  if (options.undoGrace !== undefined) {
    checkRange(`'undoGrace' of ${what} in ms`, millis(options.undoGrace), 0, millis("1h"));
    if (!options.exact) throw new InvalidValue(`${what} has an 'undoGrace', but only exact kinds have undos; declare it with { exact: true }`);
  }
}

export function isJob(declared: Kind): boolean {
  return JOB in declared;
}

/** Returns whether the user has chosen the retries of a kind. */
export function namesRetries(declared: Kind): boolean {
  return declared.retries !== DEFAULT_RETRIES || NAMES_DEFAULT in declared;
}

/** Declares a signal or a request: `signal<string>("approved")`, or `signal("add", { value: Item, reply: Total })`. */
export function signal<T = unknown, R = unknown>(name: string, schemas: Omit<Signal<T, R>, "name"> = {}): Signal<T, R> {
  checkOptions(`signal '${name}'`, schemas, ["value", "reply"]);
  checkSchemas(`signal '${name}'`, schemas.value, schemas.reply);
  return { ...schemas, name: checkName(name) };
}

export function kindOf<P, R>(given: Kind<P, R> | string): Kind<P, R> {
  return typeof given === "string" ? kind(given) : checkDeclared("kind", given);
}

export function signalOf<T, R>(given: Signal<T, R> | string): Signal<T, R> {
  return typeof given === "string" ? signal(given) : checkDeclared("signal", given);
}

function checkDeclared<T extends { readonly name: string }>(what: string, given: T | null): T {
  if (typeof given === "object" && typeof given?.name === "string") return given;
  throw new InvalidValue(`${inspect(given).slice(0, 120)} is no ${what}; give its name, or what ${what}() returns`);
}

export function checkName(name: unknown): string {
  if (typeof name === "string" && /^[A-Za-z0-9._-]{1,100}$/.test(name)) return name;
  throw new InvalidValue(`the name ${inspect(name).slice(0, 120)} is not 1 to 100 letters, digits, '.', '_' or '-'; choose another`);
}

export function checkRange(what: string, value: number, least: number, most: number): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value;
  throw new InvalidValue(`${what} cannot be ${inspect(value)}; choose ${least} to ${most}`);
}

export function checkBackoff(what: string, backoff: Partial<Backoff> | null): void {
  if (backoff?.first !== undefined && backoff.longest !== undefined) return;
  throw new InvalidValue(`the 'backoff' of ${what} cannot be ${inspect(backoff)}; give two durations, as in { first: "1s", longest: "1m" }`);
}

export function checkClasses(what: string, doNotRetry: unknown): void {
  if (doNotRetry === undefined || (Array.isArray(doNotRetry) && doNotRetry.every((it: ErrorClass) => typeof it === "function" && it.prototype))) return;
  throw new InvalidValue(`'doNotRetry' of ${what} is ${inspect(doNotRetry).slice(0, 120)}; give an array of classes, like [RangeError]`);
}

export function isPermanent(error: unknown, { doNotRetry = [] }: Pick<Kind, "doNotRetry">): boolean {
  return error instanceof PermanentFailure || doNotRetry.some((it) => error instanceof it);
}

export function checkOptions(what: string, options: unknown, known: readonly string[]): void {
  const isObject = typeof options === "object" && options !== null;
  const unknown = isObject ? Object.keys(options).find((it) => !known.includes(it)) : inspect(options);
  if (unknown !== undefined) throw new InvalidValue(`${what} has no option '${unknown}'; use { ${known.join(", ")} }`);
}

export function checkSchemas(what: string, ...schemas: unknown[]): void {
  if (schemas.some((it) => it !== undefined && !("~standard" in Object(it)))) {
    throw new InvalidValue(`${what} has a schema without '~standard'; use a Standard Schema, such as one of Zod`);
  }
}

/** Returns the name of the topmost base class below Error, which tells OpenAI's APIError from Anthropic's. */
export function familyOf(type: ErrorClass): string {
  const base = Object.getPrototypeOf(type) as ErrorClass;
  return base.prototype instanceof Error ? familyOf(base) : type.name;
}
