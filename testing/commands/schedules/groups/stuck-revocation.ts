// A member whose program hangs while it gives up partitions. Its heartbeats go on, so only the rebalance timeout can
// free the partitions for the others.
import assert from "node:assert";
import { rebalanceTimeoutMs } from "./classic-member.ts";
import type { Member, World } from "./world.ts";

export interface RevokingMember extends Member {
  /** While this is true, the member sends heartbeats but keeps the partitions that it has to give up. */
  isStuck: boolean;
  /** The member's epoch if the coordinator knows it and waits for it to give up partitions, otherwise null. */
  revokingEpoch(): number | null;
}

const heartbeatIntervalMs = 3000;

export function stickInRevocation(world: World, member: RevokingMember): string {
  const epoch = member.revokingEpoch();
  member.isStuck = true;
  for (let ms = 0; ms <= rebalanceTimeoutMs; ms += heartbeatIntervalMs) {
    for (const each of world.members) if (!each.isGone && !each.isPaused) each.step();
    world.test.pass(heartbeatIntervalMs);
    world.check();
  }
  member.isStuck = false;
  if (epoch !== null && world.test.refusing === null)
    assert.notEqual(member.revokingEpoch(), epoch, `${member.name} keeps its partitions after the rebalance timeout`);
  return `${member.name} is stuck in its revocation`;
}
