import { expect, test } from "vitest";
import { refused } from "./postgresql-client.ts";

test.each([
  [{ code: "57014", message: "statement timeout" }, "unavailable", true],
  [{ code: "08P01", routine: "exec_bind_message" }, "unavailable", true],
  [{ code: "08P01" }, "unavailable", false],
  [{ code: "28P01", routine: "auth_failed" }, "configuration", false],
  [{ code: "23502" }, "record", false],
])("PostgreSQL's error %j has the class %s", (fields, failureClass, mayRecur) => {
  const error = refused(Object.assign(new Error("no"), fields), { address: "db" } as never);
  expect([error.failureClass, error.mayRecur]).toEqual([failureClass, mayRecur]);
});
