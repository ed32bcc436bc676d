import { sizeOf } from "../../values/data.js";
import type { History } from "../history/history.js";
import type { Host } from "../host/host.js";
import { nextLoop } from "../host/real-timers.js";

const MAX_CHUNK_BYTES = 64 * 1024;

/** Holds back the first half of a surrogate pair until the next text of its source, because UTF-8 has no form for it. */
export class Halves {
  private half = "";

  join(text: string): string {
    const all = this.half + text;
    this.half = /[\uD800-\uDBFF]/.test(all.slice(-1)) ? all.slice(-1) : "";
    return all.slice(0, all.length - this.half.length);
  }
}

/** Checks the chunks that one run adds to its task's stream. */
export class Chunks {
  hasEmittedOutside = false;
  private readonly halvesOutsideSteps = new Halves();

  constructor(private readonly host: Host, private readonly history: History) {}

  /** Adds a chunk of a step, or with an empty name of the handler. Never rejects. */
  async emit(step: string, chunk: unknown, halves = this.halvesOutsideSteps): Promise<void> {
    const { host } = this;
    this.hasEmittedOutside ||= step === "";
    try {
      if (step) host.checkTakesWork();
      else host.checkGoesOn();
      host.requireNotes("the handler emits a chunk");
      if (typeof chunk !== "string" && !(chunk instanceof Uint8Array)) {
        throw host.refuse(`a chunk has the type ${typeof chunk}; emit text or bytes`);
      }
      const whole = typeof chunk === "string" ? halves.join(chunk) : chunk;
      if (sizeOf(whole) > MAX_CHUNK_BYTES) throw host.refuse(`a chunk has ${sizeOf(whole)} bytes, more than ${MAX_CHUNK_BYTES}; split it`);
      if (whole.length > 0) await this.history.requests.addChunk(step, whole);
    } catch {
      await new Promise(nextLoop); // the run is over, and a loop of chunks must not starve its end
    }
  }
}
