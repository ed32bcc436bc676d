import type { TaskContext } from "../../index.js";
import type { Halt } from "../halts.js";
import type { AgentOptions } from "../options.js";
import type { Calls } from "./calls.js";
import type { CallObserver } from "./observer.js";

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
