import { seededRandom } from "@blumfeld/core/base";
import { JsonCursor } from "@blumfeld/core/json";
import { expect, test } from "vitest";
import { type Field, rowType, type SqlType, stringType } from "../../types/index.ts";
import { type JsonReadOptions, rowReader } from "./read-values.ts";
import { usualRecordReader } from "./usual-records.ts";

const plain = (kind: string, more: object = {}): SqlType => ({ kind, nullable: true, ...more }) as SqlType;

/** For each field, its type and the JSON of a value that fits it. */
const samples: Readonly<Record<string, readonly [SqlType, string]>> = {
  tiny: [plain("TINYINT"), "-128"],
  small: [plain("SMALLINT"), "32767"],
  int: [plain("INT"), "2147483647"],
  big: [plain("BIGINT"), "999999999999999"],
  ok: [plain("BOOLEAN"), "true"],
  ratio: [plain("DOUBLE"), "-1.5e3"],
  price: [plain("DECIMAL", { precision: 4, scale: 2 }), "99.99"],
  share: [plain("DECIMAL", { precision: 2, scale: 2 }), "0.5"],
  'a.b ("c")': [stringType, '"Zoë, and a long text"'],
  due: [plain("DATE"), '"2026-01-31"'],
  at: [plain("TIME", { precision: 0 }), '"12:30:00"'],
  placed: [plain("TIMESTAMP", { precision: 3 }), '"2026-01-31 12:30:00.5"'],
  tags: [plain("ARRAY", { element: stringType }), "null"],
};
const scalars: readonly Field[] = Object.entries(samples).map(([name, [type]]) => ({ name, type }));
const columns: readonly Field[] = [
  ...scalars.slice(0, 6),
  { name: "inner", type: rowType(scalars) },
  ...scalars.slice(6),
];
const otherValues =
  String.raw`null 0 -0 01 128 -129 32768 -2147483649 9007199254740993 1.0 1. 1e2 100.5 99.995 false nul "" "1" "a\"b" "a\\" "2026-02-30" [] ["a"] {} {"tiny":1,}`.split(
    " ",
  );

test("a usual record gives the row that the cursor gives, and no record that it would refuse or count is usual", () => {
  const random = seededRandom(1);
  const isRare = (): boolean => random.below(60) === 0;
  const valueFor = ({ name, type }: Field): string => {
    if (isRare()) return otherValues[random.below(otherValues.length)]!;
    return "fields" in type ? objectOf(type.fields) : samples[name]![1];
  };
  const objectOf = (fields: readonly Field[]): string => {
    const space = random.below(2) === 0 ? "" : " ";
    const chosen = fields
      .filter(() => !isRare())
      .map((field) => (isRare() ? fields[random.below(fields.length)]! : field));
    return `{${chosen.map((field) => `${JSON.stringify(field.name)}:${space}${valueFor(field)}`).join(`,${space}`)}}`;
  };
  const damaged = (text: string): string => {
    const at = random.below(text.length);
    return text.slice(0, at) + ["", ",", '"', "}", "\t", "\\", "0"][random.below(7)] + text.slice(at + random.below(2));
  };
  const changed = (reason: string): never => expect.unreachable(reason);
  const options: JsonReadOptions = {
    timestamps: "SQL",
    failsOnMissingField: false,
    ignoresErrors: false,
    table: { changed },
  };
  const cursor = new JsonCursor();
  for (const wanted of [[...columns.keys()], [9, 0], [6], []]) {
    const readUsual = usualRecordReader(columns, wanted, options);
    const read = rowReader(
      wanted.map((at) => columns[at]!),
      options,
      null,
    );
    let usualCount = 0;
    for (let count = 0; count < 2000; count++) {
      const text = count % 2 === 0 ? objectOf(columns) : damaged(objectOf(columns));
      const row = readUsual(text);
      if (row === undefined) continue;
      usualCount++;
      cursor.load(text);
      expect(row, text).toEqual(read(cursor));
    }
    expect(usualCount).toBeGreaterThan(300);
  }
});
