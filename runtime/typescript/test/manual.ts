/**
 * Checks the types of each TypeScript block of the manual, and runs it, like each JavaScript block. MESH_URL must name a mesh without tasks.
 *
 * A block is a whole program. If a line begins with `console.log(`, its trailing comment is a line of the output, and these
 * lines come in the order of their comments. A comment may begin with "at last: ", and ", then " separates two lines.
 */
import assert from "node:assert/strict";
import { exec, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join, sep } from "node:path";
import { after, test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import pLimit from "p-limit";
import ts from "typescript";
import { atPeer, until } from "./peer.js";
import { PATIENCE_MILLIS } from "./timing.js";

/** The blocks that do not run here, each by its page and a piece of its code. */
const LEFT_OUT = [
  { page: "docs/start/tutorial-typescript.md", piece: "", why: "TutorialsIT runs the project that this page quotes" },
  { page: "docs/agents/ai-sdk.md", piece: "@ai-sdk/openai", why: "ai-sdk/package.test.ts runs it with a scripted model" },
  { page: "docs/workflows/browsers.md", piece: "new EventSource", why: "it runs in a browser" },
];

interface Block {
  readonly page: string;
  readonly line: number;
  readonly code: string;
  /** Up to the next heading. */
  readonly textAfter: string;
  readonly file: string;
}

const RUNTIME = fileURLToPath(new URL("../../../", import.meta.url));

// Inside the package, a program can import it by its name.
mkdirSync(join(RUNTIME, "typescript/dist/manual"), { recursive: true });
const folder = mkdtempSync(join(RUNTIME, "typescript/dist/manual/run-"));
after(() => rmSync(folder, { recursive: true }));

function blocksOf(page: string): Block[] {
  const source = readFileSync(join(RUNTIME, page), "utf8").replaceAll("\r", "");
  const text = page.endsWith(".ts") ? source.replace(/^ \* ?/gm, "") : source;
  return [...text.matchAll(/^ *```(ts|typescript|js|javascript)\n(.*?)^ *```/gms)].map((it) => {
    const line = text.slice(0, it.index).split("\n").length;
    const file = join(folder, `${page.replace(/\W/g, "-")}-${line}.${it[1]!.startsWith("t") ? "mts" : "mjs"}`);
    return { page, line, code: it[2]!, textAfter: text.slice(it.index + it[0].length).split("\n#")[0]!, file };
  });
}

const pages = readdirSync(join(RUNTIME, "docs"), { recursive: true, encoding: "utf8" }).filter((it) => it.endsWith(".md"));
const allBlocks = ["typescript/src/index.ts", "typescript/README.md", ...pages.map((it) => `docs/${it.replaceAll(sep, "/")}`).sort()].flatMap(blocksOf);
const matches = (block: Block, { page, piece }: { page: string; piece: string }): boolean => block.page === page && block.code.includes(piece);
const blocks = allBlocks.filter((block) => !LEFT_OUT.some((it) => matches(block, it)));
for (const it of blocks) writeFileSync(it.file, it.code);

/** Returns the path of a block as JavaScript. */
function compiled({ file, code }: Block): string {
  const script = file.replace(/\.mts$/, ".mjs");
  if (script !== file) writeFileSync(script, ts.transpile(code, { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2022 }));
  return script;
}

async function checkOutput(block: Block): Promise<void> {
  const { stdout } = await promisify(execFile)(process.execPath, [compiled(block)], { timeout: PATIENCE_MILLIS, killSignal: "SIGKILL" });
  const promised = [...block.code.matchAll(/^ *console\.log\(.*\); +\/\/ (?:at last: )?(.*)$/gm)].flatMap((it) => it[1]!.split(", then "));
  const rest = stdout.split("\n");
  for (const line of promised) {
    assert(rest.includes(line), `a comment promises the line '${line}', but the output is:\n${stdout}`);
    rest.splice(0, rest.indexOf(line) + 1);
  }
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** Serves the block, repeats each curl command below it until that prints its comment, and stops the server with SIGTERM. */
async function checkWebApplication(t: TestContext, block: Block): Promise<void> {
  const commands = [...block.textAfter.matchAll(/^ {4}(curl .*?) +# (.*)$/gm)];
  assert(commands.length > 0, "the page shows no curl command for the application");
  const env = { ...process.env, PORT: String(await freePort()), no_proxy: "*" };
  const server = spawn(process.execPath, [compiled(block)], { env, stdio: ["ignore", "ignore", "inherit"] });
  t.after(() => server.kill("SIGKILL"));
  for (const [, command, expected] of commands) {
    let answer = "";
    await until(async () => {
      assert.equal(server.exitCode, null, "the server has ended");
      answer = await promisify(exec)(command!.replace("localhost:8000", `127.0.0.1:${env.PORT}`), { env, timeout: PATIENCE_MILLIS }).then((it) => it.stdout, String);
      return answer === expected;
    }).catch((cause: unknown) => assert.fail(new Error(`${command} prints '${answer}', and not '${expected}'`, { cause })));
  }
  server.kill("SIGTERM");
  assert.deepEqual(await once(server, "exit", { signal: AbortSignal.timeout(PATIENCE_MILLIS) }), [0, null]);
}

test("each block that is left out exists", () => {
  assert.deepEqual(LEFT_OUT.filter((it) => !allBlocks.some((block) => matches(block, it))), []);
});

test("the TypeScript blocks have no errors of types", () => {
  const options = { strict: true, noEmit: true, skipLibCheck: true, module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ESNext, types: ["node"] };
  const host = { ...ts.createCompilerHost(options), getCurrentDirectory: () => folder };
  const program = ts.createProgram(blocks.map((it) => it.file).filter((it) => it.endsWith(".mts")), options, host);
  assert.equal(ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), host), "");
});

test("each block prints what its comments say", { ...atPeer, timeout: 4 * PATIENCE_MILLIS }, async (t) => {
  const [inKit, inMesh] = [pLimit(2), pLimit(1)]; // the blocks at the peer may share kinds
  await Promise.all(blocks.map((it) => t.test(`${it.page}:${it.line}`, (own) => {
    const limit = it.code.includes("WorkflowKit") ? inKit : inMesh;
    return limit(() => (it.code.includes("express()") ? checkWebApplication(own, it) : checkOutput(it)));
  })));
});
