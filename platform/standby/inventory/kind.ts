// What the inventory must know of a kind of state that is not in topics, in order to save, load and compare it.
//
// Such state is a set of *items*, such as one ACL or one setting of one group. An item is *shared* if the target has it
// from the source, or was seen to have the same. Otherwise it is the target's own.
import type { KafkaError } from "@blumfeld/client";
import { asKafkaError, type Cluster, type Selection } from "../base/index.ts";

/** Values by their keys. Most keys are lists in JSON. */
export type Items = ReadonlyMap<string, string>;

/** The value of an item of which only the existence is known. It can be removed, but not copied. */
export const unknownValue = "";

export interface Scope {
  readonly selection: Selection;
  /** False with --no-acls, which leaves out logins too. */
  readonly copiesAcls: boolean;
  /** The topics that are copied. */
  readonly topics: ReadonlySet<string>;
}

export interface Change {
  readonly key: string;
  /** Null removes the item. */
  readonly value: string | null;
  /** The target's value, or null. */
  readonly present: string | null;
  readonly isShared: boolean;
}

/** Returns why the target keeps what it has, or null. It is also asked before an item that is equal becomes shared. */
export type Guard = (change: Change) => string | null;

export interface ItemKind {
  /** The kind's key in backups and in `_standby`. It never changes. */
  readonly id: string;
  /** A plural for people, such as "quotas". */
  readonly title: string;
  /** How people set such an item. */
  readonly command: string;
  /** What people do instead if the target keeps an item of its own. */
  readonly ifKept?: string;
  /** Whether a backup has these items in another form than `SavedState`. */
  readonly isSavedElsewhere?: boolean;
  /** Whether something else creates the items, so that they are only removed here. */
  readonly isOnlyRemoved?: boolean;
  /** Whether a switch fails without such an item, even if it cannot be copied. */
  readonly isVital?: boolean;
  /** Why values can be unknown. */
  readonly whyUnknown?: string;
  /** Returns the option that leaves the kind out, or null. */
  excludedBy?(scope: Omit<Scope, "topics">): string | null;
  /** Whether the item belongs to what is copied. Default: true. */
  covers?(key: string, scope: Scope): boolean;
  /** Without `withKeys`, values that are secret are unknown. */
  read(cluster: Cluster, withKeys: boolean): Promise<Items>;
  guard(target: Cluster, changes: readonly Change[], source: Cluster | null): Promise<Guard>;
  /** Returns the errors by key. */
  write(target: Cluster, changes: readonly Change[]): Promise<Map<string, KafkaError>>;
  nameOf(key: string): string;
}

export const itemKey = (...parts: readonly unknown[]): string => JSON.stringify(parts);

export const ifSomeTopics = ({ selection }: Pick<Scope, "selection">): string | null =>
  selection.topics.length > 0 ? "--topics" : null;

export const ifWithoutLogins = (scope: Omit<Scope, "topics">): string | null =>
  scope.copiesAcls ? ifSomeTopics(scope) : "--no-acls";

export const keepsOwn: Guard = ({ isShared, present, value }) =>
  isShared || present === null || present === value ? null : "the cluster has a value of its own";

/** Returns a cluster's refusal instead of throwing it. A cluster that cannot be reached has refused nothing. */
export async function orRefusal<Result>(work: Promise<Result>): Promise<Result | KafkaError> {
  try {
    return await work;
  } catch (thrown) {
    const error = asKafkaError(thrown);
    if (error.retriable || error.code.startsWith("CLIENT_")) throw error;
    return error;
  }
}

/** Sends a request for each list of changes, and gives its first error to all changes of the list. */
export async function writeEach(
  lists: Iterable<readonly Change[]>,
  send: (list: readonly Change[]) => Promise<readonly { readonly error: KafkaError | null }[]>,
): Promise<Map<string, KafkaError>> {
  const errors = new Map<string, KafkaError>();
  for (const list of lists) {
    const results = await orRefusal(send(list));
    const error = results instanceof Error ? results : results.find((result) => result.error !== null)?.error;
    if (error) for (const { key } of list) errors.set(key, error);
  }
  return errors;
}
