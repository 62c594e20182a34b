// How a copy stores its ancestors: in a topic setting such as `PARENT_ID:120,80;GRANDPARENT_ID:100,80`, whose numbers
// are the offsets at which the histories of the partitions part. In `120/110`, the copy has aborted transactions
// from offset 110 on. A last entry `?` stands for further partitions, whose offsets did not fit.
import { type Uuid, uuidZero } from "../base/index.ts";
import { followsSetting, promotedEpochSetting } from "./copied-log.ts";
import { idOfCopy, type LogAncestor, sharedEndOf } from "./log-identity.ts";

export const ancestorsSetting = "blumfeld.ancestors";

/** The longest string that Kafka's protocol can carry, less the room for the id of a followed topic. */
export const ancestorsCharsMax = 32_700;

/** Returns the ancestors that a text names, or null if it is invalid. */
export function parseAncestors(text: string): LogAncestor[] | null {
  const ancestors: LogAncestor[] = [];
  for (const entry of text === "" ? [] : text.split(";")) {
    const [, id, offsets, more] = /^([\w-]+)(?::(\d+(?:\/\d+)?(?:,\d+(?:\/\d+)?)*)(,\?)?)?$/.exec(entry) ?? [];
    if (id === undefined) return null;
    const pairs = offsets?.split(",").map((pair) => pair.split("/").map(Number));
    const stableEnds = pairs?.some((pair) => pair.length > 1) && pairs.map((pair) => pair.at(-1)!);
    ancestors.push({
      id,
      ends: pairs?.map(([end]) => end!) ?? null,
      ...(stableEnds && { stableEnds }),
      ...(more && { isPartial: true }),
    });
  }
  return ancestors;
}

const offsetsText = (ends: readonly number[], stableEnds: readonly number[]): string =>
  ends.map((end, partition) => (stableEnds[partition]! < end ? `${end}/${stableEnds[partition]}` : end)).join();

/**
 * Returns the setting of a copy that parts from its parent at `ends`. It shares no more than that with the parent's
 * own ancestors. The oldest ones are omitted if the text gets too long, and at last the parent's last partitions.
 * Their readers then stop instead of missing a divergence. A copy that `isComplete`, as after a planned switch, has all
 * that anybody has read, and so does without offsets that do not fit.
 */
export function ancestorsText(
  parentId: string,
  ends: readonly number[],
  older: readonly LogAncestor[],
  stableEnds: readonly number[] = ends,
  isComplete = false,
): string {
  let text = `${parentId}:${offsetsText(ends, stableEnds)}`;
  if (text.length > ancestorsCharsMax) {
    if (!isComplete) return `${text.slice(0, text.lastIndexOf(",", ancestorsCharsMax - 2))},?`;
    text = parentId;
  }
  // After a fail-back the parent is also an older ancestor, with offsets that are outdated now.
  for (const ancestor of older.filter(({ id, isPartial }) => id !== parentId && !isPartial)) {
    const shared = ends.map((end, partition) => Math.min(end, sharedEndOf(ancestor, partition)));
    const stable = stableEnds.map((end, partition) => Math.min(end, ancestor.stableEnds?.[partition] ?? end));
    const offsets = isComplete && ancestor.ends === null ? "" : `:${offsetsText(shared, stable)}`;
    const longer = `${text};${ancestor.id}${offsets}`;
    if (longer.length > ancestorsCharsMax) break;
    text = longer;
  }
  return text;
}

/** Returns the id for a topic that is created with these settings. That of a copy shows its family. */
export function newTopicId(settings: ReadonlyMap<string, string>, randomId: Uuid): Uuid {
  const sourceId = /^\w[\w-]{21}/.exec(shownAncestors(settings))?.[0] ?? uuidZero;
  return sourceId === uuidZero ? randomId : (idOfCopy(sourceId, randomId) as Uuid);
}

/** What a broker tells about a topic with these settings. A standby's topic has not parted from its source yet. */
export function shownAncestors(settings: ReadonlyMap<string, string>): string {
  const follows = settings.get(followsSetting) ?? "";
  // A tool that has copied only this setting has not copied the offsets.
  if (follows === "" && !settings.has(promotedEpochSetting)) return "";
  const followedId = /^(?:cluster|promoting):.*:([^:]+)$/.exec(follows)?.[1];
  return [followedId, settings.get(ancestorsSetting)].filter(Boolean).join(";");
}

/** The property `ancestors` for what a broker has told. A topic that is no copy does not have it. */
export function ancestorsProperty(shown: string): { readonly ancestors?: readonly LogAncestor[] } {
  const ancestors = shown ? parseAncestors(shown) : null;
  return ancestors === null ? {} : { ancestors };
}
