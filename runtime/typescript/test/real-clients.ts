/** Calls of real clients as steps. MESH_TEST_POSTGRES may name a database, like postgresql://postgres@127.0.0.1:5432/postgres. */

import { createRequire } from "node:module";
import { WorkflowKit } from "../src/testing/index.js";
import { kind } from "../src/workflow/index.js";
import type { ErrorClass } from "../src/workflow/kinds.js";

type Call = (...args: unknown[]) => Promise<Record<string, unknown>>;
type Routes = Record<"create" | "parse", Call>;
interface Provider extends Record<"APIError" | "RateLimitError" | "APIConnectionError", ErrorClass> {
  new (options: object): Record<"messages" | "responses" | "embeddings", Routes> & { chat: { completions: Routes } };
}

// The clients' own declarations would slow down each build.
const load = createRequire(import.meta.url);
const axios = load("axios") as { get: Call; AxiosError: ErrorClass };
const pg = load("pg") as { Client: new (url?: string) => Record<"connect" | "query" | "end", Call>; DatabaseError: ErrorClass };
export const { OpenAI } = load("openai") as { OpenAI: Provider };
export const { Anthropic } = load("@anthropic-ai/sdk") as { Anthropic: Provider };

export const SECRET = "hush-hush";
const errors = [axios.AxiosError, pg.DatabaseError, ...[OpenAI, Anthropic].flatMap((it) => [it.APIError, it.RateLimitError, it.APIConnectionError])];
const headers = { Authorization: SECRET };
const question = { model: "m", messages: [], max_tokens: 1 };
const patience = (url: string): number => (url.endsWith("silent") ? 100 : 60_000);
const optionsFor = (url: string): object => ({ baseURL: url, apiKey: SECRET, maxRetries: 0, timeout: patience(url) });

export const CALLS = {
  fetch: async (url: string) => (await fetch(url, { headers, signal: AbortSignal.timeout(patience(url)) })).json(),
  axios: async (url: string) => (await axios.get(`?key=${SECRET}`, { baseURL: url, headers, timeout: patience(url), proxy: false }))["data"],
  chat: (url: string) => new OpenAI(optionsFor(url)).chat.completions.create(question),
  parsed: (url: string) => new OpenAI(optionsFor(url)).responses.parse({ ...question, text: { format: { type: "json_schema" } } }),
  embedding: (url: string) => new OpenAI(optionsFor(url)).embeddings.create(question),
  message: (url: string) => new Anthropic(optionsFor(url)).messages.create(question),
  pg: async (sql: string) => {
    const client = new pg.Client(process.env["MESH_TEST_POSTGRES"]);
    await client.connect();
    return (await client.query(sql).finally(() => client.end()))["rows"];
  },
};

/** What handlers read of an answer or an error. */
const PATHS = `name message code status type error requestID cause.name cause.code cause.cause.code isAxiosError config.method config.baseURL constraint detail
  response.status response.data response.headers.retry-after headers.retry-after choices content data output_text output_parsed 0`.split(/\s+/);

export function readingsOf(outcome: unknown): unknown {
  const member = (it: unknown, key: string): unknown => (it instanceof Headers ? it.get(key) : (it as Record<string, unknown> | undefined)?.[key]);
  return {
    ...Object.fromEntries(PATHS.map((it) => [it, it.split(".").reduce(member, outcome) ?? null])),
    classes: errors.map((it) => outcome instanceof it),
    wasSent: outcome instanceof axios.AxiosError && Boolean(member(outcome, "request")),
  };
}

export const CALL = kind<[keyof typeof CALLS, string], unknown>("real-client", { exact: true, retries: 0, errors });
export const latest: { original?: unknown; copy?: unknown } = {};
export const kit = new WorkflowKit();

kit.worker.handle(CALL, async ([name, target], task) => {
  const work = async (): Promise<unknown> => {
    const answer = CALLS[name](target);
    latest.original = await answer.catch((error: unknown) => error);
    return answer;
  };
  return readingsOf((latest.copy = await task.step("call", work, { retries: 0 }).catch((error: unknown) => error)));
});
