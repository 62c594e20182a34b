// A broker in this process for tests of rights: SCRAM logins, ACLs, delegation tokens and the audit log. The user
// `service` runs the services, and `admin` is a person who may do everything.
import { type Acl, Admin, type ClientOptions, Consumer } from "@blumfeld/client";
import { isPlatformResourceType, scramLoginModule, storedPattern } from "@blumfeld/core/security";
import { startBroker } from "blumfeld";

const mechanism = "SCRAM-SHA-512";
export const passwordOf = (name: string): string => `${name}-secret`;
export const basicOf = (name: string): string =>
  `Basic ${Buffer.from(`${name}:${passwordOf(name)}`).toString("base64")}`;

export type AuditEntry = Readonly<Record<string, unknown>>;
export type SecuredCluster = Awaited<ReturnType<typeof startSecuredCluster>>;

/** `properties` override the broker's settings; null leaves one out. */
export async function startSecuredCluster(
  users: readonly string[],
  properties: Readonly<Record<string, string | null>> = {},
) {
  const all: Record<string, string | null> = {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "sasl.enabled.mechanisms": mechanism,
    "sasl.mechanism.inter.broker.protocol": mechanism,
    "delegation.token.secret.key": "the same on all nodes",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:service;User:admin",
    "blumfeld.audit.enable": "true",
    "group.initial.rebalance.delay.ms": "0",
    ...properties,
  };
  const broker = await startBroker({
    storage: "memory",
    port: 0,
    properties: Object.fromEntries(Object.entries(all).filter((pair): pair is [string, string] => pair[1] !== null)),
    firstAccess: {
      users: ["service", "admin", ...users].map((name) => ({
        name,
        mechanism,
        secret: { password: passwordOf(name) },
      })),
    },
  });
  const as = (username: string): ClientOptions => ({
    bootstrapServers: broker.bootstrap,
    sasl: { mechanism, username, password: passwordOf(username) },
  });
  const admin = new Admin(as("admin"));
  return {
    broker,
    admin,
    as,
    /** The settings with which a service logs in to this cluster, and asks its own users for passwords. */
    serviceProperties: (clusterPrefix = "") => ({
      [`${clusterPrefix}security.protocol`]: "SASL_PLAINTEXT",
      [`${clusterPrefix}sasl.mechanism`]: mechanism,
      [`${clusterPrefix}sasl.jaas.config`]: `${scramLoginModule} required username="service" password="${passwordOf("service")}";`,
      "authentication.method": "BASIC",
    }),
    /** Each rule as for `blum acl add`: `allow alice read topic:orders-*`. */
    async add(...rules: readonly string[]): Promise<void> {
      for (const { error } of await admin.createAcls(rules.map(aclOf))) if (error !== null) throw error;
    },
    async remove(...rules: readonly string[]): Promise<void> {
      for (const { error } of await admin.deleteAcls(rules.map(aclOf))) if (error !== null) throw error;
    },
    async deleteUser(name: string): Promise<void> {
      for (const { error } of await admin.deleteUserPasswords([{ name, mechanism }])) if (error !== null) throw error;
    },
    /** Waits for an entry of the audit log that has these fields. The test's timeout ends the wait. */
    async audited(fields: AuditEntry): Promise<AuditEntry> {
      const consumer = new Consumer({ ...as("admin"), autoOffsetReset: "earliest" });
      try {
        consumer.assign([{ topic: "audit-log", partition: 0 }]);
        for await (const { value } of consumer) {
          const entry: AuditEntry = JSON.parse(value!.toString());
          if (Object.entries(fields).every(([name, wanted]) => entry[name] === wanted)) return entry;
        }
        throw new Error("the audit log has ended");
      } finally {
        await consumer.close();
      }
    },
    async close(): Promise<void> {
      await admin.close();
      await broker.close();
    },
  };
}

function aclOf(rule: string): Acl {
  const [, permission, user, operation, type, name] = /^(allow|deny) (\S+) (\S+) ([^:]+):?(.*)$/.exec(rule)!;
  const isPrefix = name!.length > 1 && name!.endsWith("*");
  const pattern = {
    resourceName: type === "cluster" ? "kafka-cluster" : isPrefix ? name!.slice(0, -1) : name!,
    patternType: isPrefix ? "prefixed" : "literal",
  } as const;
  const stored = isPlatformResourceType(type!)
    ? storedPattern({ ...pattern, resourceType: type })
    : { ...pattern, resourceType: type };
  return { ...stored, principal: `User:${user}`, host: "*", operation, permission } as Acl;
}
