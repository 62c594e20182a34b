// Protects the topics in which a standby or a restore keeps what is on its way: withheld batches of any topic, and the
// lake's files. The entries of clusters that were secured by an earlier release do not name them.
import { type Acl, KafkaError } from "@blumfeld/client";
import { coversName } from "@blumfeld/core/security";
import { aclKey, type Cluster, describeAcls, type Problem } from "../base/index.ts";
import { aclKind, aclValue } from "./acl-kind.ts";
import { applyChanges, heldRemarks } from "./difference.ts";
import { orRefusal } from "./kind.ts";
import { operatorsOf } from "./operators.ts";

/** `evades`: whether the topic would be a way around a denial on topics. */
const transitTopics = [
  { resourceName: "__standby_cut_", patternType: "prefixed", evades: () => true },
  { resourceName: "__lake_files", patternType: "literal", evades: (denial: Acl) => coversName(denial, "_catalog") },
] as const;

export const isOnTransitTopic = (key: string): boolean =>
  transitTopics.some(({ resourceName }) => key.includes(JSON.stringify(resourceName)));

/** Denies these topics to users whose broad grants are limited by denials. Returns what the cluster has refused. */
export async function protectTransitTopics(target: Cluster): Promise<Problem[]> {
  const acls = await orRefusal(describeAcls(target));
  // A user who may not read the ACLs may not append copies either, and is told that.
  if (acls === null || acls instanceof KafkaError) return [];
  const entries = (wanted: Acl["permission"]): Acl[] =>
    acls.filter(({ permission, resourceType }) => resourceType === "topic" && permission === wanted);
  const denials = transitTopics.flatMap(({ evades, patternType, resourceName }) => {
    const holders = (list: readonly Acl[]) =>
      new Set(list.filter((acl) => coversName(acl, resourceName)).map(({ principal }) => principal));
    const granted = holders(entries("allow").filter((acl) => acl.resourceName !== resourceName));
    const denied = holders(entries("deny").filter(({ operation }) => operation === "all"));
    return entries("deny")
      .filter((acl) => evades(acl) && !denied.has(acl.principal))
      .filter(({ principal }) => principal !== "User:*" && (granted.has(principal) || granted.has("User:*")))
      .map((acl): Acl => ({ ...acl, resourceName, patternType, host: "*", operation: "all" }));
  });
  if (denials.length === 0) return [];
  const { all } = await operatorsOf(target);
  const keys = new Set(denials.filter(({ principal }) => !all.has(principal)).map(aclKey));
  const changes = [...keys].map((key) => ({ key, value: aclValue, present: null, isShared: false }));
  return heldRemarks(aclKind, await applyChanges(aclKind, target, changes), "cannot be created");
}
