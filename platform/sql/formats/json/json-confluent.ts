// The format `json-confluent`: each record is a row as JSON, after the id of its JSON Schema, which is in a Schema Registry.
import { rowKinds } from "@blumfeld/flow/rows";
import { RegistryClient } from "@blumfeld/registry/client";
import { payloadPrefix, readFrame } from "@blumfeld/registry/framing";
import { SqlError } from "../../errors.ts";
import type { Format, FormatTable } from "../format.ts";
import { registryOptions, type SessionRegistry } from "../registry/registry-options.ts";
import { jsonRowReader, rowOptions } from "./json-format.ts";
import { rowReader } from "./read-values.ts";
import { jsonSchemaFor } from "./schema-of.ts";
import { rowWriter } from "./write-values.ts";

const name = "json-confluent";

const optionsOf = (table: FormatTable, session: SessionRegistry) =>
  registryOptions(name, table, session, (options) => ({
    ...rowOptions(options, name, table),
    /**
     * The id of the registered schema that rows are written with. Null: they are written with the schema in the option `schema` or, if that is not set, with
     * one that is made from the table's columns.
     */
    schemaId: options.integer("schema-id"),
  }));

export const jsonConfluent = (session: SessionRegistry): Format => ({
  name,
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check(table) {
    const { more } = optionsOf(table, session);
    rowReader(table.columns, more.read, null);
    rowWriter(table.columns, more.write);
  },
  reader(table, wanted) {
    const rows = jsonRowReader(table, wanted, optionsOf(table, session).more.read, name);
    return {
      read(bytes, take) {
        if (bytes !== null) rows.read(payloadOf(bytes), take);
      },
    };
  },
  writer(table) {
    const { connection, more, schema, subject } = optionsOf(table, session);
    const write = rowWriter(table.columns, more.write);
    const none = Buffer.alloc(0);
    let prefix = more.schemaId === null ? none : payloadPrefix(more.schemaId, none);
    return {
      async prepare() {
        if (more.schemaId !== null) return;
        const text = schema ?? jsonSchemaFor(table.columns);
        const { id } = await new RegistryClient(connection).register(subject, { type: "JSON", text, references: [] });
        prefix = payloadPrefix(id, none);
      },
      write: (_kind, row) => Buffer.concat([prefix, Buffer.from(write(row))]),
    };
  },
});

function payloadOf(bytes: Buffer): Buffer {
  try {
    return bytes.subarray(readFrame(bytes, null).start);
  } catch (error) {
    throw new SqlError("run", `a record cannot be read as ${name}: ${(error as Error).message}`);
  }
}
