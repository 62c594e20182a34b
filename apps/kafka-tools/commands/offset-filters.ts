// Parses the partitions for `kafka-get-offsets`: `orders`, `orders:1`, `orders:0-3` (without 3), `:1` of every topic. Commas separate several.
import { topicPattern, usageFailure } from "../base/kafka-tool.ts";

export type PartitionFilter = (topic: string, partition: number) => boolean;

export function partitionFilter(text: string): PartitionFilter {
  const rules = text.split(",").map(ruleOf);
  return (topic, partition) => rules.some((rule) => rule(topic, partition));
}

function ruleOf(text: string): PartitionFilter {
  const match = /^([^:]*)(?::(?:(\d+)|(\d*)-(\d*)))?$/.exec(text.trim());
  if (match === null) throw usageFailure(`Invalid rule specification: ${text}`);
  const [, topic = "", only, from, to] = match;
  const pattern = topic === "" ? null : topicPattern(topic);
  const matches = partitionsOf(only, from, to);
  return (name, partition) => (pattern === null || pattern.test(name)) && matches(partition);
}

/** Parses partition numbers such as `0,2,4-6`, where the end of a range is excluded. Returns a function that tells whether a partition is one of them. */
export function partitionList(text: string): (partition: number) => boolean {
  const rules = text.split(",").map((part) => {
    const match = /^(?:(\d+)|(\d*)-(\d*))$/.exec(part.trim());
    if (match === null) throw usageFailure(`Invalid partitions: ${part}`);
    return partitionsOf(match[1], match[2], match[3]);
  });
  return (partition) => rules.some((rule) => rule(partition));
}

function partitionsOf(only?: string, from?: string, to?: string): (partition: number) => boolean {
  if (only !== undefined && only !== "") return (partition) => partition === Number(only);
  const first = from === undefined || from === "" ? 0 : Number(from);
  const end = to === undefined || to === "" ? Number.POSITIVE_INFINITY : Number(to);
  return (partition) => partition >= first && partition < end;
}
