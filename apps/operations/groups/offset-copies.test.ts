import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { offsetCopyWarnings } from "./offset-copies.ts";

test("only a group with copies gets a warning", async () => {
  await using cluster = await startCluster();
  const name = "app-blumfeld-offsets-changelog";
  await cluster.admin().createTopic({ name });
  const warningsFor = (...groupIds: string[]) => offsetCopyWarnings(cluster.admin(), groupIds);
  expect(await warningsFor("plain", "no topic's name", "app")).toEqual([expect.stringContaining(name)]);
  expect(await warningsFor()).toEqual([]);
});
