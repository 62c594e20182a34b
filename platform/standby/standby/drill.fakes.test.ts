import { expect, test } from "vitest";
import { linesOf } from "../inventory/test-support/steps.ts";
import { type Fakes, refusal, startMs, withFakes } from "../test-support/fake-cluster.ts";
import { drill } from "./drill.ts";
import { noteReversal } from "./fail-back.ts";
import type { FollowerParts } from "./follower.ts";

const drilled = async ({ parts }: Fakes, check: RegExp, more: Partial<FollowerParts> = {}) =>
  linesOf((await drill({ ...(await parts()), ...more }, true)).filter((one) => check.test(one.check)));

test(
  "the drill grades the process by its status",
  withFakes(async (fakes) => {
    const { follow, source } = fakes;
    source.write("a");
    const { state } = await follow();
    const problems = ["missing", "doubtful"].map((kind) => ({ subject: kind, kind, text: kind, repair: "act" }));
    const status = {
      updatedMs: startMs,
      completeMs: startMs - 1_250,
      intervalMs: 1,
      topicCount: 1,
      topics: [],
      problems: [],
    };
    await state.write("standby", [["north", status as never]]);
    const lines = [await drilled(fakes, /./)];
    for (const more of [{ problems }, { completeMs: null }, { isStopped: true }]) {
      await state.write("standby", [["east", { ...status, ...more } as never]]);
      lines.push(await drilled(fakes, /process/));
    }
    expect(lines).toMatchInlineSnapshot(`
  [
    [
      "problem process: No standby has ever run for this source. [blum standby start]",
      "ok topics: The standby has 1 topic with the source's partitions and settings.",
      "ok records: The last batch of each of 1 partition equals the source's, and 0 offsets are not copied yet.",
      "ok groups: The standby has the offsets of 0 groups.",
      "warning transactions: After a forced switch, exactly-once programs may repeat the input of their last transactions, and these may be incomplete, because the standby has not caught up with its source. [let \`blum standby start\` catch up]",
      "ok ACLs: The standby has the source's ACLs.",
      "ok users: The standby has the source's users.",
      "ok promotion: The standby's controller has validated the promotion, and all replicas are in sync.",
      "ok source: A planned switch can make the source's topics read-only.",
    ],
    [
      "ok process: The standby is running, and is 1.3 s behind.",
      "problem process: missing [act]",
      "warning process: doubtful [act]",
    ],
    [
      "problem process: The first copy is not complete yet. [wait for it]",
    ],
    [
      "problem process: Nothing has been copied since 1970-01-01T10:00:00.000Z, because no process is running. [run \`blum standby start\` again, or \`blum standby forget\` if it has ended for good]",
    ],
  ]
`);
  }),
);

test(
  "the drill names each difference of topics, groups and replicas",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    for (const name of ["grown", "changed", "_schemas"]) source.write(name);
    source.add("thin", { replicationFactor: 2 });
    await follow();
    source.grow("grown", 2);
    source.stored.get("changed")!.configs["segment.ms"] = "5";
    for (const name of ["new", "unused", "skip", "skip-both", "__internal"]) source.add(name);
    for (const name of ["unused", "own-b", "own-a", "skip-both"]) target.add(name);
    for (const id of ["copied", "lacking"]) source.commit(id, "thin", 0);
    target.commit("copied", "thin", 0);
    source.join("copied", "app");
    source.faults.alter = refusal;
    target.faults["alter thin"] = refusal;
    const { describeTopics } = target.admin;
    const lagging = { isr: [0], replicas: [0, 1] };
    target.stub({
      describeTopics: async (names: string[]) =>
        (await describeTopics(names)).map((one) =>
          one.name === "grown" ? { ...one, partitions: [...one.partitions, lagging] } : one,
        ),
    });
    expect(
      await drilled(fakes, /topics|groups|promotion|role|source/, { selection: { topics: [], excluded: ["skip*"] } }),
    ).toMatchInlineSnapshot(`
  [
    "problem topics: The standby lacks grown, changed, new, unused, or their partitions or settings. [a running standby copies them within seconds]",
    "warning topics: Only the standby has these topics: own-a, own-b. [delete them unless they are meant to exist after a switch]",
    "warning topics: These topics are not copied: skip. [check --topics and --exclude]",
    "warning topics: These topics have fewer replicas in the standby: thin. [add brokers and replicas if it is to last]",
    "problem groups: The standby lacks offsets of the groups lacking. [a running standby copies them when it has caught up]",
    "problem promotion: The standby would refuse to promote thin: west: no (TOPIC_AUTHORIZATION_FAILED) [Grant this principal the permission on the topic with \`blum acl add\` or kafka-acls.]",
    "warning promotion: Replicas of grown are not in sync in the standby. [blum doctor]",
    "warning role: The standby has the services' topics _schemas, but not the role standby. So its services do not wait for the switch. [start them after the switch, or run \`blum standby role standby --yes\`]",
    "warning source: The source's topics cannot be made read-only. [stop all producers before a planned switch]",
    "warning source: 1 group still has members in the source: copied. [stop them before a planned switch]",
  ]
`);
    target.settings["blumfeld.role"] = "standby";
    expect([await drilled(fakes, /role/), target.changes]).toEqual([[], []]);
  }),
);

test(
  "the drill fails without topics, and with a name that is taken",
  withFakes(async (fakes) => {
    for (const cluster of [fakes.source, fakes.target]) cluster.write("taken");
    expect(await drilled(fakes, /^(topics|records)$/)).toEqual([
      "problem topics: No topic follows this source. [blum standby start]",
      expect.stringMatching(/^problem records: The topic taken is not followed.*\[delete that one/),
    ]);
  }),
);

test(
  "the drill of a fail-back names the topics that it will delete, and the groups to stop",
  withFakes(async (fakes) => {
    const { follow, source, target } = fakes;
    for (const name of ["a", "gone"]) source.write(name);
    await noteReversal(await follow());
    source.stored.delete("gone");
    source.write("a");
    for (const id of ["g", "h"]) source.join(id, "app", "a");
    target.faults.alter = refusal;
    expect(await drilled(fakes, /topics|records|promotion|source/)).toEqual([
      expect.stringMatching(/^ok topics/),
      "warning topics: The source has deleted these topics, and a planned switch back does so too: gone. [save what you need]",
      expect.stringContaining("1 offset is not copied yet"),
      expect.stringMatching(/^problem promotion/),
      expect.stringMatching(/^ok source/),
      expect.stringContaining("2 groups still have members in the source: g, h"),
    ]);
  }),
);
