// A seeded slice of `npm run check -- types`: every column type from the sources with their default settings.

import { expect, test } from "vitest";
import { checkTypes } from "../../commands/types/check.ts";
import { faultsOf } from "../../commands/types/limits.ts";
import { testSeed } from "../../support/test-seeds.ts";

test("values arrive as they were, or as the manual says", { timeout: 900_000 }, async () => {
  const { results } = await checkTypes({
    seed: testSeed,
    share: 0.025,
    takesSource: ({ config }) => Object.keys(config).length === 0,
    takesSink: (name) => !/Elasticsearch|MongoDB|Redis|RabbitMQ/.test(name),
  });
  expect(faultsOf(results)).toEqual([]);
  expect(results.filter(({ verdict }) => verdict === "same").length).toBeGreaterThan(300);
});
