// Finds the records that the old cluster has beyond a promotion: those that a forced switch has left behind, and those
// of producers that still write there.
//
// A *promotion* has made a standby's copies writable, so that clients could switch to it from the old cluster. It has
// stored the `ends` up to which both have the same records. A forced switch does not wait for the last records.
import { KafkaError } from "@blumfeld/client";
import { counted } from "@blumfeld/core/base";
import { type Cluster, type Problem, partitionsOf, someNames } from "../base/index.ts";
import { type Promotion, sharedEndAfter } from "../state/index.ts";

/** Returns a problem if the old cluster has offsets in the promoted topics beyond those that both clusters share. */
export async function oldClusterProblems(old: Cluster, promoted: ReadonlyMap<string, Promotion>): Promise<Problem[]> {
  const partitions = [...promoted.keys()].flatMap((name) => {
    const topic = old.topics.get(name);
    return topic === undefined ? [] : partitionsOf(topic);
  });
  const topics = new Set<string>();
  let offsetCount = 0;
  for (const [{ partition, topic }, end] of await old.offsets(partitions, "end")) {
    const promotion = promoted.get(topic);
    const topicId = old.topics.get(topic)?.id;
    if (end instanceof KafkaError || promotion === undefined || topicId === undefined) continue;
    const sharedEnd = sharedEndAfter(promotion, { topicId, partition, offset: end });
    if (end === sharedEnd) continue;
    topics.add(topic);
    offsetCount += end - sharedEnd;
  }
  if (offsetCount === 0) return [];
  return [
    {
      subject: "both-written",
      kind: "missing",
      text: `The old cluster at ${old.address} has ${counted(offsetCount, "offset")} of ${someNames([...topics])} that this cluster lacks. They were written before a forced switch, or by producers that still write there.`,
      repair: "move all producers to this cluster; `blum standby reverse` then saves these records",
    },
  ];
}
