// The plans of the authorization matrix, the test in which every principal sends every request. Each plan has principals, their ACLs, the broker's settings,
// and a file with Apache Kafka's answers.
import { everyResource } from "@blumfeld/core/security";
import { type AclEntryInit, entriesOfAll, type MatrixPrincipal, principals, shapedPrincipals } from "./principals.ts";

export interface MatrixPlan {
  readonly name: string;
  readonly principals: readonly MatrixPrincipal[];
  readonly entriesOfAll: readonly AclEntryInit[];
  /**
   * The broker's settings for this part of the authorization matrix (the test in which every principal sends every request), in addition to the settings that
   * all parts have.
   */
  readonly properties: Readonly<Record<string, string>>;
  readonly answersFile: string;
}

const open = { "allow.everyone.if.no.acl.found": "true" };

/** Removes ACLs with wildcards. With them every resource would have an ACL, and `allow.everyone.if.no.acl.found` would have no effect. */
function withoutWildcards({ entries, ...principal }: MatrixPrincipal): MatrixPrincipal {
  return { ...principal, entries: entries.filter(({ resourceName }) => resourceName !== everyResource) };
}

export const matrixPlans: readonly MatrixPlan[] = [
  {
    name: "closed without entries",
    principals,
    entriesOfAll,
    properties: {},
    answersFile: "authorization-kafka-4.4.txt",
  },
  {
    name: "open without entries",
    principals: shapedPrincipals.map(withoutWildcards),
    entriesOfAll,
    properties: open,
    answersFile: "authorization-open-kafka-4.4.txt",
  },
  {
    name: "open, and nobody has written an entry",
    principals: shapedPrincipals.slice(0, 2).map((principal) => ({ ...principal, entries: [] })),
    entriesOfAll: [],
    properties: open,
    answersFile: "authorization-new-kafka-4.4.txt",
  },
];
