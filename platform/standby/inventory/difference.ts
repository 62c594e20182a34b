// Compares the items of one kind in both directions, and decides what happens to each. It changes nothing.
import { KafkaError } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { type Cluster, type Problem, someNames } from "../base/index.ts";
import { type Change, type ItemKind, type Items, orRefusal, unknownValue } from "./kind.ts";
import { digestOf } from "./shared-items.ts";

export interface Sides {
  /** Null in a restore. */
  readonly source: Cluster | null;
  readonly target: Cluster;
  readonly wanted: Items;
  readonly present: Items;
  /** The digests that the shared items had when both clusters last agreed. */
  readonly shared: Items;
  /** Returns a further reason to leave an item as it is, or null. */
  readonly holds: (change: Change) => string | null;
}

export interface HeldChange extends Change {
  readonly reason: string;
}

export interface Difference {
  readonly changes: Change[];
  /** What differs, and stays so. */
  readonly held: HeldChange[];
  /** What is equal, and is not recorded as shared yet. */
  readonly agreed: Change[];
  /** The keys that only the target has ever had. */
  readonly own: string[];
}

const mayBeEqual = (one: string | null, other: string | null): boolean =>
  one !== null && other !== null && (one === other || one === unknownValue || other === unknownValue);

export async function differenceOf(kind: ItemKind, sides: Sides): Promise<Difference> {
  const difference: Difference = { changes: [], held: [], agreed: [], own: [] };
  const open: Change[] = [];
  for (const key of new Set([...sides.wanted.keys(), ...sides.present.keys()])) {
    const value = sides.wanted.get(key) ?? null;
    const present = sides.present.get(key) ?? null;
    const digest = sides.shared.get(key) ?? null;
    const isShared = mayBeEqual(digest, present === null ? null : digestOf(present));
    if (value === null && digest === null) difference.own.push(key);
    else if (!isShared || !mayBeEqual(value, present)) open.push({ key, value, present, isShared });
  }
  if (open.length === 0) return difference;
  const guard = await orRefusal(kind.guard(sides.target, open, sides.source));
  for (const change of open) {
    const { present, value } = change;
    const guarded = guard instanceof KafkaError ? guard.message : guard(change);
    // Offsets are shared as soon as the source has them, because the standby is about to copy them.
    if (mayBeEqual(value, present) || (kind.isOnlyRemoved && value !== null)) {
      if (guarded === null) difference.agreed.push(change);
      continue;
    }
    const reason = sides.holds(change) ?? (value === unknownValue ? kind.whyUnknown! : guarded);
    if (reason === null) difference.changes.push(change);
    else difference.held.push({ ...change, reason });
  }
  return difference;
}

export const namesOf = (kind: ItemKind, keys: readonly string[]): string =>
  `${kind.title} ${someNames(keys.map((key) => kind.nameOf(key)).sort())}`;

/** One remark for each reason. `outcome` is a predicate, such as "are not restored". */
export function heldRemarks(
  kind: ItemKind,
  held: readonly (Pick<HeldChange, "key" | "reason"> & Partial<Change>)[],
  outcome: string,
): Problem[] {
  return [...groupBy(held, ({ reason }) => reason)].map(([reason, list], at) => {
    const keys = list.map(({ key }) => key);
    const text = `The ${namesOf(kind, keys)} ${outcome}: ${reason.replace(/\.$/, "")}.`;
    const isKept = list.every(({ present }) => typeof present === "string");
    const repair = (isKept && kind.ifKept) || kind.command;
    return { subject: at === 0 ? kind.id : `${kind.id}:${at}`, kind: "doubtful", text, repair };
  });
}

/** Makes the changes, and returns those that the target has refused. A transient error is thrown. */
export async function applyChanges(kind: ItemKind, target: Cluster, changes: readonly Change[]): Promise<HeldChange[]> {
  if (changes.length === 0) return [];
  const errors = await kind.write(target, changes);
  return changes.flatMap((change) => {
    const error = errors.get(change.key);
    if (error?.retriable) throw error;
    return error === undefined ? [] : { ...change, reason: error.message };
  });
}
