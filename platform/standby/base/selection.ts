// Which topics of a cluster are copied.
import { copyStateTopic } from "@blumfeld/service/notices";

export interface Selection {
  /** Names, in which `*` stands for any text. Empty: all topics. */
  readonly topics: readonly string[];
  readonly excluded: readonly string[];
}

export const allTopics: Selection = { topics: [], excluded: [] };

/** Where standbys and backups keep their status, notices and promotions. */
export const stateTopic = copyStateTopic;

export const balancerTopic = "_balancer";

/** Records with schemas cannot be read without this topic, so it goes along with any choice of topics. */
export const registryTopic = "_schemas";

/** These topics describe the cluster that they are in, and would be wrong in another. */
const isOfCluster = (name: string): boolean => name.startsWith("__") || [stateTopic, balancerTopic].includes(name);

/** Whether the whole name fits a pattern in which `*` stands for any text. */
export function matches(pattern: string, name: string): boolean {
  const [first = "", ...parts] = pattern.split("*");
  const last = parts.pop();
  if (last === undefined) return name === pattern;
  if (!name.startsWith(first)) return false;
  // Each text between two stars is taken where it first occurs, which leaves the most room for the later ones.
  let at = first.length;
  for (const part of parts) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.length - last.length >= at && name.endsWith(last);
}

export const matchesAny = (patterns: readonly string[], name: string): boolean =>
  patterns.some((pattern) => matches(pattern, name));

/**
 * Whether a topic is copied. The cluster's internal topics never are. The schema registry's topic is copied with any
 * choice of topics unless it is excluded, because records with schemas cannot be read without it.
 */
export function isSelected({ excluded, topics }: Selection, name: string): boolean {
  if (isOfCluster(name) || matchesAny(excluded, name)) return false;
  return topics.length === 0 || name === registryTopic || matchesAny(topics, name);
}

/** The entries of `topics` that name none of these topics, for example because of a typing mistake. */
export const unmatched = (topics: readonly string[], names: readonly string[]): string[] =>
  topics.filter((pattern) => !names.some((name) => matches(pattern, name)));
