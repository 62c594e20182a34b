import { expect, test } from "vitest";
import { recordShared, sharedWith } from "../inventory/shared-items.ts";
import { someTopics } from "../inventory/test-support/steps.ts";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { deleteTopics, endFailBack, noteReversal, noteShape, removedTopics, shapesOfCopies } from "./fail-back.ts";

test(
  "a copy gets its former shape, or at a fail-back the replicas that its source could not have",
  withFakes(async ({ parts, source, target }) => {
    for (const nodeId of [1, 2, 3]) target.nodes.push({ ...target.nodes[0]!, nodeId });
    source.nodes.push(target.nodes[1]!);
    Object.assign(target.settings, { "default.replication.factor": "3", "remote.log.storage.system.enable": "true" });
    target.add("former", { replicationFactor: 5, configs: { "remote.storage.enable": "true" } });
    const all = await parts();
    const shapeOf = async (name: string, replicationFactor: number, policy = "delete") =>
      (await shapesOfCopies(all))({
        source: { name, replicationFactor },
        settings: { own: { "cleanup.policy": policy }, inherited: {} },
      } as never);
    expect(await shapeOf("a", 2)).toMatchObject({ replicationFactor: 2 });
    await noteReversal(all);
    expect([await shapeOf("a", 2), await shapeOf("a", 1)]).toMatchObject([
      { replicationFactor: 3 },
      { replicationFactor: 1 },
    ]);
    await noteShape(all, target.topics.get("former")!);
    expect(await shapeOf("former", 1)).toMatchObject({
      replicationFactor: 4,
      configs: { "remote.storage.enable": "true" },
    });
    expect((await shapeOf("former", 1, "compact")).configs).toEqual({ "cleanup.policy": "compact" });
    target.faults.describe = refusal;
    await expect(noteShape(all, target.topics.get("former")!)).rejects.toThrow(refusal);
  }),
);

test(
  "what both clusters share is inherited once for each promotion",
  withFakes(async ({ parts, source, target }) => {
    const all = await parts();
    const { state } = await parts(target, source);
    const inherited = async (key: string, sourceId: string, atMs: number) => {
      await state.write("promotion", [[key, { sourceId, atMs } as never]]);
      await recordShared(state, "west", "quotas", [[key, "1"]]);
      await noteReversal(all);
      return [...sharedWith(all.state, "east", "quotas").keys()].join("");
    };
    await recordShared(all.state, "east", "quotas", [["outdated", "1"]]);
    expect([
      await inherited("a", "west", 5),
      await inherited("b", "north", 9),
      await inherited("c", "west", 4),
      await inherited("d", "west", 6),
    ]).toEqual(["a", "a", "a", "abcd"]);
    expect([...sharedWith(all.state, "east", "reversal")]).toEqual([["promotedMs", "6"]]);
  }),
);

test(
  "only a fail-back removes topics, and only those that are known to be deleted and not named",
  withFakes(async ({ parts, source, target }) => {
    for (const name of ["deleted", "hidden", "named"]) target.add(name);
    source.faults["see hidden"] = refusal;
    const all = { ...(await parts()), ...someTopics("*", "named") };
    const removed = () => removedTopics(all, [...target.topics.values()]);
    await endFailBack(all);
    expect([await removed(), target.tables.size]).toEqual([[], 0]);
    await noteReversal(all);
    expect(await removed()).toMatchObject([{ name: "deleted" }]);
    await endFailBack(all);
    expect(await removed()).toEqual([]);
    const { id } = target.topics.get("deleted")!;
    target.faults.delete = "UNKNOWN_TOPIC_ID";
    await deleteTopics(target, [id]);
    target.faults.delete = refusal;
    await expect(deleteTopics(target, [id])).rejects.toThrow(refusal);
  }),
);
