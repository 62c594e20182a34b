// The running standby. Records are copied in a loop of their own, so that slow requests about topics, groups or ACLs
// add nothing to their lag. The process stores no position: it can be killed, or run twice.
//
// `target` is the standby cluster, and the follower does the copying. A *cursor* tracks the copy of one partition. A
// *problem* is a warning in the status. A *promotion* makes the copies writable, so that clients can switch to them.
import type { ClientOptions, KafkaError } from "@blumfeld/client";
import { housekeepingMs, type Logger, sleep } from "@blumfeld/core/base";
import { isLastingFailure, unlistedGroups } from "../base/groups.ts";
import {
  allTopics,
  asKafkaError,
  Cluster,
  CopyFailure,
  type Group,
  isRefusal,
  isTransient,
  type Problem,
  type Selection,
  someNames,
} from "../base/index.ts";
import {
  behindCountOf,
  completeMsOf,
  failureProblems,
  groupProblems,
  requireBlumfeld,
  transientMsMax,
} from "../copy/index.ts";
import type { SecretsKeyFiles } from "../inventory/index.ts";
import { type StandbyStatus, StateWriter, type StoredNotice, type TopicStatus } from "../state/index.ts";
import { CutKeeper } from "./cut-keeper.ts";
import { Follower } from "./follower.ts";
import { oldClusterProblems } from "./old-cluster.ts";

export interface StandbyOptions {
  readonly source: ClientOptions;
  readonly target: ClientOptions;
  readonly selection?: Selection;
  /** Default: true. */
  readonly copiesAcls?: boolean;
  readonly keyFiles?: SecretsKeyFiles;
  readonly logger: Logger;
}

/** The pause between two looks at the source's ends, which is most of the lag. */
const recordsPauseMs = 100;
const roundMsMax = 1_000;
const topicsPauseMs = 2_000;
const groupsPauseMs = 500;
const statePauseMs = 5_000;
const reportPauseMs = 1_000;
/** A cluster forgets the offsets of a group without members unless they are committed again. */
const recommitMs = 3_600_000;
const reportedTopicsMax = 200;
const reportedProblemsMax = 100;
const cures: Partial<Record<KafkaError["code"], string>> = {
  INCONSISTENT_CLUSTER_ID:
    "start the standby with addresses in --from and --bootstrap that lead to the same clusters as before",
  TOPIC_AUTHORIZATION_FAILED:
    "allow the user Read on the source's topics and Write on the standby's, and start the standby again",
  CLUSTER_AUTHORIZATION_FAILED:
    "allow the user Alter and AlterConfigs on the standby cluster, and start the standby again",
};

export class Standby {
  /**
   * Resolves when the standby has been closed. Rejects with a CopyFailure if a wrong configuration keeps it from copying
   * anything, and with any other error at a bug. It must be closed in both cases.
   */
  readonly ended: Promise<void>;
  readonly #source: Cluster;
  readonly #target: Cluster;
  readonly #state: StateWriter;
  readonly #follower: Follower;
  readonly #options: Required<StandbyOptions>;
  readonly #stopping = new AbortController();
  /** What each loop has found in its last turn. */
  readonly #problems = new Map<string, readonly Problem[]>();
  readonly #keeper: CutKeeper;
  /** The offsets that were last committed for each group, as a string to compare. */
  readonly #committed = new Map<string, string>();
  #recommittedMs = 0;
  /** When the groups had the offsets that were last copied. */
  #groupsMs: number | null;
  #startsReadMs = Number.NEGATIVE_INFINITY;
  #promotingSinceMs: number | null = null;
  /** The subjects of the problems at the last report. Only new ones are logged. */
  #logged = new Set<string>();

  /** Starts one loop for each thing that is copied, and one that reports the status. */
  private constructor(
    source: Cluster,
    target: Cluster,
    state: StateWriter,
    follower: Follower,
    options: Required<StandbyOptions>,
  ) {
    this.#source = source;
    this.#target = target;
    this.#state = state;
    this.#follower = follower;
    this.#options = options;
    this.#keeper = new CutKeeper({ source, target, state, selection: options.selection }, follower);
    this.#groupsMs = state.tables.standby.get(source.id)?.groupsMs ?? null;
    // The first report is written before the loop of the topics has had a turn, and must not look healthy by mistake.
    this.#problems.set("topics", [...follower.comparison.problems, ...follower.topicProblems]);
    for (const { repair, subject, text } of this.notices) options.logger.warn({ subject, repair }, text);
    const loops = [
      this.#repeat("records", recordsPauseMs, () => this.#copyRecords()),
      this.#repeat("topics", housekeepingMs(this.#target.timers, topicsPauseMs), () => this.#copyTopics()),
      this.#repeat("groups' offsets", groupsPauseMs, () => this.#copyGroups()),
      this.#repeat("ACLs, users and settings", housekeepingMs(this.#target.timers, statePauseMs), () =>
        this.#copyState(),
      ),
      this.#repeat("status", reportPauseMs, () => this.#report(false)),
    ];
    this.ended = Promise.all(loops).then(() => {});
  }

  /**
   * Connects to both clusters, creates the copies of the topics, and starts copying. Rejects if a cluster cannot be
   * reached, or if the target is not a Blumfeld cluster, which alone can keep the offsets of copied records.
   */
  static async start(given: StandbyOptions): Promise<Standby> {
    const options = { selection: allTopics, copiesAcls: true, keyFiles: {}, ...given };
    const source = new Cluster(options.source);
    const target = new Cluster(options.target);
    const state = new StateWriter(target, options.logger);
    try {
      await Promise.all([source.refresh(), target.refresh()]);
      const follower = new Follower({
        source,
        target,
        state,
        selection: options.selection,
        keyFiles: options.keyFiles,
      });
      await requireBlumfeld(target);
      await follower.settleTopics();
      return new Standby(source, target, state, follower, options);
    } catch (error) {
      await Promise.all([source.close(), target.close(), state.close()]);
      throw error;
    }
  }

  get sourceId(): string {
    return this.#source.id;
  }

  get copiedBytes(): number {
    return this.#follower.copier.copiedBytes;
  }

  get notices(): StoredNotice[] {
    return this.#state.noticesOf(this.#source.id);
  }

  /**
   * The status as it is stored for the commands and the console. `completeMs` is the time up to which the standby has
   * all of the source's records, and is null while a copy is still to be created. Only the topics that are furthest
   * behind are listed.
   */
  get status(): StandbyStatus {
    const { clock } = this.#target;
    const nowMs = clock.wallMs();
    const { comparison, cursors, sourceEpochMax, topics } = this.#follower;
    const rows = [...topics].map(
      ([name, topic]): TopicStatus => ({
        name,
        partitionCount: topic.cursors.length,
        behindCount: behindCountOf(topic.cursors),
        completeMs: completeMsOf(topic.cursors, nowMs),
        stoppedCount: topic.cursors.filter(({ isStopped }) => isStopped).length,
      }),
    );
    const problems = [...[...this.#problems.values()].flat(), ...failureProblems(cursors, clock.monotonicMs())];
    const isCreating = comparison.pairs.some(({ phase }) => phase === null);
    return {
      sourceAddress: this.#source.address,
      selection: this.#options.selection,
      copiesAcls: this.#options.copiesAcls,
      updatedMs: nowMs,
      intervalMs: reportPauseMs,
      isStopped: false,
      completeMs: isCreating ? null : completeMsOf(cursors, nowMs),
      groupsMs: this.#groupsMs,
      knowsCuts: true,
      behindCount: behindCountOf(cursors),
      sourceEpochMax: Math.max(sourceEpochMax, this.#state.tables.standby.get(this.#source.id)?.sourceEpochMax ?? -1),
      topicCount: topics.size,
      topics: rows.sort((one, other) => (one.completeMs ?? 0) - (other.completeMs ?? 0)).slice(0, reportedTopicsMax),
      problems: problems.slice(0, reportedProblemsMax),
    };
  }

  /** Stops the loops, stores a last status that says that the standby has stopped, and disconnects. */
  async close(): Promise<void> {
    this.#stopping.abort();
    await this.#source.close();
    await this.#report(true).catch((error: unknown) =>
      this.#options.logger.warn({ err: error }, "the standby's end could not be reported"),
    );
    await Promise.all([this.#target.close(), this.#state.close(), this.#keeper.close()]);
    await Promise.allSettled([this.ended]);
  }

  /**
   * Runs a step again and again until the standby is closed, and keeps the problems that it returns. An error of a
   * cluster becomes a problem if it is not transient, or lasts. One of the configuration that prevents all copying ends
   * the standby, but not at once, because new permissions and passwords take a moment to reach all brokers.
   */
  async #repeat(name: string, pauseMs: number, step: () => Promise<readonly Problem[]>): Promise<void> {
    const { clock, timers } = this.#target;
    const { signal } = this.#stopping;
    let failingSinceMs: number | null = null;
    let refusedSinceMs: number | null = null;
    while (!signal.aborted) {
      const beganMs = clock.monotonicMs();
      try {
        this.#problems.set(name, await step());
        failingSinceMs = null;
        refusedSinceMs = null;
      } catch (thrown) {
        if (signal.aborted) return;
        const error = asKafkaError(thrown);
        failingSinceMs ??= beganMs;
        const repair = cures[error.code] ?? error.nextStep;
        const text = `The standby cannot copy or write the ${name}: ${error.message}`;
        if (!error.retriable || clock.monotonicMs() - failingSinceMs >= transientMsMax)
          this.#problems.set(name, [{ subject: `failing:${name}`, kind: "doubtful", text, repair }]);
        refusedSinceMs = this.#preventsCopying(name, error) ? (refusedSinceMs ?? beganMs) : null;
        if (refusedSinceMs !== null && beganMs - refusedSinceMs >= transientMsMax) {
          this.#stopping.abort();
          throw new CopyFailure(`the standby has stopped, because it cannot copy: ${error.message}`, repair, {
            cause: error,
          });
        }
        await sleep(timers, groupsPauseMs, signal);
      }
      // In a large cluster the requests about topics and groups take long, and must not keep the brokers busy. That
      // does not apply to the copying of records, or after a failure.
      const tookMs = name === "records" || failingSinceMs !== null ? 0 : clock.monotonicMs() - beganMs;
      // So the pause is four times as long as the step took, but at least the usual pause and at most ten of them.
      await sleep(timers, Math.max(pauseMs, Math.min(4 * tookMs, 10 * pauseMs)), signal);
    }
  }

  /** Whether an error of this loop needs a person, and no record is copied until then. */
  #preventsCopying(loop: string, error: KafkaError): boolean {
    if (isTransient(error)) return false;
    const isIdle = this.#follower.topics.size === 0;
    return loop === "records" || (loop === "topics" && (isIdle || error.code === "INCONSISTENT_CLUSTER_ID"));
  }

  /**
   * Copies records for about `roundMsMax` at most, after refreshing the metadata if a request has failed. The source's
   * log start offsets are read only now and then. It returns no problems, because the cursors keep their own failures.
   * If all of them lack a permission, it throws that error.
   */
  async #copyRecords(): Promise<Problem[]> {
    const { clock } = this.#target;
    for (const cluster of [this.#source, this.#target]) if (cluster.isStale) await cluster.refresh(2 * topicsPauseMs);
    const withStarts = clock.monotonicMs() - this.#startsReadMs >= topicsPauseMs;
    if (withStarts) this.#startsReadMs = clock.monotonicMs();
    await this.#follower.copy(roundMsMax, withStarts);
    await this.#keeper.store();
    const { cursors } = this.#follower;
    const error = cursors[0]?.failure?.error;
    if (error !== undefined && cursors.every(({ failure }) => failure !== null && isRefusal(failure.error)))
      throw error;
    return [];
  }

  /**
   * Copies topics and their settings, and returns their problems. These include a promotion that has not finished after
   * `transientMsMax`, and records that the old cluster has got for topics that were promoted.
   */
  async #copyTopics(): Promise<Problem[]> {
    const follower = this.#follower;
    const { topics } = this.#source;
    await follower.settleTopics();
    this.#keeper.settledTopics = topics;
    const { pairs, problems, promoted } = follower.comparison;
    const promoting = pairs.filter(({ phase }) => phase === "promoting").map(({ source }) => source.name);
    const nowMs = this.#target.clock.monotonicMs();
    this.#promotingSinceMs = promoting.length === 0 ? null : (this.#promotingSinceMs ?? nowMs);
    const unfinished: Problem = {
      subject: "promoting",
      kind: "missing",
      text: `The promotion of ${someNames(promoting)} has not finished. Until it has, the standby does not copy these topics.`,
      repair: "if that command has ended, run `blum standby promote` again",
    };
    const isUnfinished = nowMs - (this.#promotingSinceMs ?? nowMs) >= transientMsMax;
    return [
      ...problems,
      ...follower.topicProblems,
      ...(isUnfinished ? [unfinished] : []),
      ...(await oldClusterProblems(this.#source, promoted)),
    ];
  }

  /** Commits the groups' offsets of the last cut once its records are stored, and reads the next cut. */
  async #copyGroups(): Promise<readonly Problem[]> {
    const { cut } = this.#keeper;
    if (cut === null) await this.#keeper.read();
    if (cut?.state !== "stored") return this.#problems.get("groups' offsets") ?? [];
    const failures = await this.#commitChanged(cut.groups);
    // A group that is unavailable is reported nowhere else, so the offsets' age must show it.
    const isUnread = [...cut.failures].some(([id, { retriable }]) => retriable || id === unlistedGroups);
    if (failures.size === 0 && !isUnread) this.#groupsMs = cut.readMs;
    await this.#keeper.read();
    // FENCED_STATE_EPOCH only means that a topic is just beginning or ceasing to be a copy, as in a promotion.
    const lasting = [...cut.failures, ...failures].filter(
      ([id, error]) => isLastingFailure(id, error) && error.code !== "FENCED_STATE_EPOCH",
    );
    return groupProblems(new Map(lasting));
  }

  /**
   * Commits the groups whose offsets have changed, and returns the errors by group. After each `recommitMs` it commits
   * all of them, because the offsets of a group without members would otherwise expire.
   */
  async #commitChanged(groups: readonly Group[]): Promise<Map<string, KafkaError>> {
    const nowMs = this.#target.clock.monotonicMs();
    if (nowMs - this.#recommittedMs >= housekeepingMs(this.#target.timers, recommitMs)) {
      this.#committed.clear();
      this.#recommittedMs = nowMs;
    }
    // The compared string includes the copy's id. A topic that is copied again has lost its offsets, and its new id
    // makes them count as changed.
    const textOf = ({ positions }: Group): string =>
      JSON.stringify(positions.map((position) => [this.#target.topics.get(position.topic)?.id, position]));
    // A group that the source has deleted may come back with the same offsets.
    const ids = new Set(groups.map(({ id }) => id));
    for (const id of this.#committed.keys()) if (!ids.has(id)) this.#committed.delete(id);
    const changed = new Map(
      groups
        .map((group) => [group, textOf(group)] as const)
        .filter(([{ id }, text]) => this.#committed.get(id) !== text),
    );
    const failures = await this.#follower.commit([...changed.keys()], 0);
    for (const [{ id }, text] of changed) if (!failures.has(id)) this.#committed.set(id, text);
    return failures;
  }

  /** Copies the state that is not in topics, and returns what cannot be copied. */
  async #copyState(): Promise<Problem[]> {
    // Once all topics are promoted, this cluster's state is its own.
    return this.#follower.topics.size === 0 ? [] : this.#follower.syncState(this.#options.copiesAcls);
  }

  /** Logs the problems that are new, and writes the status to the topic `_standby`. */
  async #report(isStopped: boolean): Promise<Problem[]> {
    const { status } = this;
    for (const { repair, subject, text } of status.problems)
      if (!this.#logged.has(subject)) this.#options.logger.warn({ subject, repair }, text);
    this.#logged = new Set(status.problems.map(({ subject }) => subject));
    await this.#state.write("standby", [[this.#source.id, { ...status, isStopped }]]);
    return [];
  }
}
