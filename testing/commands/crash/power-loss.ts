// Simulates power losses of a broker with group commit. The broker has a simulated disk, and clients use it through sockets. Every acknowledged record must
// survive a power loss that drops or reorders all unsynced writes. Without group commit, the same losses do lose acknowledged records, which shows that the
// simulated disk works.
import { setTimeout as delay } from "node:timers/promises";
import { BrokerFixture } from "@blumfeld/broker/test-support/broker-fixture.ts";
import { type Disk, seededRandom } from "@blumfeld/core/base";
import { RecordBatchBuilder } from "@blumfeld/core/model";
import { ApiKey } from "@blumfeld/core/protocol";
import { drawnDisk, FaultyDisk } from "@blumfeld/host/simulated";
import { servedRecords } from "../../support/log/crash-run.ts";

export interface PowerLossReport {
  readonly losses: number;
  readonly acknowledged: number;
  readonly syncs: number;
  readonly lost: readonly string[];
}

const topicId = "AAAAAAAAAAAAAAAAAAAAAg";
const producerCount = 8;

export async function runPowerLosses(options: {
  readonly losses: number;
  readonly seed: number;
  readonly isGroupCommit: boolean;
  /** Whether the producers ask that their records survive a power cut. */
  readonly isDurable?: boolean;
}): Promise<PowerLossReport> {
  const random = seededRandom(options.seed);
  let syncs = 0;
  const disk = new FaultyDisk({
    ...drawnDisk(options.seed),
    // A sync takes time, as on a real device, so that several appends wait for the next sync.
    later: () => new Promise((resolve) => setTimeout(resolve, 1)),
    onOperation: (operation, path) => {
      if (operation === "sync" && path.endsWith(".log")) syncs++;
    },
  });
  const acknowledged = new Map<number, string>();
  const lost: string[] = [];
  let count = 0;
  for (let life = 0; life <= options.losses && lost.length === 0; life++) {
    const fixture = await startOn(disk, options.isGroupCommit);
    const log = fixture.logManager.log({ topic: "t", partition: 0 as never })!;
    const there = new Map(servedRecords(log).map(({ offset, value }) => [offset, value]));
    for (const [offset, value] of acknowledged)
      if (there.get(offset) !== value) lost.push(`offset ${offset} of ${value} is ${there.get(offset) ?? "gone"}`);
    // The records that earlier brokers acknowledged have just been checked, so forget them. The next check is only for the records that this broker
    // acknowledges.
    acknowledged.clear();
    const isLast = life === options.losses;
    disk.stopAfter(isLast ? 0 : 20 + random.below(400));
    const produced = isLast ? 0 : produce(fixture, life, acknowledged, options.isDurable === true);
    while (!disk.hasStopped) await delay(1);
    // After the simulated power loss, all file operations of this broker fail. It is stopped only to close its sockets, so its errors are ignored.
    await fixture.stop().catch(() => {});
    fixture.network.destroyAll();
    count += await produced;
    disk.crash({ writes: random.below(2) === 0 ? "all" : "any", names: random.below(2) === 0 ? "all" : "tail" });
  }
  return { losses: options.losses, acknowledged: count, syncs, lost: lost.slice(0, 20) };
}

function startOn(disk: Disk, isGroupCommit: boolean): Promise<BrokerFixture> {
  return BrokerFixture.start({
    disk,
    logs: { isGroupCommit },
    topics: [{ name: "t", id: topicId as never, config: { segmentBytes: 20_000 } }],
  });
}

/** Sends records on several connections, one after another on each, until the broker fails. Returns how many were acknowledged. */
async function produce(
  fixture: BrokerFixture,
  life: number,
  acknowledged: Map<number, string>,
  isDurable: boolean,
): Promise<number> {
  let count = 0;
  const one = async (producer: number): Promise<void> => {
    const client = await fixture.client();
    for (let index = 0; ; index++) {
      const value = `life ${life} producer ${producer} record ${index}`;
      const builder = new RecordBatchBuilder();
      builder.append(1_700_000_000_000, `key ${producer}`, value);
      const answer = await client.ask(ApiKey.Produce, 9, {
        acks: -1,
        isDurable,
        timeoutMs: 1000,
        topicData: [{ name: "t", partitionData: [{ index: 0, records: builder.build() }] }],
      });
      const { errorCode, baseOffset } = answer.responses[0]!.partitionResponses[0]!;
      if (errorCode !== 0) return;
      acknowledged.set(Number(baseOffset), value);
      count++;
    }
  };
  await Promise.all(Array.from({ length: producerCount }, (_unused, producer) => one(producer).catch(() => {})));
  return count;
}
