// Brings stores up to date with their changelog topics, before their task processes records.
import type { Admin, Consumer, Message, MessageBatch, PartitionOffset, TopicPartitionInput } from "@blumfeld/client";
import { MalformedMessage } from "@blumfeld/core/base";
import type { LogIdentity } from "@blumfeld/core/model";
import { StreamsError } from "../errors.ts";
import type { ChangelogRecord, TaskStore } from "../stores/context.ts";
import type { SourceChangelog } from "../task/source-changelog.ts";
import type { TellStoreEvent } from "./store-listeners.ts";

/** A store with its changelog. */
export interface LoggedStore {
  readonly topic: string;
  readonly partition: number;
  readonly store: TaskStore<unknown, unknown>;
  /**
   * Null if `topic` is the store's changelog. A store that holds the table of a topic needs no changelog: it is restored from that topic, and `source` reads
   * the topic's records.
   */
  readonly source: SourceChangelog | null;
}

export interface RestoreClients {
  /** Reads the changelogs. With "exactly_once_v2" it reads only committed records. */
  readonly reader: Consumer;
  /**
   * Looks up the ends of the changelogs, records of open transactions included. Restoring a store waits for these records too: their transaction may already be
   * committed although its marker is still missing in the changelog.
   */
  readonly ends: Consumer;
}

/** The first and the last offsets of the stores' changelogs, and the stores whose content does not match their changelog. */
export interface ChangelogBounds {
  readonly begins: readonly PartitionOffset[];
  readonly ends: readonly PartitionOffset[];
  /**
   * The stores that do not match their changelog, and must begin empty. This happens if the changelog topic was deleted and created again, if it has lost
   * records that the store never had, or if the program has changed the kind of the store.
   */
  readonly misfits: readonly LoggedStore[];
}

/** The offsets that the group has committed for a task's inputs, by topic. */
export type CommittedInputs = ReadonlyMap<string, number>;

export async function boundsOf(
  lookUp: Consumer,
  stores: readonly LoggedStore[],
  signal: AbortSignal,
  committed: CommittedInputs = new Map(),
): Promise<ChangelogBounds> {
  if (stores.length === 0) return { begins: [], ends: [], misfits: [] };
  const [begins, ownEnds] = await Promise.all([
    lookUp.beginningOffsets(stores, { signal }),
    lookUp.endOffsets(stores, { signal }),
  ]);
  // Some tables have no changelog topic, and are restored from their source topic. Of that topic, only the records that the task has already processed are read
  // here. The task processes the others itself.
  const ends = ownEnds.map((end, index) => {
    const { source, topic } = stores[index]!;
    return source === null ? end : { ...end, offset: Math.max(begins[index]!.offset, committed.get(topic) ?? 0) };
  });
  const misfits = stores.filter(({ store }, index) => {
    const offset = store.changelogOffset();
    if (store.hasOtherLayout) return true;
    return offset !== null && (offset > ends[index]!.offset || offset < begins[index]!.offset);
  });
  return { begins, ends, misfits };
}

/** Asks a broker for the ids of these topics, because a consumer may still remember topics that were replaced since. */
export async function identitiesOf(
  admin: Admin,
  lookUp: Consumer,
  topics: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, LogIdentity>> {
  const identities = new Map<string, LogIdentity>();
  if (topics.length === 0) return identities;
  for (const { ancestors, error, id, name } of await admin.describeTopics(topics, { signal })) {
    // A broker may not know a new topic yet. The consumer waits for it, or throws the error.
    if (error !== null) await lookUp.partitionsFor(name, { signal });
    identities.set(name, (error === null ? null : lookUp.topicInfo(name)) ?? { id, ancestors });
  }
  return identities;
}

/**
 * Returns the offset from which a store's changelog has to be read: after the records that the store has, or else from the changelog's first offset (`begin`).
 */
export function startOf({ partition, store, topic }: LoggedStore, begin: PartitionOffset) {
  return { topic, partition, startAt: store.changelogOffset() ?? begin.offset };
}

/**
 * Writes a batch of a changelog to its store. Throws a StreamsError if the records do not have the format of this store. `end`: for a table that is restored
 * from its source topic, the offset of the first record that the task has not processed.
 */
export function applyBatch(logged: LoggedStore, batch: MessageBatch, end = Number.POSITIVE_INFINITY): void {
  try {
    writeBatch(logged, batch, end);
  } catch (cause) {
    if (!(cause instanceof MalformedMessage)) throw cause;
    const { store, topic } = logged;
    throw new StreamsError(
      `the store ${store.name} cannot be restored from ${topic}, whose records are from another kind of store: ${cause.reason}. If the program has changed, give the store another name`,
      { cause },
    );
  }
}

function writeBatch({ source, store }: LoggedStore, batch: MessageBatch, end: number): void {
  if (source !== null) {
    // The committed offset may be in the middle of a batch. If the table had later records, the task would take them for the old values of their rows.
    const processed = [...batch].filter(({ offset }) => offset < end);
    return store.restore(source.changesOf(processed), Math.min(batch.nextOffset, end));
  }
  const records: Message[] = [];
  for (const message of batch) if (message.keyLength >= 0) records.push(message);
  // A message with a key has all fields that the store reads, so it is passed on as it is, without a copy.
  store.restore(records as unknown as readonly ChangelogRecord[], batch.nextOffset);
}

/** What is known of a store while it is being restored. */
interface Restoring {
  readonly changelog: TopicPartitionInput;
  readonly store: string;
  /** The offset after the last record that has to be read. */
  readonly end: number;
  recordCount: number;
  isDone: boolean;
}

/** Reads from the changelogs what each store lacks. Returns the stores that do not match their changelog; if there are any, nothing is read. */
export async function restore(
  { ends: lookUp, reader }: RestoreClients,
  stores: readonly LoggedStore[],
  signal: AbortSignal,
  committed: CommittedInputs,
  tell: TellStoreEvent,
): Promise<readonly LoggedStore[]> {
  const { begins, ends, misfits } = await boundsOf(lookUp, stores, signal, committed);
  if (misfits.length > 0 || stores.length === 0) return misfits;
  const byPartition = new Map(stores.map((each) => [placeOf(each), each]));
  const starts = stores.map((each, index) => startOf(each, begins[index]!));
  const restoring = new Map(
    stores.map(({ partition, store, topic }, index): [string, Restoring] => {
      const { offset: end } = ends[index]!;
      const changelog = { topic, partition };
      tell(["onRestoreStart", changelog, store.name, starts[index]!.startAt, end]);
      return [placeOf(changelog), { changelog, store: store.name, end, recordCount: 0, isDone: false }];
    }),
  );
  const finish = (each: Restoring) => {
    if (!each.isDone) tell(["onRestoreEnd", each.changelog, each.store, each.recordCount]);
    each.isDone = true;
  };
  try {
    reader.assign(starts);
    for await (const batch of reader.batches({ until: ends, signal })) {
      const place = placeOf(batch);
      const each = restoring.get(place)!;
      applyBatch(byPartition.get(place)!, batch, each.end);
      const recordCount = Math.min(batch.recordCount, batch.nextOffset - batch.firstOffset);
      each.recordCount += recordCount;
      tell(["onBatchRestored", each.changelog, each.store, batch.nextOffset - 1, recordCount]);
      if (batch.nextOffset >= each.end) finish(each);
    }
    reader.assign([]);
    // The last records of a changelog may be transaction markers, and no batch arrives for these. So the stores that have not reached their end offset are
    // complete now too.
    for (const each of restoring.values()) finish(each);
  } finally {
    for (const { changelog, isDone, recordCount, store } of restoring.values())
      if (!isDone) tell(["onRestoreSuspended", changelog, store, recordCount]);
  }
  return [];
}

export const placeOf = ({ partition, topic }: { readonly topic: string; readonly partition: number }): string =>
  `${topic}-${partition}`;
