// The worker's side of sending dead letters to one group alone: they come through a topic that only this group reads.
import type { Logger } from "@blumfeld/core/base";
import { redeliveryTopic } from "@blumfeld/core/model";
import { aclOperations } from "../admin/acls.ts";
import type { Admin } from "../admin/admin.ts";
import type { Message } from "../consumer/message.ts";
import { type FailureOrigin, failureOrigin } from "./failure-headers.ts";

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
  /** Warns of each redelivered message whose offset the handler reads. Null if the program expects such offsets. */
  readonly logger: Logger | null;
}

export type Place = Pick<FailureOrigin, "topic" | "partition" | "offset">;

const oldOffsetWarning =
  "the handler has read the original offset of a replayed dead letter; if it compares or stores offsets, it may skip " +
  "this message or repeat later ones, so set retry.redelivery to false; otherwise set it to true, which ends this warning";

/** Shows a redelivered message at its original place, because handlers choose their work by `message.topic`. */
export function withOriginalPlaces<Context>(
  handler: (message: Message, context: Context) => unknown,
  { groupId, logger, running, sources }: Redelivery,
): typeof handler {
  const redelivery = redeliveryTopic(groupId);
  async function redeliver(message: Message, context: Context): Promise<unknown> {
    const origin = redeliveredOrigin(message, sources);
    if (origin === null) throw new Error(`a record in ${redelivery} does not come from ${sources.join(" or ")}`);
    const { offset, partition, topic } = origin;
    let hasWarned = false;
    const placed = placedAt(message, origin, () => {
      if (!hasWarned) logger?.warn({ groupId, topic, partition, offset }, oldOffsetWarning);
      hasWarned = true;
    });
    running.add(origin);
    try {
      return await handler(placed, context);
    } finally {
      running.delete(origin);
    }
  }
  return (message, context) => (message.topic === redelivery ? redeliver : handler)(message, context);
}

/** Whether a handler commits its redelivered message. That would move the group back; the run commits the real place. */
export function isRedeliveredCommit({ offset, partition, topic }: Place, running: ReadonlySet<Place>): boolean {
  for (const place of running)
    if (place.topic === topic && place.partition === partition && [0, 1].includes(offset - place.offset)) return true;
  return false;
}

/** The run still needs the real place for its commits, so the message itself is not changed. */
function placedAt(message: Message, origin: FailureOrigin, onOffsetRead: () => void): Message {
  return new Proxy(message, {
    get(target, name) {
      if (name === "offset") onOffsetRead();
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
