// Opens a directory in which a release has stored the platform's data, and continues from it with the built `blum`.
// `npm run check -- released` does the same with the release itself.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { resumePlatform } from "../../commands/released/platform/platform.ts";
import { Site } from "../../commands/released/platform/site.ts";
import { unpackSample } from "../../commands/released/sample.ts";

const sample = new URL("../../commands/released/testdata/sample-90a4e0ac.tgz", import.meta.url);

test("schemas, connectors, MQTT sessions, Streams' state and SQL jobs of a release continue", {
  timeout: 300_000,
}, async () => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-sample-"));
  unpackSample(readFileSync(sample), root);
  const site = await Site.prepare(root);
  site.isMoved = true;
  expect(await resumePlatform(site)).toEqual([]);
  rmSync(root, { recursive: true });
});
