// Tests how requests to stop are sent and received on each system.
import { afterEach, expect, test, vi } from "vitest";
import { processRulesOf } from "../system/process-rules.ts";
import { Child } from "./child-process.ts";
import { onStopSignal, raiseStopSignal, stopLine } from "./stop-signals.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

test.each([
  ["linux", "/usr/bin/node", "SIGINT", ["SIGINT"]],
  ["darwin", "/usr/bin/node", "SIGHUP", ["SIGTERM"]],
  ["linux", "/usr/bin/nohup", "SIGHUP", []],
  ["linux", "/usr/bin/nohup", "SIGTERM", ["SIGTERM"]],
  ["win32", "", "SIGBREAK", ["SIGINT"]],
  ["win32", "", "SIGHUP", ["SIGTERM"]],
] as const)("on %s, started by '%s', %s is reported as %j", (platform, starter, signal, expected) => {
  vi.stubEnv("_", starter);
  const others = process.listeners(signal);
  const reported: string[] = [];
  const remove = onStopSignal((name) => reported.push(name), processRulesOf(platform));
  for (const listener of process.listeners(signal).slice(others.length)) listener(signal);
  remove();
  expect(reported).toEqual(expected);
  expect(process.listeners(signal)).toEqual(others);
});

test("a raised signal ends a process in which nothing listens", () => {
  const kill = vi.spyOn(process, "kill").mockReturnValue(true);
  vi.spyOn(process, "emit").mockReturnValueOnce(false as never);
  raiseStopSignal();
  expect(kill).toHaveBeenCalledWith(process.pid, "SIGTERM");
});

test("on Windows, a child is asked to stop through its standard input, even before it reads that", async () => {
  const script = `process.stdin.on("data", (text) => process.exit(text == "${stopLine}\\n" ? 7 : 1))`;
  const code = await new Promise((onExit) => {
    const options = { command: process.execPath, args: ["-e", script], onOutput() {}, onError() {}, onExit };
    new Child(options, processRulesOf("win32")).terminate();
  });
  expect(code).toBe(7);
});
