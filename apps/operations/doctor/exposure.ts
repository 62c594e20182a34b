// Finds who can read or change the services' own topics and the audit log, and teams whose prefixes overlap.
import { type AclOperationName, type Admin, aclOperations, aclResourceTypes, KafkaError } from "@blumfeld/client";
import { someOf } from "@blumfeld/core/base";
import { type Finding, ok, problem } from "@blumfeld/core/base/findings";
import { coversName, reaches, type ServiceResource } from "@blumfeld/core/security";
import { hintWord } from "@blumfeld/host/system";
import { accessAfter, type ClusterAccess, protecting, readAccess } from "../access/access-change.ts";
import { authorizerOf } from "../access/authorizer-of.ts";
import { brokerSetting, isTrusted, patternText, serviceResourceIn } from "../access/protection.ts";
import { overlaps, type Team } from "../access/team.ts";

const check = "protection";
const changes: readonly AclOperationName[] = ["write", "delete", "alter", "alter-configs"];

export interface Exposure {
  readonly access: ClusterAccess;
  /** The names of the cluster's topics. */
  readonly topics: readonly string[];
  /** Topics that a running service has named as its own. */
  readonly reported: readonly string[];
  /** The brokers' `allow.everyone.if.no.acl.found`. */
  readonly isOpenWithoutAcls: boolean;
}

/** Finds nothing on a cluster without an authorizer, and for a user who may not see the ACLs. */
export async function checkExposure(admin: Admin, reported: readonly string[] = []): Promise<Finding[]> {
  let access: ClusterAccess;
  try {
    access = await readAccess(admin);
  } catch (error) {
    if (error instanceof KafkaError && /^(SECURITY_DISABLED|CLUSTER_AUTHORIZATION_FAILED)$/.test(error.code)) return [];
    throw error;
  }
  const [topics, open] = await Promise.all([
    admin.listTopics(),
    brokerSetting(admin, "allow.everyone.if.no.acl.found"),
  ]);
  const exposure = { access, reported, topics: topics.map(({ name }) => name), isOpenWithoutAcls: open === "true" };
  return [...exposureFindings(exposure), ...overlapFindings(access.teams)];
}

export function exposureFindings({ access, isOpenWithoutAcls, reported, topics }: Exposure): Finding[] {
  const isKnown = (name: string): boolean =>
    access.protectedResources.some((resource) => resource.resourceType === "topic" && coversName(resource, name));
  const unknown = reported.filter((name) => !isKnown(name)).flatMap((name) => serviceResourceIn(`topic:${name}`) ?? []);
  const existing = [...access.protectedResources, ...unknown].flatMap((resource) =>
    topics
      .filter((name) => resource.resourceType === "topic" && coversName(resource, name))
      .map((resourceName): ServiceResource => ({ ...resource, resourceName, patternType: "literal" })),
  );
  if (existing.length === 0) return [];
  const now = reachersOf(access, existing);
  const repaired = reachersOf(accessAfter(access, protecting(access, unknown)), existing);
  const repair = ["blum acl protect", ...unknown.map((resource) => hintWord(patternText(resource)))].join(" ");
  const findings: Finding[] = [];
  const meant: string[] = [];
  for (const [principal, abilities] of now) {
    if (principal === "User:*")
      findings.push(
        problem(
          check,
          `every user ${abilities}`,
          `replace the entries for User:* on these topics by entries for single users or longer prefixes; \`blum acl list --principal ${hintWord("User:*")}\` shows them`,
        ),
      );
    else if (repaired.get(principal) !== abilities)
      findings.push(
        problem(
          check,
          `${principal} ${abilities}`,
          `\`${repair}\` denies that; add --except ${hintWord(principal)} if a service logs in as this user`,
        ),
      );
    else meant.push(isTrusted(access.acls, principal) ? principal : `${principal} (${abilities})`);
  }
  const open = existing.filter((resource) => !access.acls.some((acl) => reaches(acl, resource)));
  if (isOpenWithoutAcls && open.length > 0) {
    const names = open.map(({ resourceName }) => resourceName).join(", ");
    const text = `every user can read and change ${names}, because allow.everyone.if.no.acl.found is true`;
    findings.push(problem(check, text, "give each topic an entry: blum acl add allow User:SERVICE all topic:NAME"));
  }
  if (findings.length > 0) return findings;
  const who = [...meant, "the brokers' super.users"].join(", ");
  return [ok(check, `the services' ${existing.length} topics are only open to ${who}`)];
}

/** For each principal that reaches one of the topics, a text such as `can read connect-configs`. */
function reachersOf({ acls }: ClusterAccess, topics: readonly ServiceResource[]): Map<string, string> {
  const relevant = acls.filter((acl) => topics.some((topic) => reaches(acl, topic)));
  const authorizer = authorizerOf(relevant);
  const allowing = relevant.filter(({ permission }) => permission === "allow");
  const reachers = new Map<string, string>();
  for (const principal of [...new Set(allowing.map((acl) => acl.principal))].sort()) {
    const own = allowing.filter((acl) => acl.principal === principal);
    const may = (operation: AclOperationName, topic: ServiceResource): boolean =>
      own.some(
        (acl) =>
          reaches(acl, topic) &&
          authorizer.authorize(acl, aclOperations[operation], aclResourceTypes.topic, topic.resourceName),
      );
    const abilities = {
      read: topics.filter((topic) => topic.isReadable !== true && may("read", topic)),
      change: topics.filter((topic) => changes.some((operation) => may(operation, topic))),
    };
    const texts = Object.entries(abilities)
      .filter(([, reached]) => reached.length > 0)
      .map(
        ([verb, reached]) =>
          `can ${verb} ${someOf(
            reached.map(({ resourceName }) => resourceName),
            5,
          )}`,
      );
    if (texts.length > 0) reachers.set(principal, texts.join(", and "));
  }
  return reachers;
}

/** `blum team create` refuses an overlap, but two administrators can create their teams at the same moment. */
function overlapFindings(teams: readonly Team[]): Finding[] {
  return teams.flatMap((team, at) =>
    teams
      .slice(at + 1)
      .filter((other) => overlaps(team.prefix, other.prefix))
      .map((other) =>
        problem(
          "teams",
          `the prefixes of the teams ${team.name} and ${other.name} overlap, so one reaches the names of the other`,
          `give one of them another prefix: blum team update ${other.name} --prefix PREFIX`,
        ),
      ),
  );
}
