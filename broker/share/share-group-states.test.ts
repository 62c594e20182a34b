// Tests groups that meet share state which they do not list, as releases up to 0.4 left it behind.
import type { Uuid } from "@blumfeld/core/base";
import { TestShard } from "@blumfeld/core/coordinator/group/test-support";
import { ErrorCode } from "@blumfeld/core/protocol";
import { expect, test } from "vitest";
import { ShareGroupStates } from "./share-group-states.ts";

const key = { groupId: "g", topicId: "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid, partition: 0 };
const topics = new Map([[key.topicId, { name: "jobs", partitions: new Set([0]) }]]);

function statesWith(storedEpoch: number | null, errorCode: number = ErrorCode.NONE) {
  const writes: unknown[] = [];
  const groups = {
    write(_groupId: string, what: string, _decide: unknown, reply: (outcome: object) => void): void {
      writes.push(what);
      reply({ errorCode: ErrorCode.NONE });
    },
  };
  const anywhere = {
    summary: async () => ({ errorCode, state: storedEpoch === null ? null : { stateEpoch: storedEpoch } }),
    async initialize(_key: unknown, state: unknown) {
      writes.push(state);
      return { errorCode: ErrorCode.NONE };
    },
  };
  const shares = { anywhere, persistently: (ask: () => unknown) => ask() };
  return { states: new ShareGroupStates(groups as never, shares as never, null as never), writes };
}

test.each([1, 2, 9])("a new group continues with state of the epoch %i", async (storedEpoch) => {
  const { states, writes } = statesWith(storedEpoch);
  await states.initialize("g", { stateEpoch: 2, topics });
  expect(writes).toEqual(["share state initialized"]);
});

test("missing state is created", async () => {
  const { states, writes } = statesWith(null);
  await states.initialize("g", { stateEpoch: 2, topics });
  expect(writes).toEqual([{ stateEpoch: 2, startOffset: -1 }, "share state initialized"]);
});

test("state that cannot be read is not replaced", async () => {
  const { states, writes } = statesWith(null, ErrorCode.NOT_COORDINATOR);
  await states.initialize("g", { stateEpoch: 2, topics });
  expect((await states.reset(key, 2, 40)).errorCode).toBe(ErrorCode.NOT_COORDINATOR);
  expect(writes).toEqual(["share state not initialized"]);
});

test.each([
  [null, 2],
  [1, 2],
  [2, 2],
  [9, 10],
])("a reset of state with the epoch %s has the epoch %i", async (storedEpoch, stateEpoch) => {
  const { states, writes } = statesWith(storedEpoch);
  await states.reset(key, 2, 40);
  expect(writes).toEqual([{ stateEpoch, startOffset: 40 }]);
});

test("a further partition of a topic on which the group has begun starts at its first record", async () => {
  const { states, writes } = statesWith(null);
  await states.initialize("g", { stateEpoch: 2, topics, begun: new Set([key.topicId]) });
  expect(writes[0]).toEqual({ stateEpoch: 2, startOffset: 0 });
});

test("a topic's partitions are all known, also while only some of them have their state", async () => {
  const both = new Map([[key.topicId, { name: "jobs", partitions: new Set([0, 1]) }]]);
  const coordinator = TestShard.empty();
  coordinator.decide(({ share }) => share.alterOffsets("g", both));
  coordinator.decide(({ share }) => share.initialized("g", topics));
  const read = (_groupId: string, _what: string, look: (shard: unknown) => unknown, reply: (outcome: object) => void) =>
    reply({ errorCode: ErrorCode.NONE, answer: look(coordinator.shard) });
  const { group } = await new ShareGroupStates({ read } as never, null as never, null as never).known("g");
  expect([group?.initialized, group?.all]).toEqual([topics, both]);
});
