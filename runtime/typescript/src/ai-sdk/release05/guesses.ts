/** The guesses about what a tool or a callback does to memory. changes.ts compares objects, and sharing.ts tells whether an object belongs to one run. */

import type { TaskContext } from "../../index.js";
import type { Halt } from "../halts.js";
import { type Callback, hasToolCall, type Settings, stepCountIs } from "../sdk.js";
import { type Changes, checkChanges, lostChange, placesIn, type Roots, warnOfHidden, watch } from "./changes.js";
import type { CallObserver, StepWatch } from "./observer.js";

/** The sources of the SDK's conditions, which depend only on the stored turns. */
const PURE = [stepCountIs(1), hasToolCall(""), () => false].map(String);

/** The guesses about one call of the SDK. */
export class MemoryGuesses implements CallObserver {
  constructor(readonly task: TaskContext, readonly halt: Halt) {}

  noteContexts(settings: Settings): void {
    // One run notes all shared objects, so that the next run in this process knows them.
    placesIn(this.task, { toolsContext: settings.toolsContext, runtimeContext: settings.runtimeContext });
  }

  isPure(condition: Callback<[unknown]>): boolean {
    return PURE.includes(String(condition));
  }

  watchTool(name: string, isMarked: boolean, input: unknown, context: unknown): StepWatch {
    const { task } = this;
    const what = `the tool '${name}'`;
    const roots = { input, context };
    return {
      begin: () => watch(task, roots),
      noteUnstored: (changes: Changes) => task.warn(lostChange(what, changes.places[0]?.path ?? ["input"])),
      noteSkipped: (changes: Changes | undefined) => {
        checkChanges(this, what, roots, changes);
        if (!isMarked) warnOfHidden(task, what, { context });
      },
    };
  }

  watchCallback(what: string, args: unknown[]): StepWatch {
    const { task } = this;
    const roots = rootsIn(args);
    return {
      begin: () => watch(task, roots),
      noteUnstored: (changes: Changes) => {
        const path = changes.places[0]?.path.join(".");
        if (path) task.warn(`${what} has changed '${path}' before it used its task, and starts again, so that change is made twice; wrap that callback in inHandler`);
      },
      noteSkipped: (changes: Changes | undefined) => checkChanges(this, what, roots, changes),
    };
  }
}

/** Finds the input and the contexts in the arguments of a callback. Only the approval of one tool has two arguments. */
function rootsIn(args: unknown[]): Roots {
  const about = Object(args.at(-1)) as Roots & { readonly toolCall?: Roots; readonly steps?: readonly Roots[] };
  const { context, toolContext, toolsContext, runtimeContext } = about.steps?.at(-1) ?? about;
  return { input: args.length > 1 ? args[0] : about.toolCall?.input, context, toolContext, toolsContext, runtimeContext };
}
