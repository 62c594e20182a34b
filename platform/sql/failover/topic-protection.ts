// Keeps the topics of jobs from users whose broad grants were limited before these topics existed, as after an upgrade.
import { type Acl, type Admin, KafkaError } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import { coversName, defaultSecretsTopic, serviceResources, sqlJobsTopic } from "@blumfeld/core/security";

const prefix = "_sql_";
const jobResources = serviceResources.filter(({ resourceName }) => resourceName.startsWith(prefix));
/** Resources that earlier releases have protected. */
const olderNames = {
  topic: [defaultSecretsTopic, "_schemas"],
  group: ["schema-registry"],
  "transactional-id": ["schema-registry"],
};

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
  const results = await admin.createAcls(exposed.flatMap((principal) => denialsOf(acls, principal)));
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

/** The same operations and hosts as for the older services. A revocation of the role then removes these entries too. */
function denialsOf(acls: readonly Acl[], principal: string): Acl[] {
  const denials = acls.filter((acl) => acl.principal === principal && acl.permission === "deny");
  const copies = jobResources.flatMap((resource) =>
    denials
      .filter(({ resourceType }) => resourceType === resource.resourceType)
      .filter((acl) => olderNames[resource.resourceType].some((name) => coversName(acl, name)))
      .map((acl) => ({ ...acl, ...resource })),
  );
  return [...new Map(copies.map((acl) => [JSON.stringify(acl), acl])).values()];
}

/** The principals that are kept from the other services' topics by entries that were made before these topics existed. */
export function exposedTo(acls: readonly Acl[]): string[] {
  const principals = (permission: Acl["permission"], topic: string): string[] =>
    acls
      .filter((acl) => acl.permission === permission && acl.resourceType === "topic" && coversName(acl, topic))
      .map(({ principal }) => principal);
  const allowed = principals("allow", sqlJobsTopic);
  const denied = principals("deny", sqlJobsTopic);
  const guarded = new Set(olderNames.topic.flatMap((name) => principals("deny", name)));
  const isMeant = (principal: string): boolean =>
    acls.some((acl) => acl.principal === principal && acl.resourceName.startsWith(prefix));
  return [...guarded].filter((one) => allowed.includes(one) && !denied.includes(one) && !isMeant(one));
}
