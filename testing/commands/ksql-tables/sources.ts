// Random streams and tables, and their records. The values are few, so that keys meet and groups fill.
import type { Choices } from "../compat/sql/random/choices.ts";

export type Cell = string | number | null;

export interface Source {
  readonly name: string;
  readonly kind: "STREAM" | "TABLE";
  /** K is an INT and J is a STRING. Those that are not in the key are value columns. */
  readonly key: readonly string[];
  readonly keyFormat: string;
  readonly valueFormat: string;
  readonly partitions: number;
}

export interface InputRecord {
  readonly source: Source;
  readonly time: number;
  /** Null if the record has no key. */
  readonly key: Readonly<Record<string, Cell>> | null;
  /** Null if the record has no value. */
  readonly value: Readonly<Record<string, Cell>> | null;
}

export const columnTypes: Readonly<Record<string, string>> = {
  K: "INT",
  J: "STRING",
  A: "INT",
  B: "BIGINT",
  S: "STRING",
  D: "DOUBLE",
  M: "DECIMAL(8, 2)",
};
export const columns = Object.keys(columnTypes);

/** No record is further than this behind the latest one before it. */
export const disorderMsMax = 12;
/** The time of the records that close all windows. The other records are far earlier. */
export const closingTime = 10_000;

export function randomSource(choice: Choices, name: string, kind: Source["kind"], key: readonly string[]): Source {
  const keyFormats = ["JSON", "JSON", "JSON", "DELIMITED", ...(key.length === 1 ? ["KAFKA", "KAFKA"] : [])];
  return {
    name,
    kind,
    key,
    keyFormat: choice.is(12) ? "AVRO" : choice.of(keyFormats),
    valueFormat: choice.is(12) ? "AVRO" : choice.of(["JSON", "JSON", "JSON", "DELIMITED"]),
    partitions: choice.is(6) ? 3 : 2,
  };
}

export function declarationOf({ key, keyFormat, kind, name, partitions, valueFormat }: Source): string {
  const mark = kind === "TABLE" ? " PRIMARY KEY" : " KEY";
  const declared = [
    ...key.map((column) => `${column} ${columnTypes[column]}${mark}`),
    ...columns.filter((column) => !key.includes(column)).map((column) => `${column} ${columnTypes[column]}`),
  ];
  const formats = `KEY_FORMAT='${keyFormat}', VALUE_FORMAT='${valueFormat}'`;
  const topic = `KAFKA_TOPIC='${name}', PARTITIONS=${partitions}`;
  return `CREATE ${kind} ${name} (${declared.join(", ")}) WITH (${topic}, ${formats});`;
}

/** Fractions are quarters, whose sums are exact in any order. */
function cellOf(choice: Choices, column: string, strings: readonly string[]): Cell {
  if (column === "J" || column === "S") return choice.of(strings);
  if (column === "K" || column === "A") return choice.below(4);
  return column === "B" ? choice.below(13) - 4 : (choice.below(33) - 12) / 4;
}

function recordOf(source: Source, time: number, cell: (column: string) => Cell): InputRecord {
  const cells = (names: readonly string[]) => Object.fromEntries(names.map((column) => [column, cell(column)]));
  const valueColumns = columns.filter((column) => !source.key.includes(column));
  return { source, time, key: cells(source.key), value: cells(valueColumns) };
}

/** The records of all sources, in the order of their arrival. */
export function randomRecords(choice: Choices, sources: readonly Source[]): InputRecord[] {
  // DELIMITED reads an empty string as null.
  const isDelimited = sources.some(({ keyFormat, valueFormat }) => [keyFormat, valueFormat].includes("DELIMITED"));
  const strings = isDelimited ? ["x", "y", "Zz"] : ["x", "y", "Zz", ""];
  const nullRarity = choice.of([2, 4, 8]);
  const stepMsMax = choice.of([2, 4, 9]);
  let latest = choice.of([0, 100]);
  return Array.from({ length: 10 + choice.below(15 * sources.length + 10) }, () => {
    const source = choice.of(sources);
    latest += choice.below(stepMsMax + 1);
    const time = Math.max(0, latest - (choice.is(3) ? choice.below(disorderMsMax + 1) : 0));
    const { key, value } = recordOf(source, time, (column) =>
      !source.key.includes(column) && choice.is(nullRarity) ? null : cellOf(choice, column, strings),
    );
    const hasValue = !choice.is(source.kind === "TABLE" ? 5 : 10);
    return { source, time, key: choice.is(10) ? null : key, value: hasValue ? value : null };
  });
}

/** A last record for each stream, so late that no earlier record can still wait for a partner. */
export const closingRecords = (sources: readonly Source[]): InputRecord[] =>
  sources
    .filter(({ kind }) => kind === "STREAM")
    .map((source) => recordOf(source, closingTime, (column) => (columnTypes[column] === "STRING" ? "x" : 1)));
