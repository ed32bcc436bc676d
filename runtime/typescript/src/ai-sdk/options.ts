import type { Backoff, Duration, Task } from "../index.js";
import { refusal } from "../workflow/defects.js";
import type { Settings } from "./sdk.js";

const DEFAULT_RETRIES = 10;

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

/** Returns the error for an abort that a replay could not repeat. The SDK also turns its own time-outs into such signals. */
export function refusalOf(task: Task, signal: AbortSignal | undefined): Error | undefined {
  if (signal === undefined || signal === task.abortSignal) return undefined;
  return refusal("a replay cannot repeat the SDK's 'timeout', 'abortSignal' or steering; give durable or asStep a 'timeout', or cancel the task");
}

/** Returns the retries of each call of the model. */
export function retriesOf({ maxRetries = DEFAULT_RETRIES, streamRetries }: Settings): number {
  return Math.max(maxRetries, streamRetries ?? 0);
}

export function checkInclude({ experimental_include, include = experimental_include }: Settings): void {
  if (include?.requestBody || include?.responseBody) {
    throw refusal("the history keeps no bodies of requests or responses, because they repeat the prompt; remove them from 'include'");
  }
}
