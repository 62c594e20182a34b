// Tests that the topic `_standby` keeps its format, and that readers get past what they cannot use.
import { Producer } from "@blumfeld/client";
import { startCluster } from "@blumfeld/testing/support/test-cluster.ts";
import { expect, onTestFinished, test } from "vitest";
import { Cluster, stateTopic } from "../base/index.ts";
import { readState, StateWriter } from "./index.ts";

test("a notice of release 0.4 keeps its time, and is dismissed under its key", async () => {
  const brokers = await startCluster();
  onTestFinished(() => brokers.close());
  const cluster = new Cluster(brokers.clientOptions);
  const state = new StateWriter(cluster);
  onTestFinished(async () => void (await Promise.all([state.close(), cluster.close()])));
  expect((await state.read()).presence).toBe("absent");
  await state.write("acl", [["none", null]]);
  const old = { subject: "gap:a-0", kind: "missing", text: "Lost.", owner: "/my backups", sinceMs: 5 } as const;
  const records = {
    "notice//my backups gap:a-0": JSON.stringify(old),
    "backup/a": "7",
    "backup/b": "null",
    "later/kind": "?",
  };
  await using producer = new Producer(cluster.options);
  await producer.send(Object.entries(records).map(([key, value]) => ({ topic: stateTopic, key, value })));
  await state.read();
  expect([state.noticesOf(old.owner), (await state.read()).damagedCount]).toEqual([[old], 2]);
  const stored = async () => (await readState(cluster.admin)).noticesOf(old.owner);
  await state.raise(old.owner, { ...old, text: "More is lost." });
  expect(await stored()).toEqual([{ ...old, text: "More is lost." }]);
  await state.withdraw(old.owner, () => true);
  expect(await stored()).toEqual([]);
});
