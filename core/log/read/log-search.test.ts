// Tests lookups by timestamp in a log with a batch that this node cannot decompress, as if the codec's package were missing.

import { asClient, batchOf, logWorld } from "@blumfeld/testing/support/log/fixtures.ts";
import { expect, test } from "vitest";
import { crc32c } from "../../model/index.ts";

const codecIdAt = 22;
const crcAt = 17;
const crcFrom = 21;

test("the result is never after the record that was looked for", () => {
  const world = logWorld();
  const log = world.create();
  for (let index = 0; index < 3; index++) {
    log.append(batchOf([{ timestamp: 1000 + 10 * index }, { timestamp: 1005 + 10 * index }]), asClient(world));
  }
  log.writePending();
  const file = "/data/topic-0/00000000000000000000.log";
  const bytes = world.disk.readFile(file);
  const batchBytes = bytes.length / 3;
  // The header of the second batch says that its records are compressed with gzip, but they are not.
  const second = bytes.subarray(batchBytes, 2 * batchBytes);
  second[codecIdAt] = 1;
  second.writeUInt32BE(crc32c(second.subarray(crcFrom)), crcAt);
  world.disk.open(file, "append").write([bytes], 0);
  expect(log.offsetForTimestamp(1005)?.offset).toBe(1);
  expect(log.offsetForTimestamp(1015)).toMatchObject({ offset: 2, timestamp: 1015 });
  expect(log.offsetForTimestamp(1016)?.offset).toBe(4);
});
