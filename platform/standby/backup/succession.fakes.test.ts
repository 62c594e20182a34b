import { expect, test } from "vitest";
import { refusal, startMs, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { WrittenBackup } from "../test-support/written-backup.ts";
import { readHeader } from "./backup-file.ts";
import { requireNoSuccessor, requireSuccessor, signInBackup } from "./succession.ts";

test(
  "a backup is watched for two intervals, and at most 12 s, until its files or its mark move on",
  withFakes(async ({ store, target, timed }) => {
    const backup = new WrittenBackup("delete", store);
    await backup.add(startMs + 9, [], { completeMs: startMs });
    const sign = (intervalMs: number | null, clusterId = "shop", newestMs = startMs) =>
      timed(signInBackup({ clusterId, intervalMs, newestMs }, store, target));
    expect([await sign(null), await sign(1_000), await sign(60_000), await sign(null, "other", 0)]).toEqual([
      [null, 0],
      [null, 2_500],
      [null, 12_000],
      [null, 0],
    ]);
    expect(await sign(null, "shop", startMs - 1)).toEqual([expect.stringContaining("still being"), 0]);
    await store.create(`newest/000001-0000000000-${startMs + 1}`, []);
    for (const generation of [2, 3]) {
      await Object.assign(new WrittenBackup("delete", store), { generation }).add(1, [], { clusterId: "next" });
      expect((await sign(null))[0] === null).toBe(generation === 3);
    }
    await requireNoSuccessor(store, "next", 2);
    await expect(requireNoSuccessor(store, "shop", 2)).rejects.toThrow("the cluster next has continued");
  }),
);

test(
  "a successor is a primary with writable copies of most topics, and with the later promotion",
  withFakes(async ({ store, target }) => {
    const backup = new WrittenBackup("delete", store);
    const topics = [2, 3, 3, 2, 9].map((sinceMs, number) => ({
      ...backup.topic,
      topicId: wholeId as never,
      name: `t${number}`,
      number,
      sinceMs,
      ancestors: number === 0 ? [{ id: "west1", ends: [] } as never] : [],
    }));
    await backup.add(5, [], { topics });
    const newest = await readHeader(store, { generation: 1, sequence: 0 });
    const check = (more = {}) =>
      target.refresh().then(() => requireSuccessor(store, target, { ...newest, ...more }, false));
    for (const name of ["t0", "t1", "t3"]) target.add(name, { partitions: 2 }).ancestors = `${wholeId}:1`;
    target.add("t2").ancestors = `${wholeId.replace("B", "C")}:1`;
    target.logOf("t0").epoch = 3;
    await expect(check()).rejects.toMatchObject({
      message: expect.stringContaining("cluster shop, but west:1 is the cluster west, which has not taken"),
      nextStep: expect.stringContaining("of its own"),
    });
    target.logOf("t0").epoch = 4;
    delete target.settings["blumfeld.role"];
    await check();
    await expect(check({ atMs: 4 })).rejects.toThrow("still being backed up");
    await store.create("newest/000001-0000000000-9", []);
    target.stored.get("t1")!.configs["blumfeld.follows"] = "log";
    await expect(check()).rejects.toThrow("has not taken");
    target.faults.describe = refusal;
    await check();
    target.settings["blumfeld.role"] = "standby";
    await expect(check()).rejects.toThrow("which is a standby");
  }),
);

test(
  "the restore of an earlier moment needs none of the topics that came later",
  withFakes(async ({ store, target }) => {
    const backup = new WrittenBackup("delete", store);
    const topics = [0, 1, 2].map((number) => ({
      ...backup.topic,
      topicId: wholeId as never,
      name: `t${number}`,
      number,
      sinceMs: number,
    }));
    for (const atMs of [3, 4]) await backup.add(atMs);
    await backup.add(5, [], { topics });
    target.add("t0").ancestors = `${wholeId}:1`;
    await target.refresh();
    const newest = await readHeader(store, { generation: 1, sequence: 2 });
    await expect(requireSuccessor(store, target, newest, false)).resolves.toBeUndefined();
  }),
);
