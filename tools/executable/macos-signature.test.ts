// Tests the check of macOS's signatures with a program of two pages of 64 bytes, the second of which is not full.
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { checkMacosSignature } from "./macos-signature.ts";

const littleEndian = (...words: number[]): Buffer => Buffer.from(Uint32Array.from(words).buffer);
const bigEndian = (...words: number[]): Buffer => littleEndian(...words).swap32();

const code = Buffer.concat([
  littleEndian(0xfeedfacf, 0x0100000c, 0, 2, 2, 32, 0, 0),
  littleEndian(0x2a, 16, 0, 0),
  littleEndian(0x1d, 16, 96, 124),
  Buffer.alloc(32, 7),
]);
const program = Buffer.concat([
  code,
  bigEndian(0xfade0cc0, 124, 1, 0, 20),
  bigEndian(0xfade0c02, 104, 0x20001, 2, 40, 0, 0, 2, 96, 0x20020006),
  ...[code.subarray(0, 64), code.subarray(64)].map((page) => createHash("sha256").update(page).digest()),
]);

test("a signed program passes", () => {
  expect(() => checkMacosSignature(program)).not.toThrow();
});

test.each([
  [0, "a wrong hash for page 0"],
  [95, "a wrong hash for page 1"],
  [16, "the program has no signature"],
  [151, "the signature covers 1 of 96 bytes"],
])("a change of byte %i is found", (at, message) => {
  expect(() => checkMacosSignature(Buffer.from(program).fill(1, at, at + 1))).toThrow(message);
});
