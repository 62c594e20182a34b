// Applies the changes of one topic to a table with keys, so that the table stays equal to the database: through
// truncates, new keys and altered columns. Where that is not possible, a notice says so.
//
// A notice is a warning that operators see until it is withdrawn, and `problems` raises them. A resync reads the
// source's table again, beginning with a truncate. A change is late if one from later in the database's log was applied
// before it. `#own` has the marks, the facts about this topic that are committed with the table's offsets, and `#mark`
// updates them. A shape identifies the fields of a key or a row.
import { DataError, type Schema, type SinkRecord } from "@blumfeld/connect";
import { isFields } from "@blumfeld/connect/data";
import { assert } from "@blumfeld/core/base";
import { currentSchema, recordNameOf, type Type } from "@blumfeld/iceberg";
import { operationOf, resyncIdOf } from "../../base/log-position.ts";
import type { PositionedRecord } from "../log-order.ts";
import { type Change, documentKey, isEnvelope } from "../records/change.ts";
import { isNumber, typeText } from "../records/retypes.ts";
import type { Context, TableSink, TaskHooks } from "../table-sink.ts";
import { ChangeOrder, type OrderMarks } from "./change-order.ts";
import { type ProblemMarks, Problems } from "./problems.ts";
import { detectSchemaChanges, type ShapeMarks } from "./schema-changes.ts";

/** What a followed topic stores with the table's offsets, under these names. */
interface OwnMarks extends ShapeMarks {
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
}

/** A record that a converter or a transform has refused. */
export type Skipped = SinkRecord["original"] & { readonly reason: string };

const unknownKeysMax = 20;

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
  #own: OwnMarks;
  /** The shapes of the last key and the last row that were found to need nothing more. */
  #keyShape: Schema | string | null = null;
  #rowShape: Schema | string | null = null;
  /** The last record with a value, which names the source's table. */
  #last: SinkRecord | null = null;

  constructor(context: Context, sink: TableSink, topic: string, marks: TopicMarks, assignment: TopicAssignment) {
    this.problems = new Problems(context, sink.name, topic, marks.state ?? {});
    this.#context = context;
    this.#sink = sink;
    this.#assignment = assignment;
    this.#order = new ChangeOrder(marks.order ?? {}, assignment.partitionCount);
    this.#own = marks.own ?? {};
  }

  get marks(): TopicMarks {
    return { order: this.#order.marks, state: this.problems.marks, own: this.#own };
  }

  /**
   * Applies one change. Most have the same fields as the one before, and are written at once. Returns a promise only if
   * there is something to wait for. A DataError means that the record changed no row.
   */
  apply(positioned: PositionedRecord, given: Change, hooks: TaskHooks): Promise<void> | null {
    const { position, record } = positioned;
    if (record.value !== null) this.#last = record;
    // A tombstone has no value that would show that it comes from MongoDB. If the topic's earlier records did, its key
    // is read as MongoDB's.
    const isOfDocument = record.value === null && this.#own.documents !== undefined;
    const change: Change = isOfDocument ? { ...given, kind: "document", key: documentKey(record.key) } : given;
    if (change.operation === "truncate") return this.#truncate(positioned, change);
    if (this.#order.isTruncated(record, position)) return null;
    // A stopped table takes nothing until a truncate. An empty one that waits for its first row has nothing to delete.
    if (this.problems.has("stopped") || (this.#own.empty === "anew" && change.operation !== "write")) {
      this.#order.note(record, position, null);
      return null;
    }
    // The change can be written without further checks if the table has not just been emptied, the change is not late,
    // and its key and its row have the same fields as the last ones that were checked.
    const isUsual =
      this.#own.empty === undefined &&
      change.operation !== "unknown" &&
      shapeOf(change.key) === this.#keyShape &&
      (change.kind !== "row" || change.operation !== "write" || shapeOf(change) === this.#rowShape) &&
      !this.#order.isLate(position);
    return isUsual ? this.#write(positioned, change, hooks, false) : this.#applyUnusual(positioned, change, hooks);
  }

  /**
   * Notes that a change did not fit the table. Returns whether the table has stopped. Otherwise it continues, and the
   * row of the record's key is out of date. A stopped table takes no changes until a resync. It stops only if the
   * settings say so, and if the record is a Debezium envelope, whose source can be read again.
   */
  onRefused({ position, record }: PositionedRecord, error: DataError): boolean {
    // Debezium's operation "m" is a message that an application has written to the database's log. It changes no row.
    if (operationOf(record.value) === "m") return false;
    const { notices, settings } = this.#context;
    const canStop = settings.get("iceberg.tables.follow-source-enabled") && notices !== undefined;
    const isStopped = canStop && isEnvelope(record.value) && this.#sink.writer !== null;
    const { offset, partition, topic } = record.original;
    const cause = `the change at offset ${offset} of ${topic}-${partition} was refused, because ${error.message}`;
    this.problems.add(isStopped ? "stopped" : "refused", cause, record);
    this.#order.note(record, position, null);
    return isStopped;
  }

  /** Notes that the table lacks a record which a converter or a transform has refused. */
  onSkipped({ offset, partition, reason, topic }: Skipped): void {
    this.problems.add(
      "refused",
      `the record at offset ${offset} of ${topic}-${partition} was skipped: ${reason}`,
      this.#last,
    );
  }

  #mark(marks: OwnMarks): void {
    this.#own = { ...this.#own, ...marks };
  }

  /** Whether the table may have rows. Right after a truncate it has none, although its old files may still be there. */
  get #hasRows(): boolean {
    return this.#own.empty === undefined && this.#sink.hasRows;
  }

  /**
   * Hands a change to the table, and notes it once it is written. `onGuess` reports a column whose stored values had to
   * be converted to another type. Returns a promise only if there is something to wait for.
   */
  #write(positioned: PositionedRecord, change: Change, hooks: TaskHooks, isLate: boolean): Promise<void> | null {
    const work = this.#sink.apply(positioned.record, change, hooks, {
      isLate,
      onGuess: change.kind === "row" ? (...guess) => this.#onGuess(positioned.record, ...guess) : undefined,
    });
    if (work !== null) return work.then(() => this.#onWritten(positioned, change));
    this.#onWritten(positioned, change);
    return null;
  }

  /**
   * Notes a written change's position and key. For MongoDB, it also updates the list `unknown` of the keys whose rows
   * may be stale because an update came without its document. Writing such a key removes it from the list. An update
   * that brings its document clears the list, because it shows that the source sends whole documents.
   */
  #onWritten({ position, record }: PositionedRecord, change: Change): void {
    const identity = this.#sink.lastKey;
    this.#order.note(record, position, identity);
    if (change.kind !== "document") return;
    const { documents, unknown } = this.#own;
    if (documents !== "whole" && operationOf(record.value) === "u") this.#setUnknown([], "whole");
    else if (documents === undefined || unknown?.includes(identity))
      this.#setUnknown(unknown?.filter((one) => one !== identity) ?? [], "seen");
  }

  /** Stores the keys whose documents are unknown. Without any, the problem is over. */
  #setUnknown(keys: readonly string[], documents: OwnMarks["documents"]): void {
    this.#mark({ documents, unknown: keys.length === 0 ? undefined : keys });
    if (keys.length === 0) this.problems.remove("documents");
  }

  /**
   * Notes an update of MongoDB that lacks its document, so that the key's row may be stale. If earlier updates have
   * brought their documents, this is harmless: the source looks a document up after the update, and this one was
   * deleted by then. Otherwise the source may never send documents, and the user is warned. Once `unknownKeysMax` keys
   * are listed, the entry "others" stands for the rest.
   */
  #onUnknown(record: SinkRecord, change: Change): void {
    const { documents, unknown = [] } = this.#own;
    if (documents === "whole") return;
    const key = unknown.length < unknownKeysMax ? this.#sink.identityOf(change) : "others";
    this.#setUnknown([...new Set([...unknown, key])], "seen");
    const cause = "updates come without their documents; set capture.mode=change_streams_update_full at the source";
    this.problems.add("documents", `${cause}, and read the collection again`, record);
  }

  /**
   * Warns that the sink has converted a column's stored values to a new type. The database may have converted its own
   * values differently, and its log does not say how. An empty table needs no warning.
   */
  #onGuess(record: SinkRecord, column: string, from: Type, to: Type): void {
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
    const sink = this.#sink;
    const isLate = this.#order.isLate(position);
    const isRow = change.kind === "row" && change.operation === "write" && isFields(change.value);
    // In this state, a truncate has emptied the table and the next row decides its columns and its key.
    if (this.#own.empty === "anew") await this.#renewEmptyTable(change, isRow, hooks);
    // This is false for a repeated change that the table has had already under its former key.
    const isNeeded = await this.#followKey(positioned, change, isLate, hooks);
    if (!isNeeded) return;
    if (change.operation === "unknown") return this.#onUnknown(record, change);
    if (isLate && !this.#order.hasOnePartition) {
      assert(position !== null, "only a change with a position can be late");
      const isSuperseded = this.#order.isSuperseded(record, position, sink.identityOf(change));
      // True means that the key has had a later change, and null that this is no longer known.
      if (isSuperseded === true) return;
      const { offset, partition, topic } = record.original;
      const cause = `the change at offset ${offset} of ${topic}-${partition} came after later ones of other partitions`;
      if (isSuperseded === null) this.problems.add("order", `${cause}, and may have replaced a newer row`, record);
    }
    const isNewShape = isRow && shapeOf(change) !== this.#rowShape;
    const shape = isNewShape ? await this.#followColumns(record, change, isLate, hooks) : null;
    await this.#write(positioned, change, hooks, isLate);
    if (change.operation === "write") this.#mark({ empty: undefined });
    if (shape === null) return;
    // The highest column id that the rows have had lets the next comparison tell new columns from known ones.
    const names = new Set(Object.keys(change.value as object).map(sink.rules.nameKey));
    const columns = currentSchema(sink.metadata).fields.filter((one) =>
      names.has(sink.rules.nameKey(recordNameOf(one))),
    );
    const columnId = Math.max(this.#own.columnId ?? sink.metadata["last-column-id"], ...columns.map(({ id }) => id));
    this.#mark({ columnId, ...shape });
    this.#rowShape = isLate ? null : shapeOf(change);
  }

  /**
   * Compares a row's fields with the table's columns, notes what may be wrong in older rows, and retypes columns if
   * that is allowed. Returns the marks that say how the rows differ from the table afterwards.
   */
  async #followColumns(record: SinkRecord, change: Change, isLate: boolean, hooks: TaskHooks) {
    const sink = this.#sink;
    const detect = () => detectSchemaChanges(sink.metadata, this.#own, change, sink.rules, isLate);
    const { warnings, retyped } = detect();
    // Warnings matter only if the table has older rows. At the topic's first row (`columnId` is still undefined), they
    // are also dropped if other topics feed the table, because the columns that this row lacks may belong to these.
    if (this.#hasRows && (this.#own.columnId !== undefined || this.#assignment.isOnlyTopic()))
      for (const warning of warnings) this.problems.add("columns", warning, record);
    const mayRetype = sink.rules.isEvolving && this.#context.settings.get("iceberg.tables.follow-source-enabled");
    for (const { column, type } of retyped) {
      const onGuess = () => this.#onGuess(record, column.name, column.type, type);
      const isRetyped = mayRetype && (await sink.retype(column, type, change, hooks, onGuess));
      // If every stored number fitted the new numeric type exactly, the database has the same values. In any other case
      // it may have rounded or converted them differently.
      if (!isRetyped || !isNumber(type)) onGuess();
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
    const { isKeyFollowed = this.#sink.isOwn } = this.#own;
    const keyNames = isKeyFollowed ? this.#keyNamesOf(change) : null;
    if (isRow && this.#assignment.isOnlyTopic()) await this.#sink.renew(change, keyNames, hooks);
    this.#mark({ empty: "truncated", columnId: undefined, odd: undefined, order: undefined });
  }

  /**
   * Compares the record's key fields with the table's key. If the table follows them, it gets the new key; otherwise a
   * problem is noted. Resolves with false for a change that the table has had already, under its former key.
   */
  async #followKey(
    { position, record }: PositionedRecord,
    change: Change,
    isLate: boolean,
    hooks: TaskHooks,
  ): Promise<boolean> {
    const sink = this.#sink;
    const names = this.#keyNamesOf(change);
    const former = this.#own.key;
    sink.useKeys(change, this.#own.isKeyFollowed ? former : undefined);
    if (former === undefined && names !== null)
      this.#mark({ isKeyFollowed: change.kind === "row" && !sink.hasNamedKey && (sink.isOwn || sink.hasKey(names)) });
    // The table takes over the records' key only if no user has chosen another, and no other topic feeds it.
    const isFollowed = this.#own.isKeyFollowed === true && !sink.hasNamedKey && this.#assignment.isOnlyTopic();
    if (names === null) {
      // A source may omit the key of an update or a deletion, but not that of an insert ("c") or a snapshot's row
      // ("r").
      if (isFollowed && /^[cr]$/.test(operationOf(record.value) ?? ""))
        throw new DataError(`the source's table has lost its key (${former?.join(", ")}); give it a primary key`);
      // `#keyShape` lets later keys with the same fields skip this check. With null, the next one is checked again.
      this.#keyShape = isFollowed ? null : shapeOf(change.key);
      return true;
    }
    const keyChange = `the records' key went from (${sink.keyNames.join(", ")}) to (${names.join(", ")})`;
    if (isFollowed && !sink.hasKey(names)) {
      if (isLate && this.#order.isRepeated(record, position)) return false;
      if (isLate) throw new DataError(`${keyChange} in a change that came after later ones`);
      const obstacle = await sink.changeKey(names, hooks);
      if (obstacle !== null) throw new DataError(`${keyChange}, but ${obstacle}`);
      this.#order.forgetKeys();
    } else if (sink.coversKey(names)) this.problems.remove("key");
    else if (former !== undefined && !isLate && String(former) !== String(names)) {
      const advice = "name the new key in iceberg.tables.default-id-columns, and read the source again";
      this.problems.add("key", `${keyChange}, so rows may replace each other; ${advice}`, record);
    }
    if (isLate) return true;
    this.#mark({ key: names });
    this.#keyShape = shapeOf(change.key);
    return true;
  }

  /**
   * Empties the table, except for the rows of later changes. Throws a DataError if the truncate's place among the other
   * changes is unknown.
   */
  async #truncate({ gaps = [], position, record }: PositionedRecord, change: Change): Promise<void> {
    const order = this.#order;
    // Each partition may have a copy of a truncate; only the first is applied. `gaps` identifies the notices about
    // records that the topic has lost, which a resync makes obsolete.
    const isKnown = order.isKnownTruncate(record, position);
    if (isKnown) return this.problems.onRepaired(gaps);
    if (this.#assignment.isShared)
      throw new DataError(
        "several tasks write the topic's partitions, so a truncation cannot cover them; use the default assignor",
      );
    if (position === null && !order.hasOnePartition)
      throw new DataError(
        "a truncation without a log position has no order among several partitions; send Debezium's envelopes",
      );
    const kept = position === null ? [] : order.keysKeptBy(record, position);
    if (kept === null) throw new DataError("a truncation came after later changes of other partitions");
    if (this.#sink.hasRows) {
      this.#sink.useKeys(change, this.#own.isKeyFollowed ? this.#own.key : undefined);
      await this.#sink.truncate(kept);
    }
    // After a resync's truncate, or if the table had stopped, the next row decides the columns and the key again.
    const isAnew = resyncIdOf(record) !== null || this.problems.has("stopped");
    order.onTruncated(record, position, kept.length > 0);
    this.problems.onRepaired(gaps);
    if (kept.length > 0) return;
    this.problems.onEmptied();
    this.#mark({ empty: isAnew ? "anew" : "truncated", unknown: undefined });
    this.#keyShape = null;
    this.#rowShape = null;
    if (!this.#assignment.isOnlyTopic())
      this.problems.add("order", `a truncation in ${record.original.topic} has removed the rows of all topics`, record);
  }
}
