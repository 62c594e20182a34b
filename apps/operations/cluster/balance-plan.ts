// Plans the fewest replica moves after which all brokers have about the same number of replicas. Replicas stay in different racks as long as there are enough
// racks.

export interface PlacedPartition {
  readonly topic: string;
  readonly partition: number;
  /** Broker ids. The first is the preferred leader. */
  readonly replicas: readonly number[];
}

export interface PlannedMove extends PlacedPartition {
  readonly from: readonly number[];
}

export interface BrokerPlace {
  readonly nodeId: number;
  readonly rack: string | null;
}

/**
 * Moves one replica at a time from a broker with many replicas to one with few, until their numbers of replicas differ by one at most or the racks allow no
 * further move. Then reorders the replicas of partitions, so that the preferred leaders are balanced too. The same cluster always gets the same plan.
 */
export function planBalance(partitions: readonly PlacedPartition[], brokers: readonly BrokerPlace[]): PlannedMove[] {
  const placed = partitions.map((one) => ({ ...one, replicas: [...one.replicas], from: one.replicas }));
  const rackOf = new Map(brokers.map(({ nodeId, rack }) => [nodeId, rack]));
  const held = new Map(brokers.map(({ nodeId }) => [nodeId, 0]));
  for (const { replicas } of placed) for (const id of replicas) if (held.has(id)) held.set(id, held.get(id)! + 1);
  while (moveOne(placed, held, rackOf)) {
    // The loop ends, because each move brings the numbers of replicas of two brokers closer together.
  }
  spreadLeaders(placed, brokers);
  return placed.filter(({ from, replicas }) => replicas.some((id, index) => id !== from[index]));
}

type Placed = { topic: string; partition: number; replicas: number[]; from: readonly number[] };

function moveOne(
  placed: readonly Placed[],
  held: Map<number, number>,
  rackOf: ReadonlyMap<number, string | null>,
): boolean {
  const order = [...held].sort(([one, a], [other, b]) => a - b || one - other);
  for (const [to, least] of order) {
    for (const [from, most] of [...order].reverse()) {
      if (most - least <= 1) break;
      const found = placed.find(({ replicas }) => replicas.includes(from) && mayTake(replicas, from, to, rackOf));
      if (found === undefined) continue;
      found.replicas[found.replicas.indexOf(from)] = to;
      held.set(from, most - 1);
      held.set(to, least + 1);
      return true;
    }
  }
  return false;
}

/**
 * Whether a partition with these `replicas` may move one of them from broker `from` to broker `to`. The new broker must not have a replica of the partition
 * yet. Its rack must not have one either, unless `from` and `to` are in the same rack.
 */
function mayTake(
  replicas: readonly number[],
  from: number,
  to: number,
  rackOf: ReadonlyMap<number, string | null>,
): boolean {
  if (replicas.includes(to)) return false;
  const rack = rackOf.get(to) ?? null;
  if (rack === null || rack === rackOf.get(from)) return true;
  return !replicas.some((id) => id !== from && rackOf.get(id) === rack);
}

function spreadLeaders(placed: readonly Placed[], brokers: readonly BrokerPlace[]): void {
  const leads = new Map(brokers.map(({ nodeId }) => [nodeId, 0]));
  for (const { replicas } of placed) leads.set(replicas[0]!, (leads.get(replicas[0]!) ?? 0) + 1);
  for (const { replicas } of placed) {
    const [leader] = replicas;
    const least = replicas.reduce((best, id) => ((leads.get(id) ?? 0) < (leads.get(best) ?? 0) ? id : best), leader!);
    if ((leads.get(leader!) ?? 0) - (leads.get(least) ?? 0) <= 1) continue;
    replicas[replicas.indexOf(least)] = leader!;
    replicas[0] = least;
    leads.set(leader!, leads.get(leader!)! - 1);
    leads.set(least, leads.get(least)! + 1);
  }
}
