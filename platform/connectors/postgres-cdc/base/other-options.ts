// The options that Debezium's PostgreSQL connector has or had, and that are not settings here.
import { type HarmlessValue, otherOptions, type RefusedOptions } from "@blumfeld/core/settings";
import { reasonsOf, type UnusedSettings } from "../../cdc/index.ts";

/** Settings of Debezium's connector that have no effect here (see `unusedSettings`). */
export const unusedPostgresSettings: UnusedSettings = {
  "xmin.fetch.interval.ms": ["0", "the field source.xmin is always null"],
  "lsn.flush.timeout.ms": ["30000", "the connector does not wait while it confirms its position"],
  "lsn.flush.timeout.action": ["fail", "the connector does not wait while it confirms its position"],
  "snapshot.isolation.mode": ["serializable", "snapshots are read in one transaction with REPEATABLE READ"],
  "schema.refresh.mode": ["columns_diff", "columns are read again after each change of a table"],
  "database.tcpKeepAlive": ["true", "connections are always kept alive"],
};

const withMode =
  (modes: RegExp): HarmlessValue =>
  (_, other) =>
    modes.test(other("database.sslmode"));

/** Debezium passes options with this prefix on to the JDBC driver. These are the ones that bear on TLS or on values. */
const driverOptions = (prefix: string): RefusedOptions => ({
  [`${prefix}.ssl`]: ["set database.sslmode=verify-full", "false", withMode(/^(require|verify)/i)],
  [`${prefix}.ssl*`]: ["use database.sslmode, database.sslrootcert, database.sslcert and database.sslkey"],
  [`${prefix}.sslfactory`]: [
    "set database.sslmode=verify-full, and name certificates in database.sslrootcert and database.sslcert",
    "LibPQFactory",
    "NonValidatingFactory",
    (value, other) => value.endsWith(".DefaultJavaSSLFactory") && /^verify/i.test(other("database.sslmode")),
  ],
  [`${prefix}.gssEncMode`]: ["encrypt with database.sslmode=verify-full", "disable", "allow", "prefer"],
  [`${prefix}.channelBinding`]: ["check the server with database.sslmode=verify-full", "disable", "prefer"],
  [`${prefix}.options`]: [
    "write SET statements in database.initial.statements",
    (value) => /^(\s*-c\s*(\w+_timeout|time_?zone|search_path)=\S+)+$/i.test(value),
  ],
});

const noDriver = "there is no JDBC driver";

export const otherPostgresOptions = otherOptions({
  renamed: {
    "schema.whitelist": "schema.include.list",
    "schema.blacklist": "schema.exclude.list",
    "slot.drop_on_stop": "slot.drop.on.stop",
    ...Object.fromEntries(
      ["mode", "rootcert", "cert", "key", "password"].map((end) => [`driver.ssl${end}`, `database.ssl${end}`]),
    ),
  },
  refused: { ...driverOptions("driver"), ...driverOptions("database") },
  withoutEffect: { ...reasonsOf(unusedPostgresSettings), "driver.*": noDriver, "database.*": noDriver },
});
