/**
 * The parts of the AI SDK that the adapter uses. Only this file imports `ai`.
 *
 * A project of `mesh new` compiles these sources, also without that optional package. So the types are declared here.
 */

// eslint-disable-next-line @typescript-eslint/ban-ts-comment
// @ts-ignore: see above
export { AISDKError, APICallError, asSchema, createDownload, gateway, hasToolCall, jsonSchema, RetryError, stepCountIs, ToolLoopAgent, TypeValidationError, wrapLanguageModel } from "ai";
// eslint-disable-next-line @typescript-eslint/ban-ts-comment
// @ts-ignore: see above
export * as exported from "ai";

/** A part of a model's answer or stream. Its other fields are stored as they are. */
export interface Part {
  readonly type: string;
  readonly id?: string;
  readonly text?: string;
  readonly delta?: string;
  readonly toolCallId?: string;
  readonly toolName?: string;
  readonly input?: string;
  readonly approvalId?: string;
  readonly signature?: string;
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
  readonly tools?: readonly { readonly name: string }[];
  readonly abortSignal?: AbortSignal;
}

/** A language model of the specification v4. */
export interface Model {
  readonly doGenerate: (call: ModelCall) => PromiseLike<Answer>;
  readonly doStream: (call: ModelCall) => PromiseLike<{ stream: ReadableStream<Part> }>;
}

export interface ToolCall {
  readonly context?: unknown;
  readonly toolCallId: string;
  readonly messages?: readonly { readonly content: string | readonly Part[] }[];
  readonly abortSignal?: AbortSignal;
}

export interface Schema {
  readonly jsonSchema: unknown;
  readonly validate?: (value: unknown) => Validated | PromiseLike<Validated>;
}

type Validated = { readonly success: true; readonly value: unknown } | { readonly success: false; readonly error: Error };

export type Callback<A extends unknown[] = unknown[]> = (...args: A) => unknown;

interface AboutCall {
  readonly toolCall: { readonly toolCallId: string; readonly toolName: string };
  readonly messages: ToolCall["messages"];
}

export type Repair = Callback<[AboutCall & { readonly tools: Readonly<Record<string, Tool | undefined>> }]>;
export type Approval = Callback<[AboutCall]> | Readonly<Record<string, unknown>>;
export type OnError = Callback<[{ readonly error: unknown }]>;

export interface Tool {
  readonly inputSchema?: unknown;
  readonly needsApproval?: unknown;
  readonly execute?: (input: unknown, call: ToolCall) => unknown;
  readonly toModelOutput?: (result: { toolCallId: string; input: unknown; output: unknown }) => unknown;
}

export interface File {
  readonly data: Uint8Array;
  readonly mediaType: string | undefined;
}

export type Download = (requests: { url: URL; isUrlSupportedByModel: boolean; abortSignal?: AbortSignal }[]) => PromiseLike<(File | null)[]>;

/** One answer with the outcomes of its tools. The SDK calls this a step. */
export interface Turn {
  readonly content: readonly Part[];
  readonly response: { readonly messages: NonNullable<ToolCall["messages"]> };
}

/** The settings of a call or an agent. */
export interface Settings {
  readonly model?: unknown;
  readonly tools?: Readonly<Record<string, Tool>>;
  readonly toolsContext?: unknown;
  readonly runtimeContext?: unknown;
  readonly maxRetries?: number;
  readonly streamRetries?: number;
  readonly timeout?: unknown;
  readonly include?: { readonly requestBody?: boolean; readonly responseBody?: boolean };
  readonly experimental_include?: Settings["include"];
  readonly experimental_download?: Download;
  readonly experimental_refineToolInput?: Readonly<Record<string, ((input: unknown) => unknown) | undefined>>;
  readonly experimental_transform?: unknown;
  readonly onError?: OnError;
  readonly activeTools?: unknown;
  readonly toolChoice?: unknown;
  readonly toolApproval?: unknown;
  readonly experimental_toolApprovalSecret?: unknown;
  readonly stopWhen?: Callback<[unknown]> | Callback<[unknown]>[];
  readonly repairToolCall?: Repair;
  readonly experimental_repairToolCall?: Repair;
  readonly prepareStep?: (step: unknown) => Settings | undefined | PromiseLike<Settings | undefined>;
  readonly prepareCall?: (call: Settings) => Settings | undefined | PromiseLike<Settings | undefined>;
  readonly onStepEnd?: Callback<[Turn]>;
  readonly onStepFinish?: Callback<[Turn]>;
}
