// The columns and rows over which random expressions are computed: a column for most types, with values at the edge of what the type holds.
import type { PlainJson } from "@blumfeld/sql/values/plain-json.ts";
import type { Choices } from "./choices.ts";

interface ColumnValues {
  readonly name: string;
  readonly type: string;
  readonly values: readonly PlainJson[];
}

const column = (name: string, type: string, ...values: PlainJson[]): ColumnValues => ({ name, type, values });

const columns: readonly ColumnValues[] = [
  column("y", "TINYINT", 7, -7, 1, 0, 127, -128, 3),
  column("s", "SMALLINT", 300, -300, 1, 0, 32767, -32768, 2),
  column("i", "INT", 70000, -70000, 1, 0, 2147483647, -2147483648, 2, 4, -1),
  column("b", "BIGINT", "9007199254740993", "-5", "1", "0", "9223372036854775807", "-9223372036854775808", "3"),
  column("f", "FLOAT", 2.5, -2.5, 0.1, 0, 3.4028235e38, 1.4e-45, 16777216, 1e-5),
  column("d", "DOUBLE", 2.5, -2.5, 0.1, 0, 1.7976931348623157e308, 5e-324, 1e7, 123456.789, "NaN", "Infinity"),
  column("m", "DECIMAL(10, 2)", "12.34", "-12.35", "0.50", "0.00", "99999999.99", "-99999999.99", "1.00"),
  column(
    "n",
    "DECIMAL(38, 18)",
    "3.141592653589793238",
    "-0.000000000000000001",
    "1.000000000000000000",
    "99999999999999999999.999999999999999999",
  ),
  column("o", "BOOLEAN", true, false),
  column(
    "t",
    "STRING",
    "Hello, World",
    "𝄞 naïve é straße",
    "",
    "a,b,,c",
    " 12 ",
    "ab",
    "İI ıi ß ǅ ΣΑΣ",
    "2020-02-29 10:11:12",
    "-7.5e2",
    "true",
    "x=1,y=2",
  ),
  column("u", "STRING", "o", "e", "", ",", "a", "\\d+", "日本", "%a%", " ", "l"),
  column("c", "CHAR(5)", "ab   ", "xy   ", "     ", "12345", "ß    "),
  column("v", "VARCHAR(10)", "ab", "", "  x ", "0123456789", "日本語", "7"),
  column("x", "BYTES", "00ff10", "", "68656c6c6f", "c3a9"),
  column("e", "DATE", "2020-02-29", "2021-01-01", "1582-10-10", "9999-12-31", "1969-12-31", "2019-12-30"),
  column("h", "TIME", "23:59:59", "00:00:00", "12:34:56", "01:02:03"),
  column(
    "p",
    "TIMESTAMP(3)",
    "2020-02-29 23:59:59.999",
    "2019-12-30 00:00:00.000",
    "1970-01-01 00:00:00.000",
    "1969-12-31 23:59:59.999",
    "2020-03-08 02:30:00.000",
  ),
  column(
    "q",
    "TIMESTAMP(9)",
    "2020-02-29 23:59:59.123456789",
    "1969-12-31 23:59:59.999999999",
    "0001-01-01 12:00:00.000000000",
    "2020-11-01 01:30:00.500000000",
  ),
  column(
    "z",
    "TIMESTAMP_LTZ(3)",
    "2020-03-08 06:59:59.999Z",
    "2020-11-01 05:30:00.000Z",
    "1969-12-31 23:59:59.999Z",
    "2038-01-19 03:14:08.000Z",
  ),
  column("k", "ARRAY<INT>", [1, 2, 3], [], [3, null, 1, 3], [-1], [5, 4]),
  column("l", "ARRAY<STRING>", ["a", "b"], [], ["b", null, "a", "b"], [""]),
  column(
    "g",
    "MAP<STRING, INT>",
    [
      ["a", 1],
      ["b", 2],
    ],
    [],
    [["a", null]],
  ),
  column("r", "ROW<a INT, b STRING>", [1, "x"], [null, "y"], [3, null]),
  column(
    "j",
    "STRING",
    '{"a":1,"b":[1,2,{"c":"x"}],"n":null,"t":true,"f":1.50,"s":"q\\"u"}',
    "[]",
    "not json",
    "",
    '{"a":{"b":9007199254740993}}',
    "[1,[2,3]]",
    '"text"',
    "12",
  ),
];

/** Makes a table with all columns and some rows. The last row is null in most columns. */
export function randomTable(choice: Choices, rowCount: number) {
  const rows = Array.from({ length: rowCount }, (_, number) =>
    columns.map(({ values }) => (choice.is(number === rowCount - 1 ? 1 : 12) ? null : choice.of(values))),
  );
  return { columns: columns.map(({ name, type }) => [name, type] as const), rows };
}
