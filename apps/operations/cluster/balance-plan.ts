// Plans replica moves, by these rules in their order: every replica is on a registered broker; the replicas of a
// partition are in as many racks and on as many hosts as there are; all brokers have about the same number of replicas,
// and of preferred leaders. The same cluster always gets the same plan.
import { type BrokerPlace, Spread } from "./spread.ts";

export interface PlacedPartition {
  readonly topic: string;
  readonly partition: number;
  /** Broker ids. The first is the preferred leader. */
  readonly replicas: readonly number[];
}

export interface PlannedMove extends PlacedPartition {
  readonly from: readonly number[];
}

type Placed = { topic: string; partition: number; replicas: number[]; from: readonly number[] };

/** A fenced broker may only be restarting, so it keeps its replicas and gets no new ones. */
export function planBalance(partitions: readonly PlacedPartition[], brokers: readonly BrokerPlace[]): PlannedMove[] {
  const live = new Set(brokers.filter(({ isFenced }) => isFenced !== true).map(({ nodeId }) => nodeId));
  // Without a live replica there is nothing to copy from.
  const movable = partitions.filter(({ replicas }) => replicas.some((id) => live.has(id)));
  return new Layout(movable, brokers, null).plan();
}

/**
 * Puts a topic's partitions on these brokers, which take them in turn. If that would leave replicas in one rack or on one
 * host although they could be apart, the replicas stay where they are as far as possible instead. `count`: the new
 * replication factor, which may not exceed the number of brokers.
 */
export function planReassignment(
  partitions: readonly PlacedPartition[],
  brokers: readonly BrokerPlace[],
  count: number | null,
): PlannedMove[] {
  const inTurn = partitions.map((one) => ({
    ...one,
    from: one.replicas,
    replicas: Array.from(
      { length: count ?? one.replicas.length },
      (_, at) => brokers[(one.partition + at) % brokers.length]!.nodeId,
    ),
  }));
  const layout = new Layout(
    partitions,
    brokers.map((broker) => ({ ...broker, isFenced: false })),
    count,
  );
  return inTurn.some(({ replicas }) => layout.apart(replicas) !== null) ? layout.plan() : inTurn;
}

class Layout {
  readonly #placed: readonly Placed[];
  readonly #spread: Spread;
  readonly #known: ReadonlySet<number>;
  readonly #count: number | null;
  /** The number of replicas of each live broker. */
  readonly #held: Map<number, number>;

  constructor(partitions: readonly PlacedPartition[], brokers: readonly BrokerPlace[], count: number | null) {
    this.#placed = partitions.map((one) => ({ ...one, replicas: [], from: one.replicas }));
    this.#spread = new Spread(brokers);
    this.#known = new Set(brokers.map(({ nodeId }) => nodeId));
    this.#count = count;
    this.#held = new Map(brokers.filter(({ isFenced }) => isFenced !== true).map(({ nodeId }) => [nodeId, 0]));
    for (const one of this.#placed) this.#set(one, one.from);
  }

  plan(): PlannedMove[] {
    // A partition stays as it is if too few brokers are left: the controller accepts no list with an unknown broker.
    const whole = this.#placed.filter((one) => this.#complete(one));
    // Each step raises a partition's score, or keeps it and brings the numbers of two brokers closer. So this ends.
    for (let isChanged = true; isChanged; ) {
      isChanged = false;
      for (const one of whole)
        for (let better = this.apart(one.replicas); better !== null; better = this.apart(one.replicas))
          this.#set(one, better);
      while (this.#evenOut(whole)) isChanged = true;
    }
    this.#spreadLeaders(whole);
    return whole.filter(({ from, replicas }) => replicas.join() !== from.join());
  }

  /** The replicas with one of them moved so that they are further apart; null if no move does that. */
  apart(replicas: readonly number[]): number[] | null {
    const { length } = replicas;
    if (this.#spread.racks(replicas) === length && this.#spread.hosts(replicas) === length) return null;
    const targets = this.#emptiestFirst().filter((id) => !replicas.includes(id));
    // Followers come first, so that the leader stays.
    const sources = replicas.filter((id) => this.#held.has(id)).reverse();
    const choices = targets.flatMap((to) => sources.map((from) => replaced(replicas, from, to)));
    const best = this.#safest([[...replicas], ...choices]);
    return choices.includes(best) ? best : null;
  }

  /** Gives the partition its number of replicas on known brokers. False if there are too few. */
  #complete(one: Placed): boolean {
    const count = this.#count ?? one.from.length;
    let replicas = one.from.filter((id) => this.#known.has(id));
    while (replicas.length > count)
      replicas = this.#safest(replicas.map((id) => replicas.filter((other) => other !== id)).reverse());
    while (replicas.length < count) {
      const targets = this.#emptiestFirst().filter((id) => !replicas.includes(id));
      if (targets.length === 0) return false;
      replicas = this.#safest(targets.map((id) => [...replicas, id]));
    }
    this.#set(one, replicas);
    return true;
  }

  /** Moves a replica from a broker with many to one with few, unless that brings it closer to the partition's others. */
  #evenOut(placed: readonly Placed[]): boolean {
    const order = this.#emptiestFirst();
    for (const to of order) {
      for (const from of order.toReversed()) {
        if (this.#held.get(from)! - this.#held.get(to)! <= 1) break;
        const found = placed.find(
          ({ replicas }) =>
            replicas.includes(from) &&
            !replicas.includes(to) &&
            this.#spread.score(replaced(replicas, from, to)) >= this.#spread.score(replicas),
        );
        if (found === undefined) continue;
        this.#set(found, replaced(found.replicas, from, to));
        return true;
      }
    }
    return false;
  }

  #spreadLeaders(placed: readonly Placed[]): void {
    const leads = new Map([...this.#held.keys()].map((id) => [id, 0]));
    const count = (id: number, more: number): unknown => leads.has(id) && leads.set(id, leads.get(id)! + more);
    for (const { replicas } of placed) count(replicas[0]!, 1);
    for (const { replicas } of placed) {
      const leader = replicas[0]!;
      if (!leads.has(leader)) continue;
      const least = replicas.reduce((best, id) => (leads.has(id) && leads.get(id)! < leads.get(best)! ? id : best));
      if (leads.get(leader)! - leads.get(least)! <= 1) continue;
      replicas[replicas.indexOf(least)] = leader;
      replicas[0] = least;
      count(leader, -1);
      count(least, 1);
    }
  }

  /** The first of the choices with the highest score. */
  #safest(choices: readonly number[][]): number[] {
    const scores = choices.map((ids) => this.#spread.score(ids));
    return choices[scores.indexOf(Math.max(...scores))]!;
  }

  #emptiestFirst(): number[] {
    return [...this.#held].sort(([one, a], [other, b]) => a - b || one - other).map(([id]) => id);
  }

  #set(one: Placed, replicas: readonly number[]): void {
    for (const id of one.replicas) if (this.#held.has(id)) this.#held.set(id, this.#held.get(id)! - 1);
    for (const id of replicas) if (this.#held.has(id)) this.#held.set(id, this.#held.get(id)! + 1);
    one.replicas = [...replicas];
  }
}

const replaced = (ids: readonly number[], from: number, to: number): number[] =>
  ids.map((id) => (id === from ? to : id));
