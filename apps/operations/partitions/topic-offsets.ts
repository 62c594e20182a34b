// Looks up where the partitions of a topic begin or end.
import type { Admin } from "@blumfeld/client";

/** An offset for each partition of a topic, by the partition's number. */
export type Offsets = readonly number[];

export interface SizedTopic {
  readonly name: string;
  readonly count: number;
}

/** "stable": the end for a consumer that reads committed records. */
export async function topicOffsets(
  admin: Admin,
  { count, name }: SizedTopic,
  which: "earliest" | "latest" | "stable",
): Promise<number[]> {
  const spec = which === "stable" ? "latest" : which;
  const requests = Array.from({ length: count }, (_, partition) => ({ topic: name, partition, spec }) as const);
  const found = await admin.listOffsets(requests, { isReadCommitted: which === "stable" });
  return found.map(({ offset }) => offset);
}
