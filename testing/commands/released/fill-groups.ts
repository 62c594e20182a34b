// Creates groups of every kind with their offsets, and everything that administrators store: users, rights, roles, quotas, settings, delegation tokens.
import type * as Client from "@blumfeld/client";
import { type Filling, recordsPerCodec } from "./fill-records.ts";
import { blum } from "./nodes.ts";

export const logins = [
  { mechanism: "SCRAM-SHA-512", username: "keeper", password: "pencil" },
  { mechanism: "SCRAM-SHA-256", username: "alice", password: "müller-ß" },
] as const;

export async function fillGroups(filling: Filling): Promise<void> {
  const { admin, bootstrapServers, client } = filling;
  for (const groupProtocol of ["classic", "consumer"] as const) {
    const groupId = `${groupProtocol}-group`;
    const consumer = new client.Consumer({
      bootstrapServers,
      groupId,
      groupProtocol,
      autoOffsetReset: "earliest",
      autoCommit: false,
    });
    consumer.subscribe(["codec-none", "codec-zstd"]);
    for (let count = 0; count < recordsPerCodec * 2;) count += (await consumer.poll(500)).length;
    await consumer.commit();
    await consumer.close();
  }
  await admin.alterGroupOffsets("offsets-only", [
    { topic: "codec-lz4", partition: 1, offset: 17, metadata: "a note ä€" },
  ]);
  await fillShareGroup(filling);
  const member = new client.StreamsMember({
    bootstrapServers,
    groupId: "streams-group",
    topology: {
      subtopologies: [{ id: "0", sourceTopics: ["codec-lz4"], changelogTopics: [{ name: "streams-group-changelog" }] }],
    },
  });
  await new Promise<void>((resolve, reject) => {
    const onTasks = ({ active }: { readonly active: readonly unknown[] }): void => {
      if (active.length > 0) resolve();
    };
    member.start({ onTasks, onError: reject }).catch(reject);
  });
  await member.close();
  await admin.alterGroupOffsets("streams-group", [{ topic: "codec-lz4", partition: 0, offset: 42 }]);
}

async function fillShareGroup({ admin, bootstrapServers, client }: Filling): Promise<void> {
  const groupId = "share-group";
  await set(admin, { type: "group", name: groupId }, "share.auto.offset.reset", "earliest");
  const consumer = new client.ShareConsumer({ bootstrapServers, groupId, acknowledgement: "explicit" });
  consumer.subscribe(["codec-snappy"]);
  let count = 0;
  for await (const message of consumer) {
    if (count === 20) message.release();
    else message.accept();
    if (++count === 60) break;
  }
  await consumer.commit();
  await consumer.close();
}

async function set(admin: Client.Admin, resource: Client.ConfigResource, name: string, value: string): Promise<void> {
  const [altered] = await admin.alterConfigs([{ ...resource, changes: [{ name, operation: "set", value }] }]);
  if (altered!.error !== null) throw altered!.error;
}

export async function fillSettings(
  { admin, bootstrapServers, client }: Filling,
  build: string,
  loginServers: string,
): Promise<void> {
  for (const { mechanism, password, username } of logins)
    await admin.setUserPasswords([{ name: username, password, mechanism, iterations: 8192 }]);
  const allowed = { host: "*", patternType: "literal", permission: "allow", principal: "User:alice" } as const;
  await admin.createAcls([
    { ...allowed, resourceType: "topic", resourceName: "codec-zstd", operation: "read" },
    { ...allowed, resourceType: "group", resourceName: "*", operation: "read" },
    {
      resourceType: "topic",
      resourceName: "codec-",
      patternType: "prefixed",
      principal: "User:bob",
      host: "10.0.0.7",
      operation: "all",
      permission: "deny",
    },
  ]);
  await admin.alterQuotas([
    { entity: { user: "alice" }, values: { producer_byte_rate: 10_000_000, consumer_byte_rate: 20_000_000 } },
    { entity: { user: null, clientId: "loader" }, values: { request_percentage: 50 } },
    { entity: { ip: "10.0.0.7" }, values: { connection_creation_rate: 1000 } },
  ]);
  await set(admin, { type: "broker", name: "" }, "log.cleaner.threads", "2");
  await set(admin, { type: "broker", name: "1" }, "max.connections", "5000");
  await set(admin, { type: "group", name: "classic-group" }, "consumer.session.timeout.ms", "50000");
  await set(admin, { type: "clientMetrics", name: "all" }, "interval.ms", "60000");
  const env = { BLUM_BOOTSTRAP: bootstrapServers };
  await blum(build, ["role", "create", "auditor", "topic:read,describe-configs", "group:describe"], env);
  await blum(build, ["role", "grant", "auditor", "User:carol", "codec-*"], env);
  const keeper = new client.Admin({ bootstrapServers: loginServers, sasl: logins[0] });
  await keeper.createToken({ renewers: ["User:alice"] });
  await keeper.close();
}
