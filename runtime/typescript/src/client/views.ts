/** What the mesh shows. Times are texts in ISO 8601, and /v1/openapi.json explains each field. */

/** A task is open while it is queued, awarded or running. */
export type TaskStatus = "queued" | "awarded" | "running" | "completed" | "failed" | "cancelled" | "expired";

export interface TaskView {
  readonly id: string;
  readonly kind: string;
  readonly status: TaskStatus;
  /** The peer or worker that has the task. */
  readonly peer?: string;
  readonly attempt?: number;
  readonly token?: number;
  readonly error?: string;
  /** The class, the causes and the stack of the handler's latest error, until the task completes. */
  readonly stack?: string;
  /** The simple name of the class and the fields of the error with which an exact task has failed. */
  readonly failure?: { readonly type: string; readonly fields: Readonly<Record<string, unknown>> };
  readonly permanent?: boolean;
  /** Whether an exact task has a cancel or is past its deadline, and stays open until its work is undone. */
  readonly stopping?: boolean;
  /** Whether an exact task has failed with work that is neither finished nor undone. */
  readonly stuck?: boolean;
  /** Why the task waits. */
  readonly why?: string;
  readonly awaitedSignals?: readonly string[];
  /** Up to 20 of the signals that the handler has not taken. Only `describe` returns them. */
  readonly unread?: readonly UnreadSignal[];
  readonly unreadCount?: number;
  readonly progress?: string;
  /** The warnings of the handler's library, such as of a value that has changed. */
  readonly warnings?: readonly string[];
  /** What the handler has published. */
  readonly state?: unknown;
  readonly tags?: Readonly<Record<string, string>>;
  /** Only `describe` returns them. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly group?: string;
  readonly serialKey?: string;
  readonly fairTenant?: string;
  readonly replaces?: string;
  readonly supersededBy?: string;
  readonly submitted?: string;
  readonly started?: string;
  readonly ended?: string;
  /** Whether the task may have changed since. */
  readonly stale?: boolean;
}

export interface UnreadSignal {
  readonly name: string;
  /** Names the signal for a repair. */
  readonly entry: string;
  readonly id?: string;
  readonly time: string;
  /** Why the signal was set aside, if it was. */
  readonly reason?: string;
}

/** An entry has its `value` if that is compact JSON, else `text` or `base64`. With `largeBytes`, the value is a reference. */
export interface HistoryEntry {
  readonly name: string;
  readonly at: string;
  readonly peer?: string;
  readonly value?: unknown;
  readonly text?: string;
  readonly base64?: string;
  readonly largeBytes?: number;
}

export interface KeyView<T> {
  readonly key: string;
  readonly state: T | undefined;
  /** The id of the task that has the key. */
  readonly head?: string;
  readonly blocked: boolean;
  readonly waiting: number;
  readonly next: readonly string[];
  readonly expires?: string;
}

/** A key in a list. */
export interface ListedKey {
  readonly key: string;
  readonly stateBytes: number;
  /** Changes whenever the state is written; 0 without a state. */
  readonly stateVersion: number;
  readonly head?: string;
  readonly blocked: boolean;
  readonly waiting: number;
  readonly expires?: string;
}

export interface BlockedKeys {
  readonly count: number;
  /** The first 100, each with the id of the task that has failed. */
  readonly keys: readonly { readonly key: string; readonly head: string }[];
}

export interface TenantView {
  readonly tenant: string;
  readonly kind: string;
  readonly open: number;
  readonly bytes: number;
}

export interface DecisionView {
  readonly id: string;
  readonly status: "open" | "approved" | "rejected" | "expired";
  /** For the vote of a workflow, `task:` and the id of that child. */
  readonly type?: string;
  readonly body: string;
  readonly voters: readonly string[];
  readonly votes: Readonly<Record<string, boolean>>;
  readonly deadline: string;
}

export interface ScheduleView {
  readonly name: string;
  readonly when: string;
  readonly zone: string;
  readonly missed: "latest" | "all" | "none";
  readonly overlap: "allow" | "skip";
  readonly paused: boolean;
  readonly next?: string;
  readonly task: { readonly kind: string };
  /** The last runs, newest first. */
  readonly runs: readonly {
    readonly time: string;
    readonly outcome: "pending" | "submitted" | "skipped" | "missed" | "refused";
    readonly task?: string;
    readonly error?: string;
  }[];
}
