// Tests what each loss says, and which resync repairs it.
import { expect, test } from "vitest";
import * as losses from "./losses.ts";

const id = { namespace: "s", name: "t" };

test.each([
  ["column a", "rows", "missing", /column a of s.t was renamed to b/, losses.columnRenamed(id, "a", "b")],
  ["column a", "rows", "missing", /column a of s.t was dropped/, losses.columnDropped(id, "a")],
  ["column a", "rows", "missing", /type of a in s.t was changed. The log/, losses.columnRetyped(id, "a")],
  ["new column a", "rows", "doubtful", /column a was added to s.t/, losses.columnFilled(id, "a", "doubtful")],
  ["new column a", "rows", "missing", /s.t have the column a now/, losses.columnIncluded(id, "a")],
  ["key", "truncate", "missing", /from none to \(a, b\)/, losses.keyChanged(id, [], ["a", "b"])],
  ["table", "truncate", "missing", /s.t was dropped, but/, losses.tableGone(id, "was dropped")],
  ["table", "truncate", "missing", /s.t was replaced/, losses.tableReplaced(id)],
  ["log", "truncate", "doubtful", /may be lost: why/, losses.logLost(id, "why")],
  ["truncate", "truncate", "missing", /of topic still have its rows: why/, losses.keptByTruncate(id, "topic", "why")],
  ["skipped", "truncate", "missing", /was skipped: why/, losses.changeSkipped(id, "why")],
  ["repeated", "truncate", "repeated", /because of a crash/, losses.rowsRepeated(id, "a crash")],
])("the loss about %s needs %s, is %s, and says %s", (about, needs, kind, text, loss) => {
  expect(loss).toEqual({ table: "s.t", about, needs, kind, text: expect.stringMatching(text) });
});

test("the loss of a key column needs a truncate, whatever the case of its name", () => {
  const found = ["Id", "note"].map((name) => losses.columnRetyped(id, name));
  expect(losses.withKey(found, ["tenant", "iD"]).map(({ needs }) => needs)).toEqual(["truncate", "rows"]);
});
