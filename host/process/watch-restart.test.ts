import { EventEmitter } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { WatchRestart } from "./watch-restart.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function watched(env: object = { WATCH_REPORT_DEPENDENCIES: "1" }) {
  const events: string[] = [];
  const own = Object.assign(new EventEmitter(), { env, kill: (_: number, signal: string) => events.push(signal) });
  return { events, own, restart: new WatchRestart(own as never) };
}

test.each([
  [false, ["left", "SIGTERM"]],
  [true, ["program"]],
])("the program handles SIGTERM: %s", async (isHandled, expected) => {
  const { events, own, restart } = watched();
  if (isHandled) own.once("SIGTERM", () => events.push("program"));
  restart.before(async () => void events.push("left"));
  restart.before(async () => void events.push("removed"))();
  own.emit("SIGTERM");
  await vi.runAllTimersAsync();
  expect([events, own.listenerCount("SIGTERM")]).toEqual([expected, 0]);
});

test("a cleanup that never ends does not prevent the restart", async () => {
  const { events, own, restart } = watched();
  restart.before(() => new Promise(() => {}));
  own.emit("SIGTERM");
  await vi.advanceTimersByTimeAsync(1000);
  expect(events).toEqual(["SIGTERM"]);
});

test("no listener exists outside of watch mode, or after the last cleanup is removed", () => {
  const plain = watched({});
  plain.restart.before(async () => {});
  const { own, restart } = watched();
  restart.before(async () => {})();
  expect([plain.own.eventNames(), own.eventNames()]).toEqual([[], []]);
});
