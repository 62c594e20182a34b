// Makes indices follow the change records of tables: follows truncates and new readings, leaves out changes that are
// outdated, and raises notices for all the rest.
import { type Config, RetriableError, type SinkRecord, type TopicPartition } from "@blumfeld/connect";
import type { CopyFault } from "../base/copy-notices.ts";
import { type CopyContext, CopyWatch, type TableChange } from "../base/copy-watch.ts";
import { unlessFullHarms } from "../base/full-identity.ts";
import { afterTruncate, isNewTruncate, type LastTruncate } from "../base/last-truncate.ts";
import { memberOf } from "../base/log-position.ts";
import { announcesEnd, selectsRows } from "../base/resync-end.ts";
import { fieldNamesOf } from "../base/row-shape.ts";
import { placeholderTest } from "../cdc/types/placeholder.ts";
import { DeferredTruncates } from "./deferred-truncates.ts";
import type { Indices } from "./indices.ts";
import type { Operation, OperationMaker } from "./operation.ts";
import type { SearchSinkOptions } from "./options.ts";
import { declareOrigin, deleteTruncated, Origins } from "./origin.ts";
import type { SearchClient } from "./search-client.ts";
import { VersionConflicts } from "./version-conflicts.ts";

export interface FollowerParts {
  readonly options: SearchSinkOptions;
  readonly client: SearchClient;
  readonly maker: OperationMaker;
  readonly indices: Indices | null;
}

/** After this long without records, the task has read everything that its partitions have. */
const idleMsMin = 3000;
const isPlaceholder = placeholderTest("__debezium_unavailable_value");

export class SearchFollower {
  readonly watch: CopyWatch;
  readonly deferred: DeferredTruncates;
  readonly #selectsRows: boolean;
  readonly #parts: FollowerParts;
  readonly #conflicts = new VersionConflicts();
  readonly #origins = new Origins();
  /** By topic and table. */
  readonly #truncates = new Map<string, LastTruncate>();
  /** The indices that have the field for the origin. */
  readonly #declared = new Set<string>();
  #busyMs = performance.now();

  constructor(context: CopyContext & { readonly config: Config }, parts: FollowerParts) {
    this.watch = new CopyWatch(context);
    this.deferred = new DeferredTruncates(context, () => performance.now());
    this.#selectsRows = selectsRows(context.config);
    this.#parts = parts;
  }

  /** Whether the index has a document for each row, and not one for each change. */
  isCopied({ topic }: SinkRecord): boolean {
    const { dataStream, hasClusterIds, isKeyIgnored, keylessId } = this.#parts.options.documents;
    return dataStream === null && !hasClusterIds && (!isKeyIgnored(topic) || keylessId === "key");
  }

  /** Returns what the change of a row does to its index; null if it does nothing. Throws UnfitRecord. */
  operationFor(change: TableChange): Operation | null {
    const { maker, options } = this.#parts;
    const { record, table, topic } = change;
    const resyncId = this.deferred.onChange(change);
    if (!this.watch.admits(change, maker.indexOf(record.topic), this.#truncates.get(`${topic} ${table}`) ?? null))
      return null;
    const operation = maker.operationFor(record, options.followsTruncates ? this.#origins.of(change, resyncId) : null);
    if (operation === null && options.skipsDeletesUnasked)
      this.watch.onDeleteSkipped(
        change,
        "behavior.on.null.values=delete, or ignore if the index is meant to keep them",
      );
    if (change.op !== "r" && change.position?.database === "postgresql") this.#checkPlaceholders(change);
    // A transform may have joined the fields of a key into one string.
    if (Object.values(Object(change.whole.key)).includes(record.key)) this.watch.checkKey(change, 1);
    return operation && { ...operation, change };
  }

  /** PostgreSQL's log lacks the large values that an update does not change, and a document is replaced as a whole. */
  #checkPlaceholders(change: TableChange): void {
    const row = memberOf(change.record.value, "after") ?? change.record.value;
    const field = fieldNamesOf(row).find((name) => isPlaceholder(memberOf(row, name)));
    if (field === undefined) return;
    this.watch.notices.add(
      "refused",
      change,
      () =>
        `Documents in the copy of ${change.table} have a placeholder in ${field}, because the database's log lacks the large values that an update does not change. Set REPLICA IDENTITY FULL on the table, ${unlessFullHarms}.`,
    );
  }

  /** Returns null if the operation's index is ready for it. */
  prepare({ index, kind, record }: Operation): Promise<void> | null {
    if (!this.#parts.options.followsTruncates || kind === "delete" || this.#declared.has(index)) return null;
    return this.#declare(index, record);
  }

  async #declare(index: string, record: SinkRecord): Promise<void> {
    const { client, indices } = this.#parts;
    const refusal = await indices
      ?.ensure(index, record)
      .catch((cause: Error) => Promise.reject(new RetriableError(cause.message, { cause })));
    if (refusal) throw new RetriableError(`the index ${index} cannot be created: ${refusal.text.slice(0, 500)}`);
    await declareOrigin(client, index);
    this.#declared.add(index);
  }

  /** `flush` resolves when all earlier records are written. */
  async truncate(truncate: TableChange, flush: () => Promise<void>): Promise<void> {
    const { maker, options } = this.#parts;
    const { record, table, topic } = truncate;
    const index = maker.indexOf(record.topic);
    const obstacle = options.followsTruncates
      ? this.watch.obstacleTo(truncate, index)
      : "set truncate.enabled=true on the sink";
    if (obstacle !== null) return this.watch.notFollowed(truncate, obstacle);
    await flush();
    if (announcesEnd(truncate.whole) && !this.#selectsRows) {
      this.deferred.add(truncate);
      this.watch.notices.awaitReading(truncate);
    } else await this.#delete(truncate, { isDeferred: false });
    // The user may have replaced the index before a new reading, to change the types of its fields.
    this.#declared.delete(index);
    const last = this.#truncates.get(`${topic} ${table}`) ?? null;
    if (isNewTruncate(truncate, last)) this.#truncates.set(`${topic} ${table}`, afterTruncate(truncate, last));
    const repaired: CopyFault[] = ["truncate", "refused", "columns", "key"];
    if (options.documents.onNull === "delete") repaired.push("deletes");
    // An old change that was applied after the reading began may have replaced a row of that reading.
    if (this.watch.notices.foundMs("order", truncate) < (record.timestamp ?? 0)) repaired.push("order");
    await this.watch.onPassed(truncate, repaired);
  }

  /** Deletes the documents that the resyncs which have ended did not overwrite. */
  async endResyncs(flush: () => Promise<void>): Promise<void> {
    for (const truncate of await this.deferred.due((topic) => this.watch.partitionCountOf(topic))) {
      await flush();
      await this.#delete(truncate, { isDeferred: true });
    }
  }

  async #delete(truncate: TableChange, { isDeferred }: { readonly isDeferred: boolean }): Promise<void> {
    const { client, maker } = this.#parts;
    const partitionCount = await this.watch.askPartitionCount(truncate);
    await deleteTruncated(client, maker.indexOf(truncate.record.topic), truncate, partitionCount, isDeferred);
    await this.watch.notices.withdraw(["reading"], truncate, partitionCount);
    this.deferred.remove(truncate);
  }

  /** `conflict`: why the index has kept a document with a higher version instead. */
  onWritten({ change, document, isVersioned }: Operation, conflict: string | null): void {
    const isByOffset = isVersioned && this.#parts.options.documents.versionHeader === null;
    if (change !== undefined && isByOffset) this.#conflicts.onAnswered(document!, change, conflict);
  }

  /** Call this at the end of each `put`. */
  async settle(isIdle: boolean): Promise<void> {
    if (!isIdle) this.#busyMs = performance.now();
    else if (performance.now() - this.#busyMs >= idleMsMin)
      for (const change of this.#conflicts.takeLost())
        this.watch.onRefused(
          change,
          "The index has documents with higher offsets as their versions, as after partitions were added or the topic was created again. Set truncate.enabled=true, which writes without versions.",
        );
    await this.watch.notices.store();
  }

  forget(partitions: readonly TopicPartition[]): void {
    this.watch.forget(partitions);
    this.#conflicts.forget(partitions);
    for (const partition of partitions) this.deferred.remove(partition);
  }
}
