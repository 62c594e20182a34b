// The format `debezium-confluent`: Debezium's messages as a converter of Kafka Connect writes them with a Schema
// Registry, in Avro, Protobuf or JSON Schema. Each record is read with its own schema.
import type { Schema } from "@blumfeld/connect";
import { type RegisteredData, registeredData } from "@blumfeld/connect/registered-data";
import { type RecordRules, RegistryClient, type RegistryConnection, rulesFor } from "@blumfeld/registry/client";
import { prefixBytes } from "@blumfeld/registry/framing";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import { type Field, typeText } from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import { changeCounter } from "../base/changed-values.ts";
import type { Format, FormatTable, RowReader, RowTaker } from "../format.ts";
import { registryOptions, type SessionRegistry, schemaIdOf } from "../registry/registry-options.ts";
import { keyReader, messageReader, type RowTarget, type StructReader, structReader } from "./message-rows.ts";
import { converterOf, missingAsNull, type OnMisfit } from "./values.ts";

const name = "debezium-confluent";

/** The schema of the rows in Debezium's messages. Null: this is not the schema of such messages. */
export function rowSchemaOf({ fields = [] }: Schema): Schema | null {
  const [before, after, source, op] = ["before", "after", "source", "op"].map(
    (wanted) => fields.find((field) => field.name === wanted)?.schema,
  );
  const isMessage = [before, after, source].every((each) => each?.type === "struct") && op?.type === "string";
  return isMessage ? after! : null;
}

export interface MessageOptions {
  readonly format: string;
  readonly connection: RegistryConnection;
  readonly onMisfit: OnMisfit;
  /** The id of the schema that the table's columns were made from. Null: they were declared. */
  readonly schemaId: number | null;
  /** Returns the schema of the table's rows, whose defaults stand for the fields that a record lacks. */
  readonly declared?: (() => Schema | null) | null;
  /** Whether each record is one inserted row, as the transform ExtractNewRecordState leaves it. Default: false. */
  readonly isUnwrapped?: boolean;
  /** Another reader, for the messages whose schema has a text that `takes` accepts. */
  readonly other?: { takes(text: string): boolean; readonly reader: RowReader };
}

/** Reads Debezium's messages, and the keys of their tombstones. */
export class MessageReader implements RowReader {
  readonly registry: RegistryConnection;
  readonly #table: FormatTable;
  readonly #target: RowTarget;
  readonly #options: MessageOptions;
  readonly #client: RegistryClient;
  /** The schemas by their ids. Null: the records of this schema are left to the other reader. */
  readonly #schemas = new Map<number, RegisteredData | null>();
  readonly #rules = new Map<number, RecordRules>();
  readonly #fetching = new Map<number, Promise<void>>();
  readonly #messageReads = new WeakMap<Schema, StructReader>();
  readonly #keyReads = new WeakMap<Schema, StructReader>();

  constructor(table: FormatTable, wanted: readonly number[], options: MessageOptions) {
    this.registry = options.connection;
    this.#table = table;
    this.#target = { table, columns: wanted.map((place) => table.columns[place]!), onMisfit: options.onMisfit };
    this.#options = options;
    this.#client = new RegistryClient(options.connection);
  }

  prepare(bytes: Buffer): Promise<void> | null {
    const id = schemaIdOf(bytes);
    const { other, schemaId } = this.#options;
    if (id === null) return null;
    if (this.#schemas.get(id) === null) return other!.reader.prepare!(bytes);
    if (this.#schemas.has(id) && (schemaId === null || this.#schemas.has(schemaId)))
      return this.#rules.get(id)?.prepare(bytes, prefixBytes) ?? null;
    const kept = Buffer.from(bytes);
    const ids = schemaId === null ? [id] : [id, schemaId];
    return Promise.all(ids.map((each) => this.#fetch(each, "value"))).then(() => this.prepare(kept) ?? undefined);
  }

  read(bytes: Buffer | null, take: RowTaker): void {
    if (bytes === null) return;
    const id = schemaIdOf(bytes);
    if (id !== null && this.#schemas.get(id) === null) this.#options.other!.reader.read(bytes, take);
    else this.#read(bytes, this.#messageReads, (schema) => this.#messageRead(schema, id!), take);
  }

  sourceOf(bytes: Buffer): unknown {
    const id = schemaIdOf(bytes) ?? -1;
    const payload = bytes.subarray(prefixBytes);
    const message = this.#schemas.get(id)?.read(this.#rules.get(id)?.apply(payload, 0) ?? payload).value;
    return (message as { readonly source?: unknown } | undefined)?.source;
  }

  readonly tombstones: RowReader = {
    fieldNamesOf: (key) => {
      const schema = this.#schemas.get(schemaIdOf(key) ?? -1)?.schemaOf(key.subarray(prefixBytes));
      return schema?.fields?.map((field) => field.name) ?? null;
    },
    prepare: (key) => {
      const id = schemaIdOf(key);
      if (id === null) return null;
      if (this.#schemas.has(id)) return this.#rules.get(id)?.prepare(key, prefixBytes) ?? null;
      const kept = Buffer.from(key);
      return this.#fetch(id, "key").then(() => this.tombstones.prepare!(kept) ?? undefined);
    },
    read: (key, take) => {
      if (key !== null && this.#schemas.get(schemaIdOf(key) ?? -1))
        this.#read(key, this.#keyReads, (schema) => keyReader(schema, this.#target), take);
    },
  };

  #fetch(id: number, part: "key" | "value"): Promise<void> {
    const fetch = async (): Promise<void> => {
      const subject = `${this.#table.topic ?? ""}-${part}`;
      const stored = await this.#client.schema(id, subject);
      const rules = await rulesFor(this.#client, stored, { subject, direction: "read" });
      if (rules !== null) this.#rules.set(id, rules);
      const { references, text, type } = stored;
      const isOthers = this.#options.other?.takes(text) === true;
      this.#schemas.set(id, isOthers ? null : registeredData(type, text, await this.#client.resolve(references)));
    };
    let fetching = this.#fetching.get(id);
    if (fetching === undefined) {
      fetching = fetch().finally(() => this.#fetching.delete(id));
      this.#fetching.set(id, fetching);
    }
    return fetching;
  }

  #read(
    bytes: Buffer,
    reads: WeakMap<Schema, StructReader>,
    make: (schema: Schema) => StructReader,
    take: RowTaker,
  ): void {
    // The rows are passed on afterwards, so that an error of the query is not reported as one of the record.
    const changes: Parameters<RowTaker>[] = [];
    try {
      const id = schemaIdOf(bytes);
      if (id === null) throw new Error("it does not begin with the id of a schema");
      const payload = bytes.subarray(prefixBytes);
      const { schema, value } = this.#schemas.get(id)!.read(this.#rules.get(id)?.apply(payload, 0) ?? payload);
      let read = reads.get(schema!);
      if (read === undefined) {
        read = make(schema!);
        reads.set(schema!, read);
      }
      read(value, (kind, row) => changes.push([kind, row]));
    } catch (error) {
      throw new SqlError("run", `a record cannot be read as ${this.#options.format}: ${(error as Error).message}`);
    }
    for (const [kind, row] of changes) take(kind, row);
  }

  #messageRead(message: Schema, id: number): StructReader {
    const readerOf = this.#options.isUnwrapped === true ? structReader : messageReader;
    return readerOf(message, this.#target, (column) => this.#missing(column, id));
  }

  /** A column that was added to the database's table has its default in the rows that were there before. */
  #missing(column: Field, id: number): Value {
    const { declared, onMisfit, schemaId } = this.#options;
    const own = schemaId === null ? declared?.() : rowSchemaOf(this.#schemas.get(schemaId)!.schemaOf(null));
    const field = own?.fields?.find((each) => each.name === column.name);
    if (schemaId !== null && id > schemaId && field !== undefined)
      throw new Error(
        `the column ${column.name} was dropped or renamed in the database: start a new query, which gets the current columns`,
      );
    if (field?.schema.defaultValue === undefined) return missingAsNull(column);
    return converterOf(field.schema, column, onMisfit)(field.schema.defaultValue);
  }
}

/** As in Flink, a value that does not fit its declared column does not fail the job. It is counted. */
export const countedIn =
  (table: FormatTable): OnMisfit =>
  (column, shown, substitute) =>
    changeCounter(table, column.name, column.type, substitute)(shown);

export const refuse: OnMisfit = ({ name: column, type }, shown) => {
  throw new Error(
    `the column ${column} has the value ${shown.slice(0, 100)}, which ${typeText(type)} cannot hold: copy the statement that SHOW CREATE TABLE prints, and declare the column as STRING`,
  );
};

export function debeziumConfluent(session: SessionRegistry): Format {
  const optionsOf = (table: FormatTable) =>
    registryOptions(name, table, session, (options) => {
      for (const option of ["schema", "subject"])
        if (table.options.has(option)) options.problem(`'${name}.${option}' is not supported: the format only reads`);
      return { schemaId: options.number("schema-id", null, 0, 999_999_999) };
    });
  return {
    name,
    kinds: [rowKinds.insert, rowKinds.updateBefore, rowKinds.updateAfter, rowKinds.delete],
    mayRepeat: true,
    metadata: new Map(),
    check: (table) => void optionsOf(table),
    reader(table, wanted) {
      const { connection, more } = optionsOf(table);
      return new MessageReader(table, wanted, { format: name, connection, onMisfit: refuse, schemaId: more.schemaId });
    },
    writer: null,
  };
}
