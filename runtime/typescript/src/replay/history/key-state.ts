import { Buffer } from "node:buffer";
import { bytesOf, type Data, field, MAX_VALUE_BYTES } from "../../values/data.js";
import { messageOf } from "../../values/errors.js";
import { Origins, type Trace } from "../../values/origins.js";
import type { PartMatcher } from "../../values/part-matcher.js";
import type { Schema } from "../../values/schema.js";
import type { Soon } from "../../values/soon.js";
import { keepUnknownFields, UncertainField } from "../../values/unknown-fields.js";
import { KEY_STATE, NEXT_KEY_STATE } from "../host/entries.js";
import { type Host, ignore } from "../host/host.js";
import type { HandlerValues } from "./handler-values.js";
import type { History } from "./history.js";
import { NEEDLESS, unsent } from "./unsent-requests.js";

const WHAT = "the state of the key";

/** A state of the key, as the handler has set it. */
export interface WrittenState {
  readonly data: Soon<Data>;
  readonly trace: Trace | undefined;
  /** Whether this or an earlier call has removed the state, with its unknown fields. */
  readonly isAfterRemoval: boolean;
}

/** The state of the task's key during one run. */
export class KeyState {
  /** The key's state after the run, once `finish` has returned; undefined if it stays as it is. */
  next: Data | undefined;
  private written: WrittenState | undefined;
  private keySchema: Schema<unknown> | undefined;
  private readSchema: Schema<unknown> | undefined;
  private readonly origins = new Origins();
  private keyWrites = 0;
  /** The state that `save` has requested last. */
  private saved: { readonly written: WrittenState | undefined; readonly state: Promise<Data> } | undefined;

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
    const [state, of] = [this.written?.data ?? this.history.value(KEY_STATE.entry), KEY_STATE.of(`${this.keyWrites}`)];
    this.host.run.noteRead?.(KEY_STATE.entry);
    const [isStored, trace] = [this.keyWrites === 0, this.written?.trace];
    return async () => {
      const value = (await state).length > 0 ? await this.values.read(WHAT, of, await state, schema) : undefined;
      if (isStored) this.origins.addStored(value);
      else this.origins.addWritten(value, trace);
      return value;
    };
  }

  set(state: unknown, schema: Schema<unknown> | undefined): WrittenState {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    this.keyWrites++;
    const data = state === undefined ? "" : this.values.write(WHAT, state, schema, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
    if (data instanceof Promise) data.catch(ignore); // the refusal has ended the run
    const isAfterRemoval = state === undefined || this.written?.isAfterRemoval === true;
    return (this.written = { data, trace: this.origins.trace(state), isAfterRemoval });
  }

  /** Requests the state of an exact workflow, if it differs from the one that the mesh has last written. */
  save(): void {
    const { history, saved, written } = this;
    if (!history.hasExactMark || (saved ? saved.written === written : !written && !history.has(NEXT_KEY_STATE.entry))) return;
    const last = saved?.state ?? history.value(history.has(NEXT_KEY_STATE.entry) ? NEXT_KEY_STATE.entry : KEY_STATE.entry);
    const state = written ? this.withUnknownFields(written) : Promise.resolve(history.value(KEY_STATE.entry));
    this.saved = { written, state };
    const request = Promise.all([last, state]).then(([before, now]) => (isSame(before, now) ? NEEDLESS : { name: NEXT_KEY_STATE.entry, ...field("value", now) }));
    history.requests.add(unsent(NEXT_KEY_STATE.entry, request));
  }

  /** Chooses the state that goes with the end of the run. */
  async finish(): Promise<void> {
    if (this.history.hasExactMark) {
      this.save();
      this.next = await this.saved?.state;
    } else if (this.written) {
      const state = await this.withUnknownFields(this.written);
      if (!this.isUnchanged(state)) this.next = state;
    }
  }

  isUnchanged(state: Data): boolean {
    return isSame(state, this.history.value(KEY_STATE.entry));
  }

  async withUnknownFields({ data, trace, isAfterRemoval }: WrittenState): Promise<Data> {
    const next = { data: await data, trace, schema: this.keySchema, readWith: this.readSchema };
    const stored = isAfterRemoval ? "" : this.history.value(KEY_STATE.entry);
    try {
      return await keepUnknownFields(WHAT, stored, next, this.matchParts, { ...this.values.rules, log: this.values.warnings.log, maxBytes: MAX_VALUE_BYTES });
    } catch (error) {
      this.host.withdrawSuccess();
      if (error instanceof UncertainField) throw this.host.wrongVersion(error.message);
      throw this.host.refuse(messageOf(error));
    }
  }

  private requireKey(): void {
    if (!this.history.has(KEY_STATE.entry)) throw this.host.refuse("the handler uses the state of a key, but its task has no key; submit the task with one");
  }
}

function isSame(one: Data, other: Data): boolean {
  return Buffer.compare(bytesOf(one), bytesOf(other)) === 0;
}
