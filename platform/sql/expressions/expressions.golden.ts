// Compares this project's expressions with recorded answers of Flink: each has the same type, the same values and the same printed text, or fails in the same
// stage.

import { flinkTestObjects, goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { differencesIn, type ExpressionCase } from "./test-support/golden-expressions.ts";
import { hasMisroundedTime } from "./test-support/misrounded-times.ts";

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
  // Java finds an empty match between the two halves of a character past U+FFFF.
  /^REGEXP_COUNT\(s, p\): is \[2,4,null,2,null,null\], not \[2,5,null,2,null,null\]$/,
  /^REGEXP_EXTRACT_ALL\(s, p, 0\): is \[\["k9","m4"\],\["","","",""\],null,\["a","-"\],null,null\], not/,
  // Flink cuts the searched text to the length of the elements.
  /^ARRAY_CONTAINS\(ARRAY\['a', 'c'\], 'ab'\): is \[false,false,false\]/,
  /^ARRAY_CONTAINS\(ARRAY\['a', 'c'\], c\): is \[false,true,false\]/,
  // Flink refuses these two, which have a plain meaning, and refuses the third in a later stage.
  /^ARRAY_UNION\(a, NULL\): is \[\[null\],/,
  /^JSON\(j\): is .*, and does not fail in the stage plan/,
  /^OBJECT_OF\(.* = OBJECT_OF\(.*: fails in the stage validate, not plan/,
  // Flink has no code for the difference between a TIMESTAMP_LTZ and a TIMESTAMP.
  /^TIMESTAMPDIFF\(HOUR, z, TIMESTAMP '2020-03-08 12:00:00'\): is .*, and does not fail in the stage plan/,
];

function check(each: ExpressionCase): void {
  const differences = differencesIn(each, ({ rows }) => rows?.every(hasMisroundedTime) ?? false) ?? [];
  expect(differences.filter((difference) => !faults.some((fault) => fault.test(difference)))).toEqual([]);
}

describe.each(["scalars", "expressions", "calls"])("Expressions of %s", (name) => {
  const file = `sql/${name}.jsonl`;
  test.skipIf(missingGolden(file)).each(goldenObjects<ExpressionCase>(file))("$id", check);
});

test.each(flinkTestObjects<ExpressionCase>("functions.jsonl"))("Flink's own check $id", check);
