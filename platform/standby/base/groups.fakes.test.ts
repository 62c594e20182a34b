import { expect, test, vi } from "vitest";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { commitGroup, readGroups } from "./groups.ts";

test(
  "a group with an error in a wanted topic is a failure, and unset offsets are omitted",
  withFakes(async ({ source, target }) => {
    for (const [id, topic] of [
      ["failed", "a"],
      ["fine", "other"],
    ] as const) {
      source.commit(id, "a", 0);
      source.group(id).offsets.push({ topic, partition: 1, offset: -1, error: source.failure(refusal) });
    }
    source.commit("unset", "a", -1);
    source.join("hidden", "app");
    source.group("queue").type = "Share";
    source.faults = { "group hidden": refusal, connect: outage };
    const { active, failures, groups } = await readGroups(source, (topic) => topic === "a");
    expect([[...active], [...failures.keys()], groups]).toStrictEqual([
      ["hidden"],
      ["failed", "hidden", "queue"],
      [{ id: "fine", isShare: false, positions: [{ topic: "a", partition: 0, offset: 0, metadata: "" }] }],
    ]);
    target.faults.commit = "UNKNOWN_MEMBER_ID";
    const request = vi.spyOn(target.admin, "request");
    expect((await commitGroup(target, groups[0]!, String))?.message).toContain("the group fine: it has members");
    expect(JSON.stringify(request.mock.lastCall)).toMatchInlineSnapshot(
      `"[{"groupId":"fine"},8,{"groupId":"fine","generationIdOrMemberEpoch":-1,"memberId":"","topics":[{"name":"a","follows":"a","partitions":[{"partitionIndex":0,"committedOffset":0,"committedMetadata":""}]}]},{"versionMin":8,"versionMax":9}]"`,
    );
    target.faults.commit = refusal;
    expect((await commitGroup(target, groups[0]!, String))?.message).not.toContain("members");
  }),
);
