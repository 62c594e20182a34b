// Keeps the topics of jobs from users whose broad grants were limited before these topics existed, as after an upgrade.
import { type Acl, type Admin, KafkaError } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { defaultSecretsTopic, serviceResources, sqlJobsTopic } from "@blumfeld/core/security";

const prefix = "_sql_";

/** Adds the missing denials. Rejects if that has to be left to an administrator. */
export async function protectJobTopics(
  admin: Pick<Admin, "createAcls" | "describeAcls">,
  logger: Pick<Logger, "info">,
): Promise<void> {
  const acls = await admin.describeAcls().catch((error: unknown) => {
    if (error instanceof KafkaError && /^(SECURITY_DISABLED|CLUSTER_AUTHORIZATION_FAILED)$/.test(error.code)) return [];
    throw error;
  });
  const exposed = exposedTo(acls);
  if (exposed.length === 0) return;
  const text = `${exposed.join(", ")} could read or change the topic ${sqlJobsTopic}. Run: blum acl protect`;
  if (exposed.some((principal) => mayBeGateway(acls, principal))) throw new Error(text);
  const results = await admin.createAcls(exposed.flatMap(denialsOf));
  const refused = results.find(({ error }) => error !== null);
  if (refused !== undefined) throw new Error(text, { cause: refused.error });
  logger.info(
    { principals: exposed },
    "the topics of jobs are now denied to these users, like those of other services",
  );
}

/** A denial could lock a gateway out if it is for everybody, or for a user who may change ACLs or act for others. */
function mayBeGateway(acls: readonly Acl[], principal: string): boolean {
  const isPower = ({ operation, permission, resourceType }: Acl): boolean =>
    permission === "allow" &&
    ["cluster", "user"].includes(resourceType) &&
    ["all", "alter", "create-tokens"].includes(operation);
  return principal === "User:*" || acls.some((acl) => [principal, "User:*"].includes(acl.principal) && isPower(acl));
}

function denialsOf(principal: string): Acl[] {
  return serviceResources
    .filter(({ resourceName }) => resourceName.startsWith(prefix))
    .map((resource) => ({ ...resource, principal, host: "*", operation: "all", permission: "deny" }));
}

/** The principals that are kept from the other services' topics by entries that were made before these topics existed. */
export function exposedTo(acls: readonly Acl[]): string[] {
  const principals = (permission: Acl["permission"], topic: string): string[] =>
    acls.filter((acl) => acl.permission === permission && covers(acl, topic)).map(({ principal }) => principal);
  const allowed = principals("allow", sqlJobsTopic);
  const denied = principals("deny", sqlJobsTopic);
  const guarded = new Set([...principals("deny", defaultSecretsTopic), ...principals("deny", "_schemas")]);
  const isMeant = (principal: string): boolean =>
    acls.some((acl) => acl.principal === principal && acl.resourceName.startsWith(prefix));
  return [...guarded].filter((one) => allowed.includes(one) && !denied.includes(one) && !isMeant(one));
}

const covers = ({ patternType, resourceName, resourceType }: Acl, topic: string): boolean =>
  resourceType === "topic" &&
  (patternType === "prefixed" ? topic.startsWith(resourceName) : [topic, "*"].includes(resourceName));
