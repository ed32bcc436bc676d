/**
 * Gives each call of a tool the same input and the same step in each run.
 *
 * The step of the model parses the inputs of its answer, and stores the outcomes. The SDK's schemas only repeat those.
 * An input that is in no answer, as after a repair or an approval, is parsed in a step of its own.
 */

import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { TaskContext } from "../../index.js";
import { Copy, fill, type Path } from "../copies.js";
import { textOf } from "../errors.js";
import { asSchema, jsonSchema, type ModelCall, type Part, type Schema, type Tool, type ToolCall, TypeValidationError } from "../sdk.js";

type Parse = (input: unknown) => unknown;

/** The stored outcome of parsing an input. It is empty if the value is the input itself. */
export interface Parsed {
  readonly error?: string;
  readonly changed?: { readonly data: unknown; readonly gaps: readonly Path[] };
}

const SAME: Parsed = {};
const HASH_LENGTH = 12;
/** Leaves room for the ending of a name, which has at most 100 characters in all. */
const MAX_NAME_LENGTH = 72;

/** The calls of tools in one call of the SDK. */
export class Calls {
  /** The number of the latest answer. */
  turn = 0;
  private ids: (string | undefined)[] = [];
  /** The outcomes of the latest answer that the SDK has not asked for yet. */
  private waiting: { toolName?: string; json?: string; parsed: Parsed }[] = [];
  /** The inputs whose gaps the present code could not fill. */
  private readonly incomplete = new Set<unknown>();

  constructor(private readonly task: TaskContext, private readonly agent: string, private readonly tools: Readonly<Record<string, Tool>>) {}

  /** Parses the inputs of an answer. Runs inside the step of the model. */
  parseAll(parts: readonly Part[], { tools = [] }: ModelCall): Promise<Parsed[]> {
    return Promise.all(callsIn(parts).map(async ({ toolName = "", input }) => {
      if (!tools.some((it) => it.name === toolName)) return { error: `the tool '${toolName}' was not available` };
      const json = jsonOf(input);
      if (json === undefined) return SAME; // the SDK refuses it without a schema
      const parsed = await outcomeOf(this.parserOf(toolName), JSON.parse(json));
      const { data, gaps } = parsed.changed ?? {};
      return gaps?.length === 0 && isDeepStrictEqual(data, JSON.parse(json)) && JSON.stringify(data) === json ? SAME : parsed;
    }));
  }

  /** Takes the stored answer of a turn, before the SDK gets it. */
  begin(turn: number, parts: readonly Part[], outcomes: readonly Parsed[]): void {
    const calls = callsIn(parts);
    this.turn = turn;
    this.ids = calls.map((it) => it.toolCallId);
    this.waiting = calls.map(({ toolName, input }, at) => ({ toolName, json: jsonOf(input), parsed: outcomes[at] ?? SAME }));
  }

  /** Returns the name of a call's step. It ends with the turn and the place in the answer, or with a hash of the approval. */
  stepOf(purpose: string, toolName: string, { toolCallId, messages = [] }: ToolCall): string {
    const name = this.nameOf(purpose, toolName);
    if (this.ids.includes(toolCallId)) return `${name}.${this.turn}-${this.ids.indexOf(toolCallId) + 1}`;
    const parts = messages.flatMap((it) => (typeof it.content === "string" ? [] : it.content));
    const approvalId = parts.findLast((it) => it.type === "tool-approval-request" && it.toolCallId === toolCallId)?.approvalId;
    return approvalId === undefined ? name : `${name}.approved-${hashOf(approvalId)}`;
  }

  /** Returns the schema that the SDK gets for a tool. */
  schemaOf(toolName: string): unknown {
    const parse = this.parserOf(toolName);
    const validate = async (input: unknown) => {
      const json = JSON.stringify(input);
      const at = this.waiting.findIndex((it) => it.toolName === toolName && it.json === json);
      const parsed = (at < 0 ? undefined : this.waiting.splice(at, 1)[0]?.parsed) ?? (await this.parseInStep("input", toolName, parse, input));
      if (parsed.error === undefined) return { success: true, value: await this.valueOf(parsed, parse, input) } as const;
      const message = parsed.error.replace(/^AI_TypeValidationError: /, "");
      return { success: false, error: Object.assign(new TypeValidationError({ value: input, cause: new Error(message) }), { message }) } as const;
    };
    return jsonSchema(() => this.originalSchemaOf(toolName).jsonSchema as never, { validate });
  }

  /** Returns a function of `refineToolInput` whose outcome is stored. */
  refinerOf(toolName: string, refine: Parse): Parse {
    return async (input) => {
      const parsed = await this.parseInStep("refine", toolName, refine, input);
      const { error } = parsed;
      if (error !== undefined) throw Object.assign(new Error(error), { toString: () => error });
      return this.valueOf(parsed, refine, input);
    };
  }

  isComplete(input: unknown): boolean {
    return !this.incomplete.has(input);
  }

  private async parseInStep(purpose: string, toolName: string, parse: Parse, input: unknown): Promise<Parsed> {
    const json = JSON.stringify(new Copy(input).data, (_, it: unknown) => (typeof it === "bigint" ? String(it) : it));
    return this.task.step(`${this.nameOf(purpose, toolName)}.${this.turn}-${hashOf(json ?? "")}`, () => outcomeOf(parse, input));
  }

  /** Returns a stored value. Only parsing again can create its functions and the objects of its classes. */
  private async valueOf({ changed }: Parsed, parse: Parse, input: unknown): Promise<unknown> {
    if (!changed) return input;
    let value = changed.data;
    let isComplete = this.isComplete(input);
    try {
      const fresh: unknown = changed.gaps.length > 0 ? await parse(input) : undefined;
      for (const gap of changed.gaps) value = fill(value, gap, fresh);
    } catch {
      isComplete = false;
    }
    if (!isComplete) this.incomplete.add(value);
    return value;
  }

  private parserOf(toolName: string): Parse {
    return async (value) => {
      try {
        const result = (await this.originalSchemaOf(toolName).validate?.(value)) ?? { success: true, value };
        if (!result.success) throw result.error;
        return result.value;
      } catch (cause) {
        throw TypeValidationError.wrap({ value, cause });
      }
    };
  }

  private originalSchemaOf(toolName: string): Schema {
    return asSchema(this.tools[toolName]?.inputSchema as never);
  }

  private nameOf(purpose: string, toolName: string): string {
    const name = `${this.agent}.${purpose}.${toolName.replace(/[^\w.-]/g, "_")}`;
    return name.length <= MAX_NAME_LENGTH ? name : name.slice(0, MAX_NAME_LENGTH - HASH_LENGTH) + hashOf(name);
  }
}

async function outcomeOf(parse: Parse, input: unknown): Promise<Parsed> {
  try {
    const { data, gaps } = new Copy(await parse(input));
    return { changed: { data, gaps } };
  } catch (error) {
    return { error: textOf(error) };
  }
}

function callsIn(parts: readonly Part[]): Part[] {
  return parts.filter((it) => it.type === "tool-call");
}

/** Returns an input in the form of `JSON.stringify`, or nothing if it is no JSON. The SDK reads a blank one as an empty object. */
function jsonOf(input = ""): string | undefined {
  try {
    return JSON.stringify(JSON.parse(input.trim() || "{}"));
  } catch {
    return undefined;
  }
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, HASH_LENGTH);
}
