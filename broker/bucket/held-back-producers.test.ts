// Which producers `blum doctor` names as held back by the bucket's latency.
import { expect, test } from "vitest";
import { HeldBackProducers } from "./held-back-producers.ts";

const kibibyte = 1024;

function setUp() {
  const clock = { nowMs: 100_000, wallMs: () => 0, monotonicMs: () => clock.nowMs };
  const producers = new HeldBackProducers(clock);
  const send = (count: number, bytes = 16 * kibibyte, clientId = "app", connection: object = producers) =>
    Array.from({ length: count }, () => {
      const request = { isWaiting: true };
      producers.onBatch(connection, clientId, request, bytes);
      return request;
    });
  return { clock, producers, send };
}

test.each([
  [4, 16 * kibibyte, []],
  [5, 16 * kibibyte, ["app"]],
  [6, 16 * kibibyte, []],
  [9, 16 * kibibyte, []],
  [5, 8 * kibibyte - 1, []],
  [5, 8 * kibibyte, ["app"]],
  [5, 64 * kibibyte, ["app"]],
  [5, 64 * kibibyte + 1, []],
])("%i waiting requests with batches of %i bytes name %j", (count, bytes, names) => {
  const { producers, send } = setUp();
  send(count, bytes);
  expect(producers.clientIds).toEqual(names);
});

test("a request counts once, only while it waits, and only on its own connection", () => {
  const { producers, send } = setUp();
  const [request] = send(4);
  producers.onBatch(producers, "app", request!, 16 * kibibyte);
  send(1, 16 * kibibyte, "app", {});
  request!.isWaiting = false;
  send(1);
  expect(producers.clientIds).toEqual([]);
  send(1);
  expect(producers.clientIds).toEqual(["app"]);
});

test("a name is shown for a minute, or until the producer sends a large batch", () => {
  const { clock, producers, send } = setUp();
  send(5, 16 * kibibyte, "stays", {});
  send(5, 16 * kibibyte, "grows", {});
  send(1, 64 * kibibyte, "stays", {});
  send(1, 64 * kibibyte + 1, "grows", {});
  clock.nowMs += 60_000;
  expect(producers.clientIds).toEqual(["stays"]);
  clock.nowMs += 1;
  expect(producers.clientIds).toEqual([]);
});

test("at most 20 names are kept", () => {
  const { producers, send } = setUp();
  for (let id = 0; id < 25; id++) send(5, 16 * kibibyte, `app${id}`, {});
  expect(producers.clientIds).toHaveLength(20);
});
