// The comparison of replicas whose old records were deleted must still find each record that is lost or differs.
import { MemoryDisk } from "@blumfeld/host/disk";
import { expect, test } from "vitest";
import { plainBatch } from "../log/fixtures.ts";
import { compareLogsFrom, type Replica } from "./replica-files.ts";

const batch = plainBatch(1);

function replicaWith(offsets: readonly number[]): Replica {
  const bytes = Buffer.concat(offsets.map(() => batch));
  for (const [index, offset] of offsets.entries()) bytes.writeBigInt64BE(BigInt(offset), index * batch.length);
  const disk = new MemoryDisk();
  disk.makeDirectory("/log");
  disk.writeFileAtomic("/log/0.log", bytes);
  return { disk, path: "/log" };
}

test.each([
  [[1, 2, 3], true],
  [[2, 3], true],
  [[3], false],
  [[2], false],
  [[], false],
  [[0, 2, 3], false],
])("a replica with the offsets %j equals a log that starts at 2: %s", (offsets, isEqual) => {
  expect(compareLogsFrom(2)(replicaWith([0, 1, 2, 3]), replicaWith(offsets)) === null).toBe(isEqual);
});
