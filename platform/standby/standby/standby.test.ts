import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import { setFollows } from "../copy/index.ts";
import { readState } from "../state/index.ts";
import { inLab } from "../test-support/lab.ts";
import { countedInTarget, deny, leap, startCounter, withAuthorizer } from "../test-support/programs.ts";
import { inspect } from "./inspection.ts";
import { standbyTopics } from "./promote.ts";
import { checkRepeats } from "./repeats.ts";

test("a standby follows transactions, offsets, new topics and deletions, and stores its status", () =>
  inLab(async (lab) => {
    const { sites, source, target } = lab;
    await expect(lab.startStandby({ target: source.options })).rejects.toThrow("the same cluster id");
    const count = await startCounter(lab);
    const standby = await lab.startStandby();
    expect(standby.status).toMatchObject({ completeMs: null, groupsMs: null, isStopped: false, copiesAcls: true });
    await count();
    await lab.caughtUp(standby);
    await count();
    await lab.produce("young", ["a"]);
    await source.admin.deleteRecords([{ topic: "in", partition: 0, beforeOffset: 3 }]);
    await lab.caughtUp(standby);
    const commitsEnd = async () => [
      ...(await target.allOffsets([{ topic: "__consumer_offsets", partition: 0 }], "end")).values(),
    ];
    await sites.sleep(2_000);
    expect([await countedInTarget(lab), await lab.values("in"), await lab.values("young"), await commitsEnd()]).toEqual(
      ["1212 at 2", ["d"], ["a"], [2]],
    );
    leap(lab, 3_600_000);
    await lab.caughtUp(standby);
    expect(await commitsEnd()).toEqual([3]);
    await standby.close();
    const stored = (await readState(target.admin)).tables.standby.get(standby.sourceId);
    expect(stored).toMatchObject({ isStopped: true, topicCount: 3, behindCount: 0, sourceEpochMax: 0, problems: [] });
    expect(stored?.topics.find(({ name }) => name === "out")).toMatchObject({ partitionCount: 2, stoppedCount: 0 });
    await lab.produce("young", ["b", "c"]);
    await source.admin.deleteRecords([{ topic: "young", partition: 0, beforeOffset: 3 }]);
    const next = await lab.startStandby();
    expect(next.status.groupsMs).toBe(stored?.groupsMs);
    await lab.caughtUp(next);
    expect([next.copiedBytes, next.notices]).toMatchObject([0, [{ subject: "gap:young-0" }]]);
  }));

test("with few permissions a standby copies what it may, and stops with the cure when that is nothing", () =>
  inLab(
    async (lab) => {
      const { sites, source } = lab;
      const count = await startCounter(lab);
      await count();
      await lab.produce("secret", ["a"]);
      await deny(source, "read", "secret");
      await deny(source, "alter");
      const warn = vi.fn();
      const standby = await lab.startStandby({ copiesAcls: false, logger: { ...silentLogger, warn } });
      const passTime = async (): Promise<void> => {
        await sites.sleep(1_200);
        leap(lab, 30_000);
        await sites.sleep(1_200);
      };
      await passTime();
      expect(await countedInTarget(lab)).toBe("11 at 1");
      expect(standby.status.topics[0]).toMatchObject({ name: "secret", stoppedCount: 1 });
      expect(warn.mock.calls).toMatchObject([[{ subject: "failing:TOPIC_AUTHORIZATION_FAILED" }, expect.any(String)]]);
      const parts = await lab.parts();
      expect(JSON.stringify(await checkRepeats(parts, await inspect(parts)))).toContain("Alter on the source cluster");
      await standby.close();
      await standby.ended;
      const useless = await lab.startStandby({ copiesAcls: false, selection: { topics: ["secret"], excluded: [] } });
      const onEnd = vi.fn();
      useless.ended.catch(onEnd);
      await sites.sleep(1_000);
      expect(onEnd).not.toHaveBeenCalled();
      await passTime();
      expect(onEnd.mock.calls).toMatchObject([
        [{ name: "CopyFailure", nextStep: expect.stringContaining("allow the user Read") }],
      ]);
    },
    { source: withAuthorizer },
  ));

test("an unfinished promotion and an outage are reported when they last, and end no standby", () =>
  inLab(async (lab) => {
    const { sites, target } = lab;
    for (const topic of ["a", "b"]) await lab.produce(topic, ["a"]);
    const standby = await lab.startStandby({ source: { ...lab.source.options, apiTimeoutMs: 500 } });
    const subjectsAfter = async (ms: number) => {
      leap(lab, ms);
      await sites.sleep(3_500);
      return standby.status.problems.map(({ subject }) => subject);
    };
    const [topic] = await standbyTopics(target, { topics: ["a"], excluded: [] });
    await setFollows(target, [{ name: "a", follows: topic!.follows.replace("cluster", "promoting") }]);
    expect([await subjectsAfter(0), await subjectsAfter(30_000)]).toEqual([[], ["promoting"]]);
    sites.east.nodes[0]!.kill();
    // The loop of the records waits up to four seconds for metadata before it fails.
    expect([await subjectsAfter(0), await subjectsAfter(0)]).toEqual([["promoting"], ["promoting"]]);
    expect(await subjectsAfter(30_000)).toEqual(expect.arrayContaining(["failing:records", "failing:topics"]));
    await subjectsAfter(30_000);
    await standby.close();
    await standby.ended;
  }));
