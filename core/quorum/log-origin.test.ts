// Tests how a node recognizes a metadata log that controllers with empty disks have begun anew.
import { batchOf } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import type { QuorumLog } from "./base/quorum-log.ts";
import { committedOrigin, expectOrigin } from "./log-origin.ts";

const leaderChange = (timestamp: number, baseOffset = 0): Buffer =>
  batchOf([{ timestamp }], { control: true, baseOffset });
const metadata = batchOf([{}], { baseOffset: 1 });

function logOf(batches: readonly Buffer[], logStartOffset = 0): QuorumLog {
  const bytes = Buffer.concat(batches);
  const file = { read: (target: Buffer) => bytes.copy(target) };
  const read = () => ({ kind: "slice", file, position: 0, sizeBytes: bytes.length });
  return { logStartOffset, logEndOffset: batches.length, read } as unknown as QuorumLog;
}

const origin = committedOrigin(logOf([leaderChange(1000), metadata]))!;

test("a log has no origin while its first batch may be uncommitted, or after that batch is deleted", () => {
  expect(committedOrigin(logOf([]))).toBeNull();
  expect(committedOrigin(logOf([leaderChange(1000)]))).toBeNull();
  expect(committedOrigin(logOf([leaderChange(1000), metadata], 1))).toBeNull();
});

test("a leader whose log began at another time is refused, with its id and this node's path", () => {
  expect(() => expectOrigin(origin, leaderChange(1001), 3, "/data/metadata")).toThrow(
    "the metadata log of controller 3 has another beginning than /data/metadata",
  );
});

test.each([
  ["has the same first batch", leaderChange(1000)],
  ["offers a snapshot", null],
  ["sends a later batch", leaderChange(1001, 5)],
])("a leader that %s is followed", (_, records) => {
  expect(() => expectOrigin(origin, records, 3, "/data/metadata")).not.toThrow();
});
