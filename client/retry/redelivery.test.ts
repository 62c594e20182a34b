// Tests how a worker shows replayed letters to its handler, and when it refuses them.
import { expect, test, vi } from "vitest";
import { clientError } from "../base/errors.ts";
import { loggedOffsetKey } from "../base/logged-offset.ts";
import type { Message } from "../consumer/message.ts";
import { failedMessage } from "../test-support/fake-clients.ts";
import { failureHeaderNames, redeliveryHeaders } from "./failure-headers.ts";
import { OffsetWatch } from "./offset-watch.ts";
import { isRedeliveredCommit, type Place, RedeliveryRefused, readRefusal, withOriginalPlaces } from "./redelivery.ts";

const origin = { topic: "orders", partition: 2, offset: 40 };
const place = { topic: "billing-blumfeld-redelivery", partition: 0, offset: 3, timestamp: 900 };
const letter = failedMessage(place, origin);

function worker(handler: (message: Message, context: string) => unknown, isWanted?: boolean, hasSought = false) {
  const running = new Set<Place>();
  const warn = vi.fn();
  const group = { groupId: "billing", sources: ["orders", "refunds"], logger: { warn } as never };
  const handle = withOriginalPlaces(handler, {
    ...group,
    running,
    offsetWatch: new OffsetWatch(),
    isWanted,
    hasSought: () => hasSought,
  });
  return { running, warn, handle: (message: Message) => handle(message, "context") };
}

test("a letter appears at its original place, and other messages at their own", async () => {
  const { handle, warn } = worker((message, context) => ({ ...message, context }), true, true);
  expect(await handle(letter)).toMatchObject({ ...origin, timestamp: 900, context: "context" });
  expect(letter).toMatchObject(place);
  expect(handle(failedMessage({ ...place, topic: "refunds" }, origin))).toMatchObject({ topic: "refunds", offset: 3 });
  expect(warn).not.toHaveBeenCalled();
});

test("the methods of a letter run on the real message, which has the private fields", async () => {
  const valueText = vi.fn();
  const message = failedMessage({ ...place, valueText }, origin);
  await worker((placed) => placed.valueText()).handle(message);
  expect(valueText.mock.contexts[0] === message).toBe(true);
});

test("by default, reading the old offset warns once, but logging it does not", async () => {
  const reader = worker((message) => [message.offset, message.value, message.offset]);
  expect(await reader.handle(letter)).toEqual([40, letter.value, 40]);
  expect(reader.warn.mock.calls).toEqual([[{ groupId: "billing", ...origin }, expect.stringContaining("has read")]]);
  const logger = worker((message) => Reflect.get(message, loggedOffsetKey));
  expect(await logger.handle(letter)).toBe(40);
  expect(logger.warn).not.toHaveBeenCalled();
});

test.each([
  ["set to false", false, false],
  ["calls seek", undefined, true],
])("a letter is refused before the handler runs: %s", async (reason, isWanted, hasSought) => {
  const handler = vi.fn();
  const { handle, warn } = worker(handler, isWanted, hasSought);
  const handling = handle(letter);
  await expect(handling).rejects.toThrow(RedeliveryRefused);
  await expect(handling).rejects.toThrow(reason);
  expect(warn).toHaveBeenCalledWith(expect.anything(), expect.stringContaining(reason));
  expect(handler).not.toHaveBeenCalled();
});

test("a handler that has turned out to read offsets gets only the letters that a user has sent to its group", async () => {
  const { handle } = worker(({ offset, value: _value }) => offset);
  const asked = failedMessage(place, { ...origin, redelivery: "true" });
  handle(failedMessage({ ...place, topic: "orders" }, {}));
  await expect(handle(asked)).rejects.toThrow(RedeliveryRefused);
  expect(await handle(letter)).toBe(40);
});

test("by default, a letter returns if the handler has read its value and its old offset", async () => {
  const handler = vi.fn(({ offset, value: _value }: Message) => offset);
  const { handle } = worker(handler);
  const asked = failedMessage(place, { ...origin, redelivery: "true" });
  await expect(handle(asked)).rejects.toThrow(RedeliveryRefused);
  await expect(handle(asked)).rejects.toThrow(RedeliveryRefused);
  expect(handler).toHaveBeenCalledOnce();
});

test("a letter that a new worker has skipped for its offset returns, and the next one does not reach the handler", async () => {
  const skip = vi.fn(({ offset, partition }: Message) => [partition, offset]);
  const { handle } = worker(skip);
  const asked = failedMessage(place, { ...origin, redelivery: "true" });
  await expect(handle(asked)).rejects.toThrow(RedeliveryRefused);
  await expect(handle(asked)).rejects.toThrow(RedeliveryRefused);
  expect(skip).toHaveBeenCalledOnce();
  await expect(handle(letter)).rejects.toThrow(RedeliveryRefused);
  expect(await worker(skip, true).handle(asked)).toEqual([2, 40]);
  expect(await worker(() => "done").handle(asked)).toBe("done");
});

test("a letter keeps its worker's wish unless a user has chosen the group", () => {
  const asked = { headers: [{ key: failureHeaderNames.redelivery, value: "true" }] } as unknown as Message;
  expect(redeliveryHeaders(asked, "orders", false)).toEqual([[failureHeaderNames.redelivery, "true"]]);
  expect(redeliveryHeaders(asked, "orders", true)).toEqual([]);
});

test("a worker that has chosen redelivery gets its messages unwatched", () => {
  const { handle } = worker((message) => Object.getOwnPropertyDescriptor(message, "offset"), true);
  expect(handle(failedMessage({ ...place, topic: "orders" }, {}))).toMatchObject({ value: 3 });
});

test("a record that does not come from one of the worker's topics fails", async () => {
  for (const message of [failedMessage(place, {}), failedMessage(place, { topic: "other" })])
    await expect(worker(vi.fn()).handle(message)).rejects.toThrow("does not come from orders or refunds");
});

test("a commit of the letter's old place is recognized only while its handler runs", async () => {
  const { handle, running } = worker(() => Promise.reject(new Error("failed again")));
  const handling = handle(letter);
  const commits = [
    { offset: 39 },
    { offset: 40 },
    { offset: 41 },
    { offset: 42 },
    { partition: 0 },
    { topic: "refunds" },
  ];
  const recognized = () => commits.filter((commit) => isRedeliveredCommit({ ...origin, ...commit }, running));
  const meanwhile = recognized();
  await expect(handling).rejects.toThrow("failed again");
  expect(meanwhile).toEqual([{ offset: 40 }, { offset: 41 }]);
  expect(recognized()).toEqual([]);
});

test.each([
  [null, null, null],
  [0b1000, null, null],
  [0b10111, null, "the permission Read is missing"],
  [0, clientError("UNKNOWN_TOPIC_OR_PARTITION", "just created"), null],
  [null, clientError("TOPIC_AUTHORIZATION_FAILED", "denied"), "denied (TOPIC_AUTHORIZATION_FAILED)"],
])("the operations %s and the error %s give the refusal %s", async (authorizedOperations, error, refusal) => {
  const admin = { describeTopics: async (topics: string[]) => topics.map(() => ({ authorizedOperations, error })) };
  expect(await readRefusal(admin as never, "orders")).toBe(refusal);
});
