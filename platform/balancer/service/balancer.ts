// One instance of the balancer: it follows the balancer's topic, takes part in the election, and works while it leads.
import { Admin, type ClientOptions, KafkaError } from "@blumfeld/client";
import { type Clock, type Logger, mebibyte, onAbort, sleep, type Timers, unlessAborted } from "@blumfeld/core/base";
import { LeaderElection, type LeaderElectionOptions, TopicTable } from "@blumfeld/service";
import {
  BalancerState,
  balancerGroup,
  balancerTopic,
  type FinishedMove,
  type SettingTexts,
  type StateRecord,
  tuningOf,
} from "../state/index.ts";
import { BalancerLoop } from "./balancer-loop.ts";

export interface BalancerOptions extends Pick<LeaderElectionOptions, "address" | "sessionTimeoutMs"> {
  readonly client: ClientOptions;
  readonly settings: SettingTexts;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  onFinished(move: FinishedMove): void;
  /** Called if the instance can no longer read its topic or take part in the election. */
  onError(error: unknown): void;
}

const retryMs = 2_000;
/** A request that is retried for longer would act on a cluster state that is out of date. */
const apiTimeoutMs = 15_000;
/** Commands read the whole topic, and only closed segments are compacted. */
const segmentBytes = mebibyte;

export class Balancer {
  readonly state = new BalancerState();
  /** Why the last step has failed; null if it has not. */
  trouble: string | null = null;
  isActive = false;
  readonly #options: BalancerOptions;
  readonly #admin: Admin;
  #table: TopicTable | null = null;
  #election: Promise<LeaderElection | undefined> = Promise.resolve(undefined);
  /** Aborts when the leader changes, which ends this instance's loop if it was the leader. */
  #ending = new AbortController();
  #isClosed = false;

  constructor(options: BalancerOptions) {
    this.#options = options;
    this.#admin = new Admin({ ...options.client, apiTimeoutMs });
  }

  /** Resolves when the topic is read. The election continues in the background. */
  async start(): Promise<void> {
    const { address, client, onError, sessionTimeoutMs = 10_000 } = this.#options;
    const table = await TopicTable.open({
      client,
      topic: balancerTopic,
      transactionalId: balancerGroup,
      replicationFactorMin: 1,
      configs: { "segment.bytes": String(segmentBytes) },
      onRecord: (record) => this.state.apply(record.keyText(), record.valueText()),
      onError,
    });
    this.#table = table;
    this.#election = LeaderElection.join({
      client,
      groupId: balancerGroup,
      protocolType: "balancer",
      address,
      sessionTimeoutMs,
      rebalanceTimeoutMs: sessionTimeoutMs,
      onLeader: (leader) => {
        this.#ending.abort();
        this.#ending = new AbortController();
        if (leader?.isSelf !== true || this.#isClosed) return;
        const ending = this.#ending;
        onAbort(leader.signal, () => ending.abort());
        this.#lead(table, ending.signal).catch(onError);
      },
      onError,
    }).catch((error) => void onError(error));
  }

  /** Moves that are in progress continue, and the next instance finishes them. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#ending.abort();
    await Promise.all([this.#admin.close(), this.#table?.close(), this.#election.then((one) => one?.close())]);
  }

  /**
   * Runs the balancer's loop until `signal` aborts. It first claims the topic, which fences the former leader's writes.
   * A step that fails with an error from Kafka is retried.
   */
  async #lead(table: TopicTable, signal: AbortSignal): Promise<void> {
    const { clock, logger, onFinished, settings, timers } = this.#options;
    const { state } = this;
    let isClaimed = false;
    const write = async (records: readonly StateRecord[]): Promise<void> => {
      signal.throwIfAborted();
      // After a write whose outcome is unknown, only a new claim settles what the topic holds.
      isClaimed = false;
      if (records.length > 0) await table.write(records, { signal });
      isClaimed = true;
    };
    const loop = new BalancerLoop({ admin: this.#admin, state, write, signal, clock, logger, onFinished });
    logger.info({}, "this instance balances the cluster");
    while (!signal.aborted) {
      this.isActive = true;
      let waitMs = retryMs;
      try {
        if (!isClaimed) await unlessAborted(table.claimWrites(), signal);
        isClaimed = true;
        // Settings that operators have stored in the topic override those of the file.
        const tuning = tuningOf({ ...settings, ...Object.fromEntries(state.setting) }, timers);
        waitMs = await unlessAborted(loop.step(tuning), signal);
        this.trouble = null;
      } catch (error) {
        if (signal.aborted) break;
        if (!(error instanceof KafkaError)) throw error;
        if (error.message !== this.trouble)
          logger.warn({ error: error.message }, "the balancer's step has failed, and is retried");
        this.trouble = error.message;
      }
      await sleep(timers, waitMs, signal);
    }
    this.isActive = false;
    this.trouble = null;
  }
}
