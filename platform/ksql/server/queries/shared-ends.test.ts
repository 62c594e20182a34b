import { expect, test } from "vitest";
import { SharedEnds, type SharedEndsOptions } from "./shared-ends.ts";

function setUp() {
  const state = { nowMs: 0, offset: 5, error: null as Error | null, isDown: false, asked: [] as string[] };
  const admin = {
    async describeTopics(names: readonly string[]) {
      if (state.isDown) throw new Error("no broker responds");
      state.asked.push(names.join());
      return names.map((name) => ({ name, id: name, partitions: name === "hidden" ? [] : [{ partition: 0 }] }));
    },
    findOffsets: async (requests: readonly object[]) =>
      requests.map((request) => ({ ...request, offset: state.offset, error: state.error })),
  } as unknown as SharedEndsOptions["admin"];
  const clock = { wallMs: () => state.nowMs, monotonicMs: () => state.nowMs };
  return { state, versionOf: new SharedEnds({ admin, clock, logger: { debug() {} } }).versionOf };
}

test("queries share a lookup, which has its own time and only the topics that are still wanted", async () => {
  const { state, versionOf } = setUp();
  await versionOf(["a"]);
  Object.assign(state, { nowMs: 2499, offset: 6 });
  expect([await versionOf(["a"]), await versionOf(["a", "b"])]).toEqual([
    { timeMs: 0, version: "a:5", partitionCount: 1 },
    null,
  ]);
  state.nowMs = 2500;
  expect(await versionOf(["a"])).toEqual({ timeMs: 2500, version: "a:6", partitionCount: 1 });
  state.nowMs = 32_500;
  await versionOf(["c"]);
  expect(state.asked).toEqual(["a", "a,b", "a,c"]);
});

test.each([
  ["hidden", {}],
  ["leaderless", { error: new Error("no leader") }],
  ["unreachable", { isDown: true }],
])("a %s topic has no version", async (topic, change) => {
  const { state, versionOf } = setUp();
  Object.assign(state, change);
  expect(await versionOf([topic])).toBe(null);
});
