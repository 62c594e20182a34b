// The work that talks to a bucket. Each loads its code when it runs, so that the other checks need not.
import { type CountedWork, distances, type TimedWork, type Works } from "../work.ts";

const backups = () => import("./backups.ts");
const lakeCommitCost = async (tableCount: number) => (await import("./lake-commit.ts")).lakeCommitCost(tableCount);
const tieredReadCost = async (partitionCount: number, partitionBytes: number) =>
  (await import("./tiered-reads.ts")).tieredReadCost(partitionCount, partitionBytes);

/**
 * A busy machine spreads calls that were made side by side over several round trips. So the bounds on round trips allow
 * two or three times the usual count, which is still far below that of calls that follow each other.
 */
const counted: CountedWork[] = [
  {
    name: "a restore",
    items: "checkpoints",
    size: 72,
    countsMax: (size) => ({ roundTrips: 20 + size / 12, calls: 20 + size }),
    count: async (size) => (await (await backups()).restoreCosts(size, [distances.bucket]))[0]!,
  },
  {
    name: "the deletion of a backup's generation",
    items: "files",
    size: 72,
    countsMax: (size) => ({ roundTrips: 10 + size / 12, calls: 8 + size }),
    count: async (size) => (await backups()).removalCost(size),
  },
  {
    name: "reading a tiered topic",
    items: "partitions of 4 MB",
    size: 4,
    // A partition takes a call for its index, and at most eight for its records. Ten calls run at once.
    countsMax: (size) => ({ roundTrips: 10 + 2 * size, calls: 5 + 9 * size }),
    count: (size) => tieredReadCost(size, 4e6),
  },
  {
    name: "a lake commit",
    items: "tables",
    size: 3,
    countsMax: (size) => ({ roundTrips: 20 + size, calls: 16 * size }),
    count: lakeCommitCost,
  },
];

/** More than a broker may ever have in memory. */
const tieredBytes = 400e6;

const tieredReads = (partitionCount: number): TimedWork => ({
  name: `tiered-${partitionCount}`,
  figures: [
    {
      name: `bytes downloaded for each tiered byte, ${partitionCount} partitions`,
      unit: "×",
      better: "lower",
      bound: 1.2,
    },
    { name: "the consumer's speed", unit: "MB/s", better: "higher" },
  ],
  async measure() {
    const { downloadedBytes, readBytes, seconds } = await tieredReadCost(partitionCount, tieredBytes / partitionCount);
    return [downloadedBytes / readBytes, readBytes / 1e6 / seconds];
  },
});

const timed: TimedWork[] = [
  tieredReads(32),
  tieredReads(100),
  {
    name: "restore",
    figures: [{ name: "what the delay adds to a restore of 720 checkpoints", unit: "s", better: "lower", bound: 4 }],
    async measure() {
      const [near, far] = await (await backups()).restoreCosts(720, [0, distances.bucket]);
      return [far!.seconds - near!.seconds];
    },
  },
  {
    name: "backup-pause",
    figures: [
      { name: "a backup's longest pause while 6,000 files expire", unit: "intervals", better: "lower", bound: 2 },
    ],
    measure: async () => [await (await backups()).longestPause(6000, 2000)],
  },
  {
    name: "lake-commit",
    figures: [{ name: "a lake commit of 30 tables", unit: "s", better: "lower", bound: 3 }],
    measure: async () => [(await lakeCommitCost(30)).seconds],
  },
];

export const bucketWorks: Works = { counted, timed };
