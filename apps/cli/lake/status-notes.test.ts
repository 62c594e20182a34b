import { expect, test } from "vitest";
import { refusedCell, statusNotes } from "./status-notes.ts";

const general = { kind: "doubtful", text: "a column is generated" };
const ofSink = { connector: "sink", problem: null, refused: 3, deadLetters: "refused" };
const rows = [
  { ...ofSink, table: "a", notices: [general, { kind: "missing", text: "it has stopped", repair: "blum resync" }] },
  { ...ofSink, table: "b", notices: [general] },
  { ...ofSink, table: "c", connector: "alone", problem: "it has failed", notices: [] },
];

test("what the tables of a sink share is said once", () => {
  expect(statusNotes(rows)).toEqual([
    "sink: doubtful: a column is generated",
    "a: missing: it has stopped",
    "  repair: blum resync",
    "sink: the topic refused has the refused records, with the reasons in their headers",
    "c: it has failed",
    "c: the topic refused has the refused records, with the reasons in their headers",
  ]);
});

test("the refused records of a sink with several tables are a bound for each", () => {
  expect(rows.map((row) => refusedCell(row, rows))).toEqual(["≤ 3", "≤ 3", 3]);
});
