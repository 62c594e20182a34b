import { expect, test } from "vitest";
import { regexRouter } from "./routers.ts";

const name = `${"a".repeat(60)}!`;

test("a transform refuses the record, and the error names the pattern", () => {
  const given = { get: (setting: string) => (setting === "regex" ? "(?=a)(a+)+b" : "c") };
  const route = regexRouter.create(given as unknown as Parameters<typeof regexRouter.create>[0]);
  const record = { topic: name } as Parameters<typeof route>[0];
  expect(() => route(record)).toThrow("(?=a)(a+)+b");
});
