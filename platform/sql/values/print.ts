// Writes SQL values as text, as CAST to STRING does, or as Flink prints them in the rows of a result.

import type { TimeZone } from "@blumfeld/core/java";
import { decimalText, isoDate, javaDoubleText, javaFloatText } from "@blumfeld/core/java";
import { isExact, isInteger, type SqlType } from "../types/index.ts";
import { momentOf, timestampOf } from "./calendar.ts";
import { monthIntervalText, timeIntervalText, timestampText, timeText } from "./date-time-text.ts";
import type { MapValue, Value, Whole } from "./value.ts";

/** Writes a value that is not null as text. */
export type Printer = (value: Value) => string;

export interface PrintOptions {
  /** The setting `table.local-time-zone`, in which TIMESTAMP_LTZ is shown. */
  readonly zone: TimeZone;
  /** True: the text is for the printed rows of a result, where bytes look like `x'ff'`. False: it is what CAST returns, which reads bytes as UTF-8. */
  readonly isResult?: boolean;
}

/** The text that stands for null in the printed rows of a result. */
export const printedNull = "<NULL>";

export function printerOf(type: SqlType, options: PrintOptions): Printer {
  if (isInteger(type)) return String;
  if (isExact(type) && type.kind === "DECIMAL") return (value) => decimalText(value as Whole, type.scale);
  switch (type.kind) {
    case "BOOLEAN":
      return (value) => (value ? "TRUE" : "FALSE");
    case "FLOAT":
      return (value) => javaFloatText(value as number, "java17");
    case "DOUBLE":
      return (value) => javaDoubleText(value as number, "java17");
    case "DATE":
      return (value) => isoDate(value as number);
    case "TIME":
      return (value) => timeText(value as number, type.precision);
    case "TIMESTAMP":
      return (value) => timestampText(value as Whole, type.precision);
    case "TIMESTAMP_LTZ":
      return localPrinter(type.precision, options.zone);
    case "INTERVAL_MONTH":
      return (value) => monthIntervalText(value as number);
    case "INTERVAL_TIME":
      return (value) => timeIntervalText(value as Whole);
    case "BINARY":
    case "VARBINARY":
      return options.isResult ? (value) => `x'${hexOf(value as Uint8Array)}'` : (value) => utf8Of(value as Uint8Array);
    default:
      return constructedPrinter(type, options);
  }
}

export const hexOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("hex");

const utf8Of = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");

function localPrinter(precision: number, zone: TimeZone): Printer {
  return (value) => {
    const { ms, nanos } = momentOf(value as Whole, precision);
    return timestampText(timestampOf(zone.toLocal(ms), nanos, precision), precision);
  };
}

function constructedPrinter(type: SqlType, options: PrintOptions): Printer {
  switch (type.kind) {
    case "ARRAY": {
      const element = partPrinter(type.element, options);
      return (value) => `[${(value as readonly Value[]).map(element).join(", ")}]`;
    }
    case "ROW": {
      const fields = type.fields.map((field) => partPrinter(field.type, options));
      return (value) => `(${(value as readonly Value[]).map((each, index) => fields[index]!(each)).join(", ")})`;
    }
    case "STRUCTURED": {
      const fields = type.fields.map((field) => partPrinter(field.type, options));
      const named = (each: Value, index: number): string => `${type.fields[index]!.name}=${fields[index]!(each)}`;
      return (value) => `(${(value as readonly Value[]).map(named).join(", ")})`;
    }
    case "MAP":
      return mapPrinter(partPrinter(type.key, options), partPrinter(type.value, options));
    case "MULTISET":
      return mapPrinter(partPrinter(type.element, options), String);
    default:
      return String;
  }
}

function partPrinter(type: SqlType, options: PrintOptions): Printer {
  const print = printerOf(type, options);
  return (value) => (value === null ? "NULL" : print(value));
}

function mapPrinter(key: Printer, value: Printer): Printer {
  return (map) => {
    const { keys, values } = map as MapValue;
    return `{${keys.map((each, index) => `${key(each)}=${value(values[index]!)}`).join(", ")}}`;
  };
}
