// Measures how far a query that is being rebuilt has read, and decides when it has caught up.
import type { Admin, TopicPartitionInput } from "@blumfeld/client";
import { readAhead } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { stagingTopicOf } from "../base/names.ts";
import { hasCode, offsetsOf } from "../users/user-cluster.ts";

export interface Position {
  readonly name: string;
  readonly first: number;
  readonly committed: number;
  readonly end: number;
}

const nameOf = ({ partition, topic }: TopicPartitionInput): string => topicPartitionKey(topic, partition);

/**
 * Returns the first, the committed and the end offset of each partition of a query's sources, and of the topics between
 * its steps.
 */
export async function positionsOf(admin: Admin, groupId: string, sources: readonly string[]): Promise<Position[]> {
  // The committed offsets are fetched before the ends. The ends of the topics between the steps then include all that
  // was made from the committed input, so the query cannot seem to be done while some of that is unread.
  const offsets = await admin.listGroupOffsets(groupId).catch((error: unknown) => {
    if (hasCode(error, "GROUP_ID_NOT_FOUND")) return [];
    throw error;
  });
  const committedOf = new Map(offsets.map((offset) => [nameOf(offset), offset.offset]));
  const isBetween = (name: string) =>
    name.startsWith(`${groupId}-`) && /-(repartition|topic)$/.test(name) && name !== stagingTopicOf(groupId);
  const between = (await admin.listTopics()).map(({ name }) => name).filter(isBetween);
  const positions: Position[] = [];
  const boundsOf = (topic: string) =>
    Promise.all([topic, offsetsOf(admin, topic, "earliest"), offsetsOf(admin, topic, "latest")]);
  for await (const [topic, firsts, ends] of readAhead(new Set([...sources, ...between]), boundsOf)) {
    for (const end of ends) {
      const name = nameOf(end);
      const first = firsts.find(({ partition }) => partition === end.partition)?.offset ?? 0;
      const committed = Math.min(Math.max(first, committedOf.get(name) ?? 0), end.offset);
      // Streams deletes what it has read from its internal topics, so progress in those is counted from offset 0.
      positions.push({ name, first: sources.includes(topic) ? first : 0, committed, end: end.offset });
    }
  }
  return positions;
}

/**
 * So many quick rounds in a row show that a query keeps up. A round ends when the query has passed the ends that its
 * topics had when the round began.
 */
const quickRoundsMin = 3;

/** A query that gets records all the time never reaches the ends. It has caught up if it follows them closely. */
export class CatchUp {
  readonly #roundMsMax: number;
  #round: { readonly startedMs: number; readonly ends: ReadonlyMap<string, number> } | null = null;
  #quickCount = 0;

  constructor(roundMsMax: number) {
    this.#roundMsMax = roundMsMax;
  }

  /**
   * Call this repeatedly with the query's present positions. It is true if the query is at the ends of all its topics,
   * or if `quickRoundsMin` rounds in a row have each taken at most `roundMsMax`. A round notes the topics' end offsets,
   * and is over when the query has committed all of them.
   */
  hasCaughtUp(positions: readonly Position[], nowMs: number): boolean {
    if (positions.every(({ committed, end }) => committed >= end)) return true;
    const round = this.#round;
    if (round !== null) {
      if (positions.some(({ committed, name }) => committed < (round.ends.get(name) ?? 0))) return false;
      this.#quickCount = nowMs - round.startedMs <= this.#roundMsMax ? this.#quickCount + 1 : 0;
    }
    this.#round = { startedMs: nowMs, ends: new Map(positions.map(({ end, name }) => [name, end])) };
    return this.#quickCount >= quickRoundsMin;
  }
}
