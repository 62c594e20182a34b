// Differences between Blumfeld and Flink that are allowed, because Flink's answer is wrong or depends on chance, and the few that Blumfeld has chosen.
// docs/reference/sql-and-flink.md lists them for users. A rule names the cause of a difference, so that it does not
// hide a fault of Blumfeld in the same function.
import { isDeepStrictEqual } from "node:util";
import { dateOf, dayMs, utc } from "@blumfeld/core/java";
import type { Difference, DifferingRow } from "@blumfeld/sql/expressions/test-support/golden-expressions.ts";
import { hasMisroundedTime } from "@blumfeld/sql/expressions/test-support/misrounded-times.ts";
import { msIn, type Step } from "@blumfeld/sql/expressions/test-support/steps.ts";
import { casterOf } from "@blumfeld/sql/functions/cast/caster.ts";
import type { ChangeItem, GoldenAnswer, GoldenCase } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { isBinary, isCharacter, isConstructed, isNumeric } from "@blumfeld/sql/types/index.ts";
import { distanceMsMax } from "@blumfeld/sql/values/calendar.ts";
import { type PlainJson, toPlainJson } from "@blumfeld/sql/values/plain-json.ts";
import type { MapValue, Value } from "@blumfeld/sql/values/value.ts";

/** Matches the refusal to compare two rows whose second fields, named EXPR$1, are a string and a number, in either order. */
const rowsOfTextAndNumber = String.raw`(?=.*\$1. (CHAR|VARCHAR|STRING))(?=.*\$1. (\w*INT\b|DECIMAL|FLOAT|DOUBLE))ROW<.*> cannot be compared by (=|<>)`;
/** Matches a comparison of two rows that begin with different constants, if the expression has no third row. */
const rowsOfDifferentConstants = String.raw`^(?!(?:.*ROW\(){3}).*ROW\((\d+), .* (=|<>) ROW\((?!\1,)\d+, `;

/** Faults that are known by the description of the difference. */
const described: readonly RegExp[] = [
  // Flink prints the entries of a map in the order of a hash table.
  /: is printed as .*\{.*=.*\}/,
  // ROUND and TRUNCATE of NaN and Infinity fail in Flink.
  /(ROUND|TRUNCATE)\(.*(NaN|Infinity).*does not fail in the stage run/,
  // This is a choice: Flink takes a CAST of a literal for a literal number of digits. Blumfeld keeps the type, which stored tables may have.
  /^(ROUND|TRUNCATE)\(.*, (CAST\()+-?\d+( AS \w+\))+\): has the type DECIMAL\(\d+, \d+\)((?: NOT NULL)?), not DECIMAL\(\d+, \d+\)\4$/,
  // Flink splits a character past U+FFFF into two halves.
  /JSON_QUOTE\(.*\\ud8.*, not .*\\u1[0-9a-f]{4}\\+ud/,
  // LAG writes a null into a column that Flink takes for NOT NULL, or Flink generates Java code that does not compile.
  /Flink's: (EnforcerException|CompileException|NullPointerException)/,
  // Flink does not check the type of the JSON text, and reads the address of a Java object as JSON.
  /: fails in the stage validate: JSON_(QUERY|VALUE) cannot be called with (ARRAY|MAP|ROW|BINARY|VARBINARY|BYTES|TIMESTAMP)\b/,
  // Flink does not check the type of the JSON text, and reads the digits of a DECIMAL as JSON. For other numbers, its generated code does not compile.
  /: fails in the stage validate: JSON_(QUERY|VALUE) cannot be called with DECIMAL\b/,
  // Both refuse to compare rows that have a text and a number in the same field. Flink notices it only when it plans the query.
  new RegExp(`: fails in the stage validate, not plan: ${rowsOfTextAndNumber}`),
  // Flink misses that type error if the rows begin with different constants, because its planner then knows the result.
  new RegExp(`${rowsOfDifferentConstants}.*: fails in the stage validate: ${rowsOfTextAndNumber}`),
  // Flink's planner drops what follows a constant in COALESCE, also a CAST that it refuses elsewhere.
  /^(?!(?:.*(?<!CAST\()CAST\(){2}.*: fails).*COALESCE\(-?\d[\d.e-]*, (TRY_)?CAST\(.*: fails in the stage plan: \S+ cannot be converted to/,
  // Both refuse the difference between a DATE and a TIMESTAMP_LTZ. Flink's planner drops the call if one is a constant NULL.
  /TIMESTAMPDIFF\(.*TO_TIMESTAMP_LTZ\('[^']*', '[^']*'\).*: fails in the stage plan: TIMESTAMPDIFF takes a TIMESTAMP_LTZ only/,
  // Both refuse a value without a JSON form when they plan the query. Flink first reports a type error in a call around it.
  /^(?!JSON_).+JSON_(ARRAY|OBJECT)\(.*: fails in the stage plan, not validate: JSON_\w+ has no JSON form/,
  // For a field of a value that is no row, Blumfeld marks the value with the field's name, and Flink may mark only the value.
  /: the error's place is (\d+,\d+),\d+,\d+, not \1,\d+,\d+: a value of type \w+ has no field/,
  // The expression has two errors, and Flink reports the other one.
  /: the error's place is .*; the part that Flink marks is refused too$/,
  // Both refuse to cast the text of a JSON constructor to a collection. Flink notices it only when it plans the query.
  /CAST\(JSON_(ARRAY|OBJECT)\(.*: fails in the stage validate, not plan: STRING cannot be converted to/,
  // Both refuse a call that cannot take the result of a NULLIF of a text and a number. Blumfeld reports the NULLIF first, and Flink the call around it.
  /^(?!NULLIF).+NULLIF\(.*: fails in the stage plan, not validate: NULLIF compares a string with a number/,
  // Both refuse a CASE of a number and a time. Flink notices it earlier if another call is around the CASE.
  /^(?!CASE).+CASE WHEN.*: fails in the stage plan, not validate: \w+ cannot be converted to (DATE|TIMESTAMP)/,
  // If a DECIMAL, such as the columns m and n, comes before a FLOAT, such as f, in COALESCE, Flink rounds it to a FLOAT.
  /COALESCE\([mn], .*(?:\bf\b|AS FLOAT).*: has the type (.*)DOUBLE(.*), not \1FLOAT\2$/,
  // Both refuse a field that ROW(…) does not have. Within POSITION, Flink's parser already does so.
  /POSITION\(\(ROW\(.*: fails in the stage validate, not parse: no column is named \w+; there are EXPR\$0/,
  // Both refuse an index after a number. Blumfeld's parser does so, and Flink when it checks the types.
  /\d\[.*: fails in the stage parse, not validate: '\[' does not fit here/,
  // Both refuse a JSON text that is no string. Flink notices it only when it plans the query.
  /: fails in the stage validate, not plan: JSON_EXISTS cannot be called with (?!CHAR|VARCHAR|STRING)/,
  // The query has two errors: its PATTERN cannot end, and a variable is missing from it. Flink reports the second.
  /\(ours: the PATTERN ends with a greedy quantifier.*; Flink's: SqlValidatorException: Table '\w+' not found\)$/,
  // Two strings on one line are an error, which Flink does not look for within a FILTER.
  /FILTER \(WHERE [^()]*' '.* instead of \{"error":null.*\(ours: Two strings follow each other/,
];

/** Crashes of Flink where Blumfeld has an answer: what the query or expression must contain, and Flink's message. */
const crashes: readonly (readonly [text: RegExp, message: RegExp])[] = [
  // Flink cannot look a key up in the result of these functions.
  [/MAP_(UNION|FROM_ARRAYS)\(.*\)\[/, /^ClassCastException: .*MapDataForMap\w+ cannot be cast to .*GenericMapData/],
  // Flink's planner takes a divisor for a literal although it is a call.
  [/ \/ /, /^ClassCastException: .*RexCall cannot be cast to .*RexLiteral/],
  // Flink's planner simplifies a CASE or a COALESCE, and then finds that the result has become NOT NULL.
  [/CASE WHEN|COALESCE\(/, /^AssertionError: Cannot add expression of different type to set/],
  // Flink's planner computes a comparison of two constant rows, and then finds that the result has become NOT NULL.
  [/ROW\(.* (=|<>) /, /^AssertionError: Conversion to relational algebra failed to preserve datatypes/],
  // Flink tries to compute all of two billion digits, or their number overflows.
  [/(ROUND|TRUNCATE)\(/, /^ArithmeticException: (BigInteger would overflow|Underflow|Overflow)/],
  // Flink takes a missing key of MAP[…] for -1, which INSTR refuses.
  [/INSTR\(.*MAP\[/, /^IllegalArgumentException: nthAppearance must be positive/],
  // Flink computes all arguments of COALESCE, also an invalid one after the first value.
  [/COALESCE\(.*TO_DATE\(/, /^IllegalArgumentException: Illegal pattern character/],
  // INSTR from the smallest INT calls itself without end.
  [/INSTR\(/, /^StackOverflowError/],
  // The end of the part that OVERLAY replaces overflows.
  [/OVERLAY\(/, /^StringIndexOutOfBoundsException: begin -2147\d{6},/],
  // TRY_CAST of NaN or Infinity to DECIMAL fails instead of giving NULL.
  [/TRY_CAST\(.* AS DECIMAL/, /^NumberFormatException: Character [NI] is neither a decimal digit/],
  // Flink's planner cannot cast a constant NaN or Infinity, although a job can cast the same value of a column.
  [/CAST\(.* AS FLOAT\).*: is \[.*(NaN|Infinity).*\], and does not fail/, /^NumberFormatException: Infinite or NaN/],
  // Flink renames the second of two columns with one name, and then fails on the old name if it is a window's bound.
  [/ AS window_(start|end)\b/, /^ValidationException: Field names must be unique. Found duplicates: \[window_/],
  // Flink's planner drops a column from ORDER BY if the condition leaves it only one value, and then misses an order.
  [
    /ORDER BY (\w+)( DESC)?\) AS r FROM t WHERE .*\b\1 (IS NULL|= )/,
    /^ValidationException: Over Agg: The window rank function requires order by clause with non-constant fields/,
  ],
  // No crash, but a choice: Blumfeld reads COUNT() as COUNT(*), and released programs may rely on that.
  [/COUNT\(\)/, /^SqlValidatorException: Invalid number of arguments to function 'COUNT'/],
  // Flink has no code for the difference between a TIMESTAMP_LTZ and a TIMESTAMP.
  [/TIMESTAMPDIFF\(/, /^CodeGenException: TIMESTAMP_LTZ only supports diff between the same type/],
  // No crash, but a gap: in batch mode, Flink has no DISTINCT aggregates for GROUP BY TUMBLE(…), HOP(…) and SESSION(…).
  [/DISTINCT.* GROUP BY .*(TUMBLE|HOP|SESSION)\(/, /^TableException: DISTINCT aggregates are currently not supported/],
  // Flink's TO_DATE fails on more digits than an INT holds.
  [/TO_DATE\(/, /^NumberFormatException: For input string: "\d{10,}"/],
  // Flink divides by the size of an empty string that BTRIM has left.
  [/TRIM\(BTRIM\(/, /^ArithmeticException: \/ by zero/],
  // Flink fails if the days of an interval overflow an INT. So far from 1970, Blumfeld gives NULL.
  [/TIMESTAMPADD\(WEEK/, /^ArithmeticException: integer overflow/],
  // Flink's parser has no FILTER for the aggregates of JSON.
  [/JSON_\w+AGG\([^)]*\) FILTER/, /^ParseException: Incorrect syntax near the keyword 'FILTER'/],
  // Flink's TIMESTAMPADD takes only integers.
  [
    /TIMESTAMPADD\(/,
    /^SqlValidatorException: Cannot apply 'TIMESTAMPADD' to arguments of type 'TIMESTAMPADD\(<[A-Z ]+>, <(DOUBLE|FLOAT|DECIMAL)/,
  ],
  // To compute a DISTINCT aggregate, Flink passes the other aggregates through MIN, which takes no multiset.
  [
    /COLLECT\(.*DISTINCT|DISTINCT.*COLLECT\(/,
    /^TableException: Min aggregate function does not support type: ''MULTISET/,
  ],
  // Flink picks a sum that cannot retract for a DISTINCT aggregate in some hopping windows.
  [/SUM\(DISTINCT.*HOP\(/, /^TableException: This function does not support retraction/],
  // Another gap: in batch mode, Flink has no GROUP BY SESSION(…).
  [/ GROUP BY .*SESSION\(/, /^TableException: Window SessionGroupWindow\(.*\) is not supported right now/],
];

const isKnown = ({ value }: Step): boolean => value !== null && value !== undefined;

/** Whether a call gives NULL although none of its arguments is NULL. */
const makesNull = ({ args, value }: Step): boolean => value === null && args.every(isKnown);

const isDated = ({ kind }: Step["type"]): boolean => kind === "DATE" || kind.startsWith("TIMESTAMP");

const averageMonthMs = (365.2425 * dayMs) / 12;

/** Roughly the milliseconds since 1970 that FROM_UNIXTIME, or a date or timestamp with an interval, should come to. NaN for other calls. */
function aimedMs({ args: [first, second], name }: Step): number {
  if (name === "FROM_UNIXTIME") return Number(first!.value) * 1000;
  if ((name !== "+" && name !== "-") || !second?.type.kind.startsWith("INTERVAL")) return Number.NaN;
  const intervalMs = Number(second.value) * (second.type.kind === "INTERVAL_MONTH" ? averageMonthMs : 1);
  return msIn(first!) + (name === "+" ? intervalMs : -intervalMs);
}

const yearAt = (ms: number): number => dateOf(Math.floor(ms / dayMs)).year;

/** Whether a date or timestamp, or one inside an array or row, is before the year 0. A TIMESTAMP_LTZ counts if it is so in some time zone. */
function hasNegativeYear(step: Step): boolean {
  if (isConstructed(step.type)) return step.args.some(hasNegativeYear);
  const zoneMs = step.type.kind === "TIMESTAMP_LTZ" ? dayMs : 0;
  return yearAt(msIn(step) - zoneMs) < 0;
}

function containsNull({ type, value }: Step): boolean {
  if (type.kind === "MAP") return (value as MapValue).values.includes(null);
  return type.kind === "ARRAY" && (value as readonly Value[]).includes(null);
}

const isCast = ({ name }: Step): boolean => name === "CAST" || name === "TRY_CAST";

/** Whether a call adds an interval to a date or timestamp that is NULL, or subtracts one from it. */
const movesNull = ({ args, name }: Step): boolean =>
  (name === "+" || name === "-") && args.some((arg) => isDated(arg.type) && arg.value === null);

/** The step as it was before a comparison converted it to the common type. */
const unconverted = (step: Step): Step => (step.name === "CAST" ? step.args[0]! : step);

/** Whether a value in the list of an IN equals the searched one when a CAST to the type of that has cut it. */
function isCutToSearched(searched: Step, listed: Step): boolean {
  if (!isKnown(searched) || !isKnown(listed) || searched.type.kind === listed.type.kind) return false;
  const lengthOf = ({ value }: Step): number => (value as string | Uint8Array).length;
  const isCut = ["CHAR", "BINARY"].includes(searched.type.kind)
    ? lengthOf(listed) > lengthOf(searched)
    : isNumeric(searched.type) && isNumeric(listed.type);
  return isCut && isDeepStrictEqual(casterOf(listed.type, searched.type, utc)?.(listed.value!), searched.value);
}

function isCutToElement(array: Step, searched: Step): boolean {
  if (!isKnown(array) || !isKnown(searched) || array.type.kind !== "ARRAY") return false;
  const cut = casterOf(searched.type, array.type.element, utc)?.(searched.value!);
  return typeof cut === "string" && !cut.startsWith(searched.value as string) && (array.value as Value[]).includes(cut);
}

/** Whether an array is made with ARRAY[…] or ARRAY_SLICE, or from a map that is made with MAP[…]. */
const isWrittenArray = ({ args, name }: Step): boolean =>
  ["ARRAY", "ARRAY_SLICE"].includes(name) || (["MAP_KEYS", "MAP_VALUES"].includes(name) && args[0]!.name === "MAP");

/** The last digit of these functions' results differs between Java and JavaScript. */
const approximateFunction = /^(LN|LOG\d*|EXP|POWER|A?(SIN|COS|TAN)[H2]?|COT)$/;

/** Whether two texts are equal, except that Flink's has neighbouring numbers. */
function differsInLastDigit(ours: string, flinks: string): boolean {
  const number = /(-?\d+\.\d+(?:E[+-]?\d+)?)/;
  const ownParts = ours.split(number);
  const flinksParts = flinks.split(number);
  const isNeighbour = (own: number, other: number): boolean =>
    other !== own && Math.abs(other - own) <= 2e-15 * Math.abs(own);
  return (
    ownParts.length === flinksParts.length &&
    ownParts.every((part, at) => part === flinksParts[at] || isNeighbour(Number(part), Number(flinksParts[at])))
  );
}

/** Whether Flink's value can come from the -1 that it has for a missing number, or the empty text for a missing text. */
function mayBeFiller(step: Step, { flinks, steps }: DifferingRow): boolean {
  if (step !== steps[0]) return true;
  if (isCharacter(step.type)) return flinks === "";
  return !isNumeric(step.type) || Number(flinks) === -1;
}

const roundsNullDate = ({ args: [date], name }: Step): boolean =>
  (name === "FLOOR" || name === "CEIL") && isDated(date!.type) && date!.value === null;

const roundsToComputedDigits = ({ args: [, digits], name, type }: Step): boolean =>
  (name === "ROUND" || name === "TRUNCATE") &&
  type.kind === "DECIMAL" &&
  digits !== undefined &&
  digits.name !== "literal";

const withoutTrailingZeros = (decimal: string): string => decimal.replace(/(\.\d*?)0*$/, "$1").replace(/\.$/, "");

/**
 * Whether Flink's result of rounding a DECIMAL only ignores its type: it is the same number with fewer digits after the point, or it has more digits before the
 * point than the type holds, which makes it NULL in Blumfeld.
 */
function ignoresDecimalType({ type, value }: Step, flinks: PlainJson): boolean {
  if (type.kind !== "DECIMAL" || typeof flinks !== "string") return false;
  if (value === null) return /\d+/.exec(flinks)![0].length > type.precision - type.scale;
  return withoutTrailingZeros(flinks) === withoutTrailingZeros(String(toPlainJson(value!, type)));
}

/** Calls for which Flink's value is wrong. A row may differ only if one of its calls is such a call, with such arguments. */
const wrongCalls: readonly ((step: Step, row: DifferingRow) => boolean)[] = [
  // Flink prints the entries of a map in the order of a hash table.
  (_step, { isOnlyPrinted, type }) => isOnlyPrinted && type.kind === "MAP",
  // Flink prints signs such as `)+)-` for a year before 0.
  (step, { isOnlyPrinted, steps }) => isOnlyPrinted && step === steps[0] && hasNegativeYear(step),
  (step) => isCast(step) && isCharacter(step.type) && hasNegativeYear(step.args[0]!),
  // Flink's calendar, which counts Julian days, is wrong before the year -4800.
  (step) => yearAt(msIn(step)) < -4800,
  // More than 273,000 years from 1970, Blumfeld gives NULL. Flink goes farther, until its months or days overflow.
  (step) => makesNull(step) && Math.abs(aimedMs(step)) > distanceMsMax,
  // If the number of digits is not a literal, Flink does not fit the result of ROUND and TRUNCATE to its type.
  (step, { flinks, isOnlyPrinted, steps: [result] }) =>
    roundsToComputedDigits(step) &&
    !isOnlyPrinted &&
    (ignoresDecimalType(result!, flinks) || (step !== result && makesNull(step))),
  // The hours, minutes and seconds of a DATE are 0. Flink takes its days for milliseconds.
  ({ args: [from], name, value }) => name === "EXTRACT" && from!.type.kind === "DATE" && value === 0,
  // For a text that does not fit the pattern, Flink's TO_DATE gives a day in the year 1705471, which some functions cut to 5471. If the expression gives a date
  // that is neither moved by an interval, nor rounded, nor chosen among several, it must be about that one.
  (step, { flinks, steps, type }) =>
    step.name === "TO_DATE" &&
    step.args.length === 2 &&
    makesNull(step) &&
    (!isDated(type) ||
      steps.some((each) => movesNull(each) || roundsNullDate(each) || ["GREATEST", "LEAST"].includes(each.name)) ||
      /^(\+170\d{4}|54[67]\d)-/.test(String(flinks))),
  // For a key that is missing in a map that was made with MAP[…], Flink gives -1 instead of NULL.
  ({ args: [map, key], name }) =>
    name === "ITEM" && map!.name === "MAP" && isKnown(map!) && !(map!.value as MapValue).keys.includes(key!.value!),
  // Past the end of the keys or values of such a map, or of such an array, Flink gives an empty text or -1 instead of NULL.
  (step, row) =>
    step.name === "ITEM" &&
    makesNull(step) &&
    mayBeFiller(step, row) &&
    isWrittenArray(step.args[0]!) &&
    Number(step.args[1]!.value) > (step.args[0]!.value as readonly Value[]).length,
  // Flink does so too if the whole slice is NULL.
  (step, row) =>
    step.name === "ITEM" &&
    step.args[0]!.name === "ARRAY_SLICE" &&
    step.args[0]!.value === null &&
    mayBeFiller(step, row),
  // A number that is too large for a DECIMAL becomes NULL. If the number is NOT NULL, Flink does not expect that, and goes on with -1.
  (step) => step.name === "CAST" && step.type.kind === "DECIMAL" && !step.type.nullable && makesNull(step),
  // If keys of MAP[…] turn out to be equal only when the query runs, Flink's map has the key twice.
  (step) =>
    step.name === "MAP" &&
    isKnown(step) &&
    (step.value as MapValue).keys.length < step.args.length / 2 &&
    step.args.some(({ name }, index) => index % 2 === 0 && name !== "literal"),
  // Flink cuts the values in the list of an IN to the type of the left side, and so finds 1 among (1.5, 7).
  ({ args: [searched, ...list], name, value }) =>
    name === "IN" &&
    value !== true &&
    list.some((listed) => isCutToSearched(unconverted(searched!), unconverted(listed))),
  // Flink cuts a searched text to the length of the array's elements, and so finds 'ab' in ARRAY['a'].
  ({ args: [array, searched], name, value }) =>
    name === "ARRAY_CONTAINS" && value === false && isCutToElement(array!, searched!),
  // The comparison of numbers allows for their last digit, but such a number may also be part of a text.
  ({ name }, { flinks, steps: [result] }) =>
    approximateFunction.test(name) &&
    typeof flinks === "string" &&
    typeof result!.value === "string" &&
    differsInLastDigit(result!.value, flinks),
  // PRINTF writes the address of a Java object.
  ({ args, name }) =>
    name === "PRINTF" && args.some((arg) => isKnown(arg) && (isConstructed(arg.type) || isBinary(arg.type))),
  // Whether two equal arrays or maps with a NULL in them are equal depends on how Flink happens to hold them in memory.
  ({ args, name, value }) => (name === "=" || name === "<>") && value === (name === "=") && args.every(containsNull),
  // Blumfeld writes the exponent of a VARIANT's number as that of any other number in JSON, with its plus sign.
  ({ args: [from], name, value }) =>
    name === "JSON_STRING" && from!.type.kind === "VARIANT" && /\dE\+/.test(String(value)),
  // A search from the smallest INT overflows, and begins at the greatest one.
  ({ args, name }) => (name === "LOCATE" || name === "POSITION") && args[2]?.value === -(2 ** 31),
];

const isFlinksFaultIn = (row: DifferingRow): boolean =>
  hasMisroundedTime(row) || row.steps.some((step) => wrongCalls.some((isWrong) => isWrong(step, row)));

export function isAllowed({ flinksError, rows, text }: Difference): boolean {
  if (described.some((fault) => fault.test(text))) return true;
  if (flinksError !== undefined) return crashes.some(([part, message]) => part.test(text) && message.test(flinksError));
  return rows?.every(isFlinksFaultIn) ?? false;
}

/** Replaces the values for which `isUnknown` is true by null, in the changes and in the rows that are left. */
function withNulls<Answer extends GoldenAnswer>(
  answer: Answer,
  isUnknown: (column: number, value: PlainJson) => boolean,
): Answer {
  const cleared = (row: readonly PlainJson[]) => row.map((value, column) => (isUnknown(column, value) ? null : value));
  const changelog = answer.changelog?.map(([item, kind, ...row]): ChangeItem => [item, kind, ...cleared(row)]);
  const table = answer.table?.map((row) => cleared(row as readonly PlainJson[]));
  table?.sort((one, other) => (JSON.stringify(one) < JSON.stringify(other) ? -1 : 1));
  return { ...answer, ...(changelog && { changelog }), ...(table && { table }) };
}

/**
 * Leaves out the values of processing time, which are those of the wall clock. Only the changes can then be compared, and not the rows that are left: Flink
 * reads the clock again when it withdraws a row, so the withdrawal matches no row.
 */
export function withoutClock<Answer extends GoldenAnswer>(answer: Answer): Answer {
  const isClock = (answer.schema ?? []).map(([, type]) => type.endsWith("*PROCTIME*"));
  return isClock.includes(true) ? withNulls({ ...answer, table: undefined }, (column) => isClock[column]!) : answer;
}

/** Replaces a variance of 0 by null. Flink may give null for it, if rounding errors of withdrawn rows have left it below 0. */
export function withoutZeroVariances<Answer extends GoldenAnswer>(answer: Answer, flinks: GoldenCase): Answer {
  const names = [...flinks.query!.matchAll(/(?:VAR|STDDEV)_\w+\([^)]*\)(?: FILTER \(.*?\))? AS (\w+)/g)].map(
    ([, name]) => name,
  );
  const withdraws = flinks.changelog?.some(([, kind]) => kind.startsWith("-")) === true;
  if (names.length === 0 || !withdraws) return answer;
  return withNulls(answer, (column, value) => names.includes(answer.schema![column]![0]) && Number(value) === 0);
}

/**
 * Corrects VAR_SAMP and STDDEV_SAMP, which are null for a single row. If their column is NOT NULL, Flink takes them for NOT NULL too, and may give -1, which is
 * no variance, instead of null.
 */
export function withTrueSamples(answer: GoldenCase): GoldenCase {
  if (answer.schema === undefined) return answer;
  const samples = [...(answer.query ?? "").matchAll(/(?:VAR|STDDEV)_SAMP\(\w+\) AS (\w+)/g)].map(([, name]) => name);
  const schema = answer.schema.map(
    ([name, type]) => [name, samples.includes(name) ? type.replace(/ NOT NULL$/, "") : type] as const,
  );
  if (samples.length === 0) return answer;
  return withNulls(
    { ...answer, schema },
    (column, value) => samples.includes(schema[column]![0]) && Number(value) === -1,
  );
}

/**
 * Replaces -1 by null in LAG and LEAD with a default. Flink takes them for NOT NULL, and gives -1 if the other row's value is null. The table may contain -1
 * too, so this is applied to both answers.
 */
export function withoutNullLags<Answer extends GoldenAnswer>(answer: Answer, { query = "" }: GoldenCase): Answer {
  const names = [...query.matchAll(/(?:LAG|LEAD)\(\w+, \d+, .*?\) OVER (?:\w+|\(.*?\)) AS (\w+)/g)].map(
    ([, name]) => name,
  );
  if (names.length === 0 || answer.schema === undefined) return answer;
  return withNulls(answer, (column, value) => names.includes(answer.schema![column]![0]) && Number(value) === -1);
}
