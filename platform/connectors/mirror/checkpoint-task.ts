// A task of the MirrorCheckpointConnector. It writes checkpoints for its consumer groups, and sets the groups' offsets at the target if the user wants that.
import type { Admin, Consumer, GroupDescription } from "@blumfeld/client";
import { type SourceRecord, type SourceTask, type SourceTaskContext, schemaOf } from "@blumfeld/connect";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { housekeepingInterval } from "@blumfeld/core/settings";
import { systemTimers } from "@blumfeld/host/process";
import { Change } from "../base/change.ts";
import { Checkpoints, offsetsToCommit } from "./checkpoints.ts";
import { choiceFrom, offsetSyncsPlace } from "./choice.ts";
import type { TopicChoice } from "./chosen-topics.ts";
import { adminOf, consumerOf } from "./clients.ts";
import { mirroredOffsets } from "./groups.ts";
import { type Checkpoint, decodeCheckpoint, decodeOffsetSync, encodeCheckpoint } from "./records.ts";
import { RepeatedJobs } from "./repeated-jobs.ts";
import type { checkpointSettings } from "./settings.ts";
import { SyncHistory } from "./sync-history.ts";
import { TopicReader } from "./topic-reader.ts";

type Context = SourceTaskContext<typeof checkpointSettings>;

/** The name of the setting that tells a task its consumer groups. */
export const assignedGroups = "task.assigned.groups";

/** One call of `poll` waits at most this long. */
const pollMsMax = 1000;
const bytes = schemaOf("bytes", { isOptional: true });

export class MirrorCheckpointTask implements SourceTask {
  readonly #context: Context;
  readonly #choice: TopicChoice;
  readonly #groups: readonly string[];
  readonly #source: Admin;
  readonly #target: Admin;
  readonly #consumers: readonly Consumer[];
  readonly #syncReader: TopicReader;
  readonly #checkpointReader: TopicReader;
  readonly #jobs: RepeatedJobs;
  /** For each partition of the source cluster, its known offset syncs. */
  readonly #histories = new Map<string, SyncHistory>();
  readonly #checkpoints = new Checkpoints();
  readonly #added = new Change();
  #records: SourceRecord[] = [];
  #hasLoaded = false;
  /** When the last round of checkpoints that has succeeded began. */
  #checkedMs: number | null = null;
  #completeUpToMs: number | null = null;

  private constructor(context: Context) {
    const { config, logger, settings } = context;
    this.#context = context;
    this.#choice = choiceFrom(settings, false);
    this.#groups = (config[assignedGroups] ?? "").split(",").filter((group) => group !== "");
    this.#source = adminOf(context, "source");
    this.#target = adminOf(context, "target");
    this.#jobs = new RepeatedJobs(logger);
    const syncs = offsetSyncsPlace(settings);
    const ofSyncs = consumerOf(context, syncs.cluster);
    const ofCheckpoints = consumerOf(context, "target");
    this.#consumers = [ofSyncs, ofCheckpoints];
    this.#syncReader = new TopicReader({
      admin: syncs.cluster === "source" ? this.#source : this.#target,
      consumer: ofSyncs,
      topic: syncs.topic,
      onRecord: (record) => {
        const { downstream, partition, topic, upstream } = decodeOffsetSync(record);
        this.#historyOf(topic, partition).add({ upstream, downstream });
      },
    });
    this.#checkpointReader = new TopicReader({
      admin: this.#target,
      consumer: ofCheckpoints,
      topic: this.#choice.policy.checkpointsTopic(),
      onRecord: (record) => {
        const checkpoint = decodeCheckpoint(record);
        if (checkpoint !== null) this.#checkpoints.load(checkpoint);
      },
    });
  }

  static start(context: Context): MirrorCheckpointTask {
    const task = new MirrorCheckpointTask(context);
    task.#begin();
    return task;
  }

  async poll(): Promise<SourceRecord[]> {
    if (this.#records.length === 0) await this.#added.wait(pollMsMax, this.#context.signal);
    const records = this.#records;
    this.#records = [];
    this.#completeUpToMs = this.#checkedMs;
    return records;
  }

  get pollIntervalMs(): number {
    const seconds = housekeepingInterval(systemTimers, this.#context.settings, "emit.checkpoints.interval.seconds");
    return Math.max(0, seconds) * 1000;
  }

  completeUpToMs(): number | null {
    return this.#completeUpToMs;
  }

  async close(): Promise<void> {
    const ended = this.#jobs.close();
    // A job that writes checkpoints or sets the offsets of groups may still be waiting for a broker's response. Closing the clients ends this wait, so close
    // them before waiting for the jobs.
    await Promise.all([this.#source, this.#target, ...this.#consumers].map((client) => client.close()));
    await ended;
  }

  #begin(): void {
    const { settings } = this.#context;
    const seconds = housekeepingInterval(systemTimers, settings, "emit.checkpoints.interval.seconds");
    this.#jobs.every(seconds, "no checkpoints were written", () => this.#writeCheckpoints(), "now");
    if (!settings.get("sync.group.offsets.enabled")) return;
    const syncSeconds = housekeepingInterval(systemTimers, settings, "sync.group.offsets.interval.seconds");
    this.#jobs.every(syncSeconds, "the offsets of groups were not set", () => this.#commitOffsets());
  }

  async #writeCheckpoints(): Promise<void> {
    const { signal } = this.#jobs;
    const beganMs = Date.now();
    // The checkpoints of an earlier run are read first. Without them, a new checkpoint could move a group back.
    if (!this.#hasLoaded) this.#hasLoaded = await this.#checkpointReader.readNews(signal);
    // The groups' offsets are read before the offset syncs, so that the syncs are at least as new as the offsets.
    const found: Checkpoint[] = [];
    const offsets = await mirroredOffsets(this.#source, this.#choice, this.#groups, { signal });
    await this.#syncReader.readNews(signal);
    for (const [group, ofGroup] of offsets)
      for (const { metadata, offset, partition, topic } of ofGroup) {
        const downstream = this.#historyOf(topic, partition).translate(offset);
        if (downstream === null) continue;
        const remote = this.#choice.policy.remoteTopic(topic);
        found.push({ group, topic: remote, partition, upstream: offset, downstream, metadata: metadata ?? "" });
      }
    const news = found.filter((checkpoint) => this.#checkpoints.update(checkpoint));
    this.#records.push(...news.map((checkpoint) => this.#recordOf(checkpoint)));
    this.#checkedMs = beganMs;
    if (news.length > 0) this.#added.notify();
  }

  /** Sets the offsets of those groups that have no members at the target. A group with members there commits its offsets itself. */
  async #commitOffsets(): Promise<void> {
    const { signal } = this.#jobs;
    const { logger } = this.#context;
    const commit = async ({ error, groupId, state }: GroupDescription): Promise<void> => {
      const isMissing = error?.code === "GROUP_ID_NOT_FOUND" || state === "Dead";
      if (!isMissing && error !== null) throw error;
      if (!isMissing && state !== "Empty") return;
      const committed = await this.#target.listGroupOffsets(groupId, null, { signal });
      const offsets = offsetsToCommit(this.#checkpoints.of(groupId), committed);
      if (offsets.length === 0) return;
      for (const { error: refusal, partition, topic } of await this.#target.alterGroupOffsets(groupId, offsets, {
        signal,
      }))
        if (refusal !== null)
          logger.warn({ groupId, topic, partition, error: refusal.message }, "a group's offset was not set");
    };
    await sideBySide(await this.#target.describeGroups(this.#groups, { signal }), commit, pipelinedCalls);
  }

  #recordOf(checkpoint: Checkpoint): SourceRecord {
    const { group, partition, topic } = checkpoint;
    const { key, value } = encodeCheckpoint(checkpoint);
    return {
      topic: this.#choice.policy.checkpointsTopic(),
      partition: 0,
      timestamp: Date.now(),
      keySchema: bytes,
      key,
      valueSchema: bytes,
      value,
      headers: [],
      sourcePartition: { group, partition, topic },
      // A source offset tells a task where to continue after a restart. This task needs none, because it always begins with the present offsets of the groups.
      // So the offset is always 0.
      sourceOffset: { offset: 0 },
    };
  }

  #historyOf(topic: string, partition: number): SyncHistory {
    const key = `${topic}-${partition}`;
    let history = this.#histories.get(key);
    if (history === undefined) {
      history = new SyncHistory();
      this.#histories.set(key, history);
    }
    return history;
  }
}
