import { ApiKey } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import {
  appendAll,
  appendCopies,
  appendsOf,
  commitGroups,
  makeWritable,
  promote,
  raiseProducerIds,
  setFollows,
} from "./following-topics.ts";

test(
  "a topic is promoted after its last transaction is aborted, above the highest epoch of both clusters",
  withFakes(async ({ target, timed }) => {
    const { logs } = target.add("a", { partitions: 2, configs: { "blumfeld.follows": "log" } });
    Object.assign(logs[1]!, { epoch: 9, openFrom: 0 });
    await target.refresh();
    const request = vi.spyOn(target.admin, "request");
    const topics = [{ name: "a", follows: "log", partitionCount: 2 }];
    await appendCopies(target, appendsOf(topics).slice(1));
    expect(JSON.stringify(request.mock.lastCall)).toMatchInlineSnapshot(
      `"[{"nodeId":0},0,{"acks":-2,"timeoutMs":10000,"topicData":[{"name":"a","partitionData":[{"index":1,"records":null,"copy":{"follows":"log","endOffset":-1,"logStartOffset":-1,"abortsTransactions":false}}]}]},{"isSentOnce":true,"versionMin":9,"versionMax":12}]"`,
    );
    intercept(target, ApiKey.Produce, (_, send) => send().finally(() => Object.assign(logs[1]!, { end: 1 })));
    target.faults.alter = outage;
    target.healAfter(1);
    expect(await timed(makeWritable(target, topics, 5, new Map([["a", "old"]])))).toEqual([undefined, 100]);
    await setFollows(target, [{ name: "a", follows: "" }, ...topics]);
    expect([logs[1]?.openFrom, ...target.changes]).toMatchInlineSnapshot(`
  [
    null,
    "alter a -blumfeld.follows blumfeld.promoted.leader.epoch=109 blumfeld.ancestors=old",
    "alter a -blumfeld.follows",
    "alter a blumfeld.follows=log",
  ]
`);
    target.stub({ alterConfigs: async () => [] });
    await expect(makeWritable(target, topics, 5)).rejects.toThrow("a: it is still read-only");
    target.stub({
      alterConfigs: async () => {
        target.faults.append = refusal;
        return [];
      },
    });
    expect(await timed(makeWritable(target, topics, 5))).toEqual([expect.stringContaining(refusal), 0]);
    expect(await timed(appendAll(target, appendsOf(topics)))).toEqual([expect.stringContaining(refusal), 0]);
  }),
);

test(
  "commits are tried again only while the cluster is unavailable, and producer ids are raised once",
  withFakes(async ({ target, timed }) => {
    const groups = [{ id: "g", isShare: false, positions: [{ topic: "a", partition: 0, offset: 1, metadata: "" }] }];
    for (const [code, ms] of [
      [outage, 200],
      ["FENCED_STATE_EPOCH", 200],
      [refusal, 0],
    ] as const) {
      target.faults.commit = code;
      expect(
        await timed(commitGroups(target, groups, String, 200).then((failures) => failures.get("g")?.code)),
      ).toEqual([code, ms]);
    }
    expect([
      await raiseProducerIds(target, 0, 0),
      await raiseProducerIds(target, 0, 999_999),
      target.changes.length,
    ]).toEqual([2e6, 2e6, 1]);
    for (const action of ["alter", "describe"]) {
      target.faults = { [action]: refusal };
      await expect(raiseProducerIds(target, 0, 1e6)).rejects.toThrow(refusal);
    }
  }),
);

test(
  "producer ids that are a million above the source's are left alone",
  withFakes(async ({ target }) => {
    target.settings["blumfeld.producer.id.min"] = "9000000";
    expect(await raiseProducerIds(target, 0, -1)).toBe(0);
    expect(await raiseProducerIds(target, 1_000_005, 5)).toBe(1_000_005);
    expect(await raiseProducerIds(target, 1_000_004, 5)).toBe(9_000_000);
    expect(target.changes).toEqual([]);
  }),
);

test(
  "no topics need no request, and a validation changes nothing",
  withFakes(async ({ target }) => {
    target.add("a");
    const alter = vi.spyOn(target.admin, "alterConfigs");
    await setFollows(target, []);
    await promote(target, [], 0, false);
    expect(alter).not.toHaveBeenCalled();
    expect(await setFollows(target, [{ name: "a", follows: "log" }], true)).toEqual([{ name: "a", error: null }]);
    expect([(await promote(target, ["a"], 0, true)).size, target.changes]).toEqual([0, []]);
  }),
);

test(
  "only the appends that a lagging leader has refused are sent again",
  withFakes(async ({ target }) => {
    const topics = ["a", "b"].map((name) => ({ name, follows: "", partitionCount: 1 }));
    for (const { name } of topics) target.add(name);
    await target.refresh();
    target.faults["append b"] = "FENCED_STATE_EPOCH";
    target.healAfter(1);
    const sent: string[] = [];
    intercept(target, ApiKey.Produce, ({ topicData }, send) => {
      sent.push(topicData.map(({ name }) => name).join());
      return send();
    });
    await appendAll(target, appendsOf(topics));
    expect(sent).toEqual(["a,b", "b"]);
  }),
);
