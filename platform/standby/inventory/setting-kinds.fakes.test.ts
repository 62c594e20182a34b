import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { type Change, itemKey } from "./kind.ts";
import { clientMetricsKind, clusterSettingsKind, groupSettingsKind, tieringKind } from "./setting-kinds.ts";
import { itemsOf } from "./test-support/steps.ts";

const changeOf = (
  resource: string,
  name: string,
  value: string | null = "=2",
  present: string | null = null,
): Change => ({ key: itemKey(resource, name), value, present, isShared: false });

test(
  "each kind reads only the settings that were set at its level and can be copied",
  withFakes(async ({ source }) => {
    const entries = [
      ["share.isolation.level", "group"],
      ["unknown", "group"],
      ["share.auto.offset.reset", "default"],
      ["metrics", "client-metrics"],
      ["log.retention.bytes", "default"],
      ...[
        "log.retention.ms",
        "blumfeld.role",
        "blumfeld.transaction.producer.id.min",
        "log.dirs",
        "message.max.bytes",
      ].map((name) => [name, "dynamic-default-broker"]),
    ].map(([name, level]) => ({ name, source: level, value: name === "message.max.bytes" ? null : "1" }));
    source.faults.describe = refusal;
    await expect(itemsOf(clusterSettingsKind, source)).rejects.toThrow(refusal);
    source.stub({
      describeConfigs: async (list: object[]) => list.map((one) => ({ ...one, entries, error: null })),
      listConfigResources: async ([type]: string[]) => [
        { type, name: type },
        { type: "clientMetrics", name: "old" },
      ],
    });
    const read = () =>
      Promise.all(
        [groupSettingsKind, clientMetricsKind].map((kind) =>
          itemsOf(kind, source).then(Object.keys, ({ code }) => code),
        ),
      );
    expect([await itemsOf(clusterSettingsKind, source), await read()]).toEqual([
      { "log.retention.ms": "=1" },
      [["share.isolation.level of group"], ["metrics of clientMetrics", "metrics of old"]],
    ]);
    source.group("classic");
    source.group("queue").type = "Share";
    source.stub({ listConfigResources: () => Promise.reject(source.failure("UNSUPPORTED_VERSION")) });
    expect(await read()).toEqual([["share.isolation.level of queue"], []]);
    source.stub({ listConfigResources: () => Promise.reject(source.failure(refusal)) });
    expect(await read()).toEqual([refusal, refusal]);
  }),
);

test(
  "cluster settings spare the machines, the own records and the own values",
  withFakes(async ({ target }) => {
    target.add("copy", { configs: { "blumfeld.follows": "log" } });
    target.add("table", { configs: { "cleanup.policy": "compact" } });
    target.add("__internal");
    const changes = [
      changeOf("", "log.retention.ms"),
      changeOf("", "num.io.threads"),
      changeOf("", "other", "=2", "=1"),
      changeOf("", "min.insync.replicas", null),
      ...["=1", "=3"].map((present) => changeOf("", "min.insync.replicas", "=2", present)),
    ];
    const reasons = async () => {
      await target.refresh();
      return changes.map(await clusterSettingsKind.guard(target, changes, null));
    };
    expect((await reasons())[0]).toBeNull();
    target.add("own");
    expect(await reasons()).toMatchInlineSnapshot(`
  [
    "they could delete records of the cluster's own topic own",
    "they depend on a cluster's machines",
    "the cluster has a value of its own",
    "the cluster needs a value",
    null,
    "the cluster has a value of its own",
  ]
`);
    await clusterSettingsKind.write(target, changes.slice(2, 4));
    expect(target.changes).toEqual(["alter other=2 -min.insync.replicas"]);
  }),
);

test(
  "tiering needs a bucket, and is removed only if the source's settings can be read",
  withFakes(async ({ source, target }) => {
    source.add("a", { configs: { "local.retention.ms": "5" } });
    await source.refresh();
    const changes = [changeOf("a", "x", null), changeOf("hidden", "x", null), changeOf("new", "x")];
    const reasons = async () => changes.map(await tieringKind.guard(target, changes, source));
    expect([await itemsOf(tieringKind, source), (await reasons())[0]]).toEqual([
      { "local.retention.ms of a": "=5" },
      expect.stringContaining("no tiered storage"),
    ]);
    target.settings["remote.log.storage.system.enable"] = "true";
    expect(await reasons()).toEqual([null, expect.stringContaining("cannot be read"), null]);
  }),
);
