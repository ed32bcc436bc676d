/** The histories that a worker keeps between the runs of its tasks. See "Cached histories" in docs/internals/histories.md. */

import { sizeOf } from "../../values/data.js";
import { CACHED } from "./entries.js";
import { type CachedClaim, readCachedClaim } from "./entry-values.js";
import type { HistoryPage, WireEntry } from "./pages.js";

/** A smaller history costs less than the wait for its last worker. */
const MIN_BYTES = 4 * 1024;
const ENTRY_BYTES = 80;

/** The changes of a history since a run has ended with `note:cached`. Its `steps` follow the cached entries. */
export interface Delta extends HistoryPage, CachedClaim {
  /** The new entries at those positions. */
  readonly replaced: readonly WireEntry[];
}

/** Returns undefined if a claim has the history from its start. */
export function deltaOf({ steps, moreSteps }: HistoryPage): Delta | undefined {
  if (steps?.[0]?.name !== CACHED.entry) return undefined;
  const { token, length, positions } = readCachedClaim(steps[0].value ?? "");
  const rest = 1 + positions.length;
  return { token, length, positions, replaced: steps.slice(1, rest), steps: steps.slice(rest), moreSteps };
}

function bytesOf({ name, value = "", valueBase64 }: WireEntry): number {
  return ENTRY_BYTES + name.length + (valueBase64 ? Buffer.byteLength(valueBase64, "base64") : sizeOf(value));
}

/** The entries that a worker has read of one task, in the mesh's order. */
export class RawHistory {
  length = 0;
  bytes = 0;

  /** @param entries undefined if the entries are only counted, which is all that a kept run needs */
  constructor(public entries: WireEntry[] | undefined) {}

  add(steps: readonly WireEntry[]): void {
    this.length += steps.length;
    if (!this.entries) return;
    for (const it of steps) {
      this.entries.push(it);
      this.bytes += bytesOf(it);
    }
  }

  isBaseOf({ length, positions, replaced }: Delta): boolean {
    return length === this.length && replaced.length === positions.length && positions.every((it) => it >= 0 && it < length);
  }

  replace({ positions, replaced }: Delta): void {
    if (!this.entries) return;
    for (const [index, position] of positions.entries()) {
      this.bytes += bytesOf(replaced[index]!) - bytesOf(this.entries[position]!);
      this.entries[position] = replaced[index]!;
    }
  }

  drop(): void {
    this.entries = undefined;
    this.bytes = 0;
  }
}

/** The histories of waiting tasks, up to a number of bytes. A run takes its history out, so the oldest is the least recently used. */
export class HistoryCache {
  private readonly byTask = new Map<string, { readonly token: number; readonly raw: RawHistory }>();
  private bytes = 0;

  constructor(private readonly maxBytes: number) {}

  /** Returns an empty history for a run that reads from the start. */
  create(): RawHistory {
    return new RawHistory(this.maxBytes > 0 ? [] : undefined);
  }

  /** Keeps the history of a run that waits. Returns whether the mesh should learn of that. */
  put(id: string, token: number, raw: RawHistory, isRunKept: boolean): boolean {
    this.take(id);
    if (raw.bytes > this.maxBytes) raw.drop();
    if (!raw.entries || (raw.bytes < MIN_BYTES && !isRunKept)) return isRunKept;
    if (raw.length > 0) this.byTask.set(id, { token, raw });
    this.bytes += raw.bytes;
    if (this.bytes > this.maxBytes) this.shrink();
    return true;
  }

  private shrink(): void {
    for (const [id, { raw }] of this.byTask) {
      if (this.bytes <= this.maxBytes) return;
      this.take(id);
      raw.drop();
    }
  }

  /** Removes the history of a task. Returns it if the delta continues it. */
  take(id: string, delta?: Delta): RawHistory | undefined {
    const found = this.byTask.get(id);
    if (!found) return undefined;
    this.byTask.delete(id);
    this.bytes -= found.raw.bytes;
    return delta?.token === found.token && found.raw.isBaseOf(delta) ? found.raw : undefined;
  }
}
