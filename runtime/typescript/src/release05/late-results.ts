import { type LateSender, storing, type UnsentRequests } from "../replay/history/unsent-requests.js";
import { LATE, UNCANCELLABLE, WORKING } from "../replay/host/entries.js";
import { type Host, ignore } from "../replay/host/host.js";
import type { StepRequest } from "../replay/host/run.js";
import { scopes } from "../replay/host/scope.js";
import { type Data, field } from "../values/data.js";

/**
 * The results from inside `uncancellable` that the mesh has not confirmed.
 *
 * A lost run sends them before it is given back, so that the clean-up does not repeat their steps.
 */
export class LateResults implements LateSender {
  sent: Promise<void> | undefined;
  /** By step. */
  private readonly unconfirmed = new Map<string, StepRequest[]>();

  constructor(private readonly host: Host, private readonly requests: UnsentRequests) {}

  get isPending(): boolean {
    return this.unconfirmed.size > 0;
  }

  /** Marks the call for later repairs. */
  expect(call: string): void {
    this.requests.add(storing(UNCANCELLABLE.entry, call));
  }

  add(step: string, value: Data, mark?: string): void {
    const marks = mark ? [{ name: LATE.of(mark), value: "true" }] : [];
    this.unconfirmed.set(step, [...marks, { name: LATE.of(step), ...field("value", value) }]);
    this.sendIfLost();
  }

  confirm(entry: string): void {
    this.unconfirmed.delete(entry);
  }

  sendIfLost(): void {
    const { host } = this;
    if (!host.loss) return;
    const begun: StepRequest[] = host.isBegunStored ? [] : [host.begunRequest];
    for (const results of this.unconfirmed.values()) {
      // Without the last request, the report would let the clean-up begin.
      const report = [...begun, ...results, { name: WORKING.entry }];
      this.sent = (this.sent ?? Promise.resolve()).then(() => scopes.run(undefined, () => host.run.store(report))).catch(ignore);
    }
    this.unconfirmed.clear();
  }
}
