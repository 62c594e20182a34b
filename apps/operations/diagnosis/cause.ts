// Finds out why a group is behind: the first cause that fits. The result depends only on the facts passed in, so every case can be tested without a cluster.

interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** Why a group is behind: the first of these causes that applies. In the list of groups, null means that the group keeps up. */
export type Cause =
  | { readonly kind: "nobody"; readonly sinceMs: number | null }
  /** `times`: how often the group was found rebalancing; a long rebalance may count several times. `members` come and go. */
  | {
      readonly kind: "rebalancing";
      readonly times: number;
      readonly members?: readonly string[];
      readonly isEager?: boolean;
    }
  /**
   * The group's committed offset in a partition has not moved for a while, although there are records after it. `still`: the number of such partitions.
   * `partitions`: the number of all partitions for which the group has offsets.
   */
  | ({
      readonly kind: "stuck";
      readonly offset: number;
      readonly sinceMs: number;
      readonly still: number;
      readonly partitions: number;
      /** The group has never committed there, and `offset` is the partition's first. */
      readonly isUncommitted?: boolean;
      readonly awaitsDatabase?: boolean;
    } & Place)
  | ({ readonly kind: "transaction"; readonly transactionalId: string | null; readonly sinceMs: number | null } & Place)
  | ({ readonly kind: "uneven"; readonly share: number } & Place)
  | { readonly kind: "member"; readonly member: string; readonly share: number }
  /**
   * The group reads too slowly. `written` and `done`: records that are written and read each second. `caughtUpMs`: how long the group needs to catch up at this
   * pace; null: it never does.
   */
  | {
      readonly kind: "slow";
      readonly written: number;
      readonly done: number;
      readonly caughtUpMs: number | null;
      readonly needs?: { readonly members: number; readonly morePartitions: boolean };
    };

export interface PartitionFacts extends Place {
  readonly behind: number;
  readonly committed: number;
  /** Whether the group has never committed there. `committed` is then the partition's first offset. */
  readonly isUncommitted?: boolean;
  /** Whether its worker has noted that it waits for its database. */
  readonly awaitsDatabase?: boolean | undefined;
  /** Whether it gets far more records than the others, if that is known. */
  readonly isHot?: boolean;
  /** Since when the group's committed offset in this partition has not moved. */
  readonly stillSinceMs: number;
  /** The open transaction for whose end consumers with isolation.level=read_committed have to wait at the offset `committed`. Null if there is none. */
  readonly transaction: { readonly id: string | null; readonly sinceMs: number | null } | null;
}

export interface GroupFacts {
  readonly nowMs: number;
  readonly state: string;
  /** Since when the group has no members; null if it has some, or if that is not known. */
  readonly emptySinceMs: number | null;
  /** How many times the group was found rebalancing while it was watched. */
  readonly rebalances: number;
  /** The partitions in which the group is behind. */
  readonly behind: readonly PartitionFacts[];
  /** How many partitions the group has offsets for. */
  readonly partitionCount: number;
  readonly members?: readonly { readonly name: string; readonly partitions: readonly Place[] }[];
  /** Records written each second; null if not known yet. */
  readonly written: number | null;
  readonly done: number | null;
}

/** A committed offset that has not moved for this long stands still. Consumers commit every five seconds unless they are told otherwise. */
export const stillMsMin = 20_000;
export const rebalancesMin = 5;
/** A lag of more seconds of reading than this is not explained by the commit interval. */
const backlogSecondsMin = 7;
const memberShareMin = 0.8;
const unevenShareMin = 0.6;
const unevenPartitionsMin = 3;
const unevenRecordsMin = 1_000;

/** The default limits are for a watch of ten minutes. */
export function causeOf(facts: GroupFacts, limits = { stillMsMin, rebalancesMin }): Cause | null {
  const { behind, nowMs } = facts;
  if (behind.length === 0) return null;
  if (facts.state === "Empty" || facts.state === "Dead") return { kind: "nobody", sinceMs: facts.emptySinceMs };
  if (facts.rebalances >= limits.rebalancesMin) return { kind: "rebalancing", times: facts.rebalances };
  const isStill = ({ stillSinceMs }: PartitionFacts): boolean => nowMs - stillSinceMs >= limits.stillMsMin;
  const still = behind.filter(isStill);
  const held = still.find(({ transaction }) => transaction !== null);
  if (held !== undefined) {
    const { partition, topic, transaction } = held;
    return { kind: "transaction", topic, partition, transactionalId: transaction!.id, sinceMs: transaction!.sinceMs };
  }
  const readers = readersOf(facts);
  const working = readers.filter(({ name }) => name !== null).length;
  // A slow member works through one partition after the other. While it has a backlog that moves, the others only wait.
  const backlogMin = (Math.max(facts.done ?? 0, 1) / Math.max(working, 1)) * backlogSecondsMin;
  const stuck = readers.flatMap(({ late }) =>
    lagIn(late.filter((one) => !isStill(one))) >= backlogMin ? [] : late.filter(isStill),
  );
  // A missing commit may be harmless, so it must not hide an offset that stands.
  const standing = stuck.filter(({ isUncommitted }) => isUncommitted !== true);
  const longest = most(standing.length > 0 ? standing : stuck, ({ stillSinceMs }) => -stillSinceMs);
  if (longest !== null) {
    const { committed: offset, partition, stillSinceMs: sinceMs, topic } = longest;
    const counts = { still: still.length, partitions: facts.partitionCount };
    return {
      kind: "stuck",
      topic,
      partition,
      offset,
      sinceMs,
      ...counts,
      ...(longest.isUncommitted && { isUncommitted: true }),
      ...(stuck.some(({ awaitsDatabase }) => awaitsDatabase) && { awaitsDatabase: true }),
    };
  }
  const total = lagIn(behind);
  const largest = most(behind, (one) => one.behind)!;
  const share = largest.behind / total;
  if (
    (largest.isHot ?? facts.partitionCount >= unevenPartitionsMin) &&
    total >= unevenRecordsMin &&
    share >= unevenShareMin
  )
    return { kind: "uneven", topic: largest.topic, partition: largest.partition, share };
  const slowest = most(readers, ({ late }) => lagIn(late))!;
  const own = lagIn(slowest.late);
  if (working > 1 && slowest.name !== null && slowest.isAllLate && own >= Math.max(total * memberShareMin, backlogMin))
    return { kind: "member", member: slowest.name, share: own / total };
  if (facts.written === null || facts.done === null) return null;
  const gain = facts.done - facts.written;
  // A group that reads faster than producers write, and would catch up within seconds, counts as keeping up.
  const caughtUpMs = gain > 0 ? (total / gain) * 1000 : null;
  if (caughtUpMs !== null && caughtUpMs < stillMsMin) return null;
  if (total < Math.max(facts.done, 1) * 10) return null;
  const slow = { kind: "slow", written: facts.written, done: facts.done, caughtUpMs } as const;
  if (caughtUpMs !== null || working === 0 || facts.done === 0) return slow;
  const members = Math.floor((working * facts.written) / facts.done) + 1;
  return { ...slow, needs: { members, morePartitions: members > facts.partitionCount } };
}

const lagIn = (partitions: readonly PartitionFacts[]): number => partitions.reduce((sum, one) => sum + one.behind, 0);

/** The lagging partitions of each member that has any assigned, and last, without a name, those of no known member. */
function readersOf({ behind, members = [] }: GroupFacts) {
  const keyOf = ({ partition, topic }: Place): string => `${topic}-${partition}`;
  const rest = new Map(behind.map((one) => [keyOf(one), one]));
  const known = members
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ name, partitions }) => {
      const late = partitions.flatMap((place) => rest.get(keyOf(place)) ?? []);
      for (const place of late) rest.delete(keyOf(place));
      return { name, late, isAllLate: late.length === partitions.length };
    });
  return [...known, { name: null, late: [...rest.values()], isAllLate: false }];
}

function most<Item>(items: readonly Item[], of: (item: Item) => number): Item | null {
  return items.reduce<Item | null>((best, item) => (best === null || of(item) > of(best) ? item : best), null);
}
