// Follows how far topics with one partition have been read and committed, and deletes what was read.
import type { Site } from "./site.ts";

const endsOf = (site: Site, topics: readonly string[], isReadCommitted = false) =>
  site.admin.listOffsets(
    topics.map((topic) => ({ topic, partition: 0, spec: "latest" })),
    { isReadCommitted },
  );

/** A transaction's marker takes an offset too, so the end of a topic says less than whether a record is left to read. */
export async function hasCommitted(site: Site, groupId: string, topic: string): Promise<boolean> {
  const offsets = await site.admin.listGroupOffsets(groupId);
  const offset = offsets.find((one) => one.topic === topic)?.offset;
  if (offset === undefined) return false;
  const [end] = await endsOf(site, [topic]);
  if (offset >= end!.offset) return true;
  const [rest] = await site.admin.readLogs([{ topic, partition: 0, offset }]);
  return rest!.error === null && rest!.nextOffset >= end!.offset && rest!.batches.every(({ mark }) => mark !== null);
}

export async function untilCommitted(site: Site, groupId: string, topic: string): Promise<void> {
  await site.until(`${groupId} has committed all of ${topic}`, () => hasCommitted(site, groupId, topic));
}

/** Waits until no transaction is open in these topics. */
export async function untilStable(site: Site, topics: readonly string[]): Promise<void> {
  await site.until(`the records of ${topics.join(", ")} are committed`, async () => {
    const stable = await endsOf(site, topics, true);
    return (await endsOf(site, topics)).every(({ offset }, at) => offset === stable[at]!.offset);
  });
}

/** After this, a reader that has lost its state cannot compute it again. */
export async function deleteAllRecords(site: Site, topics: readonly string[]): Promise<void> {
  const ends = await endsOf(site, topics);
  await site.admin.deleteRecords(
    ends.map(({ offset, partition, topic }) => ({ topic, partition, beforeOffset: offset })),
  );
}
