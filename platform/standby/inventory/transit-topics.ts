// Protects the topics in which a standby or a restore keeps what is on its way: withheld batches of any topic, and the
// lake's files. The entries of clusters that were secured by an earlier release do not name them.
import { type Acl, KafkaError } from "@blumfeld/client";
import { coversName, entriesApplyingTo, missingDenials } from "@blumfeld/core/security";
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
  const limits = acls.filter(({ permission, resourceType }) => resourceType === "topic" && permission === "deny");
  const wanted = transitTopics.flatMap(({ evades, patternType, resourceName }) => {
    const isBroad = (acl: Acl): boolean =>
      acl.resourceType === "topic" && acl.resourceName !== resourceName && coversName(acl, resourceName);
    const limited = new Set(limits.filter(evades).map(({ principal }) => principal));
    const topic = { resourceType: "topic", resourceName, patternType } as const;
    return [...limited]
      .filter((principal) => principal !== "User:*" && entriesApplyingTo(acls, principal, "allow").some(isBroad))
      .map((principal): Acl => ({ ...topic, principal, host: "*", operation: "all", permission: "deny" }));
  });
  const denials = missingDenials(limits, wanted);
  if (denials.length === 0) return [];
  const { all } = await operatorsOf(target);
  const keys = new Set(denials.filter(({ principal }) => !all.has(principal)).map(aclKey));
  const changes = [...keys].map((key) => ({ key, value: aclValue, present: null, isShared: false }));
  return heldRemarks(aclKind, await applyChanges(aclKind, target, changes), "cannot be created");
}
