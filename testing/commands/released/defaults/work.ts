// A source connector, a SQL job, a ksqlDB query and a Streams application, none of which names a guarantee.
import { appendFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runSql, topicTable } from "../platform/gateway.ts";
import { deleteAllRecords, untilCommitted } from "../platform/offsets.ts";
import type { Site } from "../platform/site.ts";
import { startApplication } from "../platform/streams.ts";
import { runKsql } from "../services/ksql.ts";

export interface Work {
  readonly name: string;
  /** A topic with one partition, which the work writes in each round. */
  readonly output: string;
  /** The right results after each of the two rounds. */
  readonly results: readonly [readonly string[], readonly string[]];
  /** Starts the work for the first time. */
  create(site: Site): Promise<void>;
  start(site: Site): Promise<void>;
  /** Gives it a round's input, and waits for its commit, after which not even a kill may repeat a result. */
  feed(site: Site, round: number): Promise<void>;
  /** Reads the results. Default: the values in `output`. */
  read?(site: Site): Promise<string[]>;
}

/** Sells three pears in the first round, and four in the second. */
async function sell(site: Site, round: number, topic: string, groupId: string): Promise<void> {
  await site.producer.send({ topic, key: "pear", value: JSON.stringify({ item: "pear", amount: 3 + round }) });
  await untilCommitted(site, groupId, topic);
  await deleteAllRecords(site, [topic]);
}

const totals = [['{"TOTAL":3}'], ['{"TOTAL":3}', '{"TOTAL":7}']] as const;

const connector: Work = {
  name: "source connector",
  output: "lines",
  results: [["line 0"], ["line 0", "line 1"]],
  async create(site) {
    writeFileSync(join(site.root, "in.txt"), "");
    await Promise.all([this.start(site), site.createTopics([this.output])]);
    await site.call("connect", "PUT", "/connectors/source/config", {
      "connector.class": "FileStreamSource",
      "value.converter": "org.apache.kafka.connect.storage.StringConverter",
      file: "in.txt",
      topic: this.output,
    });
  },
  start: (site) => site.startService("connect"),
  async feed(site, round) {
    const file = join(site.root, "in.txt");
    appendFileSync(file, `line ${round}\n`);
    await site.until("the source has stored its offset", async () => {
      const { text } = await site.ask("connect", "GET", "/connectors/source/offsets");
      return text.includes(`"position":${statSync(file).size}}`);
    });
  },
};

/** There is a job for each Kafka sink, because a repeated row harms only the one that appends. */
function job(
  sink: "kafka" | "upsert-kafka",
  columns: string,
  options: string,
  query: string,
  results: Work["results"],
): Work {
  const input = `${sink}-sales`;
  return {
    name: `SQL job into ${sink}`,
    output: `${sink}-results`,
    results,
    async create(site) {
      await Promise.all([this.start(site), site.createTopics([input, this.output])]);
      const reading = `'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = '${input}'`;
      await runSql(site, { "execution.checkpointing.interval": "500 ms" }, [
        topicTable(site, "sales (item STRING, amount INT)", "kafka", input, reading),
        topicTable(site, `results (${columns})`, sink, this.output, options),
        `INSERT INTO results ${query}`,
      ]);
    },
    start: (site) => site.startService("sql"),
    feed: (site, round) => sell(site, round, input, input),
  };
}

const query: Work = {
  name: "ksqlDB query",
  output: "TOTALS",
  results: totals,
  async create(site) {
    await Promise.all([this.start(site), site.createTopics(["orders"])]);
    await runKsql(
      site,
      "CREATE STREAM orders (item STRING KEY, amount INT) WITH (KAFKA_TOPIC='orders', VALUE_FORMAT='JSON')",
    );
    await runKsql(site, "CREATE TABLE totals AS SELECT item, SUM(amount) AS total FROM orders GROUP BY item");
  },
  start: (site) => site.startService("ksql"),
  async feed(site, round) {
    const { queries } = await runKsql<{ queries: { id: string }[] }>(site, "SHOW QUERIES");
    await sell(site, round, "orders", `_confluent-ksql-default_query_${queries[0]!.id}`);
  },
};

const application: Work = {
  name: "Streams application",
  output: "released-counts-changelog",
  results: [["counts: pear 1"], ["counts: pear 2"]],
  async create(site) {
    await site.createTopics(["clicks"]);
    await this.start(site);
  },
  start: (site) => startApplication(site, "default"),
  feed: (site, round) => sell(site, round, "clicks", "released"),
  read: async (site) =>
    (await site.call<string[]>("streams", "GET", "/stores")).filter((line) => line.startsWith("counts")),
};

export const defaultWork: readonly Work[] = [
  connector,
  job("kafka", "amount INT", "'format' = 'csv'", "SELECT amount FROM sales", [["3"], ["3", "4"]]),
  job(
    "upsert-kafka",
    "item STRING, TOTAL INT, PRIMARY KEY (item) NOT ENFORCED",
    "'key.format' = 'raw', 'value.format' = 'json', 'value.fields-include' = 'EXCEPT_KEY'",
    "SELECT item, SUM(amount) FROM sales GROUP BY item",
    totals,
  ),
  query,
  application,
];
