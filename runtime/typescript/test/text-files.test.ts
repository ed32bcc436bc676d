/** Reads certificates as editors and shells save them. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { rootCertificates } from "node:tls";
import { connect } from "../src/client/connect.js";
import { Peers } from "../src/http/peers.js";

test("a certificate is the same however its file is saved", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "mesh-ca"));
  t.after(() => rmSync(folder, { recursive: true }));
  const [file, pem] = [join(folder, "ca.pem"), rootCertificates[0]!];
  for (const end of ["\n", "\r\n", "\r"]) {
    const text = `${pem}\n# Zürich\n`.replaceAll("\n", end);
    const wide = (): Buffer => Buffer.from(`\uFEFF${text}`, "utf16le");
    for (const bytes of [Buffer.from(text, "latin1"), Buffer.from(`\uFEFF${text}`), wide(), wide().swap16()]) {
      writeFileSync(file, bytes);
      const { transport } = connect({ ca: file });
      assert.ok(transport instanceof Peers);
      assert.deepEqual(new X509Certificate(transport.access.ca!).raw, new X509Certificate(pem).raw);
    }
  }
});
