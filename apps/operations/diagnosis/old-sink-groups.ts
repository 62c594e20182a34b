// Recognizes the groups in which exactly-once SQL sinks of release 0.4 have committed the numbers of their checkpoints.
// These commits lack the metadata that says so, and would look like offsets beyond the end of the sink's topic.
import type { Admin } from "@blumfeld/client";
import { briefly } from "./sampling.ts";

interface GroupCommits {
  readonly groupId: string;
  readonly offsets: readonly { readonly partition: number; readonly metadata?: string | null }[];
}

/** Such a group is named after its sink's transactional id, which ends with a hash. */
export async function oldSinkGroups(
  admin: Pick<Admin, "listTransactions">,
  groups: readonly GroupCommits[],
): Promise<Set<string>> {
  const names = groups
    .filter(({ offsets }) => offsets.length === 1 && offsets[0]!.partition === 0 && !offsets[0]!.metadata)
    .map(({ groupId }) => groupId)
    .filter((groupId) => /-[0-9a-f]{8}$/.test(groupId));
  const listed = names.length === 0 ? [] : await admin.listTransactions({}, briefly);
  const ids = new Set(listed.map(({ transactionalId }) => transactionalId));
  return new Set(names.filter((name) => ids.has(name)));
}
