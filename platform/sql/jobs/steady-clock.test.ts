import { systemClock } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { plainEngine } from "../session/test-support/plain-engine.ts";

test("NOW() is the same in all columns of a row, even if the clock moves on meanwhile", async () => {
  let ms = 0;
  const engine = plainEngine({ clock: { monotonicMs: () => systemClock.monotonicMs(), wallMs: () => ms++ } });
  const runner = engine.openRunner();
  try {
    const result = await runner.execute("SELECT NOW(), CURRENT_ROW_TIMESTAMP(), NOW() FROM (VALUES (1), (2)) AS t(n)");
    const rows = (await result.take(10, 5_000))!.map(({ row }) => row);
    expect(rows).toHaveLength(2);
    for (const row of rows) expect(new Set(row).size, JSON.stringify(row)).toBe(1);
  } finally {
    await runner.close();
    await engine.close();
  }
});
