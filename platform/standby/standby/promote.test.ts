import { Producer } from "@blumfeld/client";
import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { allTopics, errorWithCode } from "../base/index.ts";
import { readState, storedObstacle } from "../state/index.ts";
import { inLab, type Lab } from "../test-support/lab.ts";
import { deny, intercept, withAuthorizer } from "../test-support/programs.ts";
import { inspect } from "./inspection.ts";
import { oldClusterProblems } from "./old-cluster.ts";
import { promoteForced, promotePlanned, standbyTopics } from "./promote.ts";

test("a planned switch copies the last records, and makes only the standby writable", () =>
  inLab(async (lab) => {
    await lab.produce("orders", ["a"]);
    await lab.follow();
    await lab.produce("orders", ["b"]);
    expect(await lab.promote()).toMatchObject({ topics: ["orders"], isSourceReadOnly: true });
    await lab.produce("orders", ["c"], lab.target);
    expect(await lab.values("orders")).toEqual(["a", "b", "c"]);
    await expect(lab.produce("orders", ["d"])).rejects.toMatchObject({ code: "POLICY_VIOLATION" });
  }));

const phasesOf = async ({ target }: Lab) =>
  (await standbyTopics(target, allTopics)).map(({ followed }) => followed.phase);

async function leaveOpen({ source }: Lab) {
  const producer = new Producer({ ...source.options, transactionalId: "open" });
  await producer.initTransactions();
  const transaction = producer.beginTransaction();
  await transaction.send({ topic: "orders", partition: 0, value: "open" });
  return transaction;
}

test("a planned switch that fails is undone, or says that it could not be", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    await lab.produce("orders", ["a"]);
    await source.admin.alterGroupOffsets("g", [{ topic: "orders", partition: 0, offset: 1 }]);
    await lab.follow();
    for (const cluster of [source, target]) Object.assign(cluster, { timeoutMs: 400 });
    const transaction = await leaveOpen(lab);
    await expect(lab.promote()).rejects.toThrow("transactions are open at east1:9092 in orders-0");
    await transaction.abort();
    for (const [cluster, api, code, message] of [
      [source, ApiKey.Fetch, ErrorCode.REQUEST_TIMED_OUT, "1 partition could not be copied to the end. test"],
      [source, ApiKey.Fetch, ErrorCode.TOPIC_AUTHORIZATION_FAILED, "Copying fails for orders-0"],
      [target, ApiKey.OffsetCommit, ErrorCode.GROUP_AUTHORIZATION_FAILED, "offsets of the groups g are not copied"],
    ] as const) {
      const parts = await lab.parts();
      const inspection = await inspect(parts);
      const undo = intercept(cluster, api, () => Promise.reject(errorWithCode(code, "test")));
      await expect(promotePlanned(parts, inspection, { copiesAcls: true, ignoresConsumers: false })).rejects.toThrow(
        message,
      );
      undo();
      await lab.produce("orders", ["b"]);
      expect(await phasesOf(lab)).toEqual(["cluster"]);
    }
    const onProgress = (): void => {
      vi.spyOn(target.admin, "alterConfigs").mockRejectedValueOnce(new Error("gone"));
      throw new Error("interrupted");
    };
    await expect(lab.promote({ onProgress })).rejects.toThrow(/failed half-way.*interrupted/);
    expect([await phasesOf(lab), storedObstacle(await readState(target.admin), source.id)]).toEqual([
      ["promoting"],
      "behind",
    ]);
    expect(await lab.promote()).toMatchObject({ groupCount: 1, problems: [] });
    expect(await lab.values("orders")).toEqual(["a", "b", "b", "b"]);
  }));

test("a source that cannot be made read-only must be quiet", () =>
  inLab(
    async (lab) => {
      await lab.produce("orders", ["a"]);
      await deny(lab.source, "alter");
      await lab.follow({ copiesAcls: false });
      const opening = lab.sites.sleep(1_000).then(() => leaveOpen(lab));
      await expect(lab.promote()).rejects.toThrow("producers still write to orders-0");
      await expect(lab.promote()).rejects.toThrow("transactions are open");
      await (await opening).abort();
      expect(await lab.promote()).toMatchObject({ isSourceReadOnly: false, problems: [{ subject: "acls" }] });
      await lab.produce("orders", ["b", "c"]);
      const problems = await oldClusterProblems(lab.source, (await readState(lab.target.admin)).tables.promotion);
      expect(problems).toMatchObject([
        { kind: "missing", text: expect.stringContaining("has 2 offsets of orders that") },
      ]);
    },
    { source: withAuthorizer },
  ));

test("a forced switch aborts open transactions, and keeps its ends when it is run again", () =>
  inLab(async (lab) => {
    const { source, target } = lab;
    for (const topic of ["orders", "later"]) await lab.produce(topic, ["a"]);
    await leaveOpen(lab);
    await lab.follow();
    const { state } = await lab.parts();
    const force = async (name: string) =>
      promoteForced(target, state, await standbyTopics(target, { topics: [name], excluded: [] }));
    const alter = target.admin.alterConfigs.bind(target.admin);
    vi.spyOn(target.admin, "alterConfigs").mockImplementationOnce(alter).mockRejectedValueOnce(new Error("killed"));
    await expect(force("orders")).rejects.toThrow("killed");
    expect(await force("orders")).toMatchObject({ topics: ["orders"], groupCount: 0, isSourceReadOnly: false });
    expect(
      state
        .noticesOf(source.id)
        .map(({ subject }) => subject)
        .sort(),
    ).toEqual(["aborted:orders", "forced:orders"]);
    const promotion = state.tables.promotion.get("orders")!;
    expect(promotion).toMatchObject({ ends: [2], stableEnds: [1] });
    expect(target.topics.get("orders")).toMatchObject({
      ancestors: [{ id: promotion.sourceTopicId, ends: [2] }],
      partitions: [{ leaderEpoch: 1_100 }],
    });
    expect([state.tables.standby.get(source.id), storedObstacle(state, source.id)]).toMatchObject([
      { topicCount: 1, topics: [{ name: "later" }] },
      null,
    ]);
    // The record of a promotion before a reversal must not pass for that of an interrupted one.
    await state.write("promotion", [["later", { ...promotion, topicId: target.topics.get("later")!.id }]]);
    vi.spyOn(state, "raise").mockRejectedValueOnce(new Error("killed"));
    await expect(force("later")).rejects.toThrow("killed");
    await force("later");
    expect([
      state.tables.promotion.get("later")?.ends,
      state.tables.standby.get(source.id)?.topicCount,
      state.tables.cut.size,
    ]).toEqual([[1], 0, 0]);
  }));
