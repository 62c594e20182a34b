// The server ends a reading whose worker is silent. Setting that up never makes the reading fail.
import { setImmediate as turn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import type { ServerConnection } from "../protocol/connection.ts";
import { Watchdog } from "./watchdog.ts";

function lab(failing = "nothing", isClosed = false) {
  const seen: string[] = [];
  const named = (name: string) => {
    const query = async (sql: string) => {
      seen.push(`${name}: ${sql}`);
      if (sql.startsWith(failing)) throw new Error("refused");
    };
    return { query } as unknown as ServerConnection;
  };
  const names = ["pulse", "killer"];
  const end = vi.fn();
  const warn = vi.fn();
  const after = vi.fn((_: number, __: () => void) => ({ cancel() {} }));
  const sessions = { connect: async () => named(names.shift()!), end, idOf: () => "7", isClosed };
  const watchdog = new Watchdog({ sessions, logger: { warn }, timers: { after } });
  const tick = () => turn(after.mock.lastCall![1]());
  return { seen, end, warn, watchdog, tick, watching: watchdog.watch(named("reader")) };
}

test("a KILL waits for the pulse, which beats until the reading ends", async () => {
  const { end, seen, tick, watchdog, watching } = lab();
  await watching;
  await tick();
  await tick();
  watchdog.close();
  await tick();
  expect(seen).toEqual([
    "pulse: SET SESSION wait_timeout=10, net_write_timeout=10",
    "pulse: SELECT GET_LOCK('blumfeld-pulse-7', 0)",
    "reader: SELECT GET_LOCK('blumfeld-reader-7', 0)",
    "killer: KILL IF(GET_LOCK('blumfeld-pulse-7', 31536000), IS_USED_LOCK('blumfeld-reader-7'), 0)",
    "pulse: SELECT 1",
    "pulse: SELECT 1",
  ]);
  expect(end).toHaveBeenCalledTimes(2);
});

test.each(["SELECT GET_LOCK", "KILL", "SELECT 1"])("a failure of %s is logged", async (failing) => {
  const { tick, warn, watching } = lab(failing);
  await watching;
  await tick();
  expect(warn).toHaveBeenCalledOnce();
});

test("a connector that stops logs no failure", async () => {
  const { warn, watching } = lab("SET", true);
  await watching;
  expect(warn).not.toHaveBeenCalled();
});

test("a connection that opens after the reading's end is closed quietly", async () => {
  const { end, warn, watchdog, watching } = lab("SET");
  watchdog.close();
  await watching;
  expect(end).toHaveBeenCalledOnce();
  expect(warn).not.toHaveBeenCalled();
});
