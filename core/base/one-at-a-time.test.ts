import { expect, test } from "vitest";
import { OneAtATime, OneAtATimePerKey, OneAtATimeUntilFailure } from "./one-at-a-time.ts";

function journal() {
  const events: string[] = [];
  const step = (name: string) => async () => {
    events.push(`${name} begins`);
    await new Promise(setImmediate);
    events.push(`${name} ends`);
    if (name === "bad") throw new Error("the disk is full");
    return name;
  };
  return { events, step };
}

test("functions do not overlap, and a failure reaches only its own caller", async () => {
  const { events, step } = journal();
  const queue = new OneAtATime();
  const bad = queue.run(step("bad"));
  const good = queue.run(step("good"));
  await queue.settled();
  expect(events).toEqual(["bad begins", "bad ends", "good begins", "good ends"]);
  await expect(bad).rejects.toThrow("the disk is full");
  expect(await good).toBe("good");
});

test("steps that build on each other end at the first failure", async () => {
  const { events, step } = journal();
  const queue = new OneAtATimeUntilFailure();
  expect(await queue.run(step("good"))).toBe("good");
  await queue.succeeded();
  void queue.run(step("bad"));
  await expect(queue.run(step("commit"))).rejects.toThrow("the disk is full");
  await expect(queue.succeeded()).rejects.toThrow("the disk is full");
  expect(events).toEqual(["good begins", "good ends", "bad begins", "bad ends"]);
});

test("only functions with the same key wait for each other", async () => {
  const { events, step } = journal();
  const queues = new OneAtATimePerKey<number>();
  void queues.run(1, step("bad"));
  void queues.run(1, step("next"));
  void queues.run(2, step("other"));
  await queues.allSettled();
  expect(events.slice(0, 3)).toEqual(["bad begins", "other begins", "bad ends"]);
  expect(events.at(-1)).toBe("next ends");
});

test("a key stays busy when the first of its functions has ended", async () => {
  const { events, step } = journal();
  const queue = new OneAtATimePerKey<string>();
  const first = queue.run("key", step("a"));
  const second = queue.run("key", step("b"));
  await first;
  await Promise.all([second, queue.run("key", step("c"))]);
  expect(events.map((event) => event[0]).join("")).toBe("aabbcc");
});
