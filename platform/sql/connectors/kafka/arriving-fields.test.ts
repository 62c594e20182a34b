import type { NoticeInit } from "@blumfeld/service/notices";
import { expect, test } from "vitest";
import { intType, rowType } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import { ArrivingFields } from "./arriving-fields.ts";

const columns = [
  { name: "grams", type: intType },
  null,
  { name: "to", type: rowType([{ name: "zip", type: intType }]) },
];
const whole = [1, null, [1]];
const renamed = [null, null, [1]];

/** Returns a run of a job, which is a function that reads records and then returns the notice. */
function newJob() {
  const notes = new Map<string, number>();
  const notices = new Map<string, NoticeInit>();
  let nowMs = 0;
  const board = {
    raise: async (notice: NoticeInit) => void notices.set(notice.subject, notice),
    withdraw: async (subject: string) => void notices.delete(subject),
    list: () => [...notices.values()],
  };
  return () => {
    const fields = new ArrivingFields("scans", columns);
    fields.useNotes(notes as never);
    return async (row: Row, count: number, timeMs = ++nowMs) => {
      for (let at = 0; at < count; at++) fields.onRow(row, timeMs);
      await fields.store(board as never);
      return /a value for (.*), which/.exec(notices.get("missing-fields")?.text ?? "")?.[1] ?? null;
    };
  };
}

test("a field that stops arriving has a notice until it returns, also across restarts", async () => {
  const start = newJob();
  let read = start();
  await read(renamed, 50);
  await read(whole, 10);
  read = start();
  expect([await read(renamed, 19), await read(renamed, 1)]).toEqual([null, "grams"]);
  read = start();
  expect([await read(renamed, 1), await read(whole, 1)]).toEqual(["grams", null]);
  expect(await read([1, null, [null]], 20)).toBe("to.zip");
});

test("a rare field, an optional one and the older records of another partition raise none", async () => {
  const read = newJob()();
  await read(whole, 9);
  expect(await read(renamed, 30)).toBeNull();
  await read(whole, 1);
  expect(await read(renamed, 1000, 0)).toBeNull();
  expect([await read(renamed, 299), await read(renamed, 1)]).toEqual([null, "grams"]);
});
