// Tests the controller with a quorum that commits only when the test tells it to.

import { manualTimers, quietLogger } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { seededRandom } from "../base/index.ts";
import { parseBrokerSettings } from "../model/settings/index.ts";
import { type AppendedRecords, type MetadataQuorum, NotLeader, type QuorumListener } from "../quorum/index.ts";
import { Controller, type ControllerOptions, MetadataPublisher } from "./controller.ts";
import { type Decision, decisionOf } from "./decide/index.ts";

const leader = { leaderId: 1, epoch: 1 };
const noOp = { type: "NoOpRecord", version: 0, value: {} } as const;

/** A fake quorum that this node always leads. For each append, the test decides whether its records are committed or lost. */
class HeldQuorum {
  readonly nodeId = 1;
  readonly leaderAndEpoch = leader;
  readonly kraftVersion = 1;
  nextOffset = 0;
  readonly appends: { readonly commit: () => void; readonly lose: () => void }[] = [];

  append(records: readonly unknown[]): AppendedRecords {
    const firstOffset = this.nextOffset;
    this.nextOffset += records.length;
    const committed = new Promise<void>((resolve, reject) => {
      this.appends.push({ commit: resolve, lose: () => reject(new NotLeader({ leaderId: 2, epoch: 2 })) });
    });
    return { firstOffset, lastOffset: this.nextOffset - 1, committed };
  }

  addListener(listener: QuorumListener): void {
    listener.onLeaderChange(leader);
  }
}

function setUp(options: Partial<ControllerOptions> = {}) {
  const parsed = parseBrokerSettings({
    "node.id": 1,
    "process.roles": "controller",
    "controller.quorum.voters": "1@localhost:9093",
    listeners: "CONTROLLER://:9093",
    "controller.listener.names": "CONTROLLER",
  });
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  const quorum = new HeldQuorum();
  const controller = new Controller({
    nodeId: 1,
    clusterId: "test",
    settings: parsed.settings,
    supportedFeatures: new Map(),
    quorum: quorum as unknown as MetadataQuorum,
    publisher: new MetadataPublisher(),
    random: seededRandom(1),
    wallMs: () => 0,
    timers: manualTimers(),
    logger: quietLogger,
    idleIntervalMs: 0,
    firstRecords: () => [noOp],
    ...options,
  });
  quorum.appends[0]!.commit();
  const heard: string[] = [];
  const ask = (name: string, decision: Decision<null>): void => {
    controller
      .execute(() => decision)
      .then(
        () => heard.push(name),
        (error: Error) => heard.push(`${name}: ${error.name}`),
      );
  };
  return { ask, heard, quorum };
}

const settled = () => new Promise((resolve) => void setImmediate(resolve));
const reading = decisionOf(null, []);

// This test guards against the following failure: a controller raised a partition's leader epoch, told the partition's leader that its epoch was old, and lost
// the leadership of the quorum before the change was committed. The partition's leader then waited for metadata that never came, and its followers stayed out
// of sync.
test("an answer that was read from uncommitted records waits for them, and is lost with them", async () => {
  const { ask, heard, quorum } = setUp();
  await settled();
  ask("read at rest", reading);
  await settled();
  expect(heard.splice(0)).toEqual(["read at rest"]);
  ask("write", decisionOf(null, [noOp]));
  ask("read", reading);
  await settled();
  expect(heard).toEqual([]);
  quorum.appends[1]!.commit();
  await settled();
  expect(heard.splice(0)).toEqual(["write", "read"]);
  ask("write", decisionOf(null, [noOp]));
  ask("read", reading);
  quorum.appends[2]!.lose();
  await settled();
  expect(heard).toEqual(["write: NotLeader", "read: NotLeader"]);
});

test.each([
  [{ voters: [1], isSnapshotDue: false }, false, 0],
  [{ voters: [1], isSnapshotDue: false }, true, 1],
  [{ voters: [1], isSnapshotDue: true }, false, 1],
  [{ voters: [1, 2], isSnapshotDue: false }, false, 1],
])("an idle leader with %j and writesIdleAlone=%s writes %i records", async (state, writesIdleAlone, count) => {
  const timers = manualTimers();
  const { quorum } = setUp({ timers, writesIdleAlone, idleIntervalMs: 500 });
  Object.assign(quorum, state);
  await timers.advance(500);
  await timers.advance(500);
  expect(quorum.appends).toHaveLength(1 + count);
});
