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
import { invalidDate, type Row as LogRow } from "../binlog/rows.ts";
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

/** Who is told each time that a record cannot have a value as it is. */
export interface ValueWatch {
  /** For a BIGINT UNSIGNED that becomes negative. */
  readonly onNegative?: Lose | undefined;
  /** For a zero date or an impossible one. It is also called for columns that the records leave out. */
  readonly onInvalidDate?: ((loss: Loss, id: TableId, column: string) => void) | undefined;
}

export class RowFormats {
  readonly #modes: ValueModes;
  readonly #watch: ValueWatch;
  /** What was prepared for each table. After a change of a table its definition is a new object, so nothing outdated is found here. */
  readonly #known = new WeakMap<TableDefinition, RowFormat>();

  constructor(modes: ValueModes, watch: ValueWatch = {}) {
    this.#modes = modes;
    this.#watch = watch;
  }

  /** Returns a promise if something has to be learned from the server before this table's rows in the binlog can be read. */
  prepare({ columns }: TableDefinition): Promise<void> | null {
    return this.#modes.characterSets?.learn(columns.map(({ charsetName }) => charsetName)) ?? null;
  }

  of(definition: TableDefinition): RowFormat {
    let format = this.#known.get(definition);
    if (format === undefined) {
      format = makeFormat(definition, this.#modes, this.#watch);
      this.#known.set(definition, format);
    }
    return format;
  }
}

function makeFormat(
  definition: TableDefinition,
  modes: ValueModes,
  { onInvalidDate, onNegative }: ValueWatch,
): RowFormat {
  const columns = definition.columns.map((column) => columnFormat(column, modes));
  const count = columns.length;
  const id = { namespace: definition.database, name: definition.name };
  const table: Table = {
    id,
    keyColumns: definition.keyColumns,
    columns: definition.columns.map((own, index) => {
      const column = columnOf(own, columns[index]!);
      return columns[index]!.wraps && onNegative ? { ...column, type: watchedType(id, column, onNegative) } : column;
    }),
  };
  const readers = columns.map((format, index) => {
    const { name } = definition.columns[index]!;
    const loss = invalidDateLoss(id, name);
    return format.zero === undefined ? format : watchedDates(format, () => onInvalidDate?.(loss, id, name));
  });
  return {
    table,
    columns,
    fromLog(row) {
      const values: unknown[] = new Array(count);
      for (let index = 0; index < count; index++) {
        const value = row[index];
        if (value === undefined) values[index] = unavailable;
        else values[index] = value === null ? null : readers[index]!.fromLog(value as NonNullable<BinlogValue>);
      }
      return values;
    },
    fromText(row) {
      const values: unknown[] = new Array(count);
      for (let index = 0; index < count; index++) {
        const value = row[index]!;
        values[index] = value === null ? null : readers[index]!.fromText(value);
      }
      return values;
    },
  };
}

function watchedDates(format: ColumnFormat, onInvalid: () => void): ColumnFormat {
  const checked = (value: unknown): unknown => {
    if (value === null) onInvalid();
    return value;
  };
  return {
    ...format,
    fromLog: (value) => checked(value === invalidDate ? null : format.fromLog(value)),
    fromText: (text) => checked(format.fromText(text)),
  };
}

function invalidDateLoss(id: TableId, column: string): Loss {
  const text = `The column ${column} of ${tableText(id)} has zero dates or impossible ones, for which its records have null, or 1970-01-01 if it is NOT NULL. Correct them in the database, or set database.zeroDateTimeBehavior=CONVERT_TO_NULL to accept that.`;
  return { ...columnLoss(id, column, text, "doubtful"), about: `dates of ${column}` };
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
