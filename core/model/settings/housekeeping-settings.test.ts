import { systemTimers } from "@blumfeld/host/process";
import { afterEach, expect, test, vi } from "vitest";
import { type BrokerSettings, housekeepingSettings, parseBrokerSettings } from "./index.ts";

afterEach(() => void vi.unstubAllEnvs());

function settingsAt(pace: string | undefined, given: Record<string, string> = {}): BrokerSettings {
  vi.stubEnv("BLUMFELD_HOUSEKEEPING_MS", pace);
  const outcome = parseBrokerSettings({
    "node.id": "1",
    "process.roles": "broker",
    "controller.quorum.voters": "2@localhost:9093",
    "controller.listener.names": "CONTROLLER",
    ...given,
  });
  if (!outcome.ok) throw new Error(outcome.problems[0]!.message);
  outcome.settings.paceHousekeeping(systemTimers);
  return outcome.settings;
}

test.each([undefined, "", "86400000"])("with the pace %j, the intervals are Kafka's", (pace) => {
  const settings = settingsAt(pace);
  for (const name of housekeepingSettings) expect(settings.get(name)).toBe(settings.given.get(name));
});

test("a pace shortens every interval, but no time of expiry and no described value", () => {
  const settings = settingsAt("1000");
  for (const name of housekeepingSettings) expect(settings.get(name)).toBe(name.endsWith("seconds") ? 1 : 1000);
  expect(settings.get("offsets.retention.minutes")).toBe(7 * 24 * 60);
  expect(settings.describe("offsets.retention.check.interval.ms")?.value).toBe("600000");
});

test("a value from the file or from AlterConfigs wins", () => {
  const settings = settingsAt("1000", { "offsets.retention.check.interval.ms": "600000" });
  settings.applyDynamic(new Map([["log.cleaner.backoff.ms", "7000"]]), new Map());
  expect(settings.get("offsets.retention.check.interval.ms")).toBe(600_000);
  expect(settings.get("log.cleaner.backoff.ms")).toBe(7000);
});

test.each(["0", "1s", "-5"])("the pace %s is refused", (pace) => {
  expect(() => settingsAt(pace)).toThrow(`BLUMFELD_HOUSEKEEPING_MS is "${pace}"`);
});
