/** A scripted server on loopback that speaks OpenAI's chat API. It shares no code with the adapter. */
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { createOpenAI } from "@ai-sdk/openai";
import type { LanguageModel } from "ai";

export const KEY = "secret-of-the-provider";

export interface Request {
  readonly model: string;
  readonly stream?: boolean;
  readonly messages: readonly { role: string; content: string }[];
}

export interface Reply {
  readonly text?: string;
  readonly calls?: readonly (readonly [tool: string, input: object])[];
  /** Breaks a stream after its text. */
  readonly cut?: "socket" | "end" | "error";
  readonly status?: number;
  readonly headers?: Record<string, string>;
  /** Is sent as it is. */
  readonly body?: object;
}

export type Script = (request: Request, response: http.ServerResponse) => Reply | undefined | Promise<Reply | undefined>;

export const turnOf = (request: Request): number => request.messages.filter((it) => it.role === "assistant").length;
export const resultsIn = (request: Request): string[] => request.messages.filter((it) => it.role === "tool").map((it) => it.content);
export const openaiAt = (baseURL: string): ReturnType<typeof createOpenAI> => createOpenAI({ baseURL, apiKey: KEY });

/** Starts the server. A script that returns nothing leaves its request open. */
export async function provider(t: TestContext, script: Script): Promise<{ url: string; model: LanguageModel; requests: Request[] }> {
  const requests: Request[] = [];
  async function answer(incoming: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const request = (await json(incoming)) as Request;
    requests.push(request);
    const reply = await script(request, response);
    if (reply) send(reply, request.stream === true, response);
  }
  const server = http.createServer((request, response) => void answer(request, response).catch(() => response.destroy()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`;
  return { url, model: openaiAt(url).chat("scripted"), requests };
}

function send({ text = "", calls = [], cut, status = 200, headers, body }: Reply, isStream: boolean, response: http.ServerResponse): void {
  response.writeHead(status, { "content-type": isStream && status === 200 ? "text/event-stream" : "application/json", ...headers });
  if (body) return void response.end(JSON.stringify(body));
  if (status !== 200) return void response.end(JSON.stringify({ error: { message: text, code: "scripted" } }));
  // The ids of the calls repeat in each turn, as with some providers.
  const tool_calls = calls.map(([name, input], index) => ({ index, id: `call_${index}`, type: "function", function: { name, arguments: JSON.stringify(input) } }));
  const finish_reason = calls.length > 0 ? "tool_calls" : "stop";
  const wrap = (choice: object): string => JSON.stringify({ created: 1_700_000_000, choices: [{ index: 0, ...choice }], usage: { prompt_tokens: 3, completion_tokens: 5 } });
  if (!isStream) return void response.end(wrap({ message: { role: "assistant", content: text, tool_calls }, finish_reason }));
  const event = (choice: object): string => `data: ${wrap(choice)}\n\n`;
  const words = text.split(/(?<= )/).map((content) => event({ delta: { content } })).join("");
  if (cut === "socket") response.write(words, () => response.destroy());
  else if (cut === "end") response.end(words);
  else if (cut === "error") response.end(`${words}data: {"error":{"message":"overloaded","type":"server_error"}}\n\n`);
  else response.end(`${words}${event({ delta: { tool_calls } })}${event({ delta: {}, finish_reason })}data: [DONE]\n\n`);
}
