// Tests how notices are printed.
import { expect, test } from "vitest";
import { named, noticesText } from "./notice-text.ts";

const notice = { subject: "s", kind: "missing", text: "lost", sinceMs: 0 } as const;

test("names stay text on the terminal and in the printed command", () => {
  const hostile = { ...notice, subject: "a; rm b", text: "one\n\u001b[2Jtwo", table: "t", repair: "blum resync" };
  expect(noticesText(named("-x", [hostile, { ...notice, kind: "doubtful", isPassing: true }]))).toBe(`
-x: data of t is missing since 1970-01-01T00:00:00Z
  one
  \\x1b[2Jtwo
  repair: blum resync
  dismiss: blum notice dismiss -- -x 'a; rm b'

-x: data is doubtful since 1970-01-01T00:00:00Z
  lost
`);
});
