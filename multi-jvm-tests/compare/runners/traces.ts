// Continues the release's kit-at-peer.test.ts: writes what its drawn workflows do to the file in RESULTS.
import { appendFileSync } from "node:fs";
import { inspect } from "node:util";

/** Puts a listener and undos in front of each program, so that its cancels and failures have work to undo. */
async function playExactly(seed: number, replayEveryStep: boolean): Promise<unknown[]> {
  const kit = new WorkflowKit({ replayEveryStep });
  const effects: string[] = [];
  kit.worker.handle(mesh.kind<Payload, unknown[]>(drawn.name, { retries: 1, backoff, exact: true }), async (payload, task) => {
    const booked: number[] = [];
    const work = (name: string) => () => effects.push(`${payload.root}/${payload.path}/${name}`);
    const book = async (id: string) => booked.push(await task.step("book", work(`book-${id}`), { id, undo: () => task.step("free", work(`free-${id}`)) }));
    await book("room");
    task.listen("extra", book);
    await task.signalTask("order", task.id, "extra", "car");
    await task.until(() => booked.length === 2);
    return [booked, await interpreter(effects)(payload, task)];
  });
  return [await play(seed, kit.client, effects, (...vote) => kit.runFor("1m").then(() => kit.vote(...vote))), effects];
}

function write(name: string, seen: unknown): void {
  const detail = inspect(seen, { depth: null, maxArrayLength: null, maxStringLength: null, sorted: true, compact: false });
  const result = { name: `typescript/traces > ${name}`, status: "passed", detail: detail.replaceAll(drawn.name, "drawn") };
  appendFileSync(process.env.RESULTS!, `${JSON.stringify(result)}\n`);
}

for (let seed = 0; seed < 100; seed++) {
  write(`seed ${seed}`, await playInKit(seed, seed % 3 === 0));
  write(`exact > seed ${seed}`, await playExactly(seed, seed % 3 === 0));
}
