/**
 * The parts of the AI SDK that the adapter uses. Only this file imports `ai`.
 *
 * A project of `mesh new` compiles these sources, also without that optional package. So the types are declared here.
 */

// eslint-disable-next-line @typescript-eslint/ban-ts-comment
// @ts-ignore: see above
export { APICallError, createDownload, gateway, ToolLoopAgent, wrapLanguageModel } from "ai";

/** A part of a model's answer or stream. Its other fields are stored as they are. */
export interface Part {
  readonly type: string;
  readonly id?: string;
  readonly text?: string;
  readonly delta?: string;
  readonly error?: unknown;
  readonly timestamp?: Date | string;
  readonly data?: { readonly data?: Uint8Array | string; readonly url?: URL | string };
  readonly finishReason?: { readonly unified: string; readonly raw?: string };
  readonly providerMetadata?: unknown;
}

export interface Answer {
  readonly content: readonly Part[];
  readonly request?: unknown;
  readonly response?: { readonly id?: string; readonly modelId?: string; readonly timestamp?: Date | string };
}

export interface ModelCall {
  readonly abortSignal?: AbortSignal;
}

/** A language model of the specification v4. */
export interface Model {
  readonly doGenerate: (call: ModelCall) => PromiseLike<Answer>;
  readonly doStream: (call: ModelCall) => PromiseLike<{ stream: ReadableStream<Part> }>;
}

export interface ToolCall {
  readonly toolCallId: string;
  readonly abortSignal?: AbortSignal;
}

export interface Tool {
  readonly execute?: (input: unknown, call: ToolCall) => unknown;
  readonly toModelOutput?: (result: { output: unknown }) => unknown;
}

export interface File {
  readonly data: Uint8Array;
  readonly mediaType: string | undefined;
}

export type Download = (requests: { url: URL; isUrlSupportedByModel: boolean; abortSignal?: AbortSignal }[]) => PromiseLike<(File | null)[]>;

/** The settings of a call or an agent. */
export interface Settings {
  readonly model?: unknown;
  readonly tools?: Readonly<Record<string, Tool>>;
  readonly maxRetries?: number;
  readonly streamRetries?: number;
  readonly timeout?: unknown;
  readonly include?: { readonly requestBody?: boolean; readonly responseBody?: boolean };
  readonly experimental_include?: Settings["include"];
  readonly experimental_download?: Download;
  readonly prepareStep?: (step: unknown) => Settings | undefined | PromiseLike<Settings | undefined>;
  readonly prepareCall?: (call: Settings) => Settings | undefined | PromiseLike<Settings | undefined>;
  readonly _internal?: object;
}
