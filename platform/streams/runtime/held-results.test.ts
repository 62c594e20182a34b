import { systemClock } from "@blumfeld/host/process";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { type CommitsOptions, ExactlyOnce } from "./commits.ts";

test.each<[string, object, boolean]>([
  ["the default interval", {}, true],
  ["a long interval", { intervalMs: 2000 }, false],
  ["early commits", { intervalMs: 2000, earlyCommitMs: 250 }, true],
  ["a written linger", { lingerMs: 1 }, false],
])("with %s, a few results are committed, and wait for that or not", async (_, given, isHeld) => {
  await using cluster = await startCluster();
  await cluster.admin().createTopic({ name: "totals", partitions: 1 });
  const { lingerMs, ...intervals } = given as { lingerMs?: number };
  const options = {
    client: { ...cluster.clientOptions, lingerMs },
    copies: { recordsOf: () => [] },
    missingTopics: { watch: (_records: unknown, sent: unknown) => sent },
    times: null,
    clock: systemClock,
    onFirstRecord: () => {},
    ...intervals,
  };
  const commits = new ExactlyOnce(options as unknown as CommitsOptions, "totals");
  await commits.ready(new AbortController().signal);
  commits.output.collector(0, new Map()).send("totals", "shop", "12", Date.now(), [], 0);
  commits.send();
  await commits.output.written();
  const consumer = cluster.consumer();
  const place = [{ topic: "totals", partition: 0 }];
  expect(await consumer.endOffsets(place)).toMatchObject([{ offset: isHeld ? 0 : 1 }]);
  await commits.commit([], async () => {});
  await commits.close();
  const reader = cluster.consumer({ isolationLevel: "read_committed" });
  await reader.assignTopics(["totals"], "beginning");
  expect((await reader.poll(30_000)).map((message) => message.valueText())).toEqual(["12"]);
});
