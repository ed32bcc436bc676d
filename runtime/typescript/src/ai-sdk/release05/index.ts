/**
 * FROZEN: the adapter of release 0.5, for runs that are not exact. Programs and stored tasks depend on its steps and its guesses.
 * Add no guess, and change one only where it harms a correct program. Other folders import only this file.
 *
 * model.ts makes a step of each call of the model, tools.ts of each tool, and settings.ts puts both into the settings of a call.
 * calls.ts binds a tool's input to its place in a stored answer, decisions.ts stores the answers of callbacks, and guesses.ts watches memory.
 */

import type { TaskContext } from "../../index.js";
import type { Adapter } from "../adapter.js";
import { Halt } from "../halts.js";
import type { AgentOptions } from "../options.js";
import { markPure } from "./decisions.js";
import { durableSettings } from "./settings.js";

export function adapterOf05(task: TaskContext, options: AgentOptions): Adapter {
  const halt = new Halt();
  return {
    halt,
    withSteps: (settings) => durableSettings(task, halt, settings, options),
    withListeners: (settings) => halt.guardListeners(settings),
    transforms: (own, onError) => halt.transforms(own, onError),
    noteDefaultStop: markPure,
  };
}
