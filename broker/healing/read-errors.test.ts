import { DiskError } from "@blumfeld/core/base";
import { DamagedSegment } from "@blumfeld/core/log";
import { rangeOf } from "@blumfeld/testing/support/log/damaged-logs.ts";
import { expect, test } from "vitest";
import { awaitsRepair } from "./read-errors.ts";

const damage: DamagedSegment = Object.assign(Object.create(DamagedSegment.prototype), { offset: 0 });

test.each([
  [{}, true],
  [{ replicas: [1] }, false],
  [{ replicas: [1], log: { isTiered: true, logStartOffset: 0 } }, true],
  [{ log: { logStartOffset: 1 } }, false],
  [{ log: { logStartOffset: 3 } }, true],
])("damage at 0 beside the lost offsets 1 and 2, with %j, awaits a repair: %s", (more, isAwaiting) => {
  const partition = { log: null, replicas: [1, 2], lostRanges: [rangeOf(1, 3)], ...more } as never;
  const errors = [damage, new DiskError("EIO", "file", "read")];
  expect(errors.map((error) => awaitsRepair(partition, error))).toEqual([isAwaiting, false]);
});
