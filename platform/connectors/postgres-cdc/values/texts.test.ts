import { expect, test } from "vitest";
import { hstoreFrom } from "./texts.ts";

test("a string of an hstore ends at its first unescaped quote", () => {
  const map = hstoreFrom('"a\\"=>NULL"=>"\\\\", ""=>NULL, "b\n"=>"\\\\\\""');
  expect(Object.fromEntries(map)).toEqual({ 'a"=>NULL': "\\", "": null, "b\n": '\\"' });
});

test("an hstore may have a value of 16 MB", () => {
  expect(hstoreFrom(`"a"=>"${"x".repeat(16_000_000)}"`).get("a")?.length).toBe(16_000_000);
});
