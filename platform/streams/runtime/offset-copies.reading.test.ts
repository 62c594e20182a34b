// Tests how the topic of the copies is prepared and read, with clients whose responses the test chooses.
import { silentLogger } from "@blumfeld/host/logging";
import { expect, test, vi } from "vitest";
import { OffsetCopies, type OffsetCopiesOptions } from "./offset-copies.ts";

const input = { topic: "in", partition: 0 };
const committed = { ...input, offset: 7 };
const unknown = { code: "UNKNOWN_TOPIC_OR_PARTITION", retriable: true };

function batch(nextOffset: number, offset: number, state: object | null = null) {
  const value = JSON.stringify({ topicId: "original", offset, committedMs: 0, state });
  return Object.assign([{ keyText: () => "in-0", valueText: () => value }], { nextOffset });
}

/** All topics are copies. The brokers know a new one only when its end has been looked up. */
function application(creationError: object | null = null) {
  const topic = { error: unknown as object | null, end: 0, batches: [] as object[] };
  const log = { id: "copy", ancestors: [{ id: "original", ends: [100] }], authorizedOperations: null };
  const reader = { assign: vi.fn(), batches: () => topic.batches, close: vi.fn() };
  const admin = {
    describeTopics: async (names: string[]) => names.map((name) => ({ ...log, name, error: topic.error })),
    createTopics: vi.fn(async () => [{ error: creationError }]),
  };
  const endOffsets = async () => {
    topic.error = null;
    return [{ offset: topic.end }];
  };
  const clients = { admin, ends: { endOffsets }, newReader: () => reader };
  const options = {
    ...clients,
    applicationId: "app",
    changelogs: [],
    clock: { wallMs: () => 0 },
    logger: silentLogger,
  };
  const copies = new OffsetCopies(options as unknown as OffsetCopiesOptions);
  return {
    admin,
    copies,
    reader,
    topic,
    open: (inputs = [input]) => copies.open(inputs, new AbortController().signal),
  };
}

test("copies are kept although another instance has just created their topic", async () => {
  const { admin, copies, open } = application({ code: "TOPIC_ALREADY_EXISTS" });
  await open([]);
  expect(admin.createTopics).not.toHaveBeenCalled();
  await open();
  expect(admin.createTopics.mock.calls).toMatchObject([[[{ partitions: 1 }], {}]]);
  expect(copies.recordsOf([committed])).toMatchObject([
    { partition: 0, value: expect.stringContaining('"state":null') },
  ]);
  expect([await copies.inherited(input, null), await copies.restored(input)]).toEqual([null, null]);
});

test("an error that passes does not turn the copies off", async () => {
  const timeout = { code: "REQUEST_TIMED_OUT", retriable: true };
  const { copies, open, topic } = application(timeout);
  for (topic.error of [unknown, timeout]) await expect(open()).rejects.toBe(timeout);
  topic.error = null;
  await open();
  expect(copies.isDue(committed)).toBe(true);
});

test("a reading continues at the last one's end, and an older batch does not replace a newer copy", async () => {
  const { copies, open, reader, topic } = application();
  Object.assign(topic, { end: 3, batches: [batch(2, 7), batch(1, 6)] });
  await open();
  await open();
  Object.assign(topic, { end: 5, batches: [batch(3, 6)] });
  await open();
  expect(await copies.inherited(input, null)).toEqual(committed);
  expect(reader.assign.mock.calls).toMatchObject([[[{ partition: 0, startAt: 0 }]], [[{ startAt: 3 }]]]);
  expect(reader.close).toHaveBeenCalledTimes(2);
});

test("a copy whose state is gone is not inherited", async () => {
  const { copies, open, topic } = application();
  Object.assign(topic, { end: 1, batches: [batch(1, 7, { topic: "in", topicId: "deleted" })] });
  await open();
  expect(await copies.inherited(input, null)).toBeNull();
});
