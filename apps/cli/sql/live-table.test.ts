import { expect, test } from "vitest";
import { TestScreen } from "../test-support/test-screen.ts";
import { CurrentRows, keptRowsMax } from "./current-rows.ts";
import { LiveTable } from "./live-table.ts";
import { type ShownKind, type ShownRow, shownColumn } from "./shell-session.ts";

/** Makes a row from text such as `+I Wien 2`. */
function row(text: string): ShownRow {
  const [kind, ...cells] = text.split(" ");
  return { kind: kind as ShownKind, cells };
}

/** A table of cities and numbers. A second passes before each `add`, so each one draws. */
function open(size = {}, firstName = "city") {
  const screen = new TestScreen(size);
  let nowMs = 0;
  const table = new LiveTable([shownColumn(firstName, "VARCHAR"), shownColumn("n", "INT")], {
    out: (text) => screen.show(text),
    now: () => nowMs,
    startedMs: 0,
    screenSize: () => screen,
  });
  const add = (...rows: string[]): void => {
    nowMs += 1000;
    table.add(rows.map(row));
  };
  return { add, screen, table };
}

test("An updated row keeps its place, and a deleted one goes", () => {
  const { add, screen } = open();
  add("+I Wien 1", "+I Graz 1", "+I Linz 1");
  add("-U Wien 1");
  add("+U Wien 12", "-D Graz 1");
  expect(screen.text).toBe("city   n\nWien  12\nLinz   1\n2 rows · 6 changes · 3 s · Ctrl+C ends the query\n");
});

test("Equal rows stay in the order of the result", () => {
  const { add, screen, table } = open();
  add("+I Wien 1", "+I Graz 1", "+I Wien 1");
  // The terminal's echo of Ctrl+C.
  screen.show("^C");
  table.end();
  expect(screen.text).toBe("city  n\nWien  1\nGraz  1\nWien  1\n3 rows · 1.00 s\n");
});

test("A drawing fits a small screen, so that the next one replaces all of it", () => {
  const { add, screen } = open({ columns: 12, rows: 6 });
  for (const n of [1, 2, 3, 4]) add(`+I 東京都新宿区西 ${n}`, `+I Wien ${n}`);
  expect(screen.text).toBe("city       …\n東京都新宿…\nWien       …\n8 rows, the…\n");
});

test("Wide characters are aligned, and a long value is cut between two characters", () => {
  const { add, screen, table } = open();
  add("+I 東京 1", "+I 🙂 2", "+I Wien 3");
  table.end();
  expect(screen.text).toContain("city  n\n東京  1\n🙂    2\nWien  3\n");
  const long = open();
  long.add(`+I ${"🙂".repeat(40)} 1`);
  expect(long.screen.text).toContain(`\n${"🙂".repeat(29)}…  1\n`);
});

test("Control characters in values and in the names of columns are shown as text", () => {
  const { add, screen } = open({}, "\u001b]0;name\u0007");
  add("+I \u001b[2J\r\n\u009b 1");
  expect(screen.text).toContain("\\x1b]0;name\\x07  n\n\\x1b[2J\\r\\n\\x9b  1\n");
});

test("Of a result that is too large to keep, the newest rows are shown", () => {
  const rows = new CurrentRows();
  for (let n = 0; n < keptRowsMax + 2; n++) rows.change({ kind: "+I", cells: [`${n}`] });
  rows.change(row("-D 0"));
  const kept = rows.last(Number.POSITIVE_INFINITY);
  expect([rows.count, kept.length]).toEqual([keptRowsMax + 1, keptRowsMax]);
  expect([kept[0], kept.at(-1)]).toEqual([row("+I 2"), row(`+I ${keptRowsMax + 1}`)]);
});
