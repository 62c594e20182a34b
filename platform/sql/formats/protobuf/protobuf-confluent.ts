// The format `protobuf-confluent`: each record begins with the id of the schema that it was written with, which is in a Schema Registry.

import { protobuf } from "@blumfeld/registry/serdes";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import type { Format, FormatTable } from "../format.ts";
import { contextOf, noHeaders, registryOptions, type SessionRegistry } from "../registry/registry-options.ts";
import { protobufSchema } from "./schema-of.ts";
import { messageOfRow, rowFromMessage } from "./values.ts";

const name = "protobuf-confluent";

const optionsOf = (table: FormatTable, session: SessionRegistry) =>
  registryOptions(name, table, session, (options) => ({
    /**
     * The id of the registered schema that rows are written with. Null: they are written with the schema in the option `schema` or, if that is not set, with
     * one that is made from the table's columns.
     */
    schemaId: options.number("schema-id", null, 0, 999_999_999),
    /** The full name of the message that rows are written as. Undefined: the schema's first one. */
    message: options.text("message-name") ?? undefined,
  }));

export const protobufConfluent = (session: SessionRegistry): Format => ({
  name,
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check(table) {
    optionsOf(table, session);
    rowFromMessage(table.columns, table);
  },
  reader(table, wanted) {
    const columns = wanted.map((place) => table.columns[place]!);
    const { connection: registry, subject } = optionsOf(table, session);
    const serde = protobuf<Row>({ registry, subject: () => subject, isInService: true }, (messageType) =>
      rowFromMessage(columns, table, messageType),
    );
    const context = contextOf(table);
    return {
      registry,
      prepare: (bytes) => serde.prepareRead!(bytes, context, noHeaders),
      read(bytes, take) {
        if (bytes === null) return;
        let row: Row;
        try {
          row = serde.deserialize(bytes, context, noHeaders);
        } catch (error) {
          throw new SqlError("run", `a record cannot be read as ${name}: ${(error as Error).message}`);
        }
        take(rowKinds.insert, row);
      },
    };
  },
  writer(table) {
    const { connection, more, schema, subject } = optionsOf(table, session);
    const { message, schemaId } = more;
    const own = { schema: schema ?? protobufSchema(table.columns), subject: () => subject };
    const serde = protobuf<unknown>({
      registry: connection,
      ...(schemaId === null ? own : { write: schemaId }),
      ...(message === undefined ? {} : { message }),
    });
    const context = contextOf(table);
    const toMessage = messageOfRow(table.columns);
    return {
      prepare: async () => {
        await serde.prepareWrite!(null, context);
      },
      write: (_kind, row) => serde.serialize(toMessage(row), context) as Uint8Array,
    };
  },
});
