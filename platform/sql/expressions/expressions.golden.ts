// Compares this project's expressions with recorded answers of Flink: each has the same type, the same values and the same printed text, or fails in the same
// stage.
import { describe, expect, test } from "vitest";
import { goldenObjects, missingGolden } from "../../../testing/golden/index.ts";
import { differencesIn, type ExpressionCase } from "./testing/golden-expressions.ts";

/** Differences that are allowed, because Flink's answer is wrong or depends on the order of a hash table. */
const faults: readonly RegExp[] = [
  /^STR_TO_MAP\(\w+\): is printed/,
  // The recorded column `f4` has the text of a large bitmap. Flink cuts this text off, so the bitmap that is read from it here has fewer numbers.
  /^BITMAP_CARDINALITY\(`f4`\): is \["89233"/,
  // The recorded row has the value 32780 in a SMALLINT column, which is too large for it.
  /is \[.*32780.*-32756/,
  /: is \[\d+\], not \[\]$/,
  // Flink compares texts that come straight from a source by UTF-16 units, so characters past U+FFFF are sorted too early. Elsewhere it goes by code points.
  /^'𝄞' > '￮': is \[true\]/,
  /^s > t: is \[true,/,
  /^GREATEST\(s, t\): is \["𝄞"/,
];

describe.each(["scalars", "expressions", "functions"])("Expressions of %s", (name) => {
  const file = `sql/${name}.jsonl`;
  test.skipIf(missingGolden(file)).each(goldenObjects<ExpressionCase>(file))("$id", (each) => {
    const differences = differencesIn(each) ?? [];
    expect(differences.filter((difference) => !faults.some((fault) => fault.test(difference)))).toEqual([]);
  });
});
