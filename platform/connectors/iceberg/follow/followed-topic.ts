// Applies the changes of one topic to a table with keys, so that the table stays equal to the database: through
// truncates, new keys and altered columns. Where that is not possible, a notice says so.
import { DataError, type Schema, type SinkRecord } from "@blumfeld/connect";
import { isFields } from "@blumfeld/connect/data";
import { currentSchema, recordNameOf, type Type } from "@blumfeld/iceberg";
import { operationOf, resyncIdOf } from "../../base/log-position.ts";
import type { Placed } from "../log-order.ts";
import { type Change, documentKey, isEnvelope } from "../records/change.ts";
import { isNumber, typeText } from "../records/retypes.ts";
import type { Context, Step, TableSink } from "../table-sink.ts";
import { ChangeOrder, type OrderMarks } from "./change-order.ts";
import { type ProblemMarks, Problems } from "./problems.ts";
import { type ShapeMarks, shapeNews } from "./shape.ts";

interface OwnMarks extends ShapeMarks {
  /** The fields of the records' key. */
  readonly key?: readonly string[] | undefined;
  /** Whether the table's key is that of the records, and not one that a user has chosen. */
  readonly isKeyFollowed?: boolean | undefined;
  /** Set while the table has no rows after a truncate. `anew`: the next row decides its columns and its key. */
  readonly empty?: "truncated" | "anew" | undefined;
  /** `whole`: updates have been seen to bring their documents. */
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
export interface Reading {
  readonly partitionCount: number;
  /** Whether another task writes partitions of this topic into the table. */
  readonly isShared: boolean;
  isOnlyTopic(): boolean;
}

/** A record that a converter or a transform has refused. */
export type Skipped = SinkRecord["original"] & { readonly reason: string };

const unknownKeysMax = 20;

/** Is the same for values with the same fields. */
const shapeOf = ({ schema, value }: { readonly schema: Schema | null; readonly value: unknown }): Schema | string =>
  (value !== null && schema) || (isFields(value) ? Object.keys(value).join() : "");

export class FollowedTopic {
  readonly problems: Problems;
  readonly #context: Context;
  readonly #sink: TableSink;
  readonly #reading: Reading;
  readonly #order: ChangeOrder;
  #own: OwnMarks;
  /** The shapes of the last key and the last row that were found to need nothing more. */
  #keyShape: Schema | string | null = null;
  #rowShape: Schema | string | null = null;
  /** The last record with a value, which names the source's table. */
  #last: SinkRecord | null = null;

  constructor(context: Context, sink: TableSink, topic: string, marks: TopicMarks, reading: Reading) {
    this.problems = new Problems(context, sink.name, topic, marks.state ?? {});
    this.#context = context;
    this.#sink = sink;
    this.#reading = reading;
    this.#order = new ChangeOrder(marks.order ?? {}, reading.partitionCount);
    this.#own = marks.own ?? {};
  }

  get marks(): TopicMarks {
    return { order: this.#order.marks, state: this.problems.marks, own: this.#own };
  }

  /** Returns a promise only if there is something to wait for. A DataError means that the record changed no row. */
  apply(placed: Placed, given: Change, step: Step): Promise<void> | null {
    const { position, record } = placed;
    if (record.value !== null) this.#last = record;
    // The tombstone after an envelope of MongoDB does not show where it comes from.
    const isOfDocument = record.value === null && this.#own.documents !== undefined;
    const change: Change = isOfDocument ? { ...given, kind: "document", key: documentKey(record.key) } : given;
    if (change.operation === "truncate") return this.#truncate(placed, change);
    if (this.#order.isTruncated(record, position)) return null;
    if (this.problems.has("stopped") || (this.#own.empty === "anew" && change.operation !== "write")) {
      this.#order.note(record, position, null);
      return null;
    }
    const isUsual =
      this.#own.empty === undefined &&
      change.operation !== "unknown" &&
      shapeOf(change.key) === this.#keyShape &&
      (change.kind !== "row" || change.operation !== "write" || shapeOf(change) === this.#rowShape) &&
      !this.#order.isLate(position);
    return isUsual ? this.#write(placed, change, step, false) : this.#applyUnusual(placed, change, step);
  }

  /** Returns whether the table has stopped. Otherwise it goes on, and the row of the record's key is out of date. */
  onRefused({ position, record }: Placed, error: DataError): boolean {
    // A message is no change of a row.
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

  get #hasRows(): boolean {
    return this.#own.empty === undefined && this.#sink.hasRows;
  }

  #write(placed: Placed, change: Change, step: Step, isLate: boolean): Promise<void> | null {
    const work = this.#sink.apply(placed.record, change, step, {
      isLate,
      onGuess: change.kind === "row" ? (...guess) => this.#onGuess(placed.record, ...guess) : undefined,
    });
    if (work !== null) return work.then(() => this.#onWritten(placed, change));
    this.#onWritten(placed, change);
    return null;
  }

  #onWritten({ position, record }: Placed, change: Change): void {
    const identity = this.#sink.lastKey;
    this.#order.note(record, position, identity);
    if (change.kind !== "document") return;
    const { documents, unknown } = this.#own;
    if (documents !== "whole" && operationOf(record.value) === "u") this.#setUnknown([], "whole");
    else if (documents === undefined || unknown?.includes(identity))
      this.#setUnknown(unknown?.filter((one) => one !== identity) ?? [], "seen");
  }

  #setUnknown(keys: readonly string[], documents: OwnMarks["documents"]): void {
    this.#mark({ documents, unknown: keys.length === 0 ? undefined : keys });
    if (keys.length === 0) this.problems.remove("documents");
  }

  /** The source looks a document up after its update. So an update lacks it if it is deleted by then, or always. */
  #onUnknown(record: SinkRecord, change: Change): void {
    const { documents, unknown = [] } = this.#own;
    if (documents === "whole") return;
    const key = unknown.length < unknownKeysMax ? this.#sink.identityOf(change) : "others";
    this.#setUnknown([...new Set([...unknown, key])], "seen");
    const cause = "updates come without their documents; set capture.mode=change_streams_update_full at the source";
    this.problems.add("documents", `${cause}, and read the collection again`, record);
  }

  #onGuess(record: SinkRecord, column: string, from: Type, to: Type): void {
    const cause = `the column ${column} went from ${typeText(from)} to ${typeText(to)}`;
    if (this.#hasRows)
      this.problems.add("columns", `${cause}, and the database may have converted it otherwise`, record);
  }

  async #applyUnusual(placed: Placed, change: Change, step: Step): Promise<void> {
    const { position, record } = placed;
    const sink = this.#sink;
    const isLate = this.#order.isLate(position);
    const isRow = change.kind === "row" && change.operation === "write" && isFields(change.value);
    if (this.#own.empty === "anew") await this.#beginAnew(change, isRow, step);
    if (!(await this.#followKey(placed, change, isLate, step))) return;
    if (change.operation === "unknown") return this.#onUnknown(record, change);
    if (isLate && !this.#order.hasOnePartition) {
      const isOvertaken = this.#order.isOvertaken(record, position!, sink.identityOf(change));
      if (isOvertaken === true) return;
      const { offset, partition, topic } = record.original;
      const cause = `the change at offset ${offset} of ${topic}-${partition} came after later ones of other partitions`;
      if (isOvertaken === null) this.problems.add("order", `${cause}, and may have replaced a newer row`, record);
    }
    const isNewShape = isRow && shapeOf(change) !== this.#rowShape;
    const shape = isNewShape ? await this.#followColumns(record, change, isLate, step) : null;
    await this.#write(placed, change, step, isLate);
    if (change.operation === "write") this.#mark({ empty: undefined });
    if (shape === null) return;
    const names = new Set(Object.keys(change.value as object).map(sink.rules.nameKey));
    const columns = currentSchema(sink.metadata).fields.filter((one) =>
      names.has(sink.rules.nameKey(recordNameOf(one))),
    );
    const columnId = Math.max(this.#own.columnId ?? sink.metadata["last-column-id"], ...columns.map(({ id }) => id));
    this.#mark({ columnId, ...shape });
    this.#rowShape = isLate ? null : shapeOf(change);
  }

  /** Returns how the rows differ from the table once this one is written. */
  async #followColumns(record: SinkRecord, change: Change, isLate: boolean, step: Step) {
    const sink = this.#sink;
    const news = () => shapeNews(sink.metadata, this.#own, change, sink.rules, isLate);
    const { doubts, retyped } = news();
    // The columns that a topic lacks from its beginning may be those of another one.
    if (this.#hasRows && (this.#own.columnId !== undefined || this.#reading.isOnlyTopic()))
      for (const doubt of doubts) this.problems.add("columns", doubt, record);
    const mayRetype = sink.rules.isEvolving && this.#context.settings.get("iceberg.tables.follow-source-enabled");
    for (const { column, type } of retyped) {
      const onGuess = () => this.#onGuess(record, column.name, column.type, type);
      const isRetyped = mayRetype && (await sink.retype(column, type, change, step, onGuess));
      // Numbers that all fit their new type are what they were. Otherwise the database has rounded them.
      if (!isRetyped || !isNumber(type)) onGuess();
    }
    return news().marks;
  }

  #keyNamesOf({ key: { value } }: Change): string[] | null {
    return isFields(value) ? Object.keys(value) : null;
  }

  async #beginAnew(change: Change, isRow: boolean, step: Step): Promise<void> {
    const { isKeyFollowed = this.#sink.isOwn } = this.#own;
    const keyNames = isKeyFollowed ? this.#keyNamesOf(change) : null;
    if (isRow && this.#reading.isOnlyTopic()) await this.#sink.renew(change, keyNames, step);
    this.#mark({ empty: "truncated", columnId: undefined, odd: undefined, order: undefined });
  }

  /** Resolves with false for a change that the table has had already, under its former key. */
  async #followKey({ position, record }: Placed, change: Change, isLate: boolean, step: Step): Promise<boolean> {
    const [sink, names, { key: former }] = [this.#sink, this.#keyNamesOf(change), this.#own];
    sink.useKeys(change, this.#own.isKeyFollowed ? former : undefined);
    if (former === undefined && names !== null)
      this.#mark({ isKeyFollowed: change.kind === "row" && !sink.hasNamedKey && (sink.isOwn || sink.hasKey(names)) });
    const isFollowed = this.#own.isKeyFollowed === true && !sink.hasNamedKey && this.#reading.isOnlyTopic();
    if (names === null) {
      // A source may lack the key of an update or a deletion, but not that of a new row.
      if (isFollowed && /^[cr]$/.test(operationOf(record.value) ?? ""))
        throw new DataError(`the source's table has lost its key (${former?.join(", ")}); give it a primary key`);
      this.#keyShape = isFollowed ? null : shapeOf(change.key);
      return true;
    }
    const news = `the records' key went from (${sink.keyNames.join(", ")}) to (${names.join(", ")})`;
    if (isFollowed && !sink.hasKey(names)) {
      if (isLate && this.#order.isRepeated(record, position)) return false;
      if (isLate) throw new DataError(`${news} in a change that came after later ones`);
      const obstacle = await sink.changeKey(names, step);
      if (obstacle !== null) throw new DataError(`${news}, but ${obstacle}`);
      this.#order.forgetKeys();
    } else if (sink.coversKey(names)) this.problems.remove("key");
    else if (former !== undefined && !isLate && String(former) !== String(names)) {
      const advice = "name the new key in iceberg.tables.default-id-columns, and read the source again";
      this.problems.add("key", `${news}, so rows may replace each other; ${advice}`, record);
    }
    if (isLate) return true;
    this.#mark({ key: names });
    this.#keyShape = shapeOf(change.key);
    return true;
  }

  async #truncate({ gaps = [], position, record }: Placed, change: Change): Promise<void> {
    const order = this.#order;
    if (order.hasHad(record, position)) return this.problems.onRepaired(gaps);
    if (this.#reading.isShared || (position === null && !order.hasOnePartition))
      throw new DataError(
        this.#reading.isShared
          ? "several tasks write the topic's partitions, so a truncation cannot cover them; use the default assignor"
          : "a truncation without a log position has no order among several partitions; send Debezium's envelopes",
      );
    const kept = position === null ? [] : order.keptBy(record, position);
    if (kept === null) throw new DataError("a truncation came after later changes of other partitions");
    if (this.#sink.hasRows) {
      this.#sink.useKeys(change, this.#own.isKeyFollowed ? this.#own.key : undefined);
      await this.#sink.truncate(kept);
    }
    const isAnew = resyncIdOf(record) !== null || this.problems.has("stopped");
    order.onTruncated(record, position, kept.length > 0);
    this.problems.onRepaired(gaps);
    if (kept.length > 0) return;
    this.problems.onEmptied();
    this.#mark({ empty: isAnew ? "anew" : "truncated", unknown: undefined });
    [this.#keyShape, this.#rowShape] = [null, null];
    if (!this.#reading.isOnlyTopic())
      this.problems.add("order", `a truncation in ${record.original.topic} has removed the rows of all topics`, record);
  }
}
