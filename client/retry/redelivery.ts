// The worker's side of sending dead letters to one group alone: they come through a topic that only this group reads.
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

/** Shows a redelivered message at its original place, because handlers choose their work by `message.topic`. */
export function withOriginalPlaces<Context>(
  handler: (message: Message, context: Context) => unknown,
  groupId: string,
  sources: readonly string[],
): typeof handler {
  const redelivery = redeliveryTopic(groupId);
  return (message, context) => {
    if (message.topic !== redelivery) return handler(message, context);
    const origin = redeliveredOrigin(message, sources);
    if (origin === null) throw new Error(`a record in ${redelivery} does not come from ${sources.join(" or ")}`);
    return handler(placedAt(message, origin), context);
  };
}

/** The run still needs the real place for its commits, so the message itself is not changed. */
function placedAt(message: Message, origin: FailureOrigin): Message {
  return new Proxy(message, {
    get(target, name) {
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
