// Tests that the heartbeats of a sick broker make the controller look through the partitions only after a change.
import { decisionOf, type HealthReport, ReportedHealth, ReportedLogs } from "@blumfeld/core/controller";
import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../test-support/broker-fixture.ts";
import { startMetadata } from "../../test-support/metadata-fixture.ts";
import { BrokerWatch } from "./broker-watch.ts";

const cooldownMs = 36_000;

test("a heartbeat that repeats a trouble causes a search only if the metadata or the reports have changed", async () => {
  const { node, storage } = await startMetadata({ properties: { "broker.heartbeat.interval.ms": 60_000 } });
  onTestFinished(() => node.close());
  const { controller } = node;
  const time = new VirtualTime();
  const monotonicMs = (): number => time.monotonicMs();
  const watch = new BrokerWatch({
    controller,
    reportedLogs: new ReportedLogs({ monotonicMs, waitMs: () => 0 }),
    reportedHealth: new ReportedHealth({ monotonicMs, cooldownMs }),
    ownIncarnationId: node.image.cluster.broker(1)!.incarnationId,
    sessionMs: 1_000_000,
    lastFollowed: () => null,
    committedOffset: () => 0,
    network: undefined,
    listenerName: null,
    clock: time,
    timers: time,
    logger: silentLogger,
  });
  const execute = vi.spyOn(controller, "execute");
  const sick: HealthReport = { sickDirectories: [storage.metadataDirectory.directoryId], unreachableBrokers: [] };
  const searchesInHeartbeats = (): number => {
    execute.mockClear();
    for (let count = 0; count < 3; count++) watch.onHealth(1, sick);
    return execute.mock.calls.length;
  };
  expect(searchesInHeartbeats()).toBe(1);

  await controller.execute(() => decisionOf(null, [{ type: "NoOpRecord", version: 0, value: {} }]));
  expect(searchesInHeartbeats()).toBe(0);
  const value = { resourceType: 4, resourceName: "", name: "log.retention.ms", value: "1000" };
  await controller.execute(() => decisionOf(null, [{ type: "ConfigRecord", version: 0, value }]));
  expect(searchesInHeartbeats()).toBe(1);

  // Another broker becomes sick, recovers, and may lead again after its cooldown.
  for (const report of [sick, { ...sick, sickDirectories: [] }]) {
    watch.onHealth(2, report);
    expect(searchesInHeartbeats()).toBe(1);
  }
  await time.advance(cooldownMs - 1);
  expect(searchesInHeartbeats()).toBe(0);
  await time.advance(1);
  expect(searchesInHeartbeats()).toBe(1);
});
