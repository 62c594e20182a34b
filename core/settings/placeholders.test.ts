import { expect, test } from "vitest";
import { replacePlaceholders } from "./placeholders.ts";

test.each([
  ["file:C:\\keys\\db.properties:password", "C:\\keys\\db.properties", "password"],
  ["file:d:/keys:a:b", "d:/keys", "a:b"],
  ["file:\\\\?\\C:\\keys:a", "\\\\?\\C:\\keys", "a"],
  ["file:/keys:a:b", "/keys", "a:b"],
  ["file:c:a:b", "c", "a:b"],
  ["file:c:/a", "c", "/a"],
  ["env:HOME", "", "HOME"],
])("%s has the path %j and the key %j", (inner, path, key) => {
  expect(replacePlaceholders(`\${${inner}}`, (found) => `${found.path} ${found.key}`)).toBe(`${path} ${key}`);
});
