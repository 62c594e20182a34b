// Brings a table's definition into the form that all connectors for change data capture share (../../cdc/table.ts), with functions that convert its rows.

import {
  type Column,
  columnLoss,
  type Loss,
  type Row,
  type Table,
  type TableId,
  tableText,
  unavailable,
  type ValueType,
} from "../../cdc/index.ts";
import type { BinlogValue } from "../binlog/column-values.ts";
import type { Row as LogRow } from "../binlog/rows.ts";
import type { TextRow } from "../protocol/connection.ts";
import type { ColumnDefinition, TableDefinition } from "../tables/definitions.ts";
import { type ColumnFormat, columnFormat, type ValueModes } from "./column-format.ts";

export interface RowFormat {
  readonly table: Table;
  readonly columns: readonly ColumnFormat[];
  fromLog(row: LogRow): Row;
  fromText(row: TextRow): Row;
}

type Lose = (loss: Loss) => void;

export class RowFormats {
  readonly #modes: ValueModes;
  readonly #lose: Lose | null;
  /** What was prepared for each table. After a change of a table its definition is a new object, so nothing outdated is found here. */
  readonly #known = new WeakMap<TableDefinition, RowFormat>();

  /** `lose` is called each time that a record gets a negative number for a BIGINT UNSIGNED. */
  constructor(modes: ValueModes, lose: Lose | null = null) {
    this.#modes = modes;
    this.#lose = lose;
  }

  /** Returns a promise if something has to be learned from the server before this table's rows in the binlog can be read. */
  prepare({ columns }: TableDefinition): Promise<void> | null {
    return this.#modes.characterSets?.learn(columns.map(({ charsetName }) => charsetName)) ?? null;
  }

  of(definition: TableDefinition): RowFormat {
    let format = this.#known.get(definition);
    if (format === undefined) {
      format = makeFormat(definition, this.#modes, this.#lose);
      this.#known.set(definition, format);
    }
    return format;
  }
}

function makeFormat(definition: TableDefinition, modes: ValueModes, lose: Lose | null): RowFormat {
  const columns = definition.columns.map((column) => columnFormat(column, modes));
  const count = columns.length;
  const id = { namespace: definition.database, name: definition.name };
  const table: Table = {
    id,
    keyColumns: definition.keyColumns,
    columns: definition.columns.map((own, index) => {
      const column = columnOf(own, columns[index]!);
      return columns[index]!.wraps && lose !== null ? { ...column, type: watchedType(id, column, lose) } : column;
    }),
  };
  return {
    table,
    columns,
    fromLog(row) {
      const values: unknown[] = new Array(count);
      for (let index = 0; index < count; index++) {
        const value = row[index];
        if (value === undefined) values[index] = unavailable;
        else values[index] = value === null ? null : columns[index]!.fromLog(value as NonNullable<BinlogValue>);
      }
      return values;
    },
    fromText(row) {
      const values: unknown[] = new Array(count);
      for (let index = 0; index < count; index++) {
        const value = row[index]!;
        values[index] = value === null ? null : columns[index]!.fromText(value);
      }
      return values;
    },
  };
}

function watchedType(id: TableId, { name, type }: Column, lose: Lose): ValueType {
  const text = `The column ${name} of ${tableText(id)} has values above 9223372036854775807, which are negative in its records. Set bigint.unsigned.handling.mode=precise and read the table again, or set it to long to accept negative numbers.`;
  const loss = { ...columnLoss(id, name, text), about: `sign of ${name}` };
  return {
    schema: type.schema,
    convert(value) {
      if ((value as bigint) < 0n) lose(loss);
      return type.convert(value);
    },
  };
}

function columnOf(definition: ColumnDefinition, format: ColumnFormat): Column {
  const { comment, isOptional, length, name, scale, typeName } = definition;
  const defaultValue = defaultOf(definition, format);
  return {
    name,
    type: format.type,
    isOptional,
    typeName,
    ...(defaultValue === undefined ? {} : { defaultValue }),
    ...(format.isText ? { isText: true } : {}),
    ...(length === null ? {} : { length }),
    ...(scale === null ? {} : { scale }),
    ...(comment === null ? {} : { comment }),
  };
}

/** The column's default as records show it. Undefined if there is none, or if it cannot be read: the schema then just shows no default. */
function defaultOf({ defaultValue, isOptional, length, typeName }: ColumnDefinition, format: ColumnFormat): unknown {
  if (defaultValue === null) return undefined;
  try {
    const text = typeName === "BIT" ? bitsOf(defaultValue, length ?? 1) : Buffer.from(defaultValue);
    const value = format.fromText(text) ?? (isOptional ? undefined : format.zero);
    if (value === undefined || Number.isNaN(value)) return undefined;
    return format.type.convert(value) ?? undefined;
  } catch {
    return undefined;
  }
}

/** A BIT column's default as bytes. The definition has it as a number, but `fromText` expects bytes, as queries return them. */
function bitsOf(number: string, length: number): Buffer {
  const bytes = (length + 7) >> 3;
  return Buffer.from(
    BigInt(number)
      .toString(16)
      .padStart(bytes * 2, "0"),
    "hex",
  );
}
