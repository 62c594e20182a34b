// Tests a failure after the operating system has given the lock.
import { fstatSync, mkdtempSync, openSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { takeLock } from "./file-lock.ts";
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
