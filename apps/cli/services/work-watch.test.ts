import { silentLogger } from "@blumfeld/host/logging";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test, vi } from "vitest";
import { serviceTable } from "./service-table.ts";
import { mustRun, type WorkWatchParts, watchForWork } from "./work-watch.ts";

const rowOf = (name: string) => serviceTable.find((row) => row.name === name)!;

function setUp(role = "primary") {
  const time = new VirtualTime();
  const stop = new AbortController();
  const isIn = vi.fn<WorkWatchParts["work"]["isIn"]>(async () => false);
  const admin = { describeCluster: async () => ({ role }) } as unknown as WorkWatchParts["admin"];
  const timers = time.timersOf({ isAlive: true });
  return { isIn, stop, time, parts: { admin, timers, work: { isIn }, logger: silentLogger, signal: stop.signal } };
}

test.each([0, 2, 3])("a service starts only after three failures in a row: %i", async (count) => {
  const { isIn, parts, time } = setUp();
  for (let at = 0; at < count; at++) isIn.mockRejectedValueOnce(new Error("timed out"));
  expect(await time.until(mustRun(rowOf("sql"), parts))).toBe(count === 3);
});

test("on a standby, the services that store work run", async () => {
  const { parts } = setUp("standby");
  expect([await mustRun(rowOf("sql"), parts), await mustRun(rowOf("rest"), parts)]).toEqual([true, false]);
});

test("work that arrives later starts only its own service", async () => {
  const { isIn, parts, stop, time } = setUp();
  const woken: string[] = [];
  const services = ["sql", "connect", "rest"].map((name) => ({
    row: rowOf(name),
    get isDormant() {
      return !woken.includes(name);
    },
    wake: () => void woken.push(name),
  }));
  const watching = watchForWork(services, parts);
  await time.advance(10_000);
  isIn.mockImplementation(async ({ topics }) => topics.includes("_sql_jobs"));
  await time.advance(10_000);
  stop.abort();
  await watching;
  expect(woken).toEqual(["sql"]);
});
