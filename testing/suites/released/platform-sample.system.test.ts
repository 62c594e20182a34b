// Opens directories in which releases have stored the platform's data, and continues from them with the built `blum`.
// `npm run check -- released` does the same with the releases themselves.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { machinePlan } from "../../commands/released/machine/plan.ts";
import { platformPlan } from "../../commands/released/platform/plan.ts";
import { resumePlatform } from "../../commands/released/platform/platform.ts";
import { Site } from "../../commands/released/platform/site.ts";
import { unpackSample } from "../../commands/released/sample.ts";
import { servicesPlan } from "../../commands/released/services/plan.ts";

test.each([
  ["schemas, connectors, MQTT sessions, Streams' state and SQL jobs", "90a4e0ac", platformPlan],
  ["ksqlDB's queries, tables of the lake, owners and roles", "d10b260e-services", servicesPlan],
  ["the cores' directories, bucket topics and the balancer", "d10b260e-machine", machinePlan],
])("%s of a release continue", { timeout: 300_000 }, async (_, name, plan) => {
  const root = mkdtempSync(join(tmpdir(), "blumfeld-sample-"));
  unpackSample(readFileSync(new URL(`../../commands/released/testdata/sample-${name}.tgz`, import.meta.url)), root);
  await using site = await Site.prepare(root, plan);
  site.isMoved = true;
  expect(await resumePlatform(site)).toEqual([]);
  rmSync(root, { recursive: true });
});
