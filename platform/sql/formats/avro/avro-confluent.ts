// The format `avro-confluent`: each record begins with the id of the schema that it was written with, which is in a Schema Registry.

import { registeredData } from "@blumfeld/connect/registered-data";
import { type RecordRules, RegistryClient, rulesFor } from "@blumfeld/registry/client";
import { payloadPrefix, prefixBytes } from "@blumfeld/registry/framing";
import { avro } from "@blumfeld/registry/serdes";
import { type AvroSchema, parseAvro } from "@blumfeld/schemas";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Field, SqlType } from "../../types/index.ts";
import { countedIn, MessageReader } from "../debezium/debezium-confluent.ts";
import type { Format, FormatTable, RowReader } from "../format.ts";
import { contextOf, noHeaders, registryOptions, type SessionRegistry } from "../registry/registry-options.ts";
import { tableSchema } from "./schema-of.ts";
import { unitConverter } from "./units.ts";
import { rowFromStored, rowToStored } from "./values.ts";

/** What Avro's rules do not know: Debezium's units of time, and decimals whose scale changes from record to record. */
const unitsOfConnect = /"io\.debezium\.time\.|"connect\.decimal\.precision":"0"/;

/** `name`: what the table's option `format` says. It differs for `debezium-avro-confluent`, which builds on this format. */
export const avroConfluent = (session: SessionRegistry, name = "avro-confluent"): Format => ({
  name,
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check(table) {
    schemaOf(name, registryOptions(name, table, session).schema, table.columns);
  },
  reader(table, wanted) {
    const { connection, schema, subject } = registryOptions(name, table, session);
    const columns = wanted.map((place) => table.columns[place]!);
    const own = schemaOf(name, schema, columns);
    const inUnits = unitConverter(columns, own, "read");
    const serde = avro<unknown>({
      registry: connection,
      schema: own.text,
      logicalTypes: false,
      subject: () => subject,
      isInService: true,
    });
    const context = contextOf(table);
    const toRow = rowFromStored(columns, table);
    const reader: RowReader = {
      registry: connection,
      prepare: (bytes) => serde.prepareRead!(bytes, context, noHeaders),
      read(bytes, take) {
        if (bytes === null) return;
        let record: unknown;
        try {
          record = serde.deserialize(bytes, context, noHeaders);
        } catch (error) {
          throw new SqlError("run", `a record cannot be read as ${name}: ${(error as Error).message}`);
        }
        take(rowKinds.insert, toRow(inUnits(record)));
      },
    };
    if (!columns.some(({ type }) => hasUnit(type))) return reader;
    return new MessageReader(table, wanted, {
      format: name,
      connection,
      onMisfit: countedIn(table),
      schemaId: null,
      declared: schema === null ? null : () => registeredData("AVRO", schema, []).schemaOf(null),
      isUnwrapped: true,
      other: { takes: (written) => !unitsOfConnect.test(written), reader },
    });
  },
  writer(table: FormatTable) {
    const { connection, schema, subject } = registryOptions(name, table, session);
    const own = schemaOf(name, schema, table.columns);
    const codec = own.codec({ logicalTypes: false });
    const toRecord = rowToStored(table.columns);
    const inUnits = unitConverter(table.columns, own, "write");
    let prefix: Buffer | null = null;
    let rules: RecordRules | null = null;
    return {
      async prepare() {
        const client = new RegistryClient(connection);
        const registered = await client.register(subject, {
          type: "AVRO",
          text: own.text,
          references: [],
        });
        rules = await rulesFor(client, registered, { subject, direction: "write" });
        prefix = payloadPrefix(registered.id, Buffer.alloc(0));
      },
      write(_kind, row) {
        const bytes = Buffer.concat([prefix!, codec.encode(inUnits(toRecord(row)))]);
        return rules === null ? bytes : rules.apply(bytes, prefixBytes);
      },
    };
  },
});

function hasUnit(type: SqlType): boolean {
  if (type.kind === "ARRAY") return hasUnit(type.element);
  if ("fields" in type) return type.fields.some((field) => hasUnit(field.type));
  return type.kind === "DECIMAL" || type.kind === "DATE" || type.kind.startsWith("TIME");
}

/** The schema that the option `schema` gives, or else the one that follows from the columns. */
function schemaOf(name: string, given: string | null, columns: readonly Field[]): AvroSchema {
  if (given === null) return parseAvro(tableSchema(columns, { isLegacy: true }));
  let schema: AvroSchema;
  try {
    schema = parseAvro(given, [], { isNew: false });
  } catch (error) {
    throw new SqlError("validate", `the option '${name}.schema' is wrong: ${(error as Error).message}`);
  }
  const fields = schema.fieldNames();
  const missing = columns.filter((column) => !fields.includes(column.name));
  if (missing.length === 0) return schema;
  const names = missing.map((column) => column.name).join(", ");
  throw new SqlError(
    "validate",
    `the schema in '${name}.schema' has no field for ${names}. It has ${fields.join(", ")}`,
  );
}
