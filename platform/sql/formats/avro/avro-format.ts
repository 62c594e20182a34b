// The format `avro`: records have no schema with them, so they are read and written with the one that follows from the table's columns.

import { type AvroSchema, parseAvro } from "@blumfeld/schemas";
import { TableOptions } from "../../connectors/table-options.ts";
import { SqlError } from "../../errors.ts";
import { rowKinds } from "../../operators/index.ts";
import type { Format, FormatTable } from "../format.ts";
import { type SchemaStyle, tableSchema } from "./schema-of.ts";
import { rowFromStored, rowToStored } from "./values.ts";

function styleOf(table: FormatTable): SchemaStyle {
  const options = new TableOptions("avro", table.options, "format");
  const isLegacy = options.boolean("timestamp_mapping.legacy", true);
  options.choice("encoding", ["binary"], "binary");
  // The option `codec` is for the connector `filesystem`: it names the compression of the blocks in Avro files, and records have no blocks.
  options.text("codec");
  options.finish();
  return { isLegacy };
}

export const schemaTextOf = (table: FormatTable, columns = table.columns): string =>
  tableSchema(columns, styleOf(table));

const schemaOf = (table: FormatTable, columns = table.columns): AvroSchema => parseAvro(schemaTextOf(table, columns));

export const avroFormat: Format = {
  name: "avro",
  kinds: [rowKinds.insert],
  metadata: new Map(),
  check: (table) => void schemaOf(table),
  reader(table, wanted) {
    const columns = wanted.map((place) => table.columns[place]!);
    const codec = schemaOf(table, columns).codec({ writer: schemaOf(table), logicalTypes: false });
    const toRow = rowFromStored(columns, table);
    return {
      read(bytes, take) {
        if (bytes === null) return;
        let record: unknown;
        try {
          record = codec.decode(bytes);
        } catch (error) {
          throw new SqlError("run", `a record cannot be read as avro: ${(error as Error).message}`);
        }
        take(rowKinds.insert, toRow(record));
      },
    };
  },
  writer(table) {
    const codec = schemaOf(table).codec({ logicalTypes: false });
    const toRecord = rowToStored(table.columns);
    return { write: (_kind, row) => codec.encode(toRecord(row)) };
  },
};
