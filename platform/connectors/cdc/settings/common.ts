// The settings that Debezium's connectors have in common, with Debezium's names and defaults. The connector for a database adds its own.
import { type pluginSetting as declare, definePluginSettings, pluginSetting } from "@blumfeld/connect";
import {
  atLeast,
  bool,
  className,
  high,
  int,
  list,
  long,
  low,
  medium,
  oneOfAnyCase,
  password,
  required,
  string,
} from "@blumfeld/core/settings";
import { timePrecisionModes } from "../types/time-types.ts";
import { otherCommonOptions } from "./other-options.ts";
import { resyncSettings } from "./resync-mode.ts";
import { topicEscapeSettings } from "./topic-escape.ts";

type Display = Parameters<typeof declare>[2];
export const display = (
  group: string,
  displayName: string,
  width: "SHORT" | "MEDIUM" | "LONG" = "MEDIUM",
): Display => ({
  group,
  displayName,
  width,
});

const connection = (name: string, width?: "SHORT" | "MEDIUM" | "LONG"): Display => display("Connection", name, width);
const choice = (name: string, width: "SHORT" | "MEDIUM" | "LONG" = "LONG"): Display => display("Filters", name, width);
const format = (name: string): Display => display("Records", name);
const snapshot = (name: string): Display => display("Snapshot", name);
const engine = (name: string): Display => display("Connector", name, "SHORT");
const signals = (name: string): Display => display("Signals", name);

/** The settings of connectors that take signals not only from the signal table, but also from a Kafka topic and a file (`openSignalChannels`). */
export const signalChannelSettings = definePluginSettings({
  "signal.enabled.channels": pluginSetting(
    list(["source"], medium),
    "Where signals come from: source (the table in signal.data.collection), kafka (a topic), file.",
    signals("Enabled channels names"),
  ),
  "signal.kafka.topic": pluginSetting(
    string(null, medium),
    "The topic for signals. A record's key is the topic.prefix, its value has type and data. Default: PREFIX-signal.",
    signals("Signals topic name"),
  ),
  "signal.kafka.bootstrap.servers": pluginSetting(
    list(null, medium),
    "The brokers of that topic. Settings behind signal.consumer. are those of its consumer, such as a login.",
    { ...signals("Kafka broker addresses"), leadsTo: "address" },
  ),
  "signal.kafka.groupId": pluginSetting(
    string("kafka-signal", medium),
    "The group under which Kafka keeps how far the signals are read.",
    signals("Consumer group id"),
  ),
  "signal.file": pluginSetting(
    string("file-signals.txt", medium),
    "The file for signals, one JSON object a line with id, type and data. It is emptied when they are read.",
    { ...signals("Signal file"), leadsTo: "file" },
  ),
});

/** The setting `time.precision.mode`. `fallback` is its default, which differs between databases. */
export const timePrecisionSetting = (fallback: (typeof timePrecisionModes)[number]) =>
  pluginSetting(
    string(fallback, medium, oneOfAnyCase(...timePrecisionModes)),
    "What dates and times become. adaptive: a number that is as exact as the column. connect: Connect's own types, in milliseconds. isostring: strings.",
    format("Time Precision"),
  );

export const commonSettings = definePluginSettings({
  ...otherCommonOptions,
  ...resyncSettings,
  ...topicEscapeSettings,
  "topic.prefix": pluginSetting(
    string(required, high),
    "The beginning of all topics' names. It also names the connector in its records and offsets, so do not change it later.",
    display("Connection", "Topic prefix"),
  ),
  "database.hostname": pluginSetting(string(null, high), "The database's host.", {
    ...connection("Hostname"),
    leadsTo: "address",
  }),
  "database.user": pluginSetting(string(null, high), "The user.", connection("User", "SHORT")),
  "database.password": pluginSetting(password(null, high), "The user's password.", connection("Password", "SHORT")),
  "database.query.timeout.ms": pluginSetting(
    int(600_000, low, atLeast(0)),
    "How long a query may take. 0: without limit. Reading a table in a snapshot has no limit.",
    connection("Query timeout", "SHORT"),
  ),
  "database.initial.statements": pluginSetting(
    string(null, low),
    "SQL statements for each new connection, with semicolons between them. Write two semicolons for one within a statement.",
    connection("Initial statements", "LONG"),
  ),
  "table.include.list": pluginSetting(
    list(null, high),
    "The tables to read, as regular expressions for names such as public.orders. Default: all.",
    choice("Include Tables"),
  ),
  "table.exclude.list": pluginSetting(
    list(null, medium),
    "The tables not to read, as regular expressions. Not together with table.include.list.",
    choice("Exclude Tables"),
  ),
  "table.ignore.builtin": pluginSetting(
    bool(true, low),
    "Whether the database's own tables are skipped.",
    choice("Ignore system databases", "SHORT"),
  ),
  "column.include.list": pluginSetting(
    list(null, medium),
    "The columns that records have, as regular expressions for names such as public.orders.id. Default: all.",
    choice("Include Columns"),
  ),
  "column.exclude.list": pluginSetting(
    list(null, medium),
    "The columns that records do not have. Not together with column.include.list.",
    choice("Exclude Columns"),
  ),
  "message.key.columns": pluginSetting(
    string(null, medium),
    "Other columns for the records' keys, as TABLES:COLUMN,COLUMN with semicolons between them.",
    choice("Columns PK mapping"),
  ),
  "skipped.operations": pluginSetting(
    list(["t"], low),
    "Which changes give no record: c (insert), u (update), d (delete), t (truncate). none: all give one. Unless this is set, the status reports a skipped truncate.",
    choice("Skipped Operations", "SHORT"),
  ),
  "skip.messages.without.change": pluginSetting(
    bool(false, low),
    "Whether an update that changes no column of the record is skipped. The database has to log the whole old row for it.",
    choice("Skip updates without change", "SHORT"),
  ),
  "decimal.handling.mode": pluginSetting(
    string("precise", medium, oneOfAnyCase("precise", "double", "string")),
    "What decimal numbers become: Connect's Decimal, a floating-point number, or a string.",
    format("Decimal Handling"),
  ),
  "binary.handling.mode": pluginSetting(
    string("bytes", low, oneOfAnyCase("bytes", "base64", "base64-url-safe", "hex")),
    "What binary values become: bytes, or a string.",
    format("Binary Handling"),
  ),
  "schema.name.adjustment.mode": pluginSetting(
    string("none", low, oneOfAnyCase("none", "avro", "avro_unicode")),
    "Whether schemas get names that fit Avro.",
    format("Schema Name Adjustment"),
  ),
  "field.name.adjustment.mode": pluginSetting(
    string("none", low, oneOfAnyCase("none", "avro", "avro_unicode")),
    "Whether fields get names that fit Avro.",
    format("Field Name Adjustment"),
  ),
  "unavailable.value.placeholder": pluginSetting(
    string("__debezium_unavailable_value", medium),
    "What stands for a value that the database omits from its log. Bytes are written as hex:00ff.",
    format("Unavailable value placeholder"),
  ),
  "tombstones.on.delete": pluginSetting(
    bool(true, medium),
    "Whether a record without a value follows each delete, so that compaction removes the key.",
    format("Change the behaviour of Debezium with regards to delete operations"),
  ),
  "extended.headers.enabled": pluginSetting(
    bool(true, low),
    "Whether records have headers that name the connector, its task and its run.",
    format("Enable extended headers"),
  ),
  "provide.transaction.metadata": pluginSetting(
    bool(false, low),
    "Whether records are numbered within their transaction, and the topic PREFIX.transaction gets each beginning and end.",
    format("Store transaction metadata information in a dedicated topic."),
  ),
  "include.schema.comments": pluginSetting(
    bool(false, medium),
    "Whether records of schema changes, and schemas with column.propagate.source.type, have the comments of tables and columns.",
    format("Include Table and Column Comments"),
  ),
  "column.propagate.source.type": pluginSetting(
    list(null, medium),
    "The columns whose schemas also name the database's type and its length, as regular expressions.",
    format("Propagate Source Types by Columns"),
  ),
  "datatype.propagate.source.type": pluginSetting(
    list(null, medium),
    "The same by types, such as .+\\.VARCHAR.",
    format("Propagate Source Types by Data Types"),
  ),
  "topic.delimiter": pluginSetting(
    string(".", medium),
    "What stands between the parts of a topic's name.",
    format("Topic delimiter"),
  ),
  "topic.transaction": pluginSetting(
    string("transaction", medium),
    "The end of the name of the topic with the transactions.",
    format("Transaction topic name"),
  ),
  "topic.naming.strategy": pluginSetting(
    className("io.debezium.schema.SchemaTopicNamingStrategy", medium),
    "How topics are named. SchemaUnicodeTopicNamingStrategy (PostgreSQL) and DefaultUnicodeTopicNamingStrategy (MySQL) escape the characters that a topic's name cannot have, instead of replacing them with underscores.",
    format("Topic naming strategy class"),
  ),
  "snapshot.delay.ms": pluginSetting(
    long(0, low, atLeast(0)),
    "The wait before the snapshot.",
    snapshot("Snapshot Delay"),
  ),
  "streaming.delay.ms": pluginSetting(
    long(0, low, atLeast(0)),
    "The wait between the snapshot and the log.",
    snapshot("Streaming Delay"),
  ),
  "snapshot.include.collection.list": pluginSetting(
    list(null, medium),
    "The tables whose rows the snapshot reads, as regular expressions. Default: all that the connector reads.",
    snapshot("Snapshot mode include data collection"),
  ),
  "snapshot.select.statement.overrides": pluginSetting(
    string(null, medium),
    "The tables that the snapshot reads by a query of your own, which is in snapshot.select.statement.overrides.TABLE.",
    snapshot("List of tables where the default select statement used during snapshotting should be overridden."),
  ),
  "snapshot.fetch.size": pluginSetting(
    int(null, medium, atLeast(1)),
    "Accepted and ignored: rows are read as fast as the records are sent.",
    snapshot("Snapshot fetch size"),
  ),
  "snapshot.max.threads": pluginSetting(
    int(1, medium, atLeast(1)),
    "Accepted and ignored: tables are read one after another.",
    snapshot("Snapshot maximum threads"),
  ),
  "snapshot.lock.timeout.ms": pluginSetting(
    long(10_000, medium, atLeast(0)),
    "How long the snapshot waits for a lock on a table.",
    snapshot("Snapshot lock timeout (ms)"),
  ),
  "snapshot.tables.order.by.row.count": pluginSetting(
    string("disabled", medium, oneOfAnyCase("disabled", "ascending", "descending")),
    "Whether the snapshot reads small or large tables first. Default: by name.",
    snapshot("Initial snapshot tables order by row count"),
  ),
  "snapshot.mode.configuration.based.snapshot.data": pluginSetting(
    bool(false, medium),
    "With snapshot.mode=configuration_based: whether rows are read.",
    snapshot("Snapshot mode configuration based snapshot data"),
  ),
  "snapshot.mode.configuration.based.snapshot.schema": pluginSetting(
    bool(false, medium),
    "With snapshot.mode=configuration_based: whether the tables' definitions are read.",
    snapshot("Snapshot mode configuration based snapshot schema"),
  ),
  "snapshot.mode.configuration.based.start.stream": pluginSetting(
    bool(false, medium),
    "With snapshot.mode=configuration_based: whether changes are read after the snapshot.",
    snapshot("Snapshot mode configuration based start stream"),
  ),
  "snapshot.mode.configuration.based.snapshot.on.schema.error": pluginSetting(
    bool(false, medium),
    "With snapshot.mode=configuration_based: whether a lost schema history starts a snapshot.",
    snapshot("Snapshot mode configuration based snapshot on schema error"),
  ),
  "snapshot.mode.configuration.based.snapshot.on.data.error": pluginSetting(
    bool(false, medium),
    "With snapshot.mode=configuration_based: whether a snapshot starts if the database has removed the log that comes next.",
    snapshot("Snapshot mode configuration based snapshot on data error"),
  ),
  "incremental.snapshot.chunk.size": pluginSetting(
    int(1024, medium, atLeast(1)),
    "How many rows an incremental snapshot reads at a time.",
    snapshot("Incremental snapshot chunk size"),
  ),
  "incremental.snapshot.watermarking.strategy": pluginSetting(
    string("INSERT_INSERT", low, oneOfAnyCase("insert_insert", "insert_delete")),
    "Whether the marks that an incremental snapshot writes to the signal table stay there, or are deleted after each chunk (insert_delete).",
    snapshot("Incremental snapshot watermarking strategy"),
  ),
  "guardrail.collections.max": pluginSetting(
    int(0, medium, atLeast(0)),
    "How many tables the connector may read. 0: any number.",
    choice("Maximum number of tables", "SHORT"),
  ),
  "guardrail.collections.limit.action": pluginSetting(
    string("warn", medium, oneOfAnyCase("warn", "fail")),
    "What happens if there are more. warn: a warning is logged. fail: the task fails.",
    choice("Action above that number", "SHORT"),
  ),
  "max.batch.size": pluginSetting(
    int(2048, medium, atLeast(1)),
    "How many records the worker gets at a time.",
    engine("Change event batch size"),
  ),
  "max.queue.size": pluginSetting(
    int(8192, medium, atLeast(1)),
    "How many records may wait for the worker.",
    engine("Change event buffer size"),
  ),
  "max.queue.size.in.bytes": pluginSetting(
    long(0, medium, atLeast(0)),
    "How much memory these records may take. 0: 1 MiB.",
    engine("Maximum size of buffer in bytes"),
  ),
  "poll.interval.ms": pluginSetting(
    long(500, medium, atLeast(1)),
    "How long a steady stream of changes gathers into one batch. With the default, a few changes after a pause do not wait.",
    engine("Poll interval (ms)"),
  ),
  "event.processing.failure.handling.mode": pluginSetting(
    string("fail", medium, oneOfAnyCase("fail", "warn", "skip", "ignore")),
    "What happens to a change that cannot be read. fail: the task fails. warn: it is logged and skipped. skip, ignore: it is skipped.",
    engine("Event deserialization failure handling"),
  ),
  "event.converting.failure.handling.mode": pluginSetting(
    string("fail", medium, oneOfAnyCase("fail", "warn", "skip")),
    "What happens to a value that cannot be converted, in a column that may be null. fail: its change cannot be read. skip: it becomes null. warn: the status says so too.",
    engine("Event converting failure handling"),
  ),
  "retriable.restart.connector.wait.ms": pluginSetting(
    long(10_000, low, atLeast(0)),
    "Accepted and ignored: after an error that may pass, the worker retries with exponential backoff.",
    engine("Retriable restart wait (ms)"),
  ),
  "errors.max.retries": pluginSetting(
    int(-1, low, atLeast(-1)),
    "Accepted and ignored: blumfeld.task.retry.timeout.ms says for how long the worker tries again.",
    engine("The maximum number of retries"),
  ),
  "heartbeat.interval.ms": pluginSetting(
    int(0, medium, atLeast(0)),
    "How often a heartbeat record is written to the topic __debezium-heartbeat.PREFIX. 0: never. The position is stored without one too.",
    engine("Connector heartbeat interval (milli-seconds)"),
  ),
  "heartbeat.topics.prefix": pluginSetting(
    string("__debezium-heartbeat", low),
    "The beginning of that topic's name.",
    engine("A prefix used for naming of heartbeat topics"),
  ),
  "heartbeat.action.query": pluginSetting(
    string(null, low),
    "A statement that the connector runs in the database with each heartbeat.",
    engine("An optional query to execute with every heartbeat"),
  ),
  "signal.data.collection": pluginSetting(
    list(null, medium),
    "The table from which the connector takes signals, such as public.signals. Its columns are id, type and data.",
    signals("Signaling data collection"),
  ),
  "signal.enabled.channels": pluginSetting(
    list(["source"], medium),
    "Where signals come from. source: the table in signal.data.collection.",
    signals("Enabled channels names"),
  ),
  "signal.poll.interval.ms": pluginSetting(
    long(5000, medium, atLeast(1)),
    "How often the file is looked at.",
    signals("Signal processor poll interval"),
  ),
});
