// Tests that JSON without a schema is refused if a part of it would be lost, unless Kafka's behaviour is asked for.
import { expect, test } from "vitest";
import { plainFromJson, readPlain } from "./plain-json.ts";

test.each([
  "1234567890123456789.0",
  "9007199254740993.0",
  "12345678901234567.89",
  "99999999999999.9999",
  "0.99999999999999999999",
  "1e400",
  "-1e-400",
])("%s is refused, because it would become another integer or infinite", (number) => {
  expect(() => plainFromJson(`{"n":${number}}`)).toThrow(`would become ${Number(number)}`);
  expect(readPlain(`[${number}]`)).toEqual([Number(number)]);
});

test.each(["3.0", "0.0", "1e23", "6.0221407599999999e+23", "1152921504606846976.0", "3.3333333333333333333"])(
  "%s is read as the nearest double",
  (number) => expect(plainFromJson(`[${number}]`)).toEqual([Number(number)]),
);

test("a second value is refused, but padding is not", () => {
  for (const text of ['{"id":6}\n{"id":7}', '{"id":6.0}x', '"a" "b"'])
    expect(() => plainFromJson(text)).toThrow("text follows the end of the JSON value");
  expect(plainFromJson('{"id":6}\n\0')).toEqual({ id: 6n });
  expect(readPlain('{"id":6}\n{"id":7}')).toEqual({ id: 6n });
});
