// Bugs of replication through a bucket that the simulation has to find.
import { PointerReads } from "@blumfeld/broker/bucket/pointer-reads.ts";
import { Shipper } from "@blumfeld/broker/bucket/shipper.ts";
import { Uploads } from "@blumfeld/broker/bucket/uploads.ts";
import type { Partition } from "@blumfeld/broker/partition/partition.ts";
import type { FetchEntry } from "@blumfeld/broker/replication/fetch-entry.ts";
import { ReplicaFetcher } from "@blumfeld/broker/replication/replica-fetcher.ts";
import type { Pointer } from "@blumfeld/core/replication";
import { type PlantedBug, replaceMethod } from "./plant.ts";

export const bucketBugs: readonly PlantedBug[] = [
  {
    name: "pointer-before-put",
    what: "followers are pointed to an object while it is uploaded",
    plant: () =>
      replaceMethod(
        Uploads,
        "attempt",
        (real) =>
          async function (...args) {
            void Promise.allSettled([real.call(this, ...args)]);
            return (this.begun as { key: string }[]).at(-1)!.key.split("/").at(-1);
          },
      ),
  },
  {
    name: "pointers-over-epoch",
    what: "a leader offers the pointers of an earlier epoch as its own",
    plant() {
      const kept = new Map<string, readonly Pointer[]>();
      return replaceMethod(
        Shipper,
        "planFor",
        (real) =>
          function (partition, follower, offset, bytesMax) {
            const { index, leaderEpoch, topicId } = partition as Partition;
            const key = [(this.parts as { nodeId: number }).nodeId, topicId, index, offset].join();
            const [plan, old] = [real.call(this, partition, follower, offset, bytesMax), kept.get(key)];
            if (old !== undefined && old[0]!.leaderEpoch < leaderEpoch)
              return old.map((one) => ({ ...one, leaderEpoch }));
            if (Array.isArray(plan)) kept.set(key, plan);
            return plan;
          },
      );
    },
  },
  {
    name: "no-range-checksum",
    what: "a follower believes whatever the bucket returns",
    plant: () => replaceMethod(PointerReads, "isIntact", () => () => true),
  },
  {
    name: "acknowledged-before-append",
    what: "a follower acknowledges a range that it has not read",
    plant: () =>
      replaceMethod(
        ReplicaFetcher,
        "followPointers",
        (real) =>
          async function () {
            const pointed = [...(this.pointed as { entry: FetchEntry; pointer: Pointer }[])];
            await real.call(this);
            for (const { entry, pointer } of pointed) entry.position.fetchOffset = pointer.nextOffset;
          },
      ),
  },
];
