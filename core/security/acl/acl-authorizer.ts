// Authorizes operations by the ACLs (access control entries) in the metadata, with the rules of Kafka's StandardAuthorizer (KIP-801, KIP-290, KIP-679).
//
//   1. super.users may do everything.
//   2. An ACL that denies the operation, or all operations, overrides every ACL that allows it.
//   3. An ACL allows its own operation and those that it implies, or all operations.
//   4. A resource without ACLs is open to everyone if allow.everyone.if.no.acl.found is true. One with ACLs is open only to those whom they allow.

import type { Uuid } from "../../base/index.ts";
import { isInSubnet, isSameAddress } from "../../base/index.ts";
import type { AclEntry } from "../../controller/index.ts";
import { AclIndex } from "./acl-index.ts";
import { AclOperation, AclPattern, AclPermission, everyHost, everyPrincipal, everyResource } from "./codes.ts";

export interface AclRules {
  /** The principals that may do everything, each in the form "User:name". */
  readonly superUsers: ReadonlySet<string>;
  /** allow.everyone.if.no.acl.found: whether everyone may use a resource that has no ACLs. */
  readonly isOpenWithoutAcls: boolean;
}

/** The client that an operation is for: its principal ("User:name") and its IP address. An IPv6 address has no brackets. */
export interface AclSubject {
  readonly principal: string;
  readonly host: string;
}

export class AclAuthorizer {
  private readonly rules: AclRules;
  private readonly index = new AclIndex();

  constructor(rules: AclRules) {
    this.rules = rules;
  }

  get aclCount(): number {
    return this.index.size;
  }

  /** Replaces all ACLs. */
  replaceAll(entries: Iterable<AclEntry>): void {
    this.index.clear();
    for (const entry of entries) this.index.add(entry);
  }

  add(entry: AclEntry): void {
    this.index.add(entry);
  }

  remove(id: Uuid): void {
    this.index.remove(id);
  }

  authorize(subject: AclSubject, operation: number, resourceType: number, resourceName: string): boolean {
    if (this.rules.superUsers.has(subject.principal)) return true;
    let isNamed = false;
    let isDenied = false;
    let isAllowed = false;
    this.index.visit(resourceType, resourceName, (entry) => {
      isNamed = true;
      if (!isAbout(entry, subject)) return true;
      if (entry.permissionType === AclPermission.Deny) {
        isDenied = entry.operation === operation || entry.operation === AclOperation.All;
        return !isDenied;
      }
      if (!isAllowed) isAllowed = allows(entry.operation, operation);
      return true;
    });
    if (isDenied) return false;
    return isAllowed || (!isNamed && this.rules.isOpenWithoutAcls);
  }

  /**
   * Whether the operation is allowed on at least one resource of this type (KIP-679). As in Kafka, this check does not treat one operation as implied by
   * another.
   */
  authorizeByResourceType(subject: AclSubject, operation: number, resourceType: number): boolean {
    // Like Kafka, first ask about a resource with the name "hardcode", which stands for any resource without ACLs of its own. The answer is yes for super
    // users, and for everyone if resources without ACLs are open.
    if (this.authorize(subject, operation, resourceType, "hardcode")) return true;
    const denied = { literal: new Set<string>(), prefixed: new Set<string>() };
    const allowed: AclEntry[] = [];
    for (const entry of this.index.ofResourceType(resourceType)) {
      if (!isAbout(entry, subject)) continue;
      if (entry.operation !== operation && entry.operation !== AclOperation.All) continue;
      const isLiteral = entry.patternType === AclPattern.Literal;
      if (entry.permissionType !== AclPermission.Deny) allowed.push(entry);
      else if (isLiteral && entry.resourceName === everyResource) return false;
      else (isLiteral ? denied.literal : denied.prefixed).add(entry.resourceName);
    }
    return allowed.some(({ patternType, resourceName }) => {
      if (patternType === AclPattern.Literal) {
        // This ACL allows all resources, and the ACLs that deny access cover only certain names and prefixes. So there are resources that the user may access.
        if (resourceName === everyResource) return true;
        if (denied.literal.has(resourceName)) return false;
      }
      for (let length = 1; length <= resourceName.length; length++) {
        if (denied.prefixed.has(resourceName.slice(0, length))) return false;
      }
      return true;
    });
  }
}

function isAbout(entry: AclEntry, { host, principal }: AclSubject): boolean {
  return (
    (entry.principal === principal || entry.principal === everyPrincipal) &&
    (entry.host === everyHost || isSameAddress(entry.host, host) || isInSubnet(host, entry.host))
  );
}

/** Whether an ACL that allows `granted` also allows `asked`. Read, Write, Delete and Alter imply Describe; AlterConfigs implies DescribeConfigs. */
function allows(granted: number, asked: number): boolean {
  if (granted === asked || granted === AclOperation.All) return true;
  switch (asked) {
    case AclOperation.Describe:
      return (
        granted === AclOperation.Read ||
        granted === AclOperation.Write ||
        granted === AclOperation.Delete ||
        granted === AclOperation.Alter
      );
    case AclOperation.DescribeConfigs:
      return granted === AclOperation.AlterConfigs;
    default:
      return false;
  }
}

/** Parses super.users: "User:alice;User:bob". If a part is not a principal, returns that part as `wrong`. */
export function parseSuperUsers(written: string): ReadonlySet<string> | { readonly wrong: string } {
  const users = new Set<string>();
  for (const part of written.split(";").map((one) => one.trim())) {
    if (part === "") continue;
    const colon = part.indexOf(":");
    if (colon <= 0 || colon === part.length - 1) return { wrong: part };
    users.add(part);
  }
  return users;
}
