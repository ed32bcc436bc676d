import type { Api } from "../http/api.js";
import { type Answer, problemOf } from "../http/transport.js";

const MAX_BATCH = 100;
/** A larger report would gain little, and would hold up the others. */
const MAX_REPORT_BYTES = 32 * 1024;
const MAX_BATCH_BYTES = 256 * 1024;
/** How long a report waits for an earlier request, which may concern a ledger without a leader. */
const PATIENCE_MILLIS = 20;
/** How long the runs report singly after a failure. Peers of 0.3 refuse every batch. */
const PAUSE_MILLIS = 1_000;

interface Waiting {
  readonly list: "running" | "results";
  readonly id: string;
  readonly json: string;
  readonly bytes: number;
  readonly resolve: (isRecorded: boolean, isStopping: boolean) => void;
}

/** Returns whether the task of a report has a cancel; for a batch, the ids of those that have one. */
export function stoppingIn(answer: Answer): boolean | readonly string[] | undefined {
  return answer.body.includes("stopping") ? (problemOf(answer) as { stopping?: boolean | string[] }).stopping : undefined;
}

/** Sends the reports of a worker's runs together: those that come during one request go with the next. */
export class Reports {
  readonly #waiting: Waiting[] = [];
  #underWay = 0;
  #timer: NodeJS.Timeout | undefined;
  #pausedUntil = 0;

  constructor(private readonly api: Api, private readonly signal: AbortSignal) {}

  /** Sends a report with others, and returns whether its task has a cancel. If the mesh has not recorded the report, the run repeats it singly, and so gets its own answer. */
  send(list: Waiting["list"], id: string, json: string, sendSingly: () => Promise<boolean>): Promise<boolean> {
    const bytes = Buffer.byteLength(json);
    if (bytes > MAX_REPORT_BYTES || performance.now() < this.#pausedUntil) return sendSingly();
    return new Promise((settle) => {
      const resolve = (isRecorded: boolean, isStopping: boolean): void => settle(isRecorded ? isStopping : sendSingly());
      if (this.#waiting.push({ list, id, json, bytes, resolve }) > 1) return;
      if (this.#underWay === 0) setImmediate(this.#flush);
      else this.#timer = setTimeout(this.#flush, PATIENCE_MILLIS);
    });
  }

  readonly #flush = (): void => {
    clearTimeout(this.#timer);
    while (this.#waiting.length > 0) void this.#send(this.#takeBatch());
  };

  #takeBatch(): Waiting[] {
    let bytes = 0;
    const end = this.#waiting.findIndex((it, index) => index === MAX_BATCH || (bytes += it.bytes) > MAX_BATCH_BYTES);
    return this.#waiting.splice(0, end < 0 ? MAX_BATCH : end);
  }

  async #send(batch: Waiting[]): Promise<void> {
    const items = (list: string): string =>
      batch.filter((it) => it.list === list).map((it) => `{"id":${JSON.stringify(it.id)},${it.json.slice(1)}`).join();
    const body = `{"running":[${items("running")}],"results":[${items("results")}]}`;
    this.#underWay++;
    const answer = await this.api.transport
      .send({ method: "POST", path: "/v1/work/reports", body, once: true, patienceMillis: 0, signal: this.signal })
      .catch(() => undefined);
    this.#underWay--;
    const refused = answer?.status === 200 ? [] : answer && problemOf(answer).refused;
    if (!refused) this.#pausedUntil = performance.now() + PAUSE_MILLIS;
    const stopping = answer && stoppingIn(answer);
    for (const { id, resolve } of batch) resolve(refused?.every((it) => it.id !== id) ?? false, Array.isArray(stopping) && stopping.includes(id));
    if (this.#waiting.length > 0) setImmediate(this.#flush);
  }
}
