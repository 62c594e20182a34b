// Tests which signals count as requests to stop.

import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { afterEach, expect, test, vi } from "vitest";
import { onStopRequest } from "./stop-request.ts";

afterEach(() => vi.restoreAllMocks());

/** How many requests the signals make, which arrive at these times. */
function requestsOf(
  environment: CliIo["environment"],
  signal: "SIGINT" | "SIGTERM",
  timesMs: readonly number[],
): number {
  let requests = 0;
  const onStopSignal: CliIo["onStopSignal"] = (send) => {
    for (const ms of timesMs) {
      vi.spyOn(performance, "now").mockReturnValue(ms);
      send(signal);
    }
    return () => {};
  };
  onStopRequest({ ...processIo, environment, onStopSignal }, (count) => {
    requests = count;
  });
  return requests;
}

test("a second Ctrl+C counts, but not npm's copy of the first, and not a repeated SIGTERM", () => {
  const underNpm = { npm_execpath: "npm-cli.js" };
  expect(requestsOf({}, "SIGINT", [5_000, 5_010])).toBe(2);
  expect(requestsOf(underNpm, "SIGINT", [5_000, 5_010])).toBe(1);
  expect(requestsOf(underNpm, "SIGINT", [5_000, 5_010, 7_000])).toBe(2);
  expect(requestsOf({}, "SIGTERM", [5_000, 9_000])).toBe(1);
});
