// The format `json-confluent`: each record is a row as JSON, after the id of its JSON Schema, which is in a Schema Registry.
import { rowKinds } from "@blumfeld/flow/rows";
import {
  RecentMap,
  RegistryCallError,
  RegistryClient,
  type RegistryConnection,
  refuseRules,
} from "@blumfeld/registry/client";
import { payloadPrefix, readFrame } from "@blumfeld/registry/framing";
import { SqlError } from "../../errors.ts";
import type { Format, FormatTable, RowReader } from "../format.ts";
import { registryOptions, type SessionRegistry, schemaIdOf } from "../registry/registry-options.ts";
import { base64Scales } from "./columns-of.ts";
import { jsonRowReader, rowOptions } from "./json-format.ts";
import { rowReader } from "./read-values.ts";
import { jsonSchemaFor } from "./schema-of.ts";
import { rowWriter } from "./write-values.ts";

const name = "json-confluent";
const checkedSchemasMax = 1000;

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
    const { connection, more, subject } = optionsOf(table, session);
    const rows = jsonRowReader(table, wanted, more.read, name);
    // Each schema may have other scales, so each that has decimals in Base64 gets its own reader.
    const readers = new Map<number, RowReader>();
    const onSchema = (id: number, text: string): void => {
      const scales = base64Scales(text, table.columns);
      if (scales.size > 0) readers.set(id, jsonRowReader(table, wanted, { ...more.read, base64Scales: scales }, name));
    };
    return {
      registry: connection,
      prepare: ruleCheck(connection, subject, onSchema),
      read(bytes, take) {
        if (bytes !== null) (readers.get(schemaIdOf(bytes) ?? -1) ?? rows).read(payloadOf(bytes), take);
      },
    };
  },
  writer(table) {
    const { connection, more, schema, subject } = optionsOf(table, session);
    const write = rowWriter(table.columns, more.write);
    const none = Buffer.alloc(0);
    let prefix: Buffer = none;
    return {
      async prepare() {
        const client = new RegistryClient(connection);
        const { schemaId: id } = more;
        const registered =
          id === null
            ? await client.register(subject, {
                type: "JSON",
                text: schema ?? jsonSchemaFor(table.columns),
                references: [],
              })
            : { ...(await client.schema(id, subject)), id };
        refuseRules(registered, "write");
        prefix = payloadPrefix(registered.id, none);
      },
      write: (_kind, row) => Buffer.concat([prefix, Buffer.from(write(row))]),
    };
  },
});

/**
 * Returns the function that refuses records whose schema has rules. Only decimals in Base64 need the schema otherwise, so a
 * record is still read if the registry does not give its schema.
 */
function ruleCheck(
  connection: RegistryConnection,
  subject: string,
  onSchema: (id: number, text: string) => void,
): (bytes: Buffer) => Promise<void> | null {
  const client = new RegistryClient({ ...connection, retryCount: 0 });
  const checks = new RecentMap<number, Promise<void> | null>(checkedSchemasMax);
  const check = async (id: number): Promise<void> => {
    try {
      const stored = await client.schema(id, subject);
      refuseRules(stored, "read");
      if (stored.type === "JSON") onSchema(id, stored.text);
    } catch (error) {
      if (!(error instanceof RegistryCallError)) throw error;
    }
    checks.set(id, null);
  };
  return (bytes) => {
    const id = schemaIdOf(bytes);
    if (id === null) return null;
    if (checks.get(id) === undefined) checks.set(id, check(id));
    return checks.get(id) ?? null;
  };
}

function payloadOf(bytes: Buffer): Buffer {
  try {
    return bytes.subarray(readFrame(bytes, null).start);
  } catch (error) {
    throw new SqlError("run", `a record cannot be read as ${name}: ${(error as Error).message}`);
  }
}
