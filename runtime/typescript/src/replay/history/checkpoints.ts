import { sizeOf, textOf } from "../../values/data.js";
import { decode } from "../../values/encoding.js";
import { messageOf } from "../../values/errors.js";
import { bytes, type Schema } from "../../values/schema.js";
import { hasTags } from "../../values/tags.js";
import { refusal } from "../../workflow/defects.js";
import { Cancelled, WrongVersion } from "../../workflow/errors.js";
import { checkSchemas } from "../../workflow/kinds.js";
import type { Checkpoint } from "../../workflow/task.js";
import { CHECKPOINTS, FAILED } from "../host/entries.js";
import { readCheckpoints, writeCheckpoints } from "../host/entry-values.js";
import { type Host, LEFT } from "../host/host.js";
import type { HandlerValues } from "./handler-values.js";
import type { History } from "./history.js";
import { storing } from "./unsent-requests.js";

const MAX_NOTE_BYTES = 32 * 1024;

/** The checkpoints of a run's open steps. */
export class Checkpoints {
  private byStep: Map<string, string> | undefined;

  constructor(private readonly host: Host, private readonly history: History, private readonly values: HandlerValues) {}

  /**
   * @param isSpared whether the step goes on in a lost run; it has no next try that would need its checkpoint
   * @param checkWorks throws if the try is over, so that it cannot overwrite the checkpoint of the next one
   */
  of(step: string, isSpared: boolean, checkWorks: () => void): Checkpoint {
    return {
      load: (schema) => this.load(step, jsonSchema(schema)),
      save: (value, schema) =>
        this.save(step, value, jsonSchema(schema), checkWorks).catch((error: unknown) => {
          if (error === LEFT && isSpared && this.host.loss) return;
          throw error === LEFT ? new Cancelled(`the run has ended before step '${step}' could save its checkpoint`) : error;
        }),
    };
  }

  private async load<T>(step: string, schema: Schema<T> | undefined): Promise<T | undefined> {
    const json = this.stored().get(step);
    if (!json) return undefined;
    return decode(`the checkpoint of step '${step}'`, json, schema).catch((error: unknown) => {
      throw new WrongVersion(messageOf(error));
    });
  }

  private async save(step: string, value: unknown, schema: Schema<unknown> | undefined, checkWorks: () => void): Promise<void> {
    const { history, host } = this;
    checkWorks();
    const json = textOf(await this.values.write(`the checkpoint of step '${step}'`, value, schema, { keepsUndeclared: true }));
    checkWorks();
    const open = new Map([...this.stored()].filter(([name]) => !history.has(name) && !history.has(FAILED.of(name)))).set(step, json);
    const note = writeCheckpoints(open);
    if (sizeOf(note) > MAX_NOTE_BYTES) {
      throw refusal(`with that of step '${step}', the checkpoints have ${sizeOf(note)} bytes, more than ${MAX_NOTE_BYTES}; save only a position`);
    }
    this.byStep = open;
    if (!host.takesNotes) return this.values.warnings.add(`peers of 0.3 store no checkpoints, so step '${step}' may begin afresh`);
    if (hasTags(json)) history.markAdditions();
    await history.requests.sendAhead(storing(CHECKPOINTS.entry, note));
    host.checkTakesWork();
  }

  private stored(): Map<string, string> {
    try {
      return (this.byStep ??= readCheckpoints(this.history.text(CHECKPOINTS.entry)));
    } catch (error) {
      throw new WrongVersion(`another library has written the checkpoints: ${messageOf(error)}`);
    }
  }
}

/** Checks a schema. A checkpoint is always JSON, in which bytes travel without one. */
function jsonSchema<T>(schema: Schema<T> | undefined): Schema<T> | undefined {
  checkSchemas("a checkpoint", schema);
  return schema === bytes ? undefined : schema;
}
