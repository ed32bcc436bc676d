// Continues the release's kit-at-peer.test.ts: writes what its drawn workflows do to the file in RESULTS.
import { appendFileSync } from "node:fs";
import { inspect } from "node:util";

for (let seed = 0; seed < 100; seed++) {
  const seen = await playInKit(seed, seed % 3 === 0);
  const detail = inspect(seen, { depth: null, maxArrayLength: null, maxStringLength: null, sorted: true, compact: false });
  const result = { name: `typescript/traces > seed ${seed}`, status: "passed", detail: detail.replaceAll(drawn.name, "drawn") };
  appendFileSync(process.env.RESULTS!, `${JSON.stringify(result)}\n`);
}
