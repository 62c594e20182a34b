// Decides whether a cluster may continue the backup of another one, which it has replaced by a switch or a restore.
import { sleep } from "@blumfeld/core/base";
import { areRelatives, type LogIdentity } from "@blumfeld/core/model";
import { type Cluster, type ClusterTopic, CopyFailure, describeSettings } from "../base/index.ts";
import type { BackupStore } from "../stores/store.ts";
import type { BackupTopic, FileHeader } from "./backup-file.ts";
import { contentsAt, newestHeader, requireGenerations } from "./contents.ts";
import { readMark } from "./newest-mark.ts";

export interface LastRound {
  readonly clusterId: string;
  readonly intervalMs: number | null;
  /** When the backup last reached its source. */
  readonly newestMs: number;
}

const checkpointMsMax = 12_000;
const pauseMs = 500;

/**
 * Throws unless the source has taken the place of the cluster that wrote the backup's `newest` header. `wasOwner` says
 * that an earlier generation is the source's own.
 */
export async function requireSuccessor(
  store: BackupStore,
  source: Cluster,
  newest: FileHeader,
  wasOwner: boolean,
): Promise<void> {
  const { atMs, clusterId, generation, intervalMs = null, sequence } = newest;
  const refusal = (reason: string, nextStep = "give each cluster a place of its own") =>
    new CopyFailure(
      `${store.place} has the backup of the cluster ${clusterId}, but ${source.address} is the cluster ${source.id}, ${reason}`,
      nextStep,
    );
  const { role = "primary" } = await source.admin.describeCluster();
  if (role !== "primary") throw refusal(`which is a ${role}`);
  // Damage does not matter here, because the successor begins with a full copy.
  const { liveTopics } = await contentsAt(store, generation, sequence, () => {});
  const copied = liveTopics.filter((row) => succeeds(source.topics.get(row.name), row, newest, wasOwner));
  const settings = await describeSettings(
    source,
    copied.map(({ name }) => name),
  );
  const writable = [...settings.values()].filter((one) => !("follows" in one) || one.follows === "");
  // The restore of an earlier moment lacks the topics that came later, so those do not count.
  const youngestMs = copied.reduce((latest, { sinceMs }) => Math.max(latest, sinceMs), 0);
  if (2 * writable.length <= liveTopics.filter(({ sinceMs }) => sinceMs <= youngestMs).length)
    throw refusal("which has not taken over most of its topics by a switch or a restore");
  const newestMs = Math.max(atMs, (await readMark(store))?.atMs ?? 0);
  const sign = await signInBackup({ clusterId, intervalMs, newestMs }, store, source);
  if (sign !== null) throw refusal(`and ${sign}`, "stop that backup first, or choose another place");
}

const descendsFrom = ({ ancestors = [] }: Pick<LogIdentity, "ancestors">, topicId: string): boolean =>
  ancestors.some(({ id }) => id === topicId);

function succeeds(topic: ClusterTopic | undefined, row: BackupTopic, newest: FileHeader, wasOwner: boolean): boolean {
  if (topic === undefined) return false;
  const wasReplaced = descendsFrom(row, topic.id);
  // The restore of an older generation is only a relative of the newest one's topic.
  if (!descendsFrom(topic, row.topicId)) return areRelatives(topic.id, row.topicId) && !wasReplaced && !wasOwner;
  // After a fail-back each descends from the other. The one that was promoted last has the higher leader epochs.
  return !wasReplaced || topic.partitions.some(({ leaderEpoch }) => leaderEpoch > newest.leaderEpochMax);
}

/** Throws if another cluster has begun this generation, as it may have while this process was frozen or cut off. */
export async function requireNoSuccessor(store: BackupStore, clusterId: string, generation: number): Promise<void> {
  const header = await newestHeader(store, { generation, lastSequence: 0 });
  if (header === null || header.clusterId === clusterId) return;
  throw new CopyFailure(
    `the cluster ${header.clusterId} has continued the backup in ${store.place}, so this one has stopped`,
    "if you still need a backup of this cluster, give it a place of its own",
  );
}

/**
 * Says why the original seems to run, by its backup, and waits for a checkpoint that is about to be due. This finds an
 * original that cannot be reached from here.
 */
export async function signInBackup(
  { clusterId, intervalMs, newestMs }: LastRound,
  store: BackupStore,
  { clock, timers }: Pick<Cluster, "clock" | "timers">,
): Promise<string | null> {
  const dueMs = intervalMs === null ? 0 : newestMs + 2 * intervalMs + pauseMs;
  const untilMs = clock.monotonicMs() + Math.min(checkpointMsMax, dueMs - clock.wallMs());
  for (;;) {
    const generations = await requireGenerations(store);
    const headers = await Promise.all(generations.slice(-2).map((generation) => newestHeader(store, generation)));
    // The backup of an idle cluster moves only its mark.
    const markMs = (await readMark(store))?.atMs ?? 0;
    // A backup's process can outlive its source, but then gets no further than it was.
    if (
      headers.some((header) => header?.clusterId === clusterId && Math.max(markMs, header.completeMs ?? 0) > newestMs)
    )
      return "its original is still being backed up";
    if (clock.monotonicMs() >= untilMs) return null;
    await sleep(timers, pauseMs);
  }
}
