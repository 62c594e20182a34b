// The order in which the instances of a service follow each other.
import { expect, test, vi } from "vitest";
import { startInEachRole } from "./role-restarts.ts";

async function started(failingCount = 0) {
  const events: string[] = [];
  const onFailure = vi.fn();
  let change!: () => void;
  let count = 0;
  const running = await startInEachRole(onFailure, async (onRoleChange, port) => {
    const number = ++count;
    if (number === failingCount) throw new Error("refused");
    change = onRoleChange;
    events.push(`start ${number} on ${port}`);
    return { url: "http://127.0.0.1:80", close: async () => void events.push(`close ${number}`) };
  });
  return { change, events, onFailure, running };
}

test("the next instance takes the port of the closed one", async () => {
  const { change, events, running } = await started();
  change();
  await expect.poll(() => events).toHaveLength(3);
  await running.close();
  expect(events).toEqual(["start 1 on null", "close 1", "start 2 on 80", "close 2"]);
});

test("no instance starts after the close", async () => {
  const { change, events, running } = await started();
  change();
  await running.close();
  expect(events).not.toContain("start 2 on 80");
});

test("an instance that cannot start is a failure", async () => {
  const { change, onFailure } = await started(2);
  change();
  await expect.poll(() => onFailure.mock.calls).toEqual([[new Error("refused")]]);
});
