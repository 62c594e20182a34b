// Connects `run` with its option `database`: each call of the handler is a transaction that also moves the position in
// the database. The move comes last and fails if anyone else has moved it, so a stalled member commits nothing, and holds
// no lock on the position. The group's offsets are still committed, but only show the lag.

import { backoffMs, idleTransactionMsMax, outageDelayMs, uuidZero } from "@blumfeld/core/base";
import { continuedOffset, redeliveryTopic } from "@blumfeld/core/model";
import { clientError, KafkaError } from "../base/errors.ts";
import { thrownMessage } from "../base/thrown.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { TopicInfo } from "../connection/metadata.ts";
import { type ClientOptions, clientOptionsOf } from "../connection/options.ts";
import { sqlStateOf } from "../database/database.ts";
import {
  type MessageIdentity,
  type Position,
  PositionTables,
  type StoredPosition,
} from "../database/position-tables.ts";
import { DatabaseSilent, WatchedTransactions } from "../database/watched-transactions.ts";
import type { FailureDecision, RunContext } from "../handlers/handler-run.ts";
import { failureOrigin, originalTimestampHeader } from "../retry/failure-headers.ts";
import { oldestCopyMs } from "../retry/oldest-copy.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { Message, MessageBatch } from "./message.ts";
import type { ResolvedConsumerOptions } from "./options.ts";
import type { PartitionSet } from "./partition-set.ts";
import type { PreparedContext } from "./run.ts";
import type { DatabaseContext, DatabaseRunOptions, RunOptions } from "./run-options.ts";

type Item = Message | MessageBatch;
type Delivered = PreparedContext & { readonly offset: number };
type OnError = (error: unknown, item: Item, attempts: number) => FailureDecision | Promise<FailureDecision>;

/** One message or batch, over all its attempts. */
interface Call {
  readonly partition: AssignedPartition;
  readonly from: Position;
  readonly to: Position;
  /** Null without the option `retry`, which is what makes copies of messages. */
  readonly identity: MessageIdentity | null;
  /** The failures that were not the message's fault. They do not count as attempts. */
  waits: number;
  stage: "before" | "handler" | "after";
  /** Set once the message is skipped or copied to another topic, so that only its position remains to be stored. */
  isGivenUp: boolean;
}

class PositionMoved extends Error {
  override readonly message = "another member has changed the position in the database";
}

/** A lost connection, a lack of resources, a shutdown, a conflict of transactions, or a server that is now a standby. */
const passingStates = /^(080|53[0-3]|57P|40|25006|25P03)/;

/** For an error outside the handler. The libraries report a lost connection as a plain Error. */
function isPassing(error: unknown): boolean {
  if (error instanceof KafkaError) return error.retriable;
  const state = sqlStateOf(error);
  return state === null ? !(error instanceof TypeError) : passingStates.test(state);
}

const longestIdleMs = 32 * idleTransactionMsMax;

export type OnWait = (partition: AssignedPartition, isWaiting: boolean) => void;
const pruningIntervalMs = 3_600_000;
/** Allows for clocks that differ, and for the time between the note of a failure and its copy. */
const pruningMarginMs = 86_400_000;

class ConnectionLost extends Error {}

/** A transaction in which a statement has failed refuses further ones too, but with a code of the server. */
function throwIfLost(cause: unknown): void {
  if (isPassing(cause)) throw new ConnectionLost(thrownMessage(cause), { cause });
}

export class DatabaseRun {
  /** The options of an ordinary run. Pass them through `guard` after the retries have been added. */
  readonly options: RunOptions;
  readonly #given: DatabaseRunOptions<unknown>;
  readonly #cluster: ClusterClient;
  readonly #partitions: PartitionSet;
  readonly #groupId: string;
  readonly #calls = new WeakMap<Item, Call>();
  /** What this member has last seen in the database. If it is outdated, the next move fails. */
  readonly #known = new WeakMap<AssignedPartition, StoredPosition>();
  readonly #client: ClientOptions;
  readonly #transactions: WatchedTransactions;
  /** Tells the group that a partition waits for the database. */
  readonly #onWait: OnWait;
  /** The partitions whose commits may say that they wait. */
  readonly #noted = new WeakSet<AssignedPartition>();
  #prunedMs = Number.NEGATIVE_INFINITY;

  constructor(
    given: DatabaseRunOptions<unknown>,
    client: ClientOptions,
    consumer: ResolvedConsumerOptions,
    cluster: ClusterClient,
    partitions: PartitionSet,
    onWait: OnWait = () => {},
  ) {
    const invalid = (why: string) => clientError("CLIENT_INVALID_OPTION", `run with the option database ${why}`);
    const { database, orderBy = "partition" } = given;
    if (typeof database?.transaction !== "function" || typeof database.query !== "function")
      throw invalid("needs the result of pgDatabase, drizzleDatabase or kyselyDatabase in it");
    if (consumer.group === null) throw invalid("needs a consumer with a groupId");
    if (!consumer.isReadCommitted)
      throw invalid('needs a consumer with isolationLevel: "read_committed", or it would process aborted records');
    if (orderBy !== "partition") throw invalid(`cannot have orderBy=${orderBy}: a partition has only one position`);
    this.#given = given;
    this.#transactions = new WatchedTransactions(database, cluster.context);
    this.#onWait = onWait;
    this.#client = clientOptionsOf(client);
    this.#cluster = cluster;
    this.#partitions = partitions;
    this.#groupId = consumer.group.groupId;
    const handle = (item: Item, context: RunContext): Promise<void> => this.#handle(item, context as Delivered);
    const handlers = given.eachMessage === undefined ? { eachBatch: handle } : { eachMessage: handle };
    this.options = { ...given, ...handlers, database: undefined } as RunOptions;
  }

  /** Keeps failures that are not a message's fault from `retry` and `onError`, and stores what these give up. */
  guard(options: RunOptions): RunOptions {
    const onError: OnError = (error, item, attempts) =>
      this.#decide(this.#calls.get(item)!, error, (waits) =>
        (options.onError as OnError | undefined)?.(error, item, attempts - waits),
      );
    return { ...options, onError } as RunOptions;
  }

  /** Creates the tables, and makes partitions start where the database says. */
  async open(): Promise<void> {
    await this.#withTables((tables) => tables.create());
    this.#partitions.starter = (partition, startAsUsual) => void this.#start(partition, startAsUsual);
    for (const partition of this.#partitions.all) if (!partition.isStarting) await this.#seekStored(partition);
  }

  close(): void {
    this.#partitions.starter = null;
  }

  async #start(partition: AssignedPartition, startAsUsual: () => void): Promise<void> {
    const { generation } = partition;
    const isCurrent = (): boolean => partition.generation === generation && !this.#cluster.isClosed;
    for (let waits = 0; isCurrent(); waits++) {
      try {
        const start = this.#partitions.starter === null ? null : await this.#storedStart(partition);
        if (!isCurrent()) return;
        startAsUsual();
        if (start !== null) this.#seek(partition, start);
        return;
      } catch (error) {
        if (!isPassing(error)) this.#partitions.notify(error);
        else if (waits === 0) this.#warn(partition, error);
        // The sleep only rejects when the client is closed.
        await this.#cluster.context.deadlines.sleep(outageDelayMs(waits)).catch(() => {});
      }
    }
  }

  async #seekStored(partition: AssignedPartition): Promise<void> {
    const start = await this.#storedStart(partition);
    if (start !== null) this.#seek(partition, start);
  }

  async #storedStart(partition: AssignedPartition): Promise<Position | "beginning" | null> {
    this.#known.delete(partition);
    const stored = await this.#withTables((tables) => tables.read(partition), partition);
    if (stored !== null) this.#known.set(partition, stored);
    if (stored === null || stored.topicId === this.#cluster.metadata.topic(partition.topic)?.id) return stored;
    return continued(stored, partition, await this.#presentTopic(partition)) ?? "beginning";
  }

  async #presentTopic({ topic }: AssignedPartition): Promise<TopicInfo> {
    const { context, metadata } = this.#cluster;
    await metadata.refresh();
    return metadata.waitForTopic(topic, context.clock.monotonicMs() + context.options.apiTimeoutMs);
  }

  #seek(partition: AssignedPartition, start: Position | "beginning"): void {
    if (this.#partitions.find(partition) !== partition) return;
    this.#partitions.startAt(partition, start);
    this.#partitions.fetcher.schedule();
  }

  async #handle(item: Item, context: Delivered): Promise<void> {
    const call = this.#calls.get(item) ?? this.#newCall(item, context);
    call.stage = "before";
    const known = this.#known.get(call.partition);
    const isNext = call.waits === 0 && known?.topicId === call.from.topicId && known.offset <= call.from.offset;
    const stored = isNext ? known : await this.#positionBefore(call);
    if (stored === null) return;
    const { eachBatch, eachMessage } = this.#given;
    const handler = (eachMessage ?? eachBatch) as (item: Item, context: DatabaseContext<unknown>) => unknown;
    await this.#move(call, stored, call.to, async (tables, transaction) => {
      if (call.isGivenUp || (call.identity !== null && !(await tables.claim(call.identity)))) return;
      context.throwIfHeldBack();
      call.stage = "handler";
      try {
        await handler(item, { transaction, client: context.client, signal: context.signal });
      } catch (error) {
        // A lost connection looks like any error of the handler, so the connection itself is asked.
        if (sqlStateOf(error) === null) await tables.ping().catch(throwIfLost);
        throw error;
      }
      // A handler may have returned early because of its signal.
      context.signal.throwIfAborted();
      call.stage = "after";
    });
  }

  #newCall(item: Item, { offset, partition }: Delivered): Call {
    const topicId = partition.topicId ?? uuidZero;
    const at = (offset: number): Position => ({ topicId, offset, leaderEpoch: partition.epochs.before(offset) });
    const call: Call = {
      partition,
      from: at(offset),
      to: at("recordCount" in item ? item.nextOffset : offset + 1),
      identity: this.#given.retry === undefined ? null : identityOf(item as Message, this.#groupId),
      waits: 0,
      stage: "before",
      isGivenUp: false,
    };
    this.#calls.set(item, call);
    return call;
  }

  /** Reads the position from which the call has to move. Null if the call must not be handled now. */
  async #positionBefore({ from, partition, to }: Call): Promise<StoredPosition | null> {
    const before = this.#known.get(partition);
    const stored = await this.#withTables(
      (tables) => (before === undefined ? tables.readOrInsert(partition, from) : tables.read(partition)),
      partition,
    );
    if (stored === null) {
      const problem = `the row of ${partition.topic}-${partition.partition} has disappeared from blumfeld_positions`;
      throw clientError("CLIENT_NO_POSITION", `${problem}; after a restore, reset the group before you start it again`);
    }
    let position: Position = stored;
    if (stored.topicId !== from.topicId) {
      const present = await this.#presentTopic(partition);
      // The message is from a former topic, and another member already reads the present one.
      if (stored.topicId === present.id) return null;
      position = continued(stored, partition, present) ?? from;
    }
    this.#known.set(partition, stored);
    // After an unclean election, a new record may have the offset of one that was handled. Its epoch is higher.
    // A joined batch may go on in a later epoch, so the epoch at the stored position counts.
    const isInside = position.offset > from.offset && position.offset < to.offset;
    const leaderEpoch = isInside ? partition.epochs.before(position.offset) : to.leaderEpoch;
    const isReplaced = position.leaderEpoch >= 0 && leaderEpoch > position.leaderEpoch;
    const isHandled = position.offset > from.offset && !isReplaced;
    // A restore or a failover of the database has undone transactions.
    const isUndone = before?.topicId === stored.topicId && stored.offset < before.offset;
    if (!isHandled && !isUndone) return stored;
    if (position.offset !== to.offset) this.#seek(partition, position);
    return null;
  }

  async #move(
    { partition, waits }: Call,
    from: StoredPosition,
    to: Position,
    work: (tables: PositionTables, transaction: unknown) => Promise<void>,
  ): Promise<void> {
    const workAndMove = async (tables: PositionTables, transaction: unknown): Promise<StoredPosition> => {
      await work(tables, transaction);
      const position = await tables.move(partition, from, to);
      if (position === null) throw new PositionMoved();
      return position;
    };
    // A handler that blocks the event loop sends no pings, so each further attempt gets more time.
    const idleMsMax = backoffMs(idleTransactionMsMax, longestIdleMs, waits);
    this.#known.set(partition, await this.#withTables(workAndMove, partition, idleMsMax));
  }

  async #decide(
    call: Call,
    error: unknown,
    ask: (waits: number) => ReturnType<OnError> | undefined,
  ): Promise<FailureDecision> {
    const mustWait = call.stage === "handler" ? passingStates.test(sqlStateOf(error) ?? "") : isPassing(error);
    if (mustWait || error instanceof ConnectionLost || error instanceof DatabaseSilent) return this.#wait(call, error);
    // After the handler, class 42 means that the positions' table is missing or may not be written.
    if (call.stage === "before" || (call.stage === "after" && sqlStateOf(error)?.startsWith("42"))) return "stop";
    try {
      // The handler may have failed because another member has handled the message, or because the database is down.
      const stored = await this.#positionBefore(call);
      if (stored === null) return "skip";
      if (this.#noted.delete(call.partition)) this.#onWait(call.partition, false);
      // A copy may be written twice, so the message is noted first. The new version fences those who missed the note.
      const { identity } = call;
      if (identity !== null) await this.#move(call, stored, stored, (tables) => tables.addFailure(identity));
    } catch (failure) {
      if (!isPassing(failure)) throw failure;
      return this.#wait(call, failure);
    }
    if (call.identity !== null) await this.#pruneFailures();
    const decision = (await ask(call.waits)) ?? "stop";
    return decision === "skip" ? this.#giveUp(call) : decision;
  }

  /** The table grows only at a failure, so it needs no timer. */
  async #pruneFailures(): Promise<void> {
    const { clock, programLogger } = this.#cluster.context;
    const nowMs = clock.wallMs();
    if (nowMs < this.#prunedMs + pruningIntervalMs) return;
    this.#prunedMs = nowMs;
    try {
      const oldestMs = await oldestCopyMs(this.#client, this.#groupId, this.#given.retry?.deadLetter);
      await this.#withTables((tables) => tables.pruneFailures(Math.min(nowMs, oldestMs) - pruningMarginMs));
    } catch (error) {
      programLogger.warn({ error: thrownMessage(error) }, "the old rows of blumfeld_failures could not be deleted");
    }
  }

  async #giveUp(call: Call): Promise<FailureDecision> {
    call.isGivenUp = true;
    try {
      const stored = await this.#positionBefore(call);
      if (stored !== null) await this.#move(call, stored, call.to, async () => {});
      return "skip";
    } catch (error) {
      if (!isPassing(error)) throw error;
      return this.#wait(call, error);
    }
  }

  #wait(call: Call, error: unknown): FailureDecision {
    // One failure is ordinary: two transactions were in conflict, or an idle connection was closed.
    if (call.waits === 1) this.#warn(call.partition, error);
    call.waits++;
    return { retryAfterMs: call.waits === 1 ? 1 : outageDelayMs(call.waits - 2) };
  }

  #warn(waiting: AssignedPartition | undefined, error: unknown): void {
    const fields = { topic: waiting?.topic, partition: waiting?.partition, error: thrownMessage(error) };
    this.#cluster.context.programLogger.warn(fields, "the database is unavailable, so a partition waits for it");
    if (waiting === undefined) return;
    this.#noted.add(waiting);
    this.#onWait(waiting, true);
  }

  #withTables<Result>(
    work: (tables: PositionTables, transaction: unknown) => Promise<Result>,
    partition?: AssignedPartition,
    idleMsMax = idleTransactionMsMax,
  ): Promise<Result> {
    const { database } = this.#given;
    return this.#transactions.run(
      (transaction) => work(new PositionTables(database, transaction, this.#groupId), transaction),
      { idleMsMax, onSilent: (error) => this.#warn(partition, error) },
    );
  }
}

/** Where a position continues in the present topic, which may be a copy. Null if the topic was created again. */
function continued(stored: Position, { partition }: AssignedPartition, present: TopicInfo): Position | null {
  if (stored.topicId === present.id) return stored;
  const offset = continuedOffset({ topicId: stored.topicId, partition, offset: stored.offset }, present);
  return offset === null ? null : { topicId: present.id, offset, leaderEpoch: -1 };
}

/** Anyone can write headers, so they count only in the group's own topics for retries and redeliveries. */
function identityOf(message: Message, groupId: string): MessageIdentity {
  const isCopy = message.topic.includes(`.${groupId}.retry-`) || message.topic === redeliveryTopic(groupId);
  const origin = isCopy ? failureOrigin(message) : null;
  const first = origin === null ? Number.NaN : Number(message.header(originalTimestampHeader)?.toString());
  const { offset, partition, topic } = origin ?? message;
  return { topic, partition, offset, timestamp: Number.isSafeInteger(first) ? first : message.timestamp };
}
