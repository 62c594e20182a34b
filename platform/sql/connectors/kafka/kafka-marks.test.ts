import { VirtualTime } from "@blumfeld/host/simulated";
import { expect, test, vi } from "vitest";
import { newReadProof } from "../read-proof.ts";
import { KafkaMarks } from "./kafka-marks.ts";

function setUp() {
  const state = { nowMs: 1000, position: 0, all: 1, searchCount: 0 };
  const proof = newReadProof();
  const at = (offset: number) => [{ topic: "t", partition: 0, offset }];
  const time = new VirtualTime();
  const inputEnds = vi.fn(async () => ({
    timeMs: state.nowMs + 1,
    ends: at(5),
    partitions: { own: 1, all: state.all },
  }));
  const marks = new KafkaMarks({
    consumer: {
      inputEnds,
      positions: () => at(state.position),
    },
    host: { now: () => state.nowMs, timers: time },
    report: (news) => void Object.assign(proof, news),
    lookUpTopics: async () => ["t"],
    search: async () => void state.searchCount++,
  });
  return { inputEnds, marks, proof, state, time };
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

test("a busy source looks at most ten times a second, and keeps its mark until it passes the next", async () => {
  const { marks, proof, state } = setUp();
  await marks.takeMark();
  marks.look();
  Object.assign(state, { position: 5, nowMs: 1099 });
  marks.onDelivered();
  expect(proof.mark).toBeNull();
  marks.look();
  state.position = 2;
  await marks.takeMark();
  marks.look();
  expect(proof.mark?.timeMs).toBe(1000);
});

test("a failed lookup is reported, and the marks end with the source", async () => {
  const { inputEnds, marks, proof, time } = setUp();
  inputEnds.mockRejectedValue(new Error("refused"));
  marks.start();
  await time.advance(500);
  marks.stop();
  expect(inputEnds.mock.calls).toMatchObject([[{ topics: ["t"] }]]);
  expect([proof.waitReason, time.pendingCount]).toEqual(["It cannot look up the ends of its topics: refused", 0]);
});
