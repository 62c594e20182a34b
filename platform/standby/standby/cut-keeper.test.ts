import { Producer } from "@blumfeld/client";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { errorWithCode } from "../base/index.ts";
import { behindCountOf } from "../copy/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { countedInTarget, deny, intercept, leap, startCounter, withAuthorizer } from "../test-support/programs.ts";
import { CutJournal, journalTopicOf } from "./cut-journal.ts";
import { CutKeeper } from "./cut-keeper.ts";
import { Follower } from "./follower.ts";

/** A standby whose steps the test takes one by one. */
async function stepwise(lab: Lab, withheldBytesMax?: number) {
  const count = await startCounter(lab);
  await lab.follow();
  const parts = await lab.parts();
  const follower = new Follower(parts);
  await follower.settleTopics();
  const keeper = new CutKeeper(parts, follower, withheldBytesMax);
  const round = async (): Promise<string | undefined> => {
    await lab.sites.sleep(50);
    await follower.copy(1_000, true);
    await keeper.store();
    return keeper.cut?.state;
  };
  const cut = () => keeper.read().then(round);
  const obstacle = () => parts.state.tables.cut.get(lab.source.id)?.obstacle;
  return { count, cut, follower, keeper, obstacle, round };
}

test("a forced switch completes the cut in which the standby died, and takes no later transaction", () =>
  inLab(async (lab) => {
    const { count, cut, follower, keeper, round } = await stepwise(lab);
    await count();
    await round();
    expect(await countedInTarget(lab)).toBe(" at 0");
    expect(behindCountOf(follower.cursors)).toBe(4);
    expect(await cut()).toBe("stored");
    await count("x".repeat(300_000));
    await keeper.read();
    await count();
    const undo = intercept(lab.target, ApiKey.Produce, (request, send) => {
      const topicData = request.topicData.map((topic) => ({
        ...topic,
        partitionData: topic.partitionData.slice(0, 1),
      }));
      return send({ ...request, topicData });
    });
    expect(await round()).toBe("fetching");
    undo();
    expect(await countedInTarget(lab)).toBe("121 at 0");
    const { problems } = await lab.promoteByForce();
    expect(problems).toMatchObject([{ text: expect.stringContaining("whole and with its offsets") }]);
    expect(await countedInTarget(lab)).toBe("1212 at 2");
    await follower.settleTopics();
    expect([await round(), await cut()]).toEqual(["stored", "stored"]);
    await lab.target.refresh();
    expect(lab.target.topics.has(journalTopicOf(lab.source.id))).toBe(false);
  }));

test("a cut waits for a new topic, and keeps the input that the source deletes after it", () =>
  inLab(async (lab) => {
    const { count, cut, follower, keeper, round } = await stepwise(lab);
    const offsetOf = async (topic: string, spec: "start" | "end") =>
      [...(await lab.target.allOffsets([{ topic, partition: 0 }], spec)).values()][0];
    await count();
    await lab.produce("young", ["a"]);
    await lab.produce("taken", ["a"]);
    await lab.produce("taken", ["b"], lab.target);
    expect(await cut()).toBe("fetching");
    await follower.settleTopics();
    expect(await round()).toBe("fetching");
    keeper.settledTopics = lab.source.topics;
    expect(await round()).toBe("stored");
    await count();
    await lab.source.admin.deleteRecords([{ topic: "in", partition: 0, beforeOffset: 2 }]);
    await round();
    expect(await offsetOf("in", "start")).toBe(0);
    await count();
    await cut();
    await cut();
    expect(await offsetOf("in", "start")).toBe(2);
    await count();
    await cut();
    expect(await countedInTarget(lab)).toBe("12341234 at 0");
    const journal = journalTopicOf(lab.source.id);
    expect([await offsetOf(journal, "start"), await offsetOf(journal, "end")]).toEqual([1, 3]);
  }));

test("too many bytes or too long a wait end the withholding, which a forced switch reports", () =>
  inLab(async (lab) => {
    const { count, cut, obstacle, round } = await stepwise(lab, 1_000);
    await count("x".repeat(500));
    await round();
    expect([obstacle(), await countedInTarget(lab)]).toEqual(["behind", "11 at 0"]);
    await cut();
    await count();
    await round();
    leap(lab, 30_001);
    await round();
    expect([obstacle(), await countedInTarget(lab)]).toEqual([null, "11 at 0"]);
    await count();
    await round();
    await count();
    await round();
    expect((await lab.promoteByForce()).problems[0]?.text).toContain("repeated, because the standby has not caught up");
    expect(await countedInTarget(lab)).toBe("12341234 at 0");
  }));

test("without cuts the records and offsets are still copied, but a source that is gone leaves the last cut", () =>
  inLab(async (lab) => {
    const { count, cut, keeper, obstacle } = await stepwise(lab);
    const outage = errorWithCode(ErrorCode.REQUEST_TIMED_OUT, "test");
    const undo = intercept(lab.source, ApiKey.ListTransactions, () => Promise.reject(outage));
    await count();
    expect(await cut()).toBeUndefined();
    leap(lab, 30_000);
    vi.spyOn(lab.source, "refresh").mockRejectedValueOnce(outage);
    await expect(cut()).rejects.toBe(outage);
    expect([await cut(), obstacle()]).toEqual([undefined, null]);
    leap(lab, 30_000);
    await keeper.read();
    await keeper.store();
    expect(keeper.cut?.state).toBe("fetching");
    expect([await cut(), obstacle(), await countedInTarget(lab)]).toEqual(["stored", "unsettled", "11 at 0"]);
    expect(keeper.cut?.groups).toMatchObject([{ positions: [{ offset: 1 }] }]);
    undo();
    const refusal = errorWithCode(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "test");
    vi.spyOn(lab.target.admin, "createTopics").mockRejectedValueOnce(outage).mockRejectedValueOnce(refusal);
    await expect(cut()).rejects.toBe(outage);
    expect([await cut(), await cut(), obstacle()]).toEqual(["fetching", "stored", "journal"]);
    leap(lab, 60_000);
    expect([await cut(), obstacle()]).toEqual(["stored", null]);
    await lab.target.admin.deleteTopics([journalTopicOf(lab.source.id)]);
    expect((await lab.promoteByForce()).problems[0]?.text).toContain("may be incomplete");
  }));

test("the journal returns the latest whole entry, whichever was written last", () =>
  inLab(async ({ target }) => {
    const journal = new CutJournal(target, "source/1");
    const entryOf = (atMs: number, bytes: Buffer) => ({
      atMs,
      topicIds: ["id"],
      groups: [],
      slices: [{ topic: "t", partition: 0, startOffset: 0, endOffset: 1, bytes }],
    });
    await journal.write(entryOf(9, Buffer.alloc(600_000)));
    await journal.deleteBefore(1);
    expect(await journal.newest()).toBeNull();
    for (const [index, atMs] of [2, 2, 1].entries()) await journal.write(entryOf(atMs, Buffer.of(index)));
    expect(await journal.newest()).toEqual(entryOf(2, Buffer.of(1)));
  }));

test("a default quota does not throttle the journal of a user who may copy", () =>
  inLab(
    async ({ sites, target }) => {
      const journal = journalTopicOf("source");
      await target.admin.createTopics([journal, "other"].map((name) => ({ name, partitions: 1 })));
      await target.admin.alterQuotas(
        [null, "named"].map((clientId) => ({ entity: { clientId }, values: { producer_byte_rate: 1_000 } })),
      );
      const isThrottled = async (clientId: string, topic: string): Promise<boolean> => {
        const producer = new Producer({ ...target.options, clientId });
        const beganMs = sites.wallMs;
        for (const bytes of [12_000, 1]) await producer.send({ topic, value: sites.world.random.bytes(bytes) });
        return sites.wallMs - beganMs > 1_000;
      };
      expect([
        await isThrottled("a", journal),
        await isThrottled("b", "other"),
        await isThrottled("named", journal),
      ]).toEqual([false, true, true]);
      await deny(target, "alter");
      expect(await isThrottled("c", journal)).toBe(true);
    },
    { target: withAuthorizer },
  ));
