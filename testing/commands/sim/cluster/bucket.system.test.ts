// A seed of the cluster that replicates through a bucket. `npm run check -- sim bucket` runs many.
import { expect, test } from "vitest";
import { runBucketSeed } from "./cluster-sim.ts";

test("a cluster with a faulty bucket loses nothing, and its replicas are equal", async () => {
  const { failure, trace } = await runBucketSeed(3, true);
  expect(failure).toBeNull();
  expect(trace).toMatch(/\d\d reads of the bucket/);
});
