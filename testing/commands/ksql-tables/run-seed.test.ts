// A few seeds of the random ksqlDB queries, and those that have found a fault.
import { expect, it } from "vitest";
import { runKsqlSeed } from "./run-seed.ts";

const firstSeeds = Array.from({ length: 12 }, (_, index) => index + 1);
const foundFaults = [224];

it.each([...firstSeeds, ...foundFaults, 2 ** 31])("gives what SQLite gives for seed %i", async (seed) => {
  expect((await runKsqlSeed(seed)).failure).toBeNull();
});
