import { ApiKey, ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { errorWithCode } from "../base/index.ts";
import { Follower } from "../standby/index.ts";
import { inLab } from "../test-support/lab.ts";
import { intercept, leap, startCounter } from "../test-support/programs.ts";
import { CutReader, cutObstacleOf } from "./cut-reader.ts";

const isWanted = (topic: string): boolean => !topic.startsWith("_");

test("a commit waits for the reading, which then rests nine times as long, and never for more than 2 s", () =>
  inLab(async (lab) => {
    const count = await startCounter(lab);
    await count();
    const reader = new CutReader(lab.source);
    let counting: Promise<boolean> | undefined;
    const reading = await reader.read(isWanted, () => {
      counting = count().then(() => false);
      return Promise.race([counting, lab.sites.sleep(200).then(() => true)]);
    });
    await counting;
    expect(reading).toMatchObject({
      obstacle: null,
      offsetProducers: [1],
      groups: { groups: [{ positions: [{ offset: 1 }] }] },
    });
    expect(reader.restMs).toBeGreaterThan(900);
    expect(reader.restMs).toBeLessThan(2_000);
    const lapsed = await reader.read(isWanted, async () => {
      expect(reader.restMs).toBe(0);
      await count();
      return true;
    });
    expect(lapsed.obstacle).toBe("unsettled");
  }));

test("a checkpoint is exact only if all coordinators were held, and all partitions were read", () =>
  inLab(async (lab) => {
    const { source } = lab;
    await lab.produce("in", ["a"]);
    const follower = new Follower(await lab.parts());
    await follower.settleTopics();
    const { copier, cursors } = follower;
    const read = (reader = new CutReader(source)) => reader.readCheckpoint(copier, cursors, isWanted);
    expect(await read()).toMatchObject({ reached: cursors, groups: { groups: [] }, cut: { isExact: true } });
    const inexact = { reached: cursors, groups: null, cut: { isExact: false, offsetProducers: [] } };
    for (const [action, change] of [
      ["begin", { isKept: false }],
      ["begin", null],
      ["end", { shardCount: 1 }],
      ["end", null],
    ] as const) {
      const undo = intercept(source, ApiKey.ListTransactions, async ({ hold }, send) => {
        const response = await send();
        return hold?.action === action ? { held: change && { ...response.held, ...change } } : response;
      });
      expect(await read()).toEqual(inexact);
      undo();
    }
    for (const [code, isExact] of [
      [ErrorCode.REQUEST_TIMED_OUT, false],
      [ErrorCode.TOPIC_AUTHORIZATION_FAILED, true],
    ] as const) {
      const undo = intercept(source, ApiKey.ListOffsets, () => Promise.reject(errorWithCode(code, "test")));
      expect(await read()).toMatchObject({ reached: [], cut: { isExact } });
      undo();
    }
    await source.admin.createPartitions([{ name: "in", count: 2 }]);
    expect(await read()).toEqual(inexact);
    const reader = new CutReader(source);
    const undo = intercept(source, ApiKey.ListTransactions, (request, send) => send({ ...request, hold: null }));
    expect([await cutObstacleOf(source), await read(reader)]).toEqual(["unsupported", { ...inexact, cut: null }]);
    undo();
    expect((await read(reader)).cut).toBeNull();
    leap(lab, 60_000);
    expect(await read(reader)).toEqual(inexact);
    const unknown = { stateFilters: [], producerIdFilters: [], hold: { action: "later", id: "" } };
    expect((await source.admin.request("any", ApiKey.ListTransactions, unknown)).errorCode).toBe(
      ErrorCode.INVALID_REQUEST,
    );
    intercept(source, ApiKey.ListTransactions, () =>
      Promise.reject(errorWithCode(ErrorCode.UNSUPPORTED_VERSION, "test")),
    );
    expect(await cutObstacleOf(source)).toBe("unsupported");
  }));

test("the topics of a standby give no cut until they are promoted", () =>
  inLab(async (lab) => {
    await lab.produce("in", ["a"]);
    await lab.follow();
    await lab.target.refresh();
    const obstacleOf = async (wants: typeof isWanted) =>
      (await new CutReader(lab.target).read(wants, async () => true)).obstacle;
    expect([await obstacleOf(isWanted), await obstacleOf(() => false)]).toEqual(["chained", null]);
    await lab.promote();
    expect(await obstacleOf(isWanted)).toBeNull();
  }));
