// Programs whose work must survive a switch or a restore, and faults for them, in the clusters of `inLab`.
import { type Acl, Producer, ShareConsumer } from "@blumfeld/client";
import type { ApiKey, RequestInitOf, ResponseOf } from "@blumfeld/core/protocol";
import { type Cluster, readGroups, throwFirst } from "../base/index.ts";
import type { Lab } from "./lab.ts";

/** Creates the topics `in` and `out`. Returns a step that writes to both partitions of `out`, and commits its input. */
export async function startCounter(lab: Lab): Promise<(padding?: string) => Promise<void>> {
  await lab.source.admin.createTopic({ name: "out", partitions: 2 });
  await lab.produce("in", ["a", "b", "c", "d"]);
  const producer = new Producer({ ...lab.source.options, transactionalId: "counter" });
  await producer.initTransactions();
  let offset = 0;
  return async (padding = "") => {
    offset++;
    const transaction = producer.beginTransaction();
    for (const partition of [0, 1])
      await transaction.send({ topic: "out", partition, key: padding, value: `${offset}` });
    const group = { groupId: "counter", generation: -1, memberId: "", groupInstanceId: null };
    await transaction.sendOffsets([{ topic: "in", partition: 0, offset }], group);
    await transaction.commit();
  };
}

/** The target's results and offset, such as "1212 at 2" after two steps. */
export async function countedInTarget(lab: Lab, suffix = ""): Promise<string> {
  const { groups } = await readGroups(lab.target, (topic) => topic === `in${suffix}`);
  return `${(await lab.values(`out${suffix}`)).join("")} at ${groups[0]?.positions[0]?.offset ?? 0}`;
}

/** Takes the records of `jobs` up to the value `last`, and accepts all but `released`. Returns what was delivered. */
export async function workOnQueue({ admin, options }: Cluster, last: string, released = ""): Promise<string[]> {
  const changes = [{ name: "share.auto.offset.reset", operation: "set", value: "earliest" }] as const;
  await admin.alterConfigs([{ type: "group", name: "workers", changes }]);
  const worker = new ShareConsumer({ ...options, groupId: "workers", acknowledgement: "explicit" });
  worker.subscribe(["jobs"]);
  const values: string[] = [];
  for await (const message of worker) {
    const value = String(message.value);
    values.push(value);
    if (value === released) message.release();
    else message.accept();
    if (value === last) break;
  }
  await worker.commit();
  await worker.close();
  return values;
}

/** Replaces the raw requests of one API on this connection. Returns a function that undoes it. */
export function intercept<Key extends ApiKey>(
  { admin }: Cluster,
  api: Key,
  respond: (
    request: RequestInitOf<Key>,
    send: (changed?: RequestInitOf<Key>) => Promise<ResponseOf<Key>>,
  ) => Promise<unknown>,
): () => void {
  const real = admin.request.bind(admin);
  const request: typeof real<Key> = (target, key, body, options) => {
    const send = (changed = body) => real(target, key, changed, options);
    return key === api ? (respond(body, send) as ReturnType<typeof send>) : send();
  };
  Object.assign(admin, { request });
  return () => void Object.assign(admin, { request: real });
}

/** The brokers' settings for `deny`. */
export const withAuthorizer = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found": "true",
};

/** Denies everybody one operation on a topic, or without a topic on the cluster. */
export async function deny({ admin }: Cluster, operation: Acl["operation"], topic?: string): Promise<void> {
  const resource = { resourceType: topic ? "topic" : "cluster", resourceName: topic ?? "kafka-cluster" } as const;
  const acl = { ...resource, patternType: "literal", principal: "User:*", host: "*" } as const;
  throwFirst(
    await admin.createAcls([
      { ...acl, operation: "all", permission: "allow" },
      { ...acl, operation, permission: "deny" },
    ]),
  );
}

/** Moves the monotonic clocks of the lab's two connections, and of whatever was started with their options. */
export function leap({ source, target }: Lab, ms: number): void {
  for (const { clock } of [source, target]) {
    const { monotonicMs } = clock;
    Object.assign(clock, { monotonicMs: () => monotonicMs() + ms });
  }
}
