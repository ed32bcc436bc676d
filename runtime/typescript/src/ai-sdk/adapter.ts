import type { Halt } from "./halts.js";
import type { OnError, Settings } from "./sdk.js";

/** The changes to the settings of one call of the SDK. An agent takes its listeners and transforms apart from its other settings. */
export interface Adapter {
  readonly halt: Halt;
  /** Replaces the model, the tools and the callbacks that steer the loop. */
  withSteps(settings: Settings): Settings;
  /** Replaces `onStepEnd` and the like. */
  withListeners(settings: Settings): Settings;
  /** Returns the transforms of a stream, which end with the caller's own. */
  transforms(own: unknown, onError: OnError | undefined): unknown[];
  /** Notes the condition that the SDK gives an agent without `stopWhen`. */
  noteDefaultStop?(condition: unknown): void;
}
