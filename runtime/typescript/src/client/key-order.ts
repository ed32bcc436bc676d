import type { Api } from "../http/api.js";
import { query } from "../http/routes.js";
import { MeshError } from "../workflow/errors.js";
import { guardsOf } from "../workflow/options.js";

const MAX_WAITING = 100_000;
const MAX_BATCH_TASKS = 500;
const MAX_BATCH_LENGTH = 1 << 20;

/** A call that adds a task to a key. */
export interface Submission {
  /** The task's JSON, if it needs no upload and so can share a request. */
  readonly line?: string;
  /** The fields of that task. */
  readonly task?: object;
  /** Makes the call by itself. */
  readonly send: () => Promise<unknown>;
}

/** A call in the queue of its key. */
class Turn {
  readonly answered: Promise<void>;
  resolve!: () => void;
  reject!: (reason: unknown) => void;
  /** Resolves to undefined if the call has failed before it could be sent. */
  readonly ready: Promise<Submission | undefined>;

  constructor(prepared: Promise<Submission>, readonly signal: AbortSignal | undefined) {
    const abort = (): void => this.reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    this.answered = new Promise<void>((...ends) => ([this.resolve, this.reject] = ends)).finally(() => signal?.removeEventListener("abort", abort));
    this.ready = prepared.catch((error: unknown) => void this.reject(error));
    if (signal?.aborted) abort();
  }
}

/** Sends the tasks of a key in the order of their calls. Each key has one request under way, which its small tasks share. */
export class KeyOrder {
  readonly #queues = new Map<string, Turn[]>();
  #waiting = 0;

  constructor(private readonly api: Api) {}

  /** Takes the call's place at once, and resolves when the mesh has its task. */
  async add(key: string, prepare: () => Promise<Submission>, signal?: AbortSignal): Promise<void> {
    if (this.#waiting >= MAX_WAITING) throw new MeshError(`${MAX_WAITING} tasks with keys wait to be sent; await some of them`, 429, "too-much");
    const [turn, queue] = [new Turn(prepare(), signal), this.#queues.get(key)];
    if (queue) queue.push(turn);
    else void this.#drain(key, [turn]);
    this.#waiting++;
    await turn.answered.finally(() => this.#waiting--);
  }

  async #drain(key: string, queue: Turn[]): Promise<void> {
    this.#queues.set(key, queue);
    while (queue.length > 0) {
      const batch = await takeBatch(queue);
      try {
        await this.#send(batch);
      } catch (cause) {
        // The caller may repeat the failed call, which later ones must not overtake.
        const why = `the task was not sent, because an earlier one of the key '${key}' has failed to arrive; make both calls again, in their order`;
        for (const turn of [...batch.keys(), ...queue.splice(0)]) turn.reject(new MeshError(why, 429, "too-much", { cause }));
      }
    }
    this.#queues.delete(key);
  }

  /** Answers each call of a batch. Throws at the first failure that may pass. */
  async #send(batch: Map<Turn, Submission>): Promise<void> {
    const accepted = batch.size > 1 ? await this.#sendLines(batch) : [];
    for (const [at, [turn, submission]] of [...batch].entries()) {
      try {
        if (!accepted[at] && !turn.signal?.aborted) await submission.send();
        turn.resolve();
      } catch (error) {
        turn.reject(error);
        if (isPassing(error)) throw error;
      }
    }
  }

  /** Returns which tasks the mesh has accepted. The others are sent again alone, which repeats or explains their refusals. */
  async #sendLines(batch: Map<Turn, Submission>): Promise<boolean[]> {
    const all = [...batch.values()];
    const path = "/v1/tasks" + query(guardsOf(...all.map((it) => it.task ?? {})));
    const body = all.map((it) => `${it.line}\n`).join("");
    try {
      const answer = await this.api.send({ method: "POST", path, body, headers: { "content-type": "application/x-ndjson" } });
      const lines = answer.body.toString().split("\n").filter(Boolean).map((it) => JSON.parse(it) as { status?: string; warning?: string });
      for (const warning of new Set(lines.map((it) => it.warning))) if (warning) this.api.warn(warning);
      return lines.map((it) => typeof it.status === "string");
    } catch (error) {
      if (!isPassing(error)) return [];
      for (const turn of batch.keys()) turn.reject(error);
      throw error;
    }
  }
}

function isPassing(error: unknown): boolean {
  return error instanceof MeshError && (error.isPassing || error.code === "no-room");
}

/** Removes the calls for the next request from a queue: small tasks, or one other call. */
async function takeBatch(queue: Turn[]): Promise<Map<Turn, Submission>> {
  const batch = new Map<Turn, Submission>();
  let [count, length] = [0, 0];
  for (; count < Math.min(queue.length, MAX_BATCH_TASKS) && length < MAX_BATCH_LENGTH; count++) {
    const turn = queue[count]!;
    const submission = await turn.ready;
    if (!submission || turn.signal?.aborted) continue;
    if (submission.line === undefined && batch.size > 0) break;
    batch.set(turn, submission);
    length += submission.line?.length ?? Infinity;
  }
  queue.splice(0, count);
  return batch;
}
