// The share coordinator on this broker. Stores the share state in those partitions of `__share_group_state` that this broker leads. Other brokers store the
// rest. `anywhere` reads and writes share state on whichever broker stores it. Creates the internal topic when state is first stored.

import { sleep, type Uuid } from "@blumfeld/core/base";
import type { MetadataDelta } from "@blumfeld/core/controller";
import {
  memberErrorOfAppend,
  type ShareKey,
  type ShareOutcome,
  type ShareRead,
  type ShareState,
  type ShareStateDecision,
  ShareStateShard,
  type ShareWrite,
  shareKeyText,
} from "@blumfeld/core/coordinator";
import { shareGroupStateTopic } from "@blumfeld/core/model";
import { ErrorCode, type ShareCoordinatorRecord } from "@blumfeld/core/protocol";
import { ownOrigin } from "../controller/requests/controller-requests.ts";
import { TopicCreator } from "../metadata/internal-topics.ts";
import type { BrokerParts } from "../parts.ts";
import { CoordinatorShards } from "./coordinator-shards.ts";
import { ShareConfig } from "./share-config.ts";
import { ShareLosses } from "./share-losses.ts";
import { isShareStateKept, SharePersister } from "./share-persister.ts";
import { ShareStatePruner } from "./share-state-pruner.ts";

/**
 * While the internal topic is being created or the coordinator is loading its partition, requests are retried at this interval, up to `attemptCountMax` times.
 */
const retryMs = 100;
const attemptCountMax = 300;
const creationMsMax = 30_000;

/** The error codes of a share coordinator after which a retry may succeed. */
const retriable: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]);

export class ShareCoordinator {
  readonly host: CoordinatorShards<ShareStateShard, ShareCoordinatorRecord, never>;
  readonly config: ShareConfig;
  /**
   * Reads and writes the state of share groups, whichever broker coordinates it. Used for the share partitions that this broker leads, and for the share groups
   * that it coordinates.
   */
  readonly anywhere: SharePersister;
  readonly pruner: ShareStatePruner;
  readonly losses: ShareLosses;
  private readonly parts: BrokerParts;
  private readonly creator: TopicCreator;

  constructor(parts: BrokerParts) {
    this.parts = parts;
    this.losses = new ShareLosses(parts);
    const config = new ShareConfig(parts);
    this.config = config;
    const { settings } = parts.cluster;
    this.creator = new TopicCreator(settings, parts.controllerChannel, parts.logger);
    this.host = new CoordinatorShards<ShareStateShard, ShareCoordinatorRecord, never>(
      {
        topic: shareGroupStateTopic,
        commitWaitMsMax: settings.get("share.coordinator.write.timeout.ms"),
        codecId: settings.get("share.coordinator.state.topic.compression.codec"),
        create: ({ undo }) => new ShareStateShard({ undo, config }),
      },
      parts,
    );
    this.pruner = new ShareStatePruner(parts, this.host);
    const persister = settings.get("group.share.persister.class.name");
    this.anywhere = new SharePersister(parts, this, isShareStateKept(persister));
    parts.metadata.onImage((delta) => this.onImage(delta));
  }

  private onImage({ removedTopics }: MetadataDelta): void {
    if (removedTopics.length === 0) return;
    const ids = new Set<Uuid>(removedTopics.map(({ id }) => id));
    for (const shard of this.host.shards())
      shard.write(
        "topics deleted",
        (states) => states.deleteTopics(ids),
        () => {},
      );
  }

  /** The partition of `__share_group_state` that stores the share partition's state. Null if the topic does not exist yet. */
  partitionOf(key: ShareKey): number | null {
    return this.host.partitionOf(shareKeyText(key));
  }

  // --- for handlers: a single attempt ----------------------------------------------------------

  initialize(key: ShareKey, ask: { stateEpoch: number; startOffset: number }): Promise<ShareOutcome> {
    return this.once(key, "InitializeShareGroupState", (shard, nowMs) => shard.initialize(key, ask, nowMs));
  }

  read(key: ShareKey, leaderEpoch: number): Promise<ShareOutcome & { readonly state?: ShareState | null }> {
    return this.once<ShareRead>(key, "ReadShareGroupState", (shard, nowMs) => shard.read(key, leaderEpoch, nowMs));
  }

  write(key: ShareKey, write: ShareWrite): Promise<ShareOutcome> {
    return this.once(key, "WriteShareGroupState", (shard, nowMs) => shard.write(key, write, nowMs));
  }

  delete(key: ShareKey): Promise<ShareOutcome> {
    return this.once(key, "DeleteShareGroupState", (shard) => shard.delete(key));
  }

  /** Reads a share partition's state. It is null if the coordinator has none. */
  summary(key: ShareKey): Promise<ShareOutcome & { readonly state?: ShareState | null }> {
    return this.once<ShareRead>(key, "ReadShareGroupStateSummary", (shard) => ({
      records: [],
      answer: { errorCode: ErrorCode.NONE, errorMessage: null, state: shard.stateOf(key) },
    }));
  }

  private once<Answer extends ShareOutcome>(
    key: ShareKey,
    what: string,
    decide: (shard: ShareStateShard, nowMs: number) => ShareStateDecision<Answer>,
  ): Promise<Answer | ShareOutcome> {
    return new Promise((resolve) => {
      this.host.write(shareKeyText(key), what, decide, (outcome) =>
        resolve(
          "answer" in outcome
            ? outcome.answer
            : { errorCode: memberErrorOfAppend(outcome.errorCode), errorMessage: null },
        ),
      );
    });
  }

  // --- for this broker's own share partitions and groups: with retries -----------------------------

  /**
   * Repeats `ask` as long as it returns an error after which a retry may succeed. Stops when the caller no longer wants the answer, the broker stops, or the
   * attempts run out. Creates the internal topic if it is missing. Resolves with the last answer, which may be an error.
   */
  async persistently<Answer extends ShareOutcome>(
    ask: () => Promise<Answer>,
    isWanted: () => boolean = () => true,
  ): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      const answer = await ask();
      const isOver = attempt >= attemptCountMax || this.parts.partitions.isClosed || !isWanted();
      if (isOver || !retriable.has(answer.errorCode)) return answer;
      if (this.parts.metadata.image.topics.get(shareGroupStateTopic) === undefined) this.createTopic();
      await sleep(this.parts.timers, retryMs);
    }
  }

  private createTopic(): void {
    this.creator.create([shareGroupStateTopic], ownOrigin(creationMsMax));
  }
}
