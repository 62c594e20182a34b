// The settings of the connectors for MySQL and MariaDB, with Debezium's names and defaults. Those that the connectors for all databases share come from
// ../../cdc.
import {
  type Config,
  type ConfigProblem,
  definePluginSettings,
  pluginSetting,
  type SettingsOf,
} from "@blumfeld/connect";
import {
  atLeast,
  between,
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
  string,
} from "@blumfeld/core/settings";
import {
  commonProblems,
  commonSettings,
  display,
  NamePatterns,
  signalChannelSettings,
  timePrecisionSetting,
} from "../../cdc/index.ts";
import { historyClientSettings } from "../history/history-topic.ts";
import { olderMysqlOptions } from "./older-options.ts";
import { otherMysqlOptions } from "./other-options.ts";

const connection = (name: string) => display("Connection", name);
const snapshot = (name: string) => display("Snapshot", name);
const history = (name: string) => display("History", name);
const engine = (name: string) => display("Connector", name, "SHORT");
const failureModes = ["fail", "warn", "skip", "ignore"] as const;

export const snapshotModes = [
  ...["always", "configuration_based", "initial", "initial_only", "never", "no_data", "recovery", "schema_only"],
  ...["schema_only_recovery", "when_needed"],
] as const;

const tlsModes = [
  ...["disabled", "disable", "preferred", "required", "trust", "verify_ca", "verify-ca", "verify_identity"],
  "verify-full",
] as const;

function tlsModeSetting(fallback: (typeof tlsModes)[number]) {
  return pluginSetting(
    string(fallback, medium, oneOfAnyCase(...tlsModes)),
    "disabled: without TLS. preferred: with TLS if the server has it. verify_ca, verify_identity: only with a certificate that is trusted, and belongs to the host.",
    connection("SSL mode"),
  );
}

const ownSettings = definePluginSettings({
  ...olderMysqlOptions,
  ...otherMysqlOptions("preferred"),
  "database.port": pluginSetting(int(3306, high, between(1, 65_535)), "The database's port.", connection("Port")),
  "database.server.id": pluginSetting(
    long(null, high, between(1, 4_294_967_295)),
    "The connector's number among all replicas of the server, which no other one may have. Default: a random one from 5400 to 6400.",
    connection("Cluster ID"),
  ),
  "database.ssl.mode": tlsModeSetting("preferred"),
  "database.ssl.truststore": pluginSetting(string(null, medium), "The file with trusted certificates.", {
    ...connection("SSL Truststore"),
    leadsTo: "file",
  }),
  "database.ssl.truststore.password": pluginSetting(
    password(null, medium),
    "Its password.",
    connection("SSL Truststore Password"),
  ),
  "database.ssl.keystore": pluginSetting(
    string(null, medium),
    "The file with the connector's own certificate and key.",
    {
      ...connection("SSL Keystore"),
      leadsTo: "file",
    },
  ),
  "database.ssl.keystore.password": pluginSetting(
    password(null, medium),
    "Its password.",
    connection("SSL Keystore Password"),
  ),
  "connect.timeout.ms": pluginSetting(
    int(30_000, medium, atLeast(1)),
    "How long a connection attempt may take.",
    connection("Connection Timeout (ms)"),
  ),
  "connect.keep.alive.interval.ms": pluginSetting(
    long(60_000, low, atLeast(1000)),
    "After how long without a sign of life from the server the connector connects again.",
    connection("Keep alive interval (ms)"),
  ),
  "database.include.list": pluginSetting(
    list(null, high),
    "The databases to read, as regular expressions. Default: all.",
    display("Filters", "Include Databases", "LONG"),
  ),
  "database.exclude.list": pluginSetting(
    list(null, medium),
    "The databases not to read. Not together with database.include.list.",
    display("Filters", "Exclude Databases", "LONG"),
  ),
  "bigint.unsigned.handling.mode": pluginSetting(
    string("long", medium, oneOfAnyCase("long", "precise")),
    "What BIGINT UNSIGNED becomes. long: an int64, in which numbers from 2^63 on are negative; unless this is set, such a number raises a notice. precise: Connect's Decimal.",
    display("Records", "BIGINT UNSIGNED Handling"),
  ),
  "time.precision.mode": timePrecisionSetting("adaptive_time_microseconds"),
  "include.query": pluginSetting(
    bool(false, medium),
    "Whether records have the statement that made the change. The server logs it with binlog_rows_query_log_events=ON, MariaDB with binlog_annotate_row_events=ON.",
    display("Records", "Include original SQL query with in change events"),
  ),
  "include.schema.changes": pluginSetting(
    bool(true, medium),
    "Whether the topic PREFIX gets each change of a table's definition.",
    display("Records", "Include database schema changes"),
  ),
  "snapshot.mode": pluginSetting(
    string("initial", low, oneOfAnyCase(...snapshotModes)),
    "initial: a snapshot if there is no offset. always: at each start. initial_only: no changes after it. no_data: only definitions. when_needed: also if the binlog that comes next was removed. recovery: reads lost definitions again.",
    snapshot("Snapshot mode"),
  ),
  "snapshot.locking.mode": pluginSetting(
    string(
      "minimal",
      low,
      oneOfAnyCase("minimal", "minimal_percona", "minimal_percona_no_table_locks", "extended", "none"),
    ),
    "Whether writers wait for a moment at the beginning of a snapshot. none: no; changes of this moment may then come twice. extended: they wait until its end. MariaDB takes a lock only with extended.",
    snapshot("Snapshot locking mode"),
  ),
  "binlog.buffer.size": pluginSetting(
    int(0, medium, atLeast(0)),
    "How many events of a transaction wait in memory for its commit; further ones wait in a temporary file. 0: as many as fit into 8 MiB. Rows that are rolled back are never sent.",
    engine("Binlog reader buffer size"),
  ),
  "gtid.source.includes": pluginSetting(
    list(null, high),
    "The servers whose transactions are read, as regular expressions for their UUIDs; in MariaDB for domains. Default: all.",
    engine("Include GTID sources"),
  ),
  "gtid.source.excludes": pluginSetting(
    string(null, medium),
    "The servers whose transactions are not read. Not together with gtid.source.includes.",
    engine("Exclude GTID sources"),
  ),
  "gtid.source.filter.dml.events": pluginSetting(
    bool(true, medium),
    "Whether changes of rows by those servers are skipped. false: gtid.source.includes and excludes only help to find the position at which another server continues.",
    engine("Filter DML events"),
  ),
  "event.deserialization.failure.handling.mode": pluginSetting(
    string("fail", medium, oneOfAnyCase(...failureModes)),
    "The same as event.processing.failure.handling.mode, which it overrides if it is set.",
    engine("Event deserialization failure handling"),
  ),
  "inconsistent.schema.handling.mode": pluginSetting(
    string("fail", medium, oneOfAnyCase(...failureModes)),
    "What happens to a change of a table whose definition is not known. fail: the task fails. warn: it is logged and skipped.",
    engine("Inconsistent schema failure handling"),
  ),
  "schema.history.internal": pluginSetting(
    className("io.debezium.storage.kafka.history.KafkaSchemaHistory", low),
    "Accepted for Debezium's KafkaSchemaHistory only.",
    history("Database schema history class"),
  ),
  "schema.history.internal.kafka.topic": pluginSetting(
    string(null, high),
    "The topic in which the connector keeps all definitions of tables. It must have one partition, and records must never expire. The connector creates it.",
    history("Database schema history topic name"),
  ),
  "schema.history.internal.kafka.bootstrap.servers": pluginSetting(string(null, high), "The cluster with this topic.", {
    ...history("Kafka broker addresses"),
    leadsTo: "address",
  }),
  "schema.history.internal.skip.unparseable.ddl": pluginSetting(
    bool(false, low),
    "Whether statements that cannot be read are skipped. Else the task fails.",
    history("Skip DDL statements that cannot be parsed"),
  ),
  "schema.history.internal.ddl.filter": pluginSetting(
    string(null, low),
    "Statements of the binlog that are ignored, as regular expressions. Those that change no table are ignored anyway.",
    history("DDL filter"),
  ),
  "schema.history.internal.store.only.captured.tables.ddl": pluginSetting(
    bool(false, low),
    "Whether the history has only the tables that the connector reads. A table that is added later must not have been altered since the stored offset.",
    history("Store only DDL that modifies tables that are captured based on include/exclude lists"),
  ),
  "schema.history.internal.store.only.captured.databases.ddl": pluginSetting(
    bool(false, low),
    "The same for databases.",
    history("Store only DDL that modifies tables of databases that are captured"),
  ),
});

export const mysqlSettings = definePluginSettings({ ...commonSettings, ...signalChannelSettings, ...ownSettings });
/** As in MariaDB's drivers, TLS is off by default. */
export const mariadbSettings = definePluginSettings({
  ...mysqlSettings,
  ...otherMysqlOptions("disable"),
  "database.ssl.mode": tlsModeSetting("disable"),
});
export type MysqlSettings = SettingsOf<typeof mysqlSettings>;

export function settingProblems(values: MysqlSettings, config: Config): ConfigProblem[] {
  const problems = commonProblems(config, "database", ["source", "kafka", "file"]);
  const add = (name: string, message: string): void => void problems.push({ name, message: `${name} ${message}` });
  for (const name of ["database.hostname", "database.user"] as const)
    if ((values.get(name) ?? "") === "") add(name, "is not set; write the server's host and the user of the connector");
  const historyPrefix = "schema.history.internal";
  if (!values.get(historyPrefix).endsWith("KafkaSchemaHistory"))
    add(historyPrefix, "is not supported; remove it, so that the history is kept in Kafka");
  for (const name of [`${historyPrefix}.kafka.topic`, `${historyPrefix}.kafka.bootstrap.servers`] as const)
    if ((values.get(name) ?? "") === "") add(name, "is not set; the connector keeps the definitions of tables there");
  if (problems.length === 0)
    for (const kind of ["consumer", "producer"] as const)
      try {
        historyClientSettings(config, kind);
      } catch (error) {
        add(`${historyPrefix}.${kind}`, `has a setting that cannot be used: ${(error as Error).message}`);
      }
  if ((config["gtid.source.includes"] ?? "").trim() !== "" && (config["gtid.source.excludes"] ?? "").trim() !== "")
    add("gtid.source.excludes", "cannot be set together with gtid.source.includes; keep one of them");
  for (const name of ["gtid.source.includes", "gtid.source.excludes", `${historyPrefix}.ddl.filter`])
    try {
      NamePatterns.of(config[name]);
    } catch (error) {
      add(name, (error as Error).message);
    }
  if (/\b(kafka|file)\b/.test(config["signal.enabled.channels"] ?? "") && values.get("signal.data.collection") === null)
    add(
      "signal.data.collection",
      "is not set; signals from a topic or a file need it too, because snapshots write their marks into this table",
    );
  return problems;
}
