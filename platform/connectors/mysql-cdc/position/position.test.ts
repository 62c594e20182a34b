import { describe, expect, test } from "vitest";
import { parseGtids } from "./gtid-set.ts";
import { isAtOrBefore, type LogStart } from "./log-position.ts";

const one = "be11a057-ff88-11f1-a160-02fc00000001";
const two = "be11a057-ff88-11f1-a160-02fc00000002";

describe("sets of GTIDs", () => {
  test("of MySQL grow, join their gaps and contain one another", () => {
    const set = parseGtids(`${one}:1-5:7,\n${two}:3`, false);
    set.add(`${one}:8`);
    expect(String(set)).toBe(`${one}:1-5:7-8,${two}:3`);
    set.add(`${one}:6`);
    set.add(`${one}:blue:1`);
    expect(String(set)).toBe(`${one}:1-8,${two}:3,${one}:blue:1`);
    expect(set.includes(parseGtids(`${one}:2-8`, false))).toBe(true);
    expect(set.includes(parseGtids(`${one}:2-9`, false))).toBe(false);
    expect(set.includes(parseGtids(`${two}:1`, false))).toBe(false);
  });

  test("of MariaDB have the last transaction of each domain, whichever server it comes from", () => {
    const set = parseGtids("0-1-27,1-2-5", true);
    set.add("0-3-28");
    expect(String(set)).toBe("0-3-28,1-2-5");
    expect(set.includes(parseGtids("0-1-28", true))).toBe(true);
    expect(set.includes(parseGtids("2-1-1", true))).toBe(false);
  });

  test("that cannot be read name the text", () => {
    expect(() => parseGtids("0-1-27", false)).toThrow("0-1-27 is not a valid GTID of MySQL");
    expect(() => parseGtids(`${one}:1-5`, true)).toThrow("is not a valid GTID of MariaDB");
  });
});

test("a change of a table belongs to what came before an offset, or is still to come", () => {
  const at = (file: string, position: number, gtids: string | null = null, eventsDone = 0): LogStart => ({
    file,
    position,
    gtids,
    eventsDone,
    rowsDone: 0,
  });
  expect(isAtOrBefore(at("bin.000009", 900), at("bin.000010", 4), true)).toBe(true);
  expect(isAtOrBefore(at("bin.000010", 4), at("bin.000009", 900), true)).toBe(false);
  // The first position is one event after the second, because its `eventsDone` is 1.
  expect(isAtOrBefore(at("bin.000001", 900, null, 1), at("bin.000001", 900), true)).toBe(false);
  // Another server has other files, so only the GTIDs can be compared.
  expect(isAtOrBefore(at("old.000007", 900, "0-1-5"), at("new.000001", 4, "0-1-6"), true)).toBe(true);
  expect(isAtOrBefore(at("old.000007", 900, "0-1-6", 1), at("new.000001", 4, "0-1-6"), true)).toBe(false);
});
