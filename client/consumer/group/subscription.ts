// What a consumer subscribes to: topic names, or a pattern. This client or the brokers compare a pattern with the names of all topics.
import { LinearRegex, wholeMatcher } from "@blumfeld/core/java";
import { ApiKey } from "@blumfeld/core/protocol";
import type { TopicInput } from "../../base/records.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";

/**
 * A pattern that the brokers compare with the topic names (RE2 syntax, for the whole name). With the classic protocol, this client compares them, as it does
 * for a RegExp.
 */
export interface BrokerPattern {
  readonly pattern: string;
}

/** Topic names or a pattern. */
export type Subscription = readonly TopicInput[] | RegExp | BrokerPattern;

export function isNames(subscription: Subscription): subscription is readonly TopicInput[] {
  return Array.isArray(subscription);
}

export function isBrokerPattern(subscription: Subscription | null): subscription is BrokerPattern {
  return subscription !== null && !isNames(subscription) && !(subscription instanceof RegExp);
}

/** The topics whose whole name matches the pattern, without internal topics. */
export async function matchingTopics(cluster: ClusterClient, wanted: RegExp | BrokerPattern): Promise<string[]> {
  const matches = matcherOf(wanted);
  const answer = await cluster.requestAny(ApiKey.Metadata, { topics: null, allowAutoTopicCreation: false });
  return answer.topics
    .filter((topic) => topic.errorCode === 0 && topic.name !== null && !topic.isInternal)
    .map((topic) => topic.name!)
    .filter(matches)
    .sort();
}

export function matcherOf(wanted: RegExp | BrokerPattern): (name: string) => boolean {
  if (wanted instanceof RegExp) return wholeMatcher(wanted);
  const regex = new LinearRegex(wanted.pattern);
  return (name) => regex.matches(name);
}
