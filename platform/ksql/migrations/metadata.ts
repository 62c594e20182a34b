// The stream and the table in which a server remembers the migrations, with the columns and values of ksql-migrations.
import { backoffMs } from "@blumfeld/core/base";
import { type KsqlClient, KsqlFailure } from "../client/index.ts";
import { MigrationFailure } from "./files.ts";

export interface MetadataOptions {
  readonly stream: string;
  readonly table: string;
  /** Null: the service id, `ksql_` and the name. */
  readonly streamTopic: string | null;
  readonly tableTopic: string | null;
  readonly replicas: number;
  sleep(ms: number): Promise<void>;
}

const columns = [
  "version",
  "name",
  "state",
  "checksum",
  "started_on",
  "completed_on",
  "previous",
  "error_reason",
] as const;

/** The times are milliseconds since 1970, or empty. `previous` is a version or `noVersion`. */
export type MigrationEvent = Readonly<Record<(typeof columns)[number], string>>;

export const noVersion = "<none>";
export const noError = "N/A";
/** The key under which the latest event of all versions is written too. */
export const currentKey = "CURRENT";

/** Together, about a minute. */
const attemptsMax = 65;
const waitMsMin = 20;
const waitMsMax = 1_000;

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;

export class MigrationMetadata {
  readonly #client: KsqlClient;
  readonly #options: MetadataOptions;

  constructor(client: KsqlClient, options: MetadataOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Creates what is missing of the stream and the table. Returns the names of what it has created. */
  async initialize(): Promise<string[]> {
    const { replicas, stream, streamTopic, table, tableTopic } = this.#options;
    const { ksqlServiceId } = await this.#client.info();
    const topic = (own: string | null, name: string) => `KAFKA_TOPIC=${literal(own ?? `${ksqlServiceId}ksql_${name}`)}`;
    const existing = await this.#existing();
    const statements = new Map([
      [
        stream,
        `CREATE STREAM ${stream} (version_key STRING KEY, ${columns.map((name) => `${name} STRING`).join(", ")})
  WITH (${topic(streamTopic, stream)}, VALUE_FORMAT='JSON', PARTITIONS=1, REPLICAS=${replicas});`,
      ],
      [
        table,
        `SET 'auto.offset.reset'='earliest';
CREATE TABLE ${table} WITH (${topic(tableTopic, table)})
  AS SELECT version_key, ${columns.map((name) => `LATEST_BY_OFFSET(${name}) AS ${name}`).join(", ")}
  FROM ${stream} GROUP BY version_key;`,
      ],
    ]);
    for (const name of existing) statements.delete(name);
    for (const statement of statements.values()) await this.#client.execute(statement);
    return [...statements.keys()];
  }

  /** Drops the table and the stream with their topics. Returns the names of what it has dropped. */
  async destroy(): Promise<string[]> {
    const names = (await this.#existing()).toReversed();
    for (const name of names)
      await this.#client.execute(`DROP ${name === this.#options.table ? "TABLE" : "STREAM"} ${name} DELETE TOPIC;`);
    return names;
  }

  async checkInitialized(): Promise<void> {
    const { stream, table } = this.#options;
    const existing = await this.#existing();
    const missing = [stream, table].find((name) => !existing.includes(name));
    if (missing !== undefined)
      throw new MigrationFailure(`${this.#client.url} has no ${missing}`, "run the command initialize-metadata first");
  }

  /** The latest event of a version, or of `currentKey`. */
  read(key: string): Promise<MigrationEvent | null> {
    return this.#readUntil(key, () => true);
  }

  /**
   * Records a migration's state, under its version and under `currentKey`, which always has the latest event. Unless
   * the state is RUNNING, it waits until the table shows the event, so that the next run cannot miss it.
   */
  async write(event: MigrationEvent): Promise<void> {
    const insert = (key: string) =>
      `INSERT INTO ${this.#options.stream} (version_key, ${columns.join(", ")}) VALUES (${[key, ...columns.map((name) => event[name])].map(literal).join(", ")});`;
    await this.#client.execute(`${insert(event.version)}\n${insert(currentKey)}`);
    if (event.state === "RUNNING") return;
    const isWritten = (found: MigrationEvent | null) =>
      (["version", "state", "started_on"] as const).every((name) => found?.[name] === event[name]);
    await this.#readUntil(currentKey, isWritten);
  }

  /** Returns the configured names of the stream and the table, in this order, leaving out one that does not exist. */
  async #existing(): Promise<string[]> {
    const { streams } = await this.#client.entity("streams", "SHOW STREAMS;");
    const { tables } = await this.#client.entity("tables", "SHOW TABLES;");
    const ifListed = (listed: typeof streams, configured: string) => {
      const name = /^[`"]/.test(configured) ? configured.slice(1, -1) : configured.toUpperCase();
      return listed.some((each) => each.name === name) ? [configured] : [];
    };
    return [...ifListed(streams, this.#options.stream), ...ifListed(tables, this.#options.table)];
  }

  /**
   * Looks a key up, with exponential backoff, until `isWanted` accepts its event. A pull query fails while the table's
   * query is starting or rebalancing, so failures are retried too.
   */
  async #readUntil(key: string, isWanted: (event: MigrationEvent | null) => boolean): Promise<MigrationEvent | null> {
    const { sleep, table } = this.#options;
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      try {
        const event = await this.#lookUp(key);
        if (isWanted(event)) return event;
      } catch (error) {
        const isFinal = !(error instanceof KsqlFailure) || error.status === 401 || error.status === 403;
        if (isFinal || attempt === attemptsMax) throw error;
      }
      await sleep(backoffMs(waitMsMin, waitMsMax, attempt));
    }
    throw new MigrationFailure(
      `${table} does not show what was written to its stream`,
      "check its query with SHOW QUERIES",
    );
  }

  async #lookUp(key: string): Promise<MigrationEvent | null> {
    const select = `SELECT ${columns.join(", ")} FROM ${this.#options.table} WHERE version_key = ${literal(key)};`;
    let event: MigrationEvent | null = null;
    for await (const [row] of (await this.#client.query(select)).rows)
      event = Object.fromEntries(columns.map((name, at) => [name, row!.values[at] ?? ""])) as MigrationEvent;
    return event;
  }
}
