/** A conversation of many rounds, which runs with and without the mesh. */
import { generateText, isStepCount, type ModelMessage, streamText, tool, ToolLoopAgent, type Tool } from "ai";
import { z } from "zod";
import { asStep } from "../../src/ai-sdk/index.js";
import { openaiAt } from "./provider.js";

export const INSTRUCTIONS = "These instructions are part of each request.";
export const callSchema = z.object({ turn: z.number(), place: z.number(), fails: z.boolean() });
export type Call = z.infer<typeof callSchema>;

export interface Chat {
  readonly providerUrl: string;
  readonly toolUrl: string;
  readonly rounds: readonly { isAgent: boolean; isStream: boolean }[];
}

type Sdk = Pick<typeof import("ai"), "generateText" | "streamText"> & { agent: <T extends { settings: object }>(agent: T) => T };

export const PLAIN: Sdk = { generateText, streamText, agent: (it) => it };

/** Returns the whole conversation. */
export async function converse({ providerUrl, toolUrl, rounds }: Chat, sdk: Sdk, approve: Tool): Promise<ModelMessage[]> {
  const work = asStep(tool({
    inputSchema: callSchema,
    async execute(call) {
      await (await fetch(toolUrl, { method: "POST", body: JSON.stringify(call) })).text();
      if (call.fails) throw new RangeError(`tool ${call.turn}.${call.place} has failed`);
      return { at: new Date(call.turn), place: call.place };
    },
  }), {});
  const settings = { model: openaiAt(providerUrl).chat("scripted"), instructions: INSTRUCTIONS, tools: { work, approve }, stopWhen: isStepCount(1000) };
  const agent = sdk.agent(new ToolLoopAgent(settings));
  let messages: ModelMessage[] = [];
  for (const { isAgent, isStream } of rounds) {
    messages = [...messages, { role: "user", content: "go on" }];
    const byAgent = () => (isStream ? agent.stream({ messages }) : agent.generate({ messages }));
    const byFunction = () => (isStream ? sdk.streamText({ ...settings, messages }) : sdk.generateText({ ...settings, messages }));
    messages = [...messages, ...(await (await (isAgent ? byAgent() : byFunction())).responseMessages)];
  }
  return messages;
}
