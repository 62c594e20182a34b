// The column types of PostgreSQL and MariaDB that the check copies, each with its edge values as SQL literals.
import { seededRandom } from "@blumfeld/core/base";
import type { Kind } from "./meaning.ts";

export type DatabaseName = "PostgreSQL" | "MariaDB";

export interface Column {
  readonly database: DatabaseName;
  /** The type, followed by a comma and a remark if the type has several entries. */
  readonly name: string;
  readonly type: string;
  readonly kind: Kind;
  readonly isArray: boolean;
  readonly values: readonly string[];
  /** Whether the check may make the column a part of the primary key. */
  readonly canBeKey: boolean;
}

/** The name, the kind, and the values. A value is a string literal, unless it begins with `=`. */
type Entry = readonly [name: string, kind: Kind, ...values: string[]];

/** Text that PostgreSQL cannot compress, so it is stored outside of its row (TOAST). */
const longText = seededRandom(1).bytes(9000).toString("base64");
const manyFloats = `{${Array.from({ length: 2000 }, (_, index) => Math.sqrt(index + 2)).join(",")}}`;
const texts = ["", " padded ", "😀 ü 漢 \u202e", "a'b\"c\\d", "line\nbreak\ttab", "null", "NULL", "007", "1e3", "true"];
const json = ['{"a": [1, 2.50, null], "b": "ü"}', '{"id": 1234567890123456789}', "[]", '"text"', "null", "1.0"];
const int64 = ["-9223372036854775808", "9223372036854775807", "9007199254740993", "0"];
const float64 = ["0.1", "-1.7976931348623157e308", "2.2250738585072014e-308", "0.30000000000000004", "1e21", "3"];
const dates = ["2025-01-13", "1970-01-01", "1969-12-31", "2024-02-29", "1582-10-10", "1000-01-01", "9999-12-31"];
const seconds = ["2025-01-13 10:00:00", "1969-12-31 23:59:59", "2025-03-30 02:30:00", "1900-01-01 00:00:00"];
const milliseconds = ["2025-01-13 10:00:00.123", "1969-12-31 23:59:59.999", "1970-01-01 00:00:00"];
const microseconds = ["2025-01-13 10:00:00.123456", "1969-12-31 23:59:59.999999", "1970-01-01 00:00:00.000001"];
const farTimes = ["9999-12-31 23:59:59", "1000-01-01 00:00:00"];
const uuids = ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "00000000-0000-0000-0000-000000000000"];

const shared: readonly Entry[] = [
  ["smallint", "number", "-32768", "32767", "0"],
  ["integer", "number", "-2147483648", "2147483647", "0"],
  ["bigint", "number", ...int64],
  ["decimal(10,2)", "number", "12.34", "-99999999.99", "0", "0.01", "1.28"],
  ["decimal(18,0)", "number", "999999999999999999", "-1", "128"],
  ["decimal(38,10)", "number", "1234567890123456789012345678.0123456789", "-0.0000000001"],
  ["decimal(65,30)", "number", `${"9".repeat(35)}.${"9".repeat(30)}`, `-0.${"0".repeat(29)}1`],
  ["double precision", "float64", ...float64],
  ["varchar(40)", "text", ...texts],
  ["char(5)", "padded", "ab", "abcde", "", "ü😀"],
  ["text", "text", ...texts],
  ["text, long", "text", longText, "short"],
  ["json", "json", ...json],
  ["uuid", "text", ...uuids],
  ["date", "date", ...dates],
  ["time(0)", "time", "00:00:00", "23:59:59", "10:11:12"],
  ["time(3)", "time", "00:00:00.001", "23:59:59.999"],
  ["time(6)", "time", "00:00:00.000001", "23:59:59.999999"],
];

const postgresql: readonly Entry[] = [
  ["boolean", "boolean", "true", "false"],
  ["oid", "number", "0", "4294967295"],
  ["numeric", "number", "12.34", "-0.000001", "0", "1000000", "12345678901234567890.5"],
  ["numeric, many digits", "number", `${"1234567890".repeat(8)}.5`, `0.${"0".repeat(40)}1`],
  ["numeric, not finite", "number", "1.5", "NaN", "Infinity", "-Infinity"],
  ["numeric(10,2), not finite", "number", "1.5", "NaN"],
  ["numeric(3,-2)", "number", "12300", "-100"],
  ["numeric(2,4)", "number", "0.0012", "-0.0099"],
  ["money", "number", "12.34", "-92233720368547758.08", "1000"],
  ["real", "float32", "0.1", "3.4028235e38", "-1.17549435e-38", "16777216", "1.2345678"],
  ["real, not finite", "float32", "NaN", "Infinity", "-Infinity"],
  ["double precision, not finite", "float64", "NaN", "Infinity", "-Infinity"],
  ["name", "text", "name", "Ü"],
  ["citext", "text", "MiXed", "ü"],
  ["mood", "text", "sad", "so, so", "Ü"],
  ["positive", "number", "1.50", "99.99"],
  ["jsonb", "json", ...json],
  ["xml", "text", "<a b='1'>ü &amp; x</a>", "plain"],
  ["bytea", "bytes", "\\x", "\\x00ff5c27", "\\xc328", "abc"],
  ["bit(1)", "bits", "0", "1"],
  ["bit(12)", "bits", "100000000001", "000000000000", "000011110000"],
  ["bit varying(20)", "bits", "1", "101", "10000000000000000001"],
  ["bit varying(20), leading zeros", "bitString", "0010", "0", ""],
  ["date, outside 1 to 9999", "date", "0044-03-15 BC", "10000-01-01"],
  ["date, not finite", "date", "infinity", "-infinity"],
  ["time(0), end of day", "time", "24:00:00"],
  ["timetz", "zonedTime", "10:00:00+00", "23:59:59.999999+00"],
  ["timetz, with an offset", "zonedTime", "10:00:00+05:45", "23:30:00-03"],
  ["timestamp(0)", "timestamp", ...seconds],
  ["timestamp(3)", "timestamp", ...milliseconds],
  ["timestamp(6)", "timestamp", ...microseconds],
  ["timestamp(6), far from 1970", "timestamp", ...farTimes],
  ["timestamp(6), outside 1 to 9999", "timestamp", "0044-03-15 12:00:00 BC", "10000-01-01 00:00:00"],
  ["timestamp(6), not finite", "timestamp", "infinity", "-infinity"],
  ["timestamptz(3)", "timestamp", "2025-01-13 10:00:00.123+05:45", "1969-12-31 23:59:59.999+00"],
  ["timestamptz(6)", "timestamp", "2025-01-13 10:00:00.123456-03:30", "1883-11-18 12:00:00+00"],
  ["timestamptz(6), not finite", "timestamp", "infinity", "-infinity"],
  ["interval", "interval", "1 second", "-00:00:00.000001", "100:30:00", "0"],
  ["interval, with days and months", "interval", "1 day", "1 year 2 months -3 days 04:05:06.5"],
  ["interval, of a million years", "interval", "1000000 years"],
  ["inet", "text", "192.168.0.1", "10.0.0.1/8", "2001:db8::1"],
  ["cidr", "text", "10.0.0.0/8", "2001:db8::/32"],
  ["macaddr", "text", "08:00:2b:01:02:03"],
  ["macaddr8", "text", "08:00:2b:01:02:03:04:05"],
  ["int4range", "text", "[1,5)", "empty", "(,3)"],
  ["int8range", "text", "[9007199254740993,)"],
  ["numrange", "text", "(1.50,2]"],
  ["daterange", "text", "[2025-01-13,2025-02-01)"],
  ["tsrange", "text", "[2025-01-13 10:00:00.123456,)"],
  ["tstzrange", "text", "[2025-01-13 10:00:00+02,)"],
  ["int4multirange", "text", "{[1,3),[5,7)}"],
  ["ltree", "text", "a.b.c"],
  ["tsvector", "text", "a:1 fat:2A"],
  ["tsquery", "text", "a & !b"],
  ["jsonpath", "text", "$.a[*]"],
  ["pg_lsn", "text", "16/B374D848"],
  ["hstore", "map", 'a=>1, "b c"=>"\\"ü"', ""],
  ["hstore, with null", "map", "a=>NULL"],
  ["point", "point", "(1.5,-0.1)"],
  ["line", "text", "{1,2,3}"],
  ["lseg", "text", "[(0,0),(1,1)]"],
  ["box", "text", "(1,1),(0,0)"],
  ["path", "text", "[(0,0),(1,1)]"],
  ["polygon", "text", "((0,0),(1,1),(1,0))"],
  ["circle", "text", "<(0,0),2>"],
  ["pair", "text", '(1,"a b")'],
  ["integer[]", "number", "{1,-2}", "{}"],
  ["integer[], with null", "number", "{1,NULL}"],
  ["integer[], of two dimensions", "number", "{{1,2},{3,4}}"],
  ["bigint[]", "number", `{${int64.join(",")}}`],
  ["numeric(10,2)[]", "number", "{12.34,-0.01}"],
  ["numeric[]", "number", "{12.34,1}"],
  ["double precision[]", "float64", "{0.1,1e21}"],
  ["double precision[], long", "float64", manyFloats],
  ["boolean[]", "boolean", "{t,f}"],
  ["text[]", "text", '{"a,b","","NULL","c\\"d\\\\",ü,"{x}"}'],
  ["uuid[]", "text", `{${uuids.join(",")}}`],
  ["jsonb[]", "json", '{"{\\"a\\": 1}"}'],
  ["mood[]", "text", '{sad,"so, so"}'],
  ["bytea[]", "bytes", '{"\\\\x00ff"}'],
  ["date[]", "date", "{2025-01-13,1969-12-31}"],
  ["time(6)[]", "time", "{10:00:00.000001}"],
  ["timestamp(6)[]", "timestamp", '{"2025-01-13 10:00:00.123456"}'],
  ["timestamptz(6)[]", "timestamp", '{"2025-01-13 10:00:00.123456+02"}'],
];

/** The types of `postgresql` that are not built in. */
export const postgresqlTypes = `
  CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION ltree;
  CREATE TYPE mood AS ENUM ('sad', 'so, so', 'Ü');
  CREATE TYPE pair AS (n integer, t text);
  CREATE DOMAIN positive AS numeric(4,2) CHECK (VALUE > 0)`;

const bytes = ["=x''", "=x'00ff5c27'", "=x'c328'", "abc"];
const shape = (text: string): string => `=ST_GeomFromText('${text}')`;

const mariadb: readonly Entry[] = [
  ["boolean", "boolean", "1", "0"],
  ["boolean, other numbers", "number", "2", "-128"],
  ["tinyint", "number", "-128", "127"],
  ["tinyint unsigned", "number", "255", "0"],
  ["smallint unsigned", "number", "65535"],
  ["mediumint", "number", "-8388608", "8388607"],
  ["mediumint unsigned", "number", "16777215"],
  ["integer unsigned", "number", "4294967295"],
  ["integer(5) zerofill", "number", "42"],
  ["bigint unsigned", "number", "9223372036854775807", "0"],
  ["bigint unsigned, from 2^63", "number", "9223372036854775808", "18446744073709551615"],
  ["float", "float32", "0.1", "3.4e38", "-1.17549435e-38", "16777216", "1.2345678"],
  ["float(7,3)", "float32", "1234.567", "-0.001"],
  ["double(10,3)", "float64", "1234567.875", "-0.125"],
  ["tinytext", "text", "ü😀"],
  ["mediumtext", "text", "ü😀"],
  ["longtext", "text", "ü😀"],
  ["text, with U+0000", "text", "=concat('a', char(0 using utf8mb4), 'b')"],
  ["varchar(10) character set latin1", "text", "ü€ÿ"],
  ["varchar(10) character set utf16", "text", "ü😀"],
  ["varchar(10) character set sjis", "text", "漢字"],
  ["varchar(10) collate utf8mb4_bin", "text", "aB", "Ab"],
  ["enum('a','b, c','Ü','1')", "text", "a", "b, c", "Ü", "1"],
  ["set('a','b','Ü')", "text", "", "a,Ü"],
  ["inet4", "text", "192.168.0.1", "10.0.0.0"],
  ["inet6", "text", "2001:db8::1", "::ffff:192.168.0.1", "2001:db8::"],
  ["binary(4)", "bytes", ...bytes],
  ["varbinary(10)", "bytes", ...bytes],
  ["tinyblob", "bytes", ...bytes],
  ["blob", "bytes", ...bytes],
  ["mediumblob", "bytes", ...bytes],
  ["longblob", "bytes", ...bytes],
  ["bit(1)", "bits", "=b'0'", "=b'1'"],
  ["bit(12)", "bits", "=b'100000000001'", "=b'0'", "=b'11110000'"],
  ["bit(64)", "bits", `=b'${"1".repeat(63)}0'`],
  ["year", "year", "1901", "2155", "=0"],
  ["date, below the year 100", "date", "0001-01-01", "0099-12-31"],
  ["date, zero", "date", "0000-00-00", "2025-00-00"],
  ["time(6), outside one day", "time", "838:59:59", "-838:59:59", "-00:00:00.000001"],
  ["datetime(0)", "timestamp", ...seconds],
  ["datetime(3)", "timestamp", ...milliseconds],
  ["datetime(6)", "timestamp", ...microseconds],
  ["datetime(6), far from 1970", "timestamp", ...farTimes],
  ["datetime(0), zero", "timestamp", "0000-00-00 00:00:00"],
  ["timestamp(0)", "timestamp", "1970-01-01 00:00:01", "2038-01-19 03:14:07", "2025-03-30 02:30:00"],
  ["timestamp(6)", "timestamp", "2025-01-13 10:00:00.123456"],
  ["timestamp(0), zero", "timestamp", "0000-00-00 00:00:00"],
  ["point", "shape", shape("POINT(1.5 -0.1)")],
  ["linestring", "shape", shape("LINESTRING(0 0,1 1)")],
  ["polygon", "shape", shape("POLYGON((0 0,1 1,1 0,0 0))")],
  ["multipoint", "shape", shape("MULTIPOINT(0 0,1 1)")],
  ["multilinestring", "shape", shape("MULTILINESTRING((0 0,1 1))")],
  ["multipolygon", "shape", shape("MULTIPOLYGON(((0 0,1 1,1 0,0 0)))")],
  ["geometrycollection", "shape", shape("GEOMETRYCOLLECTION(POINT(1 1))")],
  ["geometry", "shape", "=ST_GeomFromText('POINT(1 2)', 4326)"],
];

const keyTypes = /^(smallint|integer|bigint|decimal\(10,2\)|uuid|date|time\(3\)|(timestamp|datetime)\(3\))$/;

function columnsOf(database: DatabaseName, entries: readonly Entry[]): Column[] {
  const escaped = (text: string): string => (database === "MariaDB" ? text.replaceAll("\\", "\\\\") : text);
  const literal = (value: string): string =>
    value.startsWith("=") ? value.slice(1) : `'${escaped(value).replaceAll("'", "''")}'`;
  return entries.map(([name, kind, ...values]) => {
    const type = name.replace(/, [^']*$/, "");
    const isArray = type.endsWith("[]");
    return { database, name, type, kind, isArray, values: values.map(literal), canBeKey: keyTypes.test(name) };
  });
}

export const columns: readonly Column[] = [
  ...columnsOf("PostgreSQL", [...shared, ...postgresql]),
  ...columnsOf("MariaDB", [...shared, ...mariadb]),
];
