import type { Api } from "../http/api.js";
import { backoffMillis, pause } from "../http/peers.js";
import { query } from "../http/routes.js";
import type { Problem } from "../http/transport.js";
import { MeshError } from "../workflow/errors.js";

/** A peer writes to an idle stream at least every 20 s. */
const SILENCE_MILLIS = 45_000;
const MAX_EMPTY_CONNECTIONS = 60;

export interface WireChange {
  readonly type: "put" | "delete" | "expire" | "ready" | "restart";
  readonly key: string;
  readonly version: number;
  /** Missing during a listing. */
  readonly revision?: number;
}

/** What the reader of a watch has got. A listing has no revisions, so a broken one comes again from its beginning. */
class Position {
  /** The versions of the listed keys that have not changed since. */
  readonly #listed = new Map<string, number>();
  /** The keys of broken listings that the present listing has not had yet. */
  #missing = new Set<string>();

  constructor(public revision: number | undefined) {}

  reconnect(): void {
    if (this.revision === undefined) this.#missing = new Set(this.#listed.keys());
  }

  /** Yields what is new to the reader. */
  *advance(change: WireChange): Generator<WireChange> {
    const { type, key, version, revision } = change;
    this.revision = revision;
    this.#missing.delete(key);
    if (type === "put" && version <= (this.#listed.get(key) ?? 0)) return;
    if (type === "put" && revision === undefined) this.#listed.set(key, version);
    else if (type === "restart") this.#listed.clear();
    else this.#listed.delete(key);
    if (type === "ready") yield* this.#deleteMissing();
    yield change;
  }

  *#deleteMissing(): Generator<WireChange> {
    for (const key of this.#missing) if (this.#listed.delete(key)) yield { type: "delete", key, version: 0 };
    this.#missing.clear();
  }
}

/** Yields the changes of a namespace, over as many connections as it takes. */
export async function* changesOf(api: Api, namespacePath: string, prefix?: string, since?: number, signal?: AbortSignal): AsyncGenerator<WireChange, void> {
  const position = new Position(since);
  for (let empty = 0; empty < MAX_EMPTY_CONNECTIONS; await pause(backoffMillis(empty++), signal)) {
    position.reconnect();
    const path = namespacePath + query({ watch: true, prefix, since: position.revision });
    const answer = await api.send({ method: "GET", path, signal, streamed: true, timeoutMillis: SILENCE_MILLIS });
    for await (const { event, data, comment } of eventsOf(answer.pieces ?? [])) {
      signal?.throwIfAborted();
      if (event === "error") {
        const { error, message = data } = JSON.parse(data) as Problem;
        if (error === "unavailable" || error === "too-much") break;
        throw new MeshError(message, 200, error);
      }
      empty = 0;
      if (comment === "stale") {
        answer.leavePeer?.();
        break;
      }
      if (data) yield* position.advance({ ...JSON.parse(data), type: event } as WireChange);
    }
  }
  throw new MeshError(`${MAX_EMPTY_CONNECTIONS} connections of a watch have ended without an event; check the peers and any proxy`, 0, "unavailable");
}

/** Yields the server-sent events that have arrived whole. A comment is an event without data. */
async function* eventsOf(pieces: AsyncIterable<string> | string[]): AsyncGenerator<{ event: string; data: string; comment: string }> {
  let rest = "";
  for await (const piece of pieces) {
    const blocks = (rest + piece).split("\n\n");
    rest = blocks.pop() ?? "";
    for (const lines of blocks.map((it) => it.split("\n"))) {
      const after = (label: string): string => lines.find((it) => it.startsWith(label))?.slice(label.length) ?? "";
      yield { event: after("event: "), data: after("data: "), comment: after(": ") };
    }
  }
}
