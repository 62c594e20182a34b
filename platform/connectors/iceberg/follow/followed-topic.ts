// Applies the changes of one topic to a table with keys, so that the table stays equal to the database: through
// truncates, new keys and altered columns. Where that is not possible, a notice says so.
//
// A notice is a warning that operators see until it is withdrawn, and `problems` raises them. A resync reads the
// source's table again, beginning with a truncate. A change is late if one from later in the database's log was applied
// before it. Marks are the facts about this topic that are committed with the table's offsets. A shape identifies the
// fields of a key or a row. The `sink` writes the table.
import { DataError, type Schema, type SinkRecord } from "@blumfeld/connect";
import { isFields } from "@blumfeld/connect/data";
import { assert } from "@blumfeld/core/base";
import { currentSchema, recordNameOf, type Type } from "@blumfeld/iceberg";
import { operationOf, resyncIdOf } from "../../base/log-position.ts";
import { announcesEnd, selectsRows } from "../../base/resync-end.ts";
import type { PositionedRecord } from "../log-order.ts";
import { type Change, documentKey, isEnvelope } from "../records/change.ts";
import { isNumber, typeText } from "../records/retypes.ts";
import type { Context, TableSink, TaskHooks } from "../table-sink.ts";
import { ChangeOrder, type OrderMarks } from "./change-order.ts";
import { type ProblemMarks, Problems } from "./problems.ts";
import { detectSchemaChanges, type ShapeMarks } from "./schema-changes.ts";

/** What a followed topic stores with the table's offsets, under these names. */
interface OwnMarks extends ShapeMarks {
  /** The id of the resync whose last row has not come yet. Readers see no commit that has this mark. */
  readonly reading?: string | undefined;
  /** The fields of the records' key. */
  readonly key?: readonly string[] | undefined;
  /** Whether the table's key is that of the records, and not one that a user has chosen. */
  readonly isKeyFollowed?: boolean | undefined;
  /**
   * Set while the table has no rows after a truncate. With `anew`, the next row also decides its columns and its key.
   */
  readonly empty?: "truncated" | "anew" | undefined;
  /**
   * Set for a topic of MongoDB. `whole` means that an update has come with its whole document, and `seen` that none has
   * yet.
   */
  readonly documents?: "whole" | "seen" | undefined;
  /** The keys of documents that an update has changed in an unknown way. */
  readonly unknown?: readonly string[] | undefined;
}

export interface TopicMarks {
  readonly order?: OrderMarks;
  readonly state?: ProblemMarks;
  readonly own?: OwnMarks;
}

/** How the topic and the table's other topics are read. */
export interface TopicAssignment {
  readonly partitionCount: number;
  /** Whether another task writes partitions of this topic into the table. */
  readonly isShared: boolean;
  isOnlyTopic(): boolean;
  /** Whether no other topic has rows in the table. That of a renamed table's former name has none. */
  hasAllRows(): boolean;
}

/** A record that a converter or a transform has refused. */
export type Skipped = SinkRecord["original"] & { readonly reason: string };

const staleKeysMax = 20;

/** Returns a value that is identical for records with the same fields: their schema, or else the fields' names. */
function shapeOf({ schema, value }: { readonly schema: Schema | null; readonly value: unknown }): Schema | string {
  if (value !== null && schema) return schema;
  return isFields(value) ? Object.keys(value).join() : "";
}

export class FollowedTopic {
  readonly problems: Problems;
  readonly #context: Context;
  readonly #sink: TableSink;
  readonly #assignment: TopicAssignment;
  readonly #order: ChangeOrder;
  #marks: OwnMarks;
  /** The shapes of the last key and the last row that were found to need nothing more. */
  #keyShape: Schema | string | null = null;
  #rowShape: Schema | string | null = null;
  /** The last record with a value, which names the source's table. */
  #lastRecordWithValue: SinkRecord | null = null;

  constructor(context: Context, sink: TableSink, topic: string, marks: TopicMarks, assignment: TopicAssignment) {
    this.problems = new Problems(context, sink.name, topic, marks.state ?? {});
    this.#context = context;
    this.#sink = sink;
    this.#assignment = assignment;
    this.#order = new ChangeOrder(marks.order ?? {}, assignment.partitionCount);
    this.#marks = marks.own ?? {};
  }

  get isShared(): boolean {
    return this.#assignment.isShared;
  }

  get marks(): TopicMarks {
    return { order: this.#order.marks, state: this.problems.marks, own: this.#marks };
  }

  /**
   * Applies one change. Most have the same fields as the one before, and are written at once. Returns a promise only if
   * there is something to wait for. A DataError means that the record changed no row.
   */
  apply(positioned: PositionedRecord, change: Change, hooks: TaskHooks): Promise<void> | null {
    const work = this.#apply(positioned, change, hooks);
    return positioned.isLastRow ? Promise.resolve(work).then(() => this.#onLastRow(positioned.record)) : work;
  }

  /** Lets the next commit show the resync's rows. A table that has stopped lacks some, and so keeps its former ones. */
  #onLastRow(record: SinkRecord): void {
    if (resyncIdOf(record) === this.#marks.reading && !this.problems.has("stopped"))
      this.#setReading(undefined, record);
  }

  #setReading(id: string | undefined, record: SinkRecord): void {
    this.#updateMarks({ reading: id });
    const cause = "it keeps its former rows until a resync has ended; if that has failed, read the source again";
    if (id === undefined) this.problems.remove("reading");
    else this.problems.add("reading", cause, record);
  }

  #apply(positioned: PositionedRecord, given: Change, hooks: TaskHooks): Promise<void> | null {
    const { position, record } = positioned;
    if (record.value !== null) this.#lastRecordWithValue = record;
    // A tombstone has no value that would show that it comes from MongoDB. If the topic's earlier records did, its key
    // is read as MongoDB's.
    const isOfDocument = record.value === null && this.#marks.documents !== undefined;
    const change: Change = isOfDocument ? { ...given, kind: "document", key: documentKey(record.key) } : given;
    if (change.operation === "truncate") return this.#truncate(positioned, change, hooks);
    if (this.#order.isTruncated(record, position)) return null;
    // A stopped table takes nothing until a truncate. An empty one that waits for its first row has nothing to delete.
    if (this.problems.has("stopped") || (this.#awaitsFirstRow && change.operation !== "write")) {
      this.#order.noteUnapplied(record, position);
      return null;
    }
    // The change can be written without further checks if the table has not just been emptied, the change is not late,
    // and its key and its row have the same fields as the last ones that were checked.
    const isUsual =
      this.#marks.empty === undefined &&
      change.operation !== "unknown" &&
      shapeOf(change.key) === this.#keyShape &&
      (change.kind !== "row" || change.operation !== "write" || shapeOf(change) === this.#rowShape) &&
      !this.#order.isLate(position);
    if (isUsual) return this.#write(positioned, change, hooks, { isLate: false });
    return this.#applyUnusual(positioned, change, hooks);
  }

  /**
   * Notes that a change did not fit the table. Returns whether the table has stopped. Otherwise it continues, and the
   * row of the record's key is out of date. A stopped table takes no changes until a resync. It stops only if the
   * settings say so, and if the record is a Debezium envelope, whose source can be read again.
   */
  onRefused({ isLastRow, position, record }: PositionedRecord, error: DataError): boolean {
    // Debezium's operation "m" is a message that an application has written to the database's log. It changes no row.
    if (operationOf(record.value) === "m") return false;
    const { notices, settings } = this.#context;
    const canStop = settings.get("iceberg.tables.follow-source-enabled") && notices !== undefined;
    const isStopped = canStop && isEnvelope(record.value) && this.#sink.writer !== null;
    const { offset, partition, topic } = record.original;
    const cause = `the change at offset ${offset} of ${topic}-${partition} was refused, because ${error.message}`;
    this.problems.add(isStopped ? "stopped" : "refused", cause, record);
    this.#order.noteUnapplied(record, position);
    if (isLastRow) this.#onLastRow(record);
    return isStopped;
  }

  /** Notes a change that the table does not take, because it lacks a file. */
  onHeld({ position, record }: PositionedRecord): void {
    this.#order.noteUnapplied(record, position);
    this.#sink.damage.repair = this.problems.repairOf(record);
  }

  /** Notes that the table lacks a record which a converter or a transform has refused. */
  onSkipped({ offset, partition, reason, topic }: Skipped): void {
    this.problems.add(
      "refused",
      `the record at offset ${offset} of ${topic}-${partition} was skipped: ${reason}`,
      this.#lastRecordWithValue,
    );
  }

  #updateMarks(marks: OwnMarks): void {
    this.#marks = { ...this.#marks, ...marks };
  }

  /** Whether a truncate has emptied the table, and the next row is to decide its columns and its key. */
  get #awaitsFirstRow(): boolean {
    return this.#marks.empty === "anew";
  }

  /** Whether the table may have rows. Right after a truncate it has none, although its old files may still be there. */
  get #hasRows(): boolean {
    return this.#marks.empty === undefined && this.#sink.hasRows;
  }

  /**
   * Hands a change to the table, and notes it once it is written. `onGuess` reports a column whose stored values had to
   * be converted to another type. Returns a promise only if there is something to wait for.
   */
  #write(
    positioned: PositionedRecord,
    change: Change,
    hooks: TaskHooks,
    { isLate }: { readonly isLate: boolean },
  ): Promise<void> | null {
    const work = this.#sink.apply(positioned.record, change, hooks, {
      isLate,
      onGuess: change.kind === "row" ? (...guess) => this.#warnOfConversion(positioned.record, ...guess) : undefined,
    });
    if (work !== null) return work.then(() => this.#onWritten(positioned, change));
    this.#onWritten(positioned, change);
    return null;
  }

  /**
   * Notes a written change's position and key. For MongoDB, it also updates the stale keys: those whose rows may be
   * out of date because an update came without its document. The mark `documents` is "whole" once an update has brought
   * its document, and "seen" from the topic's first document until then.
   */
  #onWritten({ position, record }: PositionedRecord, change: Change): void {
    const identity = this.#sink.lastKey;
    this.#order.note(record, position, identity);
    if (change.kind !== "document") return;
    const { documents, unknown: staleKeys } = this.#marks;
    // An update that could be written has brought its document. So the source sends them, and no key counts as stale.
    const isFirstWholeUpdate = documents !== "whole" && operationOf(record.value) === "u";
    const isFirstDocument = documents === undefined;
    if (isFirstWholeUpdate) this.#setStaleKeys([], "whole");
    else if (isFirstDocument || staleKeys?.includes(identity))
      this.#setStaleKeys(staleKeys?.filter((key) => key !== identity) ?? [], "seen");
  }

  /** Stores the keys whose updates came without documents. Without any, the problem is over. */
  #setStaleKeys(keys: readonly string[], documents: OwnMarks["documents"]): void {
    this.#updateMarks({ documents, unknown: keys.length === 0 ? undefined : keys });
    if (keys.length === 0) this.problems.remove("documents");
  }

  /**
   * Notes an update of MongoDB that lacks its document, so that the key's row may be stale. If earlier updates have
   * brought their documents, this is harmless: the source looks a document up after the update, and this one was
   * deleted by then. Otherwise the source may never send documents, and the user is warned. Once `staleKeysMax` keys
   * are listed, the entry "others" stands for the rest.
   */
  #onUpdateWithoutDocument(record: SinkRecord, change: Change): void {
    const { documents, unknown: staleKeys = [] } = this.#marks;
    if (documents === "whole") return;
    const key = staleKeys.length < staleKeysMax ? this.#sink.identityOf(change) : "others";
    this.#setStaleKeys([...new Set([...staleKeys, key])], "seen");
    const cause = "updates come without their documents; set capture.mode=change_streams_update_full at the source";
    this.problems.add("documents", `${cause}, and read the collection again`, record);
  }

  /**
   * Warns that the sink has converted a column's stored values to a new type. The database may have converted its own
   * values differently, and its log does not say how. An empty table needs no warning.
   */
  #warnOfConversion(record: SinkRecord, column: string, from: Type, to: Type): void {
    const cause = `the column ${column} went from ${typeText(from)} to ${typeText(to)}`;
    if (this.#hasRows)
      this.problems.add("columns", `${cause}, and the database may have converted it otherwise`, record);
  }

  /**
   * Applies a change that needs more than a write: it is late, the table is empty, or its key or its fields differ from
   * those of the last change.
   */
  async #applyUnusual(positioned: PositionedRecord, change: Change, hooks: TaskHooks): Promise<void> {
    const { position, record } = positioned;
    const isLate = this.#order.isLate(position);
    const isRow = change.kind === "row" && change.operation === "write" && isFields(change.value);
    if (this.#awaitsFirstRow) await this.#renewEmptyTable(change, isRow, hooks);
    const keyOutcome = await this.#followKey(positioned, change, isLate, hooks);
    if (keyOutcome === "skip") return;
    // An update of MongoDB has the operation "unknown" if it lacks its document.
    if (change.operation === "unknown") return this.#onUpdateWithoutDocument(record, change);
    if (isLate && this.#judgeLateChange(positioned, change) === "skip") return;
    const isNewShape = isRow && shapeOf(change) !== this.#rowShape;
    const shapeMarks = isNewShape ? await this.#followColumns(record, change, isLate, hooks) : null;
    await this.#write(positioned, change, hooks, { isLate });
    if (change.operation === "write") this.#updateMarks({ empty: undefined });
    if (shapeMarks === null) return;
    this.#updateMarks({ columnId: this.#highestKnownColumnId(change), ...shapeMarks });
    // Later rows of this shape need no comparison with the table, unless this one was late.
    this.#rowShape = isLate ? null : shapeOf(change);
  }

  /**
   * Decides whether a late change is applied. It is skipped if its key has had a later change. If that is no longer
   * known, it is applied, and a problem is noted.
   */
  #judgeLateChange({ position, record }: PositionedRecord, change: Change): "apply" | "skip" {
    if (this.#order.hasOnePartition) return "apply";
    assert(position !== null, "only a change with a position can be late");
    const isSuperseded = this.#order.isSuperseded(record, position, this.#sink.identityOf(change));
    if (isSuperseded !== null) return isSuperseded ? "skip" : "apply";
    const { offset, partition, topic } = record.original;
    const cause = `the change at offset ${offset} of ${topic}-${partition} came after later ones of other partitions`;
    this.problems.add("order", `${cause}, and may have replaced a newer row`, record);
    return "apply";
  }

  /**
   * The highest id among the columns that are known once this row is written. It is stored as the mark `columnId`, by
   * which the next comparison tells new columns from known ones. At the topic's first row, all columns are known.
   */
  #highestKnownColumnId(row: Change): number {
    const { metadata, rules } = this.#sink;
    const fieldNames = new Set(Object.keys(row.value as object).map(rules.nameKey));
    const columnsOfRow = currentSchema(metadata).fields.filter((column) =>
      fieldNames.has(rules.nameKey(recordNameOf(column))),
    );
    return Math.max(this.#marks.columnId ?? metadata["last-column-id"], ...columnsOfRow.map(({ id }) => id));
  }

  /**
   * Compares a row's fields with the table's columns, notes what may be wrong in older rows, and retypes columns if
   * that is allowed. Returns the marks that say how the rows differ from the table afterwards.
   */
  async #followColumns(record: SinkRecord, change: Change, isLate: boolean, hooks: TaskHooks) {
    const sink = this.#sink;
    const detect = () => detectSchemaChanges(sink.metadata, this.#marks, change, sink.rules, isLate);
    const { warnings, retyped } = detect();
    // At the topic's first row, the columns that the row lacks may belong to other topics that feed the table.
    const isFirstRow = this.#marks.columnId === undefined;
    const mayBeOtherTopicsColumns = isFirstRow && !this.#assignment.isOnlyTopic();
    if (this.#hasRows && !mayBeOtherTopicsColumns)
      for (const warning of warnings) this.problems.add("columns", warning, record);
    const mayRetype = sink.rules.isEvolving && this.#context.settings.get("iceberg.tables.follow-source-enabled");
    for (const { column, type } of retyped) {
      const warn = () => this.#warnOfConversion(record, column.name, column.type, type);
      const isRetyped = mayRetype && (await sink.retype(column, type, change, hooks, warn));
      // If every stored number fitted the new numeric type exactly, the database has the same values. In any other case
      // it may have rounded or converted them differently.
      if (!isRetyped || !isNumber(type)) warn();
    }
    return detect().marks;
  }

  #keyNamesOf({ key: { value } }: Change): string[] | null {
    return isFields(value) ? Object.keys(value) : null;
  }

  /**
   * Lets the first row after a resync's truncate decide the columns and the key of the empty table. The table is
   * changed only if no other topic feeds it, and keeps its key if a user has chosen that. What was known about the
   * former columns is forgotten.
   */
  async #renewEmptyTable(change: Change, isRow: boolean, hooks: TaskHooks): Promise<void> {
    const { isKeyFollowed = this.#sink.isOwn } = this.#marks;
    const keyNames = isKeyFollowed ? this.#keyNamesOf(change) : null;
    if (isRow && this.#assignment.isOnlyTopic()) await this.#sink.renew(change, keyNames, hooks);
    this.#updateMarks({ empty: "truncated", columnId: undefined, odd: undefined, order: undefined });
  }

  /**
   * Makes the sink find the table's key columns, unless it knows them. If the table takes its key from the records, the
   * key fields of the earlier records (the mark `key`) go before those of this change.
   */
  #findKeyColumns(change: Change): void {
    this.#sink.useKeys(change, this.#marks.isKeyFollowed ? this.#marks.key : undefined);
  }

  /**
   * Decides, at the topic's first record with key fields, whether the table takes its key from the records. It does for
   * a database's rows if the settings name no key columns, and if a sink has created the table or its key is this one.
   */
  #decideWhetherKeyIsFollowed(change: Change, keyFields: readonly string[]): void {
    const sink = this.#sink;
    this.#updateMarks({
      isKeyFollowed: change.kind === "row" && !sink.hasNamedKey && (sink.isOwn || sink.hasKey(keyFields)),
    });
  }

  /** Whether the table's key changes with that of the records: no user has chosen one, and no other topic feeds it. */
  get #mayChangeTableKey(): boolean {
    return this.#marks.isKeyFollowed === true && !this.#sink.hasNamedKey && this.#assignment.isOnlyTopic();
  }

  /** Throws a DataError if a change without key fields shows that the source's table has lost its key. */
  #checkKeylessChange(record: SinkRecord, change: Change): void {
    const mayChangeTableKey = this.#mayChangeTableKey;
    // A source may omit the key of an update or a deletion, but not that of an insert ("c") or a snapshot's row ("r").
    if (mayChangeTableKey && /^[cr]$/.test(operationOf(record.value) ?? ""))
      throw new DataError(
        `the source's table has lost its key (${this.#marks.key?.join(", ")}); give it a primary key`,
      );
    // Later keys of the shape `#keyShape` skip this check. With null, the next one is checked again.
    this.#keyShape = mayChangeTableKey ? null : shapeOf(change.key);
  }

  /**
   * Compares the fields of the record's key with the table's key columns. If they differ, the table gets the new key
   * where that is allowed, and otherwise a problem is noted. Resolves with "skip" for a repeated change that the table
   * has had already, under its former key.
   */
  async #followKey(
    { position, record }: PositionedRecord,
    change: Change,
    isLate: boolean,
    hooks: TaskHooks,
  ): Promise<"apply" | "skip"> {
    const sink = this.#sink;
    const keyFields = this.#keyNamesOf(change);
    const formerKeyFields = this.#marks.key;
    this.#findKeyColumns(change);
    if (keyFields === null) {
      this.#checkKeylessChange(record, change);
      return "apply";
    }
    if (formerKeyFields === undefined) this.#decideWhetherKeyIsFollowed(change, keyFields);
    const keyChange = `the records' key went from (${sink.keyNames.join(", ")}) to (${keyFields.join(", ")})`;
    const hasOtherFields = formerKeyFields !== undefined && String(formerKeyFields) !== String(keyFields);
    if (this.#mayChangeTableKey && !sink.hasKey(keyFields)) {
      if (isLate && this.#order.isRepeated(record, position)) return "skip";
      if (isLate) throw new DataError(`${keyChange} in a change that came after later ones`);
      const obstacle = await sink.changeKey(keyFields, hooks);
      if (obstacle !== null) throw new DataError(`${keyChange}, but ${obstacle}`);
      this.#order.forgetKeys();
    } else if (sink.coversKey(keyFields)) {
      // The table's key includes all of these fields, so records with different keys get different rows.
      this.problems.remove("key");
    } else if (hasOtherFields && !isLate) {
      const advice = "name the new key in iceberg.tables.default-id-columns, and read the source again";
      this.problems.add("key", `${keyChange}, so rows may replace each other; ${advice}`, record);
    }
    if (!isLate) {
      this.#updateMarks({ key: keyFields });
      this.#keyShape = shapeOf(change.key);
    }
    return "apply";
  }

  /**
   * Empties the table, except for the rows of later changes. Throws a DataError if the truncate's place among the other
   * changes is unknown. `gaps` identifies the notices about records that the topic has lost and that the truncate makes
   * obsolete.
   */
  async #truncate({ gaps = [], position, record }: PositionedRecord, change: Change, hooks: TaskHooks): Promise<void> {
    const order = this.#order;
    // Each partition may have a copy of a truncate; only the first is applied.
    if (order.isKnownTruncate(record, position)) {
      order.onKnownTruncate(record, position);
      return this.problems.onRepaired(gaps);
    }
    if (this.#assignment.isShared)
      throw new DataError(
        "several tasks write the topic's partitions, so a truncation cannot cover them; use the default assignor",
      );
    if (position === null && !order.hasOnePartition)
      throw new DataError(
        "a truncation without a log position has no order among several partitions; send Debezium's envelopes",
      );
    const keptKeys = position === null ? [] : order.keysKeptBy(record, position);
    if (keptKeys === null) throw new DataError("a truncation came after later changes of other partitions");
    // A resync that fails must not hold back the rows of other topics.
    const isStaged = announcesEnd(record) && this.#assignment.hasAllRows() && !selectsRows(this.#context.config);
    // The rows that readers keep meanwhile include the latest changes.
    if (isStaged && this.#sink.writer?.hasChanges) await hooks.commit();
    if (this.#sink.hasRows || this.#sink.damage.location !== null) {
      this.#findKeyColumns(change);
      await this.#sink.truncate(keptKeys);
    }
    // After a resync's truncate, or if the table had stopped, the next row decides the columns and the key again.
    const isRenewed = resyncIdOf(record) !== null || this.problems.has("stopped");
    order.onTruncated(record, position, keptKeys.length > 0);
    this.problems.onRepaired(gaps);
    if (keptKeys.length === 0) this.problems.onEmptied();
    this.#setReading((isStaged && resyncIdOf(record)) || undefined, record);
    if (keptKeys.length > 0) return;
    this.#updateMarks({ empty: isRenewed ? "anew" : "truncated", unknown: undefined });
    this.#keyShape = null;
    this.#rowShape = null;
    if (!this.#assignment.hasAllRows())
      this.problems.add("order", `a truncation in ${record.original.topic} has removed the rows of all topics`, record);
  }
}
