// The cost model against the table of docs/run/bucket-replication.md, which was calculated without it.
import { expect, test } from "vitest";
import { defaultPrices, monthlyCost, type PartitionLoad, throughBucket } from "./cost.ts";

function hundreds(mebibytes: number, change = (one: PartitionLoad) => one) {
  const ids = [0, 1, 2, 3, 4, 5];
  const bytesPerSecond = (mebibytes * 2 ** 20) / 6;
  const plain = {
    bytesPerSecond,
    diskBytes: bytesPerSecond * 7 * 86_400,
    bucketBytes: 0,
    leaderReaders: 0,
    isViaBucket: false,
    isInternal: false,
    isCompacted: false,
  };
  const partitions = ids.map((leader) =>
    change({ ...plain, leader, replicas: [leader, (leader + 1) % 6, (leader + 2) % 6] }),
  );
  const window = { ms: 250, bytes: 2 ** 23, bytesPerSecondMin: 2 ** 20 };
  const { items } = monthlyCost(
    { partitions, window, zones: new Map(ids.map((id) => [id, `${id % 3}`])) },
    { ...defaultPrices, disk: 0.08 / 0.8 },
  );
  const { bucket, disks, gets, producers, puts, replication } = items;
  return [replication.dollars, producers.dollars, disks.dollars + bucket.dollars, puts.dollars + gets.dollars].map(
    (one) => Math.round(one / 100),
  );
}

test("100 MiB/s cost what the manual says", () => {
  expect(hundreds(100)).toEqual([101, 34, 177, 0]);
  expect(hundreds(100, throughBucket)).toEqual([0, 34, 14, 4]);
});

test("brokers with little traffic replicate directly, and make no requests", () => {
  expect(hundreds(3, throughBucket)).toEqual([3, 1, 0, 0]);
});
