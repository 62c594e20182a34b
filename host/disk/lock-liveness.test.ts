// Tests a process that cannot use the operating system's lock. It has to tell from the lock file alone whether another process holds the lock. This must also
// work if the other process does use the operating system's lock.
import { appendFileSync, existsSync, mkdtempSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { useFileRules } from "@blumfeld/testing/support/file-rules.ts";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { takeLock } from "./file-lock.ts";

let root: string;
beforeEach(() => {
  // A mandatory lock whose flag has no effect counts as unsupported.
  useFileRules({ openLock: { flags: 0, heldCode: "EBUSY", isMandatory: true } });
  vi.spyOn(Atomics, "wait").mockReturnValue("timed-out");
  root = mkdtempSync(join(tmpdir(), "blumfeld-lock-"));
});
afterEach(async () => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  // A holder may still be reading its file, and Windows then keeps the folder.
  await rm(root, { recursive: true, maxRetries: 10 });
});

const elsewhere = `${process.pid} 12345 another-boot/pid:[1]`;

test("a holder of the system's lock that died in another container is found dead", () => {
  const path = join(root, ".lock");
  writeFileSync(path, `${elsewhere} kernel touched\n`);
  const lock = takeLock(path);
  expect(lock).not.toBeNull();
  lock!.release();
});

test("a holder of the system's lock in another container lives while it touches the file, or if it is of a version that never did", () => {
  const path = join(root, ".lock");
  writeFileSync(path, `${elsewhere} kernel\n`);
  expect(takeLock(path)).toBeNull();
  writeFileSync(path, `${elsewhere} kernel touched\n`);
  // `takeLock` waits for a sign that the lock's owner is alive: the owner touches the lock file regularly. Here the mocked wait touches it instead.
  let at = 1;
  const waiting = vi.spyOn(Atomics, "wait").mockImplementation(() => {
    utimesSync(path, at, at++);
    return "timed-out";
  });
  expect(takeLock(path)).toBeNull();
  waiting.mockRestore();
});

test("a quiet holder in another container lives if it responds to a question", () => {
  const path = join(root, ".lock");
  const respond = (): void => writeFileSync(path, `${elsewhere} kernel asked\n`);
  respond();
  const waiting = vi.spyOn(Atomics, "wait").mockImplementation(() => {
    respond();
    return "timed-out";
  });
  expect(takeLock(path)).toBeNull();
  waiting.mockReturnValue("timed-out");
  takeLock(path)!.release();
});

test("without waiting, the silence of a quiet holder counts from the question on", () => {
  const path = join(root, ".lock");
  writeFileSync(path, `${elsewhere} kernel asked\n`);
  utimesSync(path, 1, 1);
  expect(takeLock(path, 600_000)).toBeNull();
  utimesSync(path, 1, 1);
  takeLock(path, 600_000)!.release();
});

test("a silent holder is dead although another program has its process id", () => {
  const path = join(root, ".lock");
  const first = takeLock(path)!;
  const place = readFileSync(path, "latin1").split(" ")[2];
  first.release();
  writeFileSync(path, `${process.ppid}  ${place}`);
  // Until the silence is long, the holder may only be suspended.
  const minuteAgo = new Date(Date.now() - 60_000);
  utimesSync(path, minuteAgo, minuteAgo);
  expect(takeLock(path)).toBeNull();
  expect(takeLock(path, 600_000)).toBeNull();
  utimesSync(path, 1, 1);
  takeLock(path, 600_000)!.release();
});

test("a holder fails when another process has taken its lock", () => {
  vi.useFakeTimers();
  const path = join(root, ".lock");
  const lock = takeLock(path)!;
  vi.advanceTimersToNextTimer();
  writeFileSync(path, `${elsewhere}\n`);
  expect(() => vi.advanceTimersToNextTimer()).toThrow(`has taken over the lock ${path}`);
  lock.release();
});

test("a holder without the system's lock touches its file, and removes it only if it is still its own", async () => {
  vi.useFakeTimers();
  const kept = join(root, "kept");
  const lost = join(root, "lost");
  const keptLock = takeLock(kept)!;
  const lostLock = takeLock(lost)!;
  writeFileSync(lost, elsewhere);
  lostLock.release();
  utimesSync(kept, 1, 1);
  vi.advanceTimersToNextTimer();
  await expect.poll(() => statSync(kept).mtimeMs, { interval: 1 }).toBeGreaterThan(1_000);
  keptLock.release();
  expect([existsSync(kept), existsSync(lost), vi.getTimerCount()]).toEqual([false, true, 0]);
});

test("the system's lock yields to a living holder without it, and its own holder responds to a question", async () => {
  vi.useFakeTimers();
  useFileRules({ openLock: { flags: 0, heldCode: "EAGAIN", isMandatory: false } });
  const path = join(root, ".lock");
  writeFileSync(path, `${elsewhere}\n`);
  expect(takeLock(path, 600_000)).toBeNull();
  writeFileSync(path, `${elsewhere} kernel\n`);
  const lock = takeLock(path)!;
  const own = readFileSync(path, "latin1");
  expect(own).toMatch(/ kernel asked\n$/);
  appendFileSync(path, "?");
  vi.advanceTimersToNextTimer();
  await expect.poll(() => readFileSync(path, "latin1"), { interval: 1 }).toBe(own);
  lock.release();
  expect(readFileSync(path, "latin1")).toBe("");
});

test("a response counts although a third process has asked again", () => {
  const path = join(root, ".lock");
  writeFileSync(path, `${elsewhere} kernel asked\n`);
  vi.mocked(Atomics.wait).mockImplementation(() => {
    utimesSync(path, 1, 1);
    return "timed-out";
  });
  expect(takeLock(path)).toBeNull();
});
