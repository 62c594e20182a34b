// Records that a Streams application deletes after it has processed them are no loss for a copy.
import { expect, test } from "vitest";
import { inLab } from "../test-support/lab.ts";

test("a paused backup or standby reports only the gaps that are not from purging", () =>
  inLab(async (lab) => {
    const { admin } = lab.source;
    const forever = { "retention.ms": "-1" };
    const topics = Object.entries<Record<string, string>>({
      "app-repartition": forever,
      "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic": forever,
      "expiring-repartition": {},
      "limited-repartition": { ...forever, "retention.bytes": "1000000" },
      orders: forever,
    }).map(([name, configs]) => ({ name, configs, partitions: 1, replicationFactor: 1 }));
    await admin.createTopics(topics);
    for (const { name } of topics) await lab.produce(name, ["a"]);
    await lab.backUpOnce();
    await lab.follow();
    for (const { name } of topics) await lab.produce(name, ["b", "c"]);
    await admin.deleteRecords(topics.map(({ name }) => ({ topic: name, partition: 0, beforeOffset: 2 })));
    const backup = await lab.openBackup();
    await backup.runOnce();
    await lab.follow();
    const { state } = await lab.parts();
    const wanted = ["gap:expiring-repartition-0", "gap:limited-repartition-0", "gap:orders-0"];
    for (const notices of [backup.notices, state.noticesOf(lab.source.id)])
      expect(notices.map(({ subject }) => subject).sort()).toEqual(wanted);
  }));
