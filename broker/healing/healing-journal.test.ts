import { encodeSealed } from "@blumfeld/core/log";
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test, vi } from "vitest";
import { HealingJournal, type ReportedRange } from "./healing-journal.ts";

const path = "/two/scrub-checkpoint";
const weekMs = 7 * 86_400_000;

function broker() {
  const disk = new MemoryDisk();
  const logger = { info: vi.fn(), warn: vi.fn() };
  const directories = ["/one", "/two"].map((each) => ({ path: each, isOffline: each === "/one" }));
  const start = (nowMs = 0): HealingJournal => {
    const journal = new HealingJournal({
      disk,
      logger,
      logManager: { directories },
      clock: { wallMs: () => nowMs },
    } as never);
    journal.load();
    return journal;
  };
  disk.makeDirectory("/two");
  return { directories, disk, logger, start };
}

test("the place and a week's repairs outlast a restart, and a closed journal writes nothing", async () => {
  const { logger, start } = broker();
  const kept = { cursor: { name: "t-0", offset: 4 }, lastPassMs: 9, forced: [{ topicId: "id" }] };
  const journal: HealingJournal = Object.assign(start(), kept);
  journal.add({ sinceMs: 1 } as ReportedRange);
  await new Promise(setImmediate);
  journal.close();
  journal.lastPassMs = 10;
  await journal.save();
  expect(start()).toMatchObject(kept);
  expect([start(weekMs).recent(), start(weekMs + 1).recent(), logger.info.mock.calls]).toEqual([
    [{ sinceMs: 1 }],
    [],
    [],
  ]);
});

test("a torn file starts the scrubber over, and one without forced ranges has none", () => {
  const { disk, logger, start } = broker();
  const bytes = encodeSealed({ cursor: null, lastPassMs: 9, ended: [] });
  disk.writeFileAtomic(path, bytes);
  expect(start()).toMatchObject({ lastPassMs: 9, forced: [] });
  disk.writeFileAtomic(path, bytes.subarray(0, 20));
  expect([start().lastPassMs, logger.info.mock.calls.length]).toEqual([-1, 1]);
});

test("each outage of the disk is reported once, and the latest 200 repairs stay in memory", async () => {
  const { directories, logger, start } = broker();
  const journal = start();
  for (const directory of ["/gone", "/gone", "/two", "/gone"]) {
    directories[1]!.path = directory;
    await journal.save();
  }
  expect(logger.warn).toHaveBeenCalledTimes(2);
  directories.pop();
  for (let sinceMs = 0; sinceMs <= 200; sinceMs++) journal.add({ sinceMs } as ReportedRange);
  expect([journal.recent()[0], start().recent()]).toEqual([{ sinceMs: 1 }, []]);
});

test.each([
  ["nothing was deferred", false, "/two", 0],
  ["the disk fails", true, "/gone", 1],
  ["no directory is left", true, null, 0],
])("closing stores nothing if %s", (_, isDeferred, directory, warningCount) => {
  const { directories, disk, logger, start } = broker();
  const journal = start();
  if (isDeferred) journal.saveAtClose();
  if (directory === null) directories.pop();
  else directories[1]!.path = directory;
  journal.close();
  journal.close();
  expect([disk.status(path), logger.warn.mock.calls.length]).toEqual([null, warningCount]);
});
