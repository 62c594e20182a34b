// Reads a *cut* of a cluster: the groups' offsets and the partitions' ends at a point where each transaction is either
// committed everywhere or nowhere. The brokers hold new commits meanwhile, which only Blumfeld's can.
import { KafkaError } from "@blumfeld/client";
import { randomUuid, sleep } from "@blumfeld/core/base";
import { originalProducerId } from "@blumfeld/core/model";
import { ApiKey, ErrorCode, type ListTransactionsResponse } from "@blumfeld/core/protocol";
import { systemRandom } from "@blumfeld/host/process";
import { asKafkaError, type Cluster, type CutObstacle, type ReadGroups, readGroups } from "../base/index.ts";
import type { Cursor } from "./cursor.ts";
import type { LogCopier } from "./log-copier.ts";

type Held = NonNullable<ListTransactionsResponse["held"]>;
type SourceObstacle = Extract<CutObstacle, "unsupported" | "refused" | "unsettled" | "chained">;

export interface CutReading {
  /** Null if the cut is exact. */
  readonly obstacle: SourceObstacle | null;
  /** Null if the commits could not be held, and nothing was read. */
  readonly groups: ReadGroups | null;
  /** The producers that have committed offsets in transactions. */
  readonly offsetProducers: readonly number[];
}

/** What a checkpoint of a backup stores about its cut. */
export interface StoredCut {
  readonly isExact: boolean;
  readonly offsetProducers: readonly number[];
}

const requestMsMax = 1_000;
/** After commits have waited, they run freely for this many times as long. So they lose at most a tenth of the time. */
const restFactor = 9;
/** A source that cannot hold commits is asked again after this time, since it may be upgraded, or permit it. */
const obstacleMsMax = 60_000;

/** Sends one step of a hold to all brokers. Returns the responses, and why any is missing. */
async function askBrokers(
  { admin, nodeIds }: Cluster,
  action: "ask" | "begin" | "end",
  id: string,
): Promise<{ responses: Held[]; obstacle: SourceObstacle | null }> {
  // Brokers that do not know the tag list the transactions of this producer, which does not exist.
  const request = { stateFilters: [], producerIdFilters: [-1n], hold: { action, id } };
  const options = { isSentOnce: true, timeoutMs: requestMsMax };
  const ask = async (nodeId: number): Promise<Held | SourceObstacle> => {
    const response = await admin.request({ nodeId }, ApiKey.ListTransactions, request, options).catch(asKafkaError);
    if (response instanceof KafkaError) return response.code === "UNSUPPORTED_VERSION" ? "unsupported" : "unsettled";
    return response.held ?? (response.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED ? "refused" : "unsupported");
  };
  const outcomes = await Promise.all(nodeIds.map(ask));
  return {
    responses: outcomes.filter((outcome) => typeof outcome !== "string"),
    obstacle: (["unsupported", "refused", "unsettled"] as const).find((one) => outcomes.includes(one)) ?? null,
  };
}

/** Why the source would not hold its commits for this user now; null if it would. This holds nothing. */
export async function cutObstacleOf(source: Cluster): Promise<SourceObstacle | null> {
  return (await askBrokers(source, "ask", "")).obstacle;
}

/** Whether every broker has kept the hold, and every partition of `__transaction_state` was led by one of them. */
function isEveryShardHeld(responses: readonly Held[]): boolean {
  const held = new Set(responses.flatMap(({ shards }) => shards));
  return responses.every(({ isKept, shardCount }) => isKept && shardCount === held.size);
}

export class CutReader {
  readonly #source: Cluster;
  #lasting: { readonly obstacle: SourceObstacle; readonly untilMs: number } | null = null;
  #restUntilMs = 0;

  constructor(source: Cluster) {
    this.#source = source;
  }

  /** How long the next reading would wait, to spare the source's producers. */
  get restMs(): number {
    return Math.max(0, this.#restUntilMs - this.#source.clock.monotonicMs());
  }

  /**
   * Holds the source's commits, reads its topics and groups, and calls `readEnds`, which returns whether it has got
   * the end of every partition. If the commits cannot be held, it reads nothing.
   */
  async read(isWanted: (topic: string) => boolean, readEnds: () => Promise<boolean>): Promise<CutReading> {
    const source = this.#source;
    // A topic that has not parted from its parent gets its markers from a standby, and not from the coordinators.
    const isChained = [...source.topics.values()].some(
      ({ ancestors, name }) => ancestors?.[0]?.ends === null && isWanted(name),
    );
    const obstacle = isChained ? "chained" : await this.#obstacle();
    if (obstacle !== null) return { obstacle, groups: null, offsetProducers: [] };
    const id = randomUuid(source.options.ports?.random ?? systemRandom);
    let groups: ReadGroups | null = null;
    let isRead = false;
    let ended: Awaited<ReturnType<typeof askBrokers>>;
    try {
      const begun = await askBrokers(source, "begin", id);
      if (begun.obstacle === null && begun.responses.every(({ isKept }) => isKept)) {
        // The groups come first, because programs without transactions go on, and commit after they have written.
        [groups] = await Promise.all([readGroups(source, isWanted), source.refresh()]);
        isRead = (await readEnds()) && ![...groups.failures.values()].some(({ retriable }) => retriable);
      }
    } finally {
      ended = await askBrokers(source, "end", id);
      const delayMs = Math.max(0, ...ended.responses.map((response) => response.delayMs));
      this.#restUntilMs = source.clock.monotonicMs() + restFactor * delayMs;
    }
    const isExact = isRead && ended.obstacle === null && isEveryShardHeld(ended.responses);
    const ids = ended.responses.flatMap(({ offsetProducers }) => offsetProducers);
    const offsetProducers = [...new Set(ids)].map((producerId) => originalProducerId(Number(producerId)));
    return { obstacle: isExact ? null : "unsettled", groups, offsetProducers };
  }

  /**
   * Does what `copier.readEnds` does, at a cut if possible. `groups` is null if those that the caller has read before
   * must serve, and `cut` is null if the source never gives this user one.
   */
  async readCheckpoint(
    copier: LogCopier,
    cursors: readonly Cursor[],
    isWanted: (topic: string) => boolean,
  ): Promise<{ reached: Cursor[]; groups: ReadGroups | null; cut: StoredCut | null }> {
    const withStarts = true;
    const known = new Set(cursors.map(({ partition, topicId }) => `${topicId} ${partition}`));
    let reached: Cursor[] | undefined;
    const { groups, obstacle, offsetProducers } = await this.read(isWanted, async () => {
      reached = await copier.readEnds(cursors, withStarts);
      const responded = new Set(reached);
      // A transaction may have written to a partition that was created since the cursors were.
      const topics = [...this.#source.topics.values()].filter(({ name }) => isWanted(name));
      return (
        topics.every(({ id, partitions }) => known.has(`${id} ${partitions.length - 1}`)) &&
        cursors.every((cursor) => responded.has(cursor) || cursor.isStopped)
      );
    });
    const isExact = obstacle === null;
    return {
      reached: reached ?? (await copier.readEnds(cursors, withStarts)),
      groups: isExact ? groups : null,
      cut: isExact || obstacle === "unsettled" ? { isExact, offsetProducers } : null,
    };
  }

  /** All brokers are asked before any holds, so that none does so while the request to a dead one times out. */
  async #obstacle(): Promise<SourceObstacle | null> {
    const { clock, timers } = this.#source;
    if (this.#lasting !== null && clock.monotonicMs() < this.#lasting.untilMs) return this.#lasting.obstacle;
    await sleep(timers, this.restMs);
    const obstacle = await cutObstacleOf(this.#source);
    if (obstacle !== null && obstacle !== "unsettled")
      this.#lasting = { obstacle, untilMs: clock.monotonicMs() + obstacleMsMax };
    return obstacle;
  }
}
