/** Turns the answers of a model into a form for JSON, and back. That form has nothing of the request. */

import type { StepContext } from "../index.js";
import { BrokenStream } from "./errors.js";
import type { AgentOptions } from "./options.js";
import { type Answer, gateway, type Model, type ModelCall, type Part, wrapLanguageModel } from "./sdk.js";

/** So many UTF-16 units always fit into one chunk of a task's stream. */
const CHUNK_LENGTH = 16_000;

type Emit = (text: string | undefined) => Promise<void>;

/** Makes one request, and returns its whole answer. */
export type Ask<T> = (call: ModelCall, emit: Emit) => Promise<T>;
type Step = <T extends Answer | Part[]>(call: ModelCall, ask: Ask<T>, isStream: boolean) => Promise<T>;

/** The model behind each durable one, because `prepareStep` may return the durable model that it has got. */
const originals = new WeakMap<object, Model>();

/** Returns a model that makes each request through `step`. */
export function modelWithSteps(given: unknown, step: Step): Model {
  const model = originals.get(given as object) ?? resolve(given);
  const wrapped: Model = {
    ...model,
    async doGenerate(call) {
      const answer = await step(call, (it, emit) => generate(model, it, emit), false);
      return { ...answer, content: answer.content.map(restore), response: { ...answer.response, timestamp: new Date(answer.response.timestamp) } };
    },
    async doStream(call) {
      const answer = await step(call, (it, emit) => stream(model, it, emit), true);
      const start = (parts: ReadableStreamDefaultController<Part>): void => {
        for (const part of answer) parts.enqueue(restore(part));
        parts.close();
      };
      return { stream: new ReadableStream<Part>({ start }) };
    },
  };
  originals.set(wrapped, model);
  return wrapped;
}

/** Finds the model of an id as the SDK does, and brings an older provider's model to the present specification. */
function resolve(given: unknown): Model {
  const provider = (globalThis as { AI_SDK_DEFAULT_PROVIDER?: { languageModel(id: string): unknown } }).AI_SDK_DEFAULT_PROVIDER ?? gateway;
  const model: unknown = typeof given === "string" ? provider.languageModel(given) : given;
  return wrapLanguageModel({ model: model as never, middleware: {} }) as unknown as Model;
}

/** Returns the function that adds a model's text to the task's stream. */
export function emitterOf(step: StepContext, options: AgentOptions): Emit {
  return async (text = "") => {
    if (options.emit === false) return;
    for (let at = 0; at < text.length; at += CHUNK_LENGTH) await step.emit(text.slice(at, at + CHUNK_LENGTH));
  };
}

export function partsOf(answer: Answer | Part[]): readonly Part[] {
  return Array.isArray(answer) ? answer : answer.content;
}

async function generate(model: Model, call: ModelCall, emit: Emit): Promise<Answer & { response: { timestamp: Date | string } }> {
  const answer = await model.doGenerate(call);
  for (const part of answer.content) if (part.type === "text") await emit(part.text);
  const { id, modelId, timestamp = new Date() } = answer.response ?? {};
  return { ...answer, content: answer.content.map(storable), request: undefined, response: { id, modelId, timestamp } };
}

/** Reads a whole stream, and joins its deltas. Throws unless the provider has said why the answer ends. */
async function stream(model: Model, call: ModelCall, emit: Emit): Promise<Part[]> {
  const parts: Part[] = [];
  for await (const part of (await model.doStream(call)).stream) {
    if (part.type === "error") throw part.error instanceof Error && part.error.constructor === Error ? Object.assign(new BrokenStream(part.error.message), part.error) : part.error;
    if (part.type === "text-delta") await emit(part.delta);
    const last = parts.at(-1);
    if (last && continues(last, part)) parts[parts.length - 1] = { ...last, delta: `${last.delta}${part.delta}` };
    else if (part.type !== "ping") parts.push(storable(part));
  }
  const end = parts.findLastIndex((it) => it.type === "finish");
  const reason = parts[end]?.finishReason;
  if (!reason || (reason.raw === undefined && ["interrupted", "other", "error"].includes(reason.unified))) {
    throw new BrokenStream("the model's stream has ended without a finish reason");
  }
  if (!parts.some((it) => it.timestamp)) parts.splice(end, 0, { type: "response-metadata", timestamp: new Date() });
  return parts;
}

function continues(last: Part, next: Part): boolean {
  const isDelta = next.delta !== undefined && last.type === next.type && last.id === next.id;
  return isDelta && JSON.stringify(last.providerMetadata) === JSON.stringify(next.providerMetadata);
}

/** Turns the bytes of a file into Base64, which the SDK takes, too. */
function storable(part: Part): Part {
  const bytes = part.data?.data;
  if (part.data instanceof Uint8Array) return { ...part, data: Buffer.from(part.data).toString("base64") as never }; // the form of `ai` 6
  return bytes instanceof Uint8Array ? { ...part, data: { ...part.data, data: Buffer.from(bytes).toString("base64") } } : part;
}

function restore(part: Part): Part {
  if (part.timestamp) return { ...part, timestamp: new Date(part.timestamp) };
  return part.type.endsWith("file") && part.data?.url ? { ...part, data: { ...part.data, url: new URL(part.data.url) } } : part;
}
