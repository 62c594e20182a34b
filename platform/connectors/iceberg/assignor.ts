// Gives all partitions of an upsert table to one task. Several would be correct too, but each would index the whole table.
import { type Assignor, rangeAssignor } from "@blumfeld/client";
import type { TopicPartition } from "@blumfeld/connect";

/**
 * Returns the assignors for a sink with upserts, which never split a topic among tasks. If records are routed by a
 * field (`isRouted`), the topics may feed different tables, so they are dealt out to the tasks in turn. Otherwise all
 * topics feed the same tables, and go to the first task.
 */
export function keepingTablesTogether(isRouted: boolean): Assignor[] {
  const wholeTopics: Assignor = {
    name: "whole-topics",
    protocol: "eager",
    assign(members, partitionCounts) {
      const assignment = new Map(members.map(({ memberId }): [string, TopicPartition[]] => [memberId, []]));
      for (const [at, [topic, count]] of [...partitionCounts].sort().entries()) {
        const subscribers = members
          .filter(({ topics }) => topics.includes(topic))
          .map(({ memberId }) => memberId)
          .sort();
        const partitionsOfMember = assignment.get(subscribers[isRouted ? at % subscribers.length : 0]!);
        for (let partition = 0; partition < count; partition++) partitionsOfMember?.push({ topic, partition });
      }
      return assignment;
    },
  };
  // While upserts are being turned on, tasks with the old configuration know only the range assignor. The group needs
  // one assignor that all of its members know.
  return [wholeTopics, rangeAssignor];
}
