/** What a run of a handler needs from the mesh. The data has the form of the HTTP routes. */

import type { Data } from "../../values/data.js";
import type { Schema } from "../../values/schema.js";
import type { TaskHeaders } from "../../workflow/headers.js";
import type { Interceptors } from "../../workflow/interceptors.js";
import type { Kind } from "../../workflow/kinds.js";
import type { HistoryCache } from "./history-cache.js";
import type { Orders } from "./orders.js";
import type { OtherTasks } from "./other-tasks.js";
import type { HistoryPage, WireEntry } from "./pages.js";

/** A request that stores an entry, or starts a timer or a child. */
export interface StepRequest extends WireEntry {
  readonly timerMillis?: number;
  /** With the outcome of a step: the length of its last try. */
  readonly tookMillis?: number;
  readonly note?: string;
  readonly task?: Readonly<Record<string, unknown>>;
  readonly check?: string;
  readonly detached?: boolean;
  /** Whether a task that waits for a fix still awaits this detached child. */
  readonly owned?: boolean;
  readonly taskId?: string;
}

/** A task from the answer to a claim that has asked for references. */
export interface Claimed extends HistoryPage {
  readonly id: string;
  readonly kind: string;
  readonly token: number;
  readonly attempt: number;
  readonly payload?: string;
  readonly payloadBase64?: string;
  readonly notes?: boolean;
  /** The feature level of the mesh; peers of 0.3 and 0.4 send none. */
  readonly level?: number;
  /** The base of the steps' idempotency keys, from level 4 on. */
  readonly seed?: string;
  /** The failed attempts since the last manual retry, from level 4 on. */
  readonly failures?: number;
  /** The task's own retries, which replace those of its kind. */
  readonly ownRetries?: number;
  /** The task's own back-off in milliseconds, from level 5 on. */
  readonly ownPauses?: readonly [first: number, longest: number];
  /** Whether the task has its own time-out, and the retries of its kind. */
  readonly needsPolicy?: boolean;
  readonly serialKey?: string;
  readonly serialTtl?: string;
  readonly fairTenant?: string;
  readonly traceparent?: string;
  readonly tracestate?: string;
  readonly taskHeaders?: TaskHeaders;
  readonly tags?: Readonly<Record<string, string>>;
  /** The next tasks of its key, which stay queued. */
  readonly batch?: readonly (Claimed & { readonly ticket: string })[];
}

export interface End {
  readonly result?: string;
  readonly resultBase64?: string;
  readonly error?: string;
  readonly permanent?: boolean;
  readonly wrongVersion?: boolean;
  readonly waitFor?: readonly string[];
  readonly continueAsNew?: {
    readonly payload?: string;
    readonly payloadBase64?: string;
    readonly taken: readonly string[];
  };
}

/** The last report of a run, without its token. */
export interface Report extends End {
  readonly steps: readonly StepRequest[];
}

/**
 * A claimed task and its routes. The worker and the test kit implement this.
 *
 * If `store` or `read` rejects with a MeshError of status 400 or 413, the task fails for good or waits for a fix.
 * After any other rejection of theirs, the run is lost. A failed transfer fails the attempt.
 */
export interface Run {
  readonly claimed: Claimed;
  readonly interceptors?: Interceptors;
  readonly orders?: Orders;
  /** A run in which no step works needs none. */
  readonly others?: OtherTasks;
  /** Whether the run only repeats another one, to check it. It hears no signal that the other run has left. */
  readonly isDry?: boolean;
  /** Whether MESH_COMPAT asks for the behaviour of release 0.4. */
  readonly isAs04?: boolean;
  /** Without this, each wait leads to a replay of a history that comes from the mesh. */
  readonly waiting?: KeptTasks;
  /** Replaces the `keepAlive` of the kind. */
  readonly keepAlive?: number;
  /** Learns that this claim resumes the handler of an earlier one. */
  takeOver?(earlier: Run): void;
  /** Asks the mesh whether the run still holds its task, and aborts the run if not. Never rejects. */
  confirm?(): Promise<void>;
  store(steps: readonly StepRequest[]): Promise<void>;
  /** Stores requests even if a step blocks the event loop, unless the returned function is called first. */
  storeIfBlocked?(steps: readonly StepRequest[]): (() => void) | undefined;
  read(from: number): Promise<HistoryPage>;
  /** Stores a large value, and returns its name: SHA256-LENGTH. */
  upload(data: Uint8Array): Promise<string>;
  download(name: string): Promise<Uint8Array>;
  progress(note: string): void;
  warn(message: string, error?: unknown): void;
  /** Logs the failed try of a step that is retried. */
  logRetry?(step: string, error: unknown): void;
  /** Replaces setTimeout for the requests that leave by themselves. Returns what stops the timer. */
  later?(millis: number, action: () => void): () => void;
  /** Replaces the clock for `task.now`. */
  now?(): Date;
  /** Calls an action when that clock has moved on by this time. */
  setAlarm?(millis: number, action: () => void): void;
  /** Calls the work of a step, or a stand-in. */
  work?(step: string, work: () => unknown): unknown;
  /** Learns the schema of an outcome that the handler may ask for. A signal has the entry of the first one of its name. */
  noteSchema?(entry: string, schema: Schema<unknown>): void;
  /** Learns of each step with its `args`, and of each child with its payload. */
  noteCall?(entry: string, given: unknown): void;
  /** Learns that the handler gets the value of an entry. */
  noteRead?(entry: string): void;
  /** Learns of all that the handler waits for, which a note or a report may lack. */
  noteAwaited?(entries: readonly string[]): void;
  /** Learns that the run sets a signal aside. */
  noteAside?(entry: string, reason: string): void;
  /** Learns that the handler has thrown after it has met its whole history, unless the task then waits for a fix. */
  noteFailureAtEnd?(): void;
  /** Learns that the task has the fix mark, with the requests that tell the mesh so. */
  noteFixMark?(mark: readonly StepRequest[]): void;
  /** Whether each step ends before the next one begins. */
  readonly isSerial?: boolean;
  /** Whether repeatable steps wait for their reports, too, because the test kit replays the handler at each one. */
  readonly reportsEveryStep?: boolean;
  /** Asks for `RunMode.UNTYPED`, unless the kind is exact. */
  readonly isUntyped?: boolean;
}

/** A handler that runs under one claim. Its promises never reject. */
export interface Execution {
  /** The last report; undefined if the run is lost. */
  readonly report: Promise<Report | undefined>;
  /** What the handler has thrown, once there is a report. */
  readonly thrown: unknown;
  /** The step whose failure the handler has thrown, if any. */
  readonly failedStep: string | undefined;
  /** The state of the task's key after a report with a result; undefined without a key. */
  readonly keyState: Data | undefined;
  /** Whether a step has run that the mesh knows nothing of. Send `begunRequest` before such a task is returned. */
  readonly hasUnknownStep: boolean;
  readonly begunRequest: StepRequest;
  /** Whether the mesh knows that the handler uses steps. */
  readonly isBegunStored: boolean;
  /** Whether a step works that `abort` spares: one inside `uncancellable` that starts at most once. */
  readonly hasSparedWork: boolean;
  /** Whether `idle` has nothing to wait for, once there is a report. */
  readonly isIdle: boolean;
  /** Loses a run that the mesh has stopped, and aborts its AbortSignals. */
  abort(reason?: Error): void;
  /** Loses the run after the end of its worker or its lease, and spares no step. */
  abortAll(reason: Error): void;
  /** Evicts the run if it is parked in the wait of this report, because the mesh may lack that wait. */
  evict?(): void;
  /** Resolves when the run is over, none of its code works any more, and its late results are sent. */
  idle(): Promise<void>;
}

/** A kept run in one of its waits. Only the first call of `resume` or `evict` has an effect. */
export interface Parked {
  /** The token of the claim that has ended with this wait. */
  readonly token: number;
  /** Lets the handler go on under a claim. Returns undefined if that claim does not continue this wait. */
  resume(run: Run): Execution | undefined;
  /** Ends the run as a wait does without `keepAlive`. Resolves when its interceptors have ended. */
  evict(): Promise<unknown>;
}

/** The part of a worker's `WaitingTasks` that a run uses. */
export interface KeptTasks {
  readonly histories: HistoryCache;
  readonly isClosed: boolean;
  park(id: string, kind: Pick<Kind, "name" | "keepAlive">, parked: Parked): void;
  resume(run: Run): Execution | undefined;
  remove(id: string, parked: Parked): void;
  evict(id: string): Promise<void> | undefined;
}
