// Chooses the generation and the moment of a restore.
//
// A *generation* is a series of backup files that begins with a full copy, and can be restored from its first
// *checkpoint* on, when that copy was complete. The *moment* is the point in time that is restored.
import { sideBySide } from "@blumfeld/core/base";
import {
  contentsAt,
  type FileHeader,
  type Generation,
  lostEnd,
  markRemarks,
  newestHeader,
  type OnDamage,
  readMark,
  requireGenerations,
} from "../backup/index.ts";
import { CopyFailure, matchesAny, timeText, unmatched } from "../base/index.ts";
import type { BackupStore } from "../stores/store.ts";

export interface RestoreRequest {
  /** Names, in which `*` stands for any text. Empty: the whole cluster, with its ACLs. */
  readonly topics: readonly string[];
  readonly excluded?: readonly string[];
  /** Null: the latest state. For a named topic that was deleted, the last one in which it existed. */
  readonly atMs: number | null;
  /** Whether to restore what is left of a damaged or unfinished backup. */
  readonly acceptsLoss: boolean;
  /** Whether to read all needed files beforehand. Otherwise that is done for a bounded amount. */
  readonly checksAll?: boolean | undefined;
  /** To continue a restore: the files that its plan has seen. Later ones could change which transactions it takes. */
  readonly within?: Generation | undefined;
  readonly onProgress?: (doneCount: number, fileCount: number) => void;
}

export const damageFailure = (text: string): CopyFailure =>
  new CopyFailure(
    text,
    "`blum backup verify` shows up to when the backup is intact; restore that with --at, or what is left with --accept-loss",
  );

/**
 * Returns the time to restore, and the newest generation that had its first checkpoint by then, or else the oldest.
 * What the user should know about the choice is added to `remarks`.
 */
export async function chooseMoment(
  store: BackupStore,
  request: RestoreRequest,
  remarks: string[],
  onDamage: OnDamage,
): Promise<{ atMs: number; generation: Generation; newest: FileHeader; latest: FileHeader; newestMs: number }> {
  const mark = await readMark(store);
  // `within` is set when an interrupted restore continues, which must use the same files as before.
  const listed = request.within ? [request.within] : await requireGenerations(store);
  const headers = await sideBySide(listed, (generation) => newestHeader(store, generation));
  const all = headers.flatMap((newest, at) => (newest === null ? [] : { generation: listed[at]!, newest }));
  const complete = all.filter(({ newest }) => newest.firstCheckpointMs !== null);
  const usable = complete.length > 0 ? complete : all;
  const [oldest] = usable;
  const latest = usable.at(-1);
  if (oldest === undefined || latest === undefined)
    throw damageFailure(`no file of the backup in ${store.place} is intact`);
  const generations = usable.map(({ generation }) => generation);
  // Without a time from the user, a named topic that was deleted is restored as it last existed.
  const atMs = request.atMs ?? (await momentForNamedTopics(store, generations, request.topics, remarks));
  if (request.within === undefined && (atMs === null || atMs > latest.newest.atMs)) {
    const loss = lostEnd(store, mark, latest.generation);
    if (loss !== null) onDamage(loss);
    remarks.push(...markRemarks(store, mark, latest.newest));
  }
  const end = { latest: latest.newest, newestMs: Math.max(latest.newest.atMs, mark?.atMs ?? 0) };
  if (atMs === null) return { ...latest, ...end, atMs: latest.newest.atMs };
  return {
    ...(usable.findLast(({ newest }) => (newest.firstCheckpointMs ?? 0) <= atMs) ?? oldest),
    ...end,
    atMs,
  };
}

/**
 * Chooses the moment of a restore for which the user has named topics but no time. Returns null, which means the latest
 * state, if each pattern matches a topic that still exists. A pattern whose topics are all gone asks for the time just
 * before the last of them went, and the earliest of these times is returned.
 *
 * Each pattern is judged by the newest generation that has a topic for it. A topic's `goneMs` is when the backup found
 * it deleted or truncated, and is null while it exists. A topic that was created again is listed twice under one name:
 * once as gone, and once as live. Hints for the user are added to `remarks`.
 */
async function momentForNamedTopics(
  store: BackupStore,
  generations: readonly Generation[],
  patterns: readonly string[],
  remarks: string[],
): Promise<number | null> {
  const lastExistedTimes: number[] = [];
  let unmatchedPatterns = patterns;
  for (const { generation, lastSequence } of generations.toReversed()) {
    if (unmatchedPatterns.length === 0) break;
    // Damaged files are ignored here. The plan of the restore reports those that it needs.
    const contents = await contentsAt(store, generation, lastSequence, () => {});
    const isLatest = generation === generations.at(-1)?.generation;
    const topics = [...contents.topics.values()];
    for (const pattern of unmatchedPatterns) {
      const matching = topics.filter(({ name }) => matchesAny([pattern], name));
      if (matching.length === 0) continue;
      const gone = matching
        .flatMap(({ goneMs, name }) => (goneMs === null ? [] : [{ name, goneMs }]))
        .sort((one, other) => one.goneMs - other.goneMs);
      const hasLiveMatch = gone.length < matching.length;
      // If all matches are gone, the one that went last is restored as of the millisecond before. The others that went at
      // the same time come with it.
      const lastGoneMs = hasLiveMatch ? Number.POSITIVE_INFINITY : (gone.at(-1)?.goneMs ?? 0);
      if (!hasLiveMatch) lastExistedTimes.push(lastGoneMs - 1);
      // Later generations do not know the topic, so it is known to exist only until the end of this one.
      else if (!isLatest) lastExistedTimes.push(contents.header?.atMs ?? 0);
      // Matches that were gone by then are not restored, so a hint says how to get each name's newest one.
      const omitted = gone.filter(({ goneMs }) => goneMs < lastGoneMs);
      for (const [name, goneMs] of new Map(omitted.map((topic) => [topic.name, topic.goneMs])))
        remarks.push(
          `An earlier topic ${name} was deleted or truncated. To restore that one, add --at ${timeText(goneMs - 1)}.`,
        );
    }
    const names = topics.map(({ name }) => name);
    unmatchedPatterns = unmatched(unmatchedPatterns, names);
  }
  if (lastExistedTimes.length === 0) return null;
  if (patterns.length > 1)
    remarks.push(
      "All of these topics are restored as they were when the first of them was deleted. To get the later records of the others, restore each topic with a command of its own.",
    );
  return Math.min(...lastExistedTimes);
}
