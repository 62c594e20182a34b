// A worker that waits for its database says so in its commits, and the doctor then does not blame the record.
import { Consumer, type Database, Producer } from "@blumfeld/client";
import { parseCommitMetadata } from "@blumfeld/core/model";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, test } from "vitest";
import { causeOf } from "./cause.ts";
import { adviceOf, reasonOf } from "./cause-words.ts";
import { sampleGroups } from "./group-sample.ts";

test("the note lasts while the database is away", async () => {
  await using cluster = await startCluster();
  const admin = cluster.admin();
  await using producer = new Producer(cluster.clientOptions);
  await producer.send({ topic: "orders", value: "1" });
  let isAway = true;
  const database: Database<null> = {
    transaction: (work) => work(null),
    async query(_, text) {
      if (isAway && text.includes("INSERT")) throw new Error("connect ECONNREFUSED");
      const row = { id: (await admin.describeTopics(["orders"]))[0]!.id, place: 0, epoch: -1, version: 0 };
      return isAway && text.startsWith("SELECT topic_id") ? [] : [row];
    },
  };
  const group = { groupId: "billing", isolationLevel: "read_committed", autoOffsetReset: "earliest" } as const;
  const consumer = new Consumer({ ...cluster.clientOptions, ...group, autoCommitIntervalMs: 20 });
  consumer.subscribe(["orders"]);
  const running = consumer.run({ database, eachMessage() {} });
  const position = async () => (await sampleGroups(admin, ["billing"]))[0]!.positions[0];
  await expect.poll(position).toMatchObject({ offset: 0, awaitsDatabase: true });
  const [commit] = await admin.listGroupOffsets("billing");
  expect(parseCommitMetadata(commit!.metadata)).toEqual({ kind: "worker", deadLetter: null, outputs: [] });

  const behind = [{ ...(await position())!, behind: 1, committed: 0, stillSinceMs: 0, transaction: null }];
  const facts = { nowMs: 60_000, state: "Stable", emptySinceMs: null, rebalances: 0, partitionCount: 1 };
  const cause = causeOf({ ...facts, behind, written: 0, done: 0 })!;
  expect(reasonOf(cause)).toContain("waits for its database");
  expect(adviceOf("billing", cause)).not.toContain("skip");

  isAway = false;
  await expect.poll(position).toMatchObject({ offset: 1 });
  expect(await position()).not.toHaveProperty("awaitsDatabase");
  await Promise.all([consumer.close(), running]);
});
