import { Consumer } from "@blumfeld/client";
import { expect, test, vi } from "vitest";
import { allTopics, keyOf } from "../base/index.ts";
import { sharedWith } from "../inventory/shared-items.ts";
import { someTopics } from "../inventory/test-support/steps.ts";
import { type Fakes, refusal, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { stubReading } from "../test-support/fake-services.ts";
import { replacedBy } from "./follows.ts";
import { promoteForced, standbyTopics } from "./promote.ts";
import { onlyInOld, planReversal, type ReversedTopic, reverse } from "./reverse.ts";

async function switched({ follow, parts, source, target }: Fakes) {
  const { state } = await follow();
  await promoteForced(target, state, await standbyTopics(target, allTopics));
  return parts(target, source);
}

const lineOf = ({ isCopiedAnew, isRemoved, name, partitionCount, ranges }: ReversedTopic): string =>
  [
    `${name}x${partitionCount}`,
    isRemoved ? "removed" : isCopiedAnew ? "anew" : "kept",
    ...ranges.map((one) => `${keyOf(one)}:${one.fromOffset}-${one.sharedEnd}-${one.endOffset}`),
  ].join(" ");

test(
  "the plan has the offsets that only the old cluster may have",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    for (const name of [
      "same",
      "longer",
      "open",
      "trimmed",
      "other",
      "wider",
      "made-again",
      "removed",
      "renewed",
      "hidden",
      "following",
      "moved-on",
      "both-renewed",
      "compacted",
    ])
      source.write(name, 3);
    target.add("renewed", { givenId: wholeId });
    await follow();
    target.logOf("open").openFrom = 1;
    const back = await switched(fakes);
    for (const name of ["longer", "open", "trimmed", "removed", "own"]) source.write(name, 2);
    source.logOf("trimmed").start = 4;
    source.rewrite("other");
    source.logOf("other").start = 1;
    source.grow("wider", 2);
    target.write("compacted").batches.splice(2, 1);
    for (const name of ["made-again", "both-renewed"]) source.add(name);
    for (const name of ["renewed", "both-renewed"]) target.add(name);
    for (const name of ["removed", "hidden"]) target.stored.delete(name);
    target.faults["see hidden"] = refusal;
    source.stored.get("following")!.configs["blumfeld.follows"] = "cluster:north:1";
    target.stored.get("moved-on")!.configs["blumfeld.follows"] = replacedBy("north");
    expect((await planReversal(back)).map(lineOf)).toMatchInlineSnapshot(`
  [
    "samex1 kept",
    "longerx1 anew longer-0:3-3-5",
    "openx1 anew open-0:1-3-5",
    "trimmedx1 anew trimmed-0:4-4-5",
    "otherx1 anew other-0:1-1-3",
    "widerx2 anew",
    "made-againx1 anew",
    "removedx1 removed removed-0:3-3-5",
    "renewedx1 anew",
    "compactedx1 kept",
  ]
`);
    source.stored.get("both-renewed")!.configs["blumfeld.follows"] = replacedBy("west");
    source.stored.get("renewed")!.ancestors = `${wholeId}:1`;
    expect((await planReversal({ ...back, ...someTopics("*renewed") })).map(lineOf)).toEqual(["both-renewedx1 anew"]);
    delete source.settings["blumfeld.producer.id.min"];
    await expect(planReversal(back)).rejects.toThrow("east:1 cannot keep");
  }),
);

test(
  "a reversal freezes the planned topics, and saves records before it deletes them",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    source.nodes.push({ ...source.nodes[0]!, nodeId: 1 });
    source.add("longer", { replicationFactor: 2 });
    for (const name of ["same", "longer", "removed", "unplanned"]) source.write(name);
    const back = await switched(fakes);
    target.stored.delete("removed");
    target.write("same");
    target.write("young");
    const planned = (await planReversal(back)).slice(0, 3);
    source.write("longer");
    await reverse(back, planned, async (topic) => void source.changes.push(`save ${lineOf(topic)}`));
    expect(source.changes).toMatchInlineSnapshot(`
  [
    "alter longer blumfeld.follows=replaced-by:west",
    "alter same blumfeld.follows=replaced-by:west",
    "alter removed blumfeld.follows=replaced-by:west",
    "save longerx1 anew longer-0:1-1-2",
    "delete longer",
    "save removedx1 removed",
    "delete removed",
    "alter same blumfeld.follows=cluster:west:west2",
    "create longer 1x2",
  ]
`);
    expect([
      source.logOf("same").end,
      source.logOf("longer").end,
      [...sharedWith(back.state, "west", "shape").keys()],
    ]).toEqual([2, 1, ["longer"]]);
  }),
);

test(
  "a notice names records that only the old cluster has deleted, until that cluster is the primary again",
  withFakes(async (fakes) => {
    const { parts, source, target } = fakes;
    for (const name of ["trimmed", "trimmed-in-both", "switched-by-plan", "whole"]) source.write(name, 3);
    const back = await switched(fakes);
    const { state } = await parts(source, target);
    const promotion = (await state.read()).tables.promotion.get("switched-by-plan")!;
    await state.write("promotion", [["switched-by-plan", { ...promotion, isComplete: true }]]);
    for (const name of ["trimmed", "switched-by-plan"]) source.logOf(name).start = 2;
    for (const cluster of [source, target]) cluster.logOf("trimmed-in-both").start = 2;
    await reverse(back, await planReversal(back), async () => {});
    expect(back.state.noticesOf("west").map(({ text }) => text)).toEqual([
      "The new primary has trimmed-0 from offset 0 on, but the standby has already deleted the records before offset 2.",
    ]);
    await promoteForced(source, back.state, await standbyTopics(source, allTopics));
    expect(back.state.noticesOf("west").map(({ subject }) => subject)).not.toContain("older:trimmed");
  }),
);

test(
  "a reversal fails at open transactions and refusals",
  withFakes(async (fakes) => {
    const { source, timed } = fakes;
    source.write("a");
    const back = await switched(fakes);
    source.write("a").openFrom = 1;
    const run = async () => reverse(back, await planReversal(back), async () => {});
    await expect(run()).rejects.toThrow("open at east:1");
    source.logOf("a").openFrom = null;
    for (const action of ["alter", "delete"]) {
      source.faults = { [action]: refusal };
      await expect(run()).rejects.toMatchObject({ code: refusal });
    }
    source.faults = { create: refusal };
    expect(await timed(run())).toEqual([
      expect.stringContaining("does not follow yet. The standby cannot create"),
      500,
    ]);
  }),
);

test(
  "the old cluster's own records are those in its ranges that the new one does not show",
  withFakes(async ({ parts }) => {
    const assign = vi.spyOn(Consumer.prototype, "assign").mockReturnValue();
    const close = stubReading();
    const recordsOf = (...offsets: number[]) =>
      [[...offsets.map((offset) => ({ partition: 0, offset })), { partition: 1, offset: 2 }]] as never;
    const batches = vi
      .spyOn(Consumer.prototype, "batches")
      .mockReturnValueOnce(recordsOf(2, 3))
      .mockReturnValueOnce(recordsOf(1, 2, 3, 4));
    const ranges = [
      { topic: "a", partition: 0, fromOffset: 1, sharedEnd: 3, endOffset: 4 },
      { topic: "a", partition: 1, fromOffset: 2, sharedEnd: 2, endOffset: 3 },
    ];
    const found: string[] = [];
    for (const asked of [[], ranges])
      for await (const messages of onlyInOld(await parts(), asked))
        found.push(...messages.map(({ offset, partition }) => `${partition}:${offset}`));
    expect([found, close.mock.calls.length]).toEqual([["0:1", "0:3", "1:2"], 2]);
    expect([assign.mock.calls[0], batches.mock.calls[0]]).toEqual([
      [[{ topic: "a", partition: 0, startAt: 1 }]],
      [{ until: [{ topic: "a", partition: 0, offset: 3 }] }],
    ]);
  }),
);

test(
  "a reversal of chosen topics returns the removed ones too, and begins the fail-back",
  withFakes(async (fakes) => {
    for (const name of ["kept", "removed"]) fakes.source.write(name);
    const back = { ...(await switched(fakes)), ...someTopics("kept", "removed") };
    fakes.target.stored.delete("removed");
    const reversed = await reverse(back, await planReversal(back), async () => {});
    expect(reversed.map(lineOf)).toEqual(["keptx1 kept", "removedx1 removed"]);
    expect(sharedWith(back.state, "west", "reversal").size).toBe(1);
  }),
);

test(
  "a single other record is saved, and a batch that only the new cluster has removed is no difference",
  withFakes(async (fakes) => {
    const { source, target } = fakes;
    for (const name of ["other", "trimmed", "compacted", "renewed"]) source.write(name);
    const back = await switched(fakes);
    source.rewrite("other");
    target.logOf("trimmed").start = 1;
    target.write("compacted").batches.shift();
    source.write("compacted");
    target.add("renewed");
    source.stored.get("renewed")!.ancestors = `${wholeId}:1`;
    expect((await planReversal(back)).map(lineOf)).toEqual([
      "otherx1 anew other-0:0-0-1",
      "trimmedx1 kept",
      "compactedx1 anew compacted-0:1-1-2",
      "renewedx1 anew",
    ]);
  }),
);
