// Tests whose fault a failure is.
import { expect, test } from "vitest";
import {
  connectionFailureClass,
  failureClassOf,
  isOutageStatus,
  isRecordsFault,
  isUnavailable,
  outageDelayMs,
  withFailureClass,
} from "./failure-class.ts";

test.each(["record", "unavailable", "configuration"] as const)("the nearest class counts: %s", (given) => {
  const root = withFailureClass(new Error("root"), given === "record" ? "unavailable" : "record");
  const error = new Error("outer", { cause: withFailureClass(new Error("inner", { cause: root }), given) });
  expect([failureClassOf(error), isRecordsFault(error)]).toEqual([given, given === "record"]);
});

test("without a class, the record is at fault", () => {
  const circle = new Error("circle");
  circle.cause = circle;
  for (const error of [circle, null, "text", Object.assign(new Error("other"), { failureClass: "other" })])
    expect([failureClassOf(error), failureClassOf(error, "unavailable")]).toEqual(["record", "unavailable"]);
});

test("the waits of an outage double up to ten seconds", () => {
  expect([0, 1, 1000].map(outageDelayMs)).toEqual([300, 600, 10_000]);
});

test.each([
  [undefined, "unavailable"],
  ["ECONNREFUSED", "unavailable"],
  ["CERT_HAS_EXPIRED", "configuration"],
  ["ERR_INVALID_CHAR", "record"],
])("a connection that fails with %s has the class %s", (code, wanted) => {
  expect(connectionFailureClass(code)).toBe(wanted);
});

test("a status that one request may cause is no outage", () => {
  expect([400, 408, 429, 500, 502, 503, 504].filter(isOutageStatus)).toEqual([408, 429, 502, 503, 504]);
});

test("an error can be given another class", () => {
  const error = withFailureClass(new Error("refused"), "unavailable");
  expect(isUnavailable(error)).toBe(true);
  expect(isUnavailable(withFailureClass(error, "configuration"))).toBe(false);
});
