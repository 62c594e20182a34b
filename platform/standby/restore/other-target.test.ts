// Restores into a cluster that is larger than its source, or has no logins.
import { expect, test } from "vitest";
import { inLab } from "../test-support/lab.ts";
import { missingLoginsRemark } from "./index.ts";

test("a topic that was on all brokers gets the target's usual replicas, and one with fewer keeps its number", () =>
  inLab(
    async (lab) => {
      const names = ["one", "two"];
      await lab.source.admin.createTopics(
        names.map((name, at) => ({ name, partitions: 1, replicationFactor: at + 1 })),
      );
      await lab.sites.sleep(1_000);
      await lab.backUpOnce();
      await lab.restore();
      await lab.target.refresh();
      expect(names.map((name) => lab.target.topics.get(name)?.replicationFactor)).toEqual([1, 3]);
    },
    { sourceCount: 2, targetCount: 3 },
  ));

test("work whose owners cannot come back is named beforehand", () =>
  inLab(async ({ target }) => {
    const state = { items: { users: [["ana", ""]] }, files: {}, omitted: [] } as const;
    for (const name of [
      "connect-configs",
      "_confluent-ksql-default__command_topic",
      "_confluent-ksql-a_blumfeld_commands",
    ])
      expect(await missingLoginsRemark(target, { state }, ["orders", name])).toContain("The users ana do not");
    expect(await missingLoginsRemark(target, { state }, ["orders"])).toBeNull();
    expect(await missingLoginsRemark(target, { state: null }, ["connect-configs"])).toBeNull();
  }));
