// What a promotion does with the standby's last cut: it completes it from the journal, and removes the journal.
import { assert, groupBy, rareBranch } from "@blumfeld/core/base";
import { asKafkaError, type Cluster, type CutObstacle, isRefusal, keyOf, type Problem } from "../base/index.ts";
import { appendAll, commitGroups, type FollowingTopic, groupProblems } from "../copy/index.ts";
import { type StateWriter, storedObstacle } from "../state/index.ts";
import { CutJournal, type JournalEntry, journalTopicOf } from "./cut-journal.ts";
import { sliceBetween } from "./withheld-slices.ts";

export interface CompletedCut {
  /** Null if the topics have whole transactions, with their offsets. */
  readonly obstacle: CutObstacle | null;
  readonly problems: readonly Problem[];
}

/** Stores what the standby's process has left undone of its last cut. That process must be fenced. */
export async function completeLastCut(
  target: Cluster,
  state: StateWriter,
  sourceId: string,
  topics: readonly (FollowingTopic & { readonly id: string })[],
): Promise<CompletedCut> {
  await Promise.all([state.read(), target.refresh()]);
  const obstacle = storedObstacle(state, sourceId);
  if (obstacle !== null || !state.tables.cut.get(sourceId)?.hasJournal) return { obstacle, problems: [] };
  const entry = await newestEntry(new CutJournal(target, sourceId));
  if (entry === null) return { obstacle: "journal", problems: [] };
  const ids = new Set(entry.topicIds);
  const follows = new Map(topics.filter(({ id }) => ids.has(id)).map((topic) => [topic.name, topic.follows]));
  const isPromoted = ({ topic }: { readonly topic: string }): boolean => follows.has(topic);
  const followsOf = (topic: string): string => follows.get(topic)!;
  const logs = [...groupBy(entry.slices.filter(isPromoted), keyOf).values()];
  const outcomes = await Promise.all(logs.map((slices) => completeLog(target, slices, followsOf)));
  if (outcomes.includes(false)) return { obstacle: "behind", problems: [] };
  const groups = entry.groups
    .map((group) => ({ ...group, positions: group.positions.filter(isPromoted) }))
    .filter(({ positions }) => positions.length > 0);
  return { obstacle: null, problems: groupProblems(await commitGroups(target, groups, followsOf, target.timeoutMs)) };
}

/** Null if the journal was deleted, or is hidden from this user. That must not prevent a forced switch. */
async function newestEntry(journal: CutJournal): Promise<JournalEntry | null> {
  try {
    return journal.exists ? await journal.newest() : null;
  } catch (error) {
    if (isRefusal(asKafkaError(error))) return null;
    throw error;
  }
}

/** Appends what one log lacks of its slices. Returns false if it ends before them, as after an unclean election. */
async function completeLog(
  target: Cluster,
  slices: JournalEntry["slices"],
  followsOf: (topic: string) => string,
): Promise<boolean> {
  const { partition, topic } = slices[0]!;
  const log = { topic, partition, follows: followsOf(topic) };
  let [endOffset = 0] = (await appendAll(target, [log])).values();
  for (const slice of slices) {
    if (endOffset < slice.startOffset) return false;
    assert(slice.topic === topic && slice.partition === partition, "a log is completed only with its own slices");
    const lacking = sliceBetween(slice, endOffset, slice.endOffset);
    if (lacking === null) continue;
    rareBranch("sim-standby", "a promotion completes a cut from the journal");
    [endOffset = 0] = (await appendAll(target, [{ ...log, endOffset, batches: [lacking.bytes] }])).values();
  }
  return true;
}

/** Call this when no topic follows the source any more. Returns a problem if the journal's records stay behind. */
export async function removeJournal(target: Cluster, state: StateWriter, sourceId: string): Promise<Problem[]> {
  await state.write("cut", [[sourceId, null]]);
  const topic = journalTopicOf(sourceId);
  const [result] = target.topics.has(topic) ? await target.admin.deleteTopics([topic]) : [];
  if (!result?.error) return [];
  const text = `The topic ${topic} has copies of the last transactions, and cannot be deleted: ${result.error.message}`;
  return [{ subject: "journal", kind: "doubtful", text, repair: `blum topic delete ${topic}` }];
}
