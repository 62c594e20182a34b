// The format `debezium-avro-confluent`: Debezium's messages as Avro records. Each begins with the id of its schema, which is in a Schema Registry.
import type { Schema } from "@blumfeld/connect";
import { registeredData } from "@blumfeld/connect/registered-data";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import { type Field, stringType } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import { countedIn, MessageReader } from "../debezium/debezium-confluent.ts";
import type { Format, FormatTable, RowReader } from "../format.ts";
import { debeziumChanges } from "../json/debezium-changes.ts";
import { registryOptions, type SessionRegistry } from "../registry/registry-options.ts";
import { avroConfluent } from "./avro-confluent.ts";

const name = "debezium-avro-confluent";

/** Describes the Avro record of a message as a table with three columns: the rows before and after the change, and the kind of the change. */
function messageTable(table: FormatTable, columns: readonly Field[]): FormatTable {
  const row = { kind: "ROW", fields: columns, nullable: true } as const;
  return {
    ...table,
    columns: [
      { name: "before", type: row },
      { name: "after", type: row },
      { name: "op", type: stringType },
    ],
  };
}

const messageColumns = [0, 1, 2];

/** Reads messages that no converter of Kafka Connect has written, such as those of Flink, by Avro's own rules. */
function plainReader(messages: Format, table: FormatTable, wanted: readonly number[]): RowReader {
  const columns = wanted.map((place) => table.columns[place]!);
  const reader = messages.reader(messageTable(table, columns), messageColumns);
  return {
    ...reader,
    read(bytes, take) {
      reader.read(bytes, (_kind, [before, after, op]) => {
        try {
          debeziumChanges({ before, after, op }, take, table);
        } catch (error) {
          if (error instanceof SqlError) throw error;
          throw new SqlError("run", `a record cannot be read as ${name}: ${(error as Error).message}`);
        }
      });
    },
  };
}

/** The schema of the rows in the option `schema`. */
const declaredRows = (text: string): Schema | null =>
  registeredData("AVRO", text, [])
    .schemaOf(null)
    .fields?.find((field) => field.name === "after")?.schema ?? null;

export function debeziumAvroConfluent(session: SessionRegistry): Format {
  const messages = avroConfluent(session, name);
  return {
    name,
    kinds: [rowKinds.insert, rowKinds.updateBefore, rowKinds.updateAfter, rowKinds.delete],
    mayRepeat: true,
    metadata: new Map(),
    check: (table) => messages.check(messageTable(table, table.columns)),
    reader(table, wanted) {
      const { connection, schema } = registryOptions(name, table, session);
      return new MessageReader(table, wanted, {
        format: name,
        connection,
        schemaId: null,
        declared: schema === null ? null : () => declaredRows(schema),
        onMisfit: countedIn(table),
        other: { takes: (text) => !text.includes('"connect.name"'), reader: plainReader(messages, table, wanted) },
      });
    },
    writer(table) {
      const writer = messages.writer!(messageTable(table, table.columns));
      const message = (row: Row, isRemoval: boolean): Row => (isRemoval ? [row, null, "d"] : [null, row, "c"]);
      return {
        ...writer,
        write: (kind, row) =>
          writer.write(rowKinds.insert, message(row, kind === rowKinds.delete || kind === rowKinds.updateBefore)),
      };
    },
  };
}
