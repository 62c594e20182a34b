// Opens a directory that a release wrote: everything in it must read as it did with that release. `npm run check --
// released` does the same with the release itself.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as client from "@blumfeld/client";
import { startBroker } from "blumfeld";
import { expect, test } from "vitest";
import { ReleasedNodes } from "./nodes.ts";
import { readBack } from "./read-back.ts";
import { sampleLines, unpackSample } from "./sample.ts";

const sample = new URL("testdata/sample-dd7bdae.tgz", import.meta.url);
const lineCountMin = 80;

test("a directory of release 0.1 reads the same", { timeout: 120_000 }, async () => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-sample-"));
  unpackSample(readFileSync(sample), root);
  const { bootstrapServers, nodes } = await ReleasedNodes.prepare(root, 1);
  const broker = await startBroker({ propertiesFile: nodes[0]!.propertiesFile });
  try {
    const lines = await readBack({ client, bootstrapServers, loginServers: null, ignored: new Set() });
    expect(lines.length).toBeGreaterThan(lineCountMin);
    expect(`${lines.join("\n")}\n`).toBe(readFileSync(join(root, sampleLines), "utf8"));
  } finally {
    await broker.close();
  }
  rmSync(root, { recursive: true });
});
