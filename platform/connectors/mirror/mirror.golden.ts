// Compares the mirror's decisions and records with what MirrorMaker 2 left on two clusters, `a` and `b` (testing/golden/connect/mirror.jsonl).

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { Checkpoints, offsetsToCommit } from "./checkpoints.ts";
import { isMirrored, type TopicChoice } from "./chosen-topics.ts";
import { nameFilter } from "./name-filter.ts";
import { ReplicationPolicy } from "./policy.ts";
import {
  type Checkpoint,
  decodeCheckpoint,
  decodeOffsetSync,
  encodeCheckpoint,
  encodeHeartbeat,
  encodeOffsetSync,
  type OffsetSync,
} from "./records.ts";
import { checkpointSettings, sourceSettings } from "./settings.ts";
import { SyncHistory } from "./sync-history.ts";
import { SyncTrail } from "./sync-trail.ts";
import { copiedSettings } from "./target-changes.ts";

interface Line {
  readonly cluster: "a" | "b";
  readonly topic?: string;
  readonly partitions?: number;
  readonly configs?: Readonly<Record<string, string>>;
  readonly group?: string;
  readonly offsets?: Readonly<Record<string, number>>;
  readonly keyHex?: string;
  readonly valueHex?: string;
  readonly decoded?: Readonly<Record<string, string | number>>;
}

const file = "connect/mirror.jsonl";
const isMissing = missingGolden(file);
const lines = goldenObjects<Line>(file);
const recordsOf = (cluster: string, topic: string): Line[] =>
  lines.filter((line) => line.cluster === cluster && line.topic === topic && line.keyHex !== undefined);
const bytesOf = ({ keyHex, valueHex }: Line) => ({
  key: Buffer.from(keyHex!, "hex"),
  value: Buffer.from(valueHex!, "hex"),
});

const fromAToB: TopicChoice = {
  policy: new ReplicationPolicy({ keepsNames: false, separator: ".", internalSeparator: ".", sourceAlias: "a" }),
  targetAlias: "b",
  isWanted: nameFilter(
    sourceSettings.topics.defaultValue as readonly string[],
    sourceSettings["topics.exclude"].defaultValue as readonly string[],
  ),
  withHeartbeats: true,
};

describe.skipIf(isMissing)("MirrorMaker 2", () => {
  test("offset syncs, checkpoints and heartbeats have the same bytes", () => {
    const syncs = recordsOf("a", fromAToB.policy.offsetSyncsTopic("b"));
    const checkpoints = recordsOf("b", fromAToB.policy.checkpointsTopic());
    const heartbeats = recordsOf("b", fromAToB.policy.heartbeatsTopic);
    expect([syncs.length, checkpoints.length, heartbeats.length]).toEqual([18, 6, 3]);
    for (const line of syncs) {
      expect(encodeOffsetSync(line.decoded as never)).toEqual(bytesOf(line));
      expect(decodeOffsetSync(bytesOf(line))).toEqual(line.decoded);
    }
    for (const line of checkpoints) {
      expect(encodeCheckpoint(line.decoded as never)).toEqual(bytesOf(line));
      expect(decodeCheckpoint(bytesOf(line))).toEqual(line.decoded);
    }
    for (const line of heartbeats) {
      const { source, target, timestamp } = line.decoded as Record<string, string>;
      expect(encodeHeartbeat({ source: source!, target: target!, timestamp: Number(timestamp) })).toEqual(
        bytesOf(line),
      );
    }
  });

  test("the same topics are mirrored, with their partitions and settings", () => {
    const isCopied = nameFilter([".*"], sourceSettings["config.properties.exclude"].defaultValue as readonly string[]);
    const topicsOf = (cluster: string): Line[] =>
      lines.filter((line) => line.cluster === cluster && line.partitions !== undefined);
    const made = topicsOf("a")
      .filter(({ topic }) => isMirrored(fromAToB, topic!))
      .map(({ configs, partitions, topic }) => ({
        topic: fromAToB.policy.remoteTopic(topic!),
        partitions,
        configs: Object.fromEntries(
          copiedSettings(
            Object.entries(configs!).map(([name, value]) => ({
              name,
              value,
              source: "dynamic-topic",
              isSensitive: false,
            })),
            isCopied,
          ),
        ),
      }));
    const found = topicsOf("b")
      .filter(({ topic }) => topic!.startsWith("a.") && topic !== fromAToB.policy.checkpointsTopic())
      .map(({ configs, partitions, topic }) => ({ topic, partitions, configs }));
    expect(made).toEqual(found);
  });

  test("offset syncs are written at the same offsets", () => {
    const syncsOf = (topic: string, partition: number): (readonly [number, number])[] =>
      recordsOf("a", fromAToB.policy.offsetSyncsTopic("b"))
        .map(({ decoded }) => decoded as unknown as OffsetSync)
        .filter((sync) => sync.topic === topic && sync.partition === partition)
        .map(({ downstream, upstream }) => [upstream, downstream]);
    const dueFor = (upstreams: readonly number[]): (readonly [number, number])[] => {
      const trail = new SyncTrail(sourceSettings["offset.lag.max"].defaultValue as number);
      return upstreams.flatMap((upstream, downstream) =>
        trail.mirrored(upstream, downstream) ? [[upstream, downstream] as const] : [],
      );
    };
    // MirrorMaker writes an offset sync when one is due by `offset.lag.max`, and also when it stores its source offsets. The last sync of each partition was
    // written only because the source offsets were stored, so it is not compared.
    const offsets = Array.from({ length: 400 }, (_, offset) => offset);
    expect(dueFor(offsets)).toEqual(syncsOf("orders", 0).slice(0, -1));
    // In the topic `tx`, each fourth offset is a transaction marker, which is not mirrored.
    expect(dueFor(offsets.slice(0, 24).filter((offset) => offset % 4 !== 3))).toEqual(syncsOf("tx", 0).slice(0, -1));
  });

  test("groups go on at the same offsets", () => {
    const histories = new Map<string, SyncHistory>();
    for (const line of recordsOf("a", fromAToB.policy.offsetSyncsTopic("b"))) {
      const { downstream, partition, topic, upstream } = line.decoded as unknown as OffsetSync;
      const key = `${fromAToB.policy.remoteTopic(topic)}-${partition}`;
      histories.set(key, histories.get(key) ?? new SyncHistory());
      histories.get(key)!.add({ upstream, downstream });
    }
    const checkpoints = new Checkpoints();
    const written = recordsOf("b", fromAToB.policy.checkpointsTopic()).map(
      ({ decoded }) => decoded as unknown as Checkpoint,
    );
    for (const checkpoint of written) expect(checkpoints.update(checkpoint)).toBe(true);
    const last = checkpoints.of("readers");
    for (const { downstream, partition, topic, upstream } of last)
      expect(histories.get(`${topic}-${partition}`)!.translate(upstream)).toBe(downstream);
    const committed = offsetsToCommit(last, []).map(({ offset, partition, topic }) => [
      `${topic}-${partition}`,
      offset,
    ]);
    const expected = lines.find(({ cluster, group }) => cluster === "b" && group === "readers")!.offsets;
    expect(Object.fromEntries(committed)).toEqual(expected);
  });

  test("the same groups are taken along", () => {
    const isWanted = nameFilter(
      checkpointSettings.groups.defaultValue as readonly string[],
      checkpointSettings["groups.exclude"].defaultValue as readonly string[],
    );
    const groups = lines.filter(
      ({ cluster, group, offsets }) => cluster === "a" && group && Object.keys(offsets!).length,
    );
    expect(groups.map(({ group }) => group!).filter(isWanted)).toEqual(["readers"]);
  });
});
