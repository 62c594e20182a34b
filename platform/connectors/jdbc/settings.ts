// The settings that the JDBC source and sink share. Names, types and defaults are those of Confluent's connector.

import {
  type ConfigProblem,
  type pluginSetting as declare,
  definePluginSettings,
  pluginSetting,
} from "@blumfeld/connect";
import {
  atLeast,
  high,
  int,
  long,
  low,
  medium,
  oneOfAnyCase,
  otherOptions,
  password,
  required,
  string,
} from "@blumfeld/core/settings";
import { confluentOptions, needlessSettings } from "../base/other-options.ts";
import { zoneOf } from "./base/instant.ts";
import type { QuoteNames } from "./base/table-name.ts";
import { dialectFor } from "./dialect/dialects.ts";

type Display = Parameters<typeof declare>[2];
export const display = (
  group: string,
  displayName: string,
  width: "SHORT" | "MEDIUM" | "LONG" = "MEDIUM",
): Display => ({ group, displayName, width });

export const connectionSettings = definePluginSettings({
  "connection.url": pluginSetting(
    string(required, high),
    "The database: jdbc:postgresql://HOST/DATABASE, jdbc:mysql://…, jdbc:mariadb://… or jdbc:sqlite:FILE, with the driver's parameters.",
    { ...display("Database", "JDBC URL", "LONG"), leadsTo: "address" },
  ),
  "connection.user": pluginSetting(string(null, high), "The user.", display("Database", "JDBC User")),
  "connection.password": pluginSetting(
    password(null, high),
    "The user's password.",
    display("Database", "JDBC Password"),
  ),
  "connection.attempts": pluginSetting(
    int(3, low, atLeast(1)),
    "How often the connector tries to connect when it starts.",
    display("Database", "JDBC connection attempts", "SHORT"),
  ),
  "connection.backoff.ms": pluginSetting(
    long(10_000, low, atLeast(0)),
    "The wait between these attempts.",
    display("Database", "JDBC connection backoff in milliseconds", "SHORT"),
  ),
  "dialect.name": pluginSetting(
    string("", low),
    "Accepted and ignored: the URL says which database it is.",
    display("Database", "Database Dialect"),
  ),
  "db.timezone": pluginSetting(
    string("UTC", medium),
    "The time zone of columns that hold a time without one, such as Europe/Berlin or +02:00.",
    display("Database", "DB Time Zone"),
  ),
  "quote.sql.identifiers": pluginSetting(
    string("always", medium, oneOfAnyCase("always", "never")),
    "Whether names of tables and columns are quoted. never: only those that are not plain words.",
    display("Database", "Quote Identifiers"),
  ),
  ...needlessSettings({
    "date.calendar.system": "days before 1582 are those of the Gregorian calendar, as in the databases",
  }),
  ...otherOptions({
    refused: {
      ...confluentOptions,
      "jdbc.credentials.provider.class": [
        "write connection.user and connection.password, with a config provider if they must not stand in the configuration",
        "DefaultJdbcCredentialsProvider",
      ],
    },
    withoutEffect: { "jdbc.credentials.provider.*": "the default provider of credentials has no options" },
    readElsewhere: { "connection.*": "parameters of the driver, in base/url-parameters.ts" },
  }),
});

export function quoteNamesOf(setting: string): QuoteNames {
  return setting.toLowerCase() === "never" ? "never" : "always";
}

/** Returns what is wrong with the URL and the time zone in the settings. Makes no connection. */
export function connectionProblems(
  config: Readonly<Record<string, string>>,
  zoneSetting = "db.timezone",
): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  let isSqlite = false;
  try {
    isSqlite = dialectFor(config).name === "SQLite";
  } catch (error) {
    problems.push({ name: "connection.url", message: (error as Error).message });
  }
  const name = config[zoneSetting] ?? "UTC";
  const zone = zoneOf(name);
  if (zone === null)
    problems.push({
      name: zoneSetting,
      message: `${zoneSetting}=${name} is not a valid time zone; write a name such as Europe/Berlin, or an offset such as +02:00`,
    });
  else if (isSqlite && zone.name !== "UTC")
    problems.push({
      name: zoneSetting,
      message: `${zoneSetting}=${name} does not work with SQLite, which calculates in UTC; remove the setting`,
    });
  return problems;
}
