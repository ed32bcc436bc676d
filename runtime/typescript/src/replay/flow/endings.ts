import type { Data } from "../../values/data.js";
import type { Soon } from "../../values/soon.js";
import type { WrittenState } from "../history/key-state.js";
import type { Source, Undo } from "../history/sources.js";
import type { End } from "../host/run.js";
import type { Cancellation } from "./cancellation.js";

export interface HandlerCode {
  /** Calls the handler, and gives it turns until it has ended. */
  callHandler(): Promise<unknown>;
  encoded(result: unknown): Promise<Data>;
}

/** A wait that has its turn. */
export interface ChosenWait {
  readonly call: string;
  /** Returns Infinity if no outcome ends the wait. */
  position(): number;
}

/** The two stages of `task.unwind`, and the rules of `task.dropUndos`. */
export interface Unwinding {
  stopWork(): Promise<void>;
  /** Runs the undos of the calls that may have had an effect. The promise stays pending if one of them fails. */
  undo(undos: readonly Undo[]): Promise<void>;
  /** Drops the open undos of these calls. */
  drop(calls: readonly Source[]): void;
}

/** How a task gets its cancel, and how it ends. ../execution.ts chooses these rules by the `RunMode`; begin with `ExactEndings`. */
export interface Endings {
  readonly cancels: Cancellation;
  /** Whether the working steps may finish after a call has failed the attempt. */
  readonly drainsAfterEnd: boolean;

  /** Takes the handler from its call to the last undo. Returns the result of the task, or throws its failure. */
  run(code: HandlerCode): Promise<Data>;

  // -- while the handler runs

  /** Returns whether the end of the task waits for a step or an owned child. */
  awaits(source: Source): boolean;
  /** Throws the cancel if it ends this wait. */
  deliverCancel(wait: ChosenWait): void;
  /** Throws InvalidValue if the kind has no undos. */
  requireUndos(what: string): Unwinding;
  /** May end a run in another way, if that run has come to the border too early. */
  beforeWrongVersion?(): void;
  afterKeyWrite?(written: WrittenState): void;
  continueAsNew(payload: Soon<Data>): Promise<never>;

  // -- after the handler

  /** Learns of a wait that the handler's return has cut off. */
  abandon?(sources: readonly Source[]): void;
  /** Chooses the state of the key that goes with a result, or with `continueAsNew`. */
  finishKeyState(): Promise<void>;
  /** Unwinds if the task will not be retried after this error. Throws if the task is stuck. */
  afterFailure?(error: unknown): Promise<void>;

  // -- for the last report

  /** @param failed the calls whose failures have ended the attempt */
  beforeRetry(failed: readonly Source[]): void;
  beforePermanentFailure?(): Promise<void>;
  /** Waits for the tries that a failed attempt has aborted. */
  awaitAborted?(): Promise<void>;
  /** Adds requests behind the state of the key. */
  addLastNotes?(end: End): void;
}
