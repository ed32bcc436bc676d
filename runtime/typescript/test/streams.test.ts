import assert from "node:assert/strict";
import { test } from "node:test";
import { type ContextHandler, kind, type ResumableStep, type StreamEvent, withdraws } from "../src/index.js";
import { WorkflowKit } from "../src/testing/index.js";

const chat = kind("chat", { retries: 0 });

async function textOf(handler: ContextHandler): Promise<string> {
  const kit = new WorkflowKit();
  kit.worker.handle(chat, handler);
  let shown: StreamEvent[] = [];
  for await (const event of (await kit.client.start(chat, null)).stream()) shown = [...shown.filter((it) => !withdraws(event, it)), event];
  return shown.map((it) => (it.type === "chunk" ? it.text : "")).join("");
}

/** Returns work that fails once between a byte and its checkpoint. */
function byteByByte(text: string, failsAt: number): (step: ResumableStep) => Promise<void> {
  let failures = 1;
  const data = Buffer.from(text);
  return async ({ checkpoint, emit }) => {
    for (let position = (await checkpoint.load<number>()) ?? 0; position < data.length; position++) {
      await emit(data.subarray(position, position + 1));
      if (position === failsAt && failures-- > 0) throw new Error("down");
      await checkpoint.save(position + 1);
    }
  };
}

test("a resumed step shows each character once", async (t) => {
  t.mock.method(console, "warn", () => {});
  const text = "a\u20ac\u{1f600}b";
  for (let position = 0; position < Buffer.byteLength(text); position++) {
    const work = byteByByte(text, position);
    assert.equal(await textOf((_, task) => task.step("a", work, { retries: 1 })), text);
  }
});

test("a caught failure leaves only the text of its fallback", async () => {
  const handler: ContextHandler = async (_, task) => {
    try {
      await task.step("a", byteByByte("first", 3));
    } catch {
      await task.step("b", ({ emit }) => emit("other"));
    }
  };
  assert.equal(await textOf(handler), "other");
});

test("a character stays whole across the text of other steps", async () => {
  const handler: ContextHandler = async (_, task) => {
    await task.emit(Uint8Array.of(0xe2));
    await task.step("a", async ({ emit }) => {
      for (const half of "\u{1f600}".split("")) await emit(half);
    });
    await task.emit(Uint8Array.of(0x82, 0xac));
  };
  assert.equal(await textOf(handler), "\u{1f600}\u20ac");
});
