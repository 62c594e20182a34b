// Consumer groups, workers, share groups and Streams applications as users of topics.
import { redeliveryTopic, replayedTopicOf } from "@blumfeld/core/model";
import { groupTypeOf } from "../watch/group-list.ts";
import type { GroupState } from "../watch/group-watch.ts";
import type { KnownProducer } from "./producers.ts";
import { type User, unique, userOf } from "./user.ts";

/** How Kafka Streams ends the names of an application's own topics. They begin with the name of its group. */
const streamsTopic = /-(changelog|repartition|subscription-(registration|response)-topic)$/i;

/** The group with the longest name that stands before a `-` in the text. */
function groupBefore(text: string, groups: { has(name: string): boolean }): string | null {
  for (let at = text.lastIndexOf("-"); at > 0; at = text.lastIndexOf("-", at - 1))
    if (groups.has(text.slice(0, at))) return text.slice(0, at);
  return null;
}

export function addTo<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/**
 * No broker is told what a Streams application writes. But the producer that writes its own topics writes its results
 * too, and its transactional ids begin with the application's id.
 */
export function groupUsers(
  states: readonly GroupState[],
  topics: readonly string[],
  producers: readonly KnownProducer[],
): User[] {
  const names = new Set(states.map(({ listed }) => listed.groupId));
  const kept = new Map<string, string[]>();
  const keepers = new Map<string, string>();
  for (const topic of topics) {
    const group = streamsTopic.test(topic) ? groupBefore(topic, names) : null;
    if (group === null) continue;
    addTo(kept, group, topic);
    keepers.set(topic, group);
  }
  const ofProtocol = states.flatMap(({ listed }) => (groupTypeOf(listed.type) === "streams" ? listed.groupId : []));
  // A replay of dead letters keeps the copies of its positions in a topic with such a name too.
  const keeping = [...kept.keys()].filter((group) => replayedTopicOf(group) === null);
  const applications = new Set([...keeping, ...ofProtocol]);
  const written = new Map<string, string[]>();
  for (const { topics: own, transactionalId } of producers) {
    const [group = groupBefore(transactionalId ?? "", applications)] = [...own.keys()].flatMap(
      (topic) => keepers.get(topic) ?? [],
    );
    if (group !== null) for (const topic of own.keys()) addTo(written, group, topic);
  }
  const existing = new Set(topics);
  return states.map(({ listed: { groupId: name, state, type }, offsets }) => {
    const isApplication = applications.has(name);
    const others = (all: readonly string[]): string[] => unique(all).filter((topic) => keepers.get(topic) !== name);
    const user = userOf({
      id: `group ${name}`,
      kind: isApplication ? "streams" : "group",
      role: isApplication ? "Streams app" : groupTypeOf(type) === "share" ? "share group" : "consumer group",
      name,
      about: { kind: "group", name },
      reads: others(offsets.flatMap(({ offset, topic }) => (offset < 0 ? [] : topic))),
      writes: others(written.get(name) ?? []),
      keeps: kept.get(name) ?? [],
      groups: [name],
      idle: state === "Empty" ? "no members" : null,
    });
    return asWorker(user, offsets, existing) ?? user;
  });
}

/** A consumer in `run` is one step, whose retry and redelivery topics are its own state. Null for any other group. */
function asWorker(group: User, offsets: GroupState["offsets"], existing: ReadonlySet<string>): User | null {
  const told = offsets.flatMap(({ worker }) => worker ?? []);
  const redelivery = redeliveryTopic(group.name);
  if (told.length === 0 && !existing.has(redelivery)) return null;
  const own = existing.has(redelivery) ? [redelivery] : [];
  for (const source of group.reads) {
    const prefix = `${source}.${group.name}.retry-`;
    for (let number = 1; existing.has(prefix + number); number++) own.push(prefix + number);
  }
  const letters = told.flatMap(({ deadLetter }) => deadLetter ?? []);
  const writes = unique([...group.writes, ...told.flatMap(({ outputs }) => outputs), ...letters]);
  return {
    ...group,
    kind: "group",
    role: "worker",
    reads: group.reads.filter((topic) => !own.includes(topic)),
    writes: writes.filter((topic) => existing.has(topic) && !own.includes(topic)),
    keeps: [...group.keeps, ...own],
    deadLetters: letters.find((topic) => existing.has(topic)) ?? null,
  };
}
