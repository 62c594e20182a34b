// Keeps the topics of jobs from users whose broad grants were limited before these topics existed, as after an upgrade.
import { type Acl, type Admin, KafkaError } from "@blumfeld/client";
import type { Logger } from "@blumfeld/core/base";
import {
  coversName,
  defaultSecretsTopic,
  denialsAgainst,
  entriesApplyingTo,
  missingDenials,
  reaches,
  serviceResources,
  sqlJobsTopic,
} from "@blumfeld/core/security";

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
  const denials = missingJobDenials(acls);
  const exposed = [...new Set(denials.map(({ principal }) => principal))];
  if (exposed.length === 0) return;
  const text = `${exposed.join(", ")} could read or change the topic ${sqlJobsTopic}. Run: blum acl protect`;
  if (exposed.some((principal) => mayBeGateway(acls, principal))) throw new Error(text);
  const results = await admin.createAcls(denials);
  const refused = results.find(({ error }) => error !== null);
  if (refused !== undefined) throw new Error(text, { cause: refused.error });
  logger.info(
    { principals: exposed },
    "the topics of jobs are now denied to these users, like those of other services",
  );
}

/** A denial could lock a gateway out if it is for everybody, or for a user who may change ACLs or act for others. */
function mayBeGateway(acls: readonly Acl[], principal: string): boolean {
  const isAdministrative = ({ operation, resourceType }: Acl): boolean =>
    ["cluster", "user"].includes(resourceType) && ["all", "alter", "create-tokens"].includes(operation);
  return principal === "User:*" || entriesApplyingTo(acls, principal, "allow").some(isAdministrative);
}

/** The denials that the users lack who are kept from the older services' topics. */
export function missingJobDenials(acls: readonly Acl[]): Acl[] {
  const limited = new Set(olderDenials(acls, "topic").map(({ principal }) => principal));
  const wanted = [...limited].flatMap((principal) => denialsOf(acls, principal));
  return missingDenials(acls, wanted);
}

function olderDenials(acls: readonly Acl[], type: keyof typeof olderNames): Acl[] {
  return acls
    .filter(({ permission, resourceType }) => permission === "deny" && resourceType === type)
    .filter((acl) => olderNames[type].some((name) => coversName(acl, name)));
}

function denialsOf(acls: readonly Acl[], principal: string): Acl[] {
  const own = acls.filter((acl) => acl.principal === principal);
  const granted = entriesApplyingTo(acls, principal, "allow");
  const named = granted.filter((acl) => acl.principal === principal && acl.resourceName.startsWith(prefix));
  // Only a gateway's user is given the topic of jobs by name for writing.
  const writesJobs = (acl: Acl): boolean =>
    acl.resourceType === "topic" && coversName(acl, sqlJobsTopic) && ["write", "all"].includes(acl.operation);
  if (named.some(writesJobs)) return [];
  return jobResources.flatMap((resource): Acl[] => {
    const isReachedBy = (entries: readonly Acl[]): boolean => entries.some((acl) => reaches(acl, resource));
    if (isReachedBy(named) || !isReachedBy(granted)) return [];
    // With the same operations and hosts as for the older services, a revocation of the role removes these entries too.
    const copies = olderDenials(own, resource.resourceType).map((acl) => ({ ...acl, ...resource }));
    return copies.length > 0 ? copies : denialsAgainst(granted, principal, resource);
  });
}
