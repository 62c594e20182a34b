// Copies go on while a coordinator of the source cannot load one of its partitions.
import { expect, test, vi } from "vitest";
import { contentsAt, failAtDamage, listGenerations } from "../backup/index.ts";
import { readGroups } from "../base/groups.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { leap } from "../test-support/programs.ts";

async function writeAndCommit(lab: Lab, offset: number, groupIds: string[]): Promise<void> {
  await lab.produce("orders", [String(offset)]);
  for (const id of groupIds) await lab.source.admin.alterGroupOffsets(id, [{ topic: "orders", partition: 0, offset }]);
}

/** The source lists only the group "sound" afterwards, which has read a second record. */
async function failPartition(lab: Lab): Promise<void> {
  const { host } = lab.sites.east.nodes[0]!.process!.broker!.coordinators.groups;
  const shards = [...host.shards(), { currentState: "failed", read: () => {} }];
  vi.spyOn(host, "shards").mockReturnValue(shards as never);
  await lab.source.admin.deleteGroups(["hidden"]);
  await writeAndCommit(lab, 2, ["sound"]);
}

const copied = [
  { id: "hidden", positions: [{ offset: 1 }] },
  { id: "sound", positions: [{ offset: 2 }] },
];
const warning = { subject: "groups", text: expect.stringContaining("COORDINATOR_NOT_AVAILABLE") };

test("a backup saves the records, keeps the offsets of unlisted groups, and warns", () =>
  inLab(async (lab) => {
    await writeAndCommit(lab, 1, ["hidden", "sound"]);
    await lab.backUpOnce();
    await failPartition(lab);
    await expect(lab.source.admin.listGroups({ timeoutMs: 300 })).rejects.toThrow();
    const backup = await lab.openBackup();
    await backup.runOnce();
    expect(backup.status.problems).toMatchObject([warning]);
    const { generation, lastSequence } = (await listGenerations(lab.store)).at(-1)!;
    const { groups } = await contentsAt(lab.store, generation, lastSequence, failAtDamage);
    expect([...groups.values()]).toMatchObject(copied);
    await lab.restore();
    expect(await lab.values("orders")).toEqual(["1", "2"]);
  }));

test("a standby does the same, and does not claim that its offsets are current", () =>
  inLab(async (lab) => {
    await writeAndCommit(lab, 1, ["hidden", "sound"]);
    const standby = await lab.startStandby();
    await lab.caughtUp(standby);
    await failPartition(lab);
    const failedMs = lab.sites.wallMs;
    await lab.sites.sleep(2_000);
    leap(lab, 30_000);
    await lab.sites.sleep(3_000);
    expect(await lab.values("orders")).toEqual(["1", "2"]);
    expect((await readGroups(lab.target, () => true)).groups).toMatchObject(copied);
    expect(standby.status.problems).toContainEqual(expect.objectContaining(warning));
    expect(standby.status.groupsMs).toBeLessThanOrEqual(failedMs);
  }));
