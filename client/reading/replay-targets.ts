// Chooses the topic through which a dead letter returns, and finds the other groups that get it there.

import type { Logger } from "@blumfeld/core/base";
import { redeliveryTopic } from "@blumfeld/core/model";
import type { Admin } from "../admin/admin.ts";
import { listReadingGroups } from "../admin/topic-readers.ts";
import { clientError, KafkaError } from "../base/errors.ts";
import type { ClientOptions } from "../connection/options.ts";
import type { DeadLetter } from "./dead-letters.ts";
import { readSuccessors, type Successor } from "./topic-successors.ts";

/**
 * Who gets a replayed letter. "topic": every group that reads the topic where it failed. "group": only the group that
 * failed; the replay rejects if that is impossible. "auto": "group" if the letter says that it is possible, else "topic".
 */
export type ReplayAudience = "topic" | "group" | "auto";

export class ReplayTargets {
  readonly #admin: Admin;
  readonly #audience: ReplayAudience;
  readonly #logger: Logger;
  readonly #client: ClientOptions;
  /** The pairs of topic and group that have passed `checkIsCurrent`. */
  readonly #current = new Set<string>();
  #successors: Map<string, Successor> | null = null;
  readonly #existing = new Set<string>();
  /** By topic, the groups that read it and have not been named yet. */
  #readers: Map<string, Set<string>> | null = null;

  constructor(admin: Admin, client: ClientOptions, audience: ReplayAudience, logger: Logger) {
    if (!["topic", "group", "auto"].includes(audience))
      throw clientError("CLIENT_INVALID_OPTION", `audience=${audience} is not topic, group or auto`);
    this.#admin = admin;
    this.#client = client;
    this.#logger = logger;
    this.#audience = audience;
  }

  get isGroupChosen(): boolean {
    return this.#audience === "group";
  }

  /** The topic that only the letter's group reads; null if the letter goes to all groups. */
  async redeliveryOf(letter: DeadLetter): Promise<string | null> {
    if (this.#audience === "topic" || (this.#audience === "auto" && letter.redeliveryTopic === null)) return null;
    const { group, message } = letter;
    const place = `the dead letter at ${message.topic}-${message.partition} offset ${message.offset}`;
    if (group === null) throw clientError("CLIENT_INVALID_ARGUMENT", `${place} does not name its group`);
    const topic = redeliveryTopic(group);
    if (this.#existing.has(topic)) return topic;
    const obstacle = await this.#obstacleOf(group, topic);
    if (obstacle !== null) {
      const problem = `${place} cannot go to group ${group} alone, because ${obstacle}`;
      const advice = "fix that, or replay another group's letters (--group), or replay to all groups (--all-groups)";
      throw clientError("CLIENT_INVALID_ARGUMENT", `${problem}; ${advice}`);
    }
    this.#existing.add(topic);
    return topic;
  }

  /** Why nobody would read the topic. A group without members reads it when its workers start again. */
  async #obstacleOf(group: string, topic: string): Promise<string | null> {
    const { error } = (await this.#admin.describeTopics([topic]))[0]!;
    if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION")
      return `the topic ${topic} is missing; a share group never has one`;
    if (error?.code === "TOPIC_AUTHORIZATION_FAILED") return `you lack the permission Write on ${topic}`;
    if (error !== null) throw error;
    return (await this.#isReading(group, topic)) === false ? `none of its members reads ${topic}` : null;
  }

  /** Null if the group is stopped or rebalancing. */
  async #isReading(group: string, topic: string): Promise<boolean | null> {
    const { members, state } = (await this.#admin.describeGroups([group]))[0]!;
    if (state !== "Stable") return null;
    return members.some(({ assignment }) => assignment.some((place) => place.topic === topic));
  }

  /** Rejects if the group has left the topic, or, without a group, if all its readers have to. `origin`: where the letter failed. */
  async checkIsCurrent(topic: string, group: string | null, origin = topic): Promise<void> {
    const pair = `${topic} ${group ?? ""}`;
    if (this.#current.has(pair)) return;
    const refuse = (reason: string, successor = "NEW_TOPIC"): never => {
      const advice = `name the topic that has replaced ${origin} with \`blum topic replay --moved ${origin}=${successor}\`, or with the \`to\` function of replayDeadLetters`;
      throw clientError(
        "CLIENT_INVALID_ARGUMENT",
        `dead letters cannot return to ${topic}, because ${reason}; ${advice}`,
      );
    };
    const isReading = group === null ? null : await this.#isReading(group, topic);
    if (isReading !== true) {
      const { error, id } = (await this.#admin.describeTopics([topic]))[0]!;
      if (error?.code === "UNKNOWN_TOPIC_OR_PARTITION") refuse("it does not exist");
      this.#successors ??= await readSuccessors(this.#admin, this.#client);
      const successor = this.#successors.get(id);
      if (successor !== undefined && (group === null || successor.hasMoved(group)))
        refuse("it was repartitioned", successor.topic);
      if (isReading === false && error === null)
        refuse(`group ${group} ${topic === origin ? "no longer reads" : "does not read"} it`);
    }
    this.#current.add(pair);
  }

  /** The groups besides `failed` that read the topic and that this user may describe. Each is returned once. */
  async furtherReaders(topic: string, failed: string | null): Promise<string[]> {
    this.#readers ??= await readersByTopic(this.#admin).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error;
      this.#logger.warn({ error: error.message }, "other groups may get the dead letters too, but cannot be listed");
      return new Map<string, Set<string>>();
    });
    const readers = this.#readers.get(topic) ?? new Set<string>();
    const others = [...readers].filter((group) => group !== failed).sort();
    for (const group of others) readers.delete(group);
    return others;
  }
}

async function readersByTopic(admin: Admin): Promise<Map<string, Set<string>>> {
  const readers = new Map<string, Set<string>>();
  for (const { groupId, topics } of await listReadingGroups(admin))
    for (const topic of topics) readers.set(topic, (readers.get(topic) ?? new Set<string>()).add(groupId));
  return readers;
}
