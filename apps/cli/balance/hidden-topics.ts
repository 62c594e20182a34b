// Whether the brokers hold topics that this user may not describe. A plan cannot see them, so a broker would seem empty.
import { brokerCall } from "@blumfeld/balancer/cluster";
import type { Admin } from "@blumfeld/client";

export async function hasHiddenTopics(admin: Admin): Promise<boolean> {
  const directories = await admin.describeLogDirs(null, brokerCall);
  const names = new Set(directories.flatMap(({ replicas }) => replicas.map(({ topic }) => topic)));
  for (const { name } of await admin.listTopics()) names.delete(name);
  const unlisted = names.size === 0 ? [] : await admin.describeTopics([...names]);
  return unlisted.some(({ error }) => error?.code === "TOPIC_AUTHORIZATION_FAILED");
}
