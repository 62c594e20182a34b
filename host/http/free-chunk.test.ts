import { expect, test } from "vitest";
import { freeChunk } from "./free-chunk.ts";

test("a large chunk is freed, also after other turns of the event loop", async () => {
  for (let turn = 0; turn < 3; turn++) {
    const chunk = Buffer.alloc(64 * 1024);
    freeChunk(chunk);
    expect(chunk.buffer.byteLength).toBe(0);
    await new Promise((resolve) => setImmediate(resolve));
  }
});

test("a chunk that shares its memory with other bytes is kept", () => {
  const whole = Buffer.alloc(64 * 1024);
  freeChunk(whole.subarray(1));
  expect(whole.length).toBe(64 * 1024);
});
