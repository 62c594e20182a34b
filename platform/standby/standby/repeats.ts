// Tells the drill which work a switch may repeat, because the clusters or the user's permissions allow no better copy.
import { type Finding, ok, warning } from "@blumfeld/core/base/findings";
import { type Cluster, cutObstacles, type Group, readGroups, someNames } from "../base/index.ts";
import { cutObstacleOf } from "../copy/index.ts";
import { storedObstacle } from "../state/index.ts";
import type { FollowerParts } from "./follower.ts";
import type { Inspection } from "./inspection.ts";

export async function checkRepeats(
  { source, state, target }: FollowerParts,
  { groups }: Inspection,
): Promise<Finding[]> {
  const stored = storedObstacle(state, source.id);
  // The standby may have another user than the drill, so its own word counts first.
  const obstacle = stored === "behind" ? ((await cutObstacleOf(source)) ?? stored) : stored;
  const transactions =
    obstacle === null
      ? ok("transactions", "Transactions are copied whole, together with the offsets that they have committed.")
      : warning(
          "transactions",
          `After a forced switch, exactly-once programs may repeat the input of their last transactions, and these may be incomplete, because ${cutObstacles[obstacle].reason}.`,
          cutObstacles[obstacle].repair,
        );
  return [transactions, ...(await checkQueues(target, groups.groups))];
}

async function checkQueues(target: Cluster, groups: readonly Group[]): Promise<Finding[]> {
  const ids = new Set(groups.filter(({ isShare }) => isShare).map(({ id }) => id));
  if (ids.size === 0) return [];
  const copies = await readGroups(target, () => true);
  const lacking = [...groups, ...copies.groups]
    .filter(({ id, positions }) => ids.has(id) && positions.some(({ deliveries }) => deliveries === undefined))
    .map(({ id }) => id);
  if (lacking.length === 0) return [ok("queues", "The acknowledgements of share groups are copied.")];
  const text = `After any switch, the share groups ${someNames([...new Set(lacking)])} repeat all records that they have accepted beyond their first unfinished one, because Apache Kafka and earlier releases exchange only start offsets.`;
  return [warning("queues", text, "let them finish their records before a planned switch")];
}
