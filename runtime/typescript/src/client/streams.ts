import { type Api, POLL } from "../http/api.js";
import { query, route } from "../http/routes.js";
import type { TaskStatus } from "./views.js";

/** An event of a task's stream. To resume behind an event, give its `number` as `after`. */
export type StreamEvent = { readonly number: number } & (
  /** A character that is split over chunks of a step is in the `text` of the last of them. */
  | { readonly type: "chunk"; readonly step: string; readonly text: string; readonly data: Uint8Array }
  /** A try of the step does not count: drop its chunks from the number `from` on. */
  | { readonly type: "reset"; readonly step: string; readonly from: number }
  /** Older events are no longer kept. */
  | { readonly type: "gap" }
  | { readonly type: "end"; readonly status: TaskStatus }
);

interface Page {
  readonly events: readonly { type: string; number: number; step?: string; text?: string; base64?: string; from: number }[];
  readonly last: number;
  readonly gap: boolean;
  readonly end?: TaskStatus;
}

/** Returns whether an event is a reset that takes an earlier chunk back. */
export function withdraws(event: StreamEvent, earlier: StreamEvent): boolean {
  const isOfStep = event.type === "reset" && earlier.type === "chunk" && earlier.step === event.step;
  return isOfStep && event.from <= earlier.number && earlier.number < event.number;
}

const MAX_REMEMBERED = 10_000;
const NOTHING = Buffer.alloc(0);

/** Returns the length of the bytes without an unfinished UTF-8 character at their end. */
function wholeLength(bytes: Buffer): number {
  for (let present = 1; present < 4 && present <= bytes.length; present++) {
    const ones = Math.clz32(~(bytes[bytes.length - present]! << 24)); // of a first byte, they count the bytes of its character
    if (ones !== 1) return ones > present && ones <= 4 ? bytes.length - present : bytes.length;
  }
  return bytes.length;
}

function remember<K, V>(map: Map<K, V>, key: K, value: V): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > MAX_REMEMBERED) map.delete(map.keys().next().value as K);
}

/** Joins the characters that are split over the chunks of a step, for one reader. */
class WholeCharacters {
  /** By step: its last chunk, and the unfinished character. */
  readonly #steps = new Map<string, { last: number; begun: Buffer }>();
  /** By chunk: the unfinished character in front of it, for a reset. */
  readonly #before = new Map<number, Buffer>();

  /** Returns the characters that a chunk completes. */
  of(step: string, number: number, data: Buffer): string {
    const begun = this.#steps.get(step)?.begun ?? NOTHING;
    if (begun.length > 0) remember(this.#before, number, begun);
    const joined = Buffer.concat([begun, data]);
    const whole = wholeLength(joined);
    remember(this.#steps, step, { last: number, begun: Buffer.from(joined.subarray(whole)) });
    return joined.toString("utf8", 0, whole);
  }

  reset(step: string, from: number): void {
    const known = this.#steps.get(step);
    if (known && known.last >= from) known.begun = this.#before.get(from) ?? NOTHING;
  }
}

export async function* follow(api: Api, task: string, after: number, signal?: AbortSignal): AsyncGenerator<StreamEvent, void> {
  const characters = new WholeCharacters();
  for (;;) {
    const path = route`/v1/tasks/${task}/stream` + query({ after, wait: POLL.wait });
    const { events, last, gap, end } = await api.poll<Page>(path, signal);
    if (gap) yield { type: "gap", number: events[0] ? events[0].number - 1 : last };
    for (const { type, number, step = "", text = "", base64, from } of events) {
      signal?.throwIfAborted();
      const data = base64 ? Buffer.from(base64, "base64") : Buffer.from(text);
      if (type === "reset") characters.reset(step, from);
      yield type === "reset" ? { type, number, step, from } : { type: "chunk", number, step, text: characters.of(step, number, data), data };
    }
    if (end) {
      yield { type: "end", number: last, status: end };
      return;
    }
    after = last;
  }
}
