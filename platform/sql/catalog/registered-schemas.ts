// Finds the columns of topics whose records have their schema in a Schema Registry.

import { DataError, type Schema } from "@blumfeld/connect";
import { registeredData } from "@blumfeld/connect/registered-data";
import { type AssumedSchema, withAssumedSchemas } from "@blumfeld/registry/assumed";
import { RegistryCallError, RegistryClient, type RegistryConnection } from "@blumfeld/registry/client";
import { isForPlainJson, readIndexes } from "@blumfeld/registry/framing";
import { HeaderIds, schemaHeader } from "@blumfeld/registry/header-ids";
import { type AvroSchema, avroFormat, type ProtobufSchema, protobufFormat, SchemaError } from "@blumfeld/schemas";
import { SqlError } from "../errors.ts";
import { columnsOfAvro } from "../formats/avro/columns-of.ts";
import { rowSchemaOf } from "../formats/debezium/debezium-confluent.ts";
import { columnsOfJsonSchema } from "../formats/json/columns-of.ts";
import { columnsOfMessage } from "../formats/protobuf/columns-of.ts";
import { schemaIdOf } from "../formats/registry/registry-options.ts";
import { jsonKeyNames, keyedColumns } from "./connect-rows.ts";
import type { RowsFormat, TopicFormat } from "./topic-tables.ts";

/** The address of the registry if the user has named none: that of `blum start --with registry`. */
export const defaultRegistryUrl = "http://127.0.0.1:8081";
/** The length of what stands before a payload: a zero byte, and the schema's id. */
const prefixBytes = 5;

interface FoundSchema {
  readonly id: number;
  readonly type: "AVRO" | "JSON" | "PROTOBUF";
  readonly text: string;
  readonly references: Parameters<RegistryClient["resolve"]>[0];
}

export class RegisteredSchemas {
  readonly #isNamed: boolean;
  readonly #url: string;
  readonly #client: RegistryClient;
  /** Does not wait for a registry that is down. Null if the user has named none. */
  readonly #impatient: RegistryClient | null;
  readonly #headerIds: HeaderIds;

  constructor(connection: RegistryConnection | null, assumed: readonly AssumedSchema[] = []) {
    this.#isNamed = connection !== null;
    this.#url = String(connection?.url ?? defaultRegistryUrl);
    const client = new RegistryClient(connection ?? { url: defaultRegistryUrl, retryCount: 0 });
    this.#client = withAssumedSchemas(client, assumed);
    this.#impatient = connection && withAssumedSchemas(new RegistryClient({ ...connection, retryCount: 0 }), assumed);
    this.#headerIds = new HeaderIds(client);
  }

  /** If a header names the schema of a key or value, returns the bytes with its id in front. Else as they are. */
  async framed(bytes: Buffer, headers: Parameters<typeof schemaHeader>[0], topic: string, part: "key" | "value") {
    const header = schemaHeader(headers, part);
    if (header === null) return bytes;
    return (await this.#found(async () => this.#headerIds.framed(header, bytes, `${topic}-${part}`))) ?? bytes;
  }

  /** `values`: the newest records' values, in which the schema's id is looked for. Null: the records have no registered schema. */
  async formatOf(topic: string, values: readonly Buffer[], keys: readonly Buffer[] = []): Promise<TopicFormat | null> {
    const framed = values.filter((value) => value.length >= prefixBytes && value[0] === 0);
    if (framed.length < values.length || (values.length === 0 && !this.#isNamed)) return null;
    const schema = await this.#found(() => this.#newest(`${topic}-value`, framed));
    if (schema === null || (framed.length === 0 && isForPlainJson(schema))) return null;
    const sample = framed.find((value) => value.readInt32BE(1) === schema.id) ?? null;
    const format = await this.#tableFormat(schema, sample).catch((error: unknown) => {
      if (!(error instanceof SchemaError)) throw error;
      throw new SqlError("run", `the schema ${schema.id} of the topic ${topic} cannot be read: ${error.message}`);
    });
    const rows = format && (await this.#rowsFormat(topic, schema, sample, values.length === 0 ? null : keys));
    return format && rows ? { ...format, rows } : format;
  }

  /** The JSON Schema that is registered for a topic whose records have no id. Such a topic can be read without the registry. */
  async plainSchemaOf(topic: string): Promise<string | null> {
    if (this.#impatient === null) return null;
    try {
      const { text, type } = await this.#impatient.version(`${topic}-value`, "latest");
      return type === "JSON" ? text : null;
    } catch (error) {
      if (error instanceof RegistryCallError) return null;
      throw error;
    }
  }

  /** The address that a table has to name. Null: it uses the session's registry. */
  get tableUrl(): string | null {
    return this.#isNamed ? null : this.#url;
  }

  /** Like `formatOf`, for the keys. */
  async keyFormatOf(topic: string, keys: readonly Buffer[]): Promise<TopicFormat | null> {
    if (keys.length === 0 || keys.some((key) => schemaIdOf(key) === null)) return null;
    const schema = await this.#found(() => this.#newest(`${topic}-key`, keys));
    return schema && this.#tableFormat(schema, keys.find((key) => schemaIdOf(key) === schema.id)!);
  }

  /**
   * Describes the table whose changes a topic has. Null: its records are not Debezium's messages. `keys`: the newest
   * records' keys; null if the topic is empty.
   */
  async #rowsFormat(
    topic: string,
    schema: FoundSchema,
    sample: Buffer | null,
    keys: readonly Buffer[] | null,
  ): Promise<RowsFormat | null> {
    const message = await this.#connectSchema(schema, sample);
    const fields = message && rowSchemaOf(message)?.fields;
    if (!fields) return null;
    return {
      ...keyedColumns(fields, await this.#keyNames(topic, keys)),
      options: [
        ["format", "debezium-confluent"],
        ["debezium-confluent.schema-id", `${schema.id}`],
        // A stored job then finds the session's registry even if that has moved to another address.
        ...(this.#isNamed ? [] : [["debezium-confluent.url", this.#url] as const]),
      ],
    };
  }

  /** The names of the fields in a topic's keys, which have a registered schema or are JSON. */
  async #keyNames(topic: string, keys: readonly Buffer[] | null): Promise<readonly string[]> {
    const framed = keys?.filter((key) => schemaIdOf(key) !== null) ?? [];
    if (keys !== null && framed.length === 0) return keys.length === 0 ? [] : jsonKeyNames(keys.at(-1)!);
    const schema = await this.#found(() => this.#newest(`${topic}-key`, framed));
    const sample = framed.find((key) => schemaIdOf(key) === schema?.id) ?? null;
    return (schema && (await this.#connectSchema(schema, sample)))?.fields?.map(({ name }) => name) ?? [];
  }

  /** Null: the schema has a part that Connect has no type for, so no converter has written it. */
  async #connectSchema({ references, text, type }: FoundSchema, sample: Buffer | null): Promise<Schema | null> {
    const resolved = await this.#client.resolve(references);
    try {
      return registeredData(type, text, resolved).schemaOf(sample?.subarray(prefixBytes) ?? null);
    } catch (error) {
      if (error instanceof DataError) return null;
      throw error;
    }
  }

  /** Finds the newest schema in a topic's records, which is the one with the highest id. If the topic is empty, finds the newest schema of its subject. */
  async #newest(subject: string, framed: readonly Buffer[]): Promise<FoundSchema> {
    if (framed.length === 0) return await this.#client.version(subject, "latest");
    const id = framed.reduce((highest, value) => Math.max(highest, value.readInt32BE(1)), 0);
    return { ...(await this.#client.schema(id, subject)), id };
  }

  /**
   * Asks the registry for a schema. Returns null if there is none. If the user has named no registry, also returns null if the call to the default registry
   * fails, because the topic may not use a registry at all.
   */
  async #found<Found>(ask: () => Promise<Found>): Promise<Found | null> {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof RegistryCallError)) throw error;
      if (!this.#isNamed || error.status === 404) return null;
      throw new SqlError(
        "run",
        `the Schema Registry at ${this.#url} does not give the records' schema: ${error.message}`,
      );
    }
  }

  async #tableFormat(schema: FoundSchema, sample: Buffer | null): Promise<TopicFormat | null> {
    const { id, references, text, type } = schema;
    const options = (format: string, more: readonly (readonly [string, string])[]): TopicFormat["options"] => [
      ["format", format],
      // An address that contains a login is left out, so that SHOW CREATE TABLE does not show it. The table then uses the registry of the session.
      ...(this.#url.includes("@") ? [] : [[`${format}.url`, this.#url] as const]),
      ...more.map(([name, value]) => [`${format}.${name}`, value] as const),
    ];
    if (type === "JSON") {
      const columns = columnsOfJsonSchema(text);
      return columns && { columns, options: options("json-confluent", [["schema-id", `${id}`]]) };
    }
    const resolved = await this.#client.resolve(references);
    if (type === "AVRO") {
      const parsed = avroFormat.parse(text, resolved, { isNew: false }) as AvroSchema;
      const columns = columnsOfAvro(parsed);
      return columns && { columns, options: options("avro-confluent", [["schema", parsed.textAs("resolved")]]) };
    }
    const { file } = protobufFormat.parse(text, resolved, { isNew: false }) as ProtobufSchema;
    const indexes = sample === null ? [0] : readIndexes(sample.subarray(prefixBytes)).indexes;
    const [first, ...inner] = indexes;
    const message = inner.reduce((outer, index) => outer?.nestedMessages[index], file.messages[first!]);
    const columns = message === undefined ? null : columnsOfMessage(message);
    const named = [
      ["schema-id", `${id}`],
      ["message-name", message?.typeName ?? ""],
    ] as const;
    return columns && { columns, options: options("protobuf-confluent", named) };
  }
}
