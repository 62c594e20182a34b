// Tests which reads of an offset count as the handler's.
import { expect, test } from "vitest";
import { loggedOffset } from "../base/logged-offset.ts";
import type { Message } from "../consumer/message.ts";
import { OffsetWatch } from "./offset-watch.ts";

const newMessage = () => ({ offset: 7 }) as Message;

test.each<[string, (message: Message) => unknown, boolean]>([
  ["reads the offset", ({ offset }) => offset, true],
  ["reads it after a wait", (message) => Promise.resolve().then(() => message.offset), true],
  ["is traced", loggedOffset, false],
  ["ignores it", async () => 7, false],
])("a handler that %s", async (_, handler, isRead) => {
  const watch = new OffsetWatch();
  const message = newMessage();
  expect([await watch.call(handler, message, null), message.offset, watch.isRead]).toEqual([7, 7, isRead]);
});

test("the run's own reads after a failure do not count, and a retry gets the same message", async () => {
  const watch = new OffsetWatch();
  const message = newMessage();
  const fail = (): never => {
    throw new Error("broken");
  };
  expect(() => watch.call(fail, message, null)).toThrow("broken");
  await expect(watch.call(async () => fail(), message, null)).rejects.toThrow("broken");
  expect(watch.call((given) => given === message, message, null)).toBe(true);
  expect([message.offset, watch.isRead]).toEqual([7, false]);
});

test("few of the later messages are watched, and they show a handler that begins to read offsets", () => {
  const watch = new OffsetWatch();
  const send = (handler: (message: Message) => unknown) =>
    Array.from({ length: 1000 }, () => watch.call(handler, newMessage(), null));
  send(() => {});
  expect(send((message) => Object.getOwnPropertyDescriptor(message, "offset")?.get).filter(Boolean)).toHaveLength(4);
  send(({ offset }) => offset);
  expect(watch.isRead).toBe(true);
});
