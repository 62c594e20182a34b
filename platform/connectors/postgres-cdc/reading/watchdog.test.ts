// The server's watch over a snapshot begins before the reading, ends with it, and never makes it fail.
import { expect, test, vi } from "vitest";
import { statementWatch, withWatchdog } from "./watchdog.ts";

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
    return sql.includes("pid = 7") ? Promise.all([started, loop]) : started;
  });
  const close = () => step("close").then(endLoop);
  const watched = {
    database: { connect: () => step("connect").then(() => ({ query, close })) },
    session: { version, pid: "7" },
    logger: { warn: () => void step("warn") },
  };
  const turn = () => new Promise((resolve) => setImmediate(resolve, "rows"));
  expect(await withWatchdog(watched, () => step("read").then(turn))).toBe("rows");
  await turn();
  expect(steps.join(" ")).toBe(expected);
});

test("statements share a loop that outlasts them, and a session's loop has no time limit", async () => {
  const spans: string[] = [];
  const query = vi.fn().mockImplementation((sql: string) => {
    if (!sql.startsWith("DO")) return [];
    spans.push(/passed_ms < '(.*?)'/.exec(sql)![1]!);
    return new Promise(() => {});
  });
  const close = vi.fn();
  const watched = {
    database: { connect: async () => ({ query, close }) },
    session: { version: 150_000, pid: "7" },
    logger: { warn() {} },
  };
  let nowMs = 0;
  const prepare = statementWatch(watched, () => nowMs);
  for (nowMs of [0, 4999, 5000]) await prepare();
  expect(close).toHaveBeenCalledOnce();
  await withWatchdog(watched, async () => {}, "session");
  await withWatchdog(watched, async () => {});
  expect(spans).toEqual(["5500", "5500", "Infinity", "0"]);
});
