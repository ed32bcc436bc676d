/** The process that parity.test.ts kills. Its argument is the name of the kind. */
import { Client, kind, Worker } from "../../src/index.js";
import { Blocked, play, type Program } from "./situations.js";
import { scaled } from "../timing.js";

const chat = kind<Program, unknown>(process.argv[2]!, { exact: true, errors: [Blocked], backoff: { first: 10, longest: 10 } });

process.on("disconnect", () => process.exit(1));
await new Worker(new Client({ log: () => undefined }), { lease: scaled(2000) }).handle(chat, play).run();
