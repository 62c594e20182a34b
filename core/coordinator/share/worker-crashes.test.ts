// Tests what a share partition does with the records of a worker that crashes.
import { expect, test } from "vitest";
import { SharePartition, type ShareTransition, suspicions } from "./share-partition.ts";

const names = Object.keys(suspicions);

function partitionWith(deliveryCountMax: number, last = 2) {
  const limits = { recordLockCountMax: 100, recordLockMs: 1000, deliveryCountMax };
  const share = new SharePartition(null, 0);
  const ask = {
    memberId: "m",
    fetchOffset: 0,
    batches: [{ first: 0, last }],
    recordCountMax: 9,
    batchRecordCount: 9,
  };
  const confirm = (transition: ShareTransition | null) => {
    share.confirm(transition!);
    return transition!.dropped;
  };
  return {
    /** Returns FIRST-LAST:DELIVERY:SUSPICION for each range. */
    acquire: (more: object = {}) =>
      share
        .acquire({ ...ask, isStrict: true, isWorker: true, ...more }, limits, 0)
        .map(({ deliveryCount, firstOffset, lastOffset }) =>
          [`${firstOffset}-${lastOffset}`, deliveryCount, names[share.suspicionOf(firstOffset, limits)]].join(":"),
        )
        .join(),
    crash: (setsAside = false) => confirm(share.releaseCrashed("m", limits, setsAside)),
    freeze: () => confirm(share.expireLocks(limits, 1000)),
    endSession: () => confirm(share.releaseCounted("m", limits)),
    leave: () => confirm(share.releaseMember("m")),
    release(isGivingBack = false) {
      const outcome = share.acknowledge("m", [{ firstOffset: 0, lastOffset: 2, types: [2] }], limits, 0, isGivingBack);
      confirm("transition" in outcome ? outcome.transition : null);
    },
  };
}

test.each([
  [5, "crash", ["0-2:1:none", "0-2:2:none", "0-0:3:suspect", "0-0:4:suspect", "0-0:5:culprit"], "1-1:3:suspect"],
  [5, "freeze", ["0-2:1:none", "0-2:2:none", "0-0:3:suspect", "0-0:4:suspect", "0-0:5:culprit"], "1-1:3:suspect"],
  [3, "crash", ["0-2:1:none", "0-0:2:suspect", "0-0:3:culprit"], "1-1:2:suspect"],
  [2, "crash", ["0-2:1:none", "0-0:2:suspect"], "1-1:2:suspect"],
] as const)("with the limit %i, a %s uses up the deliveries of one record only", (limit, event, deliveries, next) => {
  const partition = partitionWith(limit);
  const seen = deliveries.map(() => [partition.acquire(), partition[event]()] as const);
  expect(seen.map(([delivery]) => delivery)).toEqual(deliveries);
  expect(seen.flatMap(([, dropped]) => dropped)).toEqual([{ first: 0, last: 0 }]);
  expect(partition.acquire()).toBe(next);
});

test("a suspect stays one after a clean stop, comes beside no other record, and is none for other members", () => {
  const partition = partitionWith(2);
  partition.acquire();
  partition.crash();
  expect(partition.acquire({ hasOthers: true })).toBe("");
  partition.acquire();
  partition.leave();
  expect(partition.acquire()).toBe("0-0:2:suspect");
  partition.leave();
  expect(partition.acquire({ isWorker: false })).toMatch(/^0-2:2/);
});

test("a crash drops no record that a program has released before, and giving back counts no delivery", () => {
  const partition = partitionWith(2);
  partition.acquire();
  partition.release(true);
  expect(partition.acquire()).toBe("0-2:1:none");
  partition.release();
  expect([partition.acquire(), partition.crash(), partition.acquire()]).toEqual(["0-2:2:none", [], "0-0:2:suspect"]);
});

test("a culprit outlasts the crash of a worker that was setting it aside", () => {
  const partition = partitionWith(3);
  const seen = [1, 2, 3, 4].map(() => [partition.acquire(), partition.crash(true)]);
  expect(seen.slice(2)).toEqual([
    ["0-0:3:culprit", []],
    ["0-0:3:culprit", []],
  ]);
});

// Apache Kafka 4.3 and 4.4 deliver a batch of four records like this.
test("another member gets fewer records in its last deliveries, each of which counts when its session ends", () => {
  const partition = partitionWith(5, 3);
  const deliveries = Array.from({ length: 6 }, () => {
    const delivery = partition.acquire({ isWorker: false, isStrict: false });
    partition.endSession();
    return delivery.replace(":none", "");
  });
  expect(deliveries).toEqual(["0-3:1", "0-3:2", "0-3:3", "0-1:4", "0-0:5", "1-1:5"]);
});

test("the last delivery of a large batch has one record", () => {
  const partition = partitionWith(3, 7);
  const deliveries = Array.from({ length: 3 }, () => {
    const delivery = partition.acquire({ isWorker: false, isStrict: false });
    partition.endSession();
    return delivery.replace(":none", "");
  });
  expect(deliveries).toEqual(["0-7:1", "0-7:2", "0-0:3"]);
});
