// The locks that macOS and Windows take when a file is opened. O_EXCL stands in for their flags on every system.
import { closeSync, constants, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { useFileRules } from "@blumfeld/testing/support/file-rules.ts";
import { expect, onTestFinished, test, vi } from "vitest";
import { lockHolder, takeLock } from "./file-lock.ts";
import { takeKernelLock } from "./kernel-lock.ts";

function setUp(isMandatory: boolean, flags = constants.O_EXCL) {
  useFileRules({ openLock: { flags, heldCode: "EEXIST", isMandatory } });
  const root = mkdtempSync(join(tmpdir(), "blumfeld-lock-"));
  const waiting = vi.spyOn(Atomics, "wait").mockReturnValue("timed-out");
  onTestFinished(() => {
    waiting.mockRestore();
    rmSync(root, { recursive: true });
  });
  return { path: join(root, ".lock"), root, waiting };
}

test.each([false, true])("only the first gets the lock (mandatory: %s)", (isMandatory) => {
  const { path, root, waiting } = setUp(isMandatory);
  const { descriptor } = takeKernelLock(path) as { descriptor: number };
  expect(takeKernelLock(path)).toBe("held");
  closeSync(descriptor);
  expect(waiting).not.toHaveBeenCalled();
  expect(() => takeKernelLock(join(root, "missing", ".lock"))).toThrow("ENOENT");
});

test("a flag that the file system ignores is no lock", () => {
  expect(takeKernelLock(setUp(true, 0).path)).toBe("unsupported");
});

test("a caller that may wait outlasts a virus scanner, but not a holder", () => {
  const { path, waiting } = setUp(true);
  writeFileSync(path, "");
  expect(takeLock(path)).toBeNull();
  waiting.mockImplementationOnce(() => {
    rmSync(path);
    return "timed-out";
  });
  expect(takeLock(path, 1_000)).toBeNull();
  const lock = takeLock(path)!;
  expect(lockHolder(path)).toBe("this process");
  lock.release();
  expect(lockHolder(path)).toBeNull();
});
