// For tests: computes the expressions that were recorded with Flink's answers, and describes where the answers here differ.

import { isDeepStrictEqual } from "node:util";
import { type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import { type Place, SqlError } from "../../errors.ts";
import { parseQuery } from "../../syntax/index.ts";
import type { ExpressionNode, SelectNode } from "../../syntax/tree.ts";
import { mapType, type SqlType, stringType, typeText } from "../../types/index.ts";
import { type PlainJson, printedNull, printerOf, toPlainJson } from "../../values/index.ts";
import { fromPlainJson } from "../../values/test-support/from-plain-json.ts";
import type { Row } from "../../values/value.ts";
import { columnOf } from "../columns.ts";
import { compile } from "../compile.ts";
import { foldConstants } from "../fold.ts";
import { emptyScope } from "../scope.ts";
import { typeExpression, typeValue } from "../type-expression.ts";
import { type Step, stepsOf } from "./steps.ts";

interface Answer {
  readonly expr?: string;
  readonly sql?: string;
  readonly type?: string;
  readonly types?: readonly string[];
  readonly values?: readonly PlainJson[];
  readonly text?: readonly string[];
  readonly error?: { readonly stage: string; readonly message: string; readonly at?: readonly number[] };
}

export interface ExpressionCase {
  readonly id: string;
  readonly group?: string;
  readonly columns?: readonly (readonly [name: string, type: string])[];
  readonly rows?: readonly (readonly PlainJson[])[];
  /**
   * The only input row. A test case with several input rows has `rows` instead. If a test case has `row`, one query may select several expressions. The
   * recorded answer then has a value for each expression.
   */
  readonly row?: readonly PlainJson[];
  readonly config?: Readonly<Record<string, string>>;
  /** User-defined functions in Java that the case needs. Such cases are skipped. */
  readonly functions?: unknown;
  readonly results: readonly Answer[];
}

const select = (text: string): readonly ExpressionNode[] =>
  (parseQuery(`SELECT ${text}`).body as SelectNode).items.map((item) => item.value as ExpressionNode);

/** The type that a recorded text such as `INT NOT NULL` names. It is read by the parser of CAST, except for interval types, which CAST does not take. */
function typeOf(text: string): SqlType {
  if (text.startsWith("INTERVAL"))
    return { kind: /YEAR|MONTH/.test(text) ? "INTERVAL_MONTH" : "INTERVAL_TIME", text, nullable: true };
  if (text.startsWith("MAP<STRING, INTERVAL")) return mapType(stringType, typeOf(text.slice(12, -1)));
  // Recorded types from the Table API can have field names with line breaks, which the SQL parser refuses. So line breaks are replaced by other characters
  // before the type is parsed, and put back afterwards.
  const written = text.replaceAll("\n", "\u2424").replaceAll("\r", "\u240d");
  const row = typeExpression(select(`CAST(NULL AS ROW<v ${written}>)`)[0]!, emptyScope).type;
  const type = "fields" in row ? row.fields[0]!.type : row;
  if (written === text || type.kind !== "ROW") return type;
  const fields = type.fields.map((field) => ({
    ...field,
    name: field.name.replaceAll("\u2424", "\n").replaceAll("\u240d", "\r"),
  }));
  return { ...type, fields };
}

/**
 * Returns a recorded value as plain JSON. A value that JSON cannot hold was recorded as `{"java": text}`. For such a value, this returns the text if it is a
 * number, and otherwise undefined.
 */
function given(value: unknown): PlainJson | undefined {
  if (value === null || typeof value !== "object" || Array.isArray(value)) return value as PlainJson;
  const { java } = value as { readonly java?: unknown };
  return typeof java === "string" && /^-?[\d.]+(E-?\d+)?$/.test(java) ? java : undefined;
}

/** Whether two values are equal, or differ only in the last digit of a DOUBLE: functions such as SIN differ there between Java and JavaScript. */
function isClose(found: unknown, expected: unknown, type: SqlType): boolean {
  if (typeof found === "number" && typeof expected === "number") {
    if (type.kind === "FLOAT") return Math.fround(found) === Math.fround(expected);
    if (type.kind === "DOUBLE") return Math.abs(found - expected) <= 2e-15 * Math.abs(found);
  }
  if (type.kind === "ARRAY" && Array.isArray(found) && Array.isArray(expected) && found.length === expected.length)
    return found.every((each, index) => isClose(each, expected[index], type.element));
  // A map is recorded as an array of pairs.
  if (type.kind === "MAP" && Array.isArray(found) && Array.isArray(expected) && found.length === expected.length)
    return found.every(
      ([key, value], index) =>
        isClose(key, expected[index][0], type.key) && isClose(value, expected[index][1], type.value),
    );
  if (type.kind === "ROW" && Array.isArray(found) && Array.isArray(expected) && found.length === expected.length)
    return found.every((each, index) => isClose(each, expected[index], type.fields[index]!.type));
  return isDeepStrictEqual(found, expected);
}

interface Found {
  readonly types: readonly SqlType[];
  /** The values of the expressions, for each input row. */
  readonly rows: readonly (readonly PlainJson[])[];
  readonly texts: readonly string[];
  /** The calls that lead to the value for the input row with this index. */
  readonly steps: (row: number) => readonly Step[];
  readonly zone: TimeZone;
}

/** An input row for which an expression has another value here than in Flink, or is printed otherwise. */
export interface DifferingRow {
  readonly type: SqlType;
  readonly flinks: PlainJson;
  /** Whether the values are equal, and only their printed texts differ. */
  readonly isOnlyPrinted: boolean;
  readonly steps: readonly Step[];
  /** The session's time zone. */
  readonly zone: TimeZone;
}

export interface Difference {
  /** The expression, and how the answers differ. */
  readonly text: string;
  /** The message of Flink's error, if only Flink fails. */
  readonly flinksError?: string;
  /** The rows that differ. Missing: the difference is not one of values, but of types or errors. */
  readonly rows?: readonly DifferingRow[];
}

/**
 * Describes each answer that differs from Flink's, except for those that `isAllowed` accepts. Undefined: the case cannot run here, because it has Java
 * functions or values that only Java has.
 */
export function differencesIn(
  each: ExpressionCase,
  isAllowed: (difference: Difference) => boolean = () => false,
): readonly string[] | undefined {
  const columns = (each.columns ?? []).map(([name, type]) => ({ name, type: typeOf(type) }));
  const plain = (each.rows ?? (each.row === undefined ? [[]] : [each.row])).map((row) => row.map(given));
  if (each.functions !== undefined || plain.some((row) => row.includes(undefined))) return undefined;
  const rows = plain.map(
    (row): Row =>
      row.map((value, index) => fromPlainJson(asNumber(value!, columns[index]!.type), columns[index]!.type)),
  );
  // Flink's tests of comparisons use the time zone of Los Angeles, and its other tests UTC.
  const zoneName =
    each.config?.["table.local-time-zone"] ?? (each.group === "Comparison" ? "America/Los_Angeles" : "UTC");
  const context = { now: () => 1.7e12, random: Math.random, timeZone: zoneName, watermark: () => null };
  const scope = {
    ...emptyScope,
    column: (path: readonly string[], at: Parameters<typeof emptyScope.column>[1]) => columnOf(columns, path, at),
  };
  const compute = (text: string): Found => {
    const written = select(text).map((node) => typeValue(node, scope));
    const typed = written.map((expression) => foldConstants(expression, context));
    const types = typed.map(({ type }) => type);
    const compiled = typed.map((expression) => compile(expression, context));
    const computed = rows.map((row) => compiled.map((compute) => compute(row)));
    const zone = timeZone(zoneName) ?? utc;
    const print = printerOf(types[0]!, { zone, isResult: true });
    return {
      types,
      zone,
      rows: computed.map((row) => row.map((value, index) => toPlainJson(value, types[index]!))),
      texts: computed.map(([value]) => (value === null ? printedNull : print(value!))),
      steps: (row) => stepsOf(written[0]!, rows[row]!, context),
    };
  };
  return each.results.flatMap((answer) => {
    const text = answer.expr ?? answer.sql;
    const difference =
      text === undefined
        ? null
        : differenceIn(answer, answer.types === undefined ? `${text} AS v` : text, compute, each.row !== undefined);
    if (difference === null) return [];
    const described = `${text!.slice(0, 300)}: ${difference.text}`;
    return isAllowed({ ...difference, text: described }) ? [] : [described];
  });
}

const asNumber = (value: PlainJson, { kind }: SqlType): PlainJson =>
  (kind === "FLOAT" || kind === "DOUBLE") && typeof value === "string" && /\d/.test(value) ? Number(value) : value;

/** Whether the part of `text` that Flink marks lies apart from `own`, the place of the error here, and is invalid by itself. */
function isSecondError(text: string, flinks: readonly number[], own: Place, compute: (text: string) => Found): boolean {
  const [, column, , endColumn] = flinks as [number, number, number, number];
  if (column <= own.endColumn && endColumn >= own.column) return false;
  try {
    compute(`SELECT ${text}`.slice(column - 1, endColumn));
    return false;
  } catch (thrown) {
    if (!(thrown instanceof SqlError)) throw thrown;
    return thrown.stage === "validate";
  }
}

function differenceIn(
  answer: Answer,
  text: string,
  compute: (text: string) => Found,
  isList: boolean,
): Difference | null {
  const { error } = answer;
  // For a few expressions, Flink generates Java code that does not compile or that fails with a NullPointerException. Such an error is no answer to compare
  // with.
  if (error !== undefined && /CompileException|NullPointer/.test(error.message)) return null;
  let found: Found;
  try {
    found = compute(text);
  } catch (thrown) {
    if (!(thrown instanceof SqlError)) throw thrown;
    if (error === undefined) return { text: `fails in the stage ${thrown.stage}: ${thrown.message}` };
    if (thrown.stage !== error.stage && !isList)
      return { text: `fails in the stage ${thrown.stage}, not ${error.stage}: ${thrown.message}` };
    const at = thrown.at === null ? null : [thrown.at.line, thrown.at.column, thrown.at.endLine, thrown.at.endColumn];
    // Flink names line 0 if the error is in a CAST that it has added itself.
    if (error.at?.length !== 4 || error.at[0] === 0 || at === null || isDeepStrictEqual(at, error.at)) return null;
    const remark = isSecondError(text, error.at, thrown.at!, compute)
      ? "; the part that Flink marks is refused too"
      : "";
    return { text: `the error's place is ${at.join()}, not ${error.at.join()}: ${thrown.message}${remark}` };
  }
  if (error !== undefined) {
    // Flink reports a null in a NOT NULL column only when it writes the row. This project's result contains the null, and there is no error.
    if (error.message.includes("EnforcerException") && found.rows.some((row) => row.includes(null))) return null;
    const described = `is ${JSON.stringify(found.rows)}, and does not fail in the stage ${error.stage}: ${error.message.slice(0, 200)}`;
    return { text: described, flinksError: error.message };
  }
  return valueDifference(answer, found);
}

function valueDifference(answer: Answer, { rows, steps, texts, types, zone }: Found): Difference | null {
  const typeTexts = types.map(typeText);
  const expectedTypes = answer.types ?? [answer.type!];
  if (!isDeepStrictEqual(typeTexts, expectedTypes))
    return { text: `has the type ${typeTexts.join()}, not ${expectedTypes.join()}` };
  const found = answer.types === undefined ? rows.map((row) => row[0]!) : rows[0]!;
  const expected = answer.values!.map(given);
  const areWrong = found.map(
    (value, index) =>
      expected[index] !== undefined &&
      !isClose(value, asNumber(expected[index], types[index] ?? types[0]!), types[index] ?? types[0]!),
  );
  const valuesText = `is ${JSON.stringify(found)}, not ${JSON.stringify(expected)}`;
  if (found.length < expected.length) return { text: valuesText };
  const type = types[0]!;
  const expectedTexts = (type.kind !== "FLOAT" && type.kind !== "DOUBLE" && answer.text) || texts;
  const isWrong = areWrong.includes(true);
  // Flink prints only the last four digits of a year after 9999.
  const asFlink = texts.map((each) => each?.replace(/^\+\d+(\d{4}-\d\d-\d\d)/, "$1") ?? each);
  if (!isWrong && (isDeepStrictEqual(texts, expectedTexts) || isDeepStrictEqual(asFlink, expectedTexts))) return null;
  const text = isWrong ? valuesText : `is printed as ${JSON.stringify(texts)}, not ${JSON.stringify(expectedTexts)}`;
  if (answer.types !== undefined || texts.length !== expectedTexts.length) return { text };
  const isPrintedAlike = (row: number): boolean => [texts[row], asFlink[row]].includes(expectedTexts[row]);
  const differing = [...found.keys()].filter((row) => areWrong[row] || !isPrintedAlike(row));
  return {
    text,
    rows: differing.map((row) => ({
      type,
      flinks: answer.values![row]!,
      isOnlyPrinted: !areWrong[row],
      steps: steps(row),
      zone,
    })),
  };
}
