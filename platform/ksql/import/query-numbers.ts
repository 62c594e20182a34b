// Keeps new queries from getting an id that ksqlDB has used. With that id, they would meet its offsets and its state.
import type { Catalog } from "../catalog/catalog.ts";
import type { Change } from "../engine/index.ts";
import { applicationIdOf } from "../server/base/names.ts";
import type { OldCluster } from "./old-cluster.ts";

const generatedId = /^((?:CSAS|CTAS|CST)_.*|INSERTQUERY)_(\d{1,9})$/;
const highestNumberIn = (ids: readonly string[]): number =>
  ids.reduce((max, id) => Math.max(max, Number(generatedId.exec(id)?.[2] ?? -1)), -1);

export class QueryNumbers {
  /** The highest number of a query that has left a group or a topic behind. */
  readonly #leftMax: number;
  #last: number;

  /**
   * Finds the highest number in the query ids that are in use: in the names of the groups and topics that ksqlDB has
   * left (`#leftMax`), in its commands, and in our catalog. New ids get numbers above all of them.
   */
  constructor(serviceId: string, { groups, topics }: OldCluster, catalog: Catalog, oldIds: readonly string[]) {
    const prefix = applicationIdOf(serviceId, "");
    const left = [...groups, ...topics.keys()].filter((name) => name.startsWith(prefix));
    // A name is the prefix, a query's id and, for a topic, a suffix such as `-KsqlTopic-Reduce-changelog`.
    this.#leftMax = highestNumberIn(left.map((name) => name.slice(prefix.length).replace(/(?<=_\d+)-.*/, "")));
    this.#last = Math.max(this.#leftMax, highestNumberIn([...oldIds, ...catalog.queries.keys()]));
  }

  /** Returns a query's id with a new number at its end, which no query has had: `CTAS_T_3` may become `CTAS_T_12`. */
  renumbered(id: string): string {
    this.#last++;
    return `${generatedId.exec(id)?.[1] ?? id}_${this.#last}`;
  }

  /**
   * Returns the empty commands that keep a server from giving out the number of an old query. A server's next number is
   * above the last offset of its command topic, and above the numbers of its queries. If no imported query has a number
   * that is high enough, these commands raise the offset.
   */
  padding(changes: readonly Change[]): Change[] {
    if (highestNumberIn(changes.flatMap(({ command }) => command?.query?.id ?? [])) >= this.#leftMax) return [];
    const command = { statement: "-- Reserves the number of a query of ksqlDB." };
    const change = { id: "import/NUMBER/reserve", command, message: "", effects: {} };
    return Array.from({ length: Math.max(this.#leftMax + 1 - changes.length, 0) }, () => change);
  }
}
