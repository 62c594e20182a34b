// Tests the audit log, which is read like any other topic: which user tried what, from which address, and whether it was allowed.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { plainLogins } from "../../support/plain-logins.ts";

const plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
let broker: RunningBroker;
beforeAll(async () => {
  broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: {
      ...plainLogins(`${plain} required user_admin="a" user_alice="b";`),
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:admin",
    },
  });
}, 30_000);
afterAll(() => broker.close());

const as = (username: string, password: string) => ({
  bootstrapServers: broker.bootstrap,
  apiTimeoutMs: 10_000,
  sasl: { mechanism: "PLAIN" as const, username, password },
});

type Said = Readonly<Record<string, unknown>>;

/** Reads entries until `isThere` returns true. If it never does, the test's timeout ends the wait. */
async function readAudit(isThere: (entries: readonly Said[]) => boolean): Promise<readonly Said[]> {
  const consumer = new Consumer({ ...as("admin", "a"), autoOffsetReset: "earliest" });
  const entries: Said[] = [];
  try {
    consumer.assign([{ topic: "audit-log", partition: 0 }]);
    for await (const { value } of consumer) {
      entries.push(JSON.parse(value!.toString()));
      if (isThere(entries)) return entries;
    }
    return entries;
  } finally {
    await consumer.close();
  }
}

test("while it is on, attempts and logins are told; a thousand equal ones in few records", async () => {
  const admin = new Admin(as("admin", "a"));
  const alice = new Admin(as("alice", "b"));
  const producer = new Producer({ ...as("admin", "a"), lingerMs: 0 });
  try {
    await admin.createTopics([{ name: "quiet", partitions: 1 }]);
    await admin.alterConfigs([
      { type: "broker", name: "", changes: [{ operation: "set", name: "blumfeld.audit.enable", value: "true" }] },
    ]);
    await expect.poll(() => broker.settings.get("blumfeld.audit.enable")).toBe(true);

    for (let at = 0; at < 1_000; at++) await producer.send({ topic: "quiet", value: `${at}` });
    const [refused] = await alice.createTopics([{ name: "secret-plans", partitions: 1 }]);
    expect(refused!.error).toMatchObject({ code: "TOPIC_AUTHORIZATION_FAILED" });
    const stranger = new Admin(as("mallory", "guess"));
    await expect(stranger.listTopics()).rejects.toThrow();
    await stranger.close();

    const has = (entries: readonly Said[], what: Said): boolean =>
      entries.some((entry) => Object.entries(what).every(([name, value]) => entry[name] === value));
    const denied = { principal: "User:alice", operation: "CREATE", resource: "secret-plans", allowed: false };
    const failed = { event: "login", mechanism: "PLAIN", allowed: false, address: "127.0.0.1" };
    const isWrite = ({ operation, resource }: Said): boolean => operation === "WRITE" && resource === "quiet";
    const sum = (entries: readonly Said[]): number =>
      entries.filter(isWrite).reduce((count, entry) => count + Number(entry.count), 0);
    const entries = await readAudit((all) => has(all, denied) && has(all, failed) && sum(all) >= 1_000);
    expect(sum(entries)).toBe(1_000);
    expect(entries.filter(isWrite).length).toBeLessThan(100);
    expect(JSON.stringify(entries)).not.toContain("guess");
    // The audit log has no entries about writes to itself.
    expect(entries.filter(({ operation, resource }) => operation === "WRITE" && resource === "audit-log")).toEqual([]);
  } finally {
    await Promise.all([admin.close(), alice.close(), producer.close()]);
  }
});

test("a topic that is created automatically is a change of the user who has asked for it", async () => {
  await using admin = new Admin(as("admin", "a"));
  await using producer = new Producer(as("admin", "a"));
  const changes = [{ operation: "set", name: "blumfeld.audit.enable", value: "true" }] as const;
  await admin.alterConfigs([{ type: "broker", name: "", changes }]);
  await expect.poll(() => broker.settings.get("blumfeld.audit.enable")).toBe(true);
  await producer.send({ topic: "automatic", value: "1" });
  const isCreation = ({ event, resource }: Said): boolean => event === "change" && resource === "automatic";
  const entries = await readAudit((all) => all.some(isCreation));
  expect(entries.find(isCreation)).toMatchObject({ principal: "User:admin", operation: "CREATE", outcome: "done" });
});
