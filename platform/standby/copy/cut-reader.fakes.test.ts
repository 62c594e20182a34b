import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test, vi } from "vitest";
import { outage, refusal, wholeId, withFakes } from "../test-support/fake-cluster.ts";
import { intercept } from "../test-support/programs.ts";
import { CutReader, cutObstacleOf } from "./cut-reader.ts";

test(
  "the worst obstacle of all brokers counts, and a lasting one is remembered for a minute",
  withFakes(async ({ leap, source, timed }) => {
    source.nodes.push({ ...source.nodes[0]!, nodeId: 1 });
    await source.refresh();
    const request = vi.spyOn(source.admin, "request");
    const refused = { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED } as never;
    const reader = new CutReader(source);
    const obstacle = async () =>
      (
        await reader.read(
          () => true,
          async () => true,
        )
      ).obstacle;
    request.mockResolvedValueOnce(refused).mockRejectedValueOnce(source.failure("UNSUPPORTED_VERSION"));
    expect([await cutObstacleOf(source), request.mock.lastCall?.slice(2)]).toEqual([
      "unsupported",
      [
        { stateFilters: [], producerIdFilters: [-1n], hold: { action: "ask", id: "" } },
        { isSentOnce: true, timeoutMs: 1_000 },
      ],
    ]);
    request.mockRejectedValueOnce(source.failure(outage));
    expect([await obstacle(), await obstacle()]).toEqual(["unsettled", null]);
    request.mockResolvedValueOnce(refused).mockRejectedValueOnce(source.failure(outage));
    await obstacle();
    leap(59_999);
    expect(await obstacle()).toBe("refused");
    leap(1);
    source.held = { ...source.held, delayMs: 3 };
    expect([await timed(obstacle()), await timed(obstacle())]).toEqual([
      [null, 0],
      [null, 27],
    ]);
    for (const action of ["begin", "end"])
      for (const held of [null, { ...source.held, isKept: false }]) {
        const odd = [{ held }];
        const undo = intercept(
          source,
          ApiKey.ListTransactions,
          async ({ hold }, send) => (hold?.action === action && odd.pop()) || send(),
        );
        expect(await obstacle()).toBe("unsettled");
        undo();
      }
    for (const id of ["hidden", "slow"]) source.group(id);
    source.faults["group hidden"] = refusal;
    expect(await obstacle()).toBeNull();
    source.faults["group slow"] = outage;
    expect(await obstacle()).toBe("unsettled");
  }),
);

test(
  "a checkpoint is exact only with the ends of all wanted partitions that can be read",
  withFakes(async ({ follow, source }) => {
    for (const name of ["a", "b"]) source.write(name);
    const { follower } = await follow();
    const read = () =>
      new CutReader(source).readCheckpoint(follower.copier, follower.cursors, (topic) => topic !== "other");
    source.add("other");
    source.logOf("a").start = 1;
    source.held = { ...source.held, offsetProducers: [7n, 7n] };
    source.faults["list b"] = refusal;
    expect(await read()).toMatchObject({
      reached: [{ sourceStart: 1 }],
      groups: { groups: [] },
      cut: { isExact: true, offsetProducers: [7] },
    });
    source.faults["list b"] = outage;
    expect(await read()).toMatchObject({ groups: null, cut: { isExact: false } });
    source.faults = {};
    source.grow("b", 2);
    expect(await read()).toMatchObject({ cut: { isExact: false } });
    source.held = null;
    expect(await read()).toMatchObject({ reached: { length: 2 }, cut: null });
  }),
);

test(
  "there is no cut of a wanted topic that still follows, nor while a shard has no coordinator",
  withFakes(async ({ source }) => {
    source.add("following").ancestors = wholeId;
    await source.refresh();
    const reader = new CutReader(source);
    const obstacleFor = async (wanted: string) =>
      (
        await reader.read(
          (topic) => topic === wanted,
          async () => true,
        )
      ).obstacle;
    expect([await obstacleFor("following"), await obstacleFor("other"), reader.restMs]).toEqual(["chained", null, 0]);
    source.held = { ...source.held, shardCount: 2 };
    expect(await obstacleFor("other")).toBe("unsettled");
  }),
);
