// For tests of change topics: a broker and a registry, and a writer of Debezium's messages through Connect's converters.
import { Admin, Producer } from "@blumfeld/client";
import { type Schema, schemaOf, struct } from "@blumfeld/connect";
import { converterNamed } from "@blumfeld/connect/test-support/running-converters.ts";
import { utc } from "@blumfeld/core/java";
import { RegistryFixture } from "@blumfeld/registry/test-support/registry-fixture.ts";
import { jsonSchemaFormat, protobufFormat } from "@blumfeld/schemas";
import { SqlEngine, type SqlEngineOptions } from "@blumfeld/sql/session/engine.ts";
import type { Execution } from "@blumfeld/sql/session/execution.ts";
import { printerOf } from "@blumfeld/sql/values/print.ts";
import { startSubject } from "../suites/client/subject.ts";
import { startJsonServer } from "./json-server.ts";

export type Fields = Readonly<Record<string, unknown>>;

/** `tombstone` is a record without a value for the key of `before`. */
export interface Change {
  readonly op: "r" | "c" | "u" | "d" | "t" | "tombstone";
  readonly before?: Fields;
  readonly after?: Fields;
  /** The position in PostgreSQL's log. Default: the message has none. */
  readonly lsn?: number;
  /** The id of the reading that the change belongs to. */
  readonly resync?: string;
  /** Default: the key's. */
  readonly partition?: number;
}

export interface CapturedTable {
  readonly topic: string;
  readonly columns: Readonly<Record<string, Schema>>;
  readonly key: readonly string[];
  /** Default: AvroConverter. */
  readonly converter?: string;
  readonly keyConverter?: string;
  readonly partitionCount?: number;
}

const placeFields = { connector: schemaOf("string"), lsn: schemaOf("int64") };

export type ChangeTopics = Awaited<ReturnType<typeof startChangeTopics>>;

export async function startChangeTopics() {
  const broker = await startSubject({});
  const fixture = new RegistryFixture({}, { JSON: jsonSchemaFormat, PROTOBUF: protobufFormat });
  fixture.ask("PUT", "/config", { compatibility: "NONE" });
  const registry = await startJsonServer((method, target, body) => fixture.ask(method, target, body));
  const admin = new Admin({ bootstrapServers: broker.bootstrap });
  const producer = new Producer({ bootstrapServers: broker.bootstrap });
  const topics = new Set<string>();
  const encoder = (name: string, topic: string, schema: Schema) => {
    const converter = converterNamed(name, registry.url, { "optional.for.nullables": "true" });
    return async (value: unknown): Promise<Buffer> => {
      await converter.prepareWrite?.({ schema, value }, { topic });
      return Buffer.from(converter.fromData({ schema, value }, { topic }) as Uint8Array);
    };
  };
  return {
    bootstrap: broker.bootstrap,
    /** The options of a declared table that reads this topic from its beginning. */
    optionsFor: (topic: string, format = "debezium-avro-confluent", startup = "earliest-offset"): string =>
      `'connector' = 'kafka', 'topic' = '${topic}', 'properties.bootstrap.servers' = '${broker.bootstrap}',
       'scan.startup.mode' = '${startup}', 'format' = '${format}'`,
    engine: (options: SqlEngineOptions = {}) =>
      new SqlEngine({
        cluster: { "bootstrap.servers": broker.bootstrap },
        registry: { url: registry.url },
        ...options,
      }),
    async write(table: CapturedTable, changes: readonly Change[]): Promise<void> {
      const { columns, converter = "AvroConverter", key, keyConverter = converter, partitionCount = 1, topic } = table;
      if (!topics.has(topic)) await admin.createTopics([{ name: topic, partitions: partitionCount }]);
      topics.add(topic);
      const ofKey = <Part>(parts: Readonly<Record<string, Part>>) =>
        Object.fromEntries(key.map((name) => [name, parts[name]!]));
      const row = struct(columns, { name: `${topic}.Value`, isOptional: true });
      const isPlaced = changes.some(({ lsn }) => lsn !== undefined);
      const source = struct(
        { table: schemaOf("string"), ...(isPlaced && placeFields) },
        { name: "io.debezium.connector.postgresql.Source" },
      );
      const envelope = struct(
        { before: row, after: row, source, op: schemaOf("string") },
        { name: `${topic}.Envelope` },
      );
      const encodeKey = encoder(keyConverter, `${topic}.key`, struct(ofKey(columns), { name: `${topic}.Key` }));
      const encodeValue = encoder(converter, topic, envelope);
      const sent: Promise<unknown>[] = [];
      for (const { after = null, before = null, lsn = 0, op, partition, resync } of changes) {
        const place = isPlaced && { connector: "postgresql", lsn: BigInt(lsn) };
        const changed = after ?? before;
        sent.push(
          producer.send({
            topic,
            ...(partition !== undefined && { partition }),
            ...(resync !== undefined && { headers: { "__blumfeld.resync": resync } }),
            key: key.length === 0 || changed === null ? null : await encodeKey(ofKey(changed)),
            value:
              op === "tombstone" ? null : await encodeValue({ before, after, source: { table: topic, ...place }, op }),
          }),
        );
      }
      await Promise.all(sent);
    },
    async stop(): Promise<void> {
      await Promise.all([producer.close(), admin.close()]);
      await Promise.all([registry[Symbol.asyncDispose](), broker.close()]);
    },
  };
}

/** Returns the function that reads on in a query's changes, and gives the rows that are left, as sorted lines. */
export function resultOf(execution: Execution): (waitMs?: number) => Promise<{ lines: string[]; hasEnded: boolean }> {
  const printers = execution.columns.map(({ type }) => printerOf(type, { zone: utc, isResult: true }));
  const lines: string[] = [];
  return async (waitMs = 20) => {
    const changes = await execution.take(10_000, waitMs);
    for (const { kind, row } of changes ?? []) {
      const line = row.map((value, at) => (value === null ? "NULL" : printers[at]!(value))).join(" | ");
      if (kind % 2 === 0) lines.push(line);
      else if (lines.includes(line)) lines.splice(lines.indexOf(line), 1);
      else throw new Error(`the query retracts a row that it has not sent: ${line}`);
    }
    return { lines: lines.toSorted(), hasEnded: changes === null };
  };
}

/** The rows of a query that ends. */
export async function finalRows(execution: Execution): Promise<string[]> {
  const read = resultOf(execution);
  for (;;) {
    const { hasEnded, lines } = await read(1000);
    if (hasEnded) return lines;
  }
}
