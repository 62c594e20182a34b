// How far the replicas of a partition are apart: in how many racks, and on how many hosts.

export interface BrokerPlace {
  readonly nodeId: number;
  readonly rack: string | null;
  /** As the broker advertises it. Brokers without one count as machines of their own. */
  readonly host?: string;
  readonly isFenced?: boolean | null;
}

export class Spread {
  readonly #places: ReadonlyMap<number, BrokerPlace>;

  constructor(brokers: readonly BrokerPlace[]) {
    this.#places = new Map(brokers.map((broker) => [broker.nodeId, broker]));
  }

  /** Brokers without a rack are in one rack together, as for the controller. */
  racks(ids: readonly number[]): number {
    return new Set(ids.map((id) => this.#places.get(id)?.rack ?? null)).size;
  }

  hosts(ids: readonly number[]): number {
    return new Set(ids.map((id) => this.#places.get(id)?.host ?? id)).size;
  }

  /** Higher is safer. One more rack outweighs any number of hosts. */
  score(ids: readonly number[]): number {
    return this.racks(ids) * (this.#places.size + 1) + this.hosts(ids);
  }
}
