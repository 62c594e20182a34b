import { expect, test, vi } from "vitest";
import { batchAt } from "../test-support/batches.ts";
import { inLab } from "../test-support/lab.ts";
import {
  appendAll,
  commitGroups,
  makeWritable,
  raiseProducerIds,
  requireBlumfeld,
  setFollows,
} from "./following-topics.ts";

test("a topic takes copies at its end, and becomes writable with its transactions aborted and higher epochs", () =>
  inLab(async (lab) => {
    const { sites, target } = lab;
    const topic = { name: "t", follows: "log", partitionCount: 1 };
    const log = { topic: "t", partition: 0, follows: "log" };
    await target.admin.createTopic({ name: "t", partitions: 1 });
    const commit = (waitMs: number) =>
      commitGroups(
        target,
        [{ id: "g", isShare: false, positions: [{ ...log, offset: 1, metadata: "" }] }],
        () => "log",
        waitMs,
      );
    await setFollows(target, [topic], true);
    expect((await commit(200)).get("g")?.code).toBe("FENCED_STATE_EPOCH");
    const batches = [batchAt(0, { producerId: 1 }).buffer, batchAt(1).buffer];
    const append = async (endOffset: number) => [
      ...(await appendAll(target, [{ ...log, endOffset, batches }])).values(),
    ];
    const waiting = Promise.all([commit(1_000), append(5)]);
    await sites.sleep(300);
    await setFollows(target, [topic]);
    expect([await waiting, await append(0), await append(0)]).toEqual([[new Map(), [0]], [2], [2]]);
    const alter = target.admin.alterConfigs.bind(target.admin);
    // The leader learns of the promotion some time after the controller's response.
    vi.spyOn(target.admin, "alterConfigs").mockImplementationOnce(async (...args) => {
      void sites.sleep(300).then(() => alter(...args));
      return [];
    });
    await makeWritable(target, [topic], 7);
    await lab.produce("t", ["own"], target);
    await target.refresh();
    expect([await lab.values("t"), target.leaderOf(log).leaderEpoch]).toEqual([["v", "own"], 107]);
  }));

test("the lowest producer id stays a million above the source's, and only Blumfeld has one", () =>
  inLab(async ({ target }) => {
    const raise = (seen: number, sourceIdMax: number) => raiseProducerIds(target, seen, sourceIdMax);
    expect([await raise(0, -1), await raise(1_000_005, 5), await requireBlumfeld(target)]).toEqual([0, 1_000_005, 0]);
    expect([await raise(0, 0), await raise(2e6, 1_000_001), await raise(0, 0)]).toEqual([2e6, 3e6, 3e6]);
    vi.spyOn(target.admin, "describeConfigs").mockResolvedValue([]);
    await expect(requireBlumfeld(target)).rejects.toThrow("cannot keep the offsets of copies");
  }));
