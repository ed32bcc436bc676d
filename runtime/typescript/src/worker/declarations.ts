import type { Api } from "../http/api.js";
import { route } from "../http/routes.js";
import type { Call } from "../http/transport.js";
import type { Claimed } from "../replay/host/run.js";
import { durationText } from "../values/durations.js";
import { isNewToLog } from "../values/losses.js";
import type { Compat } from "../workflow/compat.js";
import type { Registered } from "./remote-run.js";

const DECLARE_AGAIN_MILLIS = 60_000;
const AT_LEVEL_3 =
  "MESH_COMPAT is 0.4, but the ledger keeps the rules of 0.4 for streams, signals and keys only from feature level 4 on; finish the upgrade of the peers";

/** Tells the mesh the retention of each kind, which kinds are exact, and the choice in MESH_COMPAT. Older peers refuse, so the worker asks again. */
export class Declarations {
  /** By route: when to declare next, by the monotonic clock. */
  readonly #dueAt = new Map<string, number>();
  #sendsCompat = false;
  /** The exact kinds that have had a task which needs their declaration. Until then, a refusal may come from an older peer, and is silent. */
  readonly #needsExact = new Set<string>();

  constructor(private readonly api: Api, private readonly handlers: ReadonlyMap<string, Registered>, private readonly compat: Compat | undefined) {}

  /** Learns from a claim what to declare. Returns whether its tasks must wait for another `send`. */
  noteClaim(tasks: readonly Claimed[]): boolean {
    const known = this.#needsExact.size;
    for (const { kind, level = 0, serialTtl, batch } of tasks) {
      const hasTtl = serialTtl !== undefined || batch?.some((it) => it.serialTtl !== undefined);
      if (level < (hasTtl ? 4 : 5) || !this.handlers.get(kind)?.kind.exact || this.#needsExact.has(kind)) continue;
      const path = route`/v1/work/kinds/${kind}/exact`;
      if (!hasTtl && this.#dueAt.get(path) === Infinity) continue;
      this.#needsExact.add(kind);
      this.#dueAt.delete(path);
    }
    return this.#noteLevel(tasks) || this.#needsExact.size > known;
  }

  #noteLevel(tasks: readonly Claimed[]): boolean {
    if (!this.compat || this.#sendsCompat) return false;
    const level = Math.max(0, ...tasks.map((it) => it.level ?? 0));
    if (level === 3 && this.compat === "0.4" && isNewToLog(this.api, AT_LEVEL_3)) this.api.warn(AT_LEVEL_3);
    return (this.#sendsCompat = level >= 4);
  }

  /** Sends the declarations that are due. Rejects if no peer answers. */
  async send(signal: AbortSignal): Promise<void> {
    for (const [kind, { kind: { retention, exact } }] of this.handlers) {
      const path = route`/v1/work/kinds/${kind}`;
      if (this.#isDue(path)) {
        const refusal = await this.#declare({ method: "POST", path, signal }, { retention: retention && durationText(retention) });
        if (refusal && retention) this.api.warn(`the mesh has refused the retention of '${kind}' with the status ${refusal}; set it with 'mesh retention'`);
      }
      if (exact && this.#isDue(`${path}/exact`)) {
        const refusal = await this.#declare({ method: "PUT", path: `${path}/exact`, signal }, {});
        if (refusal && this.#needsExact.has(kind)) this.api.warn(`the mesh has refused the option exact of '${kind}' with the status ${refusal}; check the token and any proxy`);
      }
      if (this.#sendsCompat && this.#isDue(`${path}/compat`)) {
        const refusal = await this.#declare({ method: "PUT", path: `${path}/compat`, signal }, { release: exact ? "0.5" : this.compat });
        if (refusal) this.api.warn(`the mesh has refused MESH_COMPAT=${this.compat} for '${kind}' with the status ${refusal}; check the token and any proxy`);
      }
    }
  }

  #isDue(path: string): boolean {
    return (this.#dueAt.get(path) ?? 0) <= performance.now();
  }

  /** Returns the status of the route's first refusal. */
  async #declare(call: Call, fields: object): Promise<number | undefined> {
    const { status } = await this.api.transport.send({ ...call, body: JSON.stringify(fields), patienceMillis: 0 });
    const [isRefused, isFirst] = [status >= 300, !this.#dueAt.has(call.path)];
    this.#dueAt.set(call.path, isRefused ? performance.now() + DECLARE_AGAIN_MILLIS : Infinity);
    return isRefused && isFirst ? status : undefined;
  }
}
