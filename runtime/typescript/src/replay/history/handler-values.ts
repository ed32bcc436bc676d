import type { Data } from "../../values/data.js";
import { decode, encode, hasValuesOf04, type Rules } from "../../values/encoding.js";
import { messageOf } from "../../values/errors.js";
import { parse } from "../../values/reading.js";
import { bytes, type Schema } from "../../values/schema.js";
import type { Soon } from "../../values/soon.js";
import type { Kind } from "../../workflow/kinds.js";
import type { Host } from "../host/host.js";
import { RunMode } from "../host/run-mode.js";
import { Defaults } from "./defaults.js";
import type { History } from "./history.js";
import { Warnings } from "./warnings.js";

/** The values that one run writes and reads, by the rules of its kind and of the mesh's feature level. */
export class HandlerValues {
  readonly warnings: Warnings;
  readonly defaults: Defaults;
  readonly rules: Rules;

  constructor(private readonly host: Host, history: History, kind: Kind) {
    this.warnings = new Warnings(host, history, kind);
    const isStrict = kind.strict === true || host.mode.hasExactKind;
    const onlyWarns = host.mode === RunMode.OLDER_TASK;
    this.rules = { isStrict, onlyWarns, projects: host.mode.projectsValues, keepsTypes: host.isAtLevel3, isAs04: host.isAs04, warn: this.warnings.add };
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
      value = await decode(what, data, schema, (tagged) => (data = tagged));
    } catch (error) {
      throw this.host.wrongVersion(messageOf(error));
    }
    return schema !== bytes ? this.defaults.apply(what, of, data, schema, value) : value;
  }
}
