import { Buffer } from "node:buffer";
import { bytesOf, type Data, MAX_VALUE_BYTES } from "../../values/data.js";
import { decode, encode, hasValuesOf04, parse, type Rules, type Soon } from "../../values/encoding.js";
import { messageOf } from "../../values/errors.js";
import { Origins, type Trace } from "../../values/origins.js";
import { bytes, type Schema } from "../../values/schema.js";
import { keepUnknownFields, UncertainField } from "../../values/unknown-fields.js";
import type { Kind } from "../../workflow/kinds.js";
import type { Cancellation } from "../flow/cancellation.js";
import { type Host, ignore } from "../host/host.js";
import { Defaults } from "./defaults.js";
import type { History } from "./history.js";
import { Warnings } from "./warnings.js";

const KEY_STATE = "the state of the key";

/** A state of the key, as the handler has set it. */
interface Written {
  readonly data: Soon<Data>;
  readonly trace: Trace | undefined;
  /** Whether this or an earlier call has removed the state, with its unknown fields. */
  readonly isAfterRemoval: boolean;
  readonly isAfterCancel: boolean;
}

/** The values that one run writes and reads, by the rules of its kind and of the mesh's feature level. */
export class HandlerValues {
  readonly warnings: Warnings;
  readonly defaults: Defaults;
  readonly rules: Rules;
  /** The key's state after the run, once `finishKeyState` has returned; undefined if it stays as it is. */
  nextKeyState: Data | undefined;
  /** Whether the handler has set that state before it got a cancel. */
  isKeyStateEarly = false;
  private written: Written | undefined;
  /** The latest state from inside `uncancellable`, or from after the cancel. */
  private writtenDespiteCancel: Written | undefined;
  private keySchema: Schema<unknown> | undefined;
  private readSchema: Schema<unknown> | undefined;
  private readonly origins = new Origins();
  private keyWrites = 0;

  constructor(private readonly host: Host, private readonly history: History, kind: Kind) {
    this.warnings = new Warnings(host, history, kind);
    this.rules = { isStrict: kind.strict === true, keepsTypes: host.isAtLevel3, isAs04: host.isAs04, warn: this.warnings.add };
    this.defaults = new Defaults(host, history, this.warnings, !hasValuesOf04(this.rules));
  }

  /** Encodes a value, or fails the task for good. The handler must not take that for the failure of a call. */
  write(what: string, value: unknown, schema: Schema<unknown> | undefined, rules: Partial<Rules> = {}): Soon<Data> {
    try {
      const data = encode(what, value, schema, Object.assign({}, this.rules, rules)); // a spread is slower here
      return data instanceof Promise ? data.catch(this.refuse) : data;
    } catch (error) {
      return this.refuse(error);
    }
  }

  private readonly refuse = (error: unknown): never => {
    throw this.host.refuse(messageOf(error));
  };

  /**
   * Reads a value. Other code may be able to read what this code cannot, so the handler must not take another branch.
   *
   * @param of names the value in the same way in every run
   */
  read<T>(what: string, of: string, data: Data, schema: Schema<T> | undefined): Soon<T> {
    try {
      return schema ? this.readChecked(what, of, data, schema) : (parse(data) as T);
    } catch (error) {
      throw this.host.wrongVersion(messageOf(error));
    }
  }

  private async readChecked<T>(what: string, of: string, data: Data, schema: Schema<T>): Promise<T> {
    let value: T;
    try {
      value = await decode(what, data, schema);
    } catch (error) {
      throw this.host.wrongVersion(messageOf(error));
    }
    return schema !== bytes ? this.defaults.apply(what, of, data, schema, value) : value;
  }

  /** Returns what reads the state of the key as it is now. */
  keyState<T>(schema: Schema<T> | undefined): () => Promise<T | undefined> {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    this.readSchema = schema ?? this.readSchema;
    const [state, of] = [this.written?.data ?? this.history.value("key:"), `key:${this.keyWrites}`];
    this.host.run.noteRead?.("key:");
    const [isStored, trace] = [this.keyWrites === 0, this.written?.trace];
    return async () => {
      const value = (await state).length > 0 ? await this.read(KEY_STATE, of, await state, schema) : undefined;
      if (isStored) this.origins.addStored(value);
      else this.origins.addWritten(value, trace);
      return value;
    };
  }

  setKeyState(state: unknown, schema: Schema<unknown> | undefined, cancels: Cancellation): void {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    this.keyWrites++;
    const data = state === undefined ? "" : this.write(KEY_STATE, state, schema, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
    if (data instanceof Promise) data.catch(ignore); // the refusal has ended the run
    const isAfterRemoval = state === undefined || this.written?.isAfterRemoval === true;
    this.written = { data, trace: this.origins.trace(state), isAfterRemoval, isAfterCancel: cancels.isSeen };
    if (cancels.isSeen || cancels.isShielded) this.writtenDespiteCancel = this.written;
  }

  /** Chooses the state that goes with the end of the run. See "Cancels" in docs/histories.md. */
  async finishKeyState(cancels: Cancellation): Promise<void> {
    const isAfterCancel = cancels.isSeen && this.host.isAtLevel3;
    const written = isAfterCancel ? this.writtenDespiteCancel : this.written;
    if (!written || (isAfterCancel && this.host.isAs04)) return;
    const state = await this.withUnknownFields(written);
    if (Buffer.compare(bytesOf(state), bytesOf(this.history.value("key:"))) === 0) return;
    if (isAfterCancel && !written.isAfterCancel && cancels.hasStartedSince) {
      return this.warnings.add(
        "the state that the handler has set inside uncancellable is not stored, because its clean-up may have undone that work;" +
          " set the state again after the cancel",
      );
    }
    this.nextKeyState = state;
    this.isKeyStateEarly = !written.isAfterCancel;
  }

  private async withUnknownFields({ data, trace, isAfterRemoval }: Written): Promise<Data> {
    const next = { data: await data, trace, schema: this.keySchema, readWith: this.readSchema };
    const stored = isAfterRemoval ? "" : this.history.value("key:");
    try {
      return await keepUnknownFields(KEY_STATE, stored, next, { ...this.rules, log: this.warnings.log, maxBytes: MAX_VALUE_BYTES });
    } catch (error) {
      if (error instanceof UncertainField) throw this.host.wrongVersion(error.message);
      return this.refuse(error);
    }
  }

  private requireKey(): void {
    if (!this.history.has("key:")) throw this.host.refuse("the handler uses the state of a key, but its task has no key; submit the task with one");
  }
}
