// Compares the connectors' settings with the options in the public references of the Java connectors that they replace. Each option has to be a setting here,
// or be refused with a text that says what to do instead. Otherwise a configuration would start and silently do something else.
import type { Config, SinkConnector, SourceConnector } from "@blumfeld/connect";
import { parseSettings } from "@blumfeld/core/settings";
import { expect, test } from "vitest";
import { jdbcSink, jdbcSource } from "./index.ts";

interface Original {
  readonly connector: SinkConnector | SourceConnector;
  /** The settings without which the connector does not start. */
  readonly config: Config;
  readonly options: string;
}

const jdbcOptions = `
  connection.url connection.user connection.password connection.attempts connection.backoff.ms jdbc.credentials.provider.class
  dialect.name db.timezone quote.sql.identifiers table.types date.calendar.system csfle.enabled`;

const originals: Readonly<Record<string, Original>> = {
  "JDBC source": {
    connector: jdbcSource,
    config: { "connection.url": "jdbc:sqlite:x.db", mode: "bulk", "topic.prefix": "db-" },
    options: `${jdbcOptions}
      mode incrementing.column.name timestamp.column.name timestamp.initial validate.non.null query query.masked query.suffix
      query.retry.attempts table.whitelist table.blacklist table.include.list table.exclude.list timestamp.columns.mapping
      incrementing.column.mapping catalog.pattern schema.pattern numeric.precision.mapping numeric.mapping timestamp.granularity
      poll.interval.ms poll.linger.ms batch.max.rows max.buffer.size table.poll.interval.ms table.monitoring.startup.polling.limit.ms
      topic.prefix timestamp.delay.interval.ms transaction.isolation.mode`,
  },
  "JDBC sink": {
    connector: jdbcSink,
    config: { "connection.url": "jdbc:sqlite:x.db" },
    options: `${jdbcOptions}
      insert.mode batch.size delete.enabled table.name.format pk.mode pk.fields fields.whitelist auto.create auto.evolve max.retries
      retry.backoff.ms date.timezone timestamp.precision.mode timestamp.fields.list replace.null.with.default trim.sensitive.log
      mssql.use.merge.holdlock string.output.value.column.name`,
  },
};

test.each(Object.entries(originals))(
  "each option of the %s is a setting, or is refused by name",
  async (_, original) => {
    const { connector, options } = original;
    const refusals = async (config: Config): Promise<string[]> => {
      const parsed = parseSettings(connector.settings, config);
      if (!parsed.ok) throw new Error(parsed.problems.map(({ message }) => message).join("\n"));
      const problems = (await connector.validate?.(parsed.settings, config)) ?? [];
      return problems.map(({ message, name }) => `${name}: ${message}`);
    };
    expect(await refusals(original.config)).toEqual([]);
    for (const name of options
      .trim()
      .split(/\s+/)
      .filter((each) => !Object.hasOwn(connector.settings, each)))
      expect(await refusals({ ...original.config, [name]: "secret-value" }), name).toEqual([
        expect.stringMatching(`^${name}: ${name} is not supported; (?!.*secret-value)`),
      ]);
  },
);

test.each<[string, Config]>([
  ["JDBC sink", { "insert.mode": "UPSERT", "pk.mode": "RECORD_KEY", "delete.enabled": "true" }],
])("the %s takes values as people write them for the original: %o", async (name, values) => {
  const { config: needed, connector } = originals[name]!;
  const config = { ...needed, ...values };
  const parsed = parseSettings(connector.settings, config);
  expect(parsed.ok ? await connector.validate!(parsed.settings, config) : parsed.problems).toEqual([]);
});
