import { Buffer } from "node:buffer";
import { bytesOf, type Data, field, MAX_VALUE_BYTES } from "../../values/data.js";
import { messageOf } from "../../values/errors.js";
import { Origins, type Trace } from "../../values/origins.js";
import type { PartMatcher } from "../../values/part-matcher.js";
import type { Schema } from "../../values/schema.js";
import type { Soon } from "../../values/soon.js";
import { keepUnknownFields, UncertainField } from "../../values/unknown-fields.js";
import { type Host, ignore } from "../host/host.js";
import type { HandlerValues } from "./handler-values.js";
import type { History } from "./history.js";
import { NEEDLESS, unsent } from "./unsent-requests.js";

const KEY_STATE = "the state of the key";

/** A state of the key, as the handler has set it. */
interface Written {
  readonly data: Soon<Data>;
  readonly trace: Trace | undefined;
  /** Whether this or an earlier call has removed the state, with its unknown fields. */
  readonly isAfterRemoval: boolean;
  readonly isAfterCancel: boolean;
}

/** Where the handler stands towards a cancel. */
interface CancelStatus {
  readonly isSeen: boolean;
  readonly isShielded: boolean;
  readonly hasStartedSince: boolean;
}

/** The state of the task's key during one run. */
export class KeyState {
  /** The key's state after the run, once `finish` has returned; undefined if it stays as it is. */
  next: Data | undefined;
  /** Whether the handler has set that state before it got a cancel. */
  isEarly = false;
  private written: Written | undefined;
  /** The latest state from inside `uncancellable`, or from after the cancel. */
  private writtenDespiteCancel: Written | undefined;
  private keySchema: Schema<unknown> | undefined;
  private readSchema: Schema<unknown> | undefined;
  private readonly origins = new Origins();
  private keyWrites = 0;
  /** The state that `save` has requested last. */
  private saved: { readonly written: Written | undefined; readonly state: Promise<Data> } | undefined;

  constructor(
    private readonly host: Host,
    private readonly history: History,
    private readonly values: HandlerValues,
    private readonly matchParts: PartMatcher,
  ) {}

  /** Returns what reads the state of the key as it is now. */
  reader<T>(schema: Schema<T> | undefined): () => Promise<T | undefined> {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    this.readSchema = schema ?? this.readSchema;
    const [state, of] = [this.written?.data ?? this.history.value("key:"), `key:${this.keyWrites}`];
    this.host.run.noteRead?.("key:");
    const [isStored, trace] = [this.keyWrites === 0, this.written?.trace];
    return async () => {
      const value = (await state).length > 0 ? await this.values.read(KEY_STATE, of, await state, schema) : undefined;
      if (isStored) this.origins.addStored(value);
      else this.origins.addWritten(value, trace);
      return value;
    };
  }

  set(state: unknown, schema: Schema<unknown> | undefined, cancels: CancelStatus): void {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    this.keyWrites++;
    const data = state === undefined ? "" : this.values.write(KEY_STATE, state, schema, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
    if (data instanceof Promise) data.catch(ignore); // the refusal has ended the run
    const isAfterRemoval = state === undefined || this.written?.isAfterRemoval === true;
    this.written = { data, trace: this.origins.trace(state), isAfterRemoval, isAfterCancel: cancels.isSeen };
    if (cancels.isSeen || cancels.isShielded) this.writtenDespiteCancel = this.written;
  }

  /** Requests the state of an exact workflow, if it differs from the one that the mesh has last written. */
  save(): void {
    const { history, saved, written } = this;
    if (!history.isExact || (saved ? saved.written === written : !written && !history.has("note:key"))) return;
    const last = saved?.state ?? history.value(history.has("note:key") ? "note:key" : "key:");
    const state = written ? this.withUnknownFields(written) : Promise.resolve(history.value("key:"));
    this.saved = { written, state };
    const request = Promise.all([last, state]).then(([before, now]) => (isSame(before, now) ? NEEDLESS : { name: "note:key", ...field("value", now) }));
    history.requests.add(unsent("note:key", request));
  }

  /** Chooses the state that goes with the end of the run. See "Clean-ups" in docs/internals/histories.md. */
  async finish(cancels: CancelStatus): Promise<void> {
    if (this.history.isExact) {
      this.save();
      this.next = await this.saved?.state;
      return;
    }
    const isAfterCancel = cancels.isSeen && this.host.isAtLevel3;
    const written = isAfterCancel ? this.writtenDespiteCancel : this.written;
    if (!written || (isAfterCancel && this.host.isAs04)) return;
    const state = await this.withUnknownFields(written);
    if (isSame(state, this.history.value("key:"))) return;
    if (isAfterCancel && !written.isAfterCancel && cancels.hasStartedSince) {
      return this.values.warnings.add(
        "the state that the handler has set inside uncancellable is not stored, because its clean-up may have undone that work;" +
          " set the state again after the cancel, or make the kind exact",
      );
    }
    this.next = state;
    this.isEarly = !written.isAfterCancel;
  }

  async warnOfFailure(): Promise<void> {
    const state = await this.writtenDespiteCancel?.data;
    if (state === undefined || isSame(state, this.history.value("key:"))) return;
    this.values.warnings.add(
      "the state that the handler has set inside uncancellable is not stored, because the task has failed;" +
        " compare the state of its key with its effects, and make the kind exact",
    );
  }

  private async withUnknownFields({ data, trace, isAfterRemoval }: Written): Promise<Data> {
    const next = { data: await data, trace, schema: this.keySchema, readWith: this.readSchema };
    const stored = isAfterRemoval ? "" : this.history.value("key:");
    try {
      return await keepUnknownFields(KEY_STATE, stored, next, this.matchParts, { ...this.values.rules, log: this.values.warnings.log, maxBytes: MAX_VALUE_BYTES });
    } catch (error) {
      this.host.withdrawSuccess();
      if (error instanceof UncertainField) throw this.host.wrongVersion(error.message);
      throw this.host.refuse(messageOf(error));
    }
  }

  private requireKey(): void {
    if (!this.history.has("key:")) throw this.host.refuse("the handler uses the state of a key, but its task has no key; submit the task with one");
  }
}

function isSame(one: Data, other: Data): boolean {
  return Buffer.compare(bytesOf(one), bytesOf(other)) === 0;
}
