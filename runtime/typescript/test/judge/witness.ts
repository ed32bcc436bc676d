/** One run's code, and its notes and orders to the judge's world. */

import { randomUUID } from "node:crypto";
import { Cancelled, NotCompleted, OutcomeUnknown, PermanentFailure, RetryAfter, StepStopped, TimedOut } from "../../src/index.js";
import { Declined, type Frame, millis, type Node, tenant } from "./program.js";

export interface Outside {
  readonly deployed: Map<string, string[]>;
  write(line: object): void;
  /** Returns the partner's answer. Without a signal, the caller is deaf. */
  order(request: object, signal?: AbortSignal): Promise<string>;
}

function describe(error: unknown): string {
  if (error instanceof Cancelled) return "cancelled";
  const isDocumented = [StepStopped, OutcomeUnknown, NotCompleted, TimedOut].some((it) => error instanceof it);
  return isDocumented || String(error).includes("drawn") ? "failed" : `?${String(error)}`;
}

export class Witness {
  readonly #origin: object;
  readonly #code: string[];

  constructor(task: { id: string; kind: string }, protected readonly frame: Frame, private readonly outside: Outside) {
    this.#origin = { play: frame.setup.play, run: randomUUID() };
    this.#code = outside.deployed.get(frame.setup.play) ?? [];
    this.note("begin", frame.at, "", { task: task.id, kind: task.kind, code: this.#code });
  }

  lacks(node: Node): boolean {
    return !!(this.#code.includes("new") ? node.removed : node.added);
  }

  /** See Bug.java. */
  hasBug(node: Node | Frame, bug: string): boolean {
    return this.#code.includes("bad") && node.bug === bug;
  }

  throwIf(node: Node | Frame, bug: string, at: string): void {
    if (this.hasBug(node, bug)) throw new TypeError(`drawn typo at ${at}`);
  }

  note(note: string, at: string, value: string, more: object = {}): void {
    this.outside.write({ ...this.#origin, note, at, value, ...more });
  }

  async tell(at: string, call: () => unknown): Promise<void> {
    try {
      const outcome = (await call()) ?? "ok";
      this.note("told", at, typeof outcome === "string" ? outcome.trim() : JSON.stringify(outcome));
    } catch (error) {
      this.note("told", at, `!${describe(error)}`);
      throw error;
    }
  }

  async order(at: string, key: string, undone: object | null, signal?: AbortSignal): Promise<void> {
    const answer = await this.outside.order({ ...this.#origin, at, value: tenant(), key, undone }, signal);
    if (answer === "later") throw new RetryAfter("drawn later", millis(2 * this.frame.setup.tick));
    if (answer !== "ok") throw new (answer === "refused" ? PermanentFailure : answer === "declined" ? Declined : Error)(`drawn ${answer} at ${at}`);
  }
}
