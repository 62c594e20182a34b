import { systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import { newReadProof } from "../read-proof.ts";
import { KafkaMarks } from "./kafka-marks.ts";

function setUp() {
  const state = { nowMs: 1000, position: 0, all: 1, searchCount: 0 };
  const proof = newReadProof();
  const at = (offset: number) => [{ topic: "t", partition: 0, offset }];
  const marks = new KafkaMarks({
    consumer: {
      inputEnds: async () => ({ timeMs: state.nowMs + 1, ends: at(5), partitions: { own: 1, all: state.all } }),
      positions: () => at(state.position),
    },
    host: { now: () => state.nowMs, timers: systemTimers },
    report: (news) => void Object.assign(proof, news),
    lookUpTopics: async () => ["t"],
    search: async () => void state.searchCount++,
  });
  return { marks, proof, state };
}

test("a mark is passed only when the query has the batch that the consumer has handed out", async () => {
  const { marks, proof, state } = setUp();
  await marks.takeMark();
  state.position = 2;
  await marks.takeMark();
  marks.look();
  expect(proof).toMatchObject({ topics: ["t"], moveCount: 1, waitReason: expect.stringContaining("3 offsets") });
  marks.onBatch();
  state.position = 5;
  marks.look();
  expect(proof.mark).toBe(null);
  state.nowMs += 100;
  marks.onDelivered();
  expect(proof).toMatchObject({ mark: { timeMs: 1000 }, waitReason: null });
});

test("partitions are searched for whenever their number changes", async () => {
  const { marks, state } = setUp();
  await marks.takeMark();
  await marks.takeMark();
  expect(state.searchCount).toBe(1);
  state.all = 2;
  await marks.takeMark();
  expect(state.searchCount).toBe(2);
});
