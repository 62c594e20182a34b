// Subtraction cannot take NaN or an infinity out of a streaming aggregate again, so the job must count that.
import { expect, test } from "vitest";
import { plainEngine } from "../../session/test-support/plain-engine.ts";

/** The reasons that the job counts. */
async function reasonsOf(query: string, mode: "streaming" | "batch"): Promise<string[]> {
  const engine = plainEngine();
  const runner = engine.openRunner(new Map([["execution.runtime-mode", mode]]));
  try {
    const execution = await runner.execute(query);
    while ((await execution.take(10, 1000)) !== null);
    return engine.jobs
      .all()
      .at(-1)!
      .status.changedValues.map(({ reason }) => reason);
  } finally {
    await runner.close();
    await engine.close();
  }
}

/** The last row replaces the value of the key 1. */
const rows = (replaced: string): string =>
  `(VALUES (1, 0, CAST('${replaced}' AS DOUBLE)), (2, 1, 1E0), (1, 2, 2E0)) AS t (k, id, x)`;

test.each(["SUM", "AVG", "VAR_POP"])(
  "a streaming %s counts a retracted NaN or infinity, but no other number",
  async (name) => {
    const query = (replaced: string): string =>
      `SELECT ${name}(x) FROM (SELECT k, LAST_VALUE(x) AS x FROM ${rows(replaced)} GROUP BY k)`;
    expect(await reasonsOf(query("NaN"), "streaming")).toEqual([expect.stringContaining("stays NaN")]);
    expect(await reasonsOf(query("-Infinity"), "streaming")).toEqual([expect.stringContaining("stays NaN")]);
    expect(await reasonsOf(query("7"), "streaming")).toEqual([]);
  },
);

test("a batch frame is computed again without the NaN, so nothing is counted", async () => {
  expect(await reasonsOf(`SELECT SUM(x) OVER (ORDER BY id ROWS 1 PRECEDING) FROM ${rows("NaN")}`, "batch")).toEqual([]);
});
