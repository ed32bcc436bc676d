/** The process that crashes.test.ts kills. Its arguments are the name of the kind and its rules. */
import { generateText, streamText, tool } from "ai";
import { durable, inHandler, taskOf } from "../../src/ai-sdk/index.js";
import { Client, kind, Worker } from "../../src/index.js";
import { callSchema, type Chat, converse } from "./long-chat.js";

const approve = inHandler(tool({ inputSchema: callSchema, execute: ({ turn }, call) => taskOf(call).signal(`turn-${turn}`) }));
const chat = kind<Chat, number>(process.argv[2]!, { exact: process.argv[3] === "exact", keepAlive: 1, backoff: { first: 10, longest: 10 } });

process.on("disconnect", () => process.exit(1));
await new Worker(new Client({ log: () => undefined }))
  .handle(chat, async (payload, task) => {
    const sdk = { generateText: durable(task, generateText), streamText: durable(task, streamText) };
    return (await converse(payload, { ...sdk, agent: (it) => durable(task, it) }, approve)).length;
  })
  .run();
