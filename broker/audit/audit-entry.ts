// The records of the audit log. Each record's value is an event as a JSON object. The key is the principal, or empty if a login has failed.
import { AclOperation, type AuditFields, auditName, ResourceType } from "@blumfeld/core/security";
import type { RequestOrigin } from "../base/security-interfaces.ts";

/** An attempt to access a resource, or to log in. */
export type AuditEvent =
  | {
      readonly kind: "access";
      readonly origin: RequestOrigin;
      readonly operation: AclOperation;
      readonly resourceType: ResourceType;
      readonly resourceName: string;
      readonly isAllowed: boolean;
    }
  | {
      readonly kind: "login";
      readonly mechanism: string;
      /** Who made the attempt. Null if a login failed, because the user is not known then. */
      readonly principal: string | null;
      readonly address: string;
      readonly listenerName: string;
      /** Why the login failed; never contains a secret. Null if the login succeeded. */
      readonly reason: string | null;
    };

/** The fields of an event, in the order of the JSON. Events with equal fields are counted together. */
export function auditFields(event: AuditEvent): AuditFields {
  if (event.kind === "login") {
    const { address, listenerName, mechanism, principal, reason } = event;
    return {
      event: "login",
      principal: auditName(principal ?? ""),
      address,
      listener: listenerName,
      mechanism,
      ...(reason === null ? { allowed: true } : { allowed: false, reason: auditName(reason) }),
    };
  }
  const { isAllowed, operation, origin, resourceName, resourceType } = event;
  const { clientAddress, listenerName, principal } = origin;
  return {
    event: "access",
    principal: auditName(`${principal.principalType}:${principal.name}`),
    address: clientAddress,
    listener: listenerName,
    operation: nameOf(AclOperation, operation),
    resourceType: nameOf(ResourceType, resourceType),
    resource: auditName(resourceName),
    allowed: isAllowed,
  };
}

/** The name of an operation or resource type, in the form that Kafka's tools use, such as DESCRIBE_CONFIGS. */
function nameOf(table: Readonly<Record<string, number>>, code: number): string {
  const [name] = Object.entries(table).find(([, value]) => value === code) ?? [String(code)];
  return name.replace(/(?<=[a-z])(?=[A-Z])/g, "_").toUpperCase();
}
