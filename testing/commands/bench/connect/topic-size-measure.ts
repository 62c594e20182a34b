// Measures how much room the topics of `blum lake add --database` take, for the tables of a video rental shop with as
// many rows as the sample database pagila.
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { databasePassword, postgresqlProgram, startPostgresql } from "../../compat/connect/databases.ts";
import { startWorker, type WorkerKind } from "../../compat/connect/workers.ts";
import { projectDir } from "../../compat/runner/cache.ts";
import { mustRun } from "../../compat/runner/process.ts";
import type { Figure } from "../measure.ts";
import { recordRate } from "./changes-measure.ts";
import type { ConnectMeasure, ConnectMeasureOptions } from "./connect-measures.ts";

const upTo = (count: number): string => `ceil(random() * ${count})::int`;
const word = "left(md5(random()::text), 8)";
const time = "timestamptz '2022-01-01Z' + random() * interval '200 days'";
const price = `(${upTo(10)} - 0.01)::numeric(5, 2)`;

/** Each table also has an id and the time of its last update. */
const tables: readonly (readonly [name: string, rowCount: number, columns: string])[] = [
  ["category", 16, `${word} AS name`],
  ["actor", 200, `${word} first_name, ${word} last_name`],
  ["address", 600, `${word} || ' Street' street, ${word} city, ${upTo(1e9)}::text phone`],
  ["customer", 600, `${word} last_name, ${word} || '@example.org' email, ${upTo(600)} address_id, true active`],
  ["film", 1000, `${word} title, repeat(md5(random()::text), 3) description, ${price} rate, ${upTo(180)} length`],
  ["film_category", 1000, `${upTo(16)} category_id`],
  ["film_actor", 5500, `${upTo(200)} actor_id`],
  ["inventory", 4600, `${upTo(1000)} film_id, ${upTo(2)} store_id`],
  ["rental", 16_000, `${time} rented, ${time} returned, ${upTo(4600)} inventory_id, ${upTo(600)} customer_id`],
  ["payment", 16_000, `${time} paid, ${price} amount, ${upTo(16_000)} rental_id, ${upTo(600)} customer_id`],
];

export class TopicSizeMeasure implements ConnectMeasure {
  readonly title = "topics of a database in the lake";
  readonly isOurs = true;
  readonly figures: readonly Figure[] = [
    { name: "lake add --database: size of the topics, by the tables'", unit: "times", better: "lower", bound: 2 },
    { name: "lake add --database: size of the topics", unit: "MB", better: "lower" },
  ];
  readonly #options: ConnectMeasureOptions;
  #runCount = 0;

  constructor(options: ConnectMeasureOptions) {
    this.#options = options;
  }

  async run(kind: WorkerKind): Promise<number[]> {
    const { bootstrap, folder } = this.#options;
    const name = `rentals${this.#runCount++}`;
    await using database = await startPostgresql(["wal_level=logical", "fsync=off"]);
    const url = `postgresql://postgres:${encodeURIComponent(databasePassword)}@127.0.0.1:${database.port}/postgres`;
    const psql = (sql: string) => mustRun(postgresqlProgram("psql"), ["-XAt", "-c", sql, url]);
    for (const [table, rowCount, columns] of tables)
      await psql(`CREATE TABLE ${table} AS SELECT id, ${columns}, now() last_update
        FROM generate_series(1, ${rowCount}) id; ALTER TABLE ${table} ADD PRIMARY KEY (id)`);
    const sizes = await psql("SELECT sum(pg_relation_size(relid)) FROM pg_stat_user_tables");

    const add = ["lake", "add", "--database", url, "--name", name, "--bootstrap", bootstrap, "--dry-run"];
    const planned = await mustRun(join(projectDir, "bin", "blum"), add);
    const [source] = JSON.parse(planned) as [{ readonly config: Record<string, string> }];
    await using worker = await startWorker({ kind, folder, bootstrap, group: name, properties: {} });
    await worker.ask("PUT", `/connectors/${name}/config`, { ...source.config, "database.password": databasePassword });
    for (const [table, rowCount] of tables)
      await recordRate(worker, bootstrap, `${name}.public.${table}`, [0, rowCount]);

    await using admin = new Admin({ bootstrapServers: bootstrap });
    const topicBytes = (await admin.describeLogDirs())
      .flatMap(({ replicas }) => replicas)
      .filter(({ topic }) => topic.startsWith(`${name}.`))
      .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    return [topicBytes / Number(sizes), topicBytes / 1e6];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Each run ends its own database and worker.
  }
}
