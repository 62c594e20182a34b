import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { errorWithCode } from "../base/index.ts";
import { configure, linesOf } from "../inventory/test-support/steps.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { drill, type FollowerParts } from "./index.ts";

async function drilled(lab: Lab, check: RegExp, more: Partial<FollowerParts> = {}): Promise<string[]> {
  const findings = await drill({ ...(await lab.parts()), ...more }, true);
  return linesOf(findings.filter((finding) => check.test(finding.check))).map((line) =>
    line.replace(/\d\.\d s/, "N s"),
  );
}

test("the drill is red before the standby runs, green while it does, and red at each later change", () =>
  inLab(async (lab) => {
    const { admin } = lab.source;
    expect(await drilled(lab, /process|topics/)).toMatchInlineSnapshot(`
      [
        "problem process: No standby has ever run for this source. [blum standby start]",
        "problem topics: No topic follows this source. [blum standby start]",
      ]
    `);
    await admin.createTopics(["a", "b", "c"].map((name) => ({ name, partitions: 1 })));
    await lab.produce("a", ["1"]);
    await admin.alterGroupOffsets("g", [{ topic: "a", partition: 0, offset: 1 }]);
    const standby = await lab.startStandby();
    await lab.caughtUp(standby);
    await lab.sites.sleep(2_000);
    expect(await drilled(lab, /process|topics|records|groups|promotion|source|role/)).toMatchInlineSnapshot(`
      [
        "ok process: The standby is running, and is N s behind.",
        "ok topics: The standby has 3 topics with the source's partitions and settings.",
        "ok records: The last batch of each of 3 partitions equals the source's, and 0 offsets are not copied yet.",
        "ok groups: The standby has the offsets of 1 group.",
        "ok promotion: The standby's controller has validated the promotion, and all replicas are in sync.",
        "ok source: A planned switch can make the source's topics read-only.",
      ]
    `);
    await standby.close();
    await lab.produce("a", ["2"]);
    await admin.createPartitions([{ name: "b", count: 2 }]);
    await configure(lab.source, "topic", "c", { "retention.ms": "5" });
    await admin.createTopics([{ name: "d" }]);
    await admin.alterGroupOffsets("g", [{ topic: "b", partition: 0, offset: 0 }]);
    expect(await drilled(lab, /topics|records|groups/)).toMatchInlineSnapshot(`
      [
        "problem topics: The standby lacks b, c, d, or their partitions or settings. [a running standby copies them within seconds]",
        "ok records: The last batch of each of 3 partitions equals the source's, and 1 offset is not copied yet.",
        "problem groups: The standby lacks offsets of the groups g. [a running standby copies them when it has caught up]",
      ]
    `);
    expect(await drilled(lab, /process/)).toEqual([expect.stringMatching(/^problem/)]);
  }));

test("the drill names the topics of only one side, the role, and what people have to stop", () =>
  inLab(async (lab) => {
    const selection = { topics: [], excluded: ["skipped"] };
    for (const topic of ["_schemas", "skipped", "deleted"]) await lab.produce(topic, ["1"]);
    await lab.produce("own", ["1"], lab.target);
    await lab.follow({ selection });
    await lab.source.admin.deleteTopics(["deleted"]);
    await configure(lab.target, "broker", "", { "blumfeld.role": "primary" });
    expect(await drilled(lab, /topics|role/, { selection })).toMatchInlineSnapshot(`
      [
        "ok topics: The standby has 1 topic with the source's partitions and settings.",
        "warning topics: Only the standby has these topics: deleted, own. [delete them unless they are meant to exist after a switch]",
        "warning topics: These topics are not copied: skipped. [check --topics and --exclude]",
        "warning role: The standby has the services' topics _schemas, but not the role standby. So its services do not wait for the switch. [start them after the switch, or run \`blum standby role standby --yes\`]",
      ]
    `);
    await configure(lab.target, "broker", "", { "blumfeld.role": "standby" });
    const error = errorWithCode(ErrorCode.TOPIC_AUTHORIZATION_FAILED, "test");
    for (const { admin } of [lab.source, lab.target])
      vi.spyOn(admin, "alterConfigs").mockResolvedValue([{ type: "topic", name: "_schemas", error }]);
    await lab.produce("own", ["1"]);
    const findings = await drill(await lab.parts(), false, async () => ["readers"]);
    expect(
      linesOf(findings.filter(({ check }) => /role|source|promotion|records|ACLs/.test(check))),
    ).toMatchInlineSnapshot(`
      [
        "problem records: The topic own is not followed, because this cluster has another topic of that name. [delete that one with \`blum topic delete own -b west1:9092\`, or leave it out with --exclude own]",
        "problem promotion: The standby would refuse to promote _schemas: test: not authorized for the topic (TOPIC_AUTHORIZATION_FAILED) [Grant this principal the permission on the topic with \`blum acl add\` or kafka-acls.]",
        "warning source: The source's topics cannot be made read-only. [stop all producers before a planned switch]",
        "warning source: 1 group still has members in the source: readers. [stop them before a planned switch]",
      ]
    `);
  }));
