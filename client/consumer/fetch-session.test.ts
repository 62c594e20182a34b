// Tests the consumer's fetch sessions against a model of the broker's side: a map of partitions that requests add to, change and remove from (KIP-227).
import { randomUuid, seededRandom, uuidZero } from "@blumfeld/core/base";
import { ErrorCode } from "@blumfeld/core/protocol";
import fc from "fast-check";
import { expect, test } from "vitest";
import { FetchSession, type FetchTarget } from "./fetch-session.ts";

const topicId = randomUuid(seededRandom(1));

function target(partition: number, fetchOffset: number): FetchTarget {
  return { topic: "t", topicId, partition, fetchOffset, leaderEpoch: 0, bytesMax: 1000 };
}

test("after any run of requests and failures the broker's set is what was asked for, named only where it changed", () => {
  const step = fc.record({
    offsets: fc.dictionary(fc.constantFrom("0", "1", "2", "3"), fc.integer({ min: 0, max: 3 })),
    outcome: fc.constantFrom("ok", "ok", "ok", "no-room", "forgotten", "lost"),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const session = new FetchSession();
      let server: { id: number; epoch: number; offsets: Map<number, number> } | null = null;
      let idNext = 1;
      for (const { offsets, outcome } of steps) {
        const targets = Object.entries(offsets).map(([partition, offset]) => target(Number(partition), offset));
        const request = session.build(targets);
        const named = request.topics.flatMap(({ partitions }) => partitions);
        const isFull = request.sessionEpoch === 0;
        if (outcome === "lost") {
          session.onFailure();
          continue;
        }
        if (outcome === "no-room" || outcome === "forgotten") server = null;
        if (!isFull && server === null) {
          expect(session.onAnswer(ErrorCode.FETCH_SESSION_ID_NOT_FOUND, 0)).toBe(false);
          continue;
        }
        if (isFull) {
          server = outcome === "no-room" ? null : { id: idNext++, epoch: 1, offsets: new Map() };
          expect(named).toHaveLength(targets.length);
        } else {
          expect([request.sessionId, request.sessionEpoch]).toEqual([server!.id, server!.epoch++]);
          for (const { partition, fetchOffset } of named)
            expect(server!.offsets.get(partition)).not.toBe(Number(fetchOffset));
        }
        for (const { partitions } of request.forgottenTopicsData ?? [])
          for (const one of partitions ?? []) server?.offsets.delete(one);
        for (const { partition, fetchOffset } of named) server?.offsets.set(partition, Number(fetchOffset));
        if (server !== null) expect(Object.fromEntries(server.offsets)).toEqual(offsets);
        expect(session.onAnswer(ErrorCode.NONE, server?.id ?? 0)).toBe(true);
      }
    }),
  );
});

/** A session with the id 7 that has partition 0 at offset 5. */
function openSession(): FetchSession {
  const session = new FetchSession();
  session.build([target(0, 5)]);
  session.onAnswer(ErrorCode.NONE, 7);
  return session;
}

test("a new limit is sent, and a topic that was created again replaces the old one", () => {
  expect(openSession().build([{ ...target(0, 5), bytesMax: 9 }]).topics).toHaveLength(1);
  const newId = randomUuid(seededRandom(2));
  expect(openSession().build([{ ...target(0, 5), topicId: newId }])).toMatchObject({
    topics: [{ topicId: newId }],
    forgottenTopicsData: [{ topicId, partitions: [0] }],
  });
});

test.each([
  [ErrorCode.INVALID_FETCH_SESSION_EPOCH, 7],
  [ErrorCode.UNKNOWN_SERVER_ERROR, 0],
  [ErrorCode.NONE, 0],
])("after the code %i without a session, a full request closes the session %i", (errorCode, sessionId) => {
  const session = openSession();
  session.onAnswer(errorCode, 0);
  expect(session.closing()?.sessionId).toBe(sessionId === 0 ? undefined : sessionId);
  expect(session.build([target(0, 5)])).toMatchObject({ sessionId, sessionEpoch: 0 });
});

test("a partition that is new to the session needs no new session to be answered", () => {
  const session = openSession();
  session.requireAnswer("t-1");
  expect(session.build([target(0, 5), target(1, 0)]).sessionEpoch).toBe(1);
});

test("topics without ids are told apart by their names", () => {
  const session = new FetchSession();
  const { topics } = session.build(["a", "b"].map((topic) => ({ ...target(0, 0), topic, topicId: uuidZero })));
  expect([topics.map(({ topic }) => topic), session.hasAllTopicIds]).toEqual([["a", "b"], false]);
});
