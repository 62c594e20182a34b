// The options of Debezium's connectors for MySQL and MariaDB that are not settings here. older-options.ts has those that
// were renamed in Debezium 2.0.
import { type HarmlessValue, otherOptions } from "@blumfeld/core/settings";
import { reasonsOf, type UnusedSettings } from "../../cdc/index.ts";

const ofHistory =
  "the history is read to its end, with the timeouts of schema.history.internal.consumer.* and producer.*";
const noDriver = "it is for the JDBC driver; the connector has its own client, and sets up its sessions itself";

/** Options that have no effect here, which the worker's log names if they are set (see `unusedSettings`). */
export const unusedMysqlSettings: UnusedSettings = {
  "database.server.id.offset": ["10000", "one connection reads the binlog, with the number database.server.id"],
  "connection.validation.timeout.ms": ["60000", "see connect.keep.alive.interval.ms"],
  "connect.keep.alive": ["true", "the connector always notices a silent server; see connect.keep.alive.interval.ms"],
  "use.nongraceful.disconnect": ["false", "connections are closed at once"],
  "binlog.net.write.timeout": ["0", "the server waits for the connector for a day"],
  "binlog.net.read.timeout": ["0", "the server waits for the connector for a day"],
  "min.row.count.to.stream.results": ["1000", "tables of any size are read row by row"],
  "enable.time.adjuster": ["false", "years have the number that the database has, also below 100"],
  "incremental.snapshot.allow.schema.changes": ["false", "tables may always be altered during an incremental snapshot"],
  "database.connectionTimeZone": ["", "timestamps are read in UTC, whatever the server's time zone is"],
  "database.serverTimezone": ["", "timestamps are read in UTC, whatever the server's time zone is"],
  "ddl.parser.mode": ["antlr", "the connector has one parser"],
  "schema.history.internal.prefer.ddl": ["false", "the definitions that the history stores always count"],
  "schema.history.internal.kafka.create.timeout.ms": ["30000", ofHistory],
  "schema.history.internal.kafka.query.timeout.ms": ["3000", ofHistory],
  "schema.history.internal.kafka.recovery.attempts": ["100", ofHistory],
  "schema.history.internal.kafka.recovery.poll.interval.ms": ["100", ofHistory],
};

/** Debezium passes options that begin with `driver.` or `database.` to the JDBC driver. `tlsDefault`: of `database.ssl.mode`. */
function driverOptions(prefix: string, tlsDefault: string) {
  const modeIs =
    (pattern: RegExp): HarmlessValue =>
    (_, other) =>
      pattern.test(other("database.ssl.mode") || tlsDefault);
  const withoutTls = modeIs(/^disabled?$/i);
  const mode = "write database.ssl.mode=required, verify_ca or verify_identity";
  const stores = "use database.ssl.mode, database.ssl.truststore and database.ssl.keystore";
  const words = ["SSL", "Ssl", "ssl", "TLS", "Tls", "tls", "Certificate", "Store", "store", "PublicKeyFile"];
  const instead = (text: string, ...harmless: HarmlessValue[]) => [text, ...harmless] as const;
  return {
    ...Object.fromEntries(words.map((word) => [`${prefix}.*${word}*`, instead(stores, "false")])),
    [`${prefix}.useSSL`]: instead(mode, "false", modeIs(/^(?!disable)/i)),
    [`${prefix}.useSsl`]: instead(mode, "false", modeIs(/^(?!disable)/i)),
    [`${prefix}.requireSSL`]: instead(mode, "false", modeIs(/^(required|trust|verify)/i)),
    [`${prefix}.verifyServerCertificate`]: instead("write database.ssl.mode=verify_ca", "false", modeIs(/^verify/i)),
    [`${prefix}.trustServerCertificate`]: instead("write database.ssl.mode=required", "false", modeIs(/^(?!verify)/i)),
    ...Object.fromEntries(
      ["enabledTLSProtocols", "tlsVersions", "enabledSslProtocolSuites"].map((name) => [
        `${prefix}.${name}`,
        instead(
          "remove it; the connector uses TLS 1.2 or 1.3, and the server's tls_version can narrow that",
          withoutTls,
          (value) => value.includes("1.2"),
        ),
      ]),
    ),
  };
}

export function otherMysqlOptions(tlsDefault: string): Record<never, never> {
  const both = (name: string, value: string) => ({ [`driver.${name}`]: value, [`database.${name}`]: value });
  return otherOptions({
    renamed: {
      ...both("sslMode", "database.ssl.mode"),
      "database.history.ddl.filter": "schema.history.internal.ddl.filter",
    },
    refused: {
      ...driverOptions("driver", tlsDefault),
      ...driverOptions("database", tlsDefault),
      "read.only": [
        "remove it, and let the connector's user insert into signal.data.collection, where incremental snapshots write their marks",
        "false",
        (_, other) => other("signal.data.collection") === "",
      ],
      "gtid.new.channel.position": ["remove it, or exclude the server with gtid.source.excludes", "earliest"],
      "snapshot.minimal.locks": ["write snapshot.locking.mode=extended", "true"],
      "snapshot.new.tables": ["remove it, and read new tables with an incremental snapshot", "off"],
    },
    withoutEffect: {
      ...reasonsOf(unusedMysqlSettings),
      "driver.*": noDriver,
      "database.*": noDriver,
      "database.history.*": ofHistory,
      "schema.history.internal.*": "it is for Debezium's own code, or for a history outside Kafka, which is refused",
    },
    readElsewhere: {
      ...both("allowPublicKeyRetrieval", "reader/login-settings.ts"),
      "database.zeroDateTimeBehavior": "reader/run-parts.ts",
      "schema.history.internal.consumer.*": "history/history-topic.ts",
      "schema.history.internal.producer.*": "history/history-topic.ts",
    },
  });
}
