// The worker's side of sending dead letters to one group alone: they come through a topic that only this group reads.

import type { Logger } from "@blumfeld/core/base";
import { redeliveryTopic } from "@blumfeld/core/model";
import { aclOperations } from "../admin/acls.ts";
import type { Admin } from "../admin/admin.ts";
import { loggedOffsetKey } from "../base/logged-offset.ts";
import type { Message } from "../consumer/message.ts";
import { type FailureOrigin, failureHeaderNames, failureOrigin } from "./failure-headers.ts";
import type { OffsetWatch } from "./offset-watch.ts";

/** Where a redelivered message has failed. Null unless that is one of `sources`, because headers can be forged. */
export function redeliveredOrigin(message: Message, sources: readonly string[]): FailureOrigin | null {
  const origin = failureOrigin(message);
  return origin !== null && sources.includes(origin.topic) ? origin : null;
}

export interface Redelivery {
  readonly groupId: string;
  readonly sources: readonly string[];
  /** The original places of the redelivered messages whose handlers are running. */
  readonly running: Set<Place>;
  /** Whether the program has called `seek`. */
  readonly hasSought: () => boolean;
  readonly offsetWatch: OffsetWatch;
  /** The option `retry.redelivery`. */
  readonly isWanted: boolean | undefined;
  readonly logger: Logger;
}

export type Place = Pick<FailureOrigin, "topic" | "partition" | "offset">;

/** Another attempt would not help, so the message becomes a dead letter again at once. */
export class RedeliveryRefused extends Error {}

const placeFields = ["topic", "partition", "offset"];
const choice = "set retry.redelivery to false if it uses offsets as positions, and otherwise to true";
const oldOffsetText = `the handler has read the old offset of a replayed letter, and may have skipped it; ${choice}`;
const positionsText =
  "a worker that calls seek or reads offsets may skip a letter for its old offset, so the next replay sends this one to all groups; set retry.redelivery to true if the worker expects old offsets";
const returnedText = `the handler has run, but has read the letter's old offset and may have skipped it, so another replay may repeat its work; ${choice}`;
const unwantedText = "the worker has retry.redelivery set to false; the next replay sends this letter to all groups";

/** Shows a redelivered message at its original place, because handlers choose their work by `message.topic`. */
export function withOriginalPlaces<Context>(
  handler: (message: Message, context: Context) => unknown,
  { groupId, hasSought, isWanted, logger, offsetWatch, running, sources }: Redelivery,
): typeof handler {
  const redelivery = redeliveryTopic(groupId);
  async function redeliver(message: Message, context: Context): Promise<unknown> {
    const origin = redeliveredOrigin(message, sources);
    if (origin === null) throw new Error(`a record in ${redelivery} does not come from ${sources.join(" or ")}`);
    const { offset, partition, topic } = origin;
    let hasWarned = false;
    const warn = (text: string): void => {
      if (!hasWarned) logger.warn({ groupId, topic, partition, offset }, text);
      hasWarned = true;
    };
    // The letter may be older than the handler's first read of an offset.
    const isByDefault = isWanted === undefined && message.header(failureHeaderNames.redelivery) !== undefined;
    const isMisdirected = isByDefault && offsetWatch.isRead;
    const isAccepted = isWanted ?? !(hasSought() || isMisdirected);
    // A refusal must come before the handler, or the next replay would repeat what the handler had already done.
    if (!isAccepted) {
      const text = isWanted === false ? unwantedText : positionsText;
      warn(text);
      throw new RedeliveryRefused(text);
    }
    const read = new Set<string>();
    const placed = placedAt(message, origin, (name) => {
      read.add(name);
      if (name !== "offset" || isWanted !== undefined) return;
      offsetWatch.isRead = true;
      warn(oldOffsetText);
    });
    running.add(origin);
    try {
      const result = await handler(placed, context);
      // A worker that has just started does not know its handler, which may have skipped the letter for its offset. A
      // repeat is better than a loss. If a user has chosen the group, only a handler that read nothing else is doubted.
      const hasReadOnlyPlace = [...read].every((name) => placeFields.includes(name));
      const mayBeSkipped = read.has("offset") && (isByDefault || hasReadOnlyPlace);
      if (isWanted === undefined && mayBeSkipped) throw new RedeliveryRefused(returnedText);
      return result;
    } finally {
      running.delete(origin);
    }
  }
  return (message, context) => {
    if (message.topic === redelivery) return redeliver(message, context);
    return isWanted === undefined ? offsetWatch.call(handler, message, context) : handler(message, context);
  };
}

/** Whether a handler commits its redelivered message. That would move the group back; the run commits the real place. */
export function isRedeliveredCommit({ offset, partition, topic }: Place, running: ReadonlySet<Place>): boolean {
  for (const place of running)
    if (place.topic === topic && place.partition === partition && [0, 1].includes(offset - place.offset)) return true;
  return false;
}

/** The run still needs the real place for its commits, so the message itself is not changed. */
function placedAt(message: Message, origin: FailureOrigin, onRead: (name: string) => void): Message {
  return new Proxy(message, {
    get(target, name) {
      if (typeof name === "string") onRead(name);
      if (name === loggedOffsetKey) return origin.offset;
      if (name === "topic" || name === "partition" || name === "offset") return origin[name];
      const value: unknown = Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

/** Why this user cannot read the topic; null if nothing speaks against it. */
export async function readRefusal(admin: Admin, topic: string): Promise<string | null> {
  const { authorizedOperations: allowed, error } = (await admin.describeTopics([topic]))[0]!;
  // A broker may not know a topic that was just created.
  if (error !== null) return error.retriable ? null : error.message;
  return allowed === null || (allowed & (1 << aclOperations.read)) !== 0 ? null : "the permission Read is missing";
}

/** Whether the group's redelivery topic exists for this user, and has letters that the group has not committed. */
export async function hasUnreadLetters(admin: Admin, groupId: string): Promise<boolean> {
  const topic = redeliveryTopic(groupId);
  const { partitions } = (await admin.describeTopics([topic]))[0]!;
  for (const { partition } of partitions) {
    const [committed] = await admin.listGroupOffsets(groupId, [{ topic, partition }]);
    const [start] = await admin.listOffsets([{ topic, partition, spec: "earliest" }]);
    const [end] = await admin.listOffsets([{ topic, partition, spec: "latest" }]);
    if (end!.offset > Math.max(start!.offset, committed!.offset)) return true;
  }
  return false;
}
