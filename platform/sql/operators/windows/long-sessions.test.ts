// One session that grows by merging with one small session after the other.
import { expect, test, vi } from "vitest";
import { Aggregates, AssignSessions, type Row, rowKinds, SessionAggregate, sameZone } from "../index.ts";
import { TimeQueue } from "../state/time-queue.ts";

const shared = { gapMs: 10, zone: sameZone, timeOf: (row: Row) => row[0] as number };
const mergeCount = 200;

test.each([
  () => new SessionAggregate({ ...shared, groupBy: [], aggregates: new Aggregates([]), retracts: false }),
  () => new AssignSessions({ ...shared, partitionBy: [] }),
])("the sessions that it has absorbed leave no timers: %#", (create) => {
  using added = vi.spyOn(TimeQueue.prototype, "add");
  const operator = create();
  const bounds = new Set<string>();
  operator.output = { onRow: (_, row) => bounds.add(row.slice(-3, -1).join()), onWatermark() {}, onIdle() {} };
  operator.onRow(rowKinds.insert, [0]);
  for (let time = 0; time < 16 * mergeCount; time += 16) {
    for (const later of [16, 8]) operator.onRow(rowKinds.insert, [time + later]);
    operator.onWatermark(time + 16);
  }
  operator.onWatermark(1e6);
  expect([...bounds]).toEqual([`0,${16 * mergeCount + 10}`]);
  expect(added.mock.calls.length).toBeLessThan(3 * mergeCount);
});
