// The responses of a fake cluster. They have only the fields and rules on which copies depend.
import type { Acl, ConfigChange } from "@blumfeld/client";
import { ApiKey, ErrorCode, type RequestInitOf } from "@blumfeld/core/protocol";
import { aclKey, type TopicPartition } from "../base/index.ts";
import { wholeBatches } from "../copy/index.ts";
import type { FakeCluster, FakeLog, TopicShape } from "./fake-cluster.ts";

type Request<Name extends keyof typeof ApiKey> = RequestInitOf<(typeof ApiKey)[Name]>;
type Resource = { readonly type: string; readonly name: string };

function rawResponses(fake: FakeCluster): Partial<Record<ApiKey, (request: never) => object>> {
  const codeOf = (action: string, topic = "", partition = 0): number =>
    ErrorCode[fake.faultOf(action, topic) ?? (fake.logOf(topic, partition) ? "NONE" : "UNKNOWN_TOPIC_OR_PARTITION")];
  const fenceOf = (topic = "", follows: unknown = ""): number =>
    fake.followsOf(topic) === follows ? 0 : ErrorCode.FENCED_STATE_EPOCH;
  const offsetIn = (log: FakeLog, isStart: boolean, isStable: boolean) =>
    isStart ? log.start : isStable ? (log.openFrom ?? log.end) : log.end;
  return {
    [ApiKey.Metadata]: () => ({
      clusterId: fake.name,
      brokers: fake.nodes,
      topics: [...fake.stored].map(([name, { ancestors, id, logs, replicationFactor }]) => ({
        name,
        ancestors,
        topicId: id,
        partitions: logs.map(({ epoch }, partitionIndex) => ({
          partitionIndex,
          leaderId: 0,
          leaderEpoch: epoch,
          replicaNodes: Array(replicationFactor),
        })),
      })),
    }),
    [ApiKey.ListOffsets]: ({ isolationLevel, topics }: Request<"ListOffsets">) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => {
          const errorCode = timestamp < 0 ? codeOf("list", name, partitionIndex) : ErrorCode.INVALID_REQUEST;
          const offset = errorCode
            ? -1
            : offsetIn(fake.logOf(name, partitionIndex), timestamp === -2, isolationLevel === 1);
          return { partitionIndex, errorCode, offset };
        }),
      })),
    }),
    [ApiKey.Fetch]: ({ topics }: Request<"Fetch">) => ({
      errorCode: 0,
      responses: topics.map(({ partitions, topic = "", topicId }) => ({
        topicId,
        partitions: partitions.map(({ fetchOffset, partition }) => {
          const log = fake.logOf(topic, partition);
          const errorCode =
            codeOf("fetch", topic, partition) ||
            (fetchOffset < log.start || fetchOffset > log.end ? ErrorCode.OFFSET_OUT_OF_RANGE : 0);
          const found = errorCode ? [] : log.batches.filter(({ nextOffset }) => nextOffset > fetchOffset);
          const records = Buffer.concat(
            found.map(({ buffer, position, sizeBytes }) => buffer.subarray(position, position + sizeBytes)),
          );
          return { partitionIndex: partition, errorCode, records };
        }),
      })),
    }),
    [ApiKey.Produce]: ({ topicData }: Request<"Produce">) => ({
      responses: topicData.map(({ name = "", partitionData }) => ({
        name,
        partitionResponses: partitionData.map(({ copy, index, records }) => {
          const log = fake.logOf(name, index);
          const errorCode = codeOf("append", name, index) || fenceOf(name, copy!.follows);
          if (errorCode === 0 && copy!.endOffset === log.end) {
            const { batches } = wholeBatches(Buffer.concat((records ?? []) as Buffer[]));
            log.batches.push(...batches);
            log.end = batches.at(-1)?.nextOffset ?? log.end;
            log.start = Math.max(log.start, Number(copy!.logStartOffset));
            if (copy!.abortsTransactions) log.openFrom = null;
          }
          return { index, errorCode, baseOffset: log?.end };
        }),
      })),
    }),
    [ApiKey.OffsetCommit]: ({ groupId, topics }: Request<"OffsetCommit">) => ({
      topics: topics.map(({ follows, name = "", partitions }) => ({
        partitions: partitions.map(({ committedOffset, partitionIndex }) => {
          const errorCode = codeOf("commit", name, partitionIndex) || fenceOf(name, follows);
          if (errorCode !== 0) return { errorCode };
          fake.commit(groupId, name, Number(committedOffset), partitionIndex);
          fake.changes.push(`commit ${groupId} ${name}-${partitionIndex} at ${committedOffset}`);
          return { errorCode };
        }),
      })),
    }),
    [ApiKey.ListTransactions]: () => ({ errorCode: 0, held: fake.held }),
    [ApiKey.DescribeUserScramCredentials]: () => ({ logins: null }),
  };
}

export function fakeAdmin(fake: FakeCluster): object {
  const responses = rawResponses(fake);
  const failAt = (action: string): void => {
    const error = fake.errorOf(action, "");
    if (error !== null) throw error;
  };
  const change = (action: string, name: string, detail: string, apply: () => unknown, validateOnly = false) => {
    const error = fake.errorOf(action, name);
    if (error === null && !validateOnly) {
      apply();
      fake.changes.push([action, name, detail].filter(Boolean).join(" "));
    }
    return { name, error };
  };
  const settingsOf = ({ name, type }: Resource) =>
    type === "topic"
      ? fake.stored.get(name)?.configs
      : ["broker", "group", "clientMetrics"].includes(type)
        ? fake.settings
        : undefined;
  return {
    async request(broker: unknown, key: ApiKey, request: never) {
      if (typeof broker === "string" && broker !== "any") throw new Error(`there is no broker ${broker}`);
      failAt("connect");
      return responses[key]!(request);
    },
    describeCluster: async ({ includeAuthorizedOperations = false } = {}) => ({
      nodes: fake.nodes,
      role: fake.settings["blumfeld.role"],
      authorizedOperations: includeAuthorizedOperations ? 1 << 7 : undefined,
    }),
    describeConfigs: async (resources: Resource[], { keys }: { keys?: string[] } = {}) =>
      resources.map((resource) => {
        const { name, type } = resource;
        const error = fake.errorOf("describe", name, settingsOf(resource) === undefined);
        const entries = Object.entries(error ? {} : settingsOf(resource)!)
          .filter(([key]) => keys?.includes(key) ?? true)
          .map(([key, value]) => ({ name: key, value, source: `dynamic-${type}` }));
        return { name, error, entries };
      }),
    alterConfigs: async (list: (Resource & { changes: ConfigChange[] })[], { validateOnly = false } = {}) =>
      list.map(({ changes, ...resource }) => {
        const detail = changes.map((one) =>
          one.operation === "set" ? `${one.name}=${one.value}` : one.operation === "delete" && `-${one.name}`,
        );
        const apply = (): void => {
          for (const one of changes)
            if (one.operation === "set") settingsOf(resource)![one.name] = String(one.value);
            else if (one.operation === "delete") delete settingsOf(resource)![one.name];
        };
        return change("alter", resource.name, detail.join(" "), apply, validateOnly);
      }),
    createTopics: async (list: (TopicShape & { name: string })[], { validateOnly = false } = {}) =>
      list.map((one) =>
        change(
          "create",
          one.name,
          `${one.partitions}x${one.replicationFactor}`,
          () => fake.add(one.name, one),
          validateOnly,
        ),
      ),
    createPartitions: async (list: { name: string; count: number }[]) =>
      list.map(({ count, name }) => change("grow", name, `${count}`, () => fake.grow(name, count))),
    deleteTopics: async (list: (string | { id: string })[]) =>
      list
        .map((one) => (typeof one === "string" ? one : [...fake.stored].find(([, { id }]) => id === one.id)![0]))
        .map((name) => change("delete", name, "", () => fake.stored.delete(name))),
    describeTopics: async (names: string[]) =>
      names.map((name) => ({
        name,
        error: fake.errorOf("see", name, !fake.stored.has(name) && !fake.tables.has(name)),
        partitions: [{ leader: 0, isr: [0], replicas: [0] }],
      })),
    listOffsets: async () => [{ offset: 0 }],
    readLogs: async (list: (TopicPartition & { offset: number })[]) =>
      list.map(({ offset, topic }) => {
        const all = fake.tables.get(topic) ?? [];
        const batches = all.slice(offset).map((record) => {
          const left = [record];
          return { mark: null, cursor: () => ({ ...record, next: () => left.pop() }) };
        });
        const error = offset > all.length ? fake.failure("OFFSET_OUT_OF_RANGE") : fake.errorOf("read", topic);
        return { error, batches, nextOffset: all.length, highWatermark: all.length };
      }),
    listGroups: async () => [...fake.groups.values()],
    describeGroups: async (ids: string[]) => ids.map((id) => fake.groups.get(id)),
    listOffsetsOfGroups: async (ids: string[]) =>
      ids.map((groupId) => ({
        groupId,
        offsets: fake.groups.get(groupId)?.offsets ?? [],
        error: fake.errorOf("group", groupId),
      })),
    deleteGroups: async (ids: string[]) => ids.map((id) => change("forget", id, "", () => fake.groups.delete(id))),
    async describeAcls() {
      failAt("acls");
      return [...fake.acls.values()];
    },
    createAcls: async (acls: Acl[]) =>
      acls.map((acl) =>
        change("add-acl", acl.principal, `${acl.permission} ${acl.resourceName}`, () =>
          fake.acls.set(aclKey(acl), acl),
        ),
      ),
    deleteAcls: async (acls: Acl[]) =>
      acls.map((acl) =>
        change("remove-acl", acl.principal, `${acl.permission} ${acl.resourceName}`, () =>
          fake.acls.delete(aclKey(acl)),
        ),
      ),
    listTransactions: async () => [],
    listConfigResources: async () => [],
    describeQuotas: async () => [],
    describeUsers: async () => [],
    describeTokens: async () => [],
    describeLogDirs: async () => [],
    close: async () => void fake.closedCount++,
  };
}
