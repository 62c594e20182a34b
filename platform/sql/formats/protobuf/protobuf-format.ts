// The format `protobuf`: records have no schema with them. The schema is in the table's option `protobuf.schema`, or follows from the table's columns.

import { ProtobufSchema } from "@blumfeld/schemas";
import { TableOptions } from "../../connectors/table-options.ts";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Row } from "../../values/value.ts";
import { refuseRecord } from "../base/records.ts";
import type { Format, FormatTable } from "../format.ts";
import { protobufSchema } from "./schema-of.ts";
import { messageOfRow, rowFromMessage } from "./values.ts";

const name = "protobuf";

/** Reads the format's options. `protobuf.schema` is the text of a .proto file; without it, the schema is made from the table's columns. */
function optionsOf(table: FormatTable) {
  const options = new TableOptions(name, table.options, "format");
  const text = options.text("schema");
  // Flink's option `message-class-name` names a generated Java class. The last part of that name is the name of the message.
  const message = options.text("message-name") ?? options.text("message-class-name")?.split(/[.$]/).at(-1);
  const ignoresErrors = options.boolean("ignore-parse-errors");
  options.refuse("read-default-values", "use COALESCE for fields that a record lacks", "false");
  options.refuse("write-null-string-literal", "replace NULL in arrays and maps in the query", "");
  options.finish();
  try {
    const schema = new ProtobufSchema(text ?? protobufSchema(table.columns), []);
    const full = schema.file.messages.find((each) => each.name === message)?.typeName ?? message;
    const chosen = text === null ? undefined : full;
    return { codec: schema.codec({ message: chosen }), messageType: schema.messageType(chosen), ignoresErrors };
  } catch (error) {
    if (error instanceof SqlError) throw error;
    throw new SqlError("validate", `the option 'protobuf.schema' is wrong: ${(error as Error).message}`);
  }
}

export const protobufFormat: Format = {
  name,
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check(table) {
    optionsOf(table);
    rowFromMessage(table.columns, table);
  },
  reader(table, wanted) {
    const { codec, ignoresErrors, messageType } = optionsOf(table);
    const toRow = rowFromMessage(
      wanted.map((place) => table.columns[place]!),
      table,
      messageType,
    );
    return {
      read(bytes, take) {
        if (bytes === null) return;
        let row: Row;
        try {
          row = toRow(codec.decode(bytes));
        } catch (error) {
          refuseRecord(table, { format: name, ignoresErrors }, bytes, error);
          return;
        }
        take(rowKinds.insert, row);
      },
    };
  },
  writer(table) {
    const { codec } = optionsOf(table);
    const toMessage = messageOfRow(table.columns);
    return { write: (_kind, row) => codec.encode(toMessage(row)) };
  },
};
