import { expect, test } from "vitest";
import { differencesIn } from "../../expressions/test-support/golden-expressions.ts";

const sha256 = "2da45f2cd1f9c8e69a67abf7a6b26c282533d0a7686787a9533265418680d4d2";

// The types and values are those of Flink 2.3. The bytes are no valid UTF-8, so they cannot be hashed as a text.
test.each([
  ["MD5(x)", "CHAR(32)", "481e4551ec039aada760901cf52b1917"],
  ["SHA1(x)", "CHAR(40)", "a14c2fba17201c1ead45b6c4af4409fbfc16ba8a"],
  ["SHA256(x)", "CHAR(64)", sha256],
  ["SHA2(x, 256)", "VARCHAR(128)", sha256],
])("%s hashes bytes", (expr, type, hash) => {
  const results = [{ expr, type, values: [hash, null] }];
  expect(differencesIn({ id: "", columns: [["x", "BYTES"]], rows: [["00ff10"], [null]], results })).toEqual([]);
});
