// Asks the cluster what a user may do with topics. The brokers answer through the user's own connection.
import { type Acl, type Admin, aclOperations, KafkaError, type TopicDescription } from "@blumfeld/client";
import { coversName } from "@blumfeld/core/security";
import type { User } from "@blumfeld/service";
import type { Access } from "../routes/index.ts";

type Operation = "read" | "write" | "delete" | "alter";

/** For each kind of access to a subject, the operations that permit it. One of them is enough. */
export const operationsFor: Readonly<Record<Access, readonly [Operation, ...Operation[]]>> = {
  read: ["read", "write"],
  write: ["write"],
  delete: ["delete"],
  configure: ["alter"],
};

const allows = (bits: number | null, operation: Operation): boolean =>
  bits !== null && ((bits >> aclOperations[operation]) & 1) === 1;

/** The cluster says that a topic is missing only to users who may describe it. */
const isMissing = ({ error }: TopicDescription): boolean =>
  error?.code === "UNKNOWN_TOPIC_OR_PARTITION" || error?.code === "INVALID_TOPIC_EXCEPTION";

/** The errors of CreateTopics that come after its check of the permission. A subject may have a name that no topic can. */
const foundAfterRights: ReadonlySet<string> = new Set([
  "INVALID_TOPIC_EXCEPTION",
  "INVALID_REPLICATION_FACTOR",
  "TOPIC_ALREADY_EXISTS",
  "POLICY_VIOLATION",
]);

export class TopicRights {
  readonly #user: User;
  readonly #service: Admin;

  constructor(user: User, service: Admin) {
    this.#user = user;
    this.#service = service;
  }

  /** Those of the topics whose subjects the user may access in this way. */
  async allowed(access: Access, names: Iterable<string>): Promise<ReadonlySet<string>> {
    const topics = [...new Set(names)];
    if (topics.length === 0) return new Set();
    const described = await (await this.#user.admin()).describeTopics(topics);
    const existing = described.filter(
      (topic) => topic.error === null && operationsFor[access].some((one) => allows(topic.authorizedOperations, one)),
    );
    const missing = described.filter(isMissing).map(({ name }) => name);
    return new Set([...existing.map(({ name }) => name), ...(await this.#allowedOfMissing(access, missing))]);
  }

  async writesAny(): Promise<boolean> {
    const names = (await (await this.#user.admin()).listTopics()).map(({ name }) => name);
    if ((await this.allowed("write", names)).size > 0) return true;
    // The first record of a producer may also create its topic.
    const acls = this.#own((await this.#acls()) ?? [], "write");
    return acls.some(({ permission }) => permission === "allow") && acls.every((acl) => acl.permission === "allow");
  }

  async altersCluster(): Promise<boolean> {
    const admin = await this.#user.admin();
    return allows((await admin.describeCluster({ includeAuthorizedOperations: true })).authorizedOperations, "alter");
  }

  /** Those of the topics that exist, as far as the registry's own user may see them. */
  async existing(names: readonly string[]): Promise<ReadonlySet<string>> {
    const described = names.length === 0 ? [] : await this.#service.describeTopics([...new Set(names)]);
    return new Set(described.filter(({ error }) => error === null).map(({ name }) => name));
  }

  /**
   * Brokers do not say what a user could do with a topic that does not exist. So the ACLs for its name are read, and
   * whoever changes its schemas must also be allowed to create it.
   */
  async #allowedOfMissing(access: Access, names: readonly string[]): Promise<readonly string[]> {
    if (names.length === 0) return [];
    const acls = (await this.#acls(names.length === 1 ? names[0] : undefined)) ?? [];
    const own = operationsFor[access].map((operation) => this.#own(acls, operation));
    const permitted = names.filter((name) => {
      const isAllowedBy = (entries: readonly Acl[]): boolean => {
        const covering = entries.filter((acl) => coversName(acl, name));
        return covering.length > 0 && covering.every(({ permission }) => permission === "allow");
      };
      // Without any ACL, the user can describe the topic only on a cluster that allows everything then.
      return own.some(isAllowedBy) || !acls.some((acl) => coversName(acl, name));
    });
    if (access === "read" || permitted.length === 0) return permitted;
    const asked = await (await this.#user.admin()).createTopics(
      permitted.map((name) => ({ name, partitions: 1, replicationFactor: 1 })),
      { validateOnly: true },
    );
    return asked.filter(({ error }) => error === null || foundAfterRights.has(error.code)).map(({ name }) => name);
  }

  #own(acls: readonly Acl[], operation: Operation): readonly Acl[] {
    const principals = [`User:${this.#user.name}`, "User:*"];
    return acls.filter((acl) => principals.includes(acl.principal) && [operation, "all"].includes(acl.operation));
  }

  /** The ACLs of one topic, or of all. Null if the registry's user may not list them. */
  async #acls(topic?: string): Promise<readonly Acl[] | null> {
    try {
      const named = topic === undefined ? {} : ({ resourceName: topic, patternType: "match" } as const);
      return await this.#service.describeAcls({ resourceType: "topic", ...named });
    } catch (error) {
      const code = error instanceof KafkaError ? error.code : null;
      if (code === "SECURITY_DISABLED" || code === "CLUSTER_AUTHORIZATION_FAILED") return null;
      throw error;
    }
  }
}
