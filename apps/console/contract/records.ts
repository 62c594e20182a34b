// POST api/records, POST api/strip, GET api/record, GET api/bytes, POST api/downloads: everything that shows records.
//
// An answer of `api/records` is lines of JSON, which are sent as records are found. It ends after a second, 500 records or a mebibyte, and the page asks again
// with the position of the last line. To stop reading, the page simply does not ask again.
import type { Failure, Place } from "./common.ts";

/**
 * A place in one or more topics: the next offset of every partition, as a text. One can read from it in both directions. Without `back`, the answer has the
 * records from these offsets on; with `back`, it has the records before them. A position stays valid for as long as the topics exist, also for another instance
 * of the console.
 */
export type Position = string;

export type From = "newest" | "oldest" | { readonly timeMs: number } | { readonly offset: number };

export interface RecordsRequest {
  /** Names of topics, or patterns such as `pay*`. Patterns leave out internal topics. */
  readonly topics: readonly string[];
  /**
   * The id that the topic had when a link to its records was made. If another topic has the name now, the answer is the failure `ANOTHER_TOPIC`. Set this only
   * if `topics` names a single topic.
   */
  readonly topicId?: string;
  /** The partitions to read. Default: all. */
  readonly partitions?: readonly number[];
  /** Where to begin. Default: `newest` with `back`, otherwise `oldest`. Ignored if there is a `position`. */
  readonly from?: From;
  readonly position?: Position;
  /** An earlier position. The plan then has `offsetsSince`. */
  readonly since?: Position;
  /** True: read towards older records, the newest first. */
  readonly back?: boolean;
  /**
   * The time at which reading stops: forwards, when the records get later than this; with `back`, when they get older. Default: read up to the end of the
   * partitions or, with `back`, to their beginning.
   */
  readonly untilMs?: number;
  readonly filter?: Filter;
  /** How many records to return at most, from 1 to 500. With a filter, only those that fit count. Default: 100. */
  readonly limit?: number;
  /** For following a topic: if there is no new record, wait for one for this long, up to 1,000 ms. */
  readonly waitMs?: number;
  /** How to decode keys and values, by topic. Default: the service finds out the format of each record. */
  readonly decode?: Readonly<Record<string, { readonly key?: Decoding; readonly value?: Decoding }>>;
  /** Also return the markers that Kafka writes where a transaction ends. */
  readonly withMarks?: boolean;
  /** Whether this request is part of a search. Searches may read for longer, and there may be only one for each session. */
  readonly isSearch?: boolean;
}

/** Which records to return. A record has to meet all conditions of the filter. */
export interface Filter {
  /** A text that the key, the value or a header has to contain. Upper and lower case matter only if the text has an upper-case letter. */
  readonly text?: string;
  /** An expression such as `value.total > 100 && key == "a"`. See docs/start/console.md for the language. */
  readonly expression?: string;
  /** The exact key that a record must have, as base64; null: only records without a key. */
  readonly key?: string | null;
}

/** How the bytes of a key or value become text. With `auto`, the service finds out the format of each record. */
export type Decoding =
  | "auto"
  | "text"
  | "json"
  | "bytes"
  | "schema"
  | "kafka"
  | "int16"
  | "int32"
  | "int64"
  | "float32"
  | "float64"
  | "uuid"
  | "protobuf"
  | "messagepack"
  | "cbor";

export type RecordsLine = PlanLine | RecordLine | GapLine | FailureLine | ProgressLine | EndLine | BrokenLine;

/**
 * The last line of an answer that has failed after its first lines were sent; `api/apply` sends it, too. To read on after a failure, send the last position
 * that was received.
 */
export interface BrokenLine {
  readonly kind: "failed";
  readonly error: Failure;
}

/** The first line of an answer with records: what will be read. */
export interface PlanLine {
  readonly kind: "plan";
  readonly topics: readonly PlannedTopic[];
  /** The position where this answer begins. Reading from it in the other direction gives the records that come before. */
  readonly start: Position;
  /** How many offsets lie between the request's `since` and `start`. */
  readonly offsetsSince?: number;
  /** True if the search is slow because every record has to be decoded, as when a number is looked for in Avro or Protobuf. */
  readonly isSlow: boolean;
}

export interface PlannedTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: number;
  /** How many offsets are still to be read, and about how many bytes. */
  readonly offsets: number;
  readonly bytes: number | null;
  readonly isCompacted: boolean | null;
}

export interface RecordLine {
  readonly kind: "record";
  readonly record: RecordRow;
}

export interface RecordRow extends Place {
  readonly offset: number;
  readonly timeMs: number;
  /** Who has set the time: the producer, or the broker when it appended the record. */
  readonly timeBy: "producer" | "broker";
  /** True if the previous record of the partition has a later time, so that this row seems out of order. */
  readonly isClockBack: boolean;
  /** The record's key; null: it has none. */
  readonly key: Shown | null;
  /** The record's value; null: it has none. On a compacted topic, a record without a value deletes its key. */
  readonly value: Shown | null;
  readonly headers: readonly HeaderRow[];
  readonly transaction: RecordTransaction | null;
  /** Null for a record that a program has written. For a control record, which Kafka itself has written: its meaning, such as the end of a transaction. */
  readonly mark: string | null;
  /** The first three places in the record where the filter's text was found. */
  readonly hits: readonly Hit[];
  /** What the record says about a row of a database. Only Debezium's change events have it. */
  readonly change?: RecordChange;
}

export interface RecordChange {
  readonly operation: "insert" | "update" | "delete" | "snapshot" | "truncate";
  readonly table: string | null;
  /** Whether the event has the row as it was. An update without it lists all fields, changed or not. */
  readonly hasBefore: boolean;
  /** Set for a delete whose old row seems to have filler values beside its key. `fields` leaves them out. */
  readonly isKeyOnly?: true;
  /** The first of the fields that differ, and how many differ. */
  readonly fields: readonly ChangedField[];
  readonly fieldCount: number;
}

export interface ChangedField {
  readonly name: string;
  /** The field as JSON, which ends with `…` if it was cut off. Null: that state of the row does not have it. */
  readonly before: string | null;
  readonly after: string | null;
}

export interface RecordTransaction {
  /** How the record's transaction has ended, or `open` if it has not. Null: the service has not read as far as the transaction's end. */
  readonly state: "open" | "committed" | "aborted" | null;
  readonly producerId: string;
}

export interface HeaderRow {
  readonly name: string;
  /** The header's value; null: it has none. */
  readonly value: Shown | null;
}

/** A key, a value or a header as text. In lists, the text is cut off after 1,024 characters. */
export interface Shown {
  readonly text: string;
  readonly form: ShownForm;
  /** The size of the whole key, value or header, also if `text` is cut off. */
  readonly bytes: number;
  readonly isCut: boolean;
  readonly schema: ShownSchema | null;
  /** Why the bytes could not be decoded as the user has asked, or as their schema says. `text` then shows the bytes. */
  readonly trouble: string | null;
  /**
   * The JSON as people read it, if that differs from `text`: without Connect's envelope and the names of a union's
   * branches, with decimals as numbers and dates in ISO 8601. It is cut off like `text`.
   */
  readonly readable?: string;
}

/** `json`: the text is JSON exactly as it was written, with all digits. `bytes`: pairs of hexadecimal digits with spaces between them. */
export type ShownForm = "json" | "text" | "number" | "bytes" | "uuid" | "empty";

export interface ShownSchema {
  readonly type: "avro" | "protobuf" | "json-schema" | "kafka";
  /**
   * What the page calls the schema, such as `orders-value v3`. For a record of one of Kafka's own topics, this is the kind of record, such as `offset commit`.
   */
  readonly name: string;
  readonly subject: string | null;
  readonly version: number | null;
  readonly id: number | string | null;
}

export interface Hit {
  readonly part: "key" | "value" | "header";
  /** Where in the key or value the text was found, such as `orderId`, or the header's name. Null: in the text as a whole. */
  readonly path: string | null;
}

/** A range of offsets that hold no records for consumers. `why` tells the reason. */
export interface GapLine extends Place {
  readonly kind: "gap";
  readonly from: number;
  /** The first offset after the gap. */
  readonly to: number;
  readonly why: "compacted" | "deleted" | "transactions" | "damaged";
}

/** A partition that could not be read. The other partitions are read all the same. The next request tries this partition again, from where reading stopped. */
export interface FailureLine extends Place {
  readonly kind: "failure";
  readonly error: Failure;
}

export interface ProgressLine {
  readonly kind: "progress";
  readonly topics: readonly TopicProgress[];
  /** How many records and bytes were searched for this answer. */
  readonly records: number;
  readonly bytes: number;
}

export interface TopicProgress {
  readonly name: string;
  /** The time up to which the topic was searched, in the direction of reading; null: nothing was searched yet. */
  readonly reachedMs: number | null;
  /** How many offsets are still to be searched. The first `PlanLine` of a search says how many there were when it began. */
  readonly offsets: number;
  /** How many records this answer has found in the topic. */
  readonly found: number;
}

/** The last line of an answer. If it is missing, the connection broke, and the request can be repeated. */
export interface EndLine {
  readonly kind: "end";
  /** Where the next request goes on, in the same direction. */
  readonly position: Position;
  /** True if nothing is left to read. That there are no more records follows only if nothing was `unsearched`. */
  readonly isComplete: boolean;
  /** The records that this answer has passed without knowing whether they fit the filter. Absent if there are none. */
  readonly unsearched?: readonly Unsearched[];
  readonly reason: "all" | "limit" | "time" | "bytes" | "waited";
  /** For a page that shows new records as they are written: how many offsets there still are from `position` to the end of the partitions. */
  readonly newer: number;
}

/** Records of a topic that could not be searched, all for one reason. `partition` and `offset` are those of the first. */
export interface Unsearched extends Place {
  readonly offset: number;
  readonly count: number;
  readonly reason: string;
}

/**
 * `GET api/record?topic=&partition=&offset=&key=&value=`: one record, with up to 64 KiB of each of its parts. The parameters `key` and `value` say how to
 * decode these two; each is a `Decoding`.
 */
export interface RecordPage {
  readonly record: RecordRow;
  readonly topicId: string;
  readonly isCompacted: boolean | null;
  /** The decodings that the user can choose for this record's key, and those for its value. */
  readonly others: { readonly key: readonly Decoding[]; readonly value: readonly Decoding[] };
  /** The groups that read the topic, and whether each has read this record. */
  readonly readBy: readonly { readonly group: string; readonly isRead: boolean }[];
}

/** `GET api/text?topic=&partition=&offset=&part=value&decode=&at=`: 64 KiB of a long text, from character `at` on. */
export interface TextPage {
  readonly text: string;
  readonly at: number;
  /** The position in the text of the first character that this answer does not contain. Request the next 64 KiB from there. Null: the text ends here. */
  readonly nextAt: number | null;
}

/** `POST api/strip`: how many records were written in each span of time, for a chart. The service finds this out from offsets alone and reads no records. */
export interface StripRequest {
  readonly topic: string;
  readonly partitions?: readonly number[];
  /** The span of time that the chart covers. Default: from the first record to now. */
  readonly fromMs?: number;
  readonly toMs?: number;
  /** The number of spans into which the chart's time is divided, up to 200. Default: 60. */
  readonly spans?: number;
}

export interface Strip {
  /** The times where the spans begin and end, one more than there are counts: span `i` is from `edgesMs[i]` to `edgesMs[i + 1]`. */
  readonly edgesMs: readonly number[];
  /** The number of offsets in each span of time. The number of records can be lower, but not higher, because some offsets have no record. */
  readonly counts: readonly number[];
  /** Partitions that are not counted, because their offsets could not be read. */
  readonly missing: readonly (Place & { readonly error: Failure })[];
}

/** `POST api/downloads`: prepares a file with records. The page then fetches it with `GET` from the `path` in the answer, once and within a minute. */
export interface DownloadRequest extends Omit<RecordsRequest, "limit" | "waitMs" | "isSearch"> {
  /** `jsonl`: a line of JSON for each record, which loses nothing and can be given to `blum produce --input json`. */
  readonly format: "jsonl" | "csv";
  /** How many records the file has at most. Default: all. */
  readonly limit?: number;
}

export interface Download {
  /** The file's address, relative to the page's, such as `api/downloads/3f…`. */
  readonly path: string;
  readonly fileName: string;
}

/** `GET api/form?topic=&part=value`: the fields to fill in for a new record, from the newest schema of the topic. */
export interface RecordForm {
  readonly schema: (ShownSchema & { readonly text: string }) | null;
  /**
   * The field for the whole value. If the value is a record, this field contains the record's fields. Null: the topic has no schema, so the user may enter any
   * text.
   */
  readonly field: FormField | null;
  /** An example that fits the schema, as JSON, with the schema's defaults. */
  readonly example: string;
}

export interface FormField {
  readonly name: string;
  readonly kind:
    | "text"
    | "whole"
    | "number"
    | "boolean"
    | "choice"
    | "bytes"
    | "record"
    | "list"
    | "map"
    | "union"
    | "null";
  readonly documentation: string | null;
  readonly isRequired: boolean;
  /** The field's default value as JSON; null: it has none. */
  readonly initial: string | null;
  /** For `choice`: the values from which one is chosen. */
  readonly options?: readonly string[];
  /** For `choice`: the JSON of each option. Default: all options are texts. */
  readonly values?: readonly string[];
  /** For `record`: its fields. For `list` and `map`: a single field, which describes each item. For `union`: its branches, of which the user chooses one. */
  readonly fields?: readonly FormField[];
  /** For a branch of a union: the name under which Avro's JSON writes the value. Null: the value is written without a name. */
  readonly tag?: string | null;
}
