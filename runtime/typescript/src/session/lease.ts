import { route } from "../http/routes.js";
import type { Transport } from "../http/transport.js";

// The cells of a lease. The wall clock notices a suspended machine, which the monotonic clock may not.
export const MONOTONIC = 0;
export const WALL = 1;
export const IS_OVER = 2;

/** The part of the time-out that the holder trusts, so that the speeds of clocks may differ. */
export const TRUSTED = 0.9;

export type Moment = readonly [monotonicMillis: bigint, wallMillis: bigint];

export function now(): Moment {
  return [process.hrtime.bigint() / 1_000_000n, BigInt(Date.now())];
}

/** How long a session is sure to live. Threads share a lease through its cells. A lease that is over stays over. */
export class Lease {
  #isRenewing = false;

  constructor(
    readonly session: string,
    readonly timeoutMillis: number,
    readonly cells = new BigInt64Array(new SharedArrayBuffer(3 * BigInt64Array.BYTES_PER_ELEMENT)),
  ) {}

  /** The part of the time-out that has passed since the last confirmed renewal was sent. */
  get used(): number {
    const ages = now().map((millis, cell) => Number(millis - Atomics.load(this.cells, cell)));
    return Math.max(...ages) / this.timeoutMillis;
  }

  get isValid(): boolean {
    if (this.used >= TRUSTED) this.end();
    return Atomics.load(this.cells, IS_OVER) === 0n;
  }

  end(): void {
    Atomics.store(this.cells, IS_OVER, 1n);
  }

  confirm(sentAt: Moment): void {
    if (sentAt[MONOTONIC] < Atomics.load(this.cells, MONOTONIC)) return;
    Atomics.store(this.cells, MONOTONIC, sentAt[MONOTONIC]);
    Atomics.store(this.cells, WALL, sentAt[WALL]);
  }

  /** Renews the session if this part of its time-out is used. Returns whether a peer has confirmed a renewal. */
  async renewAfter(part: number, transport: Transport): Promise<boolean> {
    if (this.#isRenewing || this.used < part) return false;
    this.#isRenewing = true;
    const sentAt = now();
    const path = route`/v1/sessions/${this.session}`;
    const timeoutMillis = Math.min(this.timeoutMillis / 4, 3_000); // leaves time for another peer
    const answer = await transport.send({ method: "PUT", path, timeoutMillis, patienceMillis: 0 }).catch(() => undefined);
    this.#isRenewing = false;
    if (answer?.status === 200) this.confirm(sentAt);
    if (answer?.status === 404) this.end();
    return answer?.status === 200;
  }
}
