import { MemoryDisk } from "@blumfeld/host/disk";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import type { GoldenCase } from "./test-support/golden-case.ts";
import { comparable, runCase, runCaseWith } from "./test-support/run-case.ts";
import { isBuilt } from "./test-support/unbuilt.ts";

describe.each(["cases", "generated", "wire"])("Kafka Streams' %s", (name) => {
  const file = `streams/${name}.jsonl`;
  const cases = goldenObjects<GoldenCase>(file).filter(isBuilt);

  test.skipIf(missingGolden(file)).each(cases)("$name", async (each) => {
    const expected = comparable(each.expect);
    expect(comparable(runCase(each))).toEqual(expected);
    // `npm run check -- streams-restarts` runs the generated cases on disk too.
    if (name === "generated" || Object.keys(each.expect.stores ?? {}).length === 0) return;
    const driver = { stateDirectory: "/state", disk: new MemoryDisk() };
    expect(comparable(await runCaseWith(each, { driver }, async () => {})), "on disk").toEqual(expected);
  });
});
