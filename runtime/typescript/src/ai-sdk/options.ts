import { type Backoff, type Duration, PermanentFailure, type Task, type TaskContext } from "../index.js";
import type { Calls } from "./release05/calls.js";
import type { Halt } from "./halts.js";
import type { CallObserver } from "./release05/observer.js";

export interface AgentOptions {
  /** Begins the names of the agent's steps, as in NAME.model and NAME.tool.weather; "agent" by default. */
  readonly name?: string;
  /** Whether the model's text goes to the task's stream; true by default. */
  readonly emit?: boolean;
  /** Of each try of a call of the model; none by default. */
  readonly timeout?: Duration;
  /** Between the tries of a call of the model; that of the kind by default. */
  readonly backoff?: Backoff;
}

/** One call of the SDK in one task. */
export interface Agent extends AgentOptions {
  readonly task: TaskContext;
  readonly name: string;
  readonly calls: Calls;
  readonly halt: Halt;
  readonly observer: CallObserver;
  /** Of each call of the model. */
  readonly retries: number;
}

/** Returns the error for an abort that a replay could not repeat. The SDK also turns its own time-outs into such signals. */
export function refusalOf(task: Task, signal: AbortSignal | undefined): Error | undefined {
  if (signal === undefined || signal === task.abortSignal) return undefined;
  return new PermanentFailure("a replay cannot repeat the SDK's 'timeout', 'abortSignal' or steering; give durable or asStep a 'timeout', or cancel the task");
}
