import { expect, test, vi } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import {
  brokerSetting,
  creationSettings,
  describeSettings,
  hasTieredStorage,
  settingChanges,
} from "./topic-settings.ts";

test(
  "settings are sorted into own, inherited and storage, in requests of 500 topics",
  withFakes(async ({ source, target }) => {
    const entriesOf = (level: string, values: object) =>
      Object.entries(values).map(([name, value]) => ({ name, value, source: level }));
    const inherited = Object.fromEntries(
      [
        "cleanup.policy",
        "delete.retention.ms",
        "max.message.bytes",
        "message.timestamp.type",
        "min.compaction.lag.ms",
        "retention.bytes",
        "retention.ms",
      ].map((name) => [name, "1"]),
    );
    const common = [
      ...entriesOf("default", { ...inherited, "segment.bytes": "1", "local.retention.bytes": "1" }),
      ...entriesOf("static-broker", { "local.retention.ms": "2" }),
      ...entriesOf("dynamic-topic", { "segment.ms": "3", "flush.ms": null, unknown: "1", "blumfeld.follows": "log" }),
    ];
    const topics = [
      common,
      [
        ...common,
        ...entriesOf("dynamic-topic", { "remote.storage.enable": "true", "blumfeld.promoted.leader.epoch": "0" }),
      ],
      entriesOf("default", { "blumfeld.replication.via": "bucket" }),
    ];
    const describeConfigs = vi.fn(async (list: { name: string }[]) =>
      list.map(({ name }) => ({ name, error: null, entries: topics[Number(name)] ?? [] })),
    );
    source.stub({ describeConfigs });
    const described = await describeSettings(
      source,
      Array.from({ length: 1_000 }, (_, at) => `${at}`),
    );
    const plain = { own: { "segment.ms": "3" }, inherited, follows: "log", isPromoted: false };
    expect([...described.values()].slice(0, 3)).toEqual([
      plain,
      { ...plain, isPromoted: true, storage: { "local.retention.ms": "2", "remote.storage.enable": "true" } },
      { own: {}, inherited: {}, follows: "", isPromoted: false, storage: { "blumfeld.replication.via": "bucket" } },
    ]);
    expect(describeConfigs.mock.calls.map(([list]) => list.length)).toEqual([500, 500]);
    target.add("a");
    expect([await brokerSetting(target, "unknown"), await hasTieredStorage(target)]).toEqual(["", false]);
    target.faults.describe = refusal;
    await expect(hasTieredStorage(target)).rejects.toThrow(refusal);
  }),
);

test("a copy gets each own setting, and an inherited one only if its value differs", () => {
  const changes = settingChanges(
    { own: { same: "1", own: "2" }, inherited: { kept: "3", usual: "4", other: "5" } },
    { own: { same: "1", kept: "3", extra: "6" }, inherited: { own: "2", usual: "4", other: "7" } },
  );
  expect(changes).toEqual([
    { name: "own", operation: "set", value: "2" },
    { name: "other", operation: "set", value: "5" },
    { name: "extra", operation: "delete" },
  ]);
  expect(
    creationSettings({ own: {}, inherited: { other: "1" }, storage: { "remote.storage.enable": "true" } }, true),
  ).not.toHaveProperty("other");
});
