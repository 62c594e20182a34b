// Finds the principals that run a cluster. Loading another cluster's state must not lock them out.
import type { Acl } from "@blumfeld/client";
import { ApiKey } from "@blumfeld/core/protocol";
import { coversName, serviceResources } from "@blumfeld/core/security";
import { brokerSetting, type Cluster, describeAcls } from "../base/index.ts";

export interface Operators {
  /** This command's login, the super users and the brokers. Nothing is ever taken from them. */
  readonly vital: ReadonlySet<string>;
  /** These, the administrators and the services. They lose only what they have got from the source. */
  readonly all: ReadonlySet<string>;
  /** No ACL applies to them. */
  readonly superUsers: ReadonlySet<string>;
  /** False if the cluster needs logins, and does not show whose. */
  readonly isComplete: boolean;
}

function isOfOperator(acl: Acl): boolean {
  const { operation, resourceName, resourceType } = acl;
  if (resourceType === "cluster") return ["all", "alter", "alter-configs"].includes(operation);
  if (resourceType === "user") return ["all", "create-tokens"].includes(operation);
  if (resourceName === "*" || !["all", "write"].includes(operation)) return false;
  return serviceResources.some((one) => one.resourceType === resourceType && coversName(acl, one.resourceName));
}

export async function operatorsOf(cluster: Cluster): Promise<Operators> {
  const { admin, options } = cluster;
  const { sasl } = options;
  const acls = await describeAcls(cluster);
  const grants = (acls ?? []).filter(({ permission }) => permission === "allow");
  const holders = (isMeant: (acl: Acl) => boolean): string[] => grants.filter(isMeant).map((acl) => acl.principal);
  const { logins } = await admin.request("any", ApiKey.DescribeUserScramCredentials, { users: [], withLogins: true });
  const own = logins?.own ?? `User:${sasl !== undefined && "username" in sasl ? sasl.username : "ANONYMOUS"}`;
  const superUsers = new Set(logins?.superUsers);
  const vital = new Set([own, ...superUsers, ...holders(({ operation }) => operation === "cluster-action")]);
  const isComplete = acls === null ? !(await usesPasswords(cluster)) : logins !== null;
  return { vital, all: new Set([...vital, ...holders(isOfOperator)]), superUsers, isComplete };
}

const usesPasswords = async (cluster: Cluster): Promise<boolean> =>
  (await brokerSetting(cluster, "sasl.enabled.mechanisms")).includes("SCRAM");

export const lockOutReason = "that could lock out the cluster's own administrators, brokers or services";
