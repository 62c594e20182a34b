// The format `json-confluent`: each record is a row as JSON, after the id of its JSON Schema, which is in a Schema Registry.

import { RecentMap } from "@blumfeld/core/base";
import {
  type RecordRules,
  RegistryCallError,
  RegistryClient,
  type RegistryConnection,
  rulesFor,
} from "@blumfeld/registry/client";
import { payloadPrefix, prefixBytes, readFrame } from "@blumfeld/registry/framing";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Format, FormatTable, RowReader } from "../format.ts";
import { registryOptions, type SessionRegistry, schemaIdOf } from "../registry/registry-options.ts";
import { base64Scales } from "./columns-of.ts";
import { jsonRowReader, rowOptions } from "./json-format.ts";
import { rowReader } from "./read-values.ts";
import { jsonSchemaFor } from "./schema-of.ts";
import { rowWriter } from "./write-values.ts";

const name = "json-confluent";
const checkedSchemasMax = 1000;
const openingBrace = 0x7b;

const optionsOf = (table: FormatTable, session: SessionRegistry) =>
  registryOptions(name, table, session, (options) => ({
    ...rowOptions(options, name, table),
    /**
     * The id of the registered schema that rows are written with. Null: they are written with the schema in the option `schema` or, if that is not set, with
     * one that is made from the table's columns.
     */
    schemaId: options.number("schema-id", null, 0, 999_999_999),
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
    const { prepare, rulesOf } = schemaLoader(connection, subject, onSchema);
    return {
      registry: connection,
      prepare,
      read(bytes, take) {
        if (bytes === null) return;
        const id = schemaIdOf(bytes) ?? -1;
        (readers.get(id) ?? rows).read(payloadOf(bytes, rulesOf.get(id)), take);
      },
    };
  },
  writer(table) {
    const { connection, more, schema, subject } = optionsOf(table, session);
    const write = rowWriter(table.columns, more.write);
    const none = Buffer.alloc(0);
    let prefix: Buffer = none;
    let rules: RecordRules | null = null;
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
        rules = await rulesFor(client, registered, { subject, direction: "write" });
        prefix = payloadPrefix(registered.id, none);
      },
      write(_kind, row) {
        const bytes = Buffer.concat([prefix, Buffer.from(write(row))]);
        return rules === null ? bytes : rules.apply(bytes, prefixBytes);
      },
    };
  },
});

/**
 * Fetches the schemas of records for their rules. Only decimals in Base64 need the schema otherwise, so a record is still
 * read if the registry refuses to give its schema. An outage must not change what is read, so it fails the run.
 */
function schemaLoader(connection: RegistryConnection, subject: string, onSchema: (id: number, text: string) => void) {
  const client = new RegistryClient(connection);
  const loads = new RecentMap<number, Promise<void> | null>(checkedSchemasMax);
  const rulesOf = new Map<number, RecordRules>();
  const load = async (id: number): Promise<void> => {
    const stored = await client.schema(id, subject).catch((error: unknown) => {
      if (error instanceof RegistryCallError && !error.isOutage) return null;
      throw error;
    });
    const rules = stored && (await rulesFor(client, stored, { subject, direction: "read" }));
    if (rules !== null) rulesOf.set(id, rules);
    if (stored?.type === "JSON") onSchema(id, stored.text);
    loads.set(id, null);
  };
  const prepare = (bytes: Buffer): Promise<void> | null => {
    const id = schemaIdOf(bytes);
    if (id === null) return null;
    if (loads.get(id) === undefined) loads.set(id, load(id));
    const loading = loads.get(id);
    if (!loading) return rulesOf.get(id)?.prepare(bytes, prefixBytes) ?? null;
    const kept = Buffer.from(bytes);
    return loading.then(() => prepare(kept) ?? undefined);
  };
  return { prepare, rulesOf };
}

function payloadOf(bytes: Buffer, rules: RecordRules | undefined): Buffer {
  // A topic may have a schema in the registry although its producers write plain JSON.
  if (bytes[0] === openingBrace) return bytes;
  try {
    const payload = bytes.subarray(readFrame(bytes, null).start);
    return rules === undefined ? payload : rules.apply(payload, 0);
  } catch (error) {
    throw new SqlError("run", `a record cannot be read as ${name}: ${(error as Error).message}`);
  }
}
