import { commitMetadataOf } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { outage, refusal, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import { commitGroup, type GroupPosition, positionUpTo, readGroups } from "./groups.ts";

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

test("a queue's deliveries end with the copy", () => {
  const position: GroupPosition = {
    topic: "a",
    partition: 0,
    offset: 3,
    metadata: "",
    deliveries: [
      [3, 5, 2, 1],
      [6, 9, 4, 3],
    ],
  };
  expect(positionUpTo(position, 8)).toEqual({
    ...position,
    deliveries: [
      [3, 5, 2, 1],
      [6, 7, 4, 3],
    ],
  });
  expect(positionUpTo(position, 6).deliveries).toEqual([[3, 5, 2, 1]]);
  expect(positionUpTo(position, 2)).toMatchObject({ offset: 2, deliveries: [] });
});

test.each([
  ["a note", "a note"],
  [commitMetadataOf(wholeId.replace("B", "C")), commitMetadataOf(wholeId)],
])("an offset with the metadata %s is committed with %s", (metadata, committedMetadata) =>
  withFakes(async ({ source, target }) => {
    source.commit("g", "a", 7, 1);
    Object.assign(source.group("g").offsets[0]!, { metadata });
    target.add("a", { givenId: wholeId, partitions: 2 });
    await target.refresh();
    const request = vi.spyOn(target.admin, "request");
    const { groups } = await readGroups(source, () => true);
    expect(await commitGroup(target, groups[0]!, () => "")).toBeNull();
    expect(request.mock.lastCall?.[2]).toMatchObject({
      topics: [{ partitions: [{ partitionIndex: 1, committedOffset: 7, committedMetadata }] }],
    });
  })(),
);

test(
  "a share group is read and committed with its deliveries",
  withFakes(async ({ source, target }) => {
    source.group("queue").type = "Share";
    const row = {
      partitionIndex: 1,
      startOffset: 2,
      deliveries: [{ firstOffset: 3, lastOffset: 4, deliveryState: 2, deliveryCount: 1 }],
    };
    const topics = [{ topicName: "a", partitions: [{ ...row, errorCode: 0 }] }];
    intercept(source, ApiKey.DescribeShareGroupOffsets, async () => ({ groups: [{ errorCode: 0, topics }] }));
    const alter = vi.fn().mockResolvedValue({ errorCode: 0, responses: [] });
    intercept(target, ApiKey.AlterShareGroupOffsets, alter);
    const { groups } = await readGroups(source, () => true);
    expect(await commitGroup(target, groups[0]!, String)).toBeNull();
    expect(alter.mock.lastCall?.[0]).toMatchObject({ groupId: "queue", topics: [{ partitions: [row] }] });
  }),
);
