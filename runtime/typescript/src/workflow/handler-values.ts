import { type Data, MAX_VALUE_BYTES } from "../values/data.js";
import { decode, encode, type Rules, type Soon } from "../values/encoding.js";
import { messageOf } from "../values/errors.js";
import { Origins, type Trace } from "../values/origins.js";
import { bytes, type Schema } from "../values/schema.js";
import { keepUnknownFields, UncertainField } from "../values/unknown-fields.js";
import { Defaults } from "./defaults.js";
import type { History } from "./history.js";
import { type Host, ignore } from "./host.js";
import type { Kind } from "./kinds.js";
import { Warnings } from "./warnings.js";

const KEY_STATE = "the state of the key";

/** The values that one run writes and reads, by the rules of its kind and of the mesh's feature level. */
export class HandlerValues {
  readonly warnings: Warnings;
  readonly defaults: Defaults;
  readonly rules: Rules;
  /** The key's state after the run, once `finishKeyState` has returned. */
  nextKeyState: Data | undefined;
  private writtenKeyState: Soon<Data> | undefined;
  private keySchema: Schema<unknown> | undefined;
  private readonly origins = new Origins();
  private writtenTrace: Trace | undefined;
  private keyWrites = 0;
  private wasKeyStateRemoved = false;

  constructor(private readonly host: Host, private readonly history: History, kind: Kind) {
    this.warnings = new Warnings(host, history, kind);
    this.defaults = new Defaults(host, history, this.warnings);
    this.rules = { isStrict: kind.strict === true, keepsTypes: host.isAtLevel3, warn: this.warnings.add };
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
  async read<T>(what: string, of: string, data: Data, schema: Schema<T> | undefined): Promise<T> {
    let value: T;
    try {
      value = await decode(what, data, schema);
    } catch (error) {
      throw this.host.wrongVersion(messageOf(error));
    }
    return schema && schema !== bytes ? this.defaults.apply(what, of, data, schema, value) : value;
  }

  /** Returns what reads the state of the key as it is now. */
  keyState<T>(schema: Schema<T> | undefined): () => Promise<T | undefined> {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    const [state, of] = [this.writtenKeyState ?? this.history.value("key:"), `key:${this.keyWrites}`];
    const [isStored, trace] = [this.keyWrites === 0, this.writtenTrace];
    return async () => {
      const value = (await state).length > 0 ? await this.read(KEY_STATE, of, await state, schema) : undefined;
      if (isStored) this.origins.addStored(value);
      else this.origins.addWritten(value, trace);
      return value;
    };
  }

  setKeyState(state: unknown, schema: Schema<unknown> | undefined): void {
    this.requireKey();
    this.keySchema = schema ?? this.keySchema;
    this.keyWrites++;
    this.wasKeyStateRemoved ||= state === undefined;
    this.writtenKeyState = state === undefined ? "" : this.write(KEY_STATE, state, schema, { admitsMisfit: true, maxBytes: MAX_VALUE_BYTES });
    if (this.writtenKeyState instanceof Promise) this.writtenKeyState.catch(ignore); // the refusal has ended the run
    this.writtenTrace = this.origins.trace(state);
  }

  async finishKeyState(): Promise<void> {
    if (this.writtenKeyState === undefined) return;
    const next = { data: await this.writtenKeyState, trace: this.writtenTrace, schema: this.keySchema };
    const stored = this.wasKeyStateRemoved ? "" : this.history.value("key:");
    try {
      this.nextKeyState = await keepUnknownFields(KEY_STATE, stored, next, { ...this.rules, maxBytes: MAX_VALUE_BYTES });
    } catch (error) {
      if (error instanceof UncertainField) throw this.host.wrongVersion(error.message);
      this.refuse(error);
    }
  }

  private requireKey(): void {
    if (!this.history.has("key:")) throw this.host.refuse("the handler uses the state of a key, but its task has no key; submit the task with one");
  }
}
