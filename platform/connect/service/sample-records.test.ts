import { silentLogger } from "@blumfeld/host/logging";
import { expect, test } from "vitest";
import type { SourceConnector } from "../api/connector.ts";
import { sourceSamples } from "./sample-records.ts";

function samplesOf(value: unknown) {
  const connector = {
    settings: {},
    start: () => ({ taskConfigs: () => [{}] }),
    startTask: () => ({ poll: async () => [{ key: null, value }] }),
  };
  return sourceSamples(connector as unknown as SourceConnector, {}, silentLogger);
}

test("a trial takes fewer records if they have many values, and bytes count as one", async () => {
  expect((await samplesOf({ bytes: Buffer.alloc(400_000) })).length).toBe(10);
  expect((await samplesOf(new Array(99_998).fill(1))).length).toBe(3);
});

test("a trial refuses a first record with too many values", async () => {
  await expect(samplesOf(new Map([["list", new Array(300_000).fill(1)]]))).rejects.toThrow(
    "the first record has 300004 values, and a trial shows at most 300000",
  );
});
