// The server's watch over a snapshot begins before the reading, ends with it, and never makes it fail.
import { expect, test, vi } from "vitest";
import { withWatchdog } from "./watchdog.ts";

test.each([
  [110_000, "", "connect SET DO read close"],
  [100_000, "", "read"],
  [110_000, "connect", "connect warn read"],
  [110_000, "DO", "connect SET DO read warn close"],
])("on the version %d, with a failure at '%s'", async (version, failing, expected) => {
  const steps: string[] = [];
  const step = (name: string): Promise<void> => {
    steps.push(name);
    return name === failing ? Promise.reject(new Error("refused")) : Promise.resolve();
  };
  let endLoop = (): void => {};
  const loop = new Promise((_, reject) => {
    endLoop = reject;
  });
  const query = vi.fn().mockImplementation((sql: string) => {
    const started = step(sql.split(" ")[0]!);
    return sql.includes("pid = 7 AND virtualtransaction = '3/4'") ? Promise.all([started, loop]) : started;
  });
  const close = () => step("close").then(endLoop);
  const watched = {
    database: { connect: () => step("connect").then(() => ({ query, close })) },
    session: { version, query: vi.fn().mockResolvedValue([{ pid: "7", id: "3/4" }]) },
    logger: { warn: () => void step("warn") },
  };
  const turn = () => new Promise((resolve) => setImmediate(resolve, "rows"));
  expect(await withWatchdog(watched, () => step("read").then(turn))).toBe("rows");
  await turn();
  expect(steps.join(" ")).toBe(expected);
});
