import type { TaskContext } from "../../index.js";
import { Halt } from "../halts.js";
import { type AgentOptions, refusalOf } from "../options.js";
import type { Part } from "../sdk.js";

/** The number of calls of the SDK in each run. All agents share the count, because the steps of an undo take only the id of their tool. */
const counts = new WeakMap<TaskContext, number>();

/** One call of the SDK. The ids of its steps are CALL.TURN for the model, and CALL.TURN.POSITION for a tool; each part counts from 1. */
export class AgentCall {
  readonly halt = new Halt();
  readonly name: string;
  readonly number: number;
  private turn = 0;
  /** The provider's ids of the tool calls in the latest answer. A call that has started leaves a gap, because those ids may repeat. */
  private toolCallIds: (string | undefined)[] = [];

  constructor(readonly task: TaskContext, readonly options: AgentOptions) {
    this.name = options.name ?? "agent";
    this.number = (counts.get(task) ?? 0) + 1;
    counts.set(task, this.number);
  }

  /** Throws if this call has halted, or has a signal that a replay could not repeat. */
  checkGoesOn(signal: AbortSignal | undefined): void {
    const refusal = refusalOf(this.task, signal);
    if (refusal) this.halt.raise(refusal);
    this.halt.check();
  }

  /** Returns the id of the next call of the model. */
  startTurn(): string {
    return `${this.number}.${++this.turn}`;
  }

  noteAnswer(parts: readonly Part[]): void {
    this.toolCallIds = parts.filter((it) => it.type === "tool-call").map((it) => it.toolCallId);
  }

  /** Returns the id of a tool call. An approved call from an earlier conversation has no position, and so keeps the provider's id. */
  idOf(toolCallId: string): string {
    const at = this.toolCallIds.indexOf(toolCallId);
    return `${this.number}.${this.turn}.${at < 0 ? toolCallId : at + 1}`;
  }

  /** Returns the id of a tool call, and uses its position up. */
  startTool(toolCallId: string): string {
    const id = this.idOf(toolCallId);
    const at = this.toolCallIds.indexOf(toolCallId);
    if (at >= 0) this.toolCallIds[at] = undefined;
    return id;
  }
}
