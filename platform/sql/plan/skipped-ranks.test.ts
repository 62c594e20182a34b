// Flink keeps retracted rows if a streaming Top-N skips its first ranks, so a plain sort is the judge here.
import { seededRandom } from "@blumfeld/core/base";
import { testSeeds } from "@blumfeld/testing/support/test-seeds.ts";
import { expect, test } from "vitest";
import type { InputItem } from "./test-support/golden-case.ts";
import { runCase } from "./test-support/run-case.ts";

const keyCount = 8;

/** Random changes of a table, and the score that each key has after them. */
function randomChanges(seed: number, hasOldRows: boolean) {
  const random = seededRandom(seed);
  const scores = new Map<number, number>();
  const changes: InputItem[] = [];
  for (let step = 0; step < 40; step++) {
    const id = random.below(keyCount);
    const old = scores.get(id);
    if (old !== undefined && random.below(3) === 0) {
      changes.push(["-D", id, old]);
      scores.delete(id);
      continue;
    }
    const score = random.below(10);
    if (old !== undefined && hasOldRows) changes.push(["-U", id, old]);
    changes.push([old === undefined ? "+I" : "+U", id, score]);
    scores.set(id, score);
  }
  return { changes, scores };
}

test.each([
  ["retractions", "", "I,UB,UA,D"],
  ["upserts", ", PRIMARY KEY (id) NOT ENFORCED", "I,UA,D"],
])("OFFSET and a range of ranks over %s leave the rows of a sort", (_name, key, changelog) => {
  const setup = [`CREATE TABLE t (id INT, score INT${key}) WITH ('connector' = 'rows', 'changelog' = '${changelog}')`];
  for (const seed of testSeeds(24)) {
    const limit = 1 + (seed % 4);
    const offset = 1 + (seed % 3);
    const { changes, scores } = randomChanges(seed, changelog.includes("UB"));
    const sorted = [...scores].sort(([id, score], [otherId, otherScore]) => otherScore - score || id - otherId);
    const queries = [
      `SELECT id, score FROM t ORDER BY score DESC, id LIMIT ${limit} OFFSET ${offset}`,
      `SELECT id, score FROM (SELECT *, ROW_NUMBER() OVER (ORDER BY score DESC, id) AS r FROM t)
       WHERE r BETWEEN ${offset + 1} AND ${offset + limit}`,
    ];
    for (const query of queries) {
      const { error, results } = runCase(
        { id: "", mode: "streaming", setup, sources: { t: changes }, query },
        () => [],
      );
      expect(error).toBeNull();
      expect(results[0]!.table!.toSorted(), `seed ${seed}`).toEqual(sorted.slice(offset, offset + limit).sort());
    }
  }
});
