// Asks a broker where partitions end, which also tells when it has become their leader.
import { setTimeout as sleep } from "node:timers/promises";
import { ApiKey } from "@blumfeld/core/protocol";
import { Caller } from "./caller.ts";
import type { Target } from "./drive.ts";

const latest = -1n;
const waitMsMax = 120_000;

/** Waits until the broker leads all of the partitions, and returns their end offsets by partition. */
export async function endOffsets(
  target: Target,
  topic: string,
  partitions: readonly number[],
): Promise<Map<number, number>> {
  const asked = partitions.map((partitionIndex) => ({ partitionIndex, timestamp: latest }));
  const caller = await Caller.open(target);
  try {
    for (const untilMs = performance.now() + waitMsMax; ; await sleep(200)) {
      const response = await caller.call(ApiKey.ListOffsets, 5, {
        replicaId: -1,
        topics: [{ name: topic, partitions: asked }],
      });
      const found = response.topics[0]!.partitions;
      const failed = found.find(({ errorCode }) => errorCode !== 0);
      if (failed === undefined)
        return new Map(found.map(({ offset, partitionIndex }) => [partitionIndex, Number(offset)]));
      if (performance.now() > untilMs)
        throw new Error(`the end of ${topic}-${failed.partitionIndex}: error ${failed.errorCode}`);
    }
  } finally {
    caller.close();
  }
}
