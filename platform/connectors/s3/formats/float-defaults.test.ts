import { expect, test } from "vitest";
import { withFloatDefaults } from "./float-defaults.ts";

test.each([
  ['{"type":"float","connect.version":1}', "16777216", "16777216.0"],
  ['["double","null"]', "-1", "-1.0"],
  ['"double"', "1e+21", "1e+21"],
  ['["long","double"]', "9007199254740993", "9007199254740993"],
])("a field of the type %s with the default %s has %s", (type, given, written) => {
  const schema = (value: string) =>
    `{"type":"record","name":"R","fields":[{"name":"a","type":${type},"default":${value}}]}`;
  expect(withFloatDefaults(schema(given))).toBe(schema(written));
});
