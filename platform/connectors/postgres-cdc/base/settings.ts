// The settings of the PostgreSQL connector, with Debezium's names and defaults.
import { type Config, type ConfigProblem, definePluginSettings, pluginSetting } from "@blumfeld/connect";
import {
  atLeast,
  between,
  bool,
  high,
  int,
  list,
  long,
  low,
  medium,
  oneOfAnyCase,
  password,
  string,
} from "@blumfeld/core/settings";
import {
  type BinaryMode,
  commonProblems,
  commonSettings,
  type DecimalMode,
  display,
  signalChannelSettings,
  type TimePrecisionMode,
  timePrecisionSetting,
} from "../../cdc/index.ts";
import { otherPostgresOptions } from "./other-options.ts";

export { unusedPostgresSettings } from "./other-options.ts";

/** The settings that decide how values appear in records. */
export interface ValueModes {
  readonly decimal: DecimalMode;
  readonly time: TimePrecisionMode;
  readonly binary: BinaryMode;
  readonly hstore: "json" | "map";
  readonly interval: "numeric" | "string";
  /** The digits after the point that amounts of money have in the database, and in records. */
  readonly money: { readonly digits: number; readonly scale: number };
  /**
   * `include.unknown.datatypes`: whether records also have the columns whose types the connector does not know. The value of such a column is written as text,
   * and the record has the bytes of this text.
   */
  readonly hasUnknown: boolean;
  /** Called with the rest of a sentence about a column whose records cannot hold its values. */
  readonly onLoss?: (text: string) => void;
}

const connection = (name: string) => display("Connection", name);
const replication = (name: string) => display("Replication", name);

export const snapshotModes = [
  "initial",
  "always",
  "initial_only",
  "no_data",
  "never",
  "when_needed",
  "configuration_based",
] as const;

export const postgresSettings = definePluginSettings({
  ...commonSettings,
  ...signalChannelSettings,
  ...otherPostgresOptions,
  "database.port": pluginSetting(int(5432, high, between(0, 65_535)), "The database's port.", connection("Port")),
  "database.dbname": pluginSetting(string(null, high), "The name of the database.", connection("Database")),
  "database.sslmode": pluginSetting(
    string("prefer", medium, oneOfAnyCase("disable", "allow", "prefer", "require", "verify-ca", "verify-full")),
    "Whether the connection uses TLS. prefer: if the server has it. verify-full: the certificate must belong to the host.",
    connection("SSL mode"),
  ),
  "database.sslrootcert": pluginSetting(
    string(null, medium),
    "The file with the certificates that are trusted (PEM).",
    {
      ...connection("SSL Root Certificate"),
      leadsTo: "file",
    },
  ),
  "database.sslcert": pluginSetting(string(null, medium), "The file with the client's certificate (PEM).", {
    ...connection("SSL Client Certificate"),
    leadsTo: "file",
  }),
  "database.sslkey": pluginSetting(string(null, medium), "The file with the client's private key (PEM).", {
    ...connection("SSL Client Key"),
    leadsTo: "file",
  }),
  "database.sslpassword": pluginSetting(
    password(null, medium),
    "The password of the private key.",
    connection("SSL Client Key Password"),
  ),
  "schema.include.list": pluginSetting(
    list(null, high),
    "The schemas whose tables are read, as regular expressions. Default: all.",
    display("Filters", "Include Schemas", "LONG"),
  ),
  "schema.exclude.list": pluginSetting(
    list(null, medium),
    "The schemas whose tables are not read. Not together with schema.include.list.",
    display("Filters", "Exclude Schemas", "LONG"),
  ),
  "plugin.name": pluginSetting(
    string("decoderbufs", medium),
    "Accepted and ignored: the connector uses pgoutput, which every PostgreSQL has.",
    replication("Plugin"),
  ),
  "slot.name": pluginSetting(
    string("debezium", medium),
    "The replication slot. It keeps the log until the connector has read it, so each connector needs one of its own.",
    replication("Slot"),
  ),
  "slot.drop.on.stop": pluginSetting(
    bool(false, medium),
    "Whether the slot is removed when the task ends. Changes until the next start are then lost; use it only for tests.",
    replication("Drop slot on stop"),
  ),
  "slot.failover": pluginSetting(
    bool(false, medium),
    "Whether the slot is copied to standby servers, so that the connector can resume after a failover (PostgreSQL 17).",
    replication("Enable failover slots"),
  ),
  "blumfeld.slot.kept.bytes.max": pluginSetting(
    long(0, medium, atLeast(0)),
    "If the database keeps more bytes of its log than this for the slot, the connector drops the slot, and has to read all tables again. 0 means no bound.",
    replication("Most log that the slot may keep"),
  ),
  "slot.stream.params": pluginSetting(
    string(null, low),
    "Further options for pgoutput, as NAME=VALUE with semicolons between them.",
    replication("Optional parameters to pass to the logical decoder when the stream is started."),
  ),
  "slot.max.retries": pluginSetting(
    int(6, low, atLeast(0)),
    "Accepted and ignored: the worker retries with exponential backoff.",
    replication("Retry count"),
  ),
  "slot.retry.delay.ms": pluginSetting(
    long(10_000, low, atLeast(0)),
    "Accepted and ignored, like slot.max.retries.",
    replication("Retry delay"),
  ),
  "publication.name": pluginSetting(
    string("dbz_publication", medium),
    "The publication, which says which tables are in the log.",
    replication("Publication"),
  ),
  "publication.autocreate.mode": pluginSetting(
    string("all_tables", medium, oneOfAnyCase("all_tables", "filtered", "disabled", "no_tables")),
    "Which publication the connector creates. all_tables needs a superuser. filtered: of the tables that the connector reads. disabled: none.",
    replication("Publication Auto Create Mode"),
  ),
  "publish.via.partition.root": pluginSetting(
    bool(false, medium),
    "Whether the changes of partitions go to the topic of their partitioned table.",
    replication("Publish via partition root"),
  ),
  "replica.identity.autoset.values": pluginSetting(
    string(null, medium),
    "Which old values the database logs for updates and deletes, as TABLES:FULL or DEFAULT, NOTHING, INDEX NAME, with commas between them.",
    replication("Replica Identity"),
  ),
  "lsn.flush.mode": pluginSetting(
    string(null, low, oneOfAnyCase("connector", "manual", "connector_and_driver")),
    "manual: another program confirms to the database what it may remove of its log. Default: the connector does, when Kafka has the records.",
    replication("LSN flush mode"),
  ),
  "flush.lsn.source": pluginSetting(
    bool(true, low),
    "The older form of lsn.flush.mode. false: manual.",
    replication("Whether the connector confirms its position"),
  ),
  "status.update.interval.ms": pluginSetting(
    int(10_000, medium, atLeast(1)),
    "How often the connector tells the database how far it has read.",
    replication("Status update interval (ms)"),
  ),
  "connection.validation.timeout.ms": pluginSetting(
    long(60_000, low, atLeast(1)),
    "After how long without a sign of life from the database the connector connects again.",
    connection("Connection validation timeout (ms)"),
  ),
  "snapshot.mode": pluginSetting(
    string("initial", medium, oneOfAnyCase(...snapshotModes)),
    "When the tables' rows are read. initial: once. always: at each start. initial_only: once, and no changes. no_data: never. when_needed: also if the log that comes next is gone.",
    display("Snapshot", "Snapshot mode"),
  ),
  "snapshot.locking.mode": pluginSetting(
    string("shared", low),
    "shared: a snapshot locks all its tables against ALTER TABLE and TRUNCATE when it begins. none: it locks each when it reads it, and begins again if one was altered before. With both, it gives way to a statement that waits for it. hold: like shared, but it keeps its locks for as long as it reads rows.",
    display("Snapshot", "Snapshot locking mode"),
  ),
  "read.only": pluginSetting(
    bool(false, low),
    "Whether incremental snapshots mark their chunks by logical messages instead of rows in the signal table (PostgreSQL 14).",
    connection("Read only connection"),
  ),
  "offset.mismatch.strategy": pluginSetting(
    string("no_validation", low, oneOfAnyCase("no_validation", "trust_offset", "trust_slot", "trust_greater_lsn")),
    "What happens if the slot is ahead of the stored offset. trust_slot, trust_greater_lsn: the connector continues at the slot. Otherwise it treats the changes between them as lost. With trust_offset, the relay of an outbox sends the events again that its cluster has lost.",
    replication("Offset mismatch strategy"),
  ),
  "money.fraction.digits": pluginSetting(
    int(null, low, between(0, 10)),
    "The scale of money in records. Default: 2, or more if the currency of the database's lc_monetary has more digits.",
    display("Records", "Money fraction digits"),
  ),
  "time.precision.mode": timePrecisionSetting("adaptive"),
  "hstore.handling.mode": pluginSetting(
    string("json", low, oneOfAnyCase("json", "map")),
    "What hstore becomes: a JSON string or a map.",
    display("Records", "HStore Handling"),
  ),
  "interval.handling.mode": pluginSetting(
    string("numeric", low, oneOfAnyCase("numeric", "string")),
    "What intervals become: microseconds, or a string such as P1DT2H.",
    display("Records", "Interval Handling"),
  ),
  "include.unknown.datatypes": pluginSetting(
    bool(false, medium),
    "Whether records have columns of types that the connector does not know, as the bytes of their text. Else such columns are omitted.",
    display("Records", "Include unknown datatypes"),
  ),
  "message.prefix.include.list": pluginSetting(
    list(null, medium),
    "The prefixes of logical messages that become records, as regular expressions. Default: all.",
    display("Filters", "Include Logical Decoding Message Prefixes"),
  ),
  "message.prefix.exclude.list": pluginSetting(
    list(null, medium),
    "The prefixes of logical messages that do not. Not together with message.prefix.include.list.",
    display("Filters", "Exclude Logical Decoding Message Prefixes"),
  ),
  "blumfeld.publication.guard": pluginSetting(
    string("auto", low, oneOfAnyCase("auto", "trigger", "poll", "off")),
    "With publication.autocreate.mode=filtered: how a table leaves the publication if it would refuse updates and deletes there. poll: the connector checks every second. trigger: it also creates event triggers if it may, which act within the migration. auto: trigger with blumfeld.resync.mode=auto, otherwise off.",
    connection("Publication guard"),
  ),
  "blumfeld.outbox.table": pluginSetting(
    string(null, medium),
    "An outbox table, such as public.outbox. The connector creates it if it is missing, and deletes its rows once their records are in Kafka.",
    display("Outbox", "Outbox table"),
  ),
  "blumfeld.outbox.format": pluginSetting(
    string("rows", medium, oneOfAnyCase("rows", "records")),
    "rows: the outbox's rows become change events, for EventRouter. records: they are records that the client's Outbox has encoded, for ByteArrayConverter.",
    display("Outbox", "Outbox format"),
  ),
  "blumfeld.outbox.skip.ids": pluginSetting(
    list(null, low),
    "The ids of outbox rows that are set aside. They are not sent, and stay in the table while they are listed here.",
    display("Outbox", "Skipped rows"),
  ),
});

export interface OutboxSettings {
  /** The name under which the connector stores its offsets. */
  readonly relay: string;
  /** SCHEMA.TABLE */
  readonly table: string;
  readonly hasRecords: boolean;
  readonly skippedIds: readonly string[];
}

export function outboxOf(config: Config): OutboxSettings | null {
  const table = (config["blumfeld.outbox.table"] ?? "").trim();
  if (table === "") return null;
  const hasRecords = lower(config["blumfeld.outbox.format"], "rows") === "records";
  const relay = (config["topic.prefix"] ?? "").trim();
  return { table, hasRecords, relay, skippedIds: config["blumfeld.outbox.skip.ids"]?.match(/[^,\s]+/g) ?? [] };
}

/** Whether the connector tells the database which part of the write-ahead log is no longer needed. The database may then remove this part. */
export function isConfirmed(config: Config): boolean {
  return lower(config["lsn.flush.mode"], "") !== "manual" && isOn(config, "flush.lsn.source", true);
}

/** Finds settings that contradict each other. Does not connect to the database. */
export function postgresProblems(config: Config): ConfigProblem[] {
  const problems = commonProblems(config, "schema", ["source", "kafka", "file"]);
  const add = (name: string, message: string): void => void problems.push({ name, message: `${name} ${message}` });
  for (const name of ["database.hostname", "database.user", "database.dbname"])
    if ((config[name] ?? "").trim() === "") add(name, "is not set; the connector needs it to reach the database");
  const slot = config["slot.name"] ?? "debezium";
  if (!/^[a-z0-9_]{1,63}$/.test(slot))
    add("slot.name", `is ${slot}; a slot's name has up to 63 lower-case letters, digits and underscores`);
  if ((config["message.prefix.include.list"] ?? "") !== "" && (config["message.prefix.exclude.list"] ?? "") !== "")
    add("message.prefix.exclude.list", "cannot be set together with message.prefix.include.list; keep one of them");
  for (const name of ["signal.data.collection", "blumfeld.outbox.table"]) {
    const table = (config[name] ?? "").trim();
    if (table !== "" && !/^[^.]+\.[^.]+$/.test(table)) add(name, `is ${table}; write SCHEMA.TABLE`);
  }
  if (
    /^(no_data|never)$/i.test((config["snapshot.mode"] ?? "").trim()) &&
    (config["blumfeld.outbox.table"] ?? "") !== ""
  )
    add(
      "snapshot.mode",
      `is ${config["snapshot.mode"]}, so rows that are in the outbox table before the first start would be deleted unsent; set initial, and snapshot.include.collection.list=${config["blumfeld.outbox.table"]}`,
    );
  return problems;
}

const lower = (value: string | undefined, fallback: string): string => (value ?? fallback).trim().toLowerCase();
export const isOn = (config: Config, name: string, fallback = false): boolean =>
  lower(config[name], String(fallback)) === "true";

/** Whether the connector decides which tables its publication has. */
export const isFiltered = (config: Config): boolean => lower(config["publication.autocreate.mode"], "") === "filtered";

export const keepsLocks = (config: Config): boolean => lower(config["snapshot.locking.mode"], "") === "hold";

export const publicationOf = (config: Config): string => config["publication.name"] ?? "dbz_publication";

export function valueModes(config: Config, moneyDigits = 2): ValueModes {
  return {
    decimal: lower(config["decimal.handling.mode"], "precise") as DecimalMode,
    time: lower(config["time.precision.mode"], "adaptive") as TimePrecisionMode,
    binary: lower(config["binary.handling.mode"], "bytes") as BinaryMode,
    hstore: lower(config["hstore.handling.mode"], "json") as ValueModes["hstore"],
    interval: lower(config["interval.handling.mode"], "numeric") as ValueModes["interval"],
    money: { digits: moneyDigits, scale: Number(config["money.fraction.digits"]?.trim() || Math.max(2, moneyDigits)) },
    hasUnknown: isOn(config, "include.unknown.datatypes"),
  };
}
