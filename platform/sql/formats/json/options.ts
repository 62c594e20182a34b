// The options that `json` and the formats of change data capture with JSON have in common.
import type { TableOptions } from "../../connectors/table-options.ts";
import type { FormatTable } from "../format.ts";
import type { JsonReadOptions } from "./read-values.ts";
import type { JsonWriteOptions } from "./write-values.ts";

export interface JsonOptions {
  readonly read: JsonReadOptions;
  readonly write: JsonWriteOptions;
}

export function jsonOptions(options: TableOptions, table: FormatTable): JsonOptions {
  const timestamps = options.choice("timestamp-format.standard", ["SQL", "ISO-8601"], "SQL");
  options.boolean("decode.json-parser.enabled");
  options.withoutEffect({
    "decode.json-parser.enabled": "chooses between two parsers of Flink that give the same rows",
  });
  return {
    read: { timestamps, failsOnMissingField: false, ignoresErrors: options.boolean("ignore-parse-errors"), table },
    write: {
      timestamps,
      nullKeys: options.choice("map-null-key.mode", ["FAIL", "DROP", "LITERAL"], "FAIL"),
      nullKey: options.text("map-null-key.literal") ?? "null",
      hasPlainDecimals: options.boolean("encode.decimal-as-plain-number"),
      leavesOutNulls: options.boolean("encode.ignore-null-fields"),
    },
  };
}
