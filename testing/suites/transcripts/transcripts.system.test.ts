// Replays what Kafka's own clients sent to Apache Kafka. Each response of this broker must equal Apache Kafka's, field by field.
import { readdirSync } from "node:fs";
import { ApiKey, apiVersionsOffered } from "@blumfeld/core/protocol";
import { startBroker } from "blumfeld";
import { expect, onTestFinished, test, vi } from "vitest";
import { goldenPath, isOwnGolden, missingGolden } from "../../golden/index.ts";
import { WireConnection } from "../../support/wire/index.ts";
import { flowProperties, flows, flowsSkipped } from "./flows.ts";
import { apisNotServed, knownDifferences } from "./known-differences.ts";
import { findingLines, runFlow } from "./run-flow.ts";

const recordingOf = (flow: string): string => `protocol/transcripts/${flow}.jsonl`;

test.skipIf(missingGolden("protocol/transcripts"))("every recorded flow is replayed, or skipped by name", () => {
  const recorded = readdirSync(goldenPath("protocol/transcripts")).map((file) => file.replace(/\.jsonl$/, ""));
  const known = [...flows.map((flow) => flow.name), ...Object.keys(flowsSkipped)];
  expect(recorded.filter((flow) => !known.includes(flow))).toEqual([]);
  if (known.every((flow) => isOwnGolden(recordingOf(flow)))) expect(known.sort()).toEqual(recorded.sort());
});

const apisListed = Object.values(apisNotServed).flat();

/** APIs that Apache Kafka offers to clients and Blumfeld's broker does not serve. */
async function apisMissing(port: number): Promise<ReadonlySet<number>> {
  const connection = await WireConnection.open(port);
  const { apiKeys } = await connection.ask(ApiKey.ApiVersions, 0, {});
  connection.destroy();
  const served = new Set(apiKeys.map((each) => each.apiKey));
  const offered = apiVersionsOffered({ listener: "broker" }).map((each) => each.apiKey);
  return new Set(offered.filter((key) => !served.has(key)));
}

test("what Apache Kafka offers is served, but for what is named", async () => {
  await using broker = await startBroker({ storage: "memory", port: 0 });
  const missing = await apisMissing(broker.port);
  expect([...missing].filter((key) => !apisListed.includes(key))).toEqual([]);
});

const recordedFlows = flows.filter((flow) => !missingGolden(recordingOf(flow.name)));

test.each(recordedFlows)("$name", async (flow) => {
  // No periodic check fell into the recordings, whose records are years old. A setting would show in DescribeConfigs.
  vi.stubEnv("BLUMFELD_HOUSEKEEPING_MS", "");
  onTestFinished(() => void vi.unstubAllEnvs());
  await using broker = await startBroker({ storage: "memory", port: 0, properties: flowProperties });
  const apisSkipped = await apisMissing(broker.port);
  const report = await runFlow(flow, { client: broker.port, controller: broker.controllerPort, apisSkipped });
  const known = knownDifferences.filter((each) => each.flow === flow.name);
  const lines = findingLines(report);
  const isKnown = (line: string): boolean => known.some(({ where }) => where.test(line));
  expect(lines.filter((line) => !isKnown(line))).toEqual([]);
  const gone = known.filter(({ where }) => !lines.some((line) => where.test(line)));
  expect(gone.map(({ where, why }) => `${where}: ${why}`)).toEqual([]);
  expect(report.answers).toBeGreaterThan(5);
  expect(report.fields).toBeGreaterThan(report.answers);
});

test.each(Object.entries(flowsSkipped))("%s waits for: %s", { skip: true }, () => {});
