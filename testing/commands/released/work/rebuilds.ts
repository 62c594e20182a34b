// Queries and jobs that `blum ksql apply` and `blum sql apply` have rebuilt. The current build must find nothing to
// change in the same file, continue from the rebuilt state, and be able to rebuild once more.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { differencesOf } from "../differences.ts";
import { jobsOf } from "../platform/gateway.ts";
import type { Site, Stored } from "../platform/site.ts";
import { runKsql } from "../services/ksql.ts";

interface Engine {
  readonly name: "ksql" | "sql";
  readonly addressFlag: string;
  /** Sums the amounts of the topic NAME-sales, times `factor`, into the topic `output`. */
  script(site: Site, factor: number): string;
  output(factor: number): string;
  /** Describes the work that runs. */
  read(site: Site): Promise<string[]>;
  readonly damage: Stored["damage"];
}

function rebuilt({ addressFlag, damage, name, output, read, script }: Engine): Stored {
  async function apply(site: Site, factor: number): Promise<void> {
    const file = join(site.root, `rebuilt.${name}`);
    writeFileSync(file, script(site, factor));
    await site.blum(name, "apply", file, "--yes", addressFlag, site.urlOf(name));
  }
  const sell = (site: Site, amount: number) =>
    site.producer.send({ topic: `${name}-sales`, key: "pear", value: JSON.stringify({ item: "pear", amount }) });
  const untilTotal = (site: Site, sum: number, factor: number) =>
    site.until(`the last record of ${output(factor)} has the total ${sum * factor}`, async () => {
      const last = (await site.recordsOf(output(factor))).at(-1);
      return JSON.parse(last?.value ?? "{}").TOTAL === sum * factor;
    });
  return {
    name: `rebuilds of ${name}`,
    async fill(site) {
      await Promise.all([
        site.startService(name),
        site.createTopics([`${name}-sales`, ...new Set([1, 10, 100].map(output))]),
      ]);
      await sell(site, 3);
      await apply(site, 1);
      await untilTotal(site, 3, 1);
      await apply(site, 10);
      await untilTotal(site, 3, 10);
      return read(site);
    },
    async resume(site, before) {
      await site.startService(name);
      const lost = differencesOf(before, await read(site));
      if (lost.length > 0) return lost;
      await sell(site, 4);
      await untilTotal(site, 7, 10);
      await apply(site, 10);
      const changed = differencesOf(before, await read(site));
      await apply(site, 100);
      await untilTotal(site, 7, 100);
      return changed;
    },
    damage,
  };
}

interface Query {
  readonly id: string;
  readonly queryString: string;
  readonly sinkKafkaTopics: readonly string[];
}

export const rebuiltQueries = rebuilt({
  name: "ksql",
  addressFlag: "--server",
  output: () => "ksql-totals",
  // The table keeps its topic. The stream's column changes its name, so the stream moves to a new topic.
  script: (_, factor) => `
    CREATE STREAM sales (item STRING KEY, amount INT) WITH (KAFKA_TOPIC='ksql-sales', VALUE_FORMAT='JSON');
    CREATE TABLE totals WITH (KAFKA_TOPIC='ksql-totals') AS
      SELECT item, SUM(amount * ${factor}) AS total FROM sales GROUP BY item;
    CREATE STREAM moved AS SELECT item, amount * ${factor} AS times_${factor} FROM sales;`,
  async read(site) {
    const { queries } = await runKsql<{ queries: Query[] }>(site, "SHOW QUERIES");
    return queries.map(({ id, queryString, sinkKafkaTopics }) => `query ${id} to ${sinkKafkaTopics}: ${queryString}`);
  },
  async damage(site) {
    await site.admin.deleteTopic("_confluent-ksql-default__blumfeld_commands");
    return [/before: query \S+ to ksql-totals/, /before: query \S+ to MOVED_V2/];
  },
});

export const rebuiltJobs = rebuilt({
  name: "sql",
  addressFlag: "--gateway",
  // A job can be rebuilt only into a new table.
  output: (factor) => `sql-totals-${factor}`,
  script: ({ nodes }, factor) => `
    SET 'execution.checkpointing.interval' = '200 ms';
    SET 'pipeline.name' = 'totals';
    CREATE TABLE sales (item STRING, amount INT) WITH ('connector' = 'kafka', 'topic' = 'sql-sales', 'format' = 'json',
      'properties.bootstrap.servers' = '${nodes.bootstrapServers}', 'scan.startup.mode' = 'earliest-offset');
    CREATE TABLE totals_${factor} (item STRING, TOTAL INT, PRIMARY KEY (item) NOT ENFORCED) WITH (
      'connector' = 'upsert-kafka', 'topic' = 'sql-totals-${factor}', 'key.format' = 'json', 'value.format' = 'json',
      'properties.bootstrap.servers' = '${nodes.bootstrapServers}');
    INSERT INTO totals_${factor} SELECT item, SUM(amount * ${factor}) FROM sales GROUP BY item;`,
  async read(site) {
    const jobs = await jobsOf(site);
    return jobs.filter(({ state }) => !/^(CANCEL|FINISHED)/.test(state)).map(({ jid, name }) => `job ${name} ${jid}`);
  },
  async damage(site) {
    rmSync(join(site.root, "jobs"), { recursive: true });
    return [/before: job totals /];
  },
});
