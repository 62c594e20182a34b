// Orders the catalog's changes on the instance that leads. Commits to different existing tables run side by side,
// because each waits for the store several times. Any other change runs alone.
import { OneAtATime, OneAtATimePerKey, unlessAborted } from "@blumfeld/core/base";
import {
  forward,
  forwardHeader,
  type HttpRequest,
  Leadership,
  type ServiceContext,
  type TableRecord,
  type TopicTable,
} from "@blumfeld/service";
import { refusal } from "./errors.ts";
import { delegationHeader } from "./file-access.ts";
import type { CatalogState, Name } from "./state.ts";

type Context = Pick<ServiceContext, "peerFetch" | "timers">;

export const clusterMsMax = 20_000;

/** Waits for work on the catalog's topic. If it fails or takes too long, rejects with an error of this type. */
export const withClusterTimeout = (work: Promise<void>, type: Parameters<typeof refusal>[0]): Promise<void> =>
  unlessAborted(work, AbortSignal.timeout(clusterMsMax)).catch((error: Error) => {
    throw refusal(type, `the Kafka cluster with the catalog's topic is unavailable: ${error.message}`);
  });

/** Each commit holds the old and the new metadata of its table. */
const commitsAtOnceMax = 32;

export class ChangeQueue {
  readonly leadership: Leadership;
  readonly #context: Context;
  readonly #topic: TopicTable;
  /** The generation in which this instance has fenced all other writers. Null after a write with an unknown outcome. */
  #claimedGeneration: number | null = null;
  readonly #state: CatalogState;
  /** A change that has to run alone holds this until it has ended, and a commit only until it has begun. */
  readonly #entry = new OneAtATime();
  readonly #commits = new OneAtATimePerKey<string>();
  readonly #running = new Set<Promise<unknown>>();
  readonly #writes = new OneAtATime();

  constructor(context: Context, topic: TopicTable, state: CatalogState) {
    this.#state = state;
    this.leadership = new Leadership(context.timers);
    this.#context = context;
    this.#topic = topic;
  }

  /**
   * Calls `run` if this instance leads, and otherwise forwards the request to the leader. A request that was forwarded
   * already is not forwarded again. `table` is null unless `run` is a commit that changes only this table.
   */
  async onLeader(request: HttpRequest, table: Name | null, run: () => Promise<unknown>): Promise<unknown> {
    const outcomeUnknown = (reason: string) =>
      refusal("CommitStateUnknown", `no response from the instance that leads, ${reason}`);
    let leader = await this.leadership.current();
    while (leader !== null) {
      if (leader.isSelf) return this.#enqueue(run, table, request.signal);
      if (request.headers[forwardHeader] !== undefined) break;
      const response = await forward(
        this.#context.peerFetch,
        leader.url,
        `${request.path}?${request.query}`,
        request,
        [delegationHeader],
        outcomeUnknown,
      );
      // Null means that the leader could not be reached, so the loop waits for another one.
      if (response !== null) return response;
      leader = await this.leadership.current(leader);
    }
    throw noLeader();
  }

  /**
   * Writes records to the topic. If that fails, its outcome is unknown. `#claimedGeneration` then stays null, which
   * makes the next change claim the topic again: that fences all other writers, and settles what the topic holds.
   */
  write(records: readonly TableRecord[]): Promise<void> {
    return this.#writes.run(async () => {
      const claimed = this.#claimedGeneration;
      // A commit beside this one has failed, perhaps because another instance has led and changed this table too.
      if (claimed === null)
        throw refusal("ServiceUnavailable", "the catalog's topic has just failed, so nothing was stored; try again");
      this.#claimedGeneration = null;
      await withClusterTimeout(this.#topic.write(records), "CommitStateUnknown");
      this.#claimedGeneration = claimed;
    });
  }

  /** Makes a change that no request has asked for. */
  async store(plan: () => readonly TableRecord[]): Promise<void> {
    await this.#enqueue(async () => {
      const records = plan();
      if (records.length > 0) await this.write(records);
    }, null);
  }

  /** Calls `run` after the earlier changes that concern it have ended, and the other writers are fenced. */
  async #enqueue(run: () => Promise<unknown>, table: Name | null, signal?: AbortSignal): Promise<unknown> {
    const key = JSON.stringify(table);
    const { outcome } = await this.#entry.run(async () => {
      await this.#commits.settled(key);
      while (this.#running.size >= commitsAtOnceMax) await Promise.race(this.#running);
      // While a write runs, the topic counts as not claimed.
      const isBeside = await this.#writes.run(
        () => table !== null && this.#isClaimed && this.#state.has("table", table),
      );
      if (!isBeside) await this.#commits.allSettled();
      const { leader } = this.leadership;
      if (leader?.isSelf !== true || signal?.aborted) throw noLeader();
      if (isBeside) {
        const outcome = this.#commits.run(key, run);
        const ended: Promise<unknown> = this.#commits.settled(key).then(() => this.#running.delete(ended));
        this.#running.add(ended);
        return { outcome };
      }
      if (!this.#isClaimed) await withClusterTimeout(this.#topic.claimWrites(), "ServiceUnavailable");
      this.#claimedGeneration = leader.generation;
      return { outcome: await run() };
    });
    return outcome;
  }

  get #isClaimed(): boolean {
    return this.#claimedGeneration === this.leadership.leader?.generation;
  }
}

const noLeader = () => refusal("ServiceUnavailable", "no instance of the catalog leads; try again in a moment");
