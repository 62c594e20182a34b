// The connector `faker`, with the options of flink-faker: a source of realistic random rows, with an expression for
// each column. The library is loaded when the first such table is read.

import { dayMs, type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { casterOf } from "../../functions/cast/caster.ts";
import { type SqlType, stringType, typeText } from "../../types/index.ts";
import { timestampOf } from "../../values/calendar.ts";
import type { Row, Value } from "../../values/value.ts";
import { type ConnectedTable, type Connector, type ConnectorHost, insertsOnly } from "../connector.ts";
import { pacedSource } from "../datagen.ts";
import { TableOptions } from "../table-options.ts";
import { compileExpression, type FakeContext, fakedText, standInsOf } from "./expression.ts";

type Generate = (context: FakeContext) => Value;

const lengthMax = 10_000;
/** Shared by all tables, so that two of them can be joined on the names of a theme. */
const standIns: FakeContext["standIns"] = new Map();

/** An instant as a value of the type. Undefined: the type is no date or time. */
function instantAs(type: SqlType, ms: number, zone: TimeZone): Value | undefined {
  if (type.kind === "TIMESTAMP_LTZ") return timestampOf(ms, 0, type.precision);
  const local = zone.toLocal(ms);
  if (type.kind === "TIMESTAMP") return timestampOf(local, 0, type.precision);
  const days = Math.floor(local / dayMs);
  if (type.kind === "TIME") return Number(timestampOf(local - days * dayMs, 0, Math.min(3, type.precision)));
  return type.kind === "DATE" ? days : undefined;
}

function scalarOf(options: TableOptions, prefix: string, type: SqlType, zone: TimeZone): Generate {
  const option = `${prefix}.expression`;
  try {
    const fake = compileExpression(options.required(option));
    const cast = casterOf(stringType, type, zone);
    if (!cast) throw new Error(`an expression cannot make ${typeText(type)}`);
    return (context) => {
      const made = fake(context);
      const value =
        (made instanceof Date ? instantAs(type, made.getTime(), zone) : undefined) ?? cast(fakedText(made, context));
      if (value !== undefined && value !== null) return value;
      throw new SqlError("run", `'${option}' made '${fakedText(made, context)}', which is not ${typeText(type)}`);
    };
  } catch (error) {
    options.problem(`'${option}': ${(error as Error).message}`);
    return () => null;
  }
}

function valuesOf(options: TableOptions, prefix: string, type: SqlType, zone: TimeZone): Generate {
  if (type.kind === "ROW") {
    const fields = type.fields.map((field) => generatorOf(options, `${prefix}.${field.name}`, field.type, zone));
    return (context) => fields.map((field) => field(context));
  }
  if (type.kind !== "ARRAY" && type.kind !== "MAP" && type.kind !== "MULTISET")
    return scalarOf(options, prefix, type, zone);
  const length = options.number(`${prefix}.length`, 1, 0, lengthMax)!;
  const key =
    type.kind === "MAP"
      ? valuesOf(options, `${prefix}.key`, type.key, zone)
      : valuesOf(options, prefix, type.element, zone);
  if (type.kind === "ARRAY") return (context) => Array.from({ length }, () => key(context));
  const value = type.kind === "MAP" ? valuesOf(options, `${prefix}.value`, type.value, zone) : null;
  return (context) => {
    const entries = new Map<Value, Value>();
    for (let count = 0; count < length; count++) {
      const made = key(context);
      entries.set(made, value === null ? Number(entries.get(made) ?? 0) + 1 : value(context));
    }
    return { keys: [...entries.keys()], values: [...entries.values()] };
  };
}

function generatorOf(options: TableOptions, prefix: string, type: SqlType, zone: TimeZone): Generate {
  const generate = valuesOf(options, prefix, type, zone);
  const nullRate = Number(options.text(`${prefix}.null-rate`) ?? 0);
  if (!(nullRate >= 0 && nullRate <= 1)) options.problem(`'${prefix}.null-rate' is not a number from 0 to 1`);
  if (nullRate > 0 && !type.nullable) options.problem(`'${prefix}.null-rate' is set for a column that is NOT NULL`);
  return nullRate === 0 ? generate : (context) => (context.random() < nullRate ? null : generate(context));
}

function fakerTable({ columns, table }: ConnectedTable, zone: TimeZone) {
  const options = new TableOptions("faker", table.options);
  const rowsPerSecond = options.number("rows-per-second", 10_000, 1)!;
  const rows = options.number("number-of-rows", -1, -1)!;
  const generators = columns.map(({ name, type }) => generatorOf(options, `fields.${name}`, type, zone));
  // As flink-faker does, accept expressions for computed columns, and those that are left from removed ones.
  for (const name of table.options.keys()) if (/^fields\..*\.expression$/.test(name)) options.text(name);
  options.finish();
  return { rowsPerSecond, rowsMax: rows < 0 ? Number.POSITIVE_INFINITY : rows, generators };
}

/** Loads the library, and returns the function that makes a row with these columns. */
async function rowMaker(table: ConnectedTable, columns: readonly number[], host: ConnectorHost): Promise<() => Row> {
  const { faker } = await import("@faker-js/faker/locale/en");
  faker.seed(Math.floor(host.random() * 2 ** 32));
  const zone = timeZone(host.timeZone) ?? utc;
  const invented = new Set([...table.table.options.values()].flatMap(standInsOf));
  if (invented.size > 0) host.warn?.(`faker has no lists for ${[...invented].join(", ")}, and makes up names instead`);
  const context: FakeContext = { faker, zone, standIns, random: () => host.random(), now: () => host.now() };
  const { generators } = fakerTable(table, zone);
  return () => columns.map((column) => generators[column]!(context));
}

export const fakerConnector: Connector = {
  name: "faker",
  abilities: (table) => ({ ...insertsOnly(Number.isFinite(fakerTable(table, utc).rowsMax)), hasLookUp: true }),
  source: (table, columns, host) => ({
    run: async (output, signal, saved) =>
      pacedSource(fakerTable(table, utc), await rowMaker(table, columns, host), host).run(output, signal, saved),
  }),
  /** Each key is found once, with random values in the other columns. */
  lookUp(table, key, columns, host) {
    let makeRow: Promise<() => Row> | undefined;
    return {
      async find(values) {
        makeRow ??= rowMaker(table, columns, host);
        const row = (await makeRow)();
        return [columns.map((column, at) => (key.includes(column) ? values[key.indexOf(column)] : row[at]))];
      },
      close: async () => {},
    };
  },
};
