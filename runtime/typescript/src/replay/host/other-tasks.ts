import type { Encoded } from "../../values/encoding.js";
import type { TaskHeaders } from "../../workflow/headers.js";
import type { Kind, Signal } from "../../workflow/kinds.js";
import type { TaskOptions } from "../../workflow/options.js";

interface Sending {
  readonly id: string;
  readonly headers: TaskHeaders | undefined;
  readonly signal: AbortSignal;
}

/** The calls with which a step of the library reaches other tasks, with the rights of its worker. */
export interface OtherTasks {
  /** Encodes at the handler's call what its step sends later. `kind` is that of the receiver, if the call names one. */
  encodeSignal(name: Signal | string, value: unknown, kind?: Kind | string): Encoded;
  encodePayload(kind: Kind | string, payload: unknown): Encoded;
  isOpen(taskId: string, signal: AbortSignal): Promise<boolean>;
  /** Resolves with false if no such task is open, unless that task has this signal already. */
  signal(taskId: string, name: Signal | string, value: unknown, sending: Sending): Promise<boolean>;
  signalOrStart(kind: Kind | string, payload: unknown, task: TaskOptions & { readonly id: string }, name: Signal | string, value: unknown, sending: Sending): Promise<unknown>;
  /** Does nothing unless the task is open. */
  cancel(taskId: string, signal: AbortSignal): Promise<void>;
}
