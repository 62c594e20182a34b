// Asks the cluster whether it would accept each planned change, so that a file is not applied halfway.
import { type Admin, aclOperations, KafkaError } from "@blumfeld/client";
import { stepsOf, validateStep } from "./change-batches.ts";
import type { PlannedChange } from "./planned-change.ts";

/** Kafka cannot validate changes of these kinds. They all need Alter on the cluster. */
const accessKinds: readonly string[] = ["acl", "team", "user"];

/**
 * Returns the changes, with an obstacle in those that the cluster would refuse. Those that may be denied come first.
 * They all need the same permission, so nothing has changed yet if the user lacks it.
 */
export async function validated(admin: Admin, changes: readonly PlannedChange[]): Promise<PlannedChange[]> {
  const asked = changes.filter(({ batched, obstacle }) => obstacle === undefined && batched?.batch.validate);
  const [cluster, ...ofSteps] = await Promise.all([
    admin.describeCluster({ includeAuthorizedOperations: true }),
    ...stepsOf(asked).map((step) => validateStep(admin, step)),
  ]);
  const refusals = new Map(ofSteps.flatMap((ofStep) => [...ofStep]));
  const mayAlter = isPermitted(cluster.authorizedOperations, "alter");
  const results: PlannedChange[] = [];
  for (const change of changes) {
    const isForbidden = accessKinds.includes(change.kind) && !mayAlter;
    const obstacle =
      change.obstacle ??
      (isForbidden
        ? "this needs an administrator, who has Alter on the cluster"
        : obstacleOf(refusals.get(change), results));
    results.push(obstacle === null ? change : { ...change, obstacle });
  }
  return [...results.filter((one) => one.mayBeDenied), ...results.filter((one) => !one.mayBeDenied)];
}

/** If the broker does not report the permitted operations, all count as permitted. */
export function isPermitted(operations: number | null, operation: "alter" | "delete"): boolean {
  return ((operations ?? -1) & (1 << aclOperations[operation])) !== 0;
}

function obstacleOf(error: Error | undefined, earlier: readonly PlannedChange[]): string | null {
  if (error === undefined) return null;
  if (!(error instanceof KafkaError) || error.retriable) throw error;
  return earlier.some((one) => mayResolve(one, error)) ? null : error.message;
}

/** The cluster judges each change by its present state, which an earlier change of the same file may alter. */
function mayResolve({ action, kind }: PlannedChange, { code, message }: KafkaError): boolean {
  if (code === "CLUSTER_AUTHORIZATION_FAILED") return kind === "acl";
  const lacksRoom = code === "POLICY_VIOLATION" || message.includes("collides");
  return lacksRoom && kind === "topic" && action === "delete";
}
