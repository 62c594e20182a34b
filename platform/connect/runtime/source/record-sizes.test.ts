import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { RecordSizes, type RecordSizesOptions } from "./record-sizes.ts";

function labOf(limit: number | null, producer: RecordSizesOptions["producer"] = {}) {
  const world = { limit, nowMs: 1000 };
  const clock = { monotonicMs: () => world.nowMs };
  const sizes = new RecordSizes({ producer, clock, topicBytesMax: async () => world.limit });
  const refusal = async (value: Buffer) => {
    const oversize = await sizes.oversizeOf({ topic: "a", value });
    return oversize && `${oversize.setting}=${oversize.bytesMax}`;
  };
  return { world, sizes, refusal };
}

test.each([
  [1000, {}, 900, "max.message.bytes=1000"],
  [5000, { requestBytesMax: 1000 }, 900, "max.request.size=1000"],
  [5000, { bufferBytes: 1000 }, 900, "buffer.memory=1000"],
  [null, {}, 2 ** 20 - 100, "max.request.size=1048576"],
  [null, { requestBytesMax: 2_000_000 }, 1_999_900, "max.request.size=2000000"],
  [100_000, { compression: "gzip" }, 2 ** 24 - 100, "max.message.bytes=100000"],
] as const)("a topic's limit of %s and %j allow %i bytes", async (limit, producer, bytes, expected) => {
  const { refusal } = labOf(limit, producer);
  expect(await refusal(Buffer.alloc(bytes))).toBeNull();
  expect(await refusal(Buffer.alloc(bytes + 1))).toBe(expected);
});

test("compression does not help random bytes", async () => {
  expect(await labOf(1000, { compression: "gzip" }).refusal(randomBytes(950))).toBe("max.message.bytes=1000");
});

test("the key and the headers count, in bytes", async () => {
  const { sizes } = labOf(100);
  const record = { topic: "a", key: "ä", value: "€", headers: [["name", null] as const] };
  expect(await sizes.oversizeOf(record)).toMatchObject({ topic: "a", bytes: 119 });
  expect(sizes.mayBeTooLarge({ topic: "a" })).toBe(false);
  expect(sizes.mayBeTooLarge({ ...record, value: Buffer.alloc(16_383) })).toBe(true);
});

test("a raised limit counts at once, and a lowered one within five seconds", async () => {
  const { refusal, world } = labOf(500);
  const value = Buffer.alloc(900);
  expect(await refusal(value)).not.toBeNull();
  world.limit = 1000;
  expect(await refusal(value)).toBeNull();
  Object.assign(world, { limit: 500, nowMs: 5999 });
  expect(await refusal(value)).toBeNull();
  world.nowMs++;
  expect(await refusal(value)).not.toBeNull();
});
