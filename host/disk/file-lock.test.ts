// Tests a lock's signature, and a failure after the operating system has given the lock.
import { fstatSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { isLockSigned, takeLock } from "./file-lock.ts";
import { takeKernelLock } from "./kernel-lock.ts";

vi.mock("./kernel-lock.ts", () => ({ takeKernelLock: vi.fn(() => "unsupported"), kernelLockPid: () => 0 }));

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "blumfeld-lock-"));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

test("the system's lock is given up if the file cannot be written", () => {
  const path = join(root, ".lock");
  writeFileSync(path, "");
  const descriptor = openSync(path, "r");
  vi.mocked(takeKernelLock).mockReturnValueOnce({ descriptor });
  expect(() => takeLock(path)).toThrow(".lock");
  expect(() => fstatSync(descriptor)).toThrow("EBADF");
});

test.each([true, false])("a signature lasts until the next holder; with the system's lock: %s", (hasKernelLock) => {
  const path = join(root, ".lock");
  writeFileSync(path, "");
  for (const signature of ["mine", "mine", undefined]) {
    if (hasKernelLock) vi.mocked(takeKernelLock).mockReturnValueOnce({ descriptor: openSync(path, "r+") });
    const lock = takeLock(path, undefined, signature)!;
    expect(isLockSigned(path, "mine")).toBe(signature !== undefined);
    lock.release();
    expect(isLockSigned(path, "mine")).toBe(signature !== undefined);
  }
});
