// A backup whose source is replaced by a switch or a restore.
import { divergenceOf } from "@blumfeld/core/model";
import { expect, test } from "vitest";
import { setFollows } from "../copy/index.ts";
import { setRole } from "../role/index.ts";
import { planReversal, reverse } from "../standby/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { listGenerations } from "./index.ts";

const backUpTarget = (lab: Lab) => lab.backUpOnce({ source: lab.target.options });

async function switchAway(lab: Lab): Promise<void> {
  await lab.produce("orders", ["a"]);
  await lab.backUpOnce();
  await lab.follow();
  await expect(backUpTarget(lab)).rejects.toThrow("has the backup of the cluster");
  await lab.promote();
  await lab.produce("orders", ["b"], lab.target);
}

async function failBack(lab: Lab): Promise<void> {
  const parts = await lab.parts(lab.target, lab.source);
  await reverse(parts, await planReversal(parts), async () => {});
  await lab.follow({ source: lab.target.options, target: lab.source.options });
  await lab.promote({}, lab.target, lab.source);
}

test("a moment at which the source was switched away continues the positions of the other cluster", () =>
  inLab(async (lab) => {
    const { sites, target } = lab;
    await switchAway(lab);
    const position = { topicId: target.topics.get("orders")!.id, partition: 0, offset: 2 };
    await sites.sleep(1_000);
    const atMs = sites.wallMs;
    await failBack(lab);
    await lab.backUpOnce();
    await target.admin.deleteTopics(["orders"]);
    await sites.sleep(1_000);
    await lab.restore({ atMs });
    await target.refresh();
    expect([await lab.values("orders"), divergenceOf(position, target.topics.get("orders")!)]).toEqual([
      ["a", "b"],
      null,
    ]);
  }));

test("the place goes to each new primary, and not back to a replaced one", () =>
  inLab(async (lab) => {
    await switchAway(lab);
    const { atMs } = await lab.plan();
    await backUpTarget(lab);
    await backUpTarget(lab);
    await expect(lab.openBackup()).rejects.toThrow("has not taken over");
    await failBack(lab);
    await lab.backUpOnce();
    // A primary that was lost comes back with writable topics.
    await setFollows(lab.target, [{ name: "orders", follows: "" }]);
    await lab.sites.sleep(1_000);
    await expect(backUpTarget(lab)).rejects.toThrow("has not taken over");
    expect(await listGenerations(lab.store)).toHaveLength(3);
    await lab.restore({ atMs }, "-old");
    await lab.restore({}, "-new");
    expect([await lab.values("orders-old"), await lab.values("orders-new")]).toEqual([["a"], ["a", "b"]]);
  }));

test("a restored cluster continues the backup only as the primary, with most topics, and alone", () =>
  inLab(async (lab) => {
    for (const topic of ["orders", "users"]) await lab.produce(topic, ["a"]);
    await lab.backUpOnce();
    await lab.restore({ topics: ["orders"] });
    await expect(backUpTarget(lab)).rejects.toThrow("has not taken over");
    await lab.restore({ topics: ["users"] });
    for (const topic of ["later", "latest"]) await lab.produce(topic, ["a"]);
    await setRole(lab.target, "rehearsal");
    await expect(backUpTarget(lab)).rejects.toThrow("which is a rehearsal");
    await setRole(lab.target, "primary");
    const backup = await lab.openBackup();
    const running = backup.run();
    await lab.sites.sleep(2_000);
    await expect(backUpTarget(lab)).rejects.toThrow("still being backed up");
    backup.stop();
    await running;
    const frozen = await lab.openBackup();
    await backUpTarget(lab);
    await expect(frozen.run()).rejects.toThrow("has continued the backup");
    expect(await lab.plan()).toMatchObject({ generation: 2, clusterId: lab.target.id });
  }));
